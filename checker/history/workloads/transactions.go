package workloads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
)

// These constants shape the random transactions that clients send in Maelstrom's workloads.
const (
	// DefaultMaxTxnLength is Maelstrom's default for the micro-operations in a transaction.
	DefaultMaxTxnLength = 4
	// DefaultMaxWritesPerKey is Maelstrom's default for the writes after which a key is replaced.
	DefaultMaxWritesPerKey = 16
)

// transactionGenerator returns a generator of random Maelstrom transactions. They write with the
// micro-operation writeOp: "append" for lists, or "w" for registers.
func transactionGenerator(writeOp string) func(Turn) []string {
	return func(t Turn) []string {
		steps := make([]string, 1+t.randomBelow(t.MaxTxnLength))
		for i := range steps {
			isWrite := t.randomBelow(2) == 0
			key := t.drawKey(isWrite)
			if steps[i] = fmt.Sprintf(`["r",%d,null]`, key); isWrite {
				steps[i] = fmt.Sprintf(`[%q,%d,%d]`, writeOp, key, max(10, t.MaxTxnLength)*t.Number+i)
			}
		}
		return []string{`{"type":"txn","txn":[` + strings.Join(steps, ",") + "]}"}
	}
}

// microOperation is one read or write of a Maelstrom transaction: a function, a key and a value, as
// JSON.
type microOperation [3]json.RawMessage

// isRead reports whether m, one operation within a Maelstrom transaction, is a read. A read's JSON
// array begins with "r".
func (m microOperation) isRead() bool { return string(m[0]) == `"r"` }

// matchesRequest reports whether m, a read or write in the reply to a transaction, equals the one
// that was requested, apart from the result of a read.
func (m microOperation) matchesRequest(requested microOperation) bool {
	same := func(i int) bool { return maelstrom.CanonicalJSON(m[i]) == maelstrom.CanonicalJSON(requested[i]) }
	return same(0) && same(1) && (m.isRead() || same(2))
}

// transactionChecker returns the checker for Maelstrom's transactions: on lists if onLists is true,
// and on registers otherwise. The checker verifies that each reply has the requested reads and
// writes. It also converts the transactions for the separate check of isolation.
func transactionChecker(onLists bool) func(*checker) {
	misshapen := func(m microOperation) bool {
		value := maelstrom.CanonicalJSON(m[2])
		return m.isRead() && value != "null" && strings.HasPrefix(value, "[") != onLists
	}
	return func(ch *checker) {
		for _, c := range ch.calls {
			var steps []microOperation
			if !c.hasType("txn") || json.Unmarshal(c.request["txn"], &steps) != nil {
				continue
			}
			t := *c.Operation
			t.Kind, t.In, t.Out = history.Txn, history.Value{}, history.Value{}
			if c.Outcome == history.OK {
				ch.exercised++
				switch done, isWellFormed := ch.decodeMicroOperations(c); {
				case !isWellFormed || !slices.EqualFunc(done, steps, microOperation.matchesRequest):
					ch.reportViolation(c, "maelstrom.different-transaction", "Reply", c.DescribeResponse())
					t.Outcome = history.Info
				case slices.ContainsFunc(done, misshapen):
					ch.reportViolation(c, "maelstrom.wrong-value-type", "Reply", c.DescribeResponse())
					t.Outcome = history.Info
				default:
					steps = done
				}
			}
			for _, m := range steps {
				t.MicroOps = append(t.MicroOps, m.toMicroOp())
			}
			ch.transactions = append(ch.transactions, t)
		}
		if readsZeroForNull(ch.transactions) {
			ch.remark = i18n.New("maelstrom.zero-for-null")
		} else if isNeverReplicated(ch.transactions) {
			ch.remark = i18n.New("maelstrom.never-replicated")
		}
	}
}

// decodeMicroOperations returns the reads and writes in the reply to a transaction. It reports a
// violation and returns false unless each of them has exactly three elements.
func (ch *checker) decodeMicroOperations(c call) (done []microOperation, ok bool) {
	var lists [][]json.RawMessage
	if !ch.decodeReply(c, "txn", &lists, "maelstrom.type.micro-operations") {
		return nil, false
	}
	for _, list := range lists {
		if len(list) != len(microOperation{}) {
			ch.reportMalformed(c, "txn", "maelstrom.type.micro-operations")
			return nil, false
		}
		done = append(done, microOperation(list))
	}
	return done, true
}

// readsZeroForNull reports whether a transaction read 0, although none wrote it. Nodes in Go often do
// so for a missing key. The check of isolation finds a garbage read, which needs an explanation
// because such a node passes in Maelstrom.
func readsZeroForNull(transactions history.History) bool {
	readsZero := false
	for i := range transactions {
		for _, m := range transactions[i].MicroOps {
			if m.In == "0" {
				return false
			}
			readsZero = readsZero || slices.Equal(m.Out, []string{"0"})
		}
	}
	return readsZero
}

// isNeverReplicated reports whether no transaction read a value that was written at another node,
// although some read a key that another node had written before. The weak isolation levels allow
// that, but the challenges 6b and 6c ask for replication.
func isNeverReplicated(transactions history.History) bool {
	type write struct{ key, value string }
	writtenAt, lastWriter, couldRead := map[write]string{}, map[string]string{}, false
	for i := range transactions {
		t := &transactions[i]
		for _, m := range t.MicroOps {
			if !m.Read {
				writtenAt[write{m.Key, m.In}], lastWriter[m.Key] = t.Node, t.Node
			} else if node, is := lastWriter[m.Key]; is && node != t.Node && t.Outcome == history.OK {
				couldRead = true
			}
			for _, value := range m.Out {
				if writtenAt[write{m.Key, value}] != t.Node {
					return false
				}
			}
		}
	}
	return couldRead
}

// toMicroOp converts one read or write of a Maelstrom transaction to the type that the isolation
// checker takes. The result of a read may be null, a list, or the value of a register.
func (m microOperation) toMicroOp() history.MicroOp {
	s := history.MicroOp{Key: fromJSON(m[1]).Text, Read: m.isRead()}
	if !s.Read {
		s.In = fromJSON(m[2]).Text
		return s
	}
	var values []json.RawMessage
	if json.Unmarshal(m[2], &values) != nil && m[2] != nil {
		values = m[2:]
	}
	for _, value := range values {
		s.Out = append(s.Out, fromJSON(value).Text)
	}
	return s
}
