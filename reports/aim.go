package reports

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A commit protocol goes wrong only within a few milliseconds, which a failure at a fixed time hits by luck. So each
// failure is also played on a single transfer, once right after each of its steps, and with each part that the failed
// nodes can have in it.

// aim says at which step of which transfer a failure is played.
type aim struct {
	// failure is the name of the row's phase.
	failure string
	placement
	step
}

// placement is a transfer between two databases, and the node that coordinates it.
type placement struct {
	coordinator protocols.NodeID
	from, to    account
}

type account struct {
	key string
	// node stores the account. It is 0 if that is unknown, or if every node does.
	node protocols.NodeID
}

// step is a step of a transfer that meets no failure.
type step struct {
	// trigger is its event, counted from the client's request on.
	trigger spec.Event
	// offset is the time since that request.
	offset time.Duration
	stage  string
	// isWriting is true if the step begins a write to the disk.
	isWriting bool
}

// These are the values of Outcome.Stage. A design without votes has its debit in their place.
const (
	stageBeforeVotes   = "before-votes"
	stageAfterVotes    = "after-votes"
	stageAfterDecision = "after-decision"
)

var stages = []string{stageBeforeVotes, stageAfterVotes, stageAfterDecision}

// failure returns the name of the failure that the phase plays.
func (p *Phase) failure() string {
	if p.aim != nil {
		return p.aim.failure
	}
	return p.Name
}

// aimedSamples returns those of the runs in which the named failure is aimed at a transfer.
func (r *Row) aimedSamples(failure string) []sample {
	return samplesOf(slices.DeleteFunc(slices.Clone(r.aimed), func(p Phase) bool { return p.aim.failure != failure }))
}

// playAimedFailures fills in Row.aimed, with its samples.
func (m *Measurements) playAimedFailures(ctx context.Context, lab *scenarios.Lab, seed uint64) error {
	var jobs []job
	for i := range m.rows {
		row := &m.rows[i]
		if row.aimed = nil; row.question != questionTransfers || !row.IsCommitProtocol {
			continue
		}
		for p := range row.Phases {
			if err := row.aimFailure(ctx, lab, &row.Phases[p], seed); err != nil {
				return fmt.Errorf("%s, seed %d: %w", row.ID, seed, err)
			}
		}
		for p := range row.aimed {
			jobs = append(jobs, job{row: row, phase: &row.aimed[p]})
		}
	}
	return runner.Parallel(ctx, runtime.GOMAXPROCS(0), uint64(len(jobs)), func(ctx context.Context, i uint64) error {
		s, err := jobs[i].measure(ctx, lab, seed, m.models)
		if err != nil {
			return fmt.Errorf("%s, %s: %w", jobs[i].row.ID, jobs[i].phase.Name, err)
		}
		jobs[i].phase.samples = []sample{*s}
		return nil
	})
}

// aimFailure adds the runs in which each fault of a phase meets each step of a transfer.
func (r *Row) aimFailure(ctx context.Context, lab *scenarios.Lab, phase *Phase, seed uint64) error {
	design := withFixedTimes(*phase.Run)
	starts, hasTriggers := faultStarts(design)
	if phase.isUnaimed = hasTriggers; starts == nil {
		return nil
	}
	placements, err := findPlacements(ctx, lab, design, seed)
	for _, start := range starts {
		for _, p := range placements {
			probe := newProbe(*design, p, start)
			steps, err := findSteps(ctx, lab, withoutFailure(probe), start, seed)
			if err != nil {
				return err
			}
			for _, s := range steps {
				for _, keep := range keepsToTry(&probe, start, s) {
					name := fmt.Sprintf("%s-step%d", phase.Name, len(r.aimed)+1)
					r.aimed = append(r.aimed, Phase{Name: name, Run: aimAt(probe, start, s, keep), aim: &aim{phase.Name, p, s}})
				}
			}
		}
	}
	return err
}

// withFixedTimes returns a copy of a run without narration, in which an entry that directly follows one with a time has that time.
func withFixedTimes(run spec.Run) *spec.Run {
	run.Timeline = slices.Clone(run.Timeline)
	previous := &spec.Entry{}
	for _, e := range pointersTo(run.Timeline) {
		if e.FollowsPrevious && e.On == nil && !previous.FollowsPrevious && previous.On == nil {
			e.At, e.FollowsPrevious = max(e.At, previous.At), false
		}
		previous = e
	}
	run.Timeline = slices.DeleteFunc(run.Timeline, func(e spec.Entry) bool { return e.IsNarration() })
	return &run
}

// faultStarts returns the times at which faults begin that can be aimed. hasTriggers is true if others wait for events of their own.
func faultStarts(run *spec.Run) (starts []time.Duration, hasTriggers bool) {
	if run.IsAnchored() {
		return nil, true
	}
	for _, e := range run.Timeline {
		if crash, _ := e.Action.(spec.Crash); e.On != nil || crash.OnFsync > 0 {
			hasTriggers = true
		} else if isAimable(run, &e) {
			starts = append(starts, e.At)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(starts))), hasTriggers
}

func isAimable(run *spec.Run, e *spec.Entry) bool {
	return e.On == nil && e.Action.Kind() != "" && !spec.IsRepair(*e) && !isSetUp(run, e)
}

// findPlacements returns transfers of a run's workload that differ in how its failure affects their nodes, or in
// which of those are the same node. If the accounts of none are known to be on two nodes, it returns nil.
func findPlacements(ctx context.Context, lab *scenarios.Lab, design *spec.Run, seed uint64) (placements []placement, err error) {
	idle := *design
	idle.Workload, idle.Expect, idle.Liveness = spec.Workload{}, spec.Expectation{}, 0
	result, err := lab.Execute(ctx, scenarioOf(spec.Heading{}), &idle, runner.Options{Seed: seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return nil, err
	}
	_, faults := splitFaults(result)
	effects := append([]string{""}, mapOf(design.Cluster.Names(), func(node string) string { return describeEffects(faults, node) })...)
	type kind struct {
		coordinator, from, to string
		isPayers, isPayees    bool
	}
	isKnown, owner := map[kind]bool{}, result.World.Setup().Guarantees().Owner
	for _, route := range transferRoutes(design) {
		accounts := route.accounts(owner)
		coordinator := design.Clients[route.client-1].Nodes[0]
		for i, from := range accounts {
			for k, to := range accounts {
				own := kind{effects[coordinator], effects[from.node], effects[to.node], coordinator == from.node, coordinator == to.node}
				if from.node != to.node && !isKnown[own] && (i < k || !route.isDirected) {
					isKnown[own], placements = true, append(placements, placement{coordinator, from, to})
				}
			}
		}
	}
	// Of equal outcomes the first is shown, and the papers have a coordinator without an account.
	slices.SortStableFunc(placements, func(a, b placement) int { return cmp.Compare(b.countNodes(), a.countNodes()) })
	return placements, nil
}

// somePlacement returns a transfer of the row's workload, between two nodes if that is possible.
func (r *Row) somePlacement() (p placement, isKnown bool) {
	run := r.Phases[0].Run
	for _, route := range transferRoutes(run) {
		p = placement{run.Clients[route.client-1].Nodes[0], account{key: route.keys[0]}, account{key: route.keys[1]}}
		if accounts := route.accounts(r.Phases[0].samples[0].promise.Owner); len(accounts) > 1 {
			return placement{p.coordinator, accounts[0], accounts[1]}, true
		}
	}
	return p, p.coordinator != 0
}

func (p placement) countNodes() int {
	return len(slices.Compact(slices.Sorted(slices.Values([]protocols.NodeID{p.coordinator, p.from.node, p.to.node}))))
}

// accounts returns one of the route's keys for each node that stores any. owner may be nil.
func (r route) accounts(owner func(string) protocols.NodeID) (accounts []account) {
	for _, key := range r.keys {
		if owner != nil {
			own := account{key, owner(key)}
			findOrAppend(&accounts, func(a *account) bool { return a.node == own.node }, own)
		}
	}
	return accounts
}

const (
	// probeBalance is that of both accounts of an aimed transfer, which moves probeAmount.
	probeBalance, probeAmount = "100", 30
	// settlingTicks is the time that a transfer gets to settle after the last fault has begun or ended.
	settlingTicks = 60
)

// newProbe returns a copy of a run whose only transfer begins at the time start. A client at each of the two
// databases reads its account during the failure, and again at the end.
func newProbe(run spec.Run, p placement, start time.Duration) spec.Run {
	last := start
	run.Timeline = slices.DeleteFunc(slices.Clone(run.Timeline), func(e spec.Entry) bool { return e.IsNarration() })
	for _, e := range run.Timeline {
		last = max(last, e.At+spec.LengthOf(e.Action))
	}
	end := last + settlingTicks*run.Cluster.Tick
	for _, limit := range []*time.Duration{run.Targets.Locked, run.Targets.HalfVisible} { // What never ends must be seen to miss them.
		end = max(end, start+*cmp.Or(limit, new(time.Duration))+run.Deadline)
	}
	run.Clients, run.Workload, run.Until = nil, spec.Workload{}, end+3*run.Deadline
	addClient := func(name string, node protocols.NodeID) protocols.ClientID {
		id, node := protocols.ClientID(len(run.Clients)+1), cmp.Or(node, p.coordinator)
		side := cmp.Or(run.RegionOf(node), run.Cluster.Nodes[node-1].Name)
		run.Clients = append(run.Clients, spec.Client{ID: id, Name: name, Nodes: []protocols.NodeID{node}, Region: run.RegionOf(node), Side: side, Timeout: run.Deadline})
		return id
	}
	client, payer, payee := addClient("client", p.coordinator), addClient("payer", p.from.node), addClient("payee", p.to.node)
	run.Clients[0].Timeout = 3 * run.Deadline
	run.Script = []spec.Operation{{At: start, Client: client, Kind: spec.Transfer, Key: p.from.key, To: p.to.key, Amount: probeAmount}}
	for _, at := range []time.Duration{min(start+max((last-start)/2, 3*run.Deadline), end-2*run.Deadline), end} {
		run.Script = append(run.Script,
			spec.Operation{At: max(at, start+run.Deadline), Client: payer, Kind: spec.Read, Key: p.from.key},
			spec.Operation{At: max(at, start+run.Deadline) + run.Deadline, Client: payee, Kind: spec.Read, Key: p.to.key})
	}
	slices.SortStableFunc(run.Script, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
	run.Initial = map[string]string{p.from.key: probeBalance, p.to.key: probeBalance}
	run.Expect = spec.Expectation{Properties: map[string]string{property.Linearizable: expect.Any}}
	run.Sometimes, run.Targets, run.Liveness, run.Swarm, run.Check, run.Beside = nil, spec.ServiceTargets{}, 0, spec.Swarm{}, nil, ""
	return run
}

// keepsToTry returns what a crash after a step keeps of the unsynced writes, in place of a random number of them. With all,
// a record is on the disk that its node has not acted on.
func keepsToTry(probe *spec.Run, start time.Duration, s step) []spec.Keep {
	if s.isWriting && slices.ContainsFunc(probe.Timeline, func(e spec.Entry) bool { return e.At == start && keepsAtRandom(&e) }) {
		return []spec.Keep{spec.KeepAll, spec.KeepNone}
	}
	return []spec.Keep{spec.KeepNone}
}

func keepsAtRandom(e *spec.Entry) bool {
	crash, isCrash := e.Action.(spec.Crash)
	return isCrash && crash.Keep == spec.KeepRandom
}

// aimAt returns a copy of a probe whose failure, which is planned for the time start, comes right after a step.
func aimAt(probe spec.Run, start time.Duration, s step, keep spec.Keep) *spec.Run {
	probe.Timeline = slices.Clone(probe.Timeline)
	for i := range probe.Timeline {
		switch e := &probe.Timeline[i]; {
		case e.At == start && isAimable(&probe, e):
			if e.On, e.Within = &s.trigger, s.offset+probe.Deadline; keepsAtRandom(e) {
				crash := e.Action.(spec.Crash)
				crash.Keep = keep
				e.Action = crash
			}
		case e.At >= start:
			e.At += s.offset
		}
	}
	return &probe
}

// findSteps returns the steps of the transfer that begins at the time start in a run without a failure, from the one in which
// its coordinator begins it to the last decision.
func findSteps(ctx context.Context, lab *scenarios.Lab, run *spec.Run, start time.Duration, seed uint64) ([]step, error) {
	run.Script = run.Script[:1]
	execution, err := lab.Prepare(scenarioOf(spec.Heading{}), run, runner.Options{Seed: seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return nil, err
	}
	finder := &stepFinder{start: start, lastVote: -1, firstDecision: -1, reply: -1}
	execution.Watch(finder)
	err = execution.Execute(ctx)
	steps := finder.steps[:finder.end]
	for i := range steps {
		switch {
		case finder.reply >= 0 && i >= finder.reply:
			steps[i].stage = stageAfterDecision
		case finder.lastVote >= 0 && i >= finder.lastVote, finder.lastVote < 0 && i >= finder.firstDecision:
			steps[i].stage = stageAfterVotes
		}
	}
	return steps, err
}

// stepFinder records the steps of a transfer.
type stepFinder struct {
	start            time.Duration
	steps            []step
	receives, fsyncs int
	// These are indexes in steps, or -1.
	lastVote, firstDecision, reply int
	// end is the index after the last decision.
	end int
}

// Observe implements sim.Observer.
func (f *stepFinder) Observe(_ *sim.World, s *sim.Step) {
	if s.Time < f.start || s.Node == 0 {
		return
	}
	var trigger spec.Event
	switch s.Event.(type) {
	case protocols.Received:
		f.receives++
		trigger = spec.Event{Receive: spec.AnyName, Count: f.receives}
	case protocols.Persisted:
		f.fsyncs++
		trigger = spec.Event{Fsync: spec.AnyName, Count: f.fsyncs}
	}
	at := len(f.steps)
	for _, effect := range s.Effects {
		note, _ := effect.(protocols.Note)
		switch _, isReply := effect.(protocols.Reply); {
		case isReply && f.reply < 0:
			f.reply = at
		case note.Kind == protocols.TxnStarted:
			trigger = spec.Event{Note: string(protocols.TxnStarted)}
		case note.Kind == protocols.Voted:
			f.lastVote = at
		case note.Kind == protocols.Decided && f.firstDecision < 0:
			f.firstDecision, f.end = at, at+1
		case note.Kind == protocols.Decided:
			f.end = at + 1
		}
	}
	if trigger.Note != "" || at > 0 && trigger.Count > 0 {
		isWriting := slices.ContainsFunc(s.Effects, func(e protocols.Effect) bool {
			_, is := e.(protocols.Persist)
			return is
		})
		f.steps = append(f.steps, step{trigger, s.Time - f.start, stageBeforeVotes, isWriting})
	}
	f.end = min(f.end, len(f.steps))
}
