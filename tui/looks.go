package tui

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/timeline"
)

// looks handles the keys that change the view.
func (m *Model) looks(a act) tea.Cmd {
	switch a {
	case actEnter:
		m.attend(panelInspector)
	case actNextPanel:
		m.attend(m.focus%panelNodes + 1)
	case actZoom:
		m.zoomed = !m.zoomed
		m.divide()
	case actNode:
		m.node = (m.node + 1) % (len(m.t.World().Nodes) + 1)
		m.selected = 0
		m.attend(panelInbox)
	case actDiff:
		m.nextBase()
		m.attend(panelDifference)
	case actBranches:
		m.overlay = newBranchChooser(m)
	case actRuns:
		return m.showRun((slices.Index(m.t.Runs(), m.t.Origin().Line) + 1) % len(m.t.Runs()))
	case actPredict:
		return m.predict()
	case actTell:
		m.overlay = &reader{title: "narration", text: m.told()}
	case actState:
		m.overlay = &reader{title: "the whole state", text: m.wholeState()}
	case actMark:
		m.overlay = &letter{title: "mark this place with a letter", then: func(m *Model, name string) tea.Cmd {
			m.t.Mark(name)
			m.message = "marked: " + name
			return nil
		}}
	case actJump:
		m.overlay = &letter{title: "jump to a mark", then: (*Model).jump}
	case actFilter:
		return m.ask("/", m.filter, func(m *Model, text string) tea.Cmd { return m.setFilter(text) })
	case actCommand:
		return m.ask(":", "", (*Model).command)
	case actExport:
		m.overlay = newExportChooser(m)
	case actCancel:
		return m.cancel()
	case actHelp:
		m.overlay = newHelp(m)
	case actTerms:
		m.overlay = newTerms(m)
	case actLeave:
		return m.leave()
	case actQuit:
		return m.quit()
	}
	return nil
}

// cancel ends what is in progress or, if nothing is, the filter.
func (m *Model) cancel() tea.Cmd {
	m.playing = false
	if m.work.what != "" {
		m.stop()
		m.message = "stopped"
		return nil
	}
	m.message = ""
	return m.setFilter("")
}

func (m *Model) jump(name string) tea.Cmd {
	if !m.t.Jump(name) {
		m.message = "there is no mark " + name
		return nil
	}
	return m.search()
}

// showRun goes to a run of the scenario.
func (m *Model) showRun(run int) tea.Cmd {
	if l := m.t.Runs()[run]; l != nil {
		m.t.Adopt(l)
		return m.search()
	}
	t := m.t
	ctx, generation := m.begin("executing " + t.Scenario.Runs[run].Name)
	return func() tea.Msg {
		line, err := t.DraftRun(ctx, run)
		return draftedMsg{generation, line, err}
	}
}

// setFilter shows only steps that a query finds; "" shows all.
func (m *Model) setFilter(text string) tea.Cmd {
	m.filter = strings.TrimSpace(text)
	if m.filter != "" {
		m.attend(panelDiagram)
	}
	return m.search()
}

// search looks for the steps of the filter, if there is one.
func (m *Model) search() tea.Cmd {
	m.found = nil // it was of another line
	switch {
	case m.filter == "" || m.t == nil:
		return nil
	}
	search := m.t.Search(m.filter)
	ctx, generation := m.begin("searching " + m.filter)
	return func() tea.Msg {
		steps, err := search.Run(ctx)
		return foundMsg{generation, steps, err}
	}
}

// takeFound records a search's results, and goes to the next match.
func (m *Model) takeFound(steps []int) {
	m.found = steps
	if len(m.found) == 0 {
		m.message = "no step matches; esc shows all steps"
	} else if step := m.t.Step(); !slices.Contains(m.found, step) {
		m.t.Go(nextOf(m.found, step, m.found[len(m.found)-1]))
	}
}

// predict asks for a prediction, if a question is shown here.
func (m *Model) predict() tea.Cmd {
	cue, ok := m.t.Line().CueAt(m.t.Step())
	if !ok || cue.Answer == "" {
		m.message = "there is no question here"
		return nil
	}
	line := m.t.Line()
	return m.ask("what do you think? ", "", func(m *Model, text string) tea.Cmd {
		m.quiz.Predict(line, cue, text)
		return nil
	})
}

// reason returns the violation at the current step, nil if none.
func (m *Model) reason() *timeline.Property {
	for _, v := range m.t.Violations() {
		if v.First == m.t.Step() {
			return &v
		}
	}
	return nil
}

// told is the full text to be read at the current step.
func (m *Model) told() string {
	text := ""
	for _, v := range m.t.Violations() {
		if v.First == m.t.Step() {
			text += m.say(v.Line()) + "\n\n"
		}
	}
	return text + m.toldHere()
}
