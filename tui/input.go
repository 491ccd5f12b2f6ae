package tui

import (
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// handleKey passes a key press to the open menu, pop-up text or input prompt if there is one, and
// otherwise runs the action bound to the key.
func (m *Model) handleKey(msg tea.KeyPressMsg) tea.Cmd {
	m.controller.Notice = i18n.Message{} // The user has had a chance to read it.
	switch key := msg.String(); {
	case key == "ctrl+c":
		return m.quit()
	case key != "esc" && m.controller.Activity().Has("stepper.activity.branching"):
		m.queuedKeys = append(m.queuedKeys, msg)
	case m.overlay != nil:
		return m.overlay.HandleKey(m, msg)
	case m.tree() != nil:
		return m.runBinding(key)
	case key == "q" || key == "esc": // A scenario is still being executed.
		return m.leave()
	}
	return nil
}

// handleQueuedKeys handles the keys that were pressed while an intervention was being executed, which another would have cancelled.
func (m *Model) handleQueuedKeys() tea.Cmd {
	var cmds []tea.Cmd
	for len(m.queuedKeys) > 0 && m.controller.Activity().IsZero() {
		key := m.queuedKeys[0]
		m.queuedKeys = m.queuedKeys[1:]
		cmds = append(cmds, m.handleKey(key))
	}
	return tea.Batch(cmds...)
}

// runBinding performs the action that is bound to a key. Any key stops the automatic playback of
// the run, except those that set its speed or choose a panel.
func (m *Model) runBinding(key string) tea.Cmd {
	b := bindingOf(key)
	if b == nil {
		return nil
	}
	m.playing = m.playing && slices.Contains([]string{"play", "slower", "faster", "panels"}, b.name)
	return b.handle(m, key)
}

// quit ends the program.
func (m *Model) quit() tea.Cmd {
	m.closeTree()
	return tea.Quit
}

// leave closes the open lesson and returns to the table of contents of the built-in course. If no
// course is loaded, it quits the program.
func (m *Model) leave() tea.Cmd { return m.confirmDiscard(m.discard) }

// confirmDiscard calls action, but asks first if that would discard the user's requests and faults.
func (m *Model) confirmDiscard(action func() tea.Cmd) tea.Cmd {
	if !m.controller.HasUnsavedWork() {
		return action()
	}
	m.overlay = &menu{title: i18n.New("page.unsaved"), items: []Entry{
		{Text: m.render(i18n.New("page.unsaved.save")), Choose: m.saveWork},
		{Text: m.render(i18n.New("page.unsaved.discard")), Choose: action},
	}}
	return nil
}

// saveWork shows the run that the user has changed, and asks in which format to save it.
func (m *Model) saveWork() tea.Cmd {
	cmd := m.do(stepper.Command{Name: stepper.ShowWork})
	m.overlay = newExportMenu(m)
	return cmd
}

func (m *Model) discard() tea.Cmd {
	if len(m.controller.Lessons) == 0 {
		return m.quit()
	}
	m.closeTree()
	m.showContents()
	return nil
}

// closeTree closes the open scenario, and remembers the shell command that would reopen it at the
// same step.
func (m *Model) closeTree() {
	if m.options.ReopenCommand != nil && m.tree() != nil {
		m.exitText = m.options.ReopenCommand(m.tree())
	}
	m.controller.Close()
}

// move moves forward by n of the things that the screen lists, or backward if n is negative: requests and faults at the
// level of values, and otherwise steps.
func (m *Model) move(n int) tea.Cmd {
	switch {
	case !m.hidesRoutine() || m.isFiltered():
		return m.do(stepper.Command{Name: stepper.Move, Number: n})
	case !m.showsValues():
		return m.do(stepper.Command{Name: stepper.MoveShown, Number: n})
	case n < 0:
		return m.do(stepper.Command{Name: stepper.Previous})
	}
	return m.next()
}

// moveInPanel moves down by n lines in the panel that has the focus. In the space-time diagram,
// each line is one step of the run.
func (m *Model) moveInPanel(n int) tea.Cmd {
	switch m.focus {
	case panelDiagram:
		return m.move(n)
	case panelInbox:
		m.selectedItem = max(0, min(m.selectedItem+n, len(m.visibleInbox())-1))
	default:
		m.scroll[m.focus] = max(0, m.scroll[m.focus]+n)
	}
	return nil
}

// next moves the debugger to the next step that has commentary, a fault or a violation. At the end
// of a run it opens the next run, or the next lesson of the built-in course. If that brings up a
// run's summary or introduction, the focus moves to the diagram panel, which shows these texts.
func (m *Model) next() tea.Cmd {
	wasAtEnd := m.tree().Step() == m.tree().StepCount()
	if summary, suggestions := m.controller.Ending(); m.waitsBeforeLastPage() && !m.controller.Narration().AwaitsPrediction && (suggestions != nil || !summary.IsZero()) {
		m.lastPageOf = m.tree().Branch()
		return nil
	}
	if m.controller.NextLeavesLesson() {
		return m.confirmDiscard(func() tea.Cmd { return m.do(stepper.Command{Name: stepper.Next}) })
	}
	cmd := m.do(stepper.Command{Name: stepper.Next})
	if wasAtEnd || m.showsLastPage() {
		m.focusPanel(panelDiagram)
	}
	return cmd
}

// handleEnter handles the Enter key. While a run's introduction is shown, it moves on to the first
// notable step. If the list of pending events has the focus, it makes the selected event happen.
// Otherwise it opens or closes the panel with the details of the step being viewed.
func (m *Model) handleEnter() tea.Cmd {
	switch {
	case m.showsFirstPage(), m.focus == panelDiagram && m.showsValues():
		return m.next()
	case m.focus == panelInbox:
		return m.applyToSelection(stepper.Deliver)
	case m.focus == panelInspector:
		m.focusPanel(panelDiagram)
	default:
		m.focusPanel(panelInspector)
	}
	return nil
}

// applyToSelection applies command to the pending event that the user has selected, such as a
// message in flight. command is Deliver, Drop, Duplicate or Delay.
func (m *Model) applyToSelection(command stepper.CommandName) tea.Cmd {
	switch item := m.selection(); {
	case item != nil:
		return m.do(stepper.Command{Name: command, Number: item.Index})
	case m.focus != panelInbox:
		m.controller.Notice = i18n.New("terminal.inbox.select-first")
	default:
		m.controller.Notice = i18n.New("terminal.inbox.empty")
	}
	return nil
}

// showNextInbox restricts the list of pending events to those of the next node. After the last node
// it shows the events of all nodes again.
func (m *Model) showNextInbox() {
	m.inboxNode, m.selectedItem = (m.inboxNode+1)%protocols.NodeID(len(m.tree().NodeNames())+1), 0
	m.focusPanel(panelInbox)
}

// nextBaseline shows the panel with the diff of the cluster's state, and cycles to the next choice
// of what the current state is compared with, such as a bookmarked step or another run.
func (m *Model) nextBaseline() tea.Cmd {
	m.focusPanel(panelChanges)
	return m.do(stepper.Command{Name: stepper.NextBaseline})
}

// choiceCount returns the number of possible answers to the multiple-choice question that a lesson
// asks at the step being viewed, or 0 if it asks none there.
func (m *Model) choiceCount() int {
	if n := m.controller.Narration(); n.IsAtStop && len(n.Choices) > 1 {
		return len(n.Choices)
	}
	return 0
}

// handleDigit handles the press of a digit key. While a lesson shows a multiple-choice question, it
// picks the answer with that number, and in the playground of transfers the failure. Otherwise it moves the
// focus to the screen's panel with that number.
func (m *Model) handleDigit(digit string) tea.Cmd {
	number := int(digit[0] - '0')
	if m.choiceCount() > 0 {
		return m.do(stepper.Command{Name: stepper.Predict, Number: number})
	}
	if m.isSimple && m.tree().IsAboutTransfers() {
		return m.do(stepper.Command{Name: stepper.AimFailure, Number: number})
	}
	m.focusPanel(panel(number))
	return nil
}

// newFilterPrompt returns the prompt in which the user edits the search query that selects the
// steps to show.
func newFilterPrompt(m *Model) *prompt {
	current, _ := m.controller.Filter()
	return newPrompt("/", current, func(query string) tea.Cmd {
		if query != "" {
			m.focusPanel(panelDiagram)
		}
		return m.do(stepper.Command{Name: stepper.SetFilter, Text: query})
	})
}

// togglePlayback starts or stops playback, in which the debugger steps through the run
// automatically. If the user is viewing the last step, playback starts over from the beginning.
// The level of values has no steps to play, so there it does what next does.
func (m *Model) togglePlayback() tea.Cmd {
	if m.showsValues() {
		return m.next()
	}
	m.playing = !m.playing
	m.playbackID++
	if m.playing && m.tree().Step() == m.tree().StepCount() {
		return tea.Batch(m.do(stepper.Command{Name: stepper.GoToStep}), m.scheduleTick())
	}
	return m.scheduleTick()
}

// scheduleTick returns the Bubble Tea command that takes the next step of a run's automatic
// playback after a delay. It returns nil if playback has stopped.
func (m *Model) scheduleTick() tea.Cmd {
	if !m.playing {
		return nil
	}
	id := m.playbackID
	return callAfter(time.Second/time.Duration(playbackSpeeds[m.speedIndex]), func() tea.Cmd { return m.playStep(id) })
}

// playStep advances the automatic playback of a run by one step, and schedules the next. It does
// nothing if playback has stopped or restarted since the step was scheduled, in which case id
// differs from m.playbackID.
func (m *Model) playStep(id int) tea.Cmd {
	if !m.playing || id != m.playbackID || m.tree() == nil {
		return nil
	}
	cmd := m.move(1)
	m.playing = !m.controller.StopsPlayback()
	return tea.Batch(cmd, m.scheduleTick())
}
