package cli

import (
	"bytes"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"
)

// TestQuoteArgument has a shell read back what was quoted.
func TestQuoteArgument(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("there is no shell")
	}
	for _, arg := range []string{"", "plain-1.2/x=y", ">= 99%", "it's", `"a" $HOME \ *`, "a\nb", "→"} {
		out, err := exec.Command(shell, "-c", "printf %s "+QuoteArgument(arg)).Output()
		if err != nil || string(out) != arg {
			t.Errorf("%q is read back as %q, %v", arg, out, err)
		}
	}
	if got := CommandLine("run", "a b"); got != "quorumlab run 'a b'" {
		t.Errorf("found %s", got)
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
		p := NewProgress(&w, test.live)
		p.now = func() time.Time { return now }
		p.Show("start")
		for i, after := range []time.Duration{200 * time.Millisecond, 300 * time.Millisecond, 9500 * time.Millisecond, 100 * time.Millisecond} {
			now = now.Add(after)
			p.Update(strconv.Itoa(i + 1))
		}
		p.Clear()
		if w.String() != test.want {
			t.Errorf("live %v: found %q, want %q", test.live, w.String(), test.want)
		}
	}
}

func TestWantsColour(t *testing.T) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if IsTerminal(null) {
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
