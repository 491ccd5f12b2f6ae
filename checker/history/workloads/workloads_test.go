package workloads

import (
	"cmp"
	"context"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/support/guest"
)

// recordedHistory reads lines "TYPE FIELDS → FIELDS", one operation a second. In place of the reply's
// fields, ? is an unknown outcome and ! a failure. A line "wait" lets a minute pass. The client is c1
// at n1, or c2 at n2 if the line begins with "n2".
func recordedHistory(text string) (h history.History) {
	now := time.Duration(0)
	for line := range strings.SplitSeq(text, ";") {
		if now += time.Second; strings.TrimSpace(line) == "wait" {
			now += time.Minute
			continue
		}
		line, isSecond := strings.CutPrefix(strings.TrimSpace(line), "n2 ")
		asked, reply, _ := strings.Cut(line, "→")
		kind, fields, _ := strings.Cut(strings.TrimSpace(asked), " ")
		request := `{"type":"` + kind + `",` + cmp.Or(fields, `"":0`) + "}"
		op := history.Operation{ID: len(h) + 1, Session: 1, Client: "c1", Node: "n1", Invoke: int64(now), Return: int64(now) + 1, Outcome: history.OK}
		if isSecond {
			op.Session, op.Client, op.Node = 2, "c2", "n2"
		}
		SetRequest(&op, guest.Request(request))
		switch reply = strings.TrimSpace(reply); reply {
		case "?":
			op.Outcome = history.Info
		case "!":
			op.Outcome = history.Fail
		default:
			SetResponse(&op, guest.Answer{Request: request, Body: "{" + reply + "}"})
		}
		h = append(h, op)
	}
	return h
}

func TestCheckers(t *testing.T) {
	const (
		sent = `send "key":"1","msg":7 → "offset":10; send "key":"1","msg":8 → "offset":20; `
		poll = `poll "offsets":{"1":0} → "msgs":`
		rest = `n2 poll "offsets":{"1":11} → "msgs":{"1":[[20,8]]}`
	)
	for _, c := range []struct{ workload, history, want string }{
		{"echo", `echo "echo":{"a":1,"b":2} → "echo":{"b":2, "a":1}`, "holds"},
		{"echo", `echo "echo":1 → "echo":"1"`, "maelstrom.wrong-echo"},
		{"echo", `echo "echo":1 → !`, "maelstrom.no-success"},
		{"unique-ids", `generate → "id":1; generate → "id":"1"; generate → "id":[1]`, "holds"},
		{"unique-ids", `generate → "id":[1]; generate → "id":[ 1 ]`, "maelstrom.duplicate-id"},
		{"unique-ids", `generate → "uid":1`, "maelstrom.type.any"},

		{"broadcast", `broadcast "message":1 →; read → "messages":null; wait; read → "messages":[1]`, "holds"},
		{"broadcast", `broadcast "message":1 → ?; wait; broadcast "message":2 →; read → "messages":[]`, "holds"},
		{"broadcast", `broadcast "message":1 →; read → "messages":[1]`, "maelstrom.no-final-read"},
		{"broadcast", `broadcast "message":1 →; wait; read → "messages":[]`, "maelstrom.lost-acknowledged-element"},
		{"broadcast", `broadcast "message":1 → ?; read → "messages":[1]; wait; read → "messages":[]`, "maelstrom.lost-read-element"},
		{"broadcast", `broadcast "message":1 → !; read → "messages":[1]`, "maelstrom.unexpected-element"},
		{"g-set", `read → "value":[1]; add "element":1 →`, "maelstrom.unexpected-element"},
		{"g-set", `read → "value":1`, "maelstrom.type.list"},

		{"pn-counter", `add "delta":3 →; add "delta":-5 → ?; add "delta":2 → ?; read → "value":9; wait; read → "value":0`, "holds"},
		{"pn-counter", `add "delta":3 →; add "delta":-5 → ?; add "delta":2 → ?; wait; read → "value":1`, "Open=2"},
		{"g-counter", `add "delta":3 →; add "delta":2 → !; wait; read → "value":5`, "Sum=3"},

		{"kafka", sent + poll + `{"1":[[10,7]]}; poll "offsets":{"1":11} → "msgs":{"1":[[20,8]]}`, "holds"},
		{"kafka", sent + poll + `{"1":[[20,8]]}`, "maelstrom.kafka.poll-skip"},
		{"kafka", sent + poll + `{"1":[[10,7],[10,7]]}`, "maelstrom.kafka.nonmonotonic-poll"},
		{"kafka", sent + poll + `{"1":[[10,7],[15,9]]}`, "maelstrom.kafka.unsent"},
		{"kafka", sent + poll + `{"1":[[10,7],[20,8],[30,7]]}`, "maelstrom.kafka.duplicate"},
		{"kafka", sent + `send "key":"1","msg":9 → "offset":20`, "maelstrom.kafka.inconsistent-offset"},
		{"kafka", sent + `send "key":"1","msg":9 → "offset":15`, "maelstrom.kafka.nonmonotonic-send"},
		{"kafka", sent + poll + `{"1":[[10,7]]}; commit_offsets "offsets":{"1":10} →; list_committed_offsets → "offsets":{"1":11}; ` + rest, "holds"},
		{"kafka", sent + poll + `{"1":[[10,7]]}; commit_offsets → ?; list_committed_offsets → "offsets":{"1":11}; ` + rest, "holds"},
		{"kafka", sent + poll + `{"1":[[10,7]]}; commit_offsets → ?; list_committed_offsets → "offsets":{"1":21}`, "Skipped=20"},
		{"kafka", sent + poll + `{"1":[[10,7]]}; commit_offsets → !; list_committed_offsets → "offsets":{"1":11}`, "Skipped=10"},
		{"kafka", sent + poll + `{}`, "maelstrom.kafka.nothing-polled"},
		{"broadcast", `broadcast "message":1 → ?; wait; read → "messages":[]`, "maelstrom.no-update"},
		{"lin-kv", `write "key":1,"value":1 → ?; read "key":1 → "type":"error"`, "maelstrom.no-update"},
		{"txn-rw-register", `txn "txn":[["r",1,null]] → "txn":[["r",1,[]]]`, "maelstrom.wrong-value-type"},
		{"txn-list-append", `txn "txn":[["r",1,null]] → "txn":[["r",1,5]]`, "maelstrom.wrong-value-type"},
		{"kafka", sent + `commit_offsets "offsets":{"1":10} →; list_committed_offsets → "offsets":{"1":21}`, "Skipped=20"},

		{"txn-list-append", `txn "txn":[["append",1,5]] → "txn":[["append",1,5]]; txn "txn":[["r",1,null]] → "txn":[["r",1,[5]]]`, "holds"},
		{"txn-list-append", `txn "txn":[["append",1,5]] → "txn":[["append",1,5]]; txn "txn":[["r",1,null]] → "txn":[["r",1,null]]`, "realtime"},
		{"txn-list-append", `txn "txn":[["append",1,5]] → "txn":[["append",1,6]]`, "maelstrom.different-transaction"},
		{"txn-rw-register", `txn "txn":[["w",2,4]] → "txn":[["w",2,4]]; txn "txn":[["w",1,5]] → ?; txn "txn":[["r",1,null]] → "txn":[["r",1,5]]`, "holds"},
		{"txn-rw-register", `txn "txn":[["w",2,4]] → "txn":[["w",2,4]]; txn "txn":[["w",1,5]] → !; txn "txn":[["r",1,null]] → "txn":[["r",1,5]]`, "G1a"},
	} {
		w := ByName(c.workload)
		found, transactions := w.Check(Recording{History: recordedHistory(c.history), SettleTime: 10 * time.Second})
		if w.Model != nil && found.Explanation.IsZero() {
			var err error
			if found, err = history.Check(context.Background(), transactions, w.Model(), history.Options{}); err != nil {
				t.Fatal(err)
			}
		}
		if got := string(found.Status) + ": " + found.Explanation.String(); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s\n%s\nwant %s", c.workload, c.history, got, c.want)
		}
	}
}

func TestRegistersKeepNumbersAndTextsApart(t *testing.T) {
	if got := RegisterRequest(history.CAS, "1", "007", "-2"); got != `{"type":"cas","key":1,"from":"007","to":-2}` {
		t.Error(got)
	}
	h := recordedHistory(`read "key":1 → "value":5; read "key":1 → "value":"5"; read "key":1 → "type":"error"; cas "key":1,"from":1,"to":2 → "type":"error"`)
	if h[0].Out != history.Some("5") || h[1].Out == h[0].Out || h[2].Out.Present || h[3].Swapped || h.Validate() != nil {
		t.Errorf("%+v", h)
	}
}

func TestTheErrorsOfACASMustBeLinearizable(t *testing.T) {
	const write, refused = `write "key":1,"value":5 →; `, `cas "key":1,"from":4,"to":6 → "type":"error","code":`
	for text, want := range map[string]verdict.Status{
		refused + "20":         verdict.Holds,
		refused + "22":         verdict.Holds,
		write + refused + "20": verdict.Violated,
		write + refused + "22": verdict.Holds,
	} {
		found, err := history.Check(context.Background(), recordedHistory(text), history.KV(), history.Options{})
		if err != nil || found.Status != want || want == verdict.Violated && !found.Explanation.Has("history.event.cas-missing-key") {
			t.Errorf("%s: got %s: %v (%v), want %s", text, found.Status, found.Explanation, err, want)
		}
	}
}
