package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// agenda carries out a timeline: what is due when, the ends of temporary faults, and items
// waiting for a leader.
type agenda struct {
	run   *spec.Run
	stage Stage
	// sim is the stage itself, or the ledger of another.
	sim     *sim.Simulator
	random  sim.Random // draws what the timeline leaves open
	members *members
	phases  *phases
	// operator is nil if the timeline has no job for one.
	operator *operator
	items    []item // see add
	// started counts the things begun so far; the number identifies cuts, changes and
	// lasting faults.
	started int
	flaps   []*flap
	awaited []awaited
	lapsed  []awaited // their time ran out before the message came
	cutDue  bool      // an awaited partition has become due
	changes []change
	lasting map[struck][]lasting
	// interventions are the manual ones still pending; interventionsDone holds the outcomes of the others.
	interventions     []trace.Intervention
	interventionsDone []Done
	booted            bool // explored steps have booted the nodes (ending.go)
}

// item is one thing to do.
type item struct {
	at time.Duration
	do func() error
	// leader: it waits until there is one.
	leader bool
	// end: it ends what was begun before.
	end bool
	// entry is the number, from 1, of the timeline entry that it begins, or 0 if none.
	entry int
}

func newAgenda(run *spec.Run, x *Execution, seed uint64) *agenda {
	a := &agenda{
		run: run, stage: x.stage, sim: x.sim, random: sim.Stream(seed, "faults", 0), lasting: map[struck][]lasting{},
		members: &x.members, phases: &x.phases,
	}
	if operatorSessions(run) > 0 {
		a.operator = &operator{agenda: a, tally: x.tally, client: protocols.ClientID(len(run.Clients) + 1)}
	}
	if slices.ContainsFunc(run.Timeline, Awaits) {
		x.sim.Watch(a)
	}
	for i, entry := range run.Timeline {
		if f, is := entry.Action.(spec.DiskFault); is && f.Replaces() {
			a.addLoss(entry.At, f, i+1)
		} else if !entry.Narrates() {
			leader := entry.Action.Kind() == spec.FaultHandover || needsLeader(reflect.ValueOf(entry.Action))
			a.add(item{at: entry.At, do: func() error { return a.do(entry.Action) }, leader: leader, entry: i + 1})
		}
	}
	return a
}

// add inserts an item by time. At the same instant ends come first, because something that
// starts at 1s and lasts 2s is over at 3s; other items keep the order added.
func (a *agenda) add(new item) {
	at := len(a.items)
	for at > 0 && (a.items[at-1].at > new.at || a.items[at-1].at == new.at && new.end && !a.items[at-1].end) {
		at--
	}
	a.items = slices.Insert(a.items, at, new)
}

// later adds the end of something that lasts; a duration of 0 lasts for ever.
func (a *agenda) later(lasts time.Duration, end func() error) {
	if lasts > 0 {
		a.add(item{at: a.sim.World.Now + lasts, do: end, end: true})
	}
}

// number returns a number that was not used before in this run.
func (a *agenda) number() int {
	a.started++
	return a.started
}

// contextEvery is the number of steps between checks of the context.
const contextEvery = 4096

// carryOut boots the nodes and runs to an instant, doing whatever falls due on the way. The
// error is a *sim.Failure, or the context's.
func (a *agenda) carryOut(ctx context.Context, until time.Duration) error {
	if err := a.lendHand(); err != nil {
		return err
	}
	for i := 0; i < len(a.sim.World.Nodes) && !a.booted; i++ {
		if err := a.stage.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: protocols.NodeID(i + 1)}); err != nil {
			return err
		}
		if err := a.lendHand(); err != nil {
			return err
		}
	}
	for ctx.Err() == nil {
		if err := a.lendHand(); err != nil {
			return err
		}
		if a.operator != nil {
			a.operator.goOn()
		}
		i := a.next()
		instant := until
		if i >= 0 {
			instant = min(until, max(a.items[i].at, a.sim.World.Now))
		}
		stopped, err := a.stage.RunUntil(instant, a.interruption(ctx))
		if err != nil {
			return err
		}
		if stopped {
			continue
		}
		if i < 0 || a.items[i].at > until {
			return nil
		}
		if a.blocked(a.items[i]) {
			continue // it is due now, and waits from now on
		}
		due := a.items[i]
		a.items = slices.Delete(a.items, i, i+1)
		if err := due.do(); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// interruption returns what stops the simulator before the next item is due: a
// leader or message that something waits for, an intervention, or the end of the context.
func (a *agenda) interruption(ctx context.Context) func() bool {
	waiting := slices.ContainsFunc(a.items, a.blocked)
	steps := 0
	a.cutDue = false
	return func() bool {
		steps++
		return waiting && a.stage.Leader() != 0 || a.operator != nil && a.operator.news || a.cutDue || a.byHand() ||
			steps%contextEvery == 0 && ctx.Err() != nil
	}
}

// blocked reports whether an item that is due waits for a leader to appear.
func (a *agenda) blocked(i item) bool {
	return i.leader && i.at <= a.sim.World.Now && a.stage.Leader() == 0
}

// next returns the position of the first item that is not blocked, or -1.
func (a *agenda) next() int {
	return slices.IndexFunc(a.items, func(i item) bool { return !a.blocked(i) })
}

// missed lists what was due but never happened because there was no leader.
func (a *agenda) missed() (what []string) {
	for _, i := range a.items {
		if i.entry > 0 && a.blocked(i) {
			what = append(what, fmt.Sprintf("%s of %v: there was no leader from then on", a.run.Timeline[i.entry-1].Action.Kind(), i.at))
		}
	}
	for _, p := range slices.Concat(a.lapsed, a.awaited) {
		what = append(what, fmt.Sprintf("partition of %v: no %s arrived in time", p.since, p.After))
	}
	return what
}

func (a *agenda) do(action spec.Action) error {
	switch f := action.(type) {
	case spec.Partition:
		return a.partition(f)
	case spec.Heal:
		return a.heal(f)
	case spec.LinksChange:
		return a.changeLinks(f)
	case spec.Crash:
		return a.crash(f)
	case spec.Restart:
		return a.injectFault(sim.Fault{Kind: sim.RestartNode}, f.Node)
	case spec.Pause:
		return a.last(f.Node, f.For, sim.Fault{Kind: sim.PauseNode}, sim.Fault{Kind: sim.ResumeNode})
	case spec.Slow:
		return a.last(f.Node, f.For, sim.Fault{Kind: sim.SlowNode, By: f.By}, sim.Fault{Kind: sim.SlowNode})
	case spec.ClockFault:
		if f.Jump != nil {
			return a.injectFault(sim.Fault{Kind: sim.JumpClock, By: *f.Jump}, f.Node)
		}
		return a.injectFault(sim.Fault{Kind: sim.DriftClock, Drift: *f.Drift}, f.Node)
	case spec.DiskFault:
		return a.disk(f)
	case spec.Edit:
		return a.edit(f)
	case spec.Reconfigure:
		a.reconfigure(f)
		return nil
	case spec.Handover:
		a.operator.handOver(a.resolve(f.To))
		return nil
	case spec.Core:
		return a.core(f)
	case spec.Deliver:
		return a.deliver(f)
	case spec.Fire:
		return a.fire(f)
	case spec.Fsync:
		return a.choose(sim.Choice{Kind: sim.Sync, Node: a.resolve(f.Node)})
	}
	panic(fmt.Sprintf("scenarios: no action %T", action))
}

func (a *agenda) crash(f spec.Crash) error {
	node := a.resolve(f.Node)
	if node == 0 {
		return nil
	}
	fault := sim.Fault{Kind: sim.CrashNode, Node: node, Keep: int(f.Keep), Torn: f.Torn, Power: f.Power}
	if f.OnFsync > 0 {
		fault.Kind, fault.Count, fault.Before = sim.CrashAtSync, uint64(f.OnFsync), !f.AfterFsync
	}
	if f.Keep == spec.KeepRandom {
		fault.Keep = a.keep(node, f.OnFsync > 0)
	}
	return a.stage.InjectFault(fault)
}

// keep draws how many unforced writes a node keeps, out of those it has now or, if it
// crashes later, as many as it may have by then. A snapshot being written alongside them
// counts as one.
func (a *agenda) keep(node protocols.NodeID, later bool) int {
	const few = 3 // more are rarely unforced at one time
	disk := &a.sim.World.Nodes[node-1].Disk
	unforced := disk.Unforced()
	if disk.Saves(unforced) {
		unforced++
	}
	if later {
		unforced = max(unforced, few)
	}
	return int(network.Below(&a.random, uint64(unforced)+1))
}

// disk injects a fault that leaves the node its disk; see addLoss for the others.
func (a *agenda) disk(f spec.DiskFault) error {
	switch {
	case f.Slow != nil:
		return a.last(f.Node, f.For, sim.Fault{Kind: sim.SlowDisk, By: *f.Slow}, sim.Fault{Kind: sim.SlowDisk})
	case f.Hung:
		return a.last(f.Node, f.For, sim.Fault{Kind: sim.HangDisk, On: true}, sim.Fault{Kind: sim.HangDisk})
	case f.Full:
		return a.last(f.Node, f.For, sim.Fault{Kind: sim.FillDisk, On: true}, sim.Fault{Kind: sim.FillDisk})
	case f.FailFsync:
		return a.injectFault(sim.Fault{Kind: sim.FailForce}, f.Node)
	case !f.Rots():
		return a.exchange(f)
	}
	node := a.resolve(f.Node)
	switch {
	case f.Spared && !a.spared(node):
		return nil
	case f.Rot.Part == spec.RotMeta:
		return a.injectFault(sim.Fault{Kind: sim.RotMeta}, spec.Target{Node: node})
	case f.Rot.Part == spec.RotSnapshot:
		return a.injectFault(sim.Fault{Kind: sim.RotSnapshot}, spec.Target{Node: node})
	}
	var err error
	for range f.Rot.Records {
		err = cmp.Or(err, a.injectFault(sim.Fault{Kind: sim.RotRecord, Count: a.random.Uint64()}, spec.Target{Node: node}))
	}
	return err
}

// addLoss schedules a disk loss and, if an older copy is to replace the disk, the earlier
// making of that copy. The leader is not known until the loss, so every disk is copied.
func (a *agenda) addLoss(at time.Duration, f spec.DiskFault, entry int) {
	copies := make([]protocols.Disk, len(a.sim.World.Nodes))
	if f.Older > 0 {
		a.add(item{at: max(0, at-f.Older), do: func() error {
			for i := range copies {
				cell := &a.sim.World.Nodes[i]
				copies[cell.DiskOf-1] = cell.Disk.Copy()
			}
			return nil
		}})
	}
	a.add(item{at: at, leader: needsLeader(reflect.ValueOf(f)), entry: entry, do: func() error {
		node := a.resolve(f.Node)
		if node == 0 || f.Spared && !a.spared(node) {
			return nil
		}
		return a.strike(sim.Fault{Kind: sim.CrashNode, Node: node}, sim.Fault{Kind: sim.LoseDisk, Node: node, By: f.Older, Disk: copies[node-1]})
	}})
}

// exchange stops two nodes, and gives each the disk that the other has.
func (a *agenda) exchange(f spec.DiskFault) error {
	node, peer := a.resolve(f.Node), a.resolve(f.Exchanged)
	if node == 0 || peer == 0 || node == peer {
		return nil
	}
	return a.strike(sim.Fault{Kind: sim.CrashNode, Node: node}, sim.Fault{Kind: sim.CrashNode, Node: peer}, sim.Fault{Kind: sim.ExchangeDisks, Node: node, Peer: peer})
}

// strike injects faults, up to the first error.
func (a *agenda) strike(faults ...sim.Fault) error {
	for _, fault := range faults {
		if err := a.stage.InjectFault(fault); err != nil {
			return err
		}
	}
	return nil
}

// edit changes a node's configuration, and cuts the node off from the peers that it omits.
func (a *agenda) edit(f spec.Edit) error {
	node := a.resolve(f.Node)
	if node == 0 {
		return nil
	}
	edit := sim.Fault{Kind: sim.EditConfig, Node: node, Edit: sim.Edit{Tick: f.Tick, Parameters: f.Parameters, Newer: f.Newer}}
	cut := sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprintf("peers of %d", node)}
	if f.Peers != nil {
		named := a.resolveAll(f.Peers)
		for id := protocols.NodeID(1); int(id) <= a.sim.World.Setup().Servers(); id++ {
			if id == node || slices.Contains(named, id) {
				edit.Edit.Peers = append(edit.Edit.Peers, id)
			} else {
				cut.Pairs = append(cut.Pairs, pairsAmong([]protocols.NodeID{node, id})...)
			}
		}
	}
	if err := errors.Join(a.mend(cut.Cut), a.stage.InjectFault(edit)); err != nil || cut.Pairs == nil {
		return err
	}
	return a.stage.InjectFault(cut)
}

// spared reports whether a node's disk can be lost: enough other disks are intact, and
// known to be, to restore what it had.
func (a *agenda) spared(node protocols.NodeID) bool {
	var others []protocols.NodeID
	for i := range a.sim.World.Nodes {
		cell := &a.sim.World.Nodes[i]
		halted := cell.Up && a.phases.down(cell.ID)
		if cell.ID != node && !halted && cell.Disk.Durable.DescribeDamage() == "" && !a.phases.lacks(cell.ID, a.sim.World.Now) {
			others = append(others, cell.ID)
		}
	}
	return repairs(a.sim.World.Setup(), append(slices.Clone(others), node), others, a.configurations())
}

// injectFault lets a fault strike the node that a target resolves to, if any.
func (a *agenda) injectFault(fault sim.Fault, target spec.Target) error {
	if fault.Node = a.resolve(target); fault.Node == 0 {
		return nil
	}
	return a.stage.InjectFault(fault)
}

// struck is the place and kind of a lasting fault.
type struck struct {
	kind sim.FaultKind
	node protocols.NodeID
}

// lasting is a fault that is not over yet.
type lasting struct {
	number int
	fault  sim.Fault
}

// deliver has the oldest message of a link arrive, if there is one.
func (a *agenda) deliver(d spec.Deliver) error {
	choice := sim.Choice{Kind: sim.Deliver, Node: a.resolve(d.Link.From), Peer: a.resolve(d.Link.To)}
	if choice.Node == 0 || choice.Peer == 0 || choice.Node == choice.Peer {
		return nil
	}
	queue := a.sim.World.Network.Link(choice.Node, choice.Peer).Queue
	if len(queue) == 0 {
		return nil
	}
	choice.ID = queue[0].ID
	return a.choose(choice)
}

// fire has a timer run out, if it is armed.
func (a *agenda) fire(f spec.Fire) error {
	choice := sim.Choice{Kind: sim.Fire, Node: a.resolve(f.Node)}
	if choice.Node == 0 {
		return nil
	}
	timers := a.sim.World.Nodes[choice.Node-1].Timers
	at := slices.IndexFunc(timers, func(t sim.Armed) bool { return t.Timer.Name == f.Timer })
	if at < 0 {
		return nil
	}
	choice.ID = timers[at].ID
	return a.choose(choice)
}

func (a *agenda) choose(choice sim.Choice) error {
	if choice.Node == 0 {
		return nil
	}
	_, err := a.sim.Choose(choice)
	return err
}

// last injects a lasting fault, and puts its end on the agenda. If several of one kind
// overlap at a node, the latest is in force; when it ends, the latest remaining one takes
// over again.
func (a *agenda) last(target spec.Target, lasts time.Duration, begin, end sim.Fault) error {
	node := a.resolve(target)
	if node == 0 {
		return nil
	}
	begin.Node, end.Node = node, node
	at, mine := struck{begin.Kind, node}, a.number()
	a.lasting[at] = append(a.lasting[at], lasting{mine, begin})
	a.later(lasts, func() error {
		all := a.lasting[at]
		inForce := all[len(all)-1].number == mine
		all = slices.DeleteFunc(all, func(l lasting) bool { return l.number == mine })
		a.lasting[at] = all
		switch {
		case !inForce:
			return nil
		case len(all) > 0:
			return a.stage.InjectFault(all[len(all)-1].fault)
		}
		return a.stage.InjectFault(end)
	})
	return a.stage.InjectFault(begin)
}
