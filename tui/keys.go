package tui

import (
	"fmt"
	"slices"
	"strings"
)

// act is what a key does.
type act int

const (
	actNone act = iota
	actNext
	actLast
	actForward
	actBack
	actDown
	actUp
	actStart
	actEnd
	actPageDown
	actPageUp
	actPlay
	actEnter
	actDrop
	actDuplicate
	actDelay
	actCrash
	actRestart
	actPartition
	actHeal
	actNextViolation
	actLastViolation
	actSlower
	actFaster
	actNextPanel
	actPanel
	actZoom
	actTerms
	actMark
	actJump
	actFilter
	actCommand
	actUndo
	actRedo
	actExport
	actHelp
	actLeave
	actQuit
	actPredict
	actTell
	actState
	actBranches
	actRuns
	actPrevent
	actNode
	actDiff
	actCancel
)

// binding is one entry of the keyMap: keys with the same action.
type binding struct {
	act  act
	keys []string // as Bubble Tea names them; the first is shown in the footer
	show string   // how the keys are written for people
	help string   // what they do, for the table
	foot string   // a word or two for the footer
	area string   // the heading under which the table has them
}

// keyMap is the one list of keys: it defines what they do, the footer, the help
// and the table in the manual.
var keyMap = []binding{
	{actNext, []string{"n"}, "n", "the next narration, question, fault or violation; at the end, the next run or lesson", "next", "move"},
	{actLast, []string{"N"}, "N", "the previous narration, question, fault or violation", "back", "move"},
	{actForward, []string{"l", "right"}, "l →", "one step forward", "step", "move"},
	{actBack, []string{"h", "left"}, "h ←", "one step back", "", "move"},
	{actDown, []string{"j", "down"}, "j ↓", "down in the panel; one step forward in the diagram", "", "move"},
	{actUp, []string{"k", "up"}, "k ↑", "up in the panel; one step back in the diagram", "", "move"},
	{actStart, []string{"g", "home"}, "g", "to the start", "", "move"},
	{actEnd, []string{"G", "end"}, "G", "to the end (:40 goes to step 40)", "end", "move"},
	{actPageDown, []string{"ctrl+d", "pgdown"}, "ctrl+d", "half a screen forward", "", "move"},
	{actPageUp, []string{"ctrl+u", "pgup"}, "ctrl+u", "half a screen back", "", "move"},
	{actPlay, []string{"space"}, "space", "play or pause; playing stops at questions and violations", "play", "move"},
	{actSlower, []string{"["}, "[", "play slower", "", "move"},
	{actFaster, []string{"]"}, "]", "play faster", "", "move"},
	{actNextViolation, []string{"v"}, "v", "to the next violation, with its reason", "violation", "move"},
	{actLastViolation, []string{"V"}, "V", "to the previous violation", "", "move"},
	{actEnter, []string{"enter"}, "enter", "inbox: let the event happen now; elsewhere: inspect the step", "now", "intervene"},
	{actDrop, []string{"x"}, "x", "inbox: drop the message, or prevent a planned fault", "drop", "intervene"},
	{actDuplicate, []string{"D"}, "D", "inbox: deliver the message twice", "", "intervene"},
	{actDelay, []string{"w"}, "w", "inbox: delay the event by 0.5 s", "delay", "intervene"},
	{actPrevent, []string{"X"}, "X", "prevent the last planned fault before this step", "prevent it", "intervene"},
	{actCrash, []string{"c"}, "c", "crash a node", "crash", "intervene"},
	{actRestart, []string{"r"}, "r", "restart a node", "", "intervene"},
	{actPartition, []string{"P"}, "P", "partition the nodes into groups, or in a common shape", "cut", "intervene"},
	{actHeal, []string{"H"}, "H", "heal all partitions", "", "intervene"},
	{actUndo, []string{"z"}, "z", "undo your last intervention (the branch stays)", "undo", "intervene"},
	{actRedo, []string{"ctrl+r"}, "ctrl+r", "redo", "", "intervene"},
	{actNextPanel, []string{"tab"}, "tab", "the next panel", "panel", "view"},
	{actPanel, []string{"1", "2", "3", "4", "5", "6", "7"}, "1–7", "panels: inbox, diagram, inspector, difference, history, verdicts, nodes", "", "view"},
	{actZoom, []string{"+"}, "+", "maximize the panel, or restore it", "", "view"},
	{actNode, []string{"o"}, "o", "show the inbox of one node at a time, or of all", "", "view"},
	{actDiff, []string{"d"}, "d", "compare with the previous step, a mark or another branch", "", "view"},
	{actBranches, []string{"b"}, "b", "the list of branches", "branches", "view"},
	{actRuns, []string{"R"}, "R", "the next run of the scenario", "", "view"},
	{actPredict, []string{"a"}, "a", "answer the question: predict, then see what happens", "predict", "view"},
	{actTell, []string{"t"}, "t", "read the full narration or reason", "", "view"},
	{actState, []string{"s"}, "s", "the whole state of every node", "whole state", "view"},
	{actTerms, []string{"i"}, "i", "explain the terms and signs on the screen; type to find others", "terms", "view"},
	{actMark, []string{"m"}, "m", "mark this place with a letter", "", "view"},
	{actJump, []string{"'"}, "'", "jump to a mark", "", "view"},
	{actFilter, []string{"/"}, "/", "show only steps with node:N type:T key:K words", "filter", "view"},
	{actCommand, []string{":"}, ":", "a command; :help lists them", "", "view"},
	{actExport, []string{"e"}, "e", "export a trace, a page or a diagram", "export", "view"},
	{actCancel, []string{"esc"}, "esc", "cancel the work in progress, or clear the filter", "", "view"},
	{actHelp, []string{"?"}, "?", "all keys; type to filter them, enter presses one", "keys", "view"},
	{actLeave, []string{"q"}, "q", "leave the lesson; from the contents, quit", "leave", "view"},
	{actQuit, []string{"ctrl+c"}, "ctrl+c", "quit from anywhere", "", "view"},
}

// actOf returns what a key does.
func actOf(key string) act {
	for _, b := range keyMap {
		for _, k := range b.keys {
			if k == key {
				return b.act
			}
		}
	}
	return actNone
}

// bindingOf returns the keys for an action.
func bindingOf(a act) binding {
	return keyMap[slices.IndexFunc(keyMap, func(b binding) bool { return b.act == a })]
}

// footers lists which keys the footer shows: those that matter in the inbox (true), and
// elsewhere. Help and quit come last.
var footers = map[bool][]act{
	true:  {actEnter, actDrop, actDelay, actForward, actCrash, actPartition, actUndo, actNextPanel},
	false: {actNext, actLast, actForward, actTerms, actPrevent, actPartition, actCrash, actNextViolation, actBranches, actNextPanel},
}

// Keys returns all keys, as Bubble Tea names them.
func Keys() []string {
	var all []string
	for _, b := range keyMap {
		all = append(all, b.keys...)
	}
	return all
}

// KeyTable returns the table of all keys, a line each, with a margin.
func KeyTable(margin string) string {
	var table strings.Builder
	for _, b := range keyMap {
		fmt.Fprintf(&table, "%s%-8s %s\n", margin, b.show, b.help)
	}
	return table.String()
}
