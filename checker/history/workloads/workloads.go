// Package workloads has the workloads of Maelstrom (Kingsbury: github.com/jepsen-io/maelstrom,
// doc/workloads.md): what clients ask of a foreign node, and what they must then have seen.
//
// Reads, writes and cas of lin-kv become operations on registers, and are judged like those of
// any protocol. All other requests stay in the history as JSON (linear.Request). Transactions are
// converted for the judge of isolation in package linear; the remaining judges are here.
//
// No judge relies on which requests were drawn, so any part of a script can be judged, as
// shrinking needs. A read counts as final by its time alone: see Seen.
//
// The judges are stricter than Maelstrom's in three respects. In lin-kv, "key does not exist" and
// "precondition failed" must be linearizable, as a read of nothing or a cas that does not swap. A
// transaction must read null, not 0, from a key that was never written. And a poll must not skip a
// message even if some other poll returns it.
//
// The package is pure.
package workloads

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols/external"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// Workload is one of Maelstrom's.
type Workload struct {
	Name string
	// Generate returns the requests that a client makes in its turn; nil for Registers.
	Generate func(Turn) []string
	// FinalRequests returns the requests that each client makes at the end of a run, when all nodes
	// should agree; nil if there are none. There are so many keys.
	FinalRequests func(keys int) []string
	// Model is that of its transactions, nil if it has none.
	Model func() history.Model
	check func(*checker)
}

// The workloads that others have to tell apart.
const (
	Registers = "lin-kv"
	Broadcast = "broadcast"
)

// Turn is what a request is drawn from.
type Turn struct {
	// Number is different for each turn of a run, and grows with time.
	Number int
	// IsRead: the client is to read, not to change something.
	IsRead bool
	// Keys is how many keys are in use at a time.
	Keys   int
	Random network.Source
}

func (t Turn) randomBelow(n int) int { return int(network.Below(t.Random, uint64(n))) }

// All returns the workloads, in the order of Maelstrom's tutorial and challenges.
func All() []Workload {
	const read = `{"type":"read"}`
	final := func(int) []string { return []string{read} }
	orRead := func(format string, value func(Turn) int) func(Turn) []string {
		return func(t Turn) []string {
			if t.IsRead {
				return []string{read}
			}
			return []string{fmt.Sprintf(format, value(t))}
		}
	}
	number := func(t Turn) int { return t.Number }
	const add = `{"type":"add","delta":%d}`
	return []Workload{
		{Name: "echo", check: checkEcho, Generate: func(t Turn) []string {
			return []string{fmt.Sprintf(`{"type":"echo","echo":"Please echo %d"}`, t.Number)}
		}},
		{Name: "unique-ids", check: checkUniqueIDs, Generate: func(Turn) []string { return []string{`{"type":"generate"}`} }},
		{Name: Broadcast, check: setChecker("broadcast", "message", "messages"), Generate: orRead(`{"type":"broadcast","message":%d}`, number), FinalRequests: final},
		{Name: "g-set", check: setChecker("add", "element", "value"), Generate: orRead(`{"type":"add","element":%d}`, number), FinalRequests: final},
		{Name: "g-counter", check: checkCounter, Generate: orRead(add, func(t Turn) int { return t.randomBelow(5) }), FinalRequests: final},
		{Name: "pn-counter", check: checkCounter, Generate: orRead(add, func(t Turn) int { return t.randomBelow(10) - 5 }), FinalRequests: final},
		{Name: Registers, check: func(j *checker) { j.exercised = j.succeeded }},
		{Name: "txn-list-append", check: transactionChecker(true), Generate: transactionGenerator("append"), Model: history.ListAppend},
		{Name: "txn-rw-register", check: transactionChecker(false), Generate: transactionGenerator("w"), Model: history.RWRegister},
		{Name: "kafka", check: checkKafka, Generate: generateKafka, FinalRequests: finalKafkaRequests},
	}
}

// Names returns the names of All.
func Names() (names []string) {
	for _, w := range All() {
		names = append(names, w.Name)
	}
	return names
}

// ByName returns the workload of one of the Names.
func ByName(name string) Workload { return All()[slices.Index(Names(), name)] }

// Recording is what the clients of a run saw.
type Recording struct {
	History history.History // in the order of invocation
	// FaultsEnd is when the last fault ended. A read is final if it begins SettleTime after that, and must
	// then reflect all that was known SettleTime before it began.
	FaultsEnd, SettleTime time.Duration
}

// Check judges what clients saw. It also returns their transactions, for the judge of the Model.
func (w Workload) Check(seen Recording) (found history.Result, transactions history.History) {
	j := &checker{Recording: seen}
	var change *history.Operation // the first request for a change
	changed := false
	for i := range seen.History {
		op := &seen.History[i]
		if op.Outcome == history.OK {
			j.succeeded++
		}
		if isUpdate(op) {
			change = cmp.Or(change, op)
			changed = changed || op.Outcome == history.OK && (op.Kind != history.CAS || op.Swapped)
		}
		if op.Kind == history.Request {
			j.calls = append(j.calls, call{op, parseObject(op.In.Text)})
		}
	}
	w.check(j)
	found = history.Result{Status: verdict.Holds, Exercised: j.exercised, Explanation: i18n.Plain(j.explanation)}
	switch {
	case j.offender != nil:
		found.Status, found.OffendingID, found.Exercised = verdict.Violated, j.offender.ID, max(1, j.exercised)
	case j.succeeded == 0 && len(seen.History) > 0:
		first := &seen.History[0]
		found.Status, found.Explanation = verdict.Unknown, i18n.Plain("no request succeeded; the first was "+render.English(first.DescribeRequest())+" → "+render.English(first.DescribeResponse()))
	case change != nil && !changed:
		found.Status, found.Explanation = verdict.Unknown, i18n.Plain("no change succeeded; the first was "+render.English(change.DescribeRequest())+" → "+render.English(change.DescribeResponse()))
	case j.explanation != "":
		found.Status = verdict.Unknown
	}
	return found, j.transactions
}

// isUpdate reports whether an operation asks for a change. A node that refuses them all would
// otherwise pass, with reads that rightly return nothing.
func isUpdate(op *history.Operation) bool {
	marks := []string{`"type":"broadcast"`, `"type":"add"`, `"type":"send"`, `["append",`, `["w",`}
	return op.Kind == history.Write || op.Kind == history.CAS ||
		slices.ContainsFunc(marks, func(mark string) bool { return strings.Contains(op.In.Text, mark) })
}

// checker is the work of one Judge.
type checker struct {
	Recording
	calls                []call
	succeeded, exercised int
	// offender is the first operation to end that shows a violation. Without one, an
	// explanation says why the verdict is unknown.
	offender     *history.Operation
	explanation  string
	transactions history.History
}

// jsonObject are those of a JSON object.
type jsonObject map[string]json.RawMessage

func parseObject(object string) (f jsonObject) {
	_ = json.Unmarshal([]byte(object), &f) // bodies are objects
	return f
}

// call is an operation with the fields of its request.
type call struct {
	*history.Operation
	request jsonObject
}

func (c call) hasType(kind string) bool { return string(c.request["type"]) == `"`+kind+`"` }

// String says who asked what, and when.
func (c call) String() string {
	return fmt.Sprintf("%s by %s at %s (invoked %v)", render.English(c.DescribeRequest()), c.Client, c.Node, time.Duration(c.Invoke))
}

// successfulCalls returns the calls of a type that succeeded.
func (j *checker) successfulCalls(kind string) []call {
	return slices.DeleteFunc(slices.Clone(j.calls), func(c call) bool { return !c.hasType(kind) || c.Outcome != history.OK })
}

// reportViolation reports what is wrong with a call; the text has the call as its subject.
func (j *checker) reportViolation(c call, format string, args ...any) {
	if j.offender == nil || c.Return < j.offender.Return {
		j.offender, j.explanation = c.Operation, c.String()+" "+fmt.Sprintf(format, args...)
	}
}

// decodeReply reads a field of the reply to a call, and reports a violation if it is not what it must be.
func (j *checker) decodeReply(c call, field string, into any, must string) bool {
	if json.Unmarshal(parseObject(c.Out.Text)[field], into) != nil {
		j.reportViolation(c, "returned %s, but %q must be %s", render.English(c.DescribeResponse()), field, must)
		return false
	}
	return true
}

func checkEcho(j *checker) {
	for _, c := range j.successfulCalls("echo") {
		j.exercised++
		if external.Canonical(parseObject(c.Out.Text)["echo"]) != external.Canonical(c.request["echo"]) {
			j.reportViolation(c, "returned %s, which does not echo it", render.English(c.DescribeResponse()))
		}
	}
}

func checkUniqueIDs(j *checker) {
	first := map[string]call{}
	for _, c := range j.successfulCalls("generate") {
		var raw json.RawMessage
		if !j.decodeReply(c, "id", &raw, "there") {
			continue
		}
		id := external.Canonical(raw)
		if other, taken := first[id]; taken {
			j.reportViolation(c, "returned the id %s, and so did %v", abbreviate(id), other)
		} else {
			first[id] = c
		}
	}
	j.exercised = max(0, len(first)-1)
}

func abbreviate(value string) string { return external.Abridged(value, 60) }

// RegisterRequest returns the request for a read, a write or a cas. Texts that are whole numbers are
// sent as numbers, which is what Maelstrom sends.
func RegisterRequest(kind history.Kind, key, expected, value string) external.Request {
	body := `{"type":"` + string(kind) + `","key":` + toJSON(key)
	switch kind {
	case history.Write:
		body += `,"value":` + toJSON(value)
	case history.CAS:
		body += `,"from":` + toJSON(expected) + `,"to":` + toJSON(value)
	}
	return external.Request(body + "}")
}

func toJSON(text string) string {
	if n, err := strconv.Atoi(text); err == nil && strconv.Itoa(n) == text {
		return text
	}
	quoted, _ := json.Marshal(text) // every string has JSON
	return string(quoted)
}

// fromJSON is the inverse of toJSON; null is the absent value, and other values stay JSON.
func fromJSON(raw json.RawMessage) history.Value {
	value, text := external.Canonical(raw), ""
	switch {
	case value == "null":
		return history.Value{}
	case json.Unmarshal(raw, &text) == nil && toJSON(text) == value:
		return history.Some(text)
	}
	return history.Some(value)
}

// SetRequest fills in what a client asks.
func SetRequest(op *history.Operation, request external.Request) {
	f := parseObject(string(request))
	op.Kind, op.Key = history.Kind(strings.Trim(string(f["type"]), `"`)), fromJSON(f["key"]).Text
	switch {
	case f["key"] != nil && op.Kind == history.Read:
	case f["key"] != nil && op.Kind == history.Write:
		op.In = fromJSON(f["value"])
	case f["key"] != nil && op.Kind == history.CAS:
		op.Expected, op.In = fromJSON(f["from"]), fromJSON(f["to"])
	default:
		op.Kind, op.Key, op.In = history.Request, "", history.Some(string(request))
	}
}

// SetResponse fills in what a client got.
func SetResponse(op *history.Operation, answer external.Answer) {
	switch op.Kind {
	case history.Request:
		op.In, op.Out = history.Some(answer.Asked), history.Some(answer.Body)
	case history.Read, history.CAS:
		f := parseObject(answer.Body)
		failed := string(f["type"]) == `"error"`
		if op.Swapped = op.Kind == history.CAS && !failed; op.Kind == history.Read && !failed {
			op.Out = fromJSON(f["value"])
		}
	}
}
