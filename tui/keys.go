package tui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"
)

// binding is one entry in the list of keys, which defines what they do, the footer, the help and
// the table in the manual.
type binding struct {
	keys string // as Bubble Tea names them, with spaces between; the footer shows the first
	help string // what they do, for the table
	foot string // a word or two for the footer
	do   action
}

// action is what a key does.
type action func(m *Model, key string) tea.Cmd

// The action at goes to a step; by moves by a number of steps.
func at(step func(*Model) int) action { return simply(func(m *Model) { m.t.GoToStep(step(m)) }) }
func by(steps int) action             { return simply(func(m *Model) { m.move(steps) }) }

// simply makes an action of a function that starts no command.
func simply(do func(*Model)) action {
	return func(m *Model, _ string) tea.Cmd { do(m); return nil }
}

// does makes an action of a function that may start one.
func does(do func(*Model) tea.Cmd) action { return func(m *Model, _ string) tea.Cmd { return do(m) } }

// opens is the action of showing an overlay.
func opens[O overlay](open func(*Model) O) action {
	return simply(func(m *Model) { m.overlay = open(m) })
}

func moveKeys() []binding {
	return []binding{
		{"n", "the next narration, question, fault or violation; at the end, the next run or lesson", "next", does((*Model).next)},
		{"N", "the previous narration, question, fault or violation", "back", at(func(m *Model) int { return lastOf(m.t.Branch().KeySteps(), m.t.Step()) })},
		{"l right", "one step forward", "step", by(1)},
		{"h left", "one step back", "", by(-1)},
		{"j down", "down in the panel; one step forward in the diagram", "", simply(func(m *Model) { m.down(1) })},
		{"k up", "up in the panel; one step back in the diagram", "", simply(func(m *Model) { m.down(-1) })},
		{"g home", "to the start", "", at(func(*Model) int { return 0 })},
		{"G end", "to the end (:40 goes to step 40)", "", at(func(m *Model) int { return m.t.StepCount() })},
		{"ctrl+d pgdown", "half a screen forward", "", simply(func(m *Model) { m.move(m.layout.body / 2) })},
		{"ctrl+u pgup", "half a screen back", "", simply(func(m *Model) { m.move(-m.layout.body / 2) })},
		{"space", "play or pause; playing stops at questions and violations", "", does((*Model).play)},
		{"[", "play slower", "", simply(func(m *Model) { m.speed = max(m.speed-1, 0) })},
		{"]", "play faster", "", simply(func(m *Model) { m.speed = min(m.speed+1, len(speeds)-1) })},
		{"v", "to the next violation, with its reason", "violation", (*Model).violation},
		{"V", "to the previous violation", "", (*Model).violation},
	}
}

func interveneKeys() []binding {
	return []binding{
		{"enter", "inbox: let the event happen now; elsewhere: inspect the step, or stop inspecting", "now", (*Model).withItem},
		{"x", "inbox: drop the message, or prevent a planned fault", "drop", (*Model).withItem},
		{"D", "inbox: deliver the message twice", "", (*Model).withItem},
		{"w", "inbox: delay the event by 0.5 s", "delay", (*Model).withItem},
		{"X", "prevent the last planned fault before this step", "prevent it", does((*Model).prevent)},
		{"c", "crash a node", "crash", opens(func(m *Model) *chooser { return newNodeChooser(m, "crash", m.t.Crash) })},
		{"r", "restart a node", "", opens(func(m *Model) *chooser { return newNodeChooser(m, "restart", m.t.Restart) })},
		{"P", "partition the nodes into groups, or in a common shape", "cut", opens(newPartitionChooser)},
		{"H", "heal all partitions", "", does(func(m *Model) tea.Cmd { return m.do(m.t.Heal()) })},
		{"z", "undo your last intervention (the branch stays)", "undo", does(func(m *Model) tea.Cmd { return m.moved(m.t.Undo(), nothingToUndo) })},
		{"ctrl+r", "redo", "", does(func(m *Model) tea.Cmd { return m.moved(m.t.Redo(), nothingToUndo) })},
	}
}

const nothingToUndo = "there is nothing to undo or redo"

func viewKeys() []binding {
	return []binding{
		{"tab", "the next panel", "panel", simply(func(m *Model) { m.attend(m.focus%panelNodes + 1) })},
		{"1 2 3 4 5 6 7", "panels: inbox, diagram, inspector, difference, history, verdicts, nodes", "", (*Model).choosePanel},
		{"+", "maximize the panel, or restore it", "", simply(func(m *Model) { m.zoomed = !m.zoomed })},
		{"o", "show the inbox of one node at a time, or of all", "", simply((*Model).nextInbox)},
		{"d", "compare with the previous step, a mark or another branch", "", simply((*Model).nextBase)},
		{"b", "the list of branches", "branches", opens(newBranchChooser)},
		{"R", "the next run of the scenario", "", does(func(m *Model) tea.Cmd { return m.showRun((m.run() + 1) % len(m.t.Runs())) })},
		{"a", "answer the question: predict, then see what happens", "predict", simply((*Model).predict)},
		{"t", "read the full narration or reason", "", opens(func(m *Model) *reader { return &reader{title: "narration", text: m.told()} })},
		{"s", "the whole state of every node", "whole state", opens(func(m *Model) *reader { return &reader{title: "the whole state", text: m.wholeState()} })},
		{"i", "explain the terms and signs on the screen; type to find others", "terms", opens(newTerms)},
		{"m", "mark this place with a letter", "", opens(func(m *Model) *reader { return m.askMark("mark this place with a letter", m.mark) })},
		{"'", "jump to a mark", "", opens(func(m *Model) *reader { return m.askMark("jump to a mark", m.jump) })},
		{"/", "show only steps with node:N type:T key:K words", "", simply(func(m *Model) { m.ask("/", m.filter, m.setFilter) })},
		{":", "a command; :help lists them", "", simply(func(m *Model) { m.ask(":", "", m.command) })},
		{"e", "export a trace, a page or a diagram", "", opens(newExportChooser)},
		{"esc", "cancel the work in progress, or clear the filter", "", does((*Model).cancel)},
		{"?", "all keys; type to filter them, enter presses one", "keys", opens(newHelp)},
		{"q", "leave the lesson; from the contents, quit", "leave", does((*Model).leave)},
		{"ctrl+c", "quit from anywhere", "", does((*Model).quit)},
	}
}

// bindings returns the list of all keys.
func bindings() []binding { return slices.Concat(moveKeys(), interveneKeys(), viewKeys()) }

// bindingOf returns the binding of a key, nil if it has none.
func bindingOf(key string) *binding {
	for _, b := range bindings() {
		if slices.Contains(strings.Fields(b.keys), key) {
			return &b
		}
	}
	return nil
}

// shown writes the keys for people.
func (b *binding) shown() string { return shortKeys.Replace(b.keys) }

var shortKeys = strings.NewReplacer(" pgdown", "", " pgup", "", " home", "", " end", "", "right", "→", "left", "←", "down", "↓", "up", "↑", " 2 3 4 5 6 ", "–")

// Keys returns all keys, as Bubble Tea names them.
func Keys() (all []string) {
	for _, b := range bindings() {
		all = append(all, strings.Fields(b.keys)...)
	}
	return all
}

// KeyTable returns the table of all keys, a line each, with a margin.
func KeyTable(margin string) (table string) {
	for _, b := range bindings() {
		table += fmt.Sprintf("%s%-8s %s\n", margin, b.shown(), b.help)
	}
	return table
}
