package zab

import (
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestLogOfLargeValuesIsCut: the log in memory, and what of it is kept for those who
// lag, is bounded by bytes, too.
func TestLogOfLargeValuesIsCut(t *testing.T) {
	e := newEnsemble(t)
	value := strings.Repeat("v", 1<<20)
	most := 0
	for i := range 100 {
		e.step(2, protocols.Requested{
			Client: protocols.ClientID(i + 1), Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: value},
		})
		e.drain()
		most = max(most, len(e.nodes[2].History.Entries))
	}
	if h := &e.nodes[2].History; most > 48 || h.First < 50 || h.next() < 101 {
		t.Errorf("up to %d MiB were in the log, which goes from %d to %d", most, h.First, h.next())
	}
}

// TestLogShorterThanTheStateIsKept: a follower that has missed a few thousand small writes gets
// those, and not megabytes of state.
func TestLogShorterThanTheStateIsKept(t *testing.T) {
	e := newEnsemble(t)
	put := func(key, value string, times int) {
		for range times {
			e.step(3, protocols.Requested{Request: uint64(e.steps), Command: kv.Command{Op: kv.Put, Key: key, Value: value}})
			e.drain()
		}
	}
	e.nodes[3].Sessions.Machine = kv.NewJournal() // its snapshots know their size
	h := &e.nodes[3].History
	put("large", strings.Repeat("v", 1<<20), 40) // enough for a snapshot
	before := h.Last()
	if put("small", "v", 2000); h.Base > before {
		t.Errorf("of 2000 transactions the log has %d", len(h.Entries))
	}
	if put("small", "v", 4000); len(h.Entries)*entryBytes > 1<<20 {
		t.Errorf("the log has %d transactions, which is more than the state", len(h.Entries))
	}
}
