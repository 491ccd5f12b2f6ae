package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/nodetrace"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/checker/zkmodel"
	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/hostile"
	"quorumlab/scenarios/cluster/proxy"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Options describe how a scenario is executed on real server processes instead of in the simulator.
type Options struct {
	// Dir is the absolute path of the folder that holds the clusters' files. Each execution of the
	// scenario gets a subfolder there, named after that execution.
	Dir string
	// Program is the path of the executable that runs the servers and the scenario's client
	// programs.
	Program string
	// Namespaces puts each node in its own Linux network namespace, so that packets are cut and delayed, and not the
	// connections of a TCP proxy. That needs a process that supervisor.Isolate has started. A foreign server implies it.
	Namespaces bool
	// Hostile adds a client that means harm (package hostile). The servers must speak ZooKeeper's protocol.
	Hostile bool
	// CheckTraces replays the event traces that the nodes recorded in the cluster folder dir, and
	// checks the protocol's invariants on them. It calls watcher with every replayed event.
	CheckTraces func(ctx context.Context, dir string, watcher func(*nodetrace.Run, *sim.Step)) (*nodetrace.Report, error)
	// OnStart, if not nil, is called before each run is played.
	OnStart func(*spec.Run)
}

// backendFactory returns a value for runner.Options.NewBackend that makes the plan's runs execute on
// real server processes instead of in the simulator. Canceling ctx stops the scenario's clients and
// ends any wait for the servers.
func (p *Plan) backendFactory(ctx context.Context, o Options) func(runner.BackendConfig) (runner.Backend, error) {
	return func(config runner.BackendConfig) (runner.Backend, error) {
		if o.OnStart != nil {
			o.OnStart(config.Run)
		}
		b := &backend{
			plan: p, options: o, config: config, ctx: ctx, dir: filepath.Join(o.Dir, config.Run.Name),
			expectedExits: map[protocols.NodeID]sim.FaultKind{}, exitCanceledAt: map[protocols.NodeID]time.Time{},
			adminResults: make(chan sim.ClientStep), diskReplacements: map[protocols.NodeID]int{},
			injectedAt: map[time.Duration]time.Duration{},
		}
		if server := p.selection.Server; server != nil {
			b.foreign = &foreignCluster{Server: server, tasks: make(chan func() error), joined: map[protocols.NodeID]bool{}}
			b.foreign.claims = map[protocols.NodeID]time.Time{}
			b.foreign.members = slices.DeleteFunc(slices.Clone(config.Run.Cluster.Voters()), b.isApplication)
			b.foreign.wanted, b.options.Namespaces = slices.Clone(b.foreign.members), true
		}
		return b, nil
	}
}

// A backend executes one run of a scenario on real server processes instead of in the simulator.
type backend struct {
	plan    *Plan
	options Options
	config  runner.BackendConfig
	ctx     context.Context
	dir     string
	// supervisor starts and stops the node processes. It is nil until the cluster is started. That
	// happens on the first call to inject a fault.
	supervisor *supervisor.Supervisor
	// clientProxy sits between the clients and the nodes, so that a partition also affects the
	// clients.
	clientProxy *proxy.Mesh
	// startTime is the wall-clock time that corresponds to time 0 of the scenario.
	startTime time.Time
	// stopTime is the time of the scenario at which the nodes were told to stop, once that has happened.
	stopTime time.Duration
	clients  clients
	// foreign is nil unless the nodes are those of a foreign server.
	foreign *foreignCluster
	// fuzzers holds the scenario's clients that use ZooKeeper's whole API.
	fuzzers []*realFuzzer
	// attacker is the hostile client, or nil.
	attacker *hostile.Client
	// applications holds the scenario's client programs that run as separate processes.
	applications applications
	// cutsPending is true if the scenario has cut or healed links, and that has not been applied to
	// the real network yet.
	cutsPending bool
	// unconfirmed holds the planned times of the faults that are not in injectedAt yet.
	unconfirmed []time.Duration
	// injectedAt is record.Recording.InjectedAt.
	injectedAt map[time.Duration]time.Duration
	// hadKill is true once a server has been killed, and hadOutage once all have been down at the same time.
	hadKill, hadOutage bool
	// expectedExits holds, for each node that is expected to exit by itself, the kind of fault that
	// will cause that.
	expectedExits map[protocols.NodeID]sim.FaultKind
	// exitCanceledAt holds, for each node, when a fault that would make it exit was last canceled.
	// The node may still exit before it learns of that.
	exitCanceledAt map[protocols.NodeID]time.Time
	// diskReplacements counts how often each node's disk was wiped, or rolled back to an earlier
	// copy of its data.
	diskReplacements map[protocols.NodeID]int
	// leader caches which node was the leader when the nodes were last polled.
	leader leaderCache
	// skipped holds the reasons why parts of the scenario could not be executed on real processes.
	skipped []i18n.Message
	// maintenance counts the disk replacements, membership changes, leadership transfers and
	// rolling restarts that were carried out.
	maintenance maintenanceCounts
	// adminResults receives the outcome of each membership change and leadership transfer.
	adminResults chan sim.ClientStep
}

// startTimeout is how long a new cluster of real processes may take until all its nodes serve
// clients.
const startTimeout = 60 * time.Second

// start starts the cluster and its clients. The scenario's time begins once all nodes are ready.
func (b *backend) start() error {
	ctx, cancel := context.WithTimeout(b.ctx, startTimeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		err := b.startNodes(ctx)
		if err == nil {
			break
		}
		if b.supervisor == nil || attempt == maxStartAttempts || b.foreign != nil || ctx.Err() != nil {
			return fmt.Errorf("the cluster does not serve: %w", err)
		}
		// Another process may have taken an address that was free a moment ago.
		b.supervisor.Close()
		if err := os.RemoveAll(b.dir); err != nil {
			return err
		}
	}
	layout := b.supervisor.Layout()
	addresses := map[protocols.NodeID]string{}
	for _, node := range layout.Nodes {
		addresses[node.ID] = node.Clients
	}
	for id := len(addresses) + 1; id <= len(b.config.Run.Cluster.Nodes); id++ {
		addresses[protocols.NodeID(id)] = "" // Applications accept no connections.
	}
	var err error
	if b.clientProxy, err = proxy.New(protocols.Stream, addresses); err != nil {
		return err
	}
	if err := b.initialize(ctx); err != nil {
		return err
	}
	if b.options.Hostile {
		if b.attacker, err = hostile.New(ctx, layout.ClientAddresses(), b.plan.selection.Seed); err != nil {
			return fmt.Errorf("the hostile client cannot begin: %w", err)
		}
	}
	b.startTime = time.Now()
	return b.clients.start(b)
}

// maxStartAttempts is how many attempts are made to start a cluster before the scenario fails.
const maxStartAttempts = 3

// startNodes starts a cluster in a new folder, and waits until all nodes serve.
func (b *backend) startNodes(ctx context.Context) error {
	run := b.config.Run
	nodes, err := supervisor.Start(supervisor.Options{
		Dir: b.dir, Program: b.options.Program, Trace: true, Mutant: b.plan.selection.Mutant, Namespaces: b.options.Namespaces,
		Nodes: b.serverCount(), Members: run.Cluster.Members, Protocol: run.Protocol, Links: run.Links.Kind, Tick: run.Cluster.Tick,
		Parameters: b.serverParameters(), KeepDiskCopies: b.foreign == nil, Foreign: b.foreignNodes(),
	})
	if err != nil {
		return err
	}
	if b.supervisor = nodes; b.foreign != nil {
		return b.awaitForeignNodes(ctx)
	}
	for {
		err := nodes.Layout().CheckReady(ctx)
		if failure := b.checkNoneHasEnded(); failure != nil { // The server at its address then belongs to someone else.
			return failure
		}
		if err == nil || !tcp.Sleep(ctx, 20*time.Millisecond) {
			return err
		}
	}
}

// checkNoneHasEnded returns an error if a node has ended by itself.
func (b *backend) checkNoneHasEnded() error {
	for _, status := range b.supervisor.Status() {
		if status.State == supervisor.Exited {
			how := status.ExitStatus
			if how == "exit status 0" {
				how += "; it must stay in the foreground"
			}
			return fmt.Errorf("node %d has ended (%s). Its output: %s", status.ID, how, supervisor.LastLines(b.supervisor.LogFile(status.ID), 2))
		}
	}
	return nil
}

// initialize sets up the state in which the scenario begins on real processes: the delay and loss
// of links, the disk latencies, and each node's clock skew and drift. It also writes the initial
// values of the scenario's keys.
func (b *backend) initialize(ctx context.Context) error {
	run := b.config.Run
	for _, pair := range network.All(len(run.Cluster.Nodes)) {
		fault := sim.Fault{Kind: sim.SetLinks, Pairs: []network.Pair{pair}, Conditions: run.Links.ConditionsOf(pair.From, pair.To)}
		if err := b.injectIntoProcesses(fault); err != nil {
			return err
		}
	}
	for _, node := range run.Cluster.Nodes[:b.serverCount()] {
		clock := run.Cluster.Clocks[node.Name]
		for _, fault := range []sim.Fault{
			{Kind: sim.SlowDisk, By: run.Cluster.Disk.Latency.Typical()},
			{Kind: sim.JumpClock, By: clock.Skew},
			{Kind: sim.DriftClock, Drift: clock.Drift},
		} {
			fault.Node = node.ID
			if fault.By == 0 && fault.Drift == 0 || fault.Kind == sim.SlowDisk && b.foreign != nil { // Its disk has a latency of its own.
				continue
			}
			if err := b.injectIntoProcesses(fault); err != nil {
				return err
			}
		}
	}
	if len(run.Initial) == 0 {
		return nil
	}
	client := b.connect(ctx, &sim.Client{Name: "c0", Contacts: slices.DeleteFunc(slices.Clone(run.Cluster.Voters()), b.isApplication)}, adminapi.RetryOptions{})
	defer client.Close()
	for _, write := range record.InitialWrites(run.Initial) {
		if _, err := client.Do(ctx, kv.Command{Op: kv.Put, Key: write.Key, Value: write.In.Text}); err != nil {
			return fmt.Errorf("%s cannot be written before the run: %w", write.Key, err)
		}
	}
	return nil
}

// now returns the time since the scenario began.
func (b *backend) now() time.Duration { return time.Since(b.startTime) }

// InjectFault applies one of the scenario's faults to the real processes or their links, or records
// it as skipped if that is impossible. The first call starts the cluster.
func (b *backend) InjectFault(f sim.Fault) error {
	if b.supervisor == nil {
		if err := b.start(); err != nil {
			return err
		}
	}
	if b.isApplication(f.Node) {
		return b.injectIntoApplication(f)
	}
	if f.Kind != sim.RestartNode {
		if err := b.checkExits(); err != nil { // The target may have exited since the last check.
			return err
		}
	}
	if err := b.supervisor.CheckPossible(f); err != nil {
		b.refuse(i18n.New("cluster.skipped.impossible", "Fault", string(f.Kind), "Error", err.Error()))
		return nil
	}
	if f.Kind == sim.CrashAtSync { // The fault table is updated once the process has died.
		b.expectedExits[f.Node] = f.Kind
		return b.injectIntoProcesses(f)
	}
	isRollback := f.Kind == sim.LoseDisk && f.By > 0
	if isRollback && !b.reachesAllPeers(f.Node) {
		b.refuse(i18n.New("cluster.skipped.rollback"))
		return nil
	}
	tookEffect := b.config.Table.Record(f)
	b.unconfirmed = append(b.unconfirmed, b.config.Table.World.Now)
	b.hadKill = b.hadKill || f.Kind == sim.CrashNode
	if f.Kind == sim.CrashNode && !slices.ContainsFunc(b.config.Table.World.Nodes[:b.serverCount()], func(n sim.Machine) bool { return n.Up }) {
		b.hadOutage = true
	}
	if !tookEffect && f.Kind != sim.RestartNode { // A restart also cancels pending faults.
		return nil // The fault changes nothing.
	}
	if f.Kind == sim.LoseDisk {
		b.diskReplacements[f.Node]++
	}
	b.maintenance.countFault(f, b.config.Table.World, tookEffect)
	switch f.Kind {
	case sim.CutLinks, sim.HealLinks:
		b.cutsPending = true // All cuts of one instant are applied together, so that no message slips through.
		return nil
	case sim.FailFsync, sim.LoseDisk:
		b.expectedExits[f.Node] = f.Kind
	case sim.FillDisk:
		if b.expectedExits[f.Node] = f.Kind; !f.On {
			delete(b.expectedExits, f.Node)
			b.exitCanceledAt[f.Node] = time.Now()
		}
	case sim.RestartNode:
		if kind := b.expectedExits[f.Node]; kind == sim.CrashAtSync || kind == sim.FailFsync {
			delete(b.expectedExits, f.Node)
			b.exitCanceledAt[f.Node] = time.Now()
		}
	}
	if err := b.injectIntoProcesses(f); err != nil || f.Kind != sim.RestartNode && !isRollback {
		return err
	}
	if isRollback {
		return b.restartAndAwaitPeers(f.Node)
	}
	return b.awaitDiskRejection(f.Node)
}

// awaitDiskRejection waits for the exit of a node that was just restarted with another node's disk,
// which it must refuse. It returns at once for any other node.
func (b *backend) awaitDiskRejection(id protocols.NodeID) error {
	for end := time.Now().Add(faultReactionTimeout); !b.config.Table.World.Nodes[id-1].Up && b.supervisor.Status()[id-1].PID != 0; {
		if time.Now().After(end) {
			return fmt.Errorf("node %d continues with another node's disk", id)
		}
		if !tcp.Sleep(b.ctx, 10*time.Millisecond) {
			return b.ctx.Err()
		}
	}
	return nil
}

// injectIntoProcesses injects a fault into the real node processes or their links. If some aspect
// of the fault is possible only in the simulator, it is skipped, and the run's result says so.
func (b *backend) injectIntoProcesses(f sim.Fault) error {
	b.skipUnplayedParts(f)
	if b.foreign != nil && f.Node != 0 && !b.foreign.isMember(f.Node) {
		return nil
	}
	if f.Kind == sim.SetLinks || f.Kind == sim.CutLinks || f.Kind == sim.HealLinks {
		if f.Pairs = b.applyToApplicationLinks(f); len(f.Pairs) == 0 {
			return nil
		}
	}
	err := b.supervisor.InjectFault(f)
	if f.Kind == sim.LoseDisk && b.foreign != nil && b.foreign.Add != "" {
		b.foreign.replaceMember(f.Node)
	}
	if errors.Is(err, supervisor.ErrImpossible) {
		b.refuse(i18n.New("cluster.skipped.impossible", "Fault", string(f.Kind), "Error", err.Error()))
		return nil
	}
	if b.foreign != nil && f.Node != 0 && b.supervisor.Status()[f.Node-1].State == supervisor.Exited && f.Kind != sim.RestartNode {
		return nil // It has ended by itself, and waits for its restart.
	}
	return err
}

// skipUnplayedParts records what only the simulator can play of a fault that is about to be injected.
func (b *backend) skipUnplayedParts(f sim.Fault) {
	isCrash := f.Kind == sim.CrashNode || f.Kind == sim.CrashAtSync
	if isCrash && f.Torn {
		b.skip(i18n.New("cluster.skipped.torn-writes"))
	}
	if isCrash && f.Power {
		b.skip(i18n.New("cluster.skipped.power-failure"))
	}
	isPoweredOff := func(p supervisor.ProcessStatus) bool {
		return (p.ID == f.Node || p.ID == f.Peer) && p.State == supervisor.PoweredOff
	}
	if f.Kind == sim.CrashAtSync && f.Power || f.Kind == sim.ExchangeDisks && slices.ContainsFunc(b.supervisor.Status(), isPoweredOff) {
		b.skipSilence(f)
	}
	if c := f.Conditions; !b.hasDatagramLinks() && (c.Loss > 0 || c.Duplicate > 0 || c.Reorder > 0) {
		b.skip(i18n.New("cluster.skipped.lossy-links"))
	}
}

// skipSilence records that a fault kills a process whose machine has no power, so that the kernel closes its connections.
func (b *backend) skipSilence(f sim.Fault) {
	b.skip(i18n.New("cluster.skipped.silence", "Node", b.config.Table.World.Setup().Name(f.Node), "Fault", string(f.Kind)))
}

// hasDatagramLinks reports whether the fault-injecting proxy between the real nodes can lose,
// duplicate and reorder single messages. Otherwise the links behave like TCP streams.
func (b *backend) hasDatagramLinks() bool {
	return b.config.Run.Links.Kind == protocols.Datagram && !b.options.Namespaces
}

// applyCuts makes the network between the real server processes match the scenario's current
// partitions. It cuts the links that the scenario has cut by now, and heals all others.
func (b *backend) applyCuts() error {
	b.cutsPending = false
	var cut, connected []network.Pair
	for _, pair := range network.All(len(b.config.Run.Cluster.Nodes)) {
		if b.config.Table.World.Network.Reachable(pair.From, pair.To) {
			connected = append(connected, pair)
		} else {
			cut = append(cut, pair)
		}
	}
	for _, pair := range cut {
		if !b.hasDatagramLinks() && !slices.Contains(cut, network.Pair{From: pair.To, To: pair.From}) {
			b.skip(i18n.New("cluster.skipped.one-way-cut"))
		}
	}
	b.clientProxy.Cut(cut...)
	if err := b.injectIntoProcesses(sim.Fault{Kind: sim.CutLinks, Pairs: cut}); err != nil || connected == nil {
		return err
	}
	b.clientProxy.Heal(connected...)
	return b.injectIntoProcesses(sim.Fault{Kind: sim.HealLinks, Pairs: connected})
}

// RunUntil lets the real cluster run until deadline, a time since the start of the scenario, or
// until stop returns true. stopped is true if stop ended the wait. RunUntil returns an error if a
// node exits unexpectedly.
func (b *backend) RunUntil(deadline time.Duration, stop func() bool) (stopped bool, err error) {
	const pollInterval = 10 * time.Millisecond
	for b.ctx.Err() == nil {
		b.confirmFaults()
		now := b.now()
		b.config.Table.World.Now = max(b.config.Table.World.Now, min(now, deadline))
		switch err := b.checkExits(); {
		case err != nil:
			return false, err
		case now >= deadline:
			return false, nil
		case b.cutsPending:
			if err := b.applyCuts(); err != nil {
				return false, err
			}
			b.confirmFaults()
		}
		select {
		case answer := <-b.adminResults:
			b.maintenance.countAdminResult(answer)
			b.config.Table.Publish(&sim.Step{Time: now, Client: answer, Done: true})
		case task := <-b.memberTasks():
			if err := task(); err != nil {
				return false, err
			}
		default:
		}
		if stop() {
			return true, nil
		}
		tcp.Sleep(b.ctx, min(deadline-now, pollInterval))
	}
	return false, b.ctx.Err()
}

// confirmFaults records that the faults so far have been injected, unless cuts are still to be applied.
func (b *backend) confirmFaults() {
	if b.cutsPending {
		return
	}
	for _, planned := range b.unconfirmed {
		b.injectedAt[planned] = b.now()
	}
	b.unconfirmed = nil
}

// checkExits looks for nodes that have exited by themselves. It records an exit that an injected
// fault explains as a crash, and returns an error for any other.
func (b *backend) checkExits() error {
	for _, status := range b.supervisor.Status() {
		if status.State != supervisor.Exited || !b.config.Table.World.Nodes[status.ID-1].Up {
			continue
		}
		if b.foreign != nil {
			if isExcused, err := b.excusesExit(status.ID); err != nil {
				return err
			} else if isExcused {
				continue
			}
		}
		// A fault that was canceled too late explains a kill or a disk error, but never a panic.
		late := b.expectedExits[status.ID] == "" && status.DiedOfFault && time.Since(b.exitCanceledAt[status.ID]) < faultReactionTimeout
		if b.expectedExits[status.ID] == "" && !late {
			output := strings.ReplaceAll(supervisor.LastLines(b.supervisor.LogFile(status.ID), 2), "\n", "; ")
			return &sim.Failure{
				Step: b.config.Table.Steps, Time: b.config.Table.World.Now, Node: b.config.Table.World.Setup().Name(status.ID),
				Deterministic: true, What: fmt.Sprintf("the process has ended (%s). Its output: %s", status.ExitStatus, output),
			}
		}
		b.config.Table.Record(sim.Fault{Kind: sim.CrashNode, Node: status.ID})
		if !late {
			continue
		}
		if err := b.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: status.ID}); err != nil {
			return err
		}
	}
	return nil
}

// faultReactionTimeout is how long a node process may take to react to a fault, or to its
// cancellation.
const faultReactionTimeout = 10 * time.Second

// Finish ends a scenario on real processes. It compares the replicas, stops the clients and the
// cluster, and checks the event traces that the nodes have recorded. It returns the results of all
// checks, and the parts of the scenario that were skipped.
func (b *backend) Finish(ctx context.Context) (runner.BackendReport, error) {
	if ended := b.clients.ended.Load(); ended > 0 {
		b.skip(i18n.New("cluster.foreign.client-ended", "Count", int(ended), "Log", clientLog))
	}
	c := runner.BackendReport{Maintenance: b.maintenance.describe(), UnsupportedFaults: b.skipped, InjectedAt: b.injectedAt}
	if b.supervisor == nil {
		return c, nil
	}
	var ownVerdicts []verdict.Verdict
	if v := b.checkEphemeralsExpire(ctx); v != nil {
		ownVerdicts = append(ownVerdicts, *v)
	}
	readErr := b.playFinalReads(ctx)
	clientSteps, err := b.clients.stop()
	err = errors.Join(readErr, err)
	if v := b.findClosedPort(ctx); v != nil {
		ownVerdicts = append(ownVerdicts, *v)
	}
	if b.attacker != nil {
		ownVerdicts = append(ownVerdicts, b.attacker.Verdict())
	}
	c.SkippedOperations = int(b.clients.skipped.Load())
	if b.foreign != nil {
		if c.Unchecked = b.uncheckedFromOutside(); b.maintenance.emptyDisks+b.maintenance.memberChanges == 0 {
			c.Maintenance = i18n.Message{}
		}
	} else if compared := b.compareReplicas(ctx); compared.Status == verdict.Vacuous {
		c.Unchecked = append(c.Unchecked, spec.Unchecked{Run: b.config.Run.Name, Expectation: copiesEqual, Reason: compared.Detail})
	} else {
		ownVerdicts = append(ownVerdicts, compared)
	}
	b.stopTime = b.now()
	b.supervisor.Close()
	if b.clientProxy != nil {
		b.clientProxy.Close()
	}
	if b.startTime.IsZero() || ctx.Err() != nil {
		return c, ctx.Err()
	}
	if err != nil {
		return c, err
	}
	if b.fuzzers != nil {
		c.FuzzerWrites = zkmodel.WriteTimes(b.transcripts())
	}
	b.publishIf(clientSteps, func(step *sim.Step) bool { return step.Client.Client == 0 }) // These are the applications' notes.
	c.Verdicts, err = b.checkRecords(ctx, ownVerdicts)
	c.Verdicts = slices.DeleteFunc(c.Verdicts, func(v verdict.Verdict) bool {
		needsFaults := v.Detail.Equal(nodetrace.MissingEvidence()[invariant.Faults]) && b.config.Run.Expect.Properties[v.Property] == ""
		if needsFaults { // No run could decide it, and the scenario does not ask for it.
			c.Unchecked = append(c.Unchecked, spec.Unchecked{Run: b.config.Run.Name, Expectation: v.Property, Reason: v.Detail})
		}
		return needsFaults
	})
	// The requests come last, because what they are owed depends on when the nodes have repaired their disks.
	b.publishIf(clientSteps, func(step *sim.Step) bool { return step.Client.Client != 0 })
	return c, err
}

// publishIf passes the steps that satisfy a condition to the scenario's observers.
func (b *backend) publishIf(steps []sim.Step, condition func(*sim.Step) bool) {
	for i := range steps {
		if condition(&steps[i]) {
			b.config.Table.Publish(&steps[i])
		}
	}
}

// checkRecords checks what the fuzzers, the applications and the nodes have recorded. It returns those verdicts with the given ones.
func (b *backend) checkRecords(ctx context.Context, verdicts []verdict.Verdict) ([]verdict.Verdict, error) {
	if b.fuzzers != nil {
		v, err := b.checkFuzzers(ctx)
		if err != nil {
			return nil, err
		}
		verdicts = append(verdicts, v)
	}
	if b.foreign != nil {
		return append(verdicts, b.applications.invariants.Verdicts()...), nil
	}
	report, err := b.options.CheckTraces(ctx, b.dir, b.forwardStep)
	if err != nil {
		return nil, err
	}
	verdicts = append(verdicts, b.applications.invariants.Verdicts()...)
	return append(mergeVerdicts(report.Verdicts, verdicts), report.FsyncVerdict(b.diskReplacements)), nil
}

// forwardStep passes an event from a node's recorded trace to the scenario's observers, with its
// time converted to the time since the scenario began.
func (b *backend) forwardStep(run *nodetrace.Run, step *sim.Step) {
	if step.Node == 0 || step.Node > protocols.MaxNodeID { // The step belongs to a client.
		return
	}
	shifted := sim.Step{Time: max(0, step.Time-b.startTime.Sub(run.StartTime())), Node: step.Node, Event: step.Event, Effects: step.Effects, Done: true}
	if shifted.Time > b.stopTime { // A leader that stops hands over, and the scenario has not asked for that election.
		return
	}
	b.config.Table.World.Nodes[step.Node-1].Node = run.Node(step.Node) // The observers must not see the node from before a restart.
	b.config.Table.Publish(&shifted)
}

// Conditions returns the delay, loss and other conditions that the scenario has set for the link
// from one node to another.
func (b *backend) Conditions(from, to protocols.NodeID) network.Conditions {
	return b.config.Table.Conditions(from, to)
}

// refuse records why the whole of the fault that is being injected is left out.
func (b *backend) refuse(reason i18n.Message) {
	b.skip(reason)
	b.config.OnRefusal()
}

// skip records why a part of the scenario cannot be played on real processes. Each reason is
// recorded once.
func (b *backend) skip(reason i18n.Message) {
	if !slices.ContainsFunc(b.skipped, reason.Equal) {
		b.skipped = append(b.skipped, reason)
	}
}
