package tui

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
)

// Model is the screen and what it shows.
type Model struct {
	options Options
	ctx     context.Context
	theme   theme
	say     func(string) string // translates the program's own words
	t       *stepper.Tree       // nil while a lesson is being chosen, or executed
	// glossary returns the terms, browsed says whether the user has been at the contents.
	glossary func() ([]course.Term, error)
	browsed  bool
	// predictions are what the user answered, by question; "" if the answer was only revealed.
	predictions map[string]string

	width, height int
	layout        layout
	// focus is the panel that keys go to; shown the one below the nodes.
	focus, shown panel
	zoomed       bool
	scroll       map[panel]int

	items    []stepper.InboxItem // the inbox at the current step
	itemsAt  stepper.Position
	selected int
	node     protocols.NodeID // whose inbox is shown; 0: of all nodes

	playing bool
	speed   int // place in speeds
	plays   int // counts the times that playing was begun, to know a stale tick
	// work is what goes on in the background, "" if nothing does; stopWork ends it.
	work     string
	stopWork context.CancelFunc
	// found are the steps that the filter lets through, if there is one.
	filter  string
	found   []int
	hashing bool   // a hash is on its way
	base    string // what the world is compared with: a mark, a branch or, if "", the step before
	diff    diffCache
	overlay overlay
	message string
	ended   string // what is said when the screen is left
	facts   []stepper.SummaryRow
	factsAt stepper.Position
}

// speeds are the playback speeds, in steps per second.
var speeds = []int{1, 2, 5, 10, 20, 50, 100, 500}

// NewModel returns the screen at its start.
func NewModel(ctx context.Context, options Options) *Model {
	return &Model{
		ctx: ctx, options: options, theme: newTheme(true), say: scenarios.Phrases(options.Lang).Say, width: 80, height: 24, speed: 2,
		focus: panelDiagram, shown: panelDiagram, scroll: map[panel]int{}, stopWork: func() {},
		glossary: sync.OnceValues(func() ([]course.Term, error) { return course.Glossary(options.Source.Lab, options.Lang) }),
	}
}

// Init implements tea.Model.
func (m *Model) Init() tea.Cmd {
	go m.glossary() // translating it takes longer than a frame
	if m.options.Source.Scenario == nil {
		m.overlay = newContents(m)
		return tea.RequestBackgroundColor
	}
	return tea.Batch(tea.RequestBackgroundColor, m.open())
}

// followUp is the message of every command: Update calls it, so it may change the model.
type followUp func() tea.Cmd

// after is the command that waits.
func after(d time.Duration, then followUp) tea.Cmd {
	return tea.Tick(d, func(time.Time) tea.Msg { return then })
}

// background is the command that does slow work, in place of any other. The result of work that
// was stopped is discarded.
func background[T any](m *Model, what string, work func(context.Context) (T, error), then func(T, error) tea.Cmd) tea.Cmd {
	m.stop()
	ctx, cancel := context.WithCancel(m.ctx)
	m.work, m.stopWork = what, cancel
	return func() tea.Msg {
		result, err := work(ctx)
		return followUp(func() tea.Cmd {
			if ctx.Err() != nil {
				return nil
			}
			m.stop()
			return then(result, err)
		})
	}
}

// stop ends the work in the background.
func (m *Model) stop() {
	m.stopWork()
	m.work = ""
}

// open opens the subject.
func (m *Model) open() tea.Cmd {
	subject, run := m.options.Source, m.options.Run
	open := func(ctx context.Context) (*stepper.Tree, error) { return stepper.NewTree(ctx, subject, run) }
	return background(m, "executing "+subject.Scenario.Name, open, m.opened)
}

func (m *Model) opened(t *stepper.Tree, err error) tea.Cmd {
	switch {
	case err != nil && m.browsed:
		m.overlay, m.message = newContents(m), err.Error()
		return nil
	case err != nil:
		m.ended = "error: " + err.Error()
		return tea.Quit
	}
	m.t, m.predictions, m.node, m.base, m.filter = t, map[string]string{}, 0, "", ""
	m.attend(panelDiagram)
	if step, err := strconv.Atoi(m.options.At); err == nil {
		t.GoToStep(step)
	}
	verify := m.options.Verify
	if m.options.Verify = nil; verify == nil { // it holds the whole file
		return m.judge(t.Branch())
	}
	return tea.Batch(m.judge(t.Branch()), func() tea.Msg {
		message := "the trace is reproduced, to the same hash"
		if err := verify(m.ctx); err != nil {
			message = "NOT reproduced: " + err.Error()
		}
		return followUp(func() tea.Cmd { m.message = message; return nil })
	})
}

// Update implements tea.Model.
func (m *Model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	cmd := m.update(msg)
	m.finish()
	m.divide()
	return m, tea.Batch(cmd, m.hashLater())
}

// hashLater hashes the displayed world, if that is slow, as soon as the user stops moving.
func (m *Model) hashLater() tea.Cmd {
	if m.t == nil || m.hashing {
		return nil
	}
	if _, known := m.t.CachedHash(); known {
		return nil
	}
	m.hashing = true
	at := m.t.Position()
	return after(standsStill, func() tea.Cmd {
		if m.hashing = false; m.t != nil && m.t.Position() == at {
			m.t.Hash()
		}
		return nil
	})
}

const standsStill = 60 * time.Millisecond

func (m *Model) update(msg tea.Msg) tea.Cmd {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = max(msg.Width, 1), max(msg.Height, 1)
	case tea.BackgroundColorMsg:
		m.theme = newTheme(msg.IsDark())
	case tea.KeyPressMsg:
		return m.press(msg)
	case tea.MouseWheelMsg:
		if m.t != nil && m.overlay == nil {
			m.move(map[bool]int{true: -1, false: 1}[msg.Button == tea.MouseWheelUp])
		}
	case tea.PasteMsg:
		if o, ok := m.overlay.(*prompt); ok {
			o.typed(msg)
		}
	case followUp:
		return msg()
	}
	return nil
}

// judge judges a line beside any other work: its verdicts come a little later.
func (m *Model) judge(l *stepper.Branch) tea.Cmd {
	if l.Result() != nil {
		return m.judged(l)
	}
	judging := l.PrepareCheck()
	return func() tea.Msg {
		record, err := judging(m.ctx)
		if err != nil {
			return nil
		}
		return followUp(func() tea.Cmd { record(); return m.judged(l) })
	}
}

// judged tells what a branch changed, and goes to the first violation if the user asked for that.
func (m *Model) judged(l *stepper.Branch) tea.Cmd {
	switch {
	case m.t == nil || m.t.Branch() != l:
	case m.options.At == AtViolation:
		m.options.At = ""
		m.t.GoToStep(0)
		return m.violation("v")
	case l.Consequence() != "":
		m.message = l.Consequence() + " (n next, z undo)"
	}
	return nil
}

// move moves by a number of steps, counting only those that pass the filter, if any.
func (m *Model) move(by int) {
	m.message = ""
	if m.filter == "" {
		m.t.GoToStep(m.t.Step() + by)
		return
	}
	for ; by > 0; by-- {
		m.t.GoToStep(nextOf(m.found, m.t.Step(), m.t.StepCount()))
	}
	for ; by < 0; by++ {
		m.t.GoToStep(lastOf(m.found, m.t.Step()))
	}
}

// nextOf returns the first number above than in an ascending list; lastOf the last below.
func nextOf(all []int, than, otherwise int) int {
	if at, _ := slices.BinarySearch(all, than+1); at < len(all) {
		return all[at]
	}
	return otherwise
}

func lastOf(all []int, than int) int {
	if at, _ := slices.BinarySearch(all, than); at > 0 {
		return all[at-1]
	}
	return 0
}

// divide lays the screen out anew.
func (m *Model) divide() {
	facts := 0
	if m.t != nil {
		facts = len(m.glance()) + 1
	}
	m.layout = divide(m.width, m.height, facts, m.focus, m.shown, m.zoomed || m.opens())
	if l := &m.layout; m.opens() && m.toldHere() == "" { // the first page can use the room
		l.wide[0].height, l.body, l.narration = l.wide[0].height+l.narration, l.body+l.narration, 0
	}
}

// opens reports whether the first page is shown: it is until the user moves on or views another panel.
func (m *Model) opens() bool {
	return m.t != nil && m.t.Step() == 0 && m.focus == panelDiagram && m.filter == ""
}

// closes reports whether the last page is shown. Runs of models and real nodes have none.
func (m *Model) closes() bool {
	return m.t.Step() == m.t.StepCount() && m.filter == "" && m.t.IsSimulated()
}

// glance returns the facts about the nodes, cached like the inbox.
func (m *Model) glance() []stepper.SummaryRow {
	if m.factsAt != m.t.Position() {
		m.facts, m.factsAt = m.t.Summary(), m.t.Position()
	}
	return m.facts
}

// attend gives a panel the focus, and a place on the screen.
func (m *Model) attend(p panel) {
	m.focus = p
	if p != panelNodes {
		m.shown = p
	}
}

// inbox returns the items of the displayed inbox, cached while the position stays the same.
func (m *Model) inbox() []stepper.InboxItem {
	if m.itemsAt != m.t.Position() {
		m.items, m.itemsAt = m.t.Inbox(), m.t.Position()
		m.selected = 0
	}
	if m.node == 0 {
		return m.items
	}
	return slices.DeleteFunc(slices.Clone(m.items), func(i stepper.InboxItem) bool { return i.Node != m.node && i.Kind != stepper.ItemPlanned })
}
