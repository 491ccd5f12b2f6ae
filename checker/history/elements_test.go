package history

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
)

// elementHistory reads operations that follow each other, such as "add 7; read 7 8; enqueue 1;
// dequeue". A final ? is an unknown outcome and ! a failure. A final & makes the operation last until
// the end of the history.
func elementHistory(text string) (h History) {
	for line := range strings.SplitSeq(text, ";") {
		words, at := strings.Fields(line), int64(10*len(h))
		op := Operation{ID: len(h) + 1, Session: uint64(len(h)), Invoke: at, Return: at + 1, Outcome: OK, Kind: Txn}
		if last := words[len(words)-1]; strings.Contains("?!&", last) {
			switch words = words[:len(words)-1]; last {
			case "?":
				op.Outcome = Info
			case "!":
				op.Outcome = Fail
			default:
				op.Return = 1000
			}
		}
		switch words[0] {
		case "add":
			op.MicroOps = []MicroOp{{In: words[1]}}
		case "read":
			op.MicroOps = []MicroOp{{Read: true, Out: words[1:]}}
		case "enqueue":
			op.Kind, op.In = Enqueue, Some(words[1])
		default:
			if op.Kind = Dequeue; len(words) > 1 {
				op.Out = Some(words[1])
			}
		}
		h = append(h, op)
	}
	return h
}

// elementCounts returns the status and the counts that are not 0.
func elementCounts(result Result) string {
	r, text := result.Elements, string(result.Status)
	names := []string{"lost", "stale", "duplicated", "unexpected", "unread", "recovered"}
	for i, count := range []int{r.Lost.Count, r.Stale.Count, r.Duplicated.Count, r.Unexpected.Count, r.Unread.Count, r.Recovered} {
		if count > 0 {
			text += fmt.Sprintf(" %s=%d", names[i], count)
		}
	}
	return text
}

func TestElementsOfSetsAndQueues(t *testing.T) {
	for _, c := range []struct{ model, level, history, want string }{
		{"set", "", "add 7; read; read", "violated lost=1"},
		{"set", "", "add 7; read; read 7", "holds stale=1"},
		{"set", "strict-serializable", "add 7; read; read 7", "violated stale=1"},
		{"set", "serializable", "add 7; read; read 7", "holds stale=1"},
		{"set", "", "add 7; read 7; read; read 7", "holds stale=1"},
		{"set", "", "add 7; add 8; read 7 8; read 8", "violated lost=1"},
		{"set", "", "add 7 ?; add 8 ?; read 7; read", "violated lost=1 recovered=1"},
		{"set", "", "add 7 ?; read; read 7", "holds recovered=1"},
		{"set", "", "add 6; add 7 &; read 6", "holds unread=1"},
		{"set", "", "read; add 7", "unknown unread=1"},
		{"set", "", "add 7; add 7; read 7", "holds"},
		{"set", "", "add 7; read 7 7; read 7 7", "violated duplicated=1"},
		{"set", "", "add 7 !; read 7 9; read 9", "violated unexpected=2"},
		{"set", "", "read 7; add 7; read 7", "violated unexpected=1"},

		{"queue", "", "enqueue 1; enqueue 2; dequeue 1", "holds unread=1"},
		{"queue", "", "enqueue 1; enqueue 2; enqueue 3; dequeue 2", "violated lost=1 unread=1"},
		{"queue", "", "enqueue 1; enqueue 2; dequeue", "violated lost=2"},
		{"queue", "", "enqueue 1; dequeue; dequeue 1", "violated stale=1"},
		{"queue", "", "enqueue 1; dequeue 1; dequeue 1", "violated duplicated=1"},
		{"queue", "", "enqueue 1; enqueue 1; dequeue 1; dequeue 1", "holds"},
		{"total-queue", "", "enqueue 1; enqueue 2 ?; dequeue; dequeue 2; dequeue 1; dequeue 1", "holds duplicated=1 recovered=1"},
		{"total-queue", "", "enqueue 1; dequeue; dequeue 1", "holds stale=1"},
		{"total-queue", "", "enqueue 1; enqueue 2; dequeue 1", "violated lost=1"},
		{"total-queue", "", "enqueue 1; dequeue ?; dequeue", "unknown lost=1"},
		{"total-queue", "", "enqueue 1; enqueue 2; dequeue ?; dequeue", "violated lost=2"},
		{"total-queue", "", "enqueue 1 !; dequeue 1", "violated unexpected=1"},
	} {
		result, err := Check(context.Background(), elementHistory(c.history), mustModel(c.model), Options{Level: c.level})
		if err != nil {
			t.Fatal(err)
		}
		if got := elementCounts(result); got != c.want {
			t.Errorf("%s %s: %s: got %q, want %q", c.model, c.level, c.history, got, c.want)
		}
	}
}

// A check that looked for every element in every read would need ten billion steps here.
func TestManyReadsThatLackManyElements(t *testing.T) {
	const count = 100_000
	h := make(History, 2*count)
	for i := range h {
		step := MicroOp{In: strconv.Itoa(i)}
		if i >= count {
			step = MicroOp{Read: true, Out: []string{"0"}}
		}
		h[i] = Operation{ID: i + 1, Kind: Txn, Outcome: OK, Invoke: int64(2 * i), Return: int64(2*i + 1), MicroOps: []MicroOp{step}}
	}
	result := mustCheck(t, h, mustModel("set"))
	if result.Status != verdict.Violated || result.Elements.Lost.Count != count-1 || len(result.Counterexample) != 2 {
		t.Errorf("%s with %d operations in the counterexample", elementCounts(result), len(result.Counterexample))
	}
}

func TestLargeQueueWithLostElementNeedsNoSearch(t *testing.T) {
	var text strings.Builder
	for i := range searchedQueueMax {
		fmt.Fprintf(&text, "enqueue %d; dequeue %d;", i, i)
	}
	result, err := Check(context.Background(), elementHistory(text.String()+"enqueue x; dequeue"), mustModel("queue"), Options{MaxSteps: 1})
	if err != nil || elementCounts(result) != "violated lost=1" {
		t.Error(elementCounts(result), err)
	}
}
