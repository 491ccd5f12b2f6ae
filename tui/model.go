package tui

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios"
	"quorumlab/scenarios/timeline"
)

// Model is the screen and what it shows.
type Model struct {
	options Options
	ctx     context.Context
	theme   theme
	say     func(string) string // translates the program's own words
	t       *timeline.Timeline  // nil while a lesson is being chosen, or executed
	quiz    timeline.Quiz

	width, height int
	layout        layout
	// focus is the panel that keys go to; shown the one below the nodes.
	focus, shown panel
	zoomed       bool
	scroll       map[panel]int

	items    []timeline.Item // the inbox at the current step
	itemsAt  timeline.Position
	selected int
	node     int // whose inbox is shown; 0: of all nodes

	playing bool
	speed   int // place in speeds
	plays   int // counts the times that playing was begun, to know a stale tick
	// work is what is in progress, if anything.
	work work
	// found are the steps that the filter lets through, if there is one.
	filter  string
	found   []int
	hashing bool // a hash is on its way
	base    diffBase
	diff    diffCache
	overlay overlay
	message string
	ended   string // what is said when the screen is left
	facts   []timeline.Fact
	factsAt timeline.Position
}

// work is what goes on in the background.
type work struct {
	what       string // "" if nothing does
	generation int    // of the latest; what an earlier one brings comes too late
	cancel     context.CancelFunc
}

// speeds are the playback speeds, in steps per second.
var speeds = []int{1, 2, 5, 10, 20, 50, 100, 500}

// NewModel returns the screen at its start.
func NewModel(ctx context.Context, options Options) *Model {
	m := &Model{
		ctx: ctx, options: options, theme: newTheme(true), say: scenarios.Phrases(options.Lang).Say, width: 80, height: 24, speed: 2,
		focus: panelDiagram, shown: panelDiagram, scroll: map[panel]int{}, quiz: timeline.Quiz{},
	}
	m.divide()
	return m
}

// Init implements tea.Model.
func (m *Model) Init() tea.Cmd {
	if m.options.Subject.Scenario == nil {
		m.overlay = newContents(m)
		return tea.RequestBackgroundColor
	}
	return tea.Batch(tea.RequestBackgroundColor, m.open())
}

// The messages of the commands. Each but the last has the generation of its work.
type (
	openedMsg struct {
		generation int
		t          *timeline.Timeline
		err        error
	}
	draftedMsg struct {
		generation int
		line       *timeline.Line
		err        error
	}
	foundMsg struct {
		generation int
		steps      []int
		err        error
	}
	savedMsg struct {
		generation int
		file       string
		err        error
	}
	judgedMsg struct {
		line      *timeline.Line
		judgement *timeline.Judgement
		err       error
	}
	verifiedMsg struct{ err error }
	tickMsg     struct{ plays int }
	hashMsg     struct{ at timeline.Position }
)

// begin starts work in the background, replacing any other.
func (m *Model) begin(what string) (ctx context.Context, generation int) {
	m.stop()
	ctx, m.work.cancel = context.WithCancel(m.ctx)
	m.work.what = what
	return ctx, m.work.generation
}

// stop ends the background work and discards its result.
func (m *Model) stop() {
	if m.work.cancel != nil {
		m.work.cancel()
	}
	m.work = work{generation: m.work.generation + 1}
}

// current reports whether some work's result is still wanted, and ends that work.
func (m *Model) current(generation int) bool {
	if generation != m.work.generation {
		return false
	}
	m.work.what = ""
	return true
}

// open opens the subject.
func (m *Model) open() tea.Cmd {
	ctx, generation := m.begin("executing " + m.options.Subject.Scenario.Name)
	subject, run := m.options.Subject, m.options.Run
	return func() tea.Msg {
		t, err := timeline.New(ctx, subject, run)
		return openedMsg{generation, t, err}
	}
}

// Update implements tea.Model.
func (m *Model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	cmd := m.update(msg)
	return m, tea.Batch(cmd, m.hashLater())
}

// hashLater hashes the displayed world, if that is slow, as soon as the user stops moving.
func (m *Model) hashLater() tea.Cmd {
	if m.t == nil || m.hashing {
		return nil
	}
	if _, known := m.t.Hashed(); known {
		return nil
	}
	m.hashing = true
	at := m.t.At()
	return tea.Tick(standsStill, func(time.Time) tea.Msg { return hashMsg{at} })
}

const standsStill = 60 * time.Millisecond

func (m *Model) update(msg tea.Msg) tea.Cmd {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = max(msg.Width, 1), max(msg.Height, 1)
		m.divide()
	case tea.BackgroundColorMsg:
		m.theme = newTheme(msg.IsDark())
	case tea.KeyPressMsg:
		return m.press(msg)
	case tea.MouseWheelMsg:
		if m.t != nil && m.overlay == nil {
			m.Move(map[bool]int{true: -1, false: 1}[msg.Button == tea.MouseWheelUp])
		}
	case tea.PasteMsg:
		if o, ok := m.overlay.(*prompt); ok {
			o.typed(msg)
		}
	default:
		return m.arrived(msg)
	}
	return nil
}

// arrived records the result of background work.
func (m *Model) arrived(msg tea.Msg) tea.Cmd {
	switch msg := msg.(type) {
	case openedMsg:
		return m.opened(msg)
	case draftedMsg:
		return m.drafted(msg)
	case judgedMsg:
		if msg.err == nil && msg.line.Result() == nil {
			msg.line.Judged(msg.judgement)
			m.standAtViolation(msg.line)
			if consequence := msg.line.Consequence(); consequence != "" && m.t != nil && m.t.Line() == msg.line {
				m.message = consequence + " (n next, z undo)"
			}
		}
	case verifiedMsg:
		m.message = "the trace is reproduced, to the same hash"
		if msg.err != nil {
			m.message = "NOT reproduced: " + msg.err.Error()
		}
	case foundMsg:
		if m.current(msg.generation) && msg.err == nil {
			m.takeFound(msg.steps)
		}
	case savedMsg:
		if m.current(msg.generation) {
			m.message = "written: " + msg.file
			if msg.err != nil {
				m.message = "not written: " + msg.err.Error()
			}
		}
	case tickMsg:
		return m.tick(msg)
	case hashMsg:
		if m.hashing = false; m.t != nil && msg.at == m.t.At() {
			m.t.Hash()
		}
	}
	return nil
}

func (m *Model) opened(msg openedMsg) tea.Cmd {
	if !m.current(msg.generation) {
		return nil
	}
	if msg.err != nil {
		m.ended = "error: " + msg.err.Error()
		return tea.Quit
	}
	m.t = msg.t
	m.attend(panelDiagram)
	if step, err := strconv.Atoi(m.options.At); err == nil {
		m.t.Go(step)
	}
	if m.t.Line().Result() != nil {
		m.standAtViolation(m.t.Line())
	}
	cmds := []tea.Cmd{m.judge(m.t.Line())}
	if verify := m.options.Verify; verify != nil {
		m.options.Verify = nil // it holds the whole file
		ctx := m.ctx
		cmds = append(cmds, func() tea.Msg { return verifiedMsg{verify(ctx)} })
	}
	return tea.Batch(cmds...)
}

// judge judges a line in the background: its verdicts come a little later.
func (m *Model) judge(l *timeline.Line) tea.Cmd {
	if l.Result() != nil {
		return nil
	}
	ctx, judging := m.ctx, l.Judging()
	return func() tea.Msg {
		judgement, err := judging(ctx)
		return judgedMsg{l, judgement, err}
	}
}

// standAtViolation goes to the first violation, if the user asked for that.
func (m *Model) standAtViolation(l *timeline.Line) {
	if m.options.At != AtViolation || m.t == nil || m.t.Line() != l {
		return
	}
	m.options.At = ""
	if v, ok := timeline.NextViolation(m.t.Violations(), 0, true); ok {
		m.t.Go(v.First)
	} else {
		m.message = "nothing is violated in this run"
	}
}

func (m *Model) drafted(msg draftedMsg) tea.Cmd {
	if !m.current(msg.generation) {
		return nil
	}
	switch {
	case errors.Is(msg.err, timeline.ErrImpossible):
		m.message = "nothing happens: " + msg.err.Error()
		return nil
	case msg.err != nil:
		m.message = msg.err.Error()
		return nil
	}
	m.t.Adopt(msg.line)
	if l := msg.line; l.Parent != nil {
		m.message = fmt.Sprintf("%s leaves %s after step %d (n next, z undo)", l.Name, l.Parent.Name, l.Fork)
	}
	return tea.Batch(m.judge(msg.line), m.search())
}

// Move moves by a number of steps, counting only those that pass the filter, if any.
func (m *Model) Move(by int) {
	m.message = ""
	if m.filter == "" {
		m.t.Go(m.t.Step() + by)
		return
	}
	for ; by > 0; by-- {
		m.t.Go(nextOf(m.found, m.t.Step(), m.t.Last()))
	}
	for ; by < 0; by++ {
		m.t.Go(lastOf(m.found, m.t.Step()))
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
}

// opens reports whether the first page is shown: it is until the user moves on or views another panel.
func (m *Model) opens() bool {
	return m.t != nil && m.t.Step() == 0 && m.focus == panelDiagram && m.filter == ""
}

// glance returns the facts about the nodes, cached like the inbox.
func (m *Model) glance() []timeline.Fact {
	if m.factsAt != m.t.At() {
		m.facts, m.factsAt = m.t.Glance(), m.t.At()
	}
	return m.facts
}

// attend gives a panel the focus, and a place on the screen.
func (m *Model) attend(p panel) {
	m.focus = p
	if p != panelNodes {
		m.shown = p
	}
	m.divide()
}

// inbox returns the items of the displayed inbox, cached while the position stays the same.
func (m *Model) inbox() []timeline.Item {
	if m.itemsAt != m.t.At() {
		m.items, m.itemsAt = m.t.Inbox(), m.t.At()
		m.selected = 0
	}
	if m.node == 0 {
		return m.items
	}
	var all []timeline.Item
	for _, i := range m.items {
		if int(i.Node) == m.node || i.Kind == timeline.Planned {
			all = append(all, i)
		}
	}
	return all
}
