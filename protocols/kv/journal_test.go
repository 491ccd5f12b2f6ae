package kv

import (
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// TestJournalCountsChanges: a Journal answers as a KV does, has the same values, and a new revision
// when they change.
func TestJournalCountsChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		journal, kv := NewJournal(), NewKV()
		for range rapid.IntRange(1, 60).Draw(t, "commands") {
			var command protocols.Command = drawCommand(t)
			if rapid.IntRange(0, 3).Draw(t, "together") == 0 {
				transaction := Transaction{}
				for range rapid.IntRange(0, 4).Draw(t, "parts") {
					transaction.Commands = append(transaction.Commands, drawCommand(t))
				}
				command = transaction
			}
			before, revision := maps.Clone(kv.Values), journal.Revision
			got, want := journal.Apply(command), kv.Apply(command)
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("%+v gives %+v, want %+v", command, got, want)
			}
			if journal.Revision == revision && !maps.Equal(before, kv.Values) {
				t.Fatalf("%+v changed something, and has no revision", command)
			}
			if values := maps.Collect(journal.Values.All()); !maps.Equal(values, kv.Values) {
				t.Fatalf("after %+v there are %v, want %v", command, values, kv.Values)
			}
		}
	})
}

func TestJournalSnapshots(t *testing.T) {
	sessions := NewSessions(NewJournal())
	for i := range uint64(100) {
		sessions.Apply(1, i+1, Command{Op: Put, Key: string(rune('a' + i%26)), Value: "some value"})
	}
	snapshot := sessions.Snapshot()
	var assembly Assembly
	for _, chunk := range sessions.Split(snapshot, 200) {
		if _, err := assembly.Add(chunk); err != nil {
			t.Fatal(err)
		}
	}
	other := NewSessions(NewJournal())
	joined, err := other.Join(assembly)
	if err != nil {
		t.Fatal(err)
	}
	other.Restore(joined)
	if got := other.Machine.(*Journal); got.Revision != 100 || got.Values.Count != 26 {
		t.Errorf("%+v", got)
	}
	if !reflect.DeepEqual(other.Snapshot(), snapshot) {
		t.Error("the snapshot of what was restored differs")
	}
	for _, parts := range [][]protocols.Record{nil, {"rubbish"}, {journalPart{}, "rubbish"}} {
		if united, err := NewJournal().JoinSnapshot(parts); err == nil {
			t.Errorf("%v united to %v", parts, united)
		}
	}
}

// TestJournalPartsAreBounded: parts are small, and give the whole again.
func TestJournalPartsAreBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		journal := NewJournal()
		for range rapid.IntRange(0, 60).Draw(t, "keys") {
			journal.Apply(Command{
				Op: Put, Key: rapid.StringN(0, 20, -1).Draw(t, "key"),
				Value: strings.Repeat("v", rapid.SampledFrom([]int{0, 10, 900, 9000}).Draw(t, "length")),
			})
		}
		whole := journal.Snapshot()
		size := rapid.IntRange(100, 10_000).Draw(t, "size")
		parts := journal.SplitSnapshot(whole, size)
		var encoder codec.Encoder
		for i, part := range parts {
			if bytes := len(encoder.Append(nil, part)); bytes > size {
				t.Fatalf("part %d has %d bytes, more than %d", i, bytes, size)
			}
		}
		united, err := journal.JoinSnapshot(parts)
		if err != nil {
			t.Fatal(err)
		}
		equal(t, "united", united, whole)
		if len(parts) > 1 {
			if _, err := journal.JoinSnapshot(parts[:1]); err == nil && parts[0].(journalPart).Values.GroupContinues {
				t.Fatal("half a page was united")
			}
		}
	})
}

func BenchmarkJournalPut(b *testing.B) {
	journal := NewJournal()
	for i := range 1_000_000 {
		journal.Values.Set(fmt.Sprintf("key%d", i*7919%1_000_000), "12345678")
	}
	b.ReportAllocs()
	i := 0
	for b.Loop() {
		i++
		journal.Apply(Command{Op: Put, Key: fmt.Sprintf("key%d", i*104729%1_000_000), Value: "87654321"})
	}
}

// TestMark: what is marked stays as it was, until the changes since then are forgotten.
func TestMark(t *testing.T) {
	journal := NewJournal()
	journal.Apply(Command{Op: Put, Key: "a", Value: "1"})
	journal.Apply(Command{Op: Mark, Value: "here"})
	for i := range markChanges + 1 {
		if kept := maps.Collect(journal.Marked.Values.All()); journal.Marked.Name != "here" || journal.Marked.Revision != 1 || !maps.Equal(kept, map[string]string{"a": "1"}) {
			t.Fatalf("after %d changes the mark is %+v", i, journal.Marked)
		}
		journal.Apply(Command{Op: Put, Key: "a", Value: "2"})
	}
	if !reflect.DeepEqual(journal.Marked, MarkedState{}) {
		t.Error("it is kept for ever")
	}
	journal.Apply(Command{Op: Mark, Value: "there"})
	revision := journal.Revision
	if journal.Restore(journal.Snapshot()); !reflect.DeepEqual(journal.Marked, MarkedState{}) || journal.Revision != revision {
		t.Errorf("a snapshot has a mark: %+v", journal.Marked)
	}
}

func TestJournalLoadsUntilAClientWrites(t *testing.T) {
	journal := NewJournal()
	load := func(key string) bool { // The journal moves to another node first.
		moved, err := journal.JoinSnapshot(journal.SplitSnapshot(journal.Snapshot(), 1000))
		if err != nil {
			t.Fatal(err)
		}
		journal.Restore(moved)
		return !journal.Apply(Transaction{Commands: []Command{{Op: Load, Key: key, Absent: true}}}).(TransactionResult).Aborted
	}
	if !load("a") || load("a") || !load("b") {
		t.Error("each key must be loaded once")
	}
	journal.Apply(Command{Op: Delete, Key: "absent"})
	journal.Apply(Transaction{Commands: []Command{{Op: Put, Key: "c"}, {Op: CAS, Key: "absent"}}})
	if !load("c") {
		t.Error("commands without an effect have ended the restore")
	}
	if journal.Apply(Command{Op: Delete, Key: "a"}); load("a") {
		t.Error("a deleted key is back")
	}
}
