package tui

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// press handles a key.
func (m *Model) press(msg tea.KeyPressMsg) tea.Cmd {
	m.message = "" // what was said has been read
	switch key := msg.String(); {
	case key == "ctrl+c":
		return m.quit()
	case m.overlay != nil:
		return m.overlay.press(m, msg)
	case m.t != nil:
		return m.act(key)
	case key == "q" || key == "esc": // a lesson is being executed
		return m.leave()
	}
	return nil
}

// act carries out a key. Playing goes on only if the key sets its speed or chooses a panel.
func (m *Model) act(key string) tea.Cmd {
	b := bindingOf(key)
	if b == nil {
		return nil
	}
	m.playing = m.playing && (key == "space" || strings.ContainsAny(key, "[]1234567"))
	return b.do(m, key)
}

func (m *Model) quit() tea.Cmd {
	m.remember()
	return tea.Quit
}

// down moves within the panel that has the focus.
func (m *Model) down(by int) {
	switch m.focus {
	case panelDiagram:
		m.move(by)
	case panelInbox:
		m.selected = max(0, min(m.selected+by, len(m.inbox())-1))
	default:
		m.scroll[m.focus] = max(0, m.scroll[m.focus]+by)
	}
}

// violation goes to the next violation (v) or the previous one.
func (m *Model) violation(key string) tea.Cmd {
	var steps []int
	for _, v := range m.t.Violations() {
		steps = append(steps, v.ViolatedAt)
	}
	to := lastOf(steps, m.t.Step())
	if key == "v" {
		to = nextOf(steps, m.t.Step(), 0)
	}
	switch {
	case m.t.Branch().Result() == nil:
		m.message = "the run is still being judged"
	case to > 0:
		m.t.GoToStep(to)
	case steps == nil:
		m.message = "nothing is violated in this run"
	default:
		m.message = "no violation in that direction; v goes forward, V back"
	}
	return nil
}

// play begins to play, or stops.
func (m *Model) play() tea.Cmd {
	m.playing = !m.playing
	m.plays++
	if m.playing && m.t.Step() == m.t.StepCount() {
		m.t.GoToStep(0)
	}
	return m.tickLater()
}

func (m *Model) tickLater() tea.Cmd {
	if !m.playing {
		return nil
	}
	plays := m.plays
	return after(time.Second/time.Duration(speeds[m.speed]), func() tea.Cmd { return m.tick(plays) })
}

// tick plays a step. It stops at the end, at a violation, and at a question that
// is not answered yet.
func (m *Model) tick(plays int) tea.Cmd {
	if !m.playing || plays != m.plays {
		return nil
	}
	m.move(1)
	m.playing = m.t.Step() < m.t.StepCount() && m.reasons() == nil && !m.asks()
	return m.tickLater()
}

// question identifies the question on display, "" if there is none. Runs may ask the same.
func (m *Model) question() string {
	if cue, _ := m.t.Branch().CueAt(m.t.Step()); cue.Answer != "" {
		return m.t.Branch().Run.Name + cue.Text
	}
	return ""
}

// asks reports whether an unanswered question first appears here.
func (m *Model) asks() bool {
	cue, _ := m.t.Branch().CueAt(m.t.Step())
	_, answered := m.predictions[m.question()]
	return cue.Step == m.t.Step() && cue.Answer != "" && !answered
}

// predict asks for a prediction, if a question is shown here.
func (m *Model) predict() {
	if m.question() == "" {
		m.message = "there is no question here"
		return
	}
	m.ask("what do you think? ", "", func(text string) tea.Cmd {
		m.predictions[m.question()] = text
		return nil
	})
}

// verbKeys are the keys of timeline.Verbs.
var verbKeys = []string{"enter", "x", "D", "w"}

// withItem does something with the selected item of the inbox.
func (m *Model) withItem(key string) tea.Cmd {
	switch {
	case key == "enter" && m.opens(): // there is no step to inspect yet
		return m.next()
	case key == "enter" && m.focus == panelInspector:
		m.attend(panelDiagram)
	case key == "enter" && m.focus != panelInbox:
		m.attend(panelInspector)
	case m.focus != panelInbox:
		m.message = "choose an item in the inbox first (1)"
	case len(m.inbox()) <= m.selected:
		m.message = "no events are pending"
	default:
		return m.do(m.inbox()[m.selected].Intervention(stepper.Actions()[slices.Index(verbKeys, key)]))
	}
	return nil
}

// prevent cancels the last planned fault before the current step.
func (m *Model) prevent() tea.Cmd {
	if p, intervention, fault := m.t.Branch().PreventLastFault(m.t.Step()); fault > 0 {
		return m.execute(p, intervention)
	}
	m.message = "no planned fault has struck yet; to prevent one that is still to come, press x on it in the inbox"
	return nil
}

// do does something at the current step or, if it cannot be done, says why.
func (m *Model) do(intervention trace.Intervention, why string) tea.Cmd {
	if why != "" {
		m.message = "not possible: " + why
		return nil
	}
	return m.execute(m.t.Position(), intervention)
}

// execute makes a branch in the background.
func (m *Model) execute(p stepper.Position, intervention trace.Intervention) tea.Cmd {
	return background(m, "executing the branch", m.t.NewBranch(p, intervention).Execute, m.adopt)
}

// showRun goes to a run of the scenario.
func (m *Model) showRun(run int) tea.Cmd {
	t := m.t
	if l := t.Runs()[run]; l != nil {
		t.Enter(l)
		return m.search()
	}
	draft := func(ctx context.Context) (*stepper.Branch, error) { return t.ExecuteRun(ctx, run) }
	return background(m, "executing "+t.Scenario.Runs[run].Name, draft, m.adopt)
}

// adopt goes to a line that was executed.
func (m *Model) adopt(l *stepper.Branch, err error) tea.Cmd {
	if err != nil {
		if m.message = err.Error(); errors.Is(err, stepper.ErrImpossible) {
			m.message = "nothing happens: " + m.message
		}
		return nil
	}
	if m.t.Enter(l); l.Parent != nil {
		m.message = fmt.Sprintf("%s leaves %s after step %d (n next, z undo)", l.Name, l.Parent.Name, l.Fork)
	}
	return tea.Batch(m.judge(l), m.search())
}
