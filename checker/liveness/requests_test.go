package liveness

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func TestDuplicateExplainsOnlyTheTransactionThatItMayHaveAborted(t *testing.T) {
	transfer := kv.Transfer("from", "to", 1)
	for name, test := range map[string]struct {
		attempt  attempt
		receiver protocols.NodeID
		want     bool
	}{
		"the receiver checks the balance": {attempt{command: transfer, node: 1, isOpen: true}, 2, true},
		"the receiver takes no part":      {attempt{command: transfer, node: 1, isOpen: true}, 4, false},
		"another node coordinates":        {attempt{command: transfer, node: 3, isOpen: true}, 2, false},
		"a write has no condition":        {attempt{command: kv.Command{Op: kv.Put, Key: "from"}, node: 1, isOpen: true}, 2, false},
	} {
		var m monitor
		m.guarantees.Owner = func(key string) protocols.NodeID { return map[string]protocols.NodeID{"from": 2, "to": 3}[key] }
		m.attempts = []attempt{test.attempt}
		m.observeDuplicate(1, test.receiver)
		m.attempts[0].refusal = protocols.Aborted
		if got := m.mayBeVotedTwice(&m.attempts[0], 0); got != test.want {
			t.Errorf("%s: the abort is explained: %t", name, got)
		}
	}
}
