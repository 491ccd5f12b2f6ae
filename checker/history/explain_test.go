package history

import (
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

const ms = 1_000_000

func by(o Operation, node string) Operation {
	o.Node, o.Key = node, "V"
	o.Invoke, o.Return = o.Invoke*ms, min(o.Return, Never/ms)*ms
	return o
}

// TestExplanation checks the message for each anomaly, in a history with unrelated operations.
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
			`<history.linearizable.stale-read ` +
				`Event=<history.event.read Client=<history.client Session=2> Value=V0 Key= When=<history.time.between ` +
				`From=12 ms To=14 ms>> Write=<history.write-by Writer=<history.client Session=1> Value=V1> ` +
				`At=<history.time.at Time=8 ms>>`, 3,
		},
		{
			"nobody wrote it", bystanders(by(read(3, 2, "V7", 12, 14), "N2")),
			`<history.unwritten-value ` +
				`Event=<history.event.read Client=<history.client Session=2> Value=V7 Key= When=<history.time.between ` +
				`From=12 ms To=14 ms>>>`, 1,
		},
		{
			"the write failed", bystanders(by(read(3, 2, "refused", 12, 14), "N2")),
			`<history.linearizable.failed-write Writer=<history.client Session=8> Value=refused ` +
				`At=<history.time.at Time=-2 ms> Error=not-leader>`, 1,
		},
		{
			"from the future", bystanders(by(read(3, 2, "late", 12, 14), "N2")),
			`<history.linearizable.future-read Writer=<history.client Session=9> Value=late At=<history.time.at Time=90 ms>>`, 1,
		},
		{
			"newer seen before", bystanders(by(write(2, 1, "V1", 5, 20), "N1"), by(read(3, 3, "V1", 6, 7), "N1"), by(read(4, 2, "V0", 12, 14), "N2")),
			`<history.linearizable.newer-value-read Reader=<history.client Session=3> Value=V1 ` +
				`At=<history.time.at Time=7 ms>>`, 4,
		},
		{
			"back again", bystanders(
				by(write(2, 1, "V1", 5, 20), "N1"), by(write(3, 4, "V2", 5, 20), "N1"), by(read(4, 3, "V1", 6, 7), "N1"),
				by(read(5, 3, "V2", 8, 9), "N1"), by(read(6, 2, "V1", 12, 14), "N2"),
			),
			`<history.linearizable.reverted-value Value=V1 ` +
				`First=<history.event.read Client=<history.client Session=3> Value=V1 Key= When=<history.time.between ` +
				`From=6 ms To=7 ms>> ` +
				`Second=<history.event.read Client=<history.client Session=3> Value=V2 Key= When=<history.time.between ` +
				`From=8 ms To=9 ms>>>`, 5,
		},
		{
			"lost update", bystanders(by(swap(2, 1, "V0", "V1", true, 5, 8), "N1"), by(swap(3, 2, "V0", "V2", true, 12, 14), "N2")),
			`<history.linearizable.lost-update ` +
				`Event=<history.event.cas Client=<history.client Session=2> Expected=V0 Value=V2 Key= When=<history.time.between ` +
				`From=12 ms To=14 ms>> Write=<history.write-by Writer=<history.client Session=1> Value=V1> ` +
				`At=<history.time.at Time=8 ms>>`, 3,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			result := mustCheck(t, c.history, KV())
			if result.Status != verdict.Violated || !rendertest.Says(result.Explanation, c.want) {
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
	const want = `^<history.linearizable.no-order ` +
		`Event=<history.event.cas-refused Client=<history.client Session=2> Expected=V0 Key= When=<history.time.between ` +
		`From=12 ms To=14 ms>> ` +
		`Others=<history.timed-label When=<history.time.between From=0 s To=1 ms> Label=<history.label Client=<history.client ` +
		`Session=1> Node=N1 Request=<history.request.write Key=V Value=V0> Response=<history.response.ok>>>>$`
	if result := mustCheck(t, history, KV()); !rendertest.Says(result.Explanation, want) {
		t.Errorf("%s\nwant %s", render.English(result.Explanation), want)
	}
}

func TestExplanationOfAppends(t *testing.T) {
	history := onKey("a key", appendOf(1, 1, "one ", 0, 1), appendOf(2, 1, "two ", 2, 3), appendOf(3, 1, "three ", 4, 5),
		read(4, 2, "one three ", 6, 7))
	const want = `^<history.linearizable.lost-append ` +
		`Event=<history.event.read Client=<history.client Session=2> Value="one three " Key= When=<history.time.between ` +
		`From=6 ns To=7 ns>> Writer=<history.client Session=1> Value="two " At=<history.time.at Time=3 ns>>$`
	if result := mustCheck(t, history, KV()); !rendertest.Says(result.Explanation, want) {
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
		{Nanoseconds, 6*s + 48_585, 7 * s, 7*s + 585_531, `<history.time.at Time=7\.0 s>`, `<history.time.at Time=6\.0 s>`},
		{Nanoseconds, 6 * s, 7 * s, 9 * s, `<history.time.between From=7\.0 s To=9\.0 s>`, `<history.time.at Time=6\.0 s>`},
		{Nanoseconds, 7*s + 212_345, 7*s + 412_345, 7*s + ms, `<history.time.at Time=7\.0004 s>`, `<history.time.at Time=7\.0002 s>`},
		{Nanoseconds, 7 * s, 7*s + 1, 7*s + 2, `<history.time.at Time=7\.000000001 s>`, `<history.time.at Time=7\.0 s>`},
		{Nanoseconds, 1_490_000, 1_510_000, 1_511_000, `<history.time.at Time=1\.51 ms>`, `<history.time.at Time=1\.49 ms>`},
		{Nanoseconds, 2, 3, 4, `<history.time.between From=3 ns To=4 ns>`, `<history.time.at Time=2 ns>`},
		{LineNumbers, 2, 3, 4, `<history.time.lines From=3 To=4>`, `<history.time.line Line=2>`},
		{StepNumbers, 2 * TicksPerStep, 3 * TicksPerStep, 5 * TicksPerStep, `<history.time.steps From=3 To=5>`, `<history.time.step Step=2>`},
	} {
		history := History{write(1, 1, "V1", 1, c.writeReturn), read(2, 2, "", c.readInvoke, c.readReturn)}
		result, err := Check(t.Context(), history, KV(), Options{Clock: c.clock})
		want := `^<history.linearizable.stale-read Event=<history.event.read-absent Client=<history.client Session=2> Key= When=` + c.readTime + `> ` +
			`Write=<history.write-by Writer=<history.client Session=1> Value=V1> At=` + c.writeTime + `>$`
		if got := render.English(result.Explanation); err != nil || !rendertest.Says(got, want) {
			t.Errorf("got %s (%v)\nwant %s", got, err, want)
		}
	}
}
