// Package record observes the steps of a run, drives its monitors, and gives a Recording, which package checker checks.
package record

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// RecorderConfig describes the run to be recorded, and selects the optional checks that a Recorder makes
// while the run executes.
type RecorderConfig struct {
	Plan
	// Expect holds the expectations that the recording will be checked against. They determine
	// which of the events that nodes report are kept, and some of the monitors.
	Expect expect.Expectations
	// Monitors defines the checks that may watch the steps, besides the protocol's invariants.
	Monitors []MonitorDefinition
	// Links returns the delay, loss rate and other settings of a network link before any fault. If
	// it is nil, links are perfect.
	Links func(from, to protocols.NodeID) network.Conditions
	// HasHeldMessage reports whether the hold with the given name has kept back a message. If it is
	// nil, every hold is taken to have done so.
	HasHeldMessage func(name string) bool
	// Membership returns the sets of voters that may be in force now. If it is nil, they are the initial voters.
	Membership func() Membership
	// Fsync is the latency of a disk without a fault.
	Fsync network.Distribution
	// ClientDelay is the latency between a client and a node, in one direction.
	ClientDelay network.Distribution
	// Refine makes the recorder check each step of a node against the protocol's formal (TLA+)
	// specification, if it has one.
	Refine bool
	// GroundTruth makes the recorder also collect facts that clients cannot observe, such as each
	// replica's values over time. This slows the run down.
	GroundTruth bool
	// OnNote, if not nil, is called for every event that a node reports, such as winning an
	// election. It must not keep the pointer to the note.
	OnNote func(w *sim.World, step *sim.Step, note *protocols.Note)
}

// Recorder observes each step of a simulated run, and collects the data that is needed to check the
// run, such as the client history and the faults. It implements sim.Observer.
type Recorder struct {
	// Faults tracks the faults that have taken effect. A fault injector may query it during the
	// run.
	Faults faultlog.FaultTracker

	config RecorderConfig
	world  *sim.World
	can    protocols.Capabilities
	// initialVoters is nil if all servers vote at first.
	initialVoters []protocols.NodeID
	// schedule holds the planned operations of all clients. Operation n is at index n-1.
	schedule []ScheduledOperation
	// clients builds the history of client operations.
	clients    historyRecorder
	commits    commitOrder
	milestones milestoneTracker
	inDoubt    inDoubtMeter
	lock       lockTracker
	monitors   *Monitors
	// goals is nil if the protocol has none.
	goals *invariant.Set
	// truth collects facts that clients cannot observe, such as each replica's values. It is nil
	// unless RecorderConfig.GroundTruth is set.
	truth *truthRecorder
	// noteKinds selects which kinds of note the recording keeps. A note is an event that a node
	// reports, such as winning an election.
	noteKinds map[protocols.NoteKind]bool
	notes     []Note
	// currentNote holds the note (an event that a node reported) that is being processed. It is a
	// field because observers get a pointer to it, which would move a local variable to the heap.
	currentNote protocols.Note
	// lastDelivery is the last time at which a node applied an entry of the replicated log.
	lastDelivery time.Duration
	leaders      LeaderTracker
	view         invariant.View
	// hasParticipants is true once a node has started that takes part in atomic commit.
	hasParticipants bool
	// started holds the servers that have reported protocols.Started.
	started []protocols.NodeID
	// explored is true if the model checker, rather than the simulator's random scheduling, chose
	// some steps of the run.
	explored bool
}

// NewRecorder returns a recorder for a run, given the initial state w of the simulated cluster. It
// returns an error if the protocol declares an invalid invariant.
func NewRecorder(w *sim.World, config RecorderConfig) (*Recorder, error) {
	protocol := &w.Setup().Protocol
	r := &Recorder{
		Faults: faultlog.NewFaultTracker(config.Links, config.HasHeldMessage),
		config: config, world: w, can: w.Setup().Capabilities(), schedule: scheduleOf(config.Clients),
		milestones: newMilestoneTracker(protocol.Lab.Milestones), inDoubt: newInDoubtMeter(), noteKinds: config.Expect.NoteKinds(),
	}
	r.view = invariant.ViewOf(w, &r.Faults)
	r.initialVoters = w.Setup().Members
	if config.Membership != nil && !config.HasApplications { // The setup may count the host of Maelstrom's services as a server.
		r.initialVoters = config.Membership().Latest
	}
	r.clients = newHistoryRecorder(len(config.Clients), len(r.schedule))
	r.commits = newCommitOrder(config.Clients, len(r.schedule))
	if config.GroundTruth {
		r.truth = newTruthRecorder(len(w.Nodes), len(config.Clients))
	}
	invariants, missing := protocol.Lab.Invariants, invariant.MissingEvidence{}
	if config.Real { // The nodes cannot be inspected. Their traces are checked after the run.
		invariants = nil
		missing[invariant.History] = i18n.New("recorded.no-history")
	}
	set, err := invariant.NewSet(invariants...)
	if err != nil {
		return nil, fmt.Errorf("protocol %s: %w", protocol.Name, err)
	}
	run := MonitoredRun{RecorderConfig: config, Setup: w.Setup(), Faults: &r.Faults, State: r.state, InDoubt: r.inDoubt.lockingBranches}
	r.monitors = StartMonitors(set, config.Monitors, run, missing)
	if len(protocol.Lab.Goals) > 0 {
		r.goals = invariant.NewGoalSet(protocol.Lab.Goals...)
	}
	return r, nil
}

// scheduleOf merges the planned operations of all clients into one list. Operations are numbered
// from 1 across all clients, and operation n is at index n-1.
func scheduleOf(clients []sim.Client) []ScheduledOperation {
	count := 0
	for i := range clients {
		count += len(clients[i].Script)
	}
	schedule := make([]ScheduledOperation, count)
	for i := range clients {
		for _, op := range clients[i].Script {
			schedule[op.Number-1] = ScheduledOperation{At: op.At, Client: clients[i].ID, Command: op.Command}
		}
	}
	return schedule
}

// Observe records the faults and client operations in a simulator step, and runs the checks that
// must see every step, such as the protocol's invariants.
func (r *Recorder) Observe(w *sim.World, step *sim.Step) {
	if step.Stopped != 0 {
		r.lock.set(step.Time, step.Stopped, false)
	}
	if step.Choice.Kind == sim.Restart && step.Node != 0 && !r.hasParticipants {
		_, r.hasParticipants = protocols.As[commit.Participant](w.Nodes[step.Node-1].Node)
	}
	r.leaders.Observe(w, step)
	r.Faults.Observe(w, step)
	r.clients.observe(w, step)
	for i := range step.Effects {
		if note, ok := step.Effects[i].(protocols.Note); ok {
			r.currentNote = note
			r.observeNote(w, step, &r.currentNote)
		}
	}
	if r.hasParticipants {
		r.commits.observeDisk(step)
	}
	r.monitors.CheckStep(r.view, step)
	if r.goals != nil && !r.config.Real {
		r.goals.Observe(w, step)
	}
	if r.truth != nil {
		r.truth.observe(w, step)
	}
}

// ObserveNote passes a note to each tracker and checker that uses notes. A note is an event that a
// node reports, such as winning an election.
func (r *Recorder) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	r.leaders.ObserveNote(step, note)
	if r.noteKinds[note.Kind] {
		r.notes = append(r.notes, Note{Note: *note, At: step.Time, Node: w.Setup().Name(step.Node)})
	}
	if note.Kind == protocols.Delivered {
		r.lastDelivery = step.Time
	}
	if note.Kind == protocols.Started && !slices.Contains(r.started, step.Node) {
		r.started = append(r.started, step.Node)
	}
	r.Faults.ObserveNote(step, note)
	r.commits.observeNote(note)
	r.milestones.observeNote(note)
	r.inDoubt.observeNote(w, step, note)
	r.lock.observeNote(step, note)
	if r.config.OnNote != nil {
		r.config.OnNote(w, step, note)
	}
}

// Leader returns the node that announced itself as leader in the highest term. It returns 0 if no
// node has, or if that node has crashed since.
func (r *Recorder) Leader() protocols.NodeID { return r.leaders.Leader() }

// HasRecovered reports whether the run checks liveness, and that would hold if the run ended now.
func (r *Recorder) HasRecovered() bool {
	return slices.ContainsFunc(r.monitors[RankTiming], func(m Monitor) bool {
		reporter, ok := m.(RecoveryReporter)
		return ok && reporter.HasRecovered(r.world.Now)
	})
}

// MarkExplored tells the recorder that this run replays a path found by the model checker, starting
// after step number stepsBefore. Simulated time stands still along such a path, which would make
// all its client operations look concurrent. MarkExplored therefore adds one nanosecond per step to
// the operations' times, to preserve their order for the consistency checks.
func (r *Recorder) MarkExplored(stepsBefore uint64) {
	for i, steps := range r.clients.steps {
		op := &r.clients.history[i]
		if steps.Invoke > stepsBefore {
			op.Invoke += int64(steps.Invoke - stepsBefore)
		}
		if steps.Return > stepsBefore {
			op.Return += int64(steps.Return - stepsBefore)
		}
	}
	r.explored = true
}

// state returns a recording that holds only the plan, the cluster, its members and the current faults of its nodes.
func (r *Recorder) state() *Recording {
	w := r.world
	recording := &Recording{Plan: r.config.Plan, Duration: w.Now, World: w, Faults: r.Faults.ActiveFaults(w), Health: r.Faults.Health(len(w.Nodes), w.Now)}
	recording.Forwards = r.can.Forwarding
	recording.haveAllStarted = len(r.started) >= w.Setup().Servers()
	// What the nodes report of their members counts only if somebody may have asked for a change.
	if r.config.Membership != nil && (r.Faults.MayHaveChangedMembers() || r.config.HasApplications || r.explored) {
		recording.Membership = r.config.Membership()
		recording.Membership.IsUnknown = r.can.MemberChanges && !r.can.Emits(protocols.MembershipChanged) && r.Faults.Has(sim.FaultMembership)
		if r.config.HasApplications || w.Setup().Protocol.Lab.WantedVoters != nil { // Not only the operator removes members.
			recording.Membership.Dropped = nil
		}
		return recording
	}
	voters := r.initialVoters
	for id := 1; r.initialVoters == nil && id <= w.Setup().Servers(); id++ {
		voters = append(voters, protocols.NodeID(id))
	}
	recording.Membership = Membership{Latest: voters, Possible: [][]protocols.NodeID{voters}}
	return recording
}

// Finish returns the recording of a run that has ended after the given number of steps. failure is
// nil unless a node ended the run, for example by panicking.
func (r *Recorder) Finish(steps uint64, failure *sim.Failure) *Recording {
	w, state := r.world, r.state()
	recording := &Recording{
		Plan: r.config.Plan, Steps: steps, Duration: w.Now, Failure: failure, World: w, Explored: r.explored,
		Schedule: r.schedule, History: r.clients.history, OperationSteps: r.clients.steps,
		CommitOrder: r.commits.operations(),
		Faults:      r.Faults.FaultSpans(w), Health: state.Health, Membership: state.Membership, haveAllStarted: state.haveAllStarted, Forwards: state.Forwards,
		LeaderCrashed: r.leaders.term > 0 && r.leaders.Leader() == 0,
		Notes:         r.notes, Milestones: r.milestones.reached(), InDoubt: r.inDoubt.measure(r.config.Name, w.Now),
		LockLastHeld: r.lock.lastHeld(w.Now), LastDelivery: r.lastDelivery, blockedNodes: r.inDoubt.blockedNodes(w),
		lockAcquiredAt: r.lock.acquiredAt,
		Refinement:     r.monitors.verdictsOf(RankSpecification), Invariants: r.monitors.verdictsOf(RankInvariant), Timing: r.monitors.verdictsOf(RankTiming),
	}
	if r.truth != nil {
		recording.GroundTruth = r.truth.finish(recording)
	}
	r.recordGoals(recording)
	for _, m := range slices.Concat(r.monitors[:]...) {
		if reporter, ok := m.(MilestoneReporter); ok {
			maps.Copy(recording.Milestones, reporter.Milestones())
		}
	}
	return recording
}

// milestoneTracker measures coverage. A protocol lists notable events (milestones), such as an
// election won, and the tracker records which of them have occurred in a run.
type milestoneTracker struct {
	all []protocols.Milestone
	// unreached holds the indexes in the field `all` of the events that have not occurred yet,
	// grouped by the kind of note that would report them.
	unreached map[protocols.NoteKind][]int
}

// newMilestoneTracker returns a tracker of which of the given notable events, such as an election
// won, occur in a run.
func newMilestoneTracker(milestones []protocols.Milestone) milestoneTracker {
	t := milestoneTracker{all: milestones, unreached: map[protocols.NoteKind][]int{}}
	for i, m := range milestones {
		t.unreached[m.Kind] = append(t.unreached[m.Kind], i)
	}
	return t
}

// ObserveNote updates the run's coverage with a note, an event that a node has reported. Each of
// the protocol's notable events (milestones) that matches the note's kind and text is marked as
// reached.
func (t *milestoneTracker) observeNote(note *protocols.Note) {
	matches := func(i int) bool { return t.all[i].Text == "" || t.all[i].Text == note.Text }
	if indexes := t.unreached[note.Kind]; slices.ContainsFunc(indexes, matches) {
		t.unreached[note.Kind] = slices.DeleteFunc(indexes, matches)
	}
}

// reached maps the name of each of the protocol's notable events (milestones) to whether it has
// occurred in the run.
func (t *milestoneTracker) reached() map[string]bool {
	reached := make(map[string]bool, len(t.all))
	for i, m := range t.all {
		reached[m.String()] = !slices.Contains(t.unreached[m.Kind], i)
	}
	return reached
}

// lockTracker tracks which application nodes hold a distributed lock, and when it was last
// released. That shows whether the lock got stuck after a fault.
type lockTracker struct {
	holders []protocols.NodeID
	// releasedAt is the last time at which a holder released the lock or crashed.
	releasedAt time.Duration
	// acquiredAt holds the time of each acquisition.
	acquiredAt []time.Duration
}

// ObserveNote updates the list of lock holders when a node reports that it has acquired or released
// the distributed lock.
func (t *lockTracker) observeNote(step *sim.Step, note *protocols.Note) {
	if note.Kind == protocols.LockAcquired || note.Kind == protocols.LockReleased {
		t.set(step.Time, step.Node, note.Kind == protocols.LockAcquired)
	}
}

// set records that a node has acquired (holds is true) or released the distributed lock at the
// given time.
func (t *lockTracker) set(now time.Duration, node protocols.NodeID, holds bool) {
	if i := slices.Index(t.holders, node); i >= 0 {
		t.holders, t.releasedAt = slices.Delete(t.holders, i, i+1), now
	}
	if holds {
		t.holders, t.acquiredAt = append(t.holders, node), append(t.acquiredAt, now)
	}
}

// lastHeld returns the latest time at which the distributed lock had a holder: now if it still has
// one, and 0 if it never had one.
func (t *lockTracker) lastHeld(now time.Duration) time.Duration {
	if len(t.holders) > 0 {
		return now
	}
	return t.releasedAt
}
