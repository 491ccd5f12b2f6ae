package tui

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/timeline"
	"quorumlab/sim/trace"
)

// press handles a key.
func (m *Model) press(msg tea.KeyPressMsg) tea.Cmd {
	key := msg.String()
	if key == "ctrl+c" {
		return m.quit()
	}
	m.message = "" // what was said has been read
	if m.overlay != nil {
		return m.overlay.press(m, msg)
	}
	if m.t == nil {
		if actOf(key) == actLeave {
			return m.quit()
		}
		return nil
	}
	return m.acting(actOf(key), key)
}

// acting carries out a key.
func (m *Model) acting(a act, key string) tea.Cmd {
	if a == actPanel {
		m.attend(panel(key[0] - '0'))
		return nil
	}
	if cmd, done := m.walk(a); done {
		return cmd
	}
	if cmd, done := m.acts(a); done {
		return cmd
	}
	return m.looks(a)
}

func (m *Model) quit() tea.Cmd {
	m.remember()
	return tea.Quit
}

// walk handles the keys that move.
func (m *Model) walk(a act) (cmd tea.Cmd, done bool) {
	half := max(1, m.layout.body/2)
	switch a {
	case actNext:
		cmd = m.next()
	case actLast:
		m.t.Go(lastOf(m.t.Line().Moments(), m.t.Step()))
	case actForward:
		m.Move(1)
	case actBack:
		m.Move(-1)
	case actPageDown:
		m.Move(half)
	case actPageUp:
		m.Move(-half)
	case actDown:
		m.down(1)
	case actUp:
		m.down(-1)
	case actStart:
		m.t.Go(0)
	case actEnd:
		m.t.Go(m.t.Last())
	case actNextViolation, actLastViolation:
		m.violation(a == actNextViolation)
	case actPlay:
		return m.play(), true
	case actFaster:
		m.speed = min(m.speed+1, len(speeds)-1)
	case actSlower:
		m.speed = max(m.speed-1, 0)
	default:
		return nil, false
	}
	if a != actFaster && a != actSlower {
		m.playing = false
	}
	m.finish()
	return cmd, true
}

// down moves within the panel that has the focus.
func (m *Model) down(by int) {
	switch m.focus {
	case panelDiagram:
		m.Move(by)
	case panelInbox:
		m.selected = max(0, min(m.selected+by, len(m.inbox())-1))
	default:
		m.scroll[m.focus] = max(0, m.scroll[m.focus]+by)
	}
}

func (m *Model) violation(forward bool) {
	violations := m.t.Violations()
	v, ok := timeline.NextViolation(violations, m.t.Step(), forward)
	switch {
	case m.t.Line().Result() == nil:
		m.message = "the run is still being judged"
	case ok:
		m.t.Go(v.First)
	case len(violations) == 0:
		m.message = "nothing is violated in this run"
	default:
		m.message = "no violation in that direction; v goes forward, V back"
	}
}

// play begins to play, or stops.
func (m *Model) play() tea.Cmd {
	m.playing = !m.playing
	m.plays++
	if !m.playing {
		return nil
	}
	if m.t.Step() == m.t.Last() {
		m.t.Go(0)
	}
	return m.tickLater()
}

func (m *Model) tickLater() tea.Cmd {
	plays := m.plays
	return tea.Tick(time.Second/time.Duration(speeds[m.speed]), func(time.Time) tea.Msg { return tickMsg{plays} })
}

// tick plays a step. It stops at the end, at a violation, and at a question that
// is not answered yet.
func (m *Model) tick(msg tickMsg) tea.Cmd {
	if !m.playing || msg.plays != m.plays {
		return nil
	}
	m.Move(1)
	if m.playing = m.t.Step() < m.t.Last() && m.reason() == nil && !m.asks(); m.playing {
		return m.tickLater()
	}
	return nil
}

// asks reports whether an unanswered question first appears here.
func (m *Model) asks() bool {
	cue, told := m.t.Line().CueAt(m.t.Step())
	_, answered := m.quiz.Predicted(m.t.Line(), cue)
	return told && cue.Step == m.t.Step() && cue.Answer != "" && !answered
}

// acts handles the keys that create a branch or undo one.
func (m *Model) acts(a act) (cmd tea.Cmd, done bool) {
	verbs := map[act]timeline.Verb{
		actEnter: timeline.Deliver, actDrop: timeline.Drop, actDuplicate: timeline.Duplicate, actDelay: timeline.Delay,
	}
	verb, isVerb := verbs[a]
	m.playing = m.playing && a == actNone
	switch {
	case isVerb && m.focus == panelInbox:
		return m.withItem(verb), true
	case a == actDrop || a == actDuplicate || a == actDelay:
		m.message = "choose an item in the inbox first (1)"
		return nil, true
	case a == actCrash:
		m.overlay = newNodeChooser(m, "crash", m.t.Crash)
	case a == actRestart:
		m.overlay = newNodeChooser(m, "restart", m.t.Restart)
	case a == actPartition:
		m.overlay = newPartitionChooser(m)
	case a == actHeal:
		intervention, why := m.t.Heal()
		return m.do(intervention, why), true
	case a == actPrevent:
		return m.prevent(), true
	case a == actUndo || a == actRedo:
		return m.undo(a == actUndo), true
	default:
		return nil, false
	}
	return nil, true
}

func (m *Model) undo(back bool) tea.Cmd {
	move := m.t.Redo
	if back {
		move = m.t.Undo
	}
	if !move() {
		m.message = "there is nothing to undo or redo"
	}
	return m.search()
}

// withItem does something with the item that is selected.
func (m *Model) withItem(verb timeline.Verb) tea.Cmd {
	items := m.inbox()
	if m.selected >= len(items) {
		m.message = "no events are pending"
		return nil
	}
	return m.do(items[m.selected].Intervention(verb))
}

// prevent cancels the last planned fault before the current step.
func (m *Model) prevent() tea.Cmd {
	if p, intervention, fault := m.t.Line().Prevent(m.t.Step()); fault > 0 {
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
	return m.execute(m.t.At(), intervention)
}

// execute makes a branch in the background.
func (m *Model) execute(p timeline.Position, intervention trace.Intervention) tea.Cmd {
	m.playing = false
	draft := m.t.Draft(p, intervention)
	ctx, generation := m.begin("executing the branch")
	return func() tea.Msg {
		line, err := draft.Execute(ctx)
		return draftedMsg{generation, line, err}
	}
}
