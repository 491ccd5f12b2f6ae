package workloads

import (
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
)

func TestAWrittenHistoryGetsTheSameVerdict(t *testing.T) {
	const (
		one      = `broadcast "message":1 →; wait; `
		appended = `txn "txn":[["append",1,5]] → "txn":[["append",1,5]]; n2 txn "txn":[["r",1,null]] → "txn":`
		read     = `; txn "txn":[["w",2,4]] → "txn":[["w",2,4]]; txn "txn":[["r",1,null]] → "txn":[["r",1,5]]`
	)
	for _, c := range []struct {
		workload, history string
		want              verdict.Status
	}{
		{"broadcast", one + `read → "messages":null; read → "messages":[1,1]; n2 read → "messages":[1]`, verdict.Holds},
		{"broadcast", one + `read → "messages":[]; n2 read → "messages":[1]`, verdict.Violated},
		{"g-set", `add "element":"a" →; wait; read → "value":["a"]; n2 read → "value":["a","b"]`, verdict.Violated},
		{"g-counter", `add "delta":3 →; read → "value":0; wait; read → "value":3; n2 read → "value":3`, verdict.Holds},
		{"pn-counter", `add "delta":-3 →; wait; read → "value":0; n2 read → "value":-3`, verdict.Violated},
		{"txn-list-append", appended + `[["r",1,[5]]]`, verdict.Holds},
		{"txn-list-append", appended + `[["r",1,null]]`, verdict.Violated},
		{"txn-rw-register", `txn "txn":[["w",1,5]] → ?` + read, verdict.Holds},
		{"txn-rw-register", `txn "txn":[["w",1,5]] → !` + read, verdict.Violated},
	} {
		w, h := ByName(c.workload), recordedHistory(c.history)
		if last := len(h) - 1; w.FinalRequests != nil { // The final reads of a run begin together.
			h[last].Invoke, h[last].Return = h[last-1].Invoke, h[last-1].Return
		}
		for _, asEDN := range []bool{false, true} {
			var file strings.Builder
			faults := []history.Fault{{From: 1, To: 2e9, Name: "partition"}}
			if err := w.WriteHistory(&file, Recording{History: h, SettleTime: 10 * time.Second}, faults, asEDN); err != nil {
				t.Fatal(err)
			}
			got, err := historyfile.Check(t.Context(), strings.NewReader(file.String()), historyfile.CheckOptions{})
			if err != nil || got.Status != c.want || len(got.Report.Faults) != 1 || got.Report.Shifted > 0 {
				t.Errorf("got %s with %+v and the error %v, want %s:\n%s", got.Status, got.Report, err, c.want, &file)
			}
		}
	}
}

func TestTransactionsAreWrittenAsInElle(t *testing.T) {
	h := recordedHistory(`txn "txn":[["append",1,5],["r",1,null]] → "txn":[["append",1,5],["r",1,[5]]]; txn "txn":[["r",2,null]] → !`)
	h[1].Invoke = h[0].Return // A client that is behind its schedule goes on at once.
	const want = `{:index 0, :time 1000000000, :type :invoke, :process 1, :f :txn, :value [[:append 1 5] [:r 1 nil]], :node "n1"}
{:index 1, :time 1000000001, :type :ok, :process 1, :f :txn, :value [[:append 1 5] [:r 1 [5]]], :node "n1"}
{:index 2, :time 1000000002, :type :invoke, :process 1, :f :txn, :value [[:r 2 nil]], :node "n1"}
{:index 3, :time 2000000001, :type :fail, :process 1, :f :txn, :value [[:r 2 nil]], :node "n1"}
`
	var file strings.Builder
	if err := ByName("txn-list-append").WriteHistory(&file, Recording{History: h}, nil, true); err != nil || file.String() != want {
		t.Errorf("got the error %v and\n%swant\n%s", err, &file, want)
	}
}
