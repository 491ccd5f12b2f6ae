package history

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// oneViolatedKey returns a history of two keys, one of which is not linearizable. It has every kind
// of operation that a page can show: indeterminate, failed and dropped ones.
func oneViolatedKey() History {
	history := onKey("good", write(500, 1, "goodvalue", 0, 1), read(501, 2, "goodvalue", 2, 3))
	var bad History
	for i := range 8 {
		at := int64(10 * i)
		bad = append(bad, write(10*i+1, 1, fmt.Sprint("a", i), at, at+6), write(10*i+2, 2, fmt.Sprint("b", i), at+1, at+7),
			read(10*i+3, 3, fmt.Sprint("a", i), at+2, at+8), info(write(10*i+4, uint64(100+i), fmt.Sprint("lost", i), at, Never)))
	}
	bad = append(bad, info(write(200, 50, "slow", 3, 4)), read(201, 4, "slow", 80, 81),
		fail(write(202, 5, "refused", 80, 82), "no-quorum"), read(203, 4, "a1", 90, 95))
	return append(history, onKey("bad", bad...)...)
}

func TestVisualize(t *testing.T) {
	history := oneViolatedKey()
	result := mustCheck(t, history, KV())
	if result.Status != verdict.Violated || result.Key != "bad" {
		t.Fatalf("%s on %s", result.Status, result.Key)
	}
	faults := []Fault{{From: 5, To: 70, Name: "partition {N1} | {N2, N3}"}}
	var first bytes.Buffer
	if err := Visualize(t.Context(), &first, history, result, faults, render.English); err != nil {
		t.Fatal(err)
	}
	page := first.String()
	for _, want := range []string{
		`<history.label Client=<history.client Session=4> Node= Request=<history.request.read Key=bad> Response=a1>`,
		`<history.label Client=<history.client Session=50> Node= Request=<history.request.write Key=bad Value=slow> Response=<history.response.info>>`,
		`<history.label Client=<history.client Session=103> Node= Request=<history.request.write Key=bad Value=lost3> Response=<history.response.info>>`,
		`<history.label Client=<history.client Session=5> Node= Request=<history.request.write Key=bad Value=refused> Response=<history.response.fail Error=no-quorum>>`,
		regexp.QuoteMeta(faults[0].Name),
	} {
		if !rendertest.Says(page, want) {
			t.Errorf("the page does not show %s", want)
		}
	}
	if strings.Contains(page, "goodvalue") {
		t.Error("the page shows the good key")
	}
}

// TestVisualizeIsDeterministic checks that the page does not depend on map order. In its history
// each read can follow all writes but no two can, so porcupine collects several partial
// linearizations from a map.
func TestVisualizeIsDeterministic(t *testing.T) {
	var history History
	for i := range 6 {
		value := fmt.Sprint("v", i)
		history = append(history, write(2*i+1, uint64(i), value, 0, 10), read(2*i+2, uint64(i), value, 11, 20))
	}
	history = onKey("x", history...)
	result := mustCheck(t, history, KV())
	var first string
	for try := range 20 {
		var page strings.Builder
		if err := Visualize(t.Context(), &page, history, result, nil, render.English); err != nil {
			t.Fatal(err)
		}
		if try == 0 {
			first = page.String()
		} else if page.String() != first {
			t.Fatal("two pages of one history differ")
		}
	}
}

// TestVisualizeAppends checks that the page distinguishes states that the search merges.
func TestVisualizeAppends(t *testing.T) {
	history := onKey("x", appendOf(1, 1, "p", 0, 1), appendOf(2, 1, "q", 2, 3), read(3, 2, "qp", 4, 5))
	var page bytes.Buffer
	if err := Visualize(t.Context(), &page, history, mustCheck(t, history, KV()), nil, render.English); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(page.String(), `\"pq\"`) {
		t.Error("the page does not show the state \"pq\"")
	}
}

// TestVisualizeHard checks that a search which reaches its step limit still gives a page.
func TestVisualizeHard(t *testing.T) {
	history := onKey("x", hardHistory()...)
	result := Result{Status: verdict.Violated, Key: "x"}
	if err := visualize(t.Context(), io.Discard, history, result, nil, render.English, 1000); err != nil {
		t.Error(err)
	}
}

func TestVisualizeRejects(t *testing.T) {
	if err := Visualize(t.Context(), io.Discard, oneViolatedKey(), Result{Status: verdict.Holds}, nil, render.English); err == nil {
		t.Error("a result that holds was shown")
	}
	if err := Visualize(t.Context(), io.Discard, oneViolatedKey(), Result{Status: verdict.Violated, Key: "other"}, nil, render.English); err == nil {
		t.Error("a key without operations was shown")
	}
}
