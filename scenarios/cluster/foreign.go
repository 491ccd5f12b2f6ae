package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"quorumlab/checker/history/workloads"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file holds what the backend does differently for a foreign server, of which it knows only a foreign.Server.

// foreignCluster is the backend's state for a foreign server.
type foreignCluster struct {
	*foreign.Server
	// tasks receives what a change of the members must do on the goroutine that injects the faults.
	tasks chan func() error

	mu sync.Mutex
	// members holds the nodes that run, unless a fault has stopped them. joined holds those that have been added.
	members []protocols.NodeID
	joined  map[protocols.NodeID]bool
	// wanted holds the members that the operator has last asked for.
	wanted []protocols.NodeID
	// leaving holds the nodes that must be removed, in order. They may exit. One that is also wanted is then added again.
	leaving []protocols.NodeID
	// claims holds the nodes for which the command leader has last succeeded, each with the time at which that began.
	claims map[protocols.NodeID]time.Time
}

// isMember reports whether a node has a process, unless a fault has ended that.
func (f *foreignCluster) isMember(id protocols.NodeID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(f.members, id)
}

// contextOf returns what the server's templates know of a node. members is nil for the current members.
func (b *backend) contextOf(id protocols.NodeID, members []protocols.NodeID) foreign.Context {
	node := func(id protocols.NodeID) foreign.Node {
		return foreign.Node{ID: int(id), Name: b.config.Run.Cluster.Nodes[id-1].Name, Host: supervisor.Host(id)}
	}
	f := b.foreign
	f.mu.Lock()
	defer f.mu.Unlock()
	if members == nil {
		members = f.members
	}
	c := foreign.Context{Node: node(id), IsJoining: f.joined[id], Dir: filepath.Join(b.dir, fmt.Sprint("n", id)), Lab: b.options.Program}
	for _, member := range slices.Sorted(slices.Values(members)) {
		c.Members = append(c.Members, node(member))
	}
	return c
}

// foreignNodes returns the nodes for supervisor.Options, or nil if they are quorumlab's own.
func (b *backend) foreignNodes() *supervisor.Foreign {
	if b.foreign == nil {
		return nil
	}
	return &supervisor.Foreign{Port: b.foreign.Port, Prepare: func(id protocols.NodeID) (string, error) { return b.foreign.Prepare(b.contextOf(id, nil)) }}
}

// commandTimeout limits one attempt of a server's commands setup, leader, add and remove.
const commandTimeout = 10 * time.Second

// commandLog is the file in a run's folder that gets the output of those commands.
const commandLog = "commands.log"

// runCommand runs one of the server's commands, other than start and client, where it reaches all nodes.
func (b *backend) runCommand(ctx context.Context, key, text string, c foreign.Context) error {
	script, err := b.foreign.Expand(key, text, c)
	if err != nil {
		return err
	}
	log, err := os.OpenFile(filepath.Join(b.dir, commandLog), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, fmt.Errorf("it must end within %v", commandTimeout))
	defer cancel()
	command := exec.CommandContext(ctx, "sh", "-c", script)
	command.Dir, command.Stdout, command.Stderr, command.SysProcAttr = b.dir, log, log, unixprocess.NewGroup()
	command.Cancel = func() error { return unixprocess.Kill(-command.Process.Pid, syscall.SIGKILL) }
	err = b.supervisor.RunCommand(command)
	if command.Process != nil {
		command.Cancel() // No fault would reach what it has left in the background.
	}
	if err != nil {
		return fmt.Errorf("the command %s fails for %s (%w): %s", key, c.Name, cmp.Or(context.Cause(ctx), err), supervisor.LastLines(log.Name(), 2))
	}
	return nil
}

// retryInterval is the time between two attempts to reach a foreign server.
const retryInterval = 200 * time.Millisecond

// awaitForeignNodes waits until all members accept connections, have been set up, and answer their clients.
func (b *backend) awaitForeignNodes(ctx context.Context) error {
	f := b.foreign
	var conditions []func() error
	for _, id := range f.members {
		conditions = append(conditions, func() error { return b.checkForeignPort(ctx, id) })
	}
	if f.Setup != "" {
		conditions = append(conditions, func() error { return b.runCommand(ctx, "setup", f.Setup, b.contextOf(f.members[0], nil)) })
	}
	for _, id := range f.members {
		if f.Client != foreign.ZooKeeper {
			conditions = append(conditions, func() error { return b.checkClientProgram(ctx, id) })
		}
	}
	if f.Leader != "" {
		conditions = append(conditions, func() error { return b.checkSomeNodeLeads(ctx) })
	}
	for _, check := range conditions {
		began := time.Now()
		for last, err := error(nil), check(); err != nil; err = check() {
			isHopeless := errors.Is(err, foreign.ErrMisbehaves) || errors.Is(err, foreign.ErrEnded) && time.Since(began) > commandTimeout/2
			if ctx.Err() == nil {
				last = err
			}
			if failure := b.checkNoneHasEnded(); failure != nil || isHopeless || !tcp.Sleep(ctx, retryInterval) {
				return cmp.Or(failure, last, err)
			}
		}
	}
	return nil
}

// checkSomeNodeLeads returns an error unless the command leader succeeds for a member.
func (b *backend) checkSomeNodeLeads(ctx context.Context) (err error) {
	for _, id := range b.foreign.members {
		if err = b.askWhetherLeads(ctx, id); err == nil {
			return nil
		}
	}
	return fmt.Errorf("no node leads; %w", err)
}

// askWhetherLeads runs the command leader for a node, and records the answer.
func (b *backend) askWhetherLeads(ctx context.Context, id protocols.NodeID) error {
	f, began := b.foreign, time.Now()
	err := b.runCommand(ctx, "leader", f.Leader, b.contextOf(id, nil))
	f.update(func() {
		if f.claims[id] = began; err != nil {
			delete(f.claims, id)
		}
	})
	return err
}

// watchLeadership keeps asking whether a node leads. The command may take seconds, for which no fault can wait.
// A paused node cannot answer, so its last answer stands.
func (b *backend) watchLeadership(ctx context.Context, id protocols.NodeID) {
	const pause = 500 * time.Millisecond
	for f := b.foreign; tcp.Sleep(ctx, pause); {
		switch state := b.supervisor.Status()[id-1].State; {
		case state == supervisor.Running && f.isMember(id):
			b.askWhetherLeads(ctx, id) // An error means no.
		case state != supervisor.Paused:
			f.update(func() { delete(f.claims, id) })
		}
	}
}

// latestLeader returns the node that is up and has most recently claimed to lead, or 0.
func (f *foreignCluster) latestLeader(nodes []sim.Machine) (leader protocols.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, at := range f.claims {
		if nodes[id-1].Up && at.After(f.claims[leader]) {
			leader = id
		}
	}
	return leader
}

// checkForeignPort returns an error unless a node accepts connections. A ZooKeeper must also have joined its ensemble.
func (b *backend) checkForeignPort(ctx context.Context, id protocols.NodeID) error {
	conn, err := b.dialNode(ctx, id)
	if err != nil {
		return fmt.Errorf("%w\n  hint: each node must listen at {{.Host}} or at 0.0.0.0; its output is in %s", err, b.supervisor.LogFile(id))
	}
	if conn.Close(); b.foreign.Client == foreign.ZooKeeper && !strings.Contains(b.askSrvr(ctx, id), "Mode: ") {
		return fmt.Errorf("node %d does not answer srvr with its mode; its output is in %s", id, b.supervisor.LogFile(id))
	}
	return nil
}

// dialNode connects to a node's port for clients, for a second.
func (b *backend) dialNode(ctx context.Context, id protocols.NodeID) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", b.supervisor.Layout().Nodes[id-1].Clients)
	if err == nil {
		conn.SetDeadline(time.Now().Add(time.Second))
	}
	return conn, err
}

// askSrvr returns a ZooKeeper's answer to the command srvr, or "".
func (b *backend) askSrvr(ctx context.Context, id protocols.NodeID) string {
	conn, err := b.dialNode(ctx, id)
	if err != nil {
		return ""
	}
	defer conn.Close()
	io.WriteString(conn, "srvr") // After an error there is no answer.
	answer, _ := io.ReadAll(conn)
	return string(answer)
}

// checkClientProgram returns an error unless the client program answers init at a node, and a read if the workload has keys.
func (b *backend) checkClientProgram(ctx context.Context, id protocols.NodeID) error {
	attempt, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	client := b.newProgramClient("c0", id, id)
	defer client.Close()
	request, err := "init", client.Connect(attempt)
	if err != nil && attempt.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("the client program %w: it prints nothing for %v\n  hint: it must flush each line", foreign.ErrMisbehaves, commandTimeout)
	}
	if p := b.config.Run.Program; err == nil && (p == nil || p.Workload == workloads.Registers) {
		request = "a read"
		_, err = client.Do(attempt, kv.Command{Op: kv.Get, Key: "0"})
	}
	if err != nil {
		return fmt.Errorf("%s at node %d does not succeed: %w\n%s ends with: %s", request, id, err, client.Log, supervisor.LastLines(client.Log, 3))
	}
	return nil
}

// newProgramClient returns a client of a node, whose program runs on the machine of the node place, or else is never cut off.
func (b *backend) newProgramClient(name string, node, place protocols.NodeID) *foreign.Client {
	c := b.contextOf(node, nil)
	command, _ := b.foreign.Expand("client", b.foreign.Client, c) // The template has been validated.
	names, hosts := b.config.Run.Cluster.Names()[:b.serverCount()], map[string]string{}
	for i, name := range names {
		hosts[name] = supervisor.Host(protocols.NodeID(i + 1))
	}
	return &foreign.Client{
		Name: name, Node: c.Name, Command: command, Log: filepath.Join(b.dir, clientLog),
		Init: map[string]any{
			"node_id": c.Name, "node_ids": names, "host": c.Host, "port": b.foreign.Port, "hosts": hosts, "settings": b.foreign.Settings,
			"workload": b.foreign.Workload,
		},
		Start: func(command *exec.Cmd) error { return b.supervisor.StartClient(place, command) },
	}
}

// clientLog is the file in a run's folder that gets the standard error of all client programs.
const clientLog = "clients.log"

// zxidPattern matches the zxid in an answer to srvr.
var zxidPattern = regexp.MustCompile(`Zxid: 0x([0-9a-f]+)`)

// foreignStatus asks a ZooKeeper whether it leads. Of several that claim to lead in one epoch, any may be taken.
func (b *backend) foreignStatus(id protocols.NodeID) adminapi.Status {
	status := adminapi.Status{ID: id, Epoch: b.leader.epoch}
	if f := b.foreign; f.isMember(id) && f.Client == foreign.ZooKeeper {
		answer := b.askSrvr(b.ctx, id)
		if match := zxidPattern.FindStringSubmatch(answer); match != nil {
			zxid, _ := strconv.ParseUint(match[1], 16, 64)
			status.Epoch = zxid >> 32
		}
		status.Leading = strings.Contains(answer, "Mode: leader") || strings.Contains(answer, "Mode: standalone")
	}
	return status
}

// excusesExit reports whether the end of a foreign node's process is no failure, and restarts the node if the server's file asks for that.
func (b *backend) excusesExit(id protocols.NodeID) (bool, error) {
	f, isLeaving := b.foreign, false
	if f.update(func() { isLeaving = slices.Contains(f.leaving, id) }); isLeaving || !f.isMember(id) {
		return true, nil
	}
	if !f.MayExit {
		return false, nil
	}
	if time.Since(b.exitCanceledAt[id]) < time.Second { // A node that cannot start is tried once a second.
		return true, nil
	}
	b.exitCanceledAt[id] = time.Now()
	b.skip(i18n.New("cluster.foreign.restarted", "Node", b.config.Table.World.Setup().Name(id)))
	if err := b.supervisor.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id}); err != nil || !b.config.Table.World.Nodes[id-1].Paused {
		return true, err
	}
	return true, b.supervisor.InjectFault(sim.Fault{Kind: sim.PauseNode, Node: id})
}

// uncheckedFromOutside lists what no run of a foreign server checks.
func (b *backend) uncheckedFromOutside() []spec.Unchecked {
	run := b.config.Run.Name
	unchecked := []spec.Unchecked{
		{Run: run, Expectation: "invariants", Description: i18n.New("cluster.foreign.inside"), Reason: i18n.New("run.unchecked.foreign")},
		{Run: run, Expectation: "fsync-durability", Description: i18n.New("cluster.foreign.durability"), Reason: i18n.New("cluster.foreign.page-cache")},
	}
	if program := b.config.Run.Program; program != nil && strings.HasSuffix(program.Workload, "-counter") {
		unchecked = append(unchecked, spec.Unchecked{
			Run: run, Expectation: "small-losses", Description: i18n.New("cluster.foreign.small-losses"), Reason: i18n.New("cluster.foreign.only-sums"),
		})
	}
	if !b.hadKill {
		unchecked = append(unchecked, spec.Unchecked{
			Run: run, Expectation: "outage", Description: i18n.New("cluster.foreign.restart"), Reason: i18n.New("cluster.foreign.no-kill"),
		})
	} else if !b.hadOutage {
		unchecked = append(unchecked, spec.Unchecked{
			Run: run, Expectation: "outage", Description: i18n.New("cluster.foreign.outage"), Reason: i18n.New("cluster.foreign.no-outage"),
		})
	}
	return unchecked
}
