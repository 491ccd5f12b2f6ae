package stepper

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Branch is one complete run, from its first step to its last. It is either a run as the scenario
// defines it, or a variation that branches off another run where the user has intervened, for
// example by crashing a node.
type Branch struct {
	// Name is the name of the scenario's run, or for a branch with a parent "branch N" or a name
	// that the user chose.
	Name string
	// Parent is the run from which this one branches off. The two differ only by the last of this
	// run's Interventions. Parent is nil for a run as the scenario defines it.
	Parent *Branch
	// Fork is the number of steps that this branch shares with Parent.
	Fork int
	// Interventions lists the user's interventions in the order in which they were made.
	Interventions []trace.Intervention
	// Run is the scenario's description of the run, with its random client operations already
	// generated.
	Run *spec.Run

	source *Source
	// beside is the run that is shown beside this one, with the same interventions, or nil.
	beside   *Branch
	runIndex int // the index of the run in the scenario
	number   int // N while the branch has its default name "branch N", and otherwise 0
	// replaced is true if the user intervened again right after this branch's intervention. The
	// resulting branch then replaces this one, under the same name.
	replaced bool
	// leftAt is the caption at which the user has left a lesson's own run, or the zero value.
	leftAt stopID

	path     *explore.Path // nil unless the run comes from the model checker
	simSteps []int         // simSteps[i] is the number of simulator steps in the first i steps of path.
	// customReplay replays one step of a run that the simulator did not produce. It is nil otherwise.
	customReplay func(w *sim.World, step int, result *sim.Step)
	steps        stepRecords
	// unseen holds the changes that were made to the cluster between steps, which a replay must
	// repeat.
	unseen      []sim.ExternalChange
	snapshots   snapshots
	faultStates []FaultState  // one element for each step that injects or repairs a fault
	endTime     time.Duration // the virtual time at which the run ended

	routinePackets map[uint64]bool                         // the IDs of the packets that are heartbeats or replies to them
	answerSteps    map[uint64]int                          // the step in which each client call was answered, by the call's ID
	operationEnds  map[protocols.ClientID][]sim.ClientStep // the outcomes of each client's operations, in order

	// commitSteps holds the step in which a node first delivered each log entry.
	commitSteps map[entryID]int
	// noteSteps lists the steps in which a node reports an outcome; see isOutcome.
	noteSteps []int

	// openingStep is the step at which the nodes have started and, in a lesson, have also chosen their leader.
	openingStep int
	// lastElectionStep is the last step in which one of the electionTimers fires, or 0.
	lastElectionStep int
	// added is the number of Interventions that Parent lacks.
	added int
	// resumeStep is the step that the debugger shows first for this run: the one just after the
	// user's last intervention.
	resumeStep     int
	maxVisitedStep int // the highest step that the user has visited

	// playback records when each of the scenario's scheduled actions and commentary took place.
	playback nemesis.Playback

	// execution is the finished simulation, which is kept until the run's properties have been
	// checked. It is nil afterwards.
	execution *runner.Execution
	// result holds the verdicts on the run's properties. It is nil until they have been checked.
	result              *runner.Result
	linearizationPoints map[int]int64 // the linearization point of each operation, by its ID

	// The following are computed when they are first needed after the check.
	outcomes map[int]*finalOutcome // what becomes of each operation, by its ID
	actions  []*action
	notable  []int
}

// Title returns the name under which this run is shown to the user. A default name such as "branch
// 2" is translated.
func (b *Branch) Title() i18n.Message {
	if b.number > 0 {
		return i18n.New("stepper.branch.default-name", "Number", b.number)
	}
	return i18n.Plain(b.Name)
}

// Heading is like Title, but gives the title of one of the scenario's runs in place of its name.
func (b *Branch) Heading() i18n.Message {
	if b.Name == b.Run.Name && b.Run.Title != "" {
		return i18n.Plain(b.Run.Title)
	}
	return b.Title()
}

// Playground returns the playground in which the run is played, or else the zero value.
func (b *Branch) Playground() Playground { return b.source.Playground() }

// Len returns the number of steps in this run.
func (b *Branch) Len() int { return len(b.steps) }

// Time returns the virtual time of a step. Steps are numbered from 1; the time of step 0 is 0.
func (b *Branch) Time(step int) time.Duration {
	if step < 1 {
		return 0
	}
	return b.steps.at(step).at
}

// EndTime returns the virtual time at which the run ended.
func (b *Branch) EndTime() time.Duration { return b.endTime }

// StepAt returns the number of steps that happen strictly before the given virtual time.
func (b *Branch) StepAt(at time.Duration) int {
	return b.steps.search(func(e *stepRecord) bool { return e.at >= at }) - 1
}

// Check checks the properties of this run and stores the verdicts, unless that has been done. It
// returns an error only if ctx is cancelled.
func (b *Branch) Check(ctx context.Context) error {
	if b.result != nil {
		return nil
	}
	record, err := b.prepareCheck()(ctx)
	if err == nil {
		record()
	}
	return err
}

// prepareCheck returns a function that checks the properties of this run. That function is slow,
// and may be called on any goroutine. It returns a second function, record, which stores the
// verdicts in b and must be called on the goroutine that owns b.
func (b *Branch) prepareCheck() func(context.Context) (record func(), err error) {
	running, initial := b.execution, record.InitialWrites(b.Run.Initial)
	return func(ctx context.Context) (func(), error) {
		var points map[int]int64
		result, err := running.Check(ctx)
		if err == nil && len(result.History) <= maxLinearizedOperations {
			single, _ := result.History.SplitTransactions()
			points, err = history.LinearizationPoints(ctx, append(initial, single...), history.KV(), history.Options{MaxSteps: maxLinearizationSteps})
		}
		return func() {
			b.result, b.playback, b.linearizationPoints, b.execution = result, result.Playback, points, nil
			b.notable = nil
		}, err
	}
}

// The debugger marks the linearization point of each client operation. These constants limit the
// work of finding the points: the number of operations in the history, and the number of steps of
// the search. A history that exceeds either limit is shown without points.
const (
	maxLinearizedOperations = 5000
	maxLinearizationSteps   = 200_000
)

// Result returns the verdicts and the client history of this run, or nil if its properties have not
// been checked yet.
func (b *Branch) Result() *runner.Result { return b.result }

// branchRecorder observes a run while it executes, and stores its steps in a Branch so that the
// user can step through them later.
type branchRecorder struct {
	branch  *Branch
	leaders record.LeaderTracker
	// owesReply holds the one-way links whose sender still has to answer a message that was more
	// than a heartbeat. The next response on such a link must be shown to the user, even if it
	// looks like the reply to a heartbeat.
	owesReply   map[network.Pair]bool
	repetitions repetitionFinder
	cancel      context.CancelCauseFunc // cancel ends a run that exceeds Source.MaxSteps.
}

// Observe stores a step of the run in compact form. It also records any change to the active faults
// and, at intervals, a snapshot of the cluster.
func (r *branchRecorder) Observe(w *sim.World, step *sim.Step) {
	if b := r.branch; r.owesReply == nil {
		r.owesReply, b.routinePackets, b.answerSteps = map[network.Pair]bool{}, map[uint64]bool{}, map[uint64]int{}
		b.operationEnds = map[protocols.ClientID][]sim.ClientStep{}
		b.commitSteps = map[entryID]int{}
	}
	if b := r.branch; r.cancel != nil && b.source.MaxSteps > 0 && b.Len() >= b.source.MaxSteps {
		r.cancel(ErrTooLong)
	}
	e := stepRecord{
		choice: step.Choice, at: step.Time, node: cmp.Or(step.Stopped, step.Node),
		packets: uint32(w.Network.LastID), calls: uint32(w.LastCall), handledEvent: step.Node != 0,
	}
	if step.Fault != nil {
		fault := *step.Fault
		e.fault, e.choice, e.released = &fault, sim.Choice{}, uint32(step.Released)
	}
	if step.Choice.Kind == sim.Arrive && step.Node == 0 {
		e.responder = step.Client.Node
	}
	r.leaders.Observe(w, step)
	for _, effect := range step.Effects {
		switch effect := effect.(type) {
		case protocols.Reply:
			e.replied = true
		case protocols.Note:
			r.leaders.ObserveNote(step, &effect)
			r.recordNote(&effect)
		}
	}
	if fired, ok := step.Event.(protocols.TimerFired); ok && slices.Contains(electionTimers, fired.Timer.Name) {
		r.branch.lastElectionStep = len(r.branch.steps) + 1
	}
	e.leader = r.leaders.Leader()
	e.lost = step.Lost > 0 && step.Event == nil
	e.routine = r.recordRoutine(step)
	e.repeats = r.repetitions.observe(w, step, e.routine)
	r.recordClients(w, step)
	r.branch.steps = append(r.branch.steps, e)
	r.recordFaults(w, step)
	r.branch.snapshots.keepIfDue(int(step.Number), w)
}

// entryID identifies a log entry by its display.Cell.Position and its term.
type entryID struct {
	position string
	term     uint64
}

// recordNote records that the step that is being observed has an outcome, or commits an entry.
func (r *branchRecorder) recordNote(note *protocols.Note) {
	b := r.branch
	if isOutcome(note) {
		b.noteSteps = append(b.noteSteps, len(b.steps)+1)
	}
	if note.Kind == protocols.Delivered {
		id := entryID{display.Slot(note.Slot), note.Term}
		b.commitSteps[id] = cmp.Or(b.commitSteps[id], len(b.steps)+1)
	}
}

// recordClients records, for the debugger, what a simulator step meant for the clients. For each
// request that a node answered in the step, it stores the step's number. If a client's operation
// ended, it stores the outcome.
func (r *branchRecorder) recordClients(w *sim.World, step *sim.Step) {
	b := r.branch
	for i := 0; i < len(w.Calls) && len(step.Calls) > 0; i++ {
		if call := &w.Calls[i]; call.Answered && slices.Contains(step.Calls, call.ID) {
			b.answerSteps[call.ID] = len(b.steps) + 1
		}
	}
	if c := step.Client; c.Returned {
		b.operationEnds[c.Client] = append(b.operationEnds[c.Client], c)
	}
}

// worldAt returns a new copy of the cluster's state after the given number of steps of this run.
func (b *Branch) worldAt(step int) *sim.World {
	w, from := b.snapshots.latestUpTo(step)
	return b.advance(w, from, step)
}

// advance returns the simulated cluster's state after step number toStep of this run. w is the
// state after step number fromStep; the steps in between are replayed on a copy of w. The run
// caches the state at some steps to make seeking fast, and advance refills any evicted cache
// entries that it passes.
func (b *Branch) advance(w *sim.World, fromStep, toStep int) *sim.World {
	w = w.Clone()
	var result sim.Step
	for n := fromStep + 1; n <= toStep; n++ {
		b.replayStep(w, n, &result)
		b.snapshots.keepIfDue(n, w)
	}
	return w
}

// replayStep executes the step with the given number in w, which must be the cluster's state just
// before that step. It stores the step's event and effects in result.
func (b *Branch) replayStep(w *sim.World, step int, result *sim.Step) {
	if b.customReplay != nil {
		b.customReplay(w, step, result)
		return
	}
	for i := range b.unseen {
		if int(b.unseen[i].After) == step-1 {
			w.RedoExternal(b.unseen[i])
		}
	}
	e := b.steps.at(step)
	result.Number = uint64(step)
	w.Redo(e.at, e.choice, e.fault, result)
	result.Released = int(e.released) // Only the scheduler knows which messages were held.
}

// stepRecord is the compact form in which the interactive debugger stores one step of a run, such
// as a message delivery or a fault. It is enough to replay the step and to find the step that
// caused it.
type stepRecord struct {
	choice       sim.Choice
	at           time.Duration
	fault        *sim.Fault       // If fault is not nil, the step injects it, and choice is unused.
	packets      uint32           // packets counts the packets sent up to and including this step.
	calls        uint32           // calls counts the client calls made up to and including this step.
	released     uint32           // released counts the held messages that the step's fault releases.
	node         protocols.NodeID // node is the node that handled an event or crashed, or 0.
	responder    protocols.NodeID // responder is the node whose response reaches a client in this step, or 0.
	leader       protocols.NodeID // leader is the leader after the step, or 0.
	handledEvent bool             // handledEvent is true if a node handled an event.
	replied      bool             // replied is true if the node replied to a client.
	// routine is true if the step is uninteresting to a viewer, so that diagrams and animations
	// skip it; see Branch.IsRoutine.
	routine bool
	repeats bool // repeats is true if the step repeats an earlier one; see repetitionFinder.
	lost    bool // lost is true if the message, request or response of the step did not arrive.
}

// stepRecords holds the steps of a run in order.
type stepRecords []stepRecord

// at returns the record of a step. Steps are numbered from 1.
func (s stepRecords) at(step int) *stepRecord { return &s[step-1] }

// search returns the number, from 1, of the first step for which matches is true, or len(s)+1 if
// there is none. As for sort.Search, matches must be true for all later steps too.
func (s stepRecords) search(matches func(*stepRecord) bool) int {
	return 1 + sort.Search(len(s), func(i int) bool { return matches(&s[i]) })
}

// stepThatSent returns the number of the step in which the network packet with the given ID was
// sent. In the traces of real nodes every packet has the ID 0, for which the result is 0.
func (s stepRecords) stepThatSent(packet uint64) int {
	if packet == 0 { // Real nodes do not number their packets.
		return 0
	}
	return s.search(func(e *stepRecord) bool { return uint64(e.packets) >= packet })
}

// stepThatCalled returns the number of the step in which a client sent the request with the given
// ID.
func (s stepRecords) stepThatCalled(call uint64) int {
	return s.search(func(e *stepRecord) bool { return uint64(e.calls) >= call })
}
