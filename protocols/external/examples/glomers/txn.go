package main

import (
	"cmp"
	"time"
)

// store solves the challenges 6a to 6c: totally available transactions that are read committed. A
// node executes a transaction at once on its own copy, and replicates the writes afterwards. All
// writes of a transaction have the same Lamport timestamp, and the highest timestamp wins. So all
// keys order transactions alike (no G0), and a transaction is later than those it read from (no G1c).
type store struct {
	*node
	// latest holds the winning write of each key.
	latest map[float64]write
	// clock is the highest timestamp that this node has seen.
	clock int
	// outboxes has an element for each other node, from the first write on.
	outboxes []*outbox[write]
}

// write is the value that a transaction gave to a key. Time and Node identify the transaction.
type write struct {
	Key   float64
	Value any
	Time  int
	Node  string
}

const (
	// replicationDelay is how long a node collects writes for a batch.
	replicationDelay = 20 * time.Millisecond
	// txnConflict is Maelstrom's error code for a transaction that has aborted.
	txnConflict = 30
)

func newStore(n *node) *store { return &store{node: n, latest: map[float64]write{}} }

func (s *store) onTxn(m *message) {
	s.clock++
	var writes []write
	for i, op := range m.Body.Txn {
		key, _ := op[1].(float64)
		if op[0] == "w" {
			s.latest[key] = write{Key: key, Value: op[2], Time: s.clock, Node: s.id}
			writes = append(writes, s.latest[key])
			continue
		}
		m.Body.Txn[i][2] = s.latest[key].Value
		if s.bug == zeroForNull && s.latest[key].Value == nil {
			m.Body.Txn[i][2] = 0
		}
	}
	commit := func(*body) { s.reply(m, fields{"txn": m.Body.Txn}) }
	peers := s.peers()
	switch {
	case s.bug == abortedWrites && s.clock%50 == 0:
		s.refuse(m, txnConflict, "the transaction conflicts with another")
	case s.bug == synchronousReplication && len(peers) > 0:
		s.call(peers[0], replicateRequest(writes), commit)
	default:
		commit(nil)
	}
	s.replicate(writes)
}

func replicateRequest(writes []write) fields { return fields{"type": "replicate", "writes": writes} }

// replicate queues the writes of one transaction for all other nodes. They stay in one batch.
func (s *store) replicate(writes []write) {
	if s.outboxes == nil {
		for _, name := range s.peers() {
			s.outboxes = append(s.outboxes, &outbox[write]{node: s.node, dest: name, request: replicateRequest})
		}
	}
	for i := 0; len(writes) > 0 && i < len(s.outboxes); i++ {
		s.outboxes[i].add(replicationDelay, writes...)
	}
}

// onReplicate applies another node's writes. Equal timestamps mean the same transaction, whose
// later write must win.
func (s *store) onReplicate(m *message) {
	for _, w := range m.Body.Writes {
		old := s.latest[w.Key]
		order := cmp.Or(cmp.Compare(w.Time, old.Time), cmp.Compare(w.Node, old.Node))
		if order > 0 || order == 0 && s.bug != intermediateWrites {
			s.latest[w.Key] = w
		}
		s.clock = max(s.clock, w.Time)
	}
	s.reply(m, fields{})
}
