package command

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/tui"
)

// terminal is a program that runs in a real terminal, provided by a private tmux server.
type terminal struct {
	*testing.T
	socket string
}

// onTmux starts a command line in a terminal of the given size.
func onTmux(t *testing.T, width, height int, environment []string, commandLine string) *terminal {
	t.Helper()
	if _, err := exec.LookPath("tmux"); err != nil {
		t.Skip("tmux is not installed")
	}
	if testing.Short() {
		t.Skip("it takes a while")
	}
	term := &terminal{t, filepath.Join(t.TempDir(), "tmux")}
	args := []string{"-f", os.DevNull, "new-session", "-d", "-x", fmt.Sprint(width), "-y", fmt.Sprint(height)}
	for _, setting := range append(environment, "PATH="+os.Getenv("PATH"), "XDG_CONFIG_HOME="+filepath.Dir(term.socket)) {
		args = append(args, "-e", setting)
	}
	args = append(args, "-c", filepath.Dir(term.socket)) // Exported files go to a temporary directory.
	term.tmux(append(args, commandLine+"; echo ended; exec cat")...)
	t.Cleanup(func() { _ = exec.Command("tmux", "-S", term.socket, "kill-server").Run() })
	return term
}

func (t *terminal) tmux(args ...string) string {
	t.Helper()
	out, err := exec.Command("tmux", append([]string{"-S", t.socket}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("tmux %q: %v\n%s", args, err, out)
	}
	return string(out)
}

// tmuxNames maps Bubble Tea's names of keys to those of tmux, where they differ.
var tmuxNames = map[string]string{
	"right": "Right", "left": "Left", "up": "Up", "down": "Down", "home": "Home", "end": "End", "pgdown": "PageDown",
	"pgup": "PageUp", "ctrl+d": "C-d", "ctrl+u": "C-u", "ctrl+r": "C-r", "ctrl+c": "C-c", "space": "Space",
	"enter": "Enter", "tab": "Tab", "esc": "Escape",
}

// keys presses keys, one after the other.
func (t *terminal) keys(keys ...string) {
	t.Helper()
	for _, key := range keys {
		if name, named := tmuxNames[key]; named {
			t.tmux("send-keys", name)
		} else {
			t.tmux("send-keys", "-l", key)
		}
	}
}

// shows waits until all texts are on the screen.
func (t *terminal) shows(texts ...string) {
	t.Helper()
	t.until(fmt.Sprintf("%q is not all on the screen", texts), func() bool {
		screen := t.tmux("capture-pane", "-p")
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(screen, text) })
	})
}

// until waits for a condition to become true. If it never does, the test fails with the message
// otherwise.
func (t *terminal) until(otherwise string, holds func() bool) {
	t.Helper()
	const timeout = 30 * time.Second
	for start := time.Now(); !holds(); {
		if time.Since(start) > timeout {
			t.Fatalf("%s:\n%s", otherwise, t.tmux("capture-pane", "-p"))
		}
	}
}

// TestStepOnATerminal presses every key in a real terminal, and checks its effect on the screen.
func TestStepOnATerminal(t *testing.T) {
	term := onTmux(t, 80, 24, nil, "quorumlab step cap-partition --run figure-3-answer")
	term.shows("cap-partition/figure-3-answer", " 0/66 ", "═ [2] introduction", " properties hold")
	pressed := map[string]bool{}
	for _, step := range []struct{ keys, want string }{
		{"n", " 6/66 "},
		{"n", " 13/66 "},
		{"N", " 6/66 "},
		{"l", " 7/66 "},
		{"right", " 8/66 "},
		{"h", " 7/66 "},
		{"left", " 6/66 "},
		{"j", " 7/66 "},
		{"down", " 8/66 "},
		{"k", " 7/66 "},
		{"up", " 6/66 "},
		{"G", " 66/66 "},
		{"g", " 0/66 "},
		{"end", " 66/66 "},
		{"home", " 0/66 "},
		{"ctrl+d", " 8/66 "},
		{"ctrl+u", " 0/66 "},
		{"pgdown", " 8/66 "},
		{"pgup", " 0/66 "},
		{"v", "violated: ✗ linearizable"},
		{"G V", " 23/66 "},
		{"t", "narration"},
		{"esc", "═ [2] diagram"},
		{"X", "Nothing is violated any more"},
		{"z", "figure-3-answer     "},
		{"ctrl+r", "↳ branch 1"},
		{"b", "▸ 4 branch 1"},
		{"esc z", "figure-3-answer     "},
		{"m", "mark this position"},
		{"a G", " 66/66 "},
		{"' a", " 23/66 "},
		{"d", "[4] changes since mark a"},
		{"1", "═ [1] inbox"},
		{"2", "═ [2] diagram"},
		{"3", "═ [3] inspector"},
		{"4", "═ [4] changes"},
		{"5", "═ [5] history"},
		{"6", "═ [6] verdicts"},
		{"7", "═ [7] nodes"},
		{"tab", "═ [1] inbox"},
		{"o", "[1] inbox of N1"},
		{"o o w", "Not possible: a planned fault happens at its time"},
		{"2 + h", " 22/66 "},
		{"s", "N1 Role: primary"},
		{"esc i", "on the screen"},
		{"esc [", "═ [2] diagram"},
		{"+ c", "crash which node?"},
		{"esc r", "restart which node?"},
		{"esc P", "partition: groups, or a shape around"},
		{"esc g H", "Not possible: no link is cut"},
		{"/", "\n/"},
		{"esc :", "\n:"},
		{"esc ]", "═ [2] "},
		{"R", "figure-3-block"},
		{"e", "trace, which replay and step accept"},
		{"esc e 2", "file: cap-partition-figure-3-block.html"},
		{"enter", "Wrote cap-partition-figure-3-block.html"},
		{"?", "type to filter"},
		{"esc D", "Choose an item in the inbox first"},
		{"1 x", "Not possible: the scenario decides what clients request"},
		{"enter", "↳ branch 2"},
		{"space", "▶ 5/s"},
		{"space 2", "═ [2] diagram"},
	} {
		keys := strings.Fields(step.keys)
		for _, key := range keys {
			pressed[key] = true
			term.keys(key)
			if key == "esc" { // A letter that follows esc at once would be read as alt and that letter.
				term.shows("═ ", "? keys")
			}
		}
		term.shows(step.want)
	}
	term.keys("q")
	term.shows("contents", "▸    4 min  The CAP proof") // The lesson has no tick, because the end of its last run was not seen.
	term.keys("q")
	term.shows("ended", "quorumlab step cap-partition --seed 1 --run figure-3-block --branch ")
	pressed["q"], pressed["ctrl+c"] = true, true // ctrl+c is pressed below
	for _, key := range tui.Keys() {
		if !pressed[key] {
			t.Errorf("nobody pressed %q", key)
		}
	}
}

// TestStepResizes checks that a terminal shows one panel when it becomes small, and all panels
// again when it becomes large.
func TestStepResizes(t *testing.T) {
	term := onTmux(t, 200, 60, nil, "quorumlab step cap-partition --at violation")
	term.shows("─ [1] inbox", "═ [2] diagram", "─ [5] history", "─ [6] verdicts", "─ [7] nodes", " 23/66 ")
	term.tmux("resize-window", "-x", "60", "-y", "20")
	term.shows("═ [2] diagram ══════════════════════════════════════════════\n", " 23/66 ")
	term.tmux("resize-window", "-x", "200", "-y", "60")
	term.shows("─ [1] inbox", "═ [2] diagram", "─ [5] history", "─ [6] verdicts", "─ [7] nodes")
	term.keys("ctrl+c")
	term.shows("ended")
}

// TestStepColours checks that NO_COLOR removes all colours but no information, and that the light
// and dark themes differ.
func TestStepColours(t *testing.T) {
	plain := onTmux(t, 80, 24, []string{"NO_COLOR=1"}, "quorumlab step cap-partition --at violation")
	plain.shows("violated: ✗ linearizable")
	if screen := plain.tmux("capture-pane", "-p", "-e"); regexp.MustCompile(`\x1b\[[0-9;]*(3[0-8]|9[0-7])`).MatchString(screen) {
		t.Errorf("with NO_COLOR there are colours:\n%q", screen)
	}
	term := onTmux(t, 80, 24, []string{"COLORTERM=truecolor"}, "quorumlab step cap-partition --at violation")
	term.shows("violated: ✗ linearizable")
	dark := term.tmux("capture-pane", "-p", "-e")
	term.keys(":", "theme light", "enter")
	term.until("light and dark look the same", func() bool {
		light := term.tmux("capture-pane", "-p", "-e")
		return strings.Contains(light, "violated: ✗ linearizable") && strings.Contains(light, "\x1b[") &&
			colours(light) != colours(dark)
	})
}

// colours returns only the colour codes of a screen, in order.
func colours(screen string) string {
	return strings.Join(regexp.MustCompile(`\x1b\[[0-9;]*m`).FindAllString(screen, -1), "")
}

// TestFirstLesson goes from the start to the second lesson using only the hints on the screen: it
// makes a prediction, reaches a violation and prevents it. At four seconds for each key, that must
// take less than two minutes.
func TestFirstLesson(t *testing.T) {
	term := onTmux(t, 80, 24, nil, "quorumlab step")
	term.shows("contents", "start here: ")
	keys := 0
	for _, step := range []struct{ hint, key, then string }{
		{"enter choose", "enter", "═ [2] introduction"},
		{"n next", "n", "n1 runs the whole application"},
		{"n next", "n", "For how long do the"},
		{"a predict", "a", "what do you think?"},
		{"what do you think?", "six seconds", "six seconds"},
		{"", "enter", "You said: six seconds. In fact: "},
		{"n next", "n", "n1 crashes"},
		{"n next", "n", "violated: ✗ availability"},
		{"n next", "n", " 14.000s "},
		{"n next", "n", "Why: with one server"},
		{"n next", "n", "Given up: "},
		{"X  Replay without the last fault", "X", "Nothing is violated any more"},
		{"", "n", "Given up: "},
		{"n  Next run", "n", "2/2: three servers run"},
		{"", "G", "Next lesson: "},
		{"q leave", "q", "next: "},
		{"enter choose", "enter", "tiers/"},
	} {
		term.shows(step.hint)
		term.keys(step.key)
		term.shows(step.then)
		keys++
	}
	if keys > 30 {
		t.Errorf("it took %d keys", keys)
	}
	term.keys("ctrl+c")
	term.shows("ended")
}

// TestStepComesBack checks that the command line printed on exit reopens the user's own file on the
// same branch and at the same step.
func TestStepComesBack(t *testing.T) {
	file := filepath.Join(t.TempDir(), "my own.yaml")
	const mine = "{name: mine, protocol: primarybackup, clients: [{name: a, at: n1}], workload: {script: [{at: 1s, client: a, write: x, value: a}]}, timeline: [{at: 2s, crash: n1}]}"
	if err := os.WriteFile(file, []byte(mine), 0o666); err != nil {
		t.Fatal(err)
	}
	term := onTmux(t, 80, 24, nil, "quorumlab step '"+file+"'")
	term.shows("═ [2] introduction")
	term.keys("G", "X")
	term.shows("↳ branch 1")
	status := regexp.MustCompile(` \d+/\d+ +[0-9.]+s  #[0-9a-f]{8}`)
	term.until("no hash", func() bool { return status.MatchString(term.tmux("capture-pane", "-p")) })
	before := status.FindString(term.tmux("capture-pane", "-p"))
	term.keys("q")
	term.shows("ended")
	again := regexp.MustCompile(`quorumlab step .*`).FindString(term.tmux("capture-pane", "-p", "-J"))
	onTmux(t, 80, 24, nil, again).shows("═ [2] ", before)
}
