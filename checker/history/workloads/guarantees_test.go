package workloads

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// guaranteeCase is a history with its status, and the ID of a message that its explanation has.
type guaranteeCase struct {
	name, workload, history string
	status                  verdict.Status
	id                      string
}

func checkGuarantees(t *testing.T, cases []guaranteeCase) {
	t.Helper()
	for _, c := range cases {
		found, _ := ByName(c.workload).Check(Recording{History: recordedHistory(c.history), SettleTime: 10 * time.Second})
		if found.Status != c.status || c.id != "" && !found.Explanation.Has(c.id) {
			t.Errorf("%s: got %s: %v\nwant %s: %s", c.name, found.Status, found.Explanation, c.status, c.id)
		}
	}
}

func TestGuaranteesOfSetsCountersAndTransactions(t *testing.T) {
	const one, three = `broadcast "message":1 →; wait; `, `add "delta":3 →; wait; `
	const write, read = `txn "txn":[["w",1,5]] → "txn":[["w",1,5]]; `, `n2 txn "txn":[["r",1,null]] → "txn":`
	checkGuarantees(t, []guaranteeCase{
		{"slow gossip", "broadcast", one + `read → "messages":[]; read → "messages":[1]`, verdict.Holds, "elements.stale"},
		{"duplicates", "broadcast", one + `read → "messages":[1,1]`, verdict.Holds, "elements.duplicated"},
		{"lost at one node", "broadcast", one + `n2 read → "messages":[]; read → "messages":[1]`, verdict.Violated, "maelstrom.lost-acknowledged-element"},
		{"forgotten", "g-set", `add "element":1 →; wait; read → "value":[1]; read → "value":[]`, verdict.Violated, "maelstrom.lost-acknowledged-element"},
		{"changed type", "broadcast", one + `read → "messages":["1"]`, verdict.Violated, "maelstrom.unexpected-element"},
		{"silent node", "broadcast", one + `read → "messages":[1]; n2 read → ?`, verdict.Unknown, "maelstrom.failed-final-read"},
		{"stale count", "g-counter", three + `read → "value":0; read → "value":3`, verdict.Holds, ""},
		{"stale final count", "g-counter", three + `n2 read → "value":0; read → "value":3`, verdict.Violated, "maelstrom.wrong-count"},
		{"add applied twice", "pn-counter", three + `read → "value":6`, verdict.Violated, "maelstrom.wrong-count"},
		{"decrement ignored", "pn-counter", `add "delta":-2 →; ` + three + `read → "value":3`, verdict.Violated, "maelstrom.wrong-count"},
		{"early impossible count", "g-counter", three + `read → "value":6; read → "value":3`, verdict.Holds, "maelstrom.impossible-counts"},
		{"null count", "g-counter", `add "delta":0 →; wait; read → "value":null`, verdict.Violated, "maelstrom.type.integer"},
		{"IDs of two nodes", "unique-ids", `generate → "id":1; n2 generate → "id":1`, verdict.Violated, "maelstrom.duplicate-ids"},
		{"no replication", "txn-rw-register", write + read + `[["r",1,null]]`, verdict.Holds, "maelstrom.never-replicated"},
		{"zero for null", "txn-rw-register", write + read + `[["r",1,0]]`, verdict.Holds, "maelstrom.zero-for-null"},
		{"read without a result", "txn-rw-register", write + read + `[["r",1]]`, verdict.Violated, "maelstrom.type.micro-operations"},
		{"read with two results", "txn-rw-register", write + read + `[["r",1,5,5]]`, verdict.Violated, "maelstrom.type.micro-operations"},
		{"aborts", "txn-rw-register", `txn "txn":[["w",1,4]] → !; ` + write + read + `[["r",1,5]]`, verdict.Holds, ""},
	})
}

func TestGuaranteesOfKafka(t *testing.T) {
	const (
		sent   = `send "key":"1","msg":7 → "offset":10; send "key":"1","msg":8 → "offset":20; `
		first  = `poll "offsets":{"1":0} → "msgs":{"1":[[10,7]]}; `
		second = `poll "offsets":{"1":11} → "msgs":{"1":[[20,8]]}; `
		empty  = `poll "offsets":{"1":11} → "msgs":{}`
		polled = sent + first + second
		commit = `commit_offsets "offsets":{"1":20} →; `
		older  = `n2 commit_offsets "offsets":{"1":10} →; `
		third  = `send "key":"1","msg":9 → "offset":30; poll "offsets":{"1":21} → "msgs":{"1":[[30,9]]}; commit_offsets "offsets":{"1":30} →; `
		list   = `list_committed_offsets "keys":["1"] → "offsets":`
	)
	checkGuarantees(t, []guaranteeCase{
		{"short polls and sparse offsets", "kafka", sent + "wait;" + first + second + `poll "offsets":{"1":21} → "msgs":{"1":[]}`, verdict.Holds, ""},
		{"lost tail", "kafka", sent + first + "wait;" + empty, verdict.Violated, "maelstrom.kafka.lost"},
		{"late tail", "kafka", sent + first + "wait;" + empty + ";" + second + "wait", verdict.Holds, ""},
		{"tail at one node only", "kafka", polled + "wait; n2 " + empty, verdict.Holds, "elements.example"},
		{"unfinished polls", "kafka", sent + "wait;" + first + `poll → ?`, verdict.Unknown, "maelstrom.kafka.unfinished-polls"},
		{"silent node", "kafka", sent + "wait;" + first + second + `n2 poll → ?`, verdict.Unknown, "maelstrom.failed-final-read"},
		{"one failed final poll", "kafka", sent + "wait; n2 poll → ?;" + first + "n2 " + second + "wait", verdict.Holds, ""},
		{"reply after a timeout", "kafka", sent + first + `poll → ?; wait; poll "offsets":{"1":21} → "msgs":{}`, verdict.Holds, ""},
		{"failed send", "kafka", `send "key":"1","msg":6 → !; ` + sent + `poll "offsets":{"1":0} → "msgs":{"1":[[1,6]]}`, verdict.Violated, "maelstrom.kafka.unsent"},
		{"unknown send", "kafka", `send "key":"1","msg":6 → ?; ` + polled + `wait; poll "offsets":{"1":21} → "msgs":{}`, verdict.Holds, ""},
		{"wrong key", "kafka", sent + `poll "offsets":{"2":0} → "msgs":{"2":[[10,7]]}`, verdict.Violated, "maelstrom.kafka.unsent"},
		{"poll before its offset", "kafka", sent + `poll "offsets":{"1":11} → "msgs":{"1":[[10,7],[20,8]]}`, verdict.Violated, "maelstrom.kafka.nonmonotonic-poll"},
		{"null offset", "kafka", `send "key":"1","msg":7 → "offset":null`, verdict.Violated, "maelstrom.type.integer"},
		{"null offset in a poll", "kafka", `send "key":"1","msg":7 → "offset":0; poll → "msgs":{"1":[[null,7]]}`, verdict.Violated, "maelstrom.kafka.malformed-offset"},
		{"triple in a poll", "kafka", sent + `poll → "msgs":{"1":[[10,7,1]]}`, verdict.Violated, "maelstrom.type.messages"},
		{"null committed offset", "kafka", polled + list + `{"1":null}`, verdict.Violated, "maelstrom.type.offsets"},

		{"kept commit", "kafka", polled + commit + "wait;" + list + `{"1":20}`, verdict.Holds, ""},
		{"next offset listed", "kafka", polled + commit + "wait;" + list + `{"1":21}`, verdict.Holds, ""},
		{"recent commit", "kafka", polled + "wait;" + commit + list + `{}`, verdict.Holds, ""},
		{"forgotten commit", "kafka", polled + commit + "wait;" + list + `{}`, verdict.Violated, "maelstrom.kafka.forgotten-commit"},
		{"first commit wins", "kafka", polled + older + "wait;" + commit + "wait;" + list + `{"1":10}`, verdict.Violated, "maelstrom.kafka.forgotten-commit"},
		{"latest commit wins", "kafka", polled + commit + older + "wait;" + list + `{"1":10}`, verdict.Holds, "maelstrom.kafka.lagging-commits"},
		{"latest commit wins, and the next offset is listed", "kafka", polled + commit + older + "wait;" + list + `{"1":11}`, verdict.Holds, ""},
		{"superseded commit wins", "kafka", polled + commit + older + "n2 " + commit + "wait;" + list + `{"1":10}`, verdict.Violated, "maelstrom.kafka.forgotten-commit"},
		{"recently superseded commit wins", "kafka", polled + commit + older + "wait; n2 " + commit + list + `{"1":10}`, verdict.Holds, ""},
		{"offset that nobody committed", "kafka", polled + third + older + "wait;" + list + `{"1":21}`, verdict.Violated, "maelstrom.kafka.forgotten-commit"},
		{"commits stay at their node", "kafka", polled + commit + "wait; n2 " + list + `{}`, verdict.Holds, "maelstrom.kafka.lagging-commits"},
		{"stale list", "kafka", polled + commit + "wait;" + list + `{};` + list + `{"1":20}`, verdict.Holds, ""},
	})
}

func TestARunThatCouldNotFailIsUndecided(t *testing.T) {
	const write, refusedRead = `write "key":1,"value":1 →`, `; read "key":1 → !`
	const missingKey = `; cas "key":2,"from":1,"to":2 → "type":"error","code":20`
	checkGuarantees(t, []guaranteeCase{
		{"no broadcast", "broadcast", `wait; read → "messages":[]`, verdict.Unknown, "maelstrom.no-update-requested"},
		{"no add", "g-counter", `wait; read → "value":0`, verdict.Unknown, "maelstrom.no-update-requested"},
		{"no send", "kafka", `poll "offsets":{"1":0} → "msgs":{}`, verdict.Unknown, "maelstrom.no-update-requested"},
		{"no write", "txn-rw-register", `txn "txn":[["r",1,null]] → "txn":[["r",1,null]]`, verdict.Unknown, "maelstrom.no-update-requested"},
		{"no request", "echo", `wait`, verdict.Unknown, "maelstrom.no-request"},
		{"one ID", "unique-ids", `generate → "id":1`, verdict.Unknown, "maelstrom.one-id"},
		{"a few reads fail", "lin-kv", write + strings.Repeat(refusedRead, failedRequestsMin-1), verdict.Holds, ""},
		{"a CAS is no read", "lin-kv", write + strings.Repeat(refusedRead, failedRequestsMin) + missingKey, verdict.Unknown, "maelstrom.no-success-of-type"},
		{"all reads fail", "lin-kv", write + strings.Repeat(refusedRead, failedRequestsMin), verdict.Unknown, "maelstrom.no-success-of-type"},
	})
}

// A sweep passes if some of its runs have exercised the workload.
func TestAnIdleRunExercisesNothing(t *testing.T) {
	read := history.Operation{ID: 2, Kind: history.Read, Key: "1", Invoke: 3, Return: 4, Outcome: history.OK}
	write := history.Operation{ID: 1, Kind: history.Write, Key: "1", In: history.Some("1"), Invoke: 1, Return: 2, Outcome: history.OK}
	for _, outcomes := range [][2]history.Outcome{{history.OK, history.OK}, {history.Fail, history.OK}} {
		write.Outcome, read.Outcome, read.Out = outcomes[0], outcomes[1], history.Value{}
		if write.Outcome == read.Outcome {
			read.Out = write.In
		}
		found, _ := ByName("lin-kv").Check(Recording{History: history.History{write, read}})
		if (found.Exercised > 0) != (write.Outcome == read.Outcome) {
			t.Errorf("a write that is %v and a read that is %v exercise it %d times", write.Outcome, read.Outcome, found.Exercised)
		}
	}
}

func TestUnknownAddsMayHideALoss(t *testing.T) {
	for unknown, want := range map[int]verdict.Status{2: verdict.Holds, 3: verdict.Unknown} {
		h := recordedHistory(fmt.Sprintf(`add "delta":3 →; wait; add "delta":%d → ?; wait; read → "value":3`, unknown))
		found, _ := ByName("pn-counter").Check(Recording{History: h, LastCrash: 30 * time.Second, SettleTime: time.Second})
		if found.Status != want {
			t.Errorf("with an unknown add of %d the verdict is %s, want %s", unknown, found.Status, want)
		}
	}
}

func TestCountsAcrossPartition(t *testing.T) {
	const round = `add "delta":1 →; n2 add "delta":-3 →; read → "value":%d; n2 read → "value":%d;`
	for name, test := range map[string]struct {
		first, second int
		want          bool
	}{"shared": {-2, -2, true}, "apart": {1, -3, false}, "one way": {-2, -3, false}} {
		var text string
		for i := 1; i <= 3; i++ {
			text += fmt.Sprintf(round, i*test.first, i*test.second)
		}
		h, sides := recordedHistory(text+"wait"), map[int]bool{}
		for _, op := range h {
			sides[op.ID] = op.Node == "n1"
		}
		if got := CountsAcrossPartition(h, sides); got != test.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestRefusedRequests(t *testing.T) {
	mismatch := history.Operation{Kind: history.CAS, Outcome: history.OK}
	swap := history.Operation{Kind: history.CAS, Outcome: history.OK, Swapped: true}
	refusal := history.Operation{Kind: history.CAS, Outcome: history.Fail}
	refusals := slices.Repeat(history.History{refusal}, failedRequestsMin)
	for name, test := range map[string]struct {
		history   history.History
		isRefused bool
	}{
		"only mismatches are answered": {append(history.History{mismatch}, refusals...), true},
		"one swaps":                    {append(history.History{swap}, refusals...), false},
		"few are refused":              {refusals[1:], false},
		"none matches":                 {slices.Repeat(history.History{mismatch}, failedRequestsMin), false},
	} {
		if why := RefusedRequests(test.history); why.IsZero() == test.isRefused {
			t.Errorf("%s: the reason is %v", name, why)
		}
	}
}
