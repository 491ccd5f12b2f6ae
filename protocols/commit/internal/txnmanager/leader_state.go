package txnmanager

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Phase says which answers a transaction's coordinator, or a node that has taken over from it, is
// waiting for. This package defines the phases that all commit protocols share. Each protocol adds
// its own, such as voting, between the phases Executing and Announcing.
type Phase string

// The phases that three-phase commit and Paxos Commit have in common.
const (
	// Performing means that the only participant has been asked to execute and commit in one phase.
	Performing Phase = "performing"
	// Executing means that the participants have been asked to execute, but not yet to vote.
	Executing Phase = "executing"
	// Announcing means that the transaction is decided, but not all nodes have acknowledged that.
	Announcing Phase = "announcing"
)

// LeaderState is the state of the node that drives a transaction to its decision: the coordinator,
// or a participant that has taken over. Each protocol embeds it in its own Leader type.
type LeaderState struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Phase says which answers the leader is waiting for.
	Phase Phase
	// Ballot numbers this node's current attempt to decide the transaction, as in Paxos.
	Ballot protocols.Ballot
	// Unanswered lists the nodes that have not answered in this phase.
	Unanswered []protocols.NodeID
	// Retries counts how often the retry timer has fired in this phase.
	Retries int
	// Backoff lengthens the timeout if answers to earlier ballots arrived only after this node had
	// given up on those ballots.
	Backoff Backoff
	// Decision is the decision on the transaction, once the leader knows it.
	Decision resource.Decision
	// ClientRequest is the request that the transaction executes. Only the coordinator has it.
	ClientRequest ClientRequest
}

// TransactionID returns the ID of the transaction. It implements Keyed.
func (l LeaderState) TransactionID() resource.ID { return l.Transaction }

// Enter starts a phase in which the leader waits for answers from the given nodes.
func (l *LeaderState) Enter(phase Phase, awaited []protocols.NodeID) {
	l.Phase = phase
	l.Unanswered = slices.Clone(awaited)
	l.Retries = 0
}

// CountRetry records that the coordinator has waited one more tick for the answers of its current
// phase, and reports whether the timeout in timing has now passed.
func (l *LeaderState) CountRetry(timing Timing) bool {
	limit := timing.WithBackoff(l.Backoff).TimeoutTicks
	l.Retries = min(l.Retries+1, limit) // The cap keeps the model checker's state space finite.
	return l.Retries >= limit
}

// MayBeQueued reports whether the answers of this phase could still arrive in time over a congested link.
func (l *LeaderState) MayBeQueued(timing Timing) bool {
	return l.Phase != Performing && l.Phase != Announcing && l.Retries < timing.WithBackoff(l.Backoff).TimeoutTicks-1
}

// MarkAnswered records that a node has replied in the current phase of a transaction's commit
// protocol. It reports whether the coordinator, or the participant that took over from it, was
// still waiting for that reply.
func (l *LeaderState) MarkAnswered(from protocols.NodeID) bool {
	at := slices.Index(l.Unanswered, from)
	if at >= 0 {
		l.Unanswered = slices.Delete(l.Unanswered, at, at+1)
	}
	return at >= 0
}

// Timing holds the retry interval and the timeout of a node.
type Timing struct {
	// Tick is the time between two attempts to reach a node.
	Tick time.Duration
	// TimeoutTicks is the number of ticks after which a silent node is presumed to have failed.
	TimeoutTicks int
}

// ReadTiming returns a commit protocol's timing settings. It reads the protocol's parameter
// "timeout", which is a number of timer ticks, from r. If the value is invalid, r records the
// error.
func ReadTiming(r *protocols.ParameterReader) Timing {
	return Timing{Tick: r.Tick, TimeoutTicks: int(r.Number("timeout", 2))}
}

// Latencies implements protocols.Timeouts.Latencies for a protocol that calls ReadTiming.
func Latencies(map[string]string) map[string]int { return map[string]int{"timeout": 2} }

// SettleTicks returns the number of ticks within which every transaction is expected to be decided,
// once no more crashes or network faults occur. It allows for several backup coordinators that time
// out, preempt each other and try again.
func SettleTicks(parameters map[string]string) int {
	ticks, _ := strconv.Atoi(parameters["timeout"]) // ReadTiming has validated the value.
	return 10 * ticks
}

// Backoff adapts the timeout of a node that is trying to decide a transaction. It doubles the
// timeout whenever an answer arrives for a ballot that has timed out.
type Backoff struct {
	// Doublings is the number of times that the timeout has doubled, at most maxDoublings.
	Doublings int
	// TimedOut is the latest ballot that timed out, or 0. A ballot that was preempted by a higher
	// one does not count, because it says nothing about how long answers take.
	TimedOut protocols.Ballot
}

// maxDoublings limits how often a Backoff doubles the timeout.
const maxDoublings = 6

// RecordTimeout records that too few nodes have answered the given ballot in time.
func (b *Backoff) RecordTimeout(ballot protocols.Ballot) { b.TimedOut = ballot }

// RecordLateAnswer doubles the timeout if a reply arrives for a ballot that has timed out.
func (b *Backoff) RecordLateAnswer(ballot protocols.Ballot) {
	if ballot != 0 && ballot == b.TimedOut {
		b.Doublings = min(b.Doublings+1, maxDoublings)
		b.TimedOut = 0
	}
}

// WithBackoff returns a copy of t whose timeout is doubled backoff.Doublings times. With a fixed
// timeout below the round-trip time, a leader would always give up before the answers arrive
// (Dwork, Lynch and Stockmeyer, "Consensus in the presence of partial synchrony", JACM 1988).
func (t Timing) WithBackoff(backoff Backoff) Timing {
	t.TimeoutTicks <<= backoff.Doublings
	return t
}

// Timeout returns the time after which a silent node is presumed to have failed.
func (t Timing) Timeout() time.Duration { return time.Duration(t.TimeoutTicks) * t.Tick }

// TimerRetry names the timer at which a transaction's coordinator, or a participant that took over
// from it, repeats its request to the nodes that have not answered. The timer's key is the
// transaction's ID.
const TimerRetry = "retry"

// SetRetryTimer sets the timer at which the transaction's coordinator, or the node that has taken
// over, resends its request to the nodes that have not answered.
func (l *LeaderState) SetRetryTimer(timing Timing, out *protocols.Effects) {
	interval := timing.Tick
	if l.Phase == Performing || l.Phase == Announcing {
		interval = timing.Timeout() // These phases never time out, so slow retries are enough.
	}
	out.SetTimer(TimerOf(TimerRetry, l.Transaction), interval, interval)
}
