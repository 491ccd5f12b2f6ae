package record

import (
	"iter"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/sim"
)

// Recording holds the data of a finished run that is needed to check it: the client history, the
// faults, the final state of the cluster and the results of the invariants.
type Recording struct {
	Plan
	// Steps is the number of events, such as message deliveries and timeouts, that the simulator
	// executed.
	Steps uint64
	// Duration is how long the run lasted, in simulated time for a simulation.
	Duration time.Duration
	// Failure is the panic or nondeterminism of a node that ended the run early, or nil.
	Failure *sim.Failure
	// World is the state of the cluster at the end of the run.
	World *sim.World
	// Schedule lists the operations that the clients were to start. Operation n is at index n-1.
	Schedule []ScheduledOperation
	// History lists the operations that the clients did start, in that order.
	History history.History
	// OperationSteps[i] holds the numbers of the simulator steps in which History[i] was invoked
	// and returned.
	OperationSteps []StepRange
	// CommitOrder holds the IDs of the operations that nodes reported as delivered or committed, in
	// the order of the first reports. It is a hint for the linearizability check.
	CommitOrder []int
	// Faults lists the faults that took effect, ordered by their start.
	Faults []faultlog.FaultSpan
	// Health describes the state of links and disks at the end of the run, such as slow links and
	// unrepaired data loss.
	Health faultlog.Health
	// Membership holds the sets of voters that may be in force at the end of the run. There can be
	// several while a membership change is unfinished.
	Membership Membership
	// Forwards is protocols.Capabilities.Forwarding.
	Forwards bool
	// LeaderCrashed is true if the node that led in the highest term has since crashed.
	LeaderCrashed bool
	// Notes lists, in order, the events that nodes reported, such as winning an election. Only the
	// kinds that the expectations refer to are kept.
	Notes []Note
	// Milestones maps the name of each notable event that the protocol lists for coverage, such as
	// an election won, to whether it occurred in the run.
	Milestones map[string]bool
	// Goals says for each of the protocol's goals whether and when the run reached it; see invariant.NewGoalSet.
	Goals []verdict.Verdict
	// InDoubt measures how long participants in an atomic commit waited for decisions after voting
	// yes. It is nil if none ever did.
	InDoubt *InDoubt
	// LockLastHeld is the last time at which an application held the distributed lock, or 0.
	LockLastHeld time.Duration
	// LastDelivery is the last time at which a node applied an entry of the replicated log, or 0.
	LastDelivery time.Duration
	// Refinement holds the verdicts of the monitors with RankSpecification.
	Refinement []verdict.Verdict
	// Invariants holds the verdicts of the monitors with RankInvariant.
	Invariants []verdict.Verdict
	// Timing holds the verdicts of the monitors with RankTiming.
	Timing []verdict.Verdict
	// GroundTruth holds facts that clients cannot observe, such as each replica's values over time.
	// It is nil unless RecorderConfig.GroundTruth was set.
	GroundTruth *GroundTruth
	// SkippedOperations counts the overdue operations that the clients of a real cluster left out.
	SkippedOperations int
	// FuzzerWrites holds the times at which writes of the fuzzers of a real cluster have succeeded. Fuzzers never stop
	// trying, and have no history. It is nil if there are none.
	FuzzerWrites []time.Duration
	// InjectedAt holds, for the planned time of each fault of a real cluster, the time by which it had been injected.
	InjectedAt map[time.Duration]time.Duration
	// PlannedFaults holds the faults that a real cluster was to get, in the order of the timeline.
	PlannedFaults []PlannedFault
	// ServerMessages counts the messages that external programs and their services sent each other.
	ServerMessages int
	// HandshakeMessages counts the messages `init` and `topology` before the run, and their replies.
	HandshakeMessages int
	// IgnoredReplies describes the requests to an external program that timed out although a message
	// reached their client.
	IgnoredReplies maelstrom.IgnoredReplies
	// Explored is true if the model checker chose part of the run's steps, and the simulator then
	// continued the run to its end.
	Explored bool

	// blockedNodes lists the participants of a commit protocol that are running and in doubt at the end.
	blockedNodes []protocols.NodeID
	// lockAcquiredAt holds the times at which an application acquired the distributed lock.
	lockAcquiredAt []time.Duration
	// haveAllStarted is true if each server has reported protocols.Started.
	haveAllStarted bool
}

// Plan holds the facts about a run that are known before it starts.
type Plan struct {
	// Name is the name of the run within its scenario.
	Name string
	// Until is the time since its start at which the run is planned to end.
	Until time.Duration
	// Deadline is the time within which a client operation must succeed for the system to count as
	// available.
	Deadline time.Duration
	// Initial holds the values that keys have before the run.
	Initial map[string]string
	// Clients lists the clients whose operations are recorded, each with its planned operations.
	// Clients with higher IDs, such as an operator who changes the membership, are ignored.
	Clients []sim.Client
	// HasApplications is true if some nodes are not servers, but applications that use the servers,
	// for example to take a lock.
	HasApplications bool
	// ApplicationProperties names the properties that such applications can violate without any client.
	ApplicationProperties []string
	// Real is true if the nodes are real processes, whose state cannot be inspected.
	Real bool
	// Episodic is true if the faults were drawn at random, with pauses in which the cluster recovers.
	Episodic bool
	// DrawsCrashes is true if the faults of a foreign server were drawn from kinds that include crashes.
	DrawsCrashes bool
	// IsForeign is true if the nodes are another server, of which only the clients are observed.
	IsForeign bool
	// FinalReadsAt, if positive, is the time at which a client at each node is to read every key.
	FinalReadsAt time.Duration
}

// ScheduledOperation is an operation that a client was to start.
type ScheduledOperation struct {
	// At is the planned start. The operation starts later if its client is still busy.
	At time.Duration
	// Client is the client that issues the operation.
	Client protocols.ClientID
	// Command is the request that the client sends.
	Command protocols.Command
}

// StepRange holds the numbers of the simulator steps in which a client operation began and ended.
type StepRange struct {
	// Invoke is the number of the simulator step in which the client sent the request.
	Invoke uint64
	// Return is the number of the simulator step in which the client's operation ended, or 0 if it
	// never did.
	Return uint64
	// Retries says when the client sent the request again, once for each node in the operation's field Tried.
	Retries []Retry
}

// Retry is the moment at which a client repeated a request.
type Retry struct {
	// Step is the number of the simulator step.
	Step uint64
	// At is the time since the start of the run.
	At time.Duration
}

// Note is an event that a node reported, such as winning an election, together with the time and
// the name of the node.
type Note struct {
	protocols.Note
	// At is the simulated time at which the node reported the event.
	At time.Duration
	// Node is the name of the node that reported the event.
	Node string
}

// Membership holds the sets of voters that may be in force. There can be several, because an
// observer cannot tell whether a change of membership has been committed.
type Membership struct {
	// Latest is the newest set of voters that any node uses: the one with the highest log position.
	Latest []protocols.NodeID
	// Possible lists every set of voters that is in force at some member or may yet take effect.
	Possible [][]protocols.NodeID
	// Requested lists the sets of voters that an operator has asked for without getting a reply.
	// They are a subset of Possible.
	Requested [][]protocols.NodeID
	// Unadmitted lists the members that Latest leaves out because their disks are not known yet.
	Unadmitted []protocols.NodeID
	// Dropped lists the nodes that Latest leaves out, although the operator has not asked for that.
	Dropped []protocols.NodeID
	// IsUnknown is true if a change has been requested of nodes that do not report their members. No node then owes anything.
	IsUnknown bool
}

// InitialValues converts the initial values of keys to the type that package history uses.
func InitialValues(initial map[string]string) map[string]history.Value {
	values := make(map[string]history.Value, len(initial))
	for key, value := range initial {
		values[key] = history.Some(value)
	}
	return values
}

// InitialWrites expresses the store's initial values, given by key, as a history of client
// operations. Each value becomes a write that completed before the run began.
func InitialWrites(initial map[string]string) history.History {
	return history.InitialWrites(InitialValues(initial), nil)
}

// SettleTime returns how long replicas may take to converge once faults and writes have ended. It
// is three times p.Deadline, the latency limit for a client operation.
func (p *Plan) SettleTime() time.Duration { return 3 * p.Deadline }

// ScheduledOperations yields all planned client operations: first those that were started, then
// those that their clients never got to. Each has its planned start time. Unlike in a history,
// deletes are distinguished from writes. It leaves out the final reads, which have no deadline.
func (r *Recording) ScheduledOperations() iter.Seq[measure.Operation] {
	return func(yield func(measure.Operation) bool) {
		started := make([]bool, len(r.Schedule))
		for i := range r.History {
			op := measure.Operation{Operation: r.History[i], Started: true}
			started[op.ID-1] = true
			op.Intended, op.Kind = int64(r.Schedule[op.ID-1].At), KindOf(&op.Operation)
			if !r.IsFinalRead(op.ID) && !yield(op) {
				return
			}
		}
		for i, scheduled := range r.Schedule {
			if started[i] || r.IsFinalRead(i+1) {
				continue
			}
			op := history.Operation{ID: i + 1, Session: uint64(scheduled.Client), Side: r.Clients[scheduled.Client-1].Side, Return: history.Never}
			SetRequest(&op, scheduled.Command)
			op.Kind = KindOf(&op)
			if !yield(measure.Operation{Operation: op, Intended: int64(scheduled.At)}) {
				return
			}
		}
	}
}

// ReportedOperations yields the operations that the figures of a run describe. Real clients fall behind their schedule
// whenever the machine is too slow for it, which says nothing about the servers, so only what they have sent counts.
func (r *Recording) ReportedOperations() iter.Seq[measure.Operation] {
	if r.Real {
		return measure.Sent(r.ScheduledOperations())
	}
	return r.ScheduledOperations()
}

// ReturnStep returns the number of the simulator step in which the client operation with the given
// ID ended. It returns 0 if the operation never ended, or is an artificial write that sets a key's
// initial value.
func (r *Recording) ReturnStep(id int) uint64 {
	for i := range r.History {
		if r.History[i].ID == id {
			return r.OperationSteps[i].Return
		}
	}
	return 0
}

// RoundTime rounds a time to what a reader can use.
func RoundTime(t time.Duration) time.Duration { return t.Round(10 * time.Millisecond) }
