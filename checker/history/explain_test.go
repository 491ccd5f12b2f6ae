package history

import (
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

const ms = 1_000_000

func by(o Operation, node string) Operation {
	o.Node, o.Key = node, "V"
	o.Invoke, o.Return = o.Invoke*ms, min(o.Return, Never/ms)*ms
	return o
}

// TestExplanation checks the sentence for each anomaly, in a history with unrelated operations.
func TestExplanation(t *testing.T) {
	bystanders := func(more ...Operation) History {
		history := History{
			by(write(90, 9, "early", -9, -8), "N3"), by(read(91, 9, "early", -7, -6), "N3"),
			by(write(1, 1, "V0", -5, -4), "N1"), by(read(92, 9, "V0", -3, -2), "N3"),
			by(info(write(93, 8, "lost", -3, -2)), "N3"), by(fail(write(94, 8, "refused", -3, -2), "not-leader"), "N3"),
			by(write(95, 9, "late", 90, 91), "N3"), by(read(96, 9, "late", 92, 93), "N3"),
		}
		return append(history, more...)
	}
	for _, c := range []struct {
		name           string
		history        History
		want           string
		counterexample int
	}{
		{
			"stale", bystanders(by(write(2, 1, "V1", 5, 8), "N1"), by(read(3, 2, "V0", 12, 14), "N2")),
			"Stale read: client 2 got V0 between 12 ms and 14 ms, although client 1's write of V1 finished at 8 ms.", 3,
		},
		{
			"nobody wrote it", bystanders(by(read(3, 2, "V7", 12, 14), "N2")),
			"Unwritten value: client 2 got V7 between 12 ms and 14 ms, but no client wrote that value.", 1,
		},
		{
			"the write failed", bystanders(by(read(3, 2, "refused", 12, 14), "N2")),
			"although client 8's write of refused failed at -2 ms (not-leader).", 1,
		},
		{
			"from the future", bystanders(by(read(3, 2, "late", 12, 14), "N2")),
			"although client 9's write of late began only at 90 ms.", 1,
		},
		{
			"newer seen before", bystanders(by(write(2, 1, "V1", 5, 20), "N1"), by(read(3, 3, "V1", 6, 7), "N1"), by(read(4, 2, "V0", 12, 14), "N2")),
			"although client 3 had already got the newer V1 at 7 ms.", 4,
		},
		{
			"back again", bystanders(
				by(write(2, 1, "V1", 5, 20), "N1"), by(write(3, 4, "V2", 5, 20), "N1"), by(read(4, 3, "V1", 6, 7), "N1"),
				by(read(5, 3, "V2", 8, 9), "N1"), by(read(6, 2, "V1", 12, 14), "N2"),
			),
			"although V1 had been replaced: client 3 got V1 between 6 ms and 7 ms, then client 3 got V2 between 8 ms and 9 ms.", 5,
		},
		{
			"lost update", bystanders(by(swap(2, 1, "V0", "V1", true, 5, 8), "N1"), by(swap(3, 2, "V0", "V2", true, 12, 14), "N2")),
			"Lost update: client 2 swapped V0 for V2 between 12 ms and 14 ms, although client 1's write of V1 finished at 8 ms.", 3,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			result := mustCheck(t, c.history, KV())
			if result.Status != verdict.Violated || !strings.Contains(render.English(result.Explanation), c.want) {
				t.Errorf("%s: %s\nwant %s", result.Status, render.English(result.Explanation), c.want)
			}
			if len(result.Counterexample) != c.counterexample {
				t.Errorf("%d operations, want %d: %+v", len(result.Counterexample), c.counterexample, result.Counterexample)
			}
		})
	}
}

// TestExplanationWithoutReason checks that the counterexample is listed if no known anomaly fits.
func TestExplanationWithoutReason(t *testing.T) {
	history := History{by(write(1, 1, "V0", 0, 1), "N1"), by(swap(2, 2, "V0", "V2", false, 12, 14), "N2")}
	const want = "No valid order: client 2's compare-and-set did not find V0 between 12 ms and 14 ms, " +
		"which no order of these operations explains: client 1 at N1: write V=V0 → ok between 0 s and 1 ms."
	if result := mustCheck(t, history, KV()); render.English(result.Explanation) != want {
		t.Errorf("%s\nwant %s", render.English(result.Explanation), want)
	}
}

func TestExplanationOfAppends(t *testing.T) {
	history := onKey("a key", appendOf(1, 1, "one ", 0, 1), appendOf(2, 1, "two ", 2, 3), appendOf(3, 1, "three ", 4, 5),
		read(4, 2, "one three ", 6, 7))
	result, want := mustCheck(t, history, KV()), `Lost append: client 2 got "one three " between 6 ns and 7 ns, although client 1's append of "two " finished at 3 ns.`
	if render.English(result.Explanation) != want {
		t.Errorf("%s\nwant %s", render.English(result.Explanation), want)
	}
}

// TestTimesInExplanations checks how each clock states times, and that rounding never makes two
// different times look equal.
func TestTimesInExplanations(t *testing.T) {
	const s = 1000 * ms
	for _, c := range []struct {
		clock                               Clock
		writeReturn, readInvoke, readReturn int64
		readTime, writeTime                 string
	}{
		{Nanoseconds, 6*s + 48_585, 7 * s, 7*s + 585_531, "at 7.0 s", "at 6.0 s"},
		{Nanoseconds, 6 * s, 7 * s, 9 * s, "between 7.0 s and 9.0 s", "at 6.0 s"},
		{Nanoseconds, 7*s + 212_345, 7*s + 412_345, 7*s + ms, "at 7.0004 s", "at 7.0002 s"},
		{Nanoseconds, 7 * s, 7*s + 1, 7*s + 2, "at 7.000000001 s", "at 7.0 s"},
		{Nanoseconds, 1_490_000, 1_510_000, 1_511_000, "at 1.51 ms", "at 1.49 ms"},
		{Nanoseconds, 2, 3, 4, "between 3 ns and 4 ns", "at 2 ns"},
		{LineNumbers, 2, 3, 4, "in lines 3–4", "in line 2"},
		{StepNumbers, 2 * TicksPerStep, 3 * TicksPerStep, 5 * TicksPerStep, "in steps 3–5", "in step 2"},
	} {
		history := History{write(1, 1, "V1", 1, c.writeReturn), read(2, 2, "", c.readInvoke, c.readReturn)}
		result, err := Check(t.Context(), history, KV(), Options{Clock: c.clock})
		want := "Stale read: client 2 found no value " + c.readTime + ", although client 1's write of V1 finished " + c.writeTime + "."
		if got := render.English(result.Explanation); err != nil || got != want {
			t.Errorf("got %s (%v)\nwant %s", got, err, want)
		}
	}
}
