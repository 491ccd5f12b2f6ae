package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"quorumlab/checker/record"
	"quorumlab/checker/recorded"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/proxy"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// Options specify the processes on which runs are played.
type Options struct {
	// Dir is the absolute path under which each run gets a cluster folder named after it.
	Dir string
	// Program, with Arguments and Extra, is what is started for a node: see cluster.Options.
	Program   string
	Arguments []string
	Extra     func(dir string, id protocols.NodeID) []string
	// Namespaces: see cluster.Options.
	Namespaces bool
	// Judge judges what the nodes of a cluster's folder have recorded, and shows a watcher
	// every step.
	Judge func(ctx context.Context, dir string, watcher func(*recorded.Run, *sim.Step)) (*recorded.Report, error)
	// Written are the runs as the scenario has them, before anything was drawn. Clients never skip
	// the operations of their scripts.
	Written []spec.Run
}

// Stage returns a stage factory for runner.Options. The stages end with the context.
func (o Options) Stage(ctx context.Context) func(runner.Play) (runner.Stage, error) {
	return func(play runner.Play) (runner.Stage, error) {
		return &stage{
			options: o, play: play, ctx: ctx, dir: filepath.Join(o.Dir, play.Run.Name), doomed: map[protocols.NodeID]sim.FaultKind{}, spared: map[protocols.NodeID]time.Time{},
			answers: make(chan sim.ClientStep), replaced: map[protocols.NodeID]int{},
		}, nil
	}
}

// stage is one run of real processes.
type stage struct {
	options Options
	play    runner.Play
	ctx     context.Context
	dir     string
	// cluster is nil until the run begins, at began; links sits between clients and nodes.
	cluster *supervisor.Supervisor
	links   *proxy.Mesh
	began   time.Time
	clients clients
	// applications use the servers on their own.
	applications applications
	// recut: the ledger's cuts must be applied to the links.
	recut bool
	// doomed are nodes that should exit on their own, from a fault of this kind.
	doomed map[protocols.NodeID]sim.FaultKind
	// spared is when such a fault was canceled; a node may learn of that too late.
	spared map[protocols.NodeID]time.Time
	// replaced counts how often each node was given an empty disk or an older copy.
	replaced map[protocols.NodeID]int
	leader   leader
	unplayed []string
	jobs     jobs
	answers  chan sim.ClientStep // that he gets
}

// startWithin is how long a new cluster may take to serve.
const startWithin = 60 * time.Second

// start starts the cluster. When all nodes serve, the run's time begins.
func (s *stage) start() error {
	ctx, cancel := context.WithTimeout(s.ctx, startWithin)
	defer cancel()
	for attempt := 1; ; attempt++ {
		err := s.startNodes(ctx)
		if err == nil {
			break
		}
		if s.cluster == nil || attempt == attemptsMost || ctx.Err() != nil {
			return fmt.Errorf("the cluster does not serve: %w", err)
		}
		// An address that was free a moment ago may be somebody else's by now.
		s.cluster.Close()
		if err := os.RemoveAll(s.dir); err != nil {
			return err
		}
	}
	layout := s.cluster.Layout()
	doors := map[protocols.NodeID]string{}
	for _, node := range layout.Nodes {
		doors[node.ID] = node.Clients
	}
	for id := len(doors) + 1; id <= len(s.play.Run.Cluster.Nodes); id++ {
		doors[protocols.NodeID(id)] = "" // nobody calls an application
	}
	var err error
	if s.links, err = proxy.New(protocols.Stream, doors); err != nil {
		return err
	}
	if err := s.initialize(ctx, layout.Doors()); err != nil {
		return err
	}
	s.began = time.Now()
	return s.clients.start(s)
}

const attemptsMost = 3

// startNodes starts a cluster in a new folder, and waits until all nodes serve.
func (s *stage) startNodes(ctx context.Context) error {
	run := s.play.Run
	nodes, err := supervisor.Start(supervisor.Options{
		Dir: s.dir, Program: s.options.Program, Arguments: s.options.Arguments, Namespaces: s.options.Namespaces,
		Extra: func(id protocols.NodeID) []string { return s.options.Extra(s.dir, id) },
		Nodes: s.servers(), Members: run.Cluster.Members, Protocol: run.Protocol, Links: run.Links.Kind, Tick: run.Cluster.Tick,
		Parameters: s.parameters(), Copies: true,
	})
	if err != nil {
		return err
	}
	s.cluster = nodes
	for {
		err := nodes.Layout().Ready(ctx)
		// If a node has exited, the server at its address belongs to someone else.
		for _, status := range nodes.Status() {
			if status.State == "exited" {
				return fmt.Errorf("node %d has ended. Its output: %s", status.ID, supervisor.LastLines(nodes.LogFile(status.ID), 2))
			}
		}
		if err == nil || !tcp.Rest(ctx, 20*time.Millisecond) {
			return err
		}
	}
}

// initialize sets up the run's initial state: links, disks, clocks, values.
func (s *stage) initialize(ctx context.Context, doors []string) error {
	run := s.play.Run
	for _, pair := range network.All(len(run.Cluster.Nodes)) {
		fault := sim.Fault{Kind: sim.SetLinks, Pairs: []network.Pair{pair}, Conditions: run.Links.Of(pair.From, pair.To)}
		if err := s.strike(fault); err != nil {
			return err
		}
	}
	for _, node := range run.Cluster.Nodes[:s.servers()] {
		clock := run.Cluster.Clocks[node.Name]
		for _, fault := range []sim.Fault{
			{Kind: sim.SlowDisk, By: run.Cluster.Disk.Latency.Typical()},
			{Kind: sim.JumpClock, By: clock.Skew},
			{Kind: sim.DriftClock, Drift: clock.Drift},
		} {
			fault.Node = node.ID
			if fault.By == 0 && fault.Drift == 0 {
				continue
			}
			if err := s.strike(fault); err != nil {
				return err
			}
		}
	}
	client := s.connect(ctx, doors, adminapi.RetryOptions{})
	for _, write := range record.InitialWrites(run.Initial) {
		if _, err := client.Do(ctx, kv.Command{Op: kv.Put, Key: write.Key, Value: write.In.Text}); err != nil {
			return fmt.Errorf("%s cannot be written before the run: %w", write.Key, err)
		}
	}
	return nil
}

// now is the time since the run began.
func (s *stage) now() time.Duration { return time.Since(s.began) }

// InjectFault implements runner.Stage.
func (s *stage) InjectFault(f sim.Fault) error {
	if s.cluster == nil {
		if err := s.start(); err != nil {
			return err
		}
	}
	if s.uses(f.Node) {
		return s.strikeApplication(f)
	}
	if f.Kind != sim.RestartNode {
		if err := s.ended(); err != nil { // else the fault finds nobody
			return err
		}
	}
	if err := supervisor.Possible(f); err != nil {
		s.lack("%s: %v", f.Kind, err)
		return nil
	}
	if f.Kind == sim.CrashAtSync { // the ledger learns of it when it has happened
		s.doomed[f.Node] = f.Kind
		return s.strike(f)
	}
	older := f.Kind == sim.LoseDisk && f.By > 0
	if older && !s.known(f.Node) {
		s.lack("older copies of disks while another node is away: it may be the only one that knows what they lack")
		return nil
	}
	ledger := s.play.Ledger
	before := ledger.Steps
	if err := ledger.InjectFault(f); err != nil {
		return err
	}
	if ledger.Steps == before && f.Kind != sim.RestartNode { // which calls off what waits
		return nil // there was nothing to strike
	}
	if f.Kind == sim.LoseDisk {
		s.replaced[f.Node]++
	}
	s.jobs.count(f, ledger.World, ledger.Steps > before)
	switch f.Kind {
	case sim.CutLinks, sim.HealLinks:
		s.recut = true // when all of this instant is known: nothing is to slip through between
		return nil
	case sim.FailFsync, sim.LoseDisk:
		s.doomed[f.Node] = f.Kind
	case sim.FillDisk:
		if s.doomed[f.Node] = f.Kind; !f.On {
			delete(s.doomed, f.Node)
			s.spared[f.Node] = time.Now()
		}
	case sim.RestartNode:
		if kind := s.doomed[f.Node]; kind == sim.CrashAtSync || kind == sim.FailFsync {
			delete(s.doomed, f.Node)
			s.spared[f.Node] = time.Now()
		}
	}
	if err := s.strike(f); err != nil || f.Kind != sim.RestartNode && !older {
		return err
	}
	if older {
		return s.introduce(f.Node)
	}
	return s.refuses(f.Node)
}

// refuses waits until a node that was started with another node's disk has ended.
func (s *stage) refuses(id protocols.NodeID) error {
	for end := time.Now().Add(hearsWithin); !s.play.Ledger.World.Nodes[id-1].Up && s.cluster.Status()[id-1].PID != 0; {
		if time.Now().After(end) {
			return fmt.Errorf("node %d continues with another node's disk", id)
		}
		if !tcp.Rest(s.ctx, 10*time.Millisecond) {
			return s.ctx.Err()
		}
	}
	return nil
}

// strike injects a fault into the processes. Unsupported faults are skipped and reported.
func (s *stage) strike(f sim.Fault) error {
	switch c := f.Conditions; {
	case (f.Kind == sim.CrashNode || f.Kind == sim.CrashAtSync) && f.Torn:
		s.lack("torn writes: killing a process does not tear writes")
	case f.Kind == sim.CrashNode && f.Power:
		s.lack("power failures: processes are killed, but their machine keeps running")
	case !s.packets() && (c.Loss > 0 || c.Duplicate > 0 || c.Reorder > 0):
		s.lack("links that lose, duplicate or reorder: the nodes use TCP")
	}
	if f.Conditions.MTU > 0 && s.options.Namespaces {
		s.lack("links that lose large packets: only the proxy has them, and --netns replaces it")
		f.Conditions.MTU = 0
	}
	if f.Kind == sim.SetLinks || f.Kind == sim.CutLinks || f.Kind == sim.HealLinks {
		if f.Pairs = s.strikeLinks(f); len(f.Pairs) == 0 {
			return nil
		}
	}
	err := s.cluster.InjectFault(f)
	if errors.Is(err, supervisor.ErrImpossible) {
		s.lack("%s: %v", f.Kind, err)
		return nil
	}
	return err
}

// packets tells whether each message fares by itself, and not as TCP has it.
func (s *stage) packets() bool {
	return s.play.Run.Links.Kind == protocols.Datagram && !s.options.Namespaces
}

// cut cuts exactly the links that are cut in the ledger.
func (s *stage) cut() error {
	s.recut = false
	var cut, whole []network.Pair
	for _, pair := range network.All(len(s.play.Run.Cluster.Nodes)) {
		if s.play.Ledger.World.Network.Reachable(pair.From, pair.To) {
			whole = append(whole, pair)
		} else {
			cut = append(cut, pair)
		}
	}
	for _, pair := range cut {
		if !s.packets() && !slices.Contains(cut, network.Pair{From: pair.To, To: pair.From}) {
			s.lack("long cuts of one direction: TCP gives up a connection without answers")
		}
	}
	s.links.Cut(cut...)
	if err := s.strike(sim.Fault{Kind: sim.CutLinks, Pairs: cut}); err != nil || whole == nil {
		return err
	}
	s.links.Heal(whole...)
	return s.strike(sim.Fault{Kind: sim.HealLinks, Pairs: whole})
}

// lack reports, once, something that cannot be played.
func (s *stage) lack(format string, args ...any) {
	if what := fmt.Sprintf(format, args...); !slices.Contains(s.unplayed, what) {
		s.unplayed = append(s.unplayed, what)
	}
}

// RunUntil implements runner.Stage.
func (s *stage) RunUntil(until time.Duration, stop func() bool) (stopped bool, err error) {
	const glance = 10 * time.Millisecond
	for s.ctx.Err() == nil {
		now := s.now()
		if _, err := s.play.Ledger.RunUntil(min(now, until), nil); err != nil {
			return false, err
		}
		switch err := s.ended(); {
		case err != nil:
			return false, err
		case now >= until:
			return false, nil
		case s.recut:
			if err := s.cut(); err != nil {
				return false, err
			}
		}
		select {
		case answer := <-s.answers:
			s.jobs.answered(answer)
			s.play.Ledger.Relate(&sim.Step{Time: now, Client: answer, Done: true})
		default:
		}
		if stop() {
			return true, nil
		}
		tcp.Rest(s.ctx, min(until-now, glance))
	}
	return false, s.ctx.Err()
}

// ended looks for nodes that have exited on their own, which is an error unless a fault
// caused it.
func (s *stage) ended() error {
	for _, status := range s.cluster.Status() {
		if status.State != "exited" || !s.play.Ledger.World.Nodes[status.ID-1].Up {
			continue
		}
		// A node that panics was not killed: that is a failure, whatever was canceled.
		said := strings.ReplaceAll(supervisor.LastLines(s.cluster.LogFile(status.ID), 2), "\n", "; ")
		struck := status.Last == "signal: killed" || strings.Contains(said, syscall.EIO.Error()) || strings.Contains(said, syscall.ENOSPC.Error())
		late := s.doomed[status.ID] == "" && struck && time.Since(s.spared[status.ID]) < hearsWithin
		if s.doomed[status.ID] == "" && !late {
			return &sim.Failure{
				Step: s.play.Ledger.Steps, Time: s.play.Ledger.World.Now, Node: s.play.Ledger.World.Setup().Name(status.ID),
				Deterministic: true, What: fmt.Sprintf("it has ended (%s). Its output: %s", status.Last, said),
			}
		}
		err := s.play.Ledger.InjectFault(sim.Fault{Kind: sim.CrashNode, Node: status.ID})
		if err == nil && late {
			err = s.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: status.ID})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hearsWithin is how long a node may take to hear that a fault is called off.
const hearsWithin = 10 * time.Second

// Conclude implements runner.Stage.
func (s *stage) Conclude(ctx context.Context) (runner.Conclusion, error) {
	c := runner.Conclusion{Unplayed: s.unplayed, Maintenance: s.jobs.String()}
	if s.cluster == nil {
		return c, nil
	}
	var better []verdict.Verdict
	if gone := s.ephemeral(ctx); gone != nil {
		better = append(better, *gone)
	}
	seen, err := s.clients.stop()
	c.Skipped = int(s.clients.skipped.Load())
	if compared := s.compare(ctx); compared.Status == verdict.Vacuous {
		c.Unchecked = append(c.Unchecked, spec.Unchecked{Run: s.play.Run.Name, Expectation: copiesEqual, Reason: render.English(compared.Detail)})
	} else {
		better = append(better, compared)
	}
	s.cluster.Close()
	if s.links != nil {
		s.links.Close()
	}
	if s.began.IsZero() || ctx.Err() != nil {
		return c, ctx.Err()
	}
	if err != nil {
		return c, err
	}
	for i := range seen {
		s.play.Ledger.Relate(&seen[i])
	}
	report, err := s.options.Judge(ctx, s.dir, s.relate)
	if err != nil {
		return c, err
	}
	if locks := s.applications.locks; locks != nil {
		better = append(better, locks.Verdicts()...)
	}
	c.Findings = append(replace(report.Verdicts, better...), report.FsyncVerdict(s.replaced))
	return c, nil
}

// relate reports what a node did. Its faults are already known.
func (s *stage) relate(run *recorded.Run, step *sim.Step) {
	if step.Node == 0 || step.Node > protocols.MaxNodeID { // a client told what it saw
		return
	}
	told := sim.Step{Time: max(0, step.Time-s.began.Sub(run.StartTime())), Node: step.Node, Event: step.Event, Effects: step.Effects, Done: true}
	s.play.Ledger.Relate(&told)
	s.play.Ledger.World.Nodes[step.Node-1].Node = run.Node(step.Node)
}

// Conditions implements runner.Stage.
func (s *stage) Conditions(from, to protocols.NodeID) network.Conditions {
	return s.play.Ledger.Conditions(from, to)
}
