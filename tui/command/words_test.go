package command

import (
	"bytes"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui"
)

func TestParagraph(t *testing.T) {
	var w bytes.Buffer
	paragraph(&w, "  "+paint{on: true}.holds("✓ a:")+" ", "    ", strings.Repeat("word ", 20))
	lines := strings.Split(strings.TrimSuffix(w.String(), "\n"), "\n")
	if len(lines) != 2 || tui.Columns(lines[0]) > textWidth || tui.Columns(lines[0]) < textWidth-5 || !strings.HasPrefix(lines[1], "    word") {
		t.Errorf("found %q", lines)
	}
}

// TestQuoteArgument has a shell read back what was quoted.
func TestQuoteArgument(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("there is no shell")
	}
	for _, arg := range []string{"", "plain-1.2/x=y", ">= 99%", "it's", `"a" $HOME \ *`, "a\nb", "→"} {
		out, err := exec.Command(shell, "-c", "printf %s "+quoteArgument(arg)).Output()
		if err != nil || string(out) != arg {
			t.Errorf("%q is read back as %q, %v", arg, out, err)
		}
	}
	if got := commandLine("run", "a b"); got != "quorumlab run 'a b'" {
		t.Errorf("found %s", got)
	}
}

func TestNumbersInWords(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{grouped(0), "0"},
		{grouped(999), "999"},
		{grouped(1000), "1,000"},
		{grouped(1234567), "1,234,567"},
		{stepper.Seconds(61*time.Second + 7999999), "61.007s"},
		{plural(1, "fault"), "1 fault"},
		{plural(0, "fault"), "0 faults"},
		{plural(uint64(1000), "walk"), "1,000 walks"},
		{short(999), "999"},
		{short(1000), "1.0k"},
		{short(9_951), "10k"},
		{short(999_500), "1.0M"},
		{short(math.MaxUint64), "18446744T"},
		{number(0.5), "0.50"},
		{number(1234.5), "1,234"},
		{beside("a/b.trace.jsonl", ".shrunk"), "a/b.shrunk.trace.jsonl"},
		{beside("b.jsonl", ".x"), "b.x.jsonl"},
		{beside("b", ".x"), "b.x"},
	} {
		if test.got != test.want {
			t.Errorf("found %s, want %s", test.got, test.want)
		}
	}
}

func TestFigure(t *testing.T) {
	for _, test := range []struct {
		values           []float64
		median, min, max float64
	}{
		{[]float64{2}, 2, 2, 2},
		{[]float64{9, 1, 4}, 4, 1, 9},
		{[]float64{9, 1, 4, 6}, 5, 1, 9},
	} {
		f := figure{Values: test.values}
		f.sumUp()
		if f.Median != test.median || f.Min != test.min || f.Max != test.max || f.N != len(test.values) {
			t.Errorf("%v: found %+v", test.values, f)
		}
	}
}

func TestChosen(t *testing.T) {
	var failed []scenarios.Failure
	for seed := range uint64(30) {
		property := "common"
		if seed == 29 {
			property = "rare"
		}
		failed = append(failed, scenarios.Failure{Seed: seed, Verdict: verdict.Verdict{Property: property}})
	}
	if got, want := chosen(failed, 3), []int{0, 29, 1}; !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
	if got := chosen(failed[:2], 3); len(got) != 2 {
		t.Errorf("found %v of two failures", got)
	}
}

// TestProgress drives the clock by hand: on a terminal one line is written
// over at 5 Hz, elsewhere there is a line in ten seconds.
func TestProgress(t *testing.T) {
	for _, test := range []struct {
		live bool
		want string
	}{
		{true, "\r\x1b[?7lstart\x1b[K\x1b[?7h\r\x1b[?7l1\x1b[K\x1b[?7h\r\x1b[?7l2\x1b[K\x1b[?7h\r\x1b[?7l3\x1b[K\x1b[?7h\r\x1b[K"},
		{false, "start\n3\n"},
	} {
		var w bytes.Buffer
		now := time.Unix(0, 0)
		p := newProgress(&w, test.live)
		p.now = func() time.Time { return now }
		p.show("start")
		for i, after := range []time.Duration{200 * time.Millisecond, 300 * time.Millisecond, 9500 * time.Millisecond, 100 * time.Millisecond} {
			now = now.Add(after)
			p.update("%d", i+1)
		}
		p.clear()
		if w.String() != test.want {
			t.Errorf("live %v: found %q, want %q", test.live, w.String(), test.want)
		}
	}
}

// TestExploreProgress: all of it can be read on 80 columns.
func TestExploreProgress(t *testing.T) {
	p := explore.Progress{Generated: 299_995_000, Distinct: 160_000_000, Depth: 153, Frontier: 12_345_678, Bytes: 5_920_000_000}
	want := "300M states, 160M distinct, depth 153, 12M to expand, 397k/s, 5.9GB, 12m36s"
	if got := exploreProgress(p, 756*time.Second); got != want || len(got) >= 80 {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestSweepProgress(t *testing.T) {
	p := scenarios.Progress{Done: 10, Total: 30, Failed: 1, Steps: 5_000_000}
	want := "10 of 30 seeds, 1 failure, 1,000,000 steps/s, 5s elapsed, about 10s left"
	if got := sweepProgress(p, 5*time.Second); got != want {
		t.Errorf("found %q, want %q", got, want)
	}
	p.Total = 1 << 40
	if got := sweepProgress(p, 5*time.Second); !strings.HasSuffix(got, "about 152709948 h left") {
		t.Errorf("found %q", got)
	}
}

func TestWantsColour(t *testing.T) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if isTerminal(null) {
		t.Error("the null device is taken for a terminal")
	}
	for _, test := range []struct {
		environment map[string]string
		want        bool
	}{
		{nil, false},
		{map[string]string{"CLICOLOR_FORCE": "1"}, true},
		{map[string]string{"CLICOLOR_FORCE": "0"}, false},
		{map[string]string{"CLICOLOR_FORCE": "1", "NO_COLOR": "1"}, false},
	} {
		if got := wantsColour(null, func(name string) string { return test.environment[name] }); got != test.want {
			t.Errorf("%v: colour %v", test.environment, got)
		}
	}
}
