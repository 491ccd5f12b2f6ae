package command

import (
	"testing"

	"quorumlab/checker/effort"
)

// TestFirstLesson goes from the start to the second lesson using only the hints on the screen: it
// makes a prediction, reaches a violation and prevents it. At four seconds for each key, that must
// take less than two minutes.
func TestFirstLesson(t *testing.T) {
	effort.SkipUnlessWhole(t, "../..")
	term := onTmux(t, 80, 24, nil, "quorumlab step")
	term.shows(`<terminal.contents.title>`, `<terminal.contents.start-here>`)
	keys := 0
	for _, step := range []struct{ hint, key, then string }{
		{`<terminal.hint.menu>`, "enter", `─ <terminal.panel.first-page>`},
		{`n <keys.footer.next>`, "n", "n1 runs the whole application"},
		{`n <keys.footer.next>`, "n", "n1 is about to crash"},
		{`n <keys.footer.reveal>`, "n", `<timeline.answer.revealed>`},
		{`n <keys.footer.next>`, "n", `<playground.verdict.unserved Count=1>`},
		{`n <keys.footer.next>`, "n", "n1 has restarted"},
		{`n <keys.footer.next>`, "n", `<stepper.ending.run-over>`},
		{`X  <stepper.ending.prevent>`, "X", `<stepper.notice.no-longer-violated>`},
		{"", "G", `<check.final-state.quiet>`},
		{`n  <stepper.ending.next-run>`, "n", "2/2: three servers"},
		{"", "G", `<stepper.ending.next-lesson>`},
		{`q <keys.footer.leave>`, "q", `<page.unsaved>`},
		{`2 <page.unsaved.discard>`, "2", `<terminal.contents.next>`},
		{`<terminal.hint.menu>`, "enter", "Weak, eventual and strong consistency"},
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
