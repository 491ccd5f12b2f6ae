package tui

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	tea "charm.land/bubbletea/v2"
	"pgregory.net/rapid"

	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

var update = flag.Bool("update", false, "rewrite the golden screens")

var lab = sync.OnceValues(func() (*scenarios.Lab, error) { return builtin.NewLab() })

// screen drives a Model without a terminal. It runs Bubble Tea commands at once.
type screen struct {
	rapid.TB
	*Model
}

// show opens a run of a built-in scenario on the debugger's screen of the given size.
func show(t rapid.TB, scenario string, run, width, height int) *screen {
	t.Helper()
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	shipped, err := made.LoadBuiltin(scenario)
	if err != nil {
		t.Fatal(err)
	}
	return showScenario(t, shipped, run, width, height)
}

func showScenario(t rapid.TB, scenario *spec.Scenario, run, width, height int) *screen {
	t.Helper()
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	s := &screen{t, NewModel(context.Background(), Options{
		Source: &stepper.Source{Lab: made, Scenario: scenario, Seed: 1}, Run: run, Lang: library.English,
	})}
	s.hashPending = true // No test waits for the hash of a large world.
	s.send(tea.WindowSizeMsg{Width: width, Height: height})
	s.run(s.open())
	if s.isSimple {
		s.press("L")
	}
	return s
}

// send passes a message to the model, and runs all commands that result from it.
func (s *screen) send(msg tea.Msg) {
	s.Helper()
	_, cmd := s.Update(msg)
	s.run(cmd)
}

// run runs a Bubble Tea command, except during playback, whose commands wait for time to pass.
func (s *screen) run(cmd tea.Cmd) {
	s.Helper()
	if cmd == nil || s.playing {
		return
	}
	switch msg := cmd().(type) {
	case nil, tea.QuitMsg:
	case tea.BatchMsg:
		for _, c := range msg {
			s.run(c)
		}
	default:
		s.send(msg)
	}
}

var codes = map[string]rune{
	"enter": tea.KeyEnter, "tab": tea.KeyTab, "esc": tea.KeyEscape, "right": tea.KeyRight, "left": tea.KeyLeft,
	"up": tea.KeyUp, "down": tea.KeyDown, "backspace": tea.KeyBackspace,
	"home": tea.KeyHome, "end": tea.KeyEnd, "pgup": tea.KeyPgUp, "pgdown": tea.KeyPgDown,
}

// press sends keys to the model. The name of a special key sends that key; any other text is typed
// letter by letter.
func (s *screen) press(keys ...string) *screen {
	s.Helper()
	for _, key := range keys {
		switch code, named := codes[key]; {
		case named:
			s.send(tea.KeyPressMsg{Code: code})
		case key == "space":
			s.send(tea.KeyPressMsg{Code: ' ', Text: " "})
		case strings.HasPrefix(key, "ctrl+"):
			s.send(tea.KeyPressMsg{Code: rune(key[5]), Mod: tea.ModCtrl})
		default:
			for _, r := range key {
				s.send(tea.KeyPressMsg{Code: r, Text: string(r)})
			}
		}
	}
	return s
}

// notice returns the controller's notice in the language of the screen.
func (s *screen) notice() string { return s.render(s.controller.Notice) }

// matches returns the steps that pass the filter.
func (s *screen) matches() []int {
	_, steps := s.controller.Filter()
	return steps
}

// showsText is like shows for a text that may be wrapped over several lines or cut off after its first 40 characters.
func (s *screen) showsText(want string) {
	s.Helper()
	withoutSpaces := func(text string) string { return strings.Join(strings.Fields(text), "") }
	if got := s.text(); !strings.Contains(withoutSpaces(got), fmt.Sprintf("%.40s", withoutSpaces(want))) {
		s.Errorf("%q is not on the screen:\n%s", want, got)
	}
}

// nextRun goes to the start of the scenario's next run, or else of its first.
func (s *screen) nextRun() *screen {
	s.Helper()
	s.send(Callback(func() tea.Cmd {
		return s.do(stepper.Command{Name: stepper.ShowRun, Number: (s.tree().RunIndex() + 1) % len(s.tree().Runs())})
	}))
	return s
}

// to goes to a step.
func (s *screen) to(step int) *screen {
	s.tree().GoToStep(step)
	return s
}

// text returns the screen without colours and trailing spaces, and checks that it has the right
// size.
func (s *screen) text() string {
	s.Helper()
	lines := s.Screen()
	if len(lines) != s.height {
		s.Errorf("the screen has %d lines, and there is room for %d", len(lines), s.height)
	}
	for i, line := range lines {
		if w := Columns(line); w != s.width {
			s.Errorf("line %d is %d wide, and the screen %d: %q", i+1, w, s.width, colourCodes.ReplaceAllString(line, ""))
		}
		lines[i] = strings.TrimRight(colourCodes.ReplaceAllString(line, ""), " ")
	}
	return strings.Join(lines, "\n") + "\n"
}

// shows fails the test unless the screen contains the given text.
func (s *screen) shows(want string) {
	s.Helper()
	if got := s.text(); !strings.Contains(got, want) {
		s.Errorf("%q is not on the screen:\n%s", want, got)
	}
}

// hashes matches the hash in the status line. Golden screens omit it, because any change to the
// state of a node would change it.
var hashes = regexp.MustCompile(`#[0-9a-f]{8}`)

// golden compares the screen with a file.
func (s *screen) golden(name string) {
	s.Helper()
	file := filepath.Join("testdata", name+".golden")
	got := hashes.ReplaceAllString(s.text(), "#--------")
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o666); err != nil {
			s.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		s.Fatal(err)
	}
	if got != string(want) {
		s.Errorf("%s differs (go test ./tui -update rewrites it):\n%s", file, got)
	}
}

func TestGoldenScreens(t *testing.T) {
	sizes := map[string][2]int{"80x24": {80, 24}, "120x40": {120, 40}, "60x20": {60, 20}}
	for name, size := range sizes {
		t.Run(name, func(t *testing.T) {
			open := func(scenario string, run int) *screen { return show(t, scenario, run, size[0], size[1]) }
			open("cap-partition", 1).golden("start_" + name)
			open("cap-partition", 1).press("v").golden("violation_" + name)
			open("cap-partition", 1).press("v", "X").golden("prevented_" + name)
			open("zab-leader-crash", 0).press(":go 300", "enter", "1").golden("inbox_" + name)
			open("zab-leader-crash", 0).press(":go 300", "enter", "4").golden("changes_" + name)
			open("cap-partition", 1).press("G", "5").golden("history_" + name)
			open("cap-partition", 1).press("?").golden("help_" + name)
		})
	}
}

// TestEverySizeFits checks that the screen has exactly the size of the terminal, in every panel and
// at every size.
func TestEverySizeFits(t *testing.T) {
	s := show(t, "zab-leader-crash", 0, 200, 60).press(":go 250", "enter")
	for _, size := range [][2]int{{200, 60}, {120, 40}, {119, 35}, {80, 24}, {79, 24}, {80, 23}, {60, 20}, {40, 11}, {20, 8}, {10, 5}, {1, 1}} {
		s.send(tea.WindowSizeMsg{Width: size[0], Height: size[1]})
		for range 6 {
			s.text()
			s.press("tab")
		}
		s.press("?")
		s.text()
		s.press("esc", "p")
		s.text()
		s.press("esc", "+")
		s.text()
		s.press("+")
	}
}
