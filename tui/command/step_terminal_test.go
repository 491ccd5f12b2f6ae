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

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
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
	tmux := exec.Command("tmux", append([]string{"-S", t.socket}, args...)...)
	tmux.Env = append(os.Environ(), "SHELL=/bin/sh") // A service account has no login shell.
	out, err := tmux.CombinedOutput()
	if err != nil {
		t.Fatalf("tmux %q: %v\n%s", args, err, out)
	}
	return string(out)
}

// tmuxNames maps Bubble Tea's names of keys to those of tmux, where they differ.
var tmuxNames = map[string]string{
	"right": "Right", "left": "Left", "up": "Up", "down": "Down", "home": "Home", "end": "End", "pgdown": "PageDown",
	"pgup": "PageUp", "ctrl+r": "C-r", "ctrl+c": "C-c", "space": "Space",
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

// shows waits until the screen matches all patterns, which are those of package rendertest.
func (t *terminal) shows(patterns ...string) {
	t.Helper()
	t.until(fmt.Sprintf("%q is not all on the screen", patterns), func() bool {
		screen := t.tmux("capture-pane", "-p")
		return !slices.ContainsFunc(patterns, func(pattern string) bool { return !rendertest.Says(screen, pattern) })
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

// notLinearizable matches the stepper's verdict on a run with a stale read.
const notLinearizable = `<playground.verdict.stale>`

// refusalPattern returns a pattern for the notice that a command is not possible for the reason with
// the given ID. It covers only the first 70 characters, because the screen truncates a long notice.
func refusalPattern(reasonID string) string {
	notice := render.English(i18n.New("stepper.notice.refused", "Reason", i18n.New(reasonID)))
	return regexp.QuoteMeta(fmt.Sprintf("%.70s", notice))
}

// TestStepOnATerminal presses every key in a real terminal, and checks its effect on the screen.
func TestStepOnATerminal(t *testing.T) {
	term := onTmux(t, 80, 24, nil, "quorumlab step cap-partition --run stale-answer")
	term.shows("The CAP theorem", `─ <terminal.panel.first-page>`, `<playground.verdict.fine>`)
	pressed := map[string]bool{}
	for _, step := range []struct{ keys, want string }{
		{"n", `m <keys.footer.messages>`},
		{"m", `m <keys.footer.level>`},
		{"L", `<stepper.waiting.title>`},
		{"n", " 13/66 "},
		{"N", " 6/66 "},
		{"right", " 7/66 "},
		{"left", " 6/66 "},
		{"j", " 7/66 "},
		{"down", " 8/66 "},
		{"k", " 7/66 "},
		{"up", " 6/66 "},
		{"G", " 66/66 "},
		{"g", " 0/66 "},
		{"end", " 66/66 "},
		{"home", " 0/66 "},
		{"pgdown", " 8/66 "},
		{"pgup", " 0/66 "},
		{"v", notLinearizable},
		{"G v", " 23/66 "},
		{"t", `<terminal.narration>`},
		{"esc", `═ \[2\] <terminal.panel.diagram>`},
		{"X", `<stepper.notice.no-longer-violated>`},
		{"z", " 23/66 "},
		{"ctrl+r", `↳ <stepper.branch.default-name Number=1>`},
		{"b", `▸ 4 <stepper.branch.default-name Number=1>`},
		{"esc z", " 23/66 "},
		{"l", `<stepper.notice.no-lesson-left>`},
		{"M", `<keys.help.mark>`},
		{"a G", " 66/66 "},
		{"' a", " 23/66 "},
		{"B", `\[4\] <stepper.baseline.mark Mark=a>`},
		{"1", `═ \[1\] <terminal.panel.inbox>`},
		{"2", `═ \[2\] <terminal.panel.diagram>`},
		{"3", `═ \[3\] <terminal.panel.inspector>`},
		{"4", `═ \[4\] <terminal.panel.changes>`},
		{"5", `═ \[5\] <terminal.panel.history>`},
		{"6", `═ \[6\] <terminal.panel.verdicts>`},
		{"7", `═ \[7\] <terminal.panel.nodes>`},
		{"tab", `═ \[1\] <terminal.panel.inbox>`},
		{"o", `\[1\] <terminal.panel.node-inbox Node=N1>`},
		{"o o W", refusalPattern("stepper.refusal.planned")},
		{"2 + left", " 22/66 "},
		{"s", "N1 Role: primary"},
		{"esc i", `<terminal.terms.on-screen>`},
		{"esc [", `═ \[2\] <terminal.panel.diagram>`},
		{"+ c", `<terminal.menu.crash>`},
		{"esc r", `<terminal.menu.request-node Request=read V>`},
		{"esc w", `<terminal.menu.request-node Request=write V.A>`},
		{"esc F", refusalPattern("stepper.refusal.no-timer")},
		{"d", `<playground.alone>`},
		{"esc a", `<terminal.menu.request>`},
		{"esc p", `<terminal.sides.question>`},
		{"esc g h", refusalPattern("stepper.refusal.nothing-cut")},
		{"/", "\n/"},
		{"esc :", "\n:"},
		{"esc ]", `═ \[2\] `},
		{"b 3", "N2 asks N1 first"},
		{"e", `<terminal.export.trace>`},
		{"esc e 2", `<terminal.prompt.file>cap-partition-no-answer\.html`},
		{"enter", `<terminal.export.written File=cap-partition-no-answer\.html>`},
		{"?", `<terminal.hint.search>`},
		{"esc D", `<terminal.inbox.select-first>`},
		{"1 x", refusalPattern("stepper.refusal.operation-no-loss")},
		{"enter", `↳ <stepper.branch.default-name Number=2>`},
		{"space", "▶ 5/s"},
		{"space 2", `═ \[2\] <terminal.panel.diagram>`},
	} {
		keys := strings.Fields(step.keys)
		for _, key := range keys {
			pressed[key] = true
			term.keys(key)
			if key == "esc" { // A letter that follows esc at once would be read as alt and that letter.
				term.shows("═ ", `\? <keys.footer.keys>`)
			}
		}
		term.shows(step.want)
	}
	term.keys("q")
	term.shows(`<page.unsaved>`)
	term.keys("2")
	if _, err := os.Stat("../../scenarios/course"); err == nil { // Without that product there are no contents to return to.
		term.shows(`<terminal.contents.title>`, `▸ +<terminal.contents.minutes Minutes=4>  The CAP theorem`) // The lesson has no tick, because the end of its last run was not seen.
		term.keys("q")
	}
	term.shows("ended", "quorumlab step cap-partition --seed 1 --run no-answer --branch ")
	pressed["q"], pressed["ctrl+c"] = true, true // ctrl+c is pressed below
	for _, key := range tui.Keys() {
		if !pressed[key] {
			t.Errorf("nobody pressed %q", key)
		}
	}
}

// TestExperimentOnATerminal takes the student's path with the keys that the screen names, and then opens the saved
// experiment and the printed link.
func TestExperimentOnATerminal(t *testing.T) {
	const lostBesideKept, staleBesideRefused = `<playground.answer.lost> +<playground.answer.answered>`, `<playground.answer.stale Value=old> +<playground.answer.refused>`
	term := onTmux(t, 80, 24, nil, "quorumlab step playground; echo closed; read -r line; quorumlab step experiment.yaml")
	term.shows(`<playground.hint.cut>`, `p <keys.footer.partition>  w <keys.footer.write>  r <keys.footer.read>`)
	for _, step := range []struct{ keys, want string }{
		{"p", `<terminal.sides.question> 1–5`},
		{"4 5 enter", `<playground.hint.write Node=n1>`},
		{"w 1", `<playground.hint.read Node=n5>`},
		{"r 5", staleBesideRefused},
		{"w 5", `<playground.hint.heal>`},
		{"h", lostBesideKept},
		{"left", `▸ +20 s`},
		{"q", `<page.unsaved>`},
		{"1 1 enter", `<terminal.export.saved File=experiment\.yaml>`},
		{"q", "closed"},
		{"enter", `▸ +20 s`},
		{"right", `▸ +25 s`},
		{"d 2 1", `Asynchronous backups \(AP\).*Asynchronous backups \(AP\)`},
		{"z", lostBesideKept},
		{"ctrl+c", "ended"},
	} {
		term.keys(strings.Fields(step.keys)...)
		term.shows(step.want)
	}
	again := regexp.MustCompile(`quorumlab step .*`).FindAllString(term.tmux("capture-pane", "-p", "-J"), -1)
	onTmux(t, 80, 24, nil, again[len(again)-1]).shows(lostBesideKept, staleBesideRefused)
}

// TestStepResizes checks that a terminal shows one panel when it becomes small, and all panels
// again when it becomes large.
func TestStepResizes(t *testing.T) {
	term := onTmux(t, 200, 60, nil, "quorumlab step cap-partition --at violation")
	term.shows(notLinearizable)
	term.keys("L")
	term.shows(`─ \[1\] <terminal.panel.inbox>`, `═ \[2\] <terminal.panel.diagram>`, `─ \[5\] <terminal.panel.history>`, `─ \[6\] <terminal.panel.verdicts>`, `─ \[7\] <terminal.panel.nodes>`, " 23/66 ")
	term.tmux("resize-window", "-x", "60", "-y", "20")
	term.shows(`═ \[2\] <terminal.panel.diagram> ═+$`, `^═.{59}$`, " 23/66 ")
	term.tmux("resize-window", "-x", "200", "-y", "60")
	term.shows(`─ \[1\] <terminal.panel.inbox>`, `═ \[2\] <terminal.panel.diagram>`, `─ \[5\] <terminal.panel.history>`, `─ \[6\] <terminal.panel.verdicts>`, `─ \[7\] <terminal.panel.nodes>`)
	term.keys("ctrl+c")
	term.shows("ended")
}

// TestStepColours checks that NO_COLOR removes all colours but no information, and that the light
// and dark themes differ.
func TestStepColours(t *testing.T) {
	plain := onTmux(t, 80, 24, []string{"NO_COLOR=1"}, "quorumlab step cap-partition --at violation")
	plain.shows(notLinearizable)
	if screen := plain.tmux("capture-pane", "-p", "-e"); regexp.MustCompile(`\x1b\[[0-9;]*(3[0-8]|9[0-7])`).MatchString(screen) {
		t.Errorf("with NO_COLOR there are colours:\n%q", screen)
	}
	term := onTmux(t, 80, 24, []string{"COLORTERM=truecolor"}, "quorumlab step cap-partition --at violation")
	term.shows(notLinearizable)
	dark := term.tmux("capture-pane", "-p", "-e")
	term.keys(":", "theme light", "enter")
	term.until("light and dark look the same", func() bool {
		light := term.tmux("capture-pane", "-p", "-e")
		return rendertest.Says(light, notLinearizable) && strings.Contains(light, "\x1b[") &&
			colours(light) != colours(dark)
	})
}

// colours returns only the colour codes of a screen, in order.
func colours(screen string) string {
	return strings.Join(regexp.MustCompile(`\x1b\[[0-9;]*m`).FindAllString(screen, -1), "")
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
	term.shows(`═ \[2\] <terminal.panel.first-page>`)
	term.keys("G", "X")
	term.shows(`↳ <stepper.branch.default-name Number=1>`)
	status := regexp.MustCompile(` \d+/\d+ +[0-9.]+s  #[0-9a-f]{8}`)
	term.until("no hash", func() bool { return status.MatchString(term.tmux("capture-pane", "-p")) })
	before := status.FindString(term.tmux("capture-pane", "-p"))
	term.keys("q", "2")
	term.shows("ended")
	again := regexp.MustCompile(`quorumlab step .*`).FindString(term.tmux("capture-pane", "-p", "-J"))
	onTmux(t, 80, 24, nil, again).shows(`═ \[2\] `, regexp.QuoteMeta(before))
}
