package zab

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestLogOfLargeValuesIsCut checks that the log in memory is bounded in bytes, not only in
// transactions.
func TestLogOfLargeValuesIsCut(t *testing.T) {
	e := newEnsemble(t)
	value := strings.Repeat("v", 1<<20)
	maxSeen := 0
	for i := range 100 {
		e.Step(2, protocols.Requested{
			Client: protocols.ClientID(i + 1), Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: value},
		})
		e.Drain()
		maxSeen = max(maxSeen, len(e.Nodes[2].History.Entries))
	}
	if h := &e.Nodes[2].History; maxSeen > 48 || h.First < 50 || h.nextIndex() < 101 {
		t.Errorf("up to %d MiB were in the log, which goes from %d to %d", maxSeen, h.First, h.nextIndex())
	}
}

// TestLogShorterThanTheStateIsKept checks that the log keeps a few thousand small writes, so that a
// follower that missed them need not be sent megabytes of state.
func TestLogShorterThanTheStateIsKept(t *testing.T) {
	e := newEnsemble(t)
	put := func(key, value string, times int) {
		for range times {
			e.Step(3, protocols.Requested{Request: uint64(e.Steps), Command: kv.Command{Op: kv.Put, Key: key, Value: value}})
			e.Drain()
		}
	}
	e.Nodes[3].Sessions.Machine = kv.NewJournal() // its snapshots know their size
	h := &e.Nodes[3].History
	put("large", strings.Repeat("v", 1<<20), 40) // enough for a snapshot
	before := h.Last()
	if put("small", "v", 2000); h.Base > before {
		t.Errorf("of 2000 transactions the log has %d", len(h.Entries))
	}
	if put("small", "v", 4000); len(h.Entries)*entryOverheadBytes > 1<<20 {
		t.Errorf("the log has %d transactions, which is more than the state", len(h.Entries))
	}
}
