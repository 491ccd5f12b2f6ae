package compaction_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// A log is full at 32 MiB, or later if the last snapshot was larger than that.
func TestTrigger(t *testing.T) {
	put := kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", 1<<20)}
	fill := func(w *compaction.Trigger) (commands int) {
		for ; !w.Full(1) && commands < 1000; commands++ {
			w.Add(put)
		}
		return commands
	}
	var w compaction.Trigger
	if n := fill(&w); n != 32 {
		t.Errorf("the log is full after %d MiB", n)
	}
	if w.Full(2) {
		t.Error("the log is full twice")
	}
	w.Reset(kv.Command{Value: strings.Repeat("v", 100<<20)}) // Any Sized value can stand for a snapshot.
	large := w
	for !large.Due(true) {
		large.Add(put)
	}
	if large.Bytes>>20 != 25 || large.Due(false) {
		t.Errorf("after a large snapshot the next is due after %d bytes", large.Bytes)
	}
	if n := fill(&w); n != 100 {
		t.Errorf("after a large snapshot the log is full after %d MiB", n)
	}
	for position, want := range []int{32, 22, 11} {
		var w compaction.Trigger
		w.Stagger(position, 3)
		if n := fill(&w); n != want {
			t.Errorf("on node %d the log is full after %d MiB", position, n)
		}
	}
}
