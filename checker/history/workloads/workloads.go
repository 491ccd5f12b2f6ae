// Package workloads generates and checks the workloads of Maelstrom (Kingsbury,
// github.com/jepsen-io/maelstrom, doc/workloads.md), for nodes that are external programs.
//
// The reads, writes and CAS of lin-kv become ordinary register operations, which package history
// checks. All other requests are stored as JSON, in operations of kind history.Request.
// Transactions are converted for history's isolation check; the other checkers are in this package.
//
// No checker relies on which requests were generated, so any subset of them can be checked, as
// shrinking requires. A read is final if it is the last at its node and began late enough; see
// [Recording].
//
// # Violations and remarks
//
// Every reply must have the fields and types that Maelstrom demands. The other violations are:
//
//	echo             another payload
//	unique-ids       the same ID twice
//	broadcast, g-set an element that nobody added; a lost element, which some node's final read lacks
//	counters         a final read that is not the sum of the acknowledged and some unknown adds
//	kafka            two messages at an offset; a message at two offsets; one that nobody sent; a
//	                 client's offsets going back; a poll that skips a message; a lost message, which
//	                 no poll ever returns; a committed offset that skips a message or is forgotten
//	transactions     other micro-operations in the reply; the anomalies of the isolation level
//
// The following are reported but are not violations, because Maelstrom accepts them: stale and
// duplicated elements of a set; impossible values of a counter before the final reads; messages of
// a log that only some nodes return in the end; committed offsets that go back or that only some
// clients see; and writes of transactions that never reach another node.
//
// A run is undecided if it could not have shown a violation: if no update was acknowledged, if
// all of many requests of one type failed, if a node answered no final read or poll, or if so many
// adds have an unknown outcome that a counter could have lost all others in the last crash.
//
// The checkers are stricter than Maelstrom's where the description of a workload or challenge is. In
// lin-kv, the errors "key does not exist" and "precondition failed" must be linearizable: the first
// says that the key has no value, and the second only that it does not have the expected one. A
// transaction must read null, not 0, from a key that was never written. The final read of every node
// counts, and not only the last one. A poll must not skip a message, even if another poll returns
// it. And committed offsets are checked at all.
package workloads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/elements"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
)

// Workload is one of Maelstrom's workloads: a generator of requests and a checker of the replies.
type Workload struct {
	// Name is the workload's name in Maelstrom, such as "broadcast".
	Name string
	// Generate returns the JSON bodies of a client's next requests. It is nil for the key-value
	// workload lin-kv, which uses the reads and writes that the scenario defines.
	Generate func(Turn) []string
	// FinalRequests returns the requests that each client sends at the end of a run, when all nodes
	// should agree, given the last turn of the run. It is nil if the workload has no such requests.
	FinalRequests func(last Turn) []string
	// CatchUpRequests returns the requests that each client sends a few times while the nodes
	// converge, so that little is left to do for the final requests. It may be nil.
	CatchUpRequests func(last Turn) []string
	// Model returns the data type, lists or registers, that the workload's transactions operate on.
	// It is nil if the workload has no transactions.
	Model func() history.Model
	// isStateless is true if no request of the workload changes what another returns.
	isStateless bool
	// check examines the recorded requests and replies by the workload's rules, and records any
	// violation in the checker.
	check func(*checker)
}

// The names of the Maelstrom workloads that other packages treat specially.
const (
	// Registers names Maelstrom's workload for a linearizable key-value store.
	Registers = "lin-kv"
	// Lists names Maelstrom's workload of transactions that append to lists.
	Lists = "txn-list-append"
	// Broadcast is Maelstrom's broadcast workload, whose nodes must first be sent a network
	// topology.
	Broadcast = "broadcast"
)

// Turn holds the inputs for generating one client's next requests in a Maelstrom workload.
type Turn struct {
	// Number is the sequence number of this batch of requests among those of all clients. It is
	// unique within a run, so it can serve as a fresh value.
	Number int
	// IsRead is true if the client should read rather than update.
	IsRead bool
	// Keys is how many different keys the generated requests may use at any one time.
	Keys int
	// MaxTxnLength is the largest number of micro-operations in a transaction.
	MaxTxnLength int
	// Pool holds the keys of transactions. All turns of a run share it.
	Pool *KeyPool
	// Random is the source of the random choices in generating the requests.
	Random network.Source
}

// randomBelow returns a random integer from 0 to n-1.
func (t Turn) randomBelow(n int) int { return int(network.Below(t.Random, uint64(n))) }

// All returns the workloads, in the order of Maelstrom's tutorial and challenges.
func All() []Workload {
	const read = `{"type":"read"}`
	final := func(Turn) []string { return []string{read} }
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
		{Name: "echo", isStateless: true, check: checkEcho, Generate: func(t Turn) []string {
			return []string{fmt.Sprintf(`{"type":"echo","echo":"Please echo %d"}`, t.Number)}
		}},
		{Name: "unique-ids", isStateless: true, check: checkUniqueIDs, Generate: func(Turn) []string {
			return []string{`{"type":"generate"}`}
		}},
		{Name: Broadcast, check: setChecker("broadcast", "message", "messages"), Generate: orRead(`{"type":"broadcast","message":%d}`, number), FinalRequests: final},
		{Name: "g-set", check: setChecker("add", "element", "value"), Generate: orRead(`{"type":"add","element":%d}`, number), FinalRequests: final},
		{Name: "g-counter", check: checkCounter, Generate: orRead(add, func(t Turn) int { return t.randomBelow(5) }), FinalRequests: final},
		{Name: "pn-counter", check: checkCounter, Generate: orRead(add, func(t Turn) int { return t.randomBelow(10) - 5 }), FinalRequests: final},
		{Name: Registers, check: func(ch *checker) { ch.exercised = ch.succeeded }},
		{Name: Lists, check: transactionChecker(true), Generate: transactionGenerator("append"), Model: history.ListAppend},
		{Name: "txn-rw-register", check: transactionChecker(false), Generate: transactionGenerator("w"), Model: history.RWRegister},
		{Name: "kafka", check: checkKafka, Generate: generateKafka, FinalRequests: finalKafkaRequests, CatchUpRequests: kafkaCatchUpRequests},
	}
}

// Names returns the names of all supported Maelstrom workloads, in the order of Maelstrom's
// tutorial and challenges.
func Names() (names []string) {
	for _, w := range All() {
		names = append(names, w.Name)
	}
	return names
}

// ByName returns the workload with the given name. It panics if the name is not among [Names].
func ByName(name string) Workload { return All()[slices.Index(Names(), name)] }

// Recording holds what the clients of one run observed, and the times needed to check it against a
// Maelstrom workload.
type Recording struct {
	// History holds the operations in the order of their invocations.
	History history.History
	// FaultsEnd is the time at which the last fault ended.
	FaultsEnd time.Duration
	// LastCrash is the time at which a node last crashed, or 0.
	LastCrash time.Duration
	// SettleTime is how long nodes may take to converge. A node's last read is final if it begins at
	// least this long after the last fault. It must then reflect every update that was acknowledged
	// or read at least this long before it began.
	SettleTime time.Duration
}

// Check checks the replies that clients got against the rules of the Maelstrom workload. The status
// is Unknown if too few requests succeeded to tell. Check also returns the clients' transactions,
// whose isolation the caller should check against w.Model.
func (w Workload) Check(recording Recording) (found history.Result, transactions history.History) {
	ch := w.runChecker(recording)
	found = history.Result{Status: verdict.Holds, Exercised: ch.exercised, Explanation: ch.explanation, Elements: ch.elements}
	if ch.offender != nil {
		found.Status, found.OffendingID, found.Exercised = verdict.Violated, ch.offender.ID, max(1, ch.exercised)
	} else if why := w.whyUndecided(ch); !why.IsZero() {
		if found.Status, found.Explanation = verdict.Unknown, why; !why.Equal(ch.whyUnknown) {
			found.Exercised = 0 // The run was idle, which a sweep forgives if other runs are not.
		}
	}
	if ch.elements != nil && ch.succeeded > 0 {
		found.Explanation = i18n.Sentences(found.Explanation, ch.elements.Describe())
	}
	if !ch.remark.IsZero() {
		found.Explanation = i18n.Sentences(found.Explanation, ch.remark)
	}
	return found, ch.transactions
}

// runChecker applies the workload's rules to a recording, and returns the checker with its findings.
func (w Workload) runChecker(recording Recording) *checker {
	ch := newChecker(recording)
	w.check(ch)
	return ch
}

// newChecker returns a checker that has parsed the requests of a recording, and checked nothing yet.
func newChecker(recording Recording) *checker {
	ch := &checker{Recording: recording}
	for i := range recording.History {
		op := &recording.History[i]
		if op.Outcome == history.OK {
			ch.succeeded++
		}
		if op.Kind == history.Request {
			ch.calls = append(ch.calls, call{op, parseObject(op.In.Text)})
		}
	}
	return ch
}

// checker holds the state of checking one run's requests and replies against the rules of a
// Maelstrom workload.
type checker struct {
	Recording
	// calls holds the operations that are raw Maelstrom requests, each with its parsed JSON body.
	calls []call
	// succeeded counts the operations with the outcome OK.
	succeeded int
	// exercised counts the replies that could have revealed a violation.
	exercised int
	// offender is the operation whose reply violates the workload's rules, or nil. If there are
	// several, it is the one that returned first.
	offender *history.Operation
	// explanation describes the offender's violation.
	explanation i18n.Message
	// whyUnknown says why the result is inconclusive if there is no violation. It is usually empty.
	whyUnknown i18n.Message
	// elements counts what happened to the elements of a set or of logs. It is nil in other workloads.
	elements *elements.Report
	// remark reports something that does not change the verdict. It is usually empty.
	remark i18n.Message
	// transactions holds the Maelstrom requests of type "txn" with their replies, converted for the
	// check of isolation.
	transactions history.History
}

// jsonObject holds the undecoded fields of a JSON object, by name.
type jsonObject map[string]json.RawMessage

// parseObject returns the fields of a JSON object, or nil if the text is not an object.
func parseObject(object string) (f jsonObject) {
	_ = json.Unmarshal([]byte(object), &f) // Callers treat the fields of invalid JSON as missing.
	return f
}

// call is a client operation that holds a raw Maelstrom request, together with the request's parsed
// JSON body.
type call struct {
	*history.Operation
	request jsonObject
}

// hasType reports whether the client's Maelstrom request is of the given type, such as "read".
func (c call) hasType(kind string) bool { return string(c.request["type"]) == `"`+kind+`"` }

// describe returns a noun phrase for a client's Maelstrom request, with the client, the request,
// the node and the time.
func (c call) describe() i18n.Message {
	return i18n.New("maelstrom.call", "Client", c.Client, "Request", c.DescribeRequest(), "Node", c.DescribeNodes(), "Time", time.Duration(c.Invoke))
}

// successfulCalls returns the clients' Maelstrom requests of the given type that got a successful
// reply.
func (ch *checker) successfulCalls(kind string) []call {
	return slices.DeleteFunc(slices.Clone(ch.calls), func(c call) bool { return !c.hasType(kind) || c.Outcome != history.OK })
}

// possibleCalls returns the requests of the given type that did not certainly fail.
func (ch *checker) possibleCalls(kind string) []call {
	return slices.DeleteFunc(slices.Clone(ch.calls), func(c call) bool { return !c.hasType(kind) || c.Outcome == history.Fail })
}

// reportViolation records that the reply to the client request c violates the rules of the
// Maelstrom workload. id and namesAndValues are the ID and parameters of the translatable
// explanation; the parameter "Call", which describes c, is added. Of all violations, only the one
// whose reply came first is kept.
func (ch *checker) reportViolation(c call, id string, namesAndValues ...any) {
	if ch.offender == nil || c.Return < ch.offender.Return {
		ch.offender, ch.explanation = c.Operation, i18n.New(id, append(namesAndValues, "Call", c.describe())...)
	}
}

// decodeReply decodes one field of the JSON reply to the client request c into target, a pointer.
// If that fails, it reports a violation and returns false. typeMessageID identifies the
// translatable name of the field's proper type.
func (ch *checker) decodeReply(c call, field string, target any, typeMessageID string) bool {
	// Go encodes an empty list or map as null, which is accepted.
	if json.Unmarshal(parseObject(c.Out.Text)[field], target) != nil {
		ch.reportMalformed(c, field, typeMessageID)
		return false
	}
	return true
}

// reportMalformed records that a field of the reply to c is missing, or does not have the type that
// typeMessageID names.
func (ch *checker) reportMalformed(c call, field, typeMessageID string) {
	ch.reportViolation(c, "maelstrom.malformed-field", "Reply", c.DescribeResponse(), "Field", field, "Expected", i18n.New(typeMessageID))
}

// integer is a number in a reply. Unlike an int64, it cannot be decoded from null.
type integer int64

// UnmarshalJSON implements json.Unmarshaler.
func (n *integer) UnmarshalJSON(text []byte) error {
	value, err := strconv.ParseInt(string(text), 10, 64)
	*n = integer(value)
	return err
}

// checkEcho checks that every reply to an echo request repeats the request's payload.
func checkEcho(ch *checker) {
	for _, c := range ch.successfulCalls("echo") {
		ch.exercised++
		if maelstrom.CanonicalJSON(parseObject(c.Out.Text)["echo"]) != maelstrom.CanonicalJSON(c.request["echo"]) {
			ch.reportViolation(c, "maelstrom.wrong-echo", "Reply", c.DescribeResponse())
		}
	}
}

// checkUniqueIDs checks Maelstrom's unique-ids workload: no two requests of type "generate" may
// return the same ID.
func checkUniqueIDs(ch *checker) {
	first, duplicates := map[string]call{}, 0
	for _, c := range ch.successfulCalls("generate") {
		var raw json.RawMessage
		if !ch.decodeReply(c, "id", &raw, "maelstrom.type.any") {
			continue
		}
		id := maelstrom.CanonicalJSON(raw)
		if other, taken := first[id]; taken {
			ch.reportViolation(c, "maelstrom.duplicate-id", "Value", abbreviate(id), "Earlier", other.describe())
			duplicates++
		} else {
			first[id] = c
		}
	}
	if ch.exercised = max(0, len(first)-1); len(first) == 1 {
		ch.whyUnknown = i18n.New("maelstrom.one-id")
	}
	if duplicates > 0 {
		ch.remark = i18n.New("maelstrom.duplicate-ids", "Number", duplicates, "Total", len(first)+duplicates)
	}
}

// abbreviate shortens a long JSON value for use in an explanation.
func abbreviate(value string) string { return maelstrom.Abridge(value, 60) }

// RegisterRequest returns the request for a read, write or CAS in Maelstrom's key-value workload,
// lin-kv. Keys and values that are integers are sent as JSON numbers, as Maelstrom does.
func RegisterRequest(kind history.Kind, key, expected, value string) guest.Request {
	body := `{"type":"` + string(kind) + `","key":` + toJSON(key)
	switch kind {
	case history.Write:
		body += `,"value":` + toJSON(value)
	case history.CAS:
		body += `,"from":` + toJSON(expected) + `,"to":` + toJSON(value)
	}
	return guest.Request(body + "}")
}

// toJSON returns text as a JSON number if it is an integer in canonical form, and as a JSON string
// otherwise.
func toJSON(text string) string {
	if n, err := strconv.Atoi(text); err == nil && strconv.Itoa(n) == text {
		return text
	}
	quoted, _ := json.Marshal(text) // Marshaling a string cannot fail.
	return string(quoted)
}

// fromJSON converts a JSON key or value from a Maelstrom message to a history value. Null becomes
// the absent value, and a string loses its quotes unless it could then be mistaken for an integer.
// Anything else is kept as JSON text.
func fromJSON(raw json.RawMessage) history.Value {
	value, text := maelstrom.CanonicalJSON(raw), ""
	switch {
	case value == "null":
		return history.Value{}
	case json.Unmarshal(raw, &text) == nil && toJSON(text) == value:
		return history.Some(text)
	}
	return history.Some(value)
}

// SetRequest sets op's kind, key and arguments from a Maelstrom request. A read, write or CAS with
// a key becomes a register operation, and any other request an operation of kind history.Request.
func SetRequest(op *history.Operation, request guest.Request) {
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

// IsRead reports whether an operation is the read of a register, a request of the type read, or a transaction that only reads.
func IsRead(op *history.Operation) bool {
	if op.Kind != history.Request {
		return op.Kind == history.Read
	}
	var request struct {
		Type string
		Txn  [][]any
	}
	_ = json.Unmarshal([]byte(op.In.Text), &request) // Anything else is no read.
	return request.Type == "read" || request.Type == "txn" && !slices.ContainsFunc(request.Txn, func(step []any) bool { return len(step) == 0 || step[0] != "r" })
}

// SetResponse sets op's result from the reply of a Maelstrom node. SetRequest must have been called
// on op. A CAS with the error "key does not exist" becomes a read of the absent value.
func SetResponse(op *history.Operation, answer guest.Answer) {
	switch op.Kind {
	case history.Request:
		op.In, op.Out = history.Some(answer.Request), history.Some(answer.Body)
	case history.Read:
		if f := parseObject(answer.Body); string(f["type"]) != `"error"` {
			op.Out = fromJSON(f["value"])
		}
	case history.CAS:
		reply := maelstrom.ParseHeader(answer.Body)
		if op.Swapped = reply.Type != "error"; !op.Swapped && reply.Code == maelstrom.KeyDoesNotExist {
			op.RecordMissingKey()
		}
	}
}
