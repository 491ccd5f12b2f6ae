package protocols_test

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/protocols"
)

// addEffects adds one effect of each kind, all of which depend on n.
func addEffects(out *protocols.Effects, n uint64) {
	out.Send(2, n)
	out.SetTimer(protocols.Timer{Name: "set", Key: n}, 1, 2)
	out.CancelTimer(protocols.Timer{Name: "cancelled", Key: n})
	out.Persist(n)
	out.Reply(1, n, "result")
	out.Refuse(1, n, protocols.NotLeader)
	out.Note(protocols.Note{Kind: protocols.Leading, Term: n})
}

// TestReserveChangesNoEffect keeps the effects of a reserved list while the list is reused, and
// while it outgrows its capacity.
func TestReserveChangesNoEffect(t *testing.T) {
	var reserved, got, want protocols.Effects
	for round := range uint64(40) {
		reserved = reserved[:0]
		reserved.Reserve()
		for n := range round {
			addEffects(&reserved, 100*round+n)
			addEffects(&want, 100*round+n)
		}
		got = slices.Concat(got, reserved)
	}
	if !reflect.DeepEqual(got, want) {
		t.Error("a reserved list has other effects than an ordinary one")
	}
}

func BenchmarkReservedEffects(b *testing.B) {
	var out protocols.Effects
	out.Reserve()
	b.ReportAllocs()
	for b.Loop() {
		out = out[:0]
		addEffects(&out, 1)
	}
}
