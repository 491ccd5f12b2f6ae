package stepper

import (
	"cmp"
	"context"
	"sort"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Branch is one run from its start to its end.
type Branch struct {
	Name string
	// Parent is the line that this one branched from after step Fork, through the last of
	// the Interventions; nil for a run as planned.
	Parent *Branch
	Fork   int
	// continued: the user went on from its end, onto a line of the same branch.
	continued bool
	// Interventions is everything the user did on it, in order.
	Interventions []trace.Intervention
	// Run is the run, its random operations drawn.
	Run *spec.Run

	subject *Source

	path *explore.Path // of the run of a check; else nil
	ends []int         // of that path: how many steps of the line its first ones are
	root int           // place of the run in the scenario
	// again replays the steps of a run not made by a simulator; else nil.
	again     func(w *sim.World, step int, made *sim.Step)
	steps     steps
	unseen    []sim.Unseen
	snapshots snapshots
	bands     []FaultState
	until     time.Duration // when the run ended
	// frontier is the step of the user's last action; seen is the last step that the user
	// looked at.
	frontier, seen int
	running        *runner.Execution // until it is judged
	result         *runner.Result    // nil until it is judged
	points         map[int]int64     // linearization points of the clients' operations, by number
}

// Len returns the number of steps.
func (l *Branch) Len() int { return len(l.steps) }

// Time returns the virtual time after a step, from 0.
func (l *Branch) Time(step int) time.Duration {
	if step < 1 {
		return 0
	}
	return l.steps.at(step).at
}

// EndTime returns when the run ended.
func (l *Branch) EndTime() time.Duration { return l.until }

// StepAt returns the number of steps before an instant: all earlier steps count, and none
// at that instant or later.
func (l *Branch) StepAt(at time.Duration) int {
	return l.steps.first(func(e *entry) bool { return e.at >= at }) - 1
}

// Check judges the line, if it is not judged yet. The error is the context's.
func (l *Branch) Check(ctx context.Context) error {
	if l.result != nil {
		return nil
	}
	record, err := l.Judging()(ctx)
	if err == nil {
		record()
	}
	return err
}

// Judging returns a function that judges a line which is not judged yet, for another goroutine.
// The line's own goroutine then calls record.
func (l *Branch) Judging() func(context.Context) (record func(), err error) {
	running, initial := l.running, runner.Initial(l.Run)
	return func(ctx context.Context) (func(), error) {
		var points map[int]int64
		result, err := running.Check(ctx)
		if err == nil && len(result.History) <= pointsMax {
			single, _ := result.History.SplitTransactions()
			points, err = history.LinearizationPoints(ctx, append(initial, single...), history.KV(), history.Options{MaxSteps: pointsSteps})
		}
		return func() { l.result, l.points, l.running = result, points, nil }, err
	}
}

// No points are reported for long or hard-to-decide histories.
const (
	pointsMax   = 5000
	pointsSteps = 200_000
)

// Result returns what the run showed; nil until it is judged.
func (l *Branch) Result() *runner.Result { return l.result }

// recording is the observer that writes a line down.
type recording struct {
	line    *Branch
	leaders runner.Leaders
}

// Observe implements sim.Observer.
func (r *recording) Observe(w *sim.World, step *sim.Step) {
	e := entry{
		choice: step.Choice, at: step.Time, node: cmp.Or(step.Stopped, step.Node),
		packets: uint32(w.Network.LastID), calls: uint32(w.Called), handled: step.Node != 0,
	}
	if step.Fault != nil {
		fault := *step.Fault
		e.fault, e.choice = &fault, sim.Choice{}
	}
	if step.Choice.Kind == sim.Arrive && step.Node == 0 {
		e.asked = step.Client.Node
	}
	r.leaders.Observe(w, step)
	for _, effect := range step.Effects {
		switch effect := effect.(type) {
		case protocols.Reply:
			e.replies = true
		case protocols.Note:
			r.leaders.Heard(w, step, &effect)
		}
	}
	e.leader = r.leaders.Leader()
	r.line.steps = append(r.line.steps, e)
	r.band(w, step)
	r.line.snapshots.offer(int(step.Number), w)
}

// worldAt returns a private copy of the world after the given number of steps.
func (l *Branch) worldAt(step int) *sim.World {
	w, from := l.snapshots.before(step)
	return l.advanced(w, from, step)
}

// advanced returns a copy of the world after one step, advanced to another. On the way it
// restores the snapshots that were forgotten.
func (l *Branch) advanced(w *sim.World, from, to int) *sim.World {
	w = w.Clone()
	var made sim.Step
	for n := from + 1; n <= to; n++ {
		l.redo(w, n, &made)
		l.snapshots.offer(n, w)
	}
	return w
}

// redo advances a world by its next step.
func (l *Branch) redo(w *sim.World, step int, made *sim.Step) {
	if l.again != nil {
		l.again(w, step, made)
		return
	}
	for i := range l.unseen {
		if int(l.unseen[i].After) == step-1 {
			w.RedoUnseen(l.unseen[i])
		}
	}
	e := l.steps.at(step)
	made.Number = uint64(step)
	w.Redo(e.at, e.choice, e.fault, made)
}

// entry is one step, stored compactly.
type entry struct {
	choice sim.Choice
	at     time.Duration
	fault  *sim.Fault // in the place of choice, if not nil
	// packets and calls are the running totals after the step.
	packets, calls uint32
	node           protocols.NodeID // that handled an event, or stopped; 0 if none
	asked          protocols.NodeID // whose answer it is, if it is one
	leader         protocols.NodeID // after the step; 0 if none
	// What the node did: handle an event, answer a client.
	handled, replies bool
}

// steps are the entries of a line.
type steps []entry

// at returns the entry of a step, from 1.
func (s steps) at(step int) *entry { return &s[step-1] }

// first returns the first step that satisfies a predicate which, once true, stays true; one more
// than the last if none does.
func (s steps) first(is func(*entry) bool) int {
	return 1 + sort.Search(len(s), func(i int) bool { return is(&s[i]) })
}

// sentBy returns the step that sent a packet, calledBy the one that made a call.
func (s steps) sentBy(packet uint64) int {
	if packet == 0 { // real nodes do not number them
		return 0
	}
	return s.first(func(e *entry) bool { return uint64(e.packets) >= packet })
}

func (s steps) calledBy(call uint64) int {
	return s.first(func(e *entry) bool { return uint64(e.calls) >= call })
}
