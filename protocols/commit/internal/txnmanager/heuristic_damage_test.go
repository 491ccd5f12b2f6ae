package txnmanager

import (
	"testing"

	"quorumlab/protocols"
)

func TestDamageMustBeReportedAndReal(t *testing.T) {
	for _, heuristic := range []string{protocols.Commit, protocols.Abort} {
		w := DamageWatcher{map[uint64]TransactionReports{}}
		violates := func(node string, kind protocols.NoteKind, decision string) bool {
			_, violation := w.Observe(protocols.NoteEvent{Name: node, Kind: kind, Slot: 1, Text: decision})
			return !violation.IsZero()
		}
		violates("n2", protocols.Heuristic, heuristic)
		violates("n1", protocols.Decided, protocols.Commit)
		isRight := heuristic == protocols.Commit
		if missing, _ := w.Pending(); missing.IsZero() != isRight || violates("n2", protocols.HeuristicDamage, protocols.Commit) != isRight {
			t.Errorf("a heuristic %s of a committed transaction is misjudged", heuristic)
		}
	}
}
