package txnmanager_test

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// The timeout doubles once for each ballot that timed out and was answered late, up to a limit. It
// does not double for a ballot that was preempted.
func TestBackoffDoublesOnLateAnswers(t *testing.T) {
	timing := txnmanager.Timing{TimeoutTicks: 5}
	var backoff txnmanager.Backoff
	expect := func(what string, ticks int) {
		t.Helper()
		if got := timing.WithBackoff(backoff).TimeoutTicks; got != ticks {
			t.Errorf("%s: %d ticks, want %d", what, got, ticks)
		}
	}
	backoff.RecordLateAnswer(0)
	backoff.RecordLateAnswer(7)
	expect("an answer to a preempted ballot", 5)
	backoff.RecordTimeout(8)
	backoff.RecordLateAnswer(7)
	expect("an answer to an earlier ballot", 5)
	backoff.RecordLateAnswer(8)
	backoff.RecordLateAnswer(8)
	expect("two answers to the ballot that timed out", 10)
	for ballot := range protocols.Ballot(100) {
		backoff.RecordTimeout(9 + ballot)
		backoff.RecordLateAnswer(9 + ballot)
	}
	expect("many late answers", 5<<6)
}
