package txnmanager_test

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// The timeout doubles once for each ballot that timed out and was answered late, up to a limit. It
// does not double for a ballot that was preempted.
func TestPatienceGrowsWithAnswersThatCameTooLate(t *testing.T) {
	patience := txnmanager.Patience{TimeoutTicks: 5}
	var late txnmanager.Late
	expect := func(what string, ticks int) {
		t.Helper()
		if got := patience.After(late).TimeoutTicks; got != ticks {
			t.Errorf("%s: %d ticks, want %d", what, got, ticks)
		}
	}
	late.Hear(0)
	late.Hear(7)
	expect("an answer to a ballot that gave way", 5)
	late.GiveUp(8)
	late.Hear(7)
	expect("an answer to an earlier one", 5)
	late.Hear(8)
	late.Hear(8)
	expect("two answers to the one that was given up", 10)
	for ballot := range protocols.Ballot(100) {
		late.GiveUp(9 + ballot)
		late.Hear(9 + ballot)
	}
	expect("for ever", 5<<6)
}
