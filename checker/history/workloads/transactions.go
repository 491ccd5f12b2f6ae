package workloads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/external"
	"quorumlab/sim/render"
)

const (
	// maxMicroOps is how many micro-operations a transaction has at most, as in Maelstrom.
	maxMicroOps = 4
	// turnsPerKey is after how many transactions per key the keys are replaced by new ones. It
	// comes to Maelstrom's 16 writes per key, and keeps lists short.
	turnsPerKey = 13
)

// transactionGenerator draws transactions that read, and change keys by a function: append or w.
func transactionGenerator(change string) func(Turn) []string {
	return func(t Turn) []string {
		steps := make([]string, 1+t.randomBelow(maxMicroOps))
		for i := range steps {
			key := t.Number/(turnsPerKey*t.Keys)*t.Keys + 1 + t.randomBelow(t.Keys)
			if steps[i] = fmt.Sprintf(`["r",%d,null]`, key); t.randomBelow(2) == 0 {
				steps[i] = fmt.Sprintf(`[%q,%d,%d]`, change, key, 10*t.Number+i)
			}
		}
		return []string{`{"type":"txn","txn":[` + strings.Join(steps, ",") + "]}"}
	}
}

// microOperation is a function, a key and a value.
type microOperation [3]json.RawMessage

func (m microOperation) isRead() bool { return string(m[0]) == `"r"` }

// matchesRequest reports whether a micro-operation of a reply is that of the request, with what it read.
func (m microOperation) matchesRequest(asked microOperation) bool {
	same := func(i int) bool { return external.Canonical(m[i]) == external.Canonical(asked[i]) }
	return same(0) && same(1) && (m.isRead() || same(2))
}

// transactionChecker returns the judge of transactions on lists or on registers. It checks that each
// reply is the transaction that was asked for, and converts them all.
func transactionChecker(lists bool) func(*checker) {
	misshapen := func(m microOperation) bool {
		value := external.Canonical(m[2])
		return m.isRead() && m[2] != nil && value != "null" && strings.HasPrefix(value, "[") != lists
	}
	return func(j *checker) {
		for _, c := range j.calls {
			var steps, done []microOperation
			if !c.hasType("txn") || json.Unmarshal(c.request["txn"], &steps) != nil {
				continue
			}
			t := *c.Operation
			t.Kind, t.In, t.Out = history.Txn, history.Value{}, history.Value{}
			if c.Outcome == history.OK {
				j.exercised++
				switch {
				case !j.decodeReply(c, "txn", &done, "a list of micro-operations") || !slices.EqualFunc(done, steps, microOperation.matchesRequest):
					j.reportViolation(c, "returned %s, which is another transaction", render.English(c.DescribeResponse()))
					t.Outcome = history.Info
				case slices.ContainsFunc(done, misshapen):
					j.reportViolation(c, "returned %s, but a key holds a list in txn-list-append, and a single value in txn-rw-register", render.English(c.DescribeResponse()))
					t.Outcome = history.Info
				default:
					steps = done
				}
			}
			for _, m := range steps {
				t.MicroOps = append(t.MicroOps, m.toMicroOp())
			}
			j.transactions = append(j.transactions, t)
		}
	}
}

// toMicroOp converts a micro-operation. A read has null, a list, or the value of a register.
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
