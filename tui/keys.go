package tui

import (
	"fmt"
	"math"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// binding associates one or more keys with an action. The footer, the help screen and the table of
// keys are generated from the list of bindings.
type binding struct {
	// keys holds Bubble Tea's names of the keys, separated by spaces. The footer shows the first.
	keys string
	// name is part of the message IDs for the binding: "keys.help." + name is its description, and
	// "keys.footer." + name is the word for it in the footer, if it appears there.
	name   string
	handle keyHandler
}

// keyHandler reacts to a key press. It receives the key under the name that Bubble Tea gives it,
// such as "pgdown".
type keyHandler func(m *Model, key string) tea.Cmd

// sendCommand returns a key handler that executes the given debugger command, such as Undo. The
// command must take no arguments.
func sendCommand(name stepper.CommandName) keyHandler {
	return func(m *Model, _ string) tea.Cmd { return m.do(stepper.Command{Name: name}) }
}

// runCmd returns a key handler that calls f and runs the Bubble Tea command that f returns.
func runCmd(f func(*Model) tea.Cmd) keyHandler {
	return func(m *Model, _ string) tea.Cmd { return f(m) }
}

// changeScreen returns a key handler that calls f. It is for keys that change only the display, and
// so need no Bubble Tea command.
func changeScreen(f func(*Model)) keyHandler {
	return func(m *Model, _ string) tea.Cmd { f(m); return nil }
}

// openOverlay returns a key handler that opens the menu, text or prompt that newOverlay creates.
func openOverlay[O Overlay](newOverlay func(*Model) O) keyHandler {
	return changeScreen(func(m *Model) { m.overlay = newOverlay(m) })
}

// sendRequest returns a key handler that asks for the node that gets the request with the given index in stepper.Tree.RequestMenu.
func sendRequest(index int) keyHandler {
	return changeScreen(func(m *Model) { m.askForRequest(m.tree().RequestMenu()[index]) })
}

// movementKeys returns the key bindings that move through the steps of a run.
func movementKeys() []binding {
	goTo := func(step int) keyHandler {
		return runCmd(func(m *Model) tea.Cmd { return m.do(stepper.Command{Name: stepper.GoToStep, Number: step}) })
	}
	return []binding{
		{"n", "next", runCmd((*Model).next)},
		{"N", "previous", sendCommand(stepper.Previous)},
		{"right", "forward", runCmd(func(m *Model) tea.Cmd { return m.move(1) })},
		{"left", "back", runCmd(func(m *Model) tea.Cmd { return m.move(-1) })},
		{"j down", "down", runCmd(func(m *Model) tea.Cmd { return m.moveInPanel(1) })},
		{"k up", "up", runCmd(func(m *Model) tea.Cmd { return m.moveInPanel(-1) })},
		{"g home", "start", goTo(0)},
		{"G end", "end", goTo(math.MaxInt)},
		{"pgdown", "page-forward", runCmd(func(m *Model) tea.Cmd { return m.move(m.height / 3) })},
		{"pgup", "page-back", runCmd(func(m *Model) tea.Cmd { return m.move(-m.height / 3) })},
		{"space", "play", runCmd((*Model).togglePlayback)},
		{"[", "slower", changeScreen(func(m *Model) { m.speedIndex = max(m.speedIndex-1, 0) })},
		{"]", "faster", changeScreen(func(m *Model) { m.speedIndex = min(m.speedIndex+1, len(playbackSpeeds)-1) })},
		{"v", "next-violation", sendCommand(stepper.NextViolation)},
	}
}

// interventionKeys returns the key bindings with which the user changes a run, for example by
// crashing a node or dropping a message.
func interventionKeys() []binding {
	return []binding{
		{"w", "write", sendRequest(0)},
		{"r", "read", sendRequest(1)},
		{"a", "request", openOverlay(newRequestMenu)},
		{"p", "partition", changeScreen((*Model).askForSides)},
		{"h", "heal", runCmd((*Model).heal)},
		{"c", "crash", changeScreen(func(m *Model) { m.askForNode(i18n.New("terminal.menu.crash"), stepper.Command{Name: stepper.Crash}) })},
		{"d", "settings", changeScreen((*Model).openSettingsMenu)},
		{"X", "prevent", sendCommand(stepper.PreventFault)},
		{"F", "fire", changeScreen((*Model).openTimerMenu)},
		{"enter", "deliver", runCmd((*Model).handleEnter)},
		{"x", "drop", runCmd(func(m *Model) tea.Cmd { return m.applyToSelection(stepper.Drop) })},
		{"D", "duplicate", runCmd(func(m *Model) tea.Cmd { return m.applyToSelection(stepper.Duplicate) })},
		{"W", "delay", runCmd(func(m *Model) tea.Cmd { return m.applyToSelection(stepper.Delay) })},
		{"z", "undo", sendCommand(stepper.Undo)},
		{"ctrl+r", "redo", sendCommand(stepper.Redo)},
		{"l", "return", sendCommand(stepper.ReturnToLesson)},
	}
}

// keyOfCommand maps a debugger command to its keyboard key, for the commands that the screen
// suggests together with the key to press.
var keyOfCommand = map[stepper.CommandName]string{
	stepper.Deliver: "enter", stepper.Drop: "x", stepper.Duplicate: "D", stepper.Delay: "W",
	stepper.PreventFault: "X", stepper.Crash: "c", stepper.CutLinks: "p", stepper.Next: "n",
}

// viewKeys returns the key bindings that change what the screen shows, and not the run itself.
func viewKeys() []binding {
	return []binding{
		{"m", "level", changeScreen((*Model).switchLevel)},
		{"tab", "next-panel", changeScreen(func(m *Model) { m.focusPanel(m.focus%panelNodes + 1) })},
		{"1 2 3 4 5 6 7", "panels", (*Model).handleDigit},
		{"L", "simple", changeScreen(func(m *Model) { m.isSimple = !m.isSimple })},
		{"+", "maximize", changeScreen(func(m *Model) { m.maximized = !m.maximized })},
		{"o", "inbox-node", changeScreen((*Model).showNextInbox)},
		{"B", "baseline", runCmd((*Model).nextBaseline)},
		{"b", "branches", openOverlay(newBranchMenu)},
		{"t", "narration", openOverlay(newNarrationViewer)},
		{"s", "state", openOverlay(newStateViewer)},
		{"i", "terms", openOverlay(newTermsMenu)},
		{"M", "mark", openOverlay(func(m *Model) *textViewer { return newMarkViewer(m, i18n.New("keys.help.mark"), stepper.SetMark) })},
		{"'", "jump", openOverlay(func(m *Model) *textViewer { return newMarkViewer(m, i18n.New("keys.help.jump"), stepper.JumpToMark) })},
		{"/", "filter", openOverlay(newFilterPrompt)},
		{":", "command", openOverlay(func(m *Model) *prompt { return newPrompt(":", "", m.runCommandLine) })},
		{"e", "export", openOverlay(newExportMenu)},
		{"esc", "cancel", sendCommand(stepper.Cancel)},
		{"?", "keys", openOverlay(newHelpMenu)},
		{"q", "leave", runCmd((*Model).leave)},
		{"ctrl+c", "quit", runCmd((*Model).quit)},
	}
}

// bindings returns all key bindings of the terminal debugger.
func bindings() []binding { return slices.Concat(movementKeys(), interventionKeys(), viewKeys()) }

// bindingOf returns what pressing the named key does in the debugger, or nil if it does nothing.
func bindingOf(key string) *binding {
	for _, b := range bindings() {
		if slices.Contains(strings.Fields(b.keys), key) {
			return &b
		}
	}
	return nil
}

// help returns the help text that tells the user what the keys of this key binding do.
func (b *binding) help() i18n.Message { return i18n.New("keys.help." + b.name) }

// formatKeys returns the binding's keys in the short form that the help shows, such as "j ↓".
func (b *binding) formatKeys() string { return keyAbbreviations.Replace(b.keys) }

// keyAbbreviations shortens a list of key names for the help screen. It uses arrows, and omits
// alternative keys such as "home".
var keyAbbreviations = strings.NewReplacer("pgdown", "PgDn", "pgup", "PgUp", " home", "", " end", "", "right", "→", "left", "←", "down", "↓", "up", "↑", " 2 3 4 5 6 ", "–")

// Keys returns Bubble Tea's names of all keyboard keys that the terminal debugger uses.
func Keys() (keys []string) {
	for _, b := range bindings() {
		keys = append(keys, strings.Fields(b.keys)...)
	}
	return keys
}

// KeyTable returns a table, in English, of the terminal debugger's keyboard keys and what they do.
// Each line begins with indent.
func KeyTable(indent string) string {
	var table strings.Builder
	for _, b := range bindings() {
		fmt.Fprintf(&table, "%s%-8s %s\n", indent, b.formatKeys(), render.English(b.help()))
	}
	return table.String()
}
