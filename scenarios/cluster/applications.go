package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/network/tcp"
	"quorumlab/network/unixprocess"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/sim"
)

// An application that takes locks runs as a process of its own, so that it can be killed and paused like
// a node. An application that only sends the scenario's requests is a client in this process.

// applications holds the client programs that a scenario runs as separate processes, such as those
// that compete for a lock.
type applications struct {
	// running holds the latest process of each client program, by its node ID in the scenario.
	running map[protocols.NodeID]*exec.Cmd
	// invariants checks mutual exclusion and fencing on the events that the client programs report.
	invariants *invariant.Set
}

// An applicationNote is an event that a lock client's process prints as a line of JSON: an
// acquisition, a release or a fenced write. Text is the znode's path, Term is the fencing token,
// and Slot is the version of the written resource.
type applicationNote struct {
	At   time.Time
	Kind protocols.NoteKind
	Text string
	Term uint64
	Slot uint64
}

// watchApplications sets up the checks of mutual exclusion and fencing for the scenario's lock
// clients, which run as separate processes and report when they hold the lock. It does not start
// these processes.
func (b *backend) watchApplications() (err error) {
	setup := b.config.Table.World.Setup()
	var invariants []protocols.Invariant
	for _, i := range protocols.StandardInvariants("lock", "fencing") {
		if setup.Protocol.HasInvariant(i.Name) {
			invariants = append(invariants, i)
		}
	}
	b.applications.running = map[protocols.NodeID]*exec.Cmd{}
	b.applications.invariants, err = invariant.NewSet(invariants...)
	if err == nil {
		b.config.Table.Watch(b.applications.invariants)
	}
	return err
}

// startApplication starts one of the scenario's client programs as a process, and a goroutine that
// records the events that it prints.
func (b *backend) startApplication(node protocols.NodeID, arguments []string) error {
	command := exec.CommandContext(b.clients.ctx, b.options.Program, arguments...)
	var stderr strings.Builder
	command.Stderr = &stderr
	output, err := command.StdoutPipe()
	if err == nil {
		_, err = command.StdinPipe() // The application exits when this pipe closes.
	}
	if err == nil {
		err = b.supervisor.StartClient(0, command)
	}
	if err != nil {
		return fmt.Errorf("an application cannot be started: %w", err)
	}
	b.applications.running[node] = command
	b.clients.goroutines.Go(func() {
		b.readApplicationNotes(node, output)
		if err := command.Wait(); err != nil && stderr.Len() > 0 {
			b.clients.setApplicationErr(fmt.Errorf("%s has ended (%w). Its output: %s", b.config.Table.World.Setup().Name(node), err, stderr.String()))
		}
	})
	return nil
}

// readApplicationNotes records the lock events that a client program prints, until its output ends.
// It then records the release of any lock that the process still held.
func (b *backend) readApplicationNotes(node protocols.NodeID, output io.Reader) {
	locks := map[string]bool{}
	record := func(n applicationNote) {
		note := protocols.Note{Kind: n.Kind, Text: n.Text, Term: n.Term, Slot: n.Slot}
		b.clients.record(sim.Step{Time: n.At.Sub(b.startTime), Node: node, Effects: protocols.Effects{note}, Done: true})
	}
	decoder := json.NewDecoder(output)
	for {
		var n applicationNote
		if decoder.Decode(&n) != nil {
			break
		}
		record(n)
		if locks[n.Text] = n.Kind == protocols.LockAcquired; !locks[n.Text] {
			delete(locks, n.Text)
		}
	}
	for lock := range locks {
		record(applicationNote{At: time.Now(), Kind: protocols.LockReleased, Text: lock})
	}
}

// injectIntoApplication crashes, pauses, resumes or restarts the process of one of the scenario's
// client programs. It records any other fault as skipped.
func (b *backend) injectIntoApplication(f sim.Fault) error {
	var arguments []string
	if setup := b.config.Table.World.Setup(); b.speaksZooKeeper() && slices.Contains(b.config.Run.Applications["lock"], setup.Name(f.Node)) {
		arguments = lockApplicationArguments(setup, b.addressesFor(&sim.Client{Place: f.Node}))
	}
	signals := map[sim.FaultKind]syscall.Signal{sim.CrashNode: syscall.SIGKILL, sim.PauseNode: unixprocess.SIGSTOP, sim.ResumeNode: unixprocess.SIGCONT}
	signal, isSignal := signals[f.Kind]
	switch restart := f.Kind == sim.RestartNode; {
	case arguments == nil && (restart || f.Kind == sim.ResumeNode): // A client in this process is never down.
		b.config.Table.Record(f) // Only its first start takes effect.
		return nil
	case arguments == nil:
		b.refuse(i18n.New("cluster.skipped.client-fault", "Fault", string(f.Kind)))
		return nil
	case !isSignal && !restart:
		b.refuse(i18n.New("cluster.skipped.application-fault", "Fault", string(f.Kind)))
		return nil
	}
	up := b.config.Table.World.Nodes[f.Node-1].Up
	if !b.config.Table.Record(f) {
		return nil
	}
	if f.Power { // A paused process would count as holding its lock.
		b.skipSilence(f)
	}
	if isSignal {
		return b.applications.running[f.Node].Process.Signal(signal)
	}
	if up {
		return nil // The application is still running.
	}
	return b.startApplication(f.Node, arguments)
}

// ephemeralGrace is how long an ephemeral znode may still exist after its session has timed out.
const ephemeralGrace = 5 * time.Second

// checkEphemeralsExpire kills the scenario's lock client processes, and checks that their ephemeral
// znodes disappear soon after their sessions time out. The time limit starts again whenever the
// leader changes, because a new leader resets all session timeouts. If the servers do not answer,
// the verdict says that nothing was checked. The result is nil if the scenario has no lock clients.
func (b *backend) checkEphemeralsExpire(ctx context.Context) *verdict.Verdict {
	if len(b.applications.running) == 0 {
		return nil
	}
	for _, command := range b.applications.running {
		command.Process.Kill()
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	client := connectZooKeeper(ctx, b.supervisor.Layout().ClientAddresses(), foreign.SyncReads)
	v := &verdict.Verdict{Property: "ephemeral", Status: verdict.Holds}
	for since, epoch, limit := time.Now(), b.leader.epoch, sessionTimeout+ephemeralGrace; ctx.Err() == nil; tcp.Sleep(ctx, 100*time.Millisecond) {
		late := time.Since(since) > limit
		remaining, err := client.Children(ctx, lockPath)
		if b.Leader(); b.leader.epoch != epoch {
			since, epoch = time.Now(), b.leader.epoch
			continue
		}
		if err != nil || !late && len(remaining) > 0 {
			continue
		}
		if v.Exercised = 1; len(remaining) > 0 {
			v.Status = verdict.Violated
			v.Detail = i18n.New("cluster.ephemeral.remains", "Time", limit, "Znodes", i18n.And(remaining...))
		}
		break
	}
	return v
}

// sortSteps sorts the events that client processes have reported by time, in place, and returns
// them. Writes to the lock-protected resource are an exception, because clients may report them
// late. They are sorted by the resource's version number, which gives the order in which the
// resource accepted them.
func sortSteps(steps []sim.Step) []sim.Step {
	slices.SortStableFunc(steps, func(a, b sim.Step) int { return cmp.Compare(a.Time, b.Time) })
	var indexes []int
	var accepted []sim.Step
	for i, step := range steps {
		if kind, _ := firstNote(step); kind == protocols.TokenAccepted {
			indexes, accepted = append(indexes, i), append(accepted, step)
		}
	}
	slices.SortStableFunc(accepted, func(a, b sim.Step) int {
		_, first := firstNote(a)
		_, second := firstNote(b)
		return cmp.Compare(first, second)
	})
	for i, index := range indexes {
		accepted[i].Time = steps[index].Time
		steps[index] = accepted[i]
	}
	return steps
}

// firstNote returns the kind of event that a lock client has reported in step: an acquisition, a
// release, or a write with a fencing token. For a write it also returns the version of the written
// resource. It returns zero values if step holds no such report.
func firstNote(step sim.Step) (protocols.NoteKind, uint64) {
	if len(step.Effects) == 0 {
		return "", 0
	}
	note := step.Effects[0].(protocols.Note)
	return note.Kind, note.Slot
}

// mergeVerdicts returns one verdict for each property, from those on the nodes' traces and those on
// what the clients observed. Where both have one, it keeps the more severe, so that a property that
// holds for the clients never hides a violation in the traces, or the reverse. Of two equally
// severe verdicts it keeps the one on the traces.
func mergeVerdicts(fromTraces, fromClients []verdict.Verdict) []verdict.Verdict {
	merged := slices.Clone(fromTraces)
	for _, v := range fromClients {
		i := slices.IndexFunc(merged, func(other verdict.Verdict) bool { return other.Property == v.Property })
		if i < 0 {
			merged = append(merged, v)
		} else if severity(v) > severity(merged[i]) {
			merged[i] = v
		}
	}
	return merged
}

// severity ranks a verdict. From the lowest to the highest, its property was not exercised, holds,
// is undecided, or is violated.
func severity(v verdict.Verdict) int {
	switch {
	case v.Status == verdict.Violated:
		return 3
	case v.Status == verdict.Unknown:
		return 2
	case !v.IsVacuous():
		return 1
	}
	return 0
}
