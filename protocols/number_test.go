package protocols_test

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
)

// TestNumbers shows terms and slots as people know them from the protocols.
func TestNumbers(t *testing.T) {
	for term, want := range map[uint64]string{0: "0", 7: "7", 3<<16 | 1: "3.1"} {
		if got := display.Term(term); got != want {
			t.Errorf("term %#x is shown as %s, want %s", term, got, want)
		}
	}
	for slot, want := range map[uint64]string{
		0: "0", 12: "12", 2<<32 | 5: "2:5", 3<<48 | 17: "3.17", 3<<52 | 2<<40 | 17: "3.17 of n2",
	} {
		if got := display.Slot(slot); got != want {
			t.Errorf("slot %#x is shown as %s, want %s", slot, got, want)
		}
	}
	for timer, want := range map[protocols.Timer]string{
		{Name: "tick"}: "tick", {Name: "doubt", Key: 3<<48 | 17}: "doubt 3.17",
		{Name: "resend", Key: 1_000_000_000_001}: "resend 1000000000001",
	} {
		if got := display.Timer(timer); got != want {
			t.Errorf("%v is shown as %s, want %s", timer, got, want)
		}
	}
}
