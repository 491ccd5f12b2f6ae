package workloads

import (
	"encoding/json"

	"quorumlab/checker/history"
	"quorumlab/protocols/support/maelstrom"
)

// Accesses returns what an operation on registers, lists or a set reads and writes, or would write. A set has the key "", and a
// delete writes "". It returns nil for any other operation, and for a comparison that has failed.
func Accesses(op *history.Operation) []history.MicroOp {
	switch {
	case op.Kind == history.Read && op.Out.Present:
		return []history.MicroOp{{Key: op.Key, Read: true, Out: []string{op.Out.Text}}}
	case op.Kind == history.Read:
		return []history.MicroOp{{Key: op.Key, Read: true}}
	case op.Kind == history.Write, op.Kind == history.CAS && (op.Swapped || op.Outcome != history.OK):
		return []history.MicroOp{{Key: op.Key, In: op.In.Text}}
	case op.Kind == history.Txn:
		return op.MicroOps
	case op.Kind != history.Request:
		return nil
	}
	request, reply := parseObject(op.In.Text), parseObject(op.Out.Text)
	var steps []microOperation
	switch maelstrom.ParseHeader(op.In.Text).Type {
	case "txn":
		if json.Unmarshal(reply["txn"], &steps) != nil {
			_ = json.Unmarshal(request["txn"], &steps) // A malformed one accesses nothing.
		}
	case "add":
		if request["element"] != nil {
			steps = []microOperation{{[]byte(`"w"`), []byte(`""`), request["element"]}}
		}
	case "read":
		steps = []microOperation{{[]byte(`"r"`), []byte(`""`), reply["value"]}}
	}
	var accesses []history.MicroOp
	for _, step := range steps {
		accesses = append(accesses, step.toMicroOp())
	}
	return accesses
}

// ReadTransaction returns the body of a transaction that reads one key.
func ReadTransaction(key string) string {
	return `{"type":"txn","txn":[["r",` + toJSON(key) + `,null]]}`
}
