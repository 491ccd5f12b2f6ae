package kv_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/internal/pages"
	"quorumlab/protocols/kv"
)

// A log is full by its bytes from a number on, and later if its snapshot is large.
func TestWeight(t *testing.T) {
	put := kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", 1<<20)}
	fill := func(w *kv.Weight) (commands int) {
		for ; !w.Full(1) && commands < 1000; commands++ {
			w.Add(put)
		}
		return commands
	}
	var w kv.Weight
	if n := fill(&w); n != 32 {
		t.Errorf("it is full after %d MiB", n)
	}
	if w.Full(2) {
		t.Error("it is full twice")
	}
	w.Begin(kv.SessionsSnapshot{Machine: kv.JournalPages{Values: pages.Map{Shelves: [][]string{{strings.Repeat("v", 100<<20)}}}}})
	large := w
	for !large.Due(true) {
		large.Add(put)
	}
	if large.Bytes>>20 != 25 || large.Due(false) {
		t.Errorf("behind a large snapshot the next is due after %d bytes", large.Bytes)
	}
	if n := fill(&w); n != 100 {
		t.Errorf("behind a large snapshot it is full after %d MiB", n)
	}
	for position, want := range []int{32, 22, 11} {
		var w kv.Weight
		w.Stagger(position, 3)
		if n := fill(&w); n != want {
			t.Errorf("at the node at %d it is full after %d MiB", position, n)
		}
	}
}

// A mark does not hold on to large values that were replaced.
func TestMarkBeforeLargeValues(t *testing.T) {
	j := kv.NewJournal()
	j.Apply(kv.Command{Op: kv.Mark, Value: "here"})
	for writes := 0; j.Marked.Name != ""; writes++ {
		if writes > 40 {
			t.Fatalf("after %d MiB the mark is still there", writes)
		}
		j.Apply(kv.Command{Op: kv.Put, Key: "a", Value: strings.Repeat("v", 1<<20)})
	}
}
