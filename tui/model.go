package tui

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/library/glossary"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// Model is the terminal screen of the interactive debugger, in which a user steps through simulated
// runs. It implements Bubble Tea's tea.Model.
type Model struct {
	ctx        context.Context
	options    Options
	controller *stepper.Controller
	theme      theme
	glossary   func() ([]glossary.Term, error)

	width, height int
	layout        layout
	focus         panel // focus is the panel that receives the keys for scrolling and selecting.
	lowerPanel    panel // lowerPanel is the panel below the table of nodes.
	maximized     bool
	scroll        map[panel]int
	overlay       Overlay
	queuedKeys    []tea.KeyPressMsg
	// lastPageOf is the run from whose last narration the user has gone on to its summary.
	lastPageOf *stepper.Branch

	// isSimple is true for the screen on which lessons open: a picture of the nodes, one panel and the
	// narration. It is false for the debugger's screen, which has the table of nodes and more panels.
	isSimple bool

	// lastTree and lastPosition record which runs were open, and which step was shown, at the
	// previous call of Update. When either changes, the focus and the selection are reset.
	lastTree     *stepper.Tree
	lastPosition stepper.Position

	selectedItem int              // the index of the selected pending event, in visibleInbox
	inboxNode    protocols.NodeID // the node whose pending events are listed, or 0 for all nodes

	playing    bool
	speedIndex int // speedIndex is an index into playbackSpeeds.
	playbackID int // playbackID changes whenever playback starts or stops, which invalidates older ticks.

	// hashPending is true while a timer is running that defers hashing the cluster's state for the
	// status line until the user stops stepping.
	hashPending bool
	// shownContents is true once the table of contents of the built-in lessons has been shown.
	shownContents bool
	exitText      string // exitText is printed after the screen has closed.
}

// playbackSpeeds lists the speeds of automatic playback, in steps per second.
var playbackSpeeds = []int{1, 2, 5, 10, 20, 50, 100, 500}

// NewModel returns the debugger's terminal screen, with a size of 80 by 24 characters and no
// scenario open yet.
func NewModel(ctx context.Context, options Options) *Model {
	options.Lang = cmp.Or(options.Lang, library.English)
	options.Render = func(message i18n.Message) string { return render.In(options.Lang, message) }
	options.SkipsReactions = true
	m := &Model{
		ctx: ctx, options: options, theme: newTheme(true), width: 80, height: 24, speedIndex: 2,
		focus: panelDiagram, lowerPanel: panelDiagram, scroll: map[panel]int{},
		glossary: sync.OnceValues(func() ([]glossary.Term, error) { return glossary.Terms(options.Source.Lab, options.Lang) }),
	}
	m.controller = stepper.NewController(ctx, options.Config)
	return m
}

// tree returns the runs that are open in the debugger, together with the user's position in them.
// Runs form a tree because the user can fork a run at any step. The result is nil while no run is
// open.
func (m *Model) tree() *stepper.Tree { return m.controller.Tree }

func (m *Model) renderAll(messages []i18n.Message) (texts []string) {
	for _, message := range messages {
		texts = append(texts, m.render(message))
	}
	return texts
}

// render returns the text of a message in the user's language.
func (m *Model) render(message i18n.Message) string { return m.controller.Render(message) }

// Init returns the commands that Bubble Tea runs at startup. It implements tea.Model.
func (m *Model) Init() tea.Cmd {
	go m.glossary() // Loading the glossary takes longer than a frame, so it is done in advance.
	if m.options.Start != nil {
		return tea.Batch(tea.RequestBackgroundColor, m.options.Start(m))
	}
	if m.options.Tree != nil {
		m.controller.OpenTree(m.options.Tree)
		return tea.Batch(tea.RequestBackgroundColor, m.followController())
	}
	if m.options.Source.Scenario == nil {
		m.showContents()
		return tea.RequestBackgroundColor
	}
	return tea.Batch(tea.RequestBackgroundColor, m.open())
}

// open returns the Bubble Tea command that opens the scenario or trace in m.options, at the run and
// step that m.options gives.
func (m *Model) open() tea.Cmd { return RunTasks(m.controller.Open(m.options.Run, m.options.Step)) }

// do executes a user's debugger command, such as moving to a step. It returns the Bubble Tea
// command that runs any slow work that remains.
func (m *Model) do(command stepper.Command) tea.Cmd { return RunTasks(m.controller.Do(command)) }

// Callback is a function that is sent to Model.Update as a Bubble Tea message, and that Update then
// calls. Background work uses it to apply its result, because only Update may change the model.
type Callback func() tea.Cmd

// RunTasks returns the Bubble Tea command that runs the debugger's slow work, such as executing a
// run, in the background. The result of each task is then applied in Update.
func RunTasks(tasks []stepper.Task) tea.Cmd {
	cmds := make([]tea.Cmd, len(tasks))
	for i, task := range tasks {
		cmds[i] = func() tea.Msg {
			complete := task()
			return Callback(func() tea.Cmd { return RunTasks(complete()) })
		}
	}
	return tea.Batch(cmds...)
}

// callAfter returns the Bubble Tea command that makes Update call f after a delay.
func callAfter(delay time.Duration, f Callback) tea.Cmd {
	return tea.Tick(delay, func(time.Time) tea.Msg { return f })
}

// Update handles a Bubble Tea message, such as a key press or a finished task, and adapts the
// screen to the result. It implements tea.Model.
func (m *Model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	cmd := m.handleMessage(msg)
	return m, tea.Batch(cmd, m.followController(), m.hashLater())
}

// handleMessage reacts to a key press, the mouse wheel, pasted text, a change of the terminal's
// size or background, or a finished background task.
func (m *Model) handleMessage(msg tea.Msg) tea.Cmd {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = max(msg.Width, 1), max(msg.Height, 1)
	case tea.BackgroundColorMsg:
		m.theme = newTheme(msg.IsDark())
	case tea.KeyPressMsg:
		return m.handleKey(msg)
	case tea.MouseWheelMsg:
		switch {
		case m.tree() == nil || m.overlay != nil:
		case msg.Button == tea.MouseWheelUp:
			return m.move(-1)
		default:
			return m.move(1)
		}
	case tea.PasteMsg:
		if p, ok := m.overlay.(*prompt); ok {
			p.edit(msg)
		}
	case Callback:
		return tea.Batch(msg(), m.handleQueuedKeys())
	}
	return nil
}

// followController adapts the screen to a change in the debugger's state: a scenario has opened or
// has failed to open, or the user has moved to another step.
func (m *Model) followController() (cmd tea.Cmd) {
	defer m.updateLayout()
	t, err := m.tree(), m.controller.Err
	switch {
	case t == nil && err != nil && m.shownContents:
		m.showContents()
		m.controller.Err = nil
	case t == nil && err != nil:
		m.exitText = "error: " + err.Error()
		return tea.Quit
	case t != nil && t != m.lastTree:
		m.inboxNode = 0
		run := t.Branch().Run
		can := run.Capabilities()
		isOwnRaft := can.ReportsLog && can.File != ""
		m.isSimple = run.HasNarration() || m.controller.Level() == spec.Values || t.Beside() != nil || t.IsPlayground() || isOwnRaft
		m.focusPanel(panelDiagram)
		cmd = m.verifyTrace()
	}
	if m.lastTree = t; t != nil && t.Position() != m.lastPosition {
		m.lastPosition, m.selectedItem = t.Position(), 0
	}
	return cmd
}

// verifyTrace returns the Bubble Tea command that replays the opened trace in the background, to
// verify its hash, and shows the result. It returns nil if there is nothing to verify or if that
// has been done.
func (m *Model) verifyTrace() tea.Cmd {
	verify := m.options.Verify
	if verify == nil {
		return nil
	}
	m.options.Verify = nil // The function keeps the whole trace in memory.
	return func() tea.Msg {
		notice := i18n.New("terminal.trace-reproduced")
		if err := verify(m.ctx); err != nil {
			notice = i18n.New("terminal.trace-not-reproduced", "Error", err)
		}
		return Callback(func() tea.Cmd { m.controller.Notice = notice; return nil })
	}
}

// hashDelay is how long the user must stay at one step of a run before the status line shows the
// hash of a large cluster state, which is slow to compute.
const hashDelay = 60 * time.Millisecond

// hashLater returns the Bubble Tea command that hashes the cluster's state for the status line once
// the user stops stepping through the run. It returns nil if the hash is known or quick to compute.
func (m *Model) hashLater() tea.Cmd {
	t := m.tree()
	if t == nil || m.hashPending || m.isSimple {
		return nil
	}
	if _, known := t.CachedHash(); known {
		return nil
	}
	m.hashPending = true
	position := t.Position()
	return callAfter(hashDelay, func() tea.Cmd {
		m.hashPending = false
		if m.tree() == t && t.Position() == position {
			t.Hash()
		}
		return nil
	})
}

// updateLayout divides the screen into panels, according to the terminal's size, the focused panel
// and the step being viewed.
func (m *Model) updateLayout() {
	if m.tree() == nil {
		m.layout = newLayout(m.width, m.height, 0, 0, m.focus, m.lowerPanel, m.maximized)
		return
	}
	textHeight := len(m.captionLines(m.width))
	if m.isSimple && !m.maximized && m.height >= minSimpleHeight && m.focus != panelNodes && m.tree().HasValues() {
		m.layout = newSimpleLayout(m.width, m.height, len(m.pictureLines(m.width, m.height)), textHeight, m.lowerPanel)
		if page := m.pageLines(m.width); page != nil && m.lowerPanel == panelDiagram {
			m.layout.makeRoom(len(page), textHeight)
		}
		return
	}
	m.layout = newLayout(m.width, m.height, len(m.controller.Summary())+1, textHeight, m.focus, m.lowerPanel, m.maximized || m.showsFirstPage())
}

// hidesRoutine reports whether the diagram and the keys for single steps skip ticks, heartbeats and fsyncs.
// Most steps of a native program are polls.
func (m *Model) hidesRoutine() bool {
	return m.isSimple || m.tree().Branch().Run.Capabilities().IsOpaque
}

// shownSteps returns the numbers of the steps that the space-time diagram lists, in ascending
// order. These are the steps that match the user's filter or, without a filter, all but routine
// steps such as heartbeats. It returns false if nothing is hidden, so that the diagram lists all
// steps.
func (m *Model) shownSteps() ([]int, bool) {
	if query, matches := m.controller.Filter(); query != "" || !m.hidesRoutine() {
		return matches, query != ""
	}
	return m.tree().Branch().NotableSteps()[1:], true // Step 0 is the start, and has no row.
}

// isFiltered reports whether the space-time diagram shows only the steps that match a filter that
// the user has entered.
func (m *Model) isFiltered() bool {
	query, _ := m.controller.Filter()
	return query != ""
}

// showsFirstPage reports whether the introduction to the run replaces the diagram. It does until
// the user takes a step or chooses another panel.
func (m *Model) showsFirstPage() bool {
	return m.tree() != nil && m.tree().Step() == 0 && m.focus == panelDiagram && !m.isFiltered() && !m.tree().IsPlayground()
}

// showsLastPage reports whether the summary at the end of a run is shown in place of the space-time
// diagram. Runs that come from the model checker or from real nodes have no summary.
func (m *Model) showsLastPage() bool {
	t := m.tree()
	return t != nil && t.Step() == t.StepCount() && !m.isFiltered() && t.IsSimulated() && !t.IsPlayground() && !m.waitsBeforeLastPage()
}

// waitsBeforeLastPage reports whether a narration still needs the picture, for which the summary might leave no room.
func (m *Model) waitsBeforeLastPage() bool {
	return m.isSimple && m.controller.Narration().IsAtStop && m.lastPageOf != m.tree().Branch()
}

// focusPanel makes panel p of the terminal debugger visible, and gives it the keyboard focus.
func (m *Model) focusPanel(p panel) {
	m.focus = p
	if p != panelNodes {
		m.lowerPanel = p
	}
}

// visibleInbox returns the pending events, such as messages in flight and timers, that the debugger
// lists on screen. If the user has filtered the list by a node, these are only that node's events
// and the scheduled faults.
func (m *Model) visibleInbox() []stepper.InboxItem {
	items := m.controller.Inbox()
	if m.inboxNode == 0 {
		return items
	}
	return slices.DeleteFunc(slices.Clone(items), func(i stepper.InboxItem) bool { return i.Node != m.inboxNode && i.Kind != stepper.ItemPlanned })
}

// selection returns the pending event that the user has selected, or nil if the list of pending
// events is empty or does not have the focus.
func (m *Model) selection() *stepper.InboxItem {
	if items := m.visibleInbox(); m.focus == panelInbox && m.selectedItem < len(items) {
		return &items[m.selectedItem]
	}
	return nil
}
