package stepper

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Row is one row of the space-time diagram of a run. It describes one step, such as the delivery of
// a message, in human-readable form.
type Row struct {
	// Step is the number of the step, from 1.
	Step int
	// Outline gives the kind of the step and the nodes that take part.
	Outline
	// Label is the short text beside the step in a diagram.
	Label i18n.Message
	// Text is a sentence that describes the event and its effects.
	Text i18n.Message
	// Type is the name of the type of the message that is received or lost, the name of the timer that
	// fires, or "".
	Type string
	// Client is the name of the client that acted or got a response, or "".
	Client string
}

// FormatTime formats a virtual time to the millisecond, as in "7.000s". Unlike a rounded
// duration, it always has three decimals, so that times line up in a column.
func FormatTime(d time.Duration) string {
	return fmt.Sprintf("%d.%03ds", d/time.Second, d%time.Second/time.Millisecond)
}

// The sizes for caching the rows of the space-time diagram, each of which describes one step.
const (
	// maxCachedRows is the number of cached diagram rows at which the cache is cleared.
	maxCachedRows = 4096
	// rowsPerBlock is the number of consecutive diagram rows that are computed in one replay.
	rowsPerBlock = 64
)

// Rows returns the space-time diagram's rows for the steps of the current run numbered first
// through last, as far as these exist.
func (t *Tree) Rows(first, last int) (rows []Row) {
	for step := max(first, 1); step <= min(last, t.StepCount()); step++ {
		rows = append(rows, t.Row(step))
	}
	return rows
}

// Row returns the description of one step of the current run, as a row of the space-time diagram.
func (t *Tree) Row(step int) Row {
	b := t.at.Branch
	if _, cached := t.rowCache[Position{b, step}]; !cached {
		if t.rowCache == nil || len(t.rowCache) > maxCachedRows {
			t.rowCache = map[Position]Row{}
		}
		first := step - (step-1)%rowsPerBlock
		for row := range b.replayRows(t.worlds.worldAt(b, first-1), first, first+rowsPerBlock-1) {
			t.rowCache[Position{b, row.Step}] = row
		}
	}
	return t.rowCache[Position{b, step}]
}

// AllRows replays this run and yields a description of every step, as a row of the space-time
// diagram.
func (b *Branch) AllRows() iter.Seq[Row] { return b.replayRows(b.worldAt(0), 1, b.Len()) }

// replayRows executes the steps numbered first through last in w, and yields a diagram row that
// describes each. w must be the cluster's state just before these steps.
func (b *Branch) replayRows(w *sim.World, first, last int) iter.Seq[Row] {
	return func(yield func(Row) bool) {
		narrator := narrate.Of(w.Setup())
		for number := first; number <= min(last, b.Len()); number++ {
			var step sim.Step
			lost := b.lostMessage(w, number)
			b.replayStep(w, number, &step)
			row := b.newRow(narrator, &step, number)
			if lost != nil {
				row.Type, row.Label = narrate.TypeName(lost), i18n.New("display.label.lost", "Label", narrator.MessageLabel(lost))
			}
			if !yield(row) {
				return
			}
		}
	}
}

// lostMessage returns the message between two nodes that is lost in the given step, or nil. w must be
// the cluster's state just before that step.
func (b *Branch) lostMessage(w *sim.World, step int) protocols.Message {
	record := b.steps.at(step)
	if c := record.choice; record.lost && (c.Kind == sim.Deliver || c.Kind == sim.Drop) {
		link := w.Network.Link(c.Node, c.Peer)
		if at, found := link.Index(c.ID); found {
			return link.Queue[at].Message
		}
	}
	return nil
}

// newRow returns the row of the space-time diagram for a simulation step that has just been
// replayed. The argument `number` is the step's position in the run.
func (b *Branch) newRow(narrator *narrate.Narrator, step *sim.Step, number int) Row {
	if f := step.Fault; f != nil && f.Kind == sim.HealLinks && f.Cut != "" {
		// The name of a partition means nothing to readers, so list its links instead.
		step.Fault = &sim.Fault{Kind: sim.HealLinks, Pairs: b.FaultsAt(number - 1).cutByPartition[f.Cut]}
	}
	row := Row{Step: number, Outline: b.Outline(number), Label: narrator.Label(step), Text: narrator.Step(step)}
	switch event := step.Event.(type) {
	case protocols.Received:
		row.Type = narrate.TypeName(event.Message)
	case protocols.TimerFired:
		row.Type, row.Label = event.Timer.Name, i18n.New("narrate.label.timer", "Timer", TimerName(event.Timer))
	}
	if step.Client.Client != 0 {
		row.Client = narrator.ClientName(step.Client.Client)
	}
	return row
}

// CausalPast returns the set of steps that happened before targetStep in Lamport's sense, together
// with targetStep itself. Only the steps numbered first through last are included.
func (b *Branch) CausalPast(targetStep, first, last int) map[int]bool {
	past := map[int]bool{}
	if targetStep < 1 || targetStep > b.Len() {
		return past
	}
	latest := map[protocols.NodeID]int{}     // latest holds each node's last step in the causal past.
	causes := map[int]bool{targetStep: true} // causes holds the steps that sent something to the causal past.
	for step := targetStep; step >= max(first, 1); step-- {
		o := b.Outline(step)
		if !causes[step] && (o.Node == 0 || latest[o.Node] < step) {
			continue
		}
		if step <= last {
			past[step] = true
		}
		if o.Node != 0 && o.Kind != StepLoss {
			latest[o.Node] = max(latest[o.Node], step)
		}
		if o.Cause > 0 {
			causes[o.Cause] = true
		}
	}
	return past
}

// clone returns a copy of this run that another goroutine can replay without a data race.
func (b *Branch) clone() *Branch {
	clone := *b
	clone.snapshots.worlds = slices.Clone(b.snapshots.worlds)
	clone.actions = nil // They keep what is computed about them.
	if b.beside != nil {
		clone.beside = b.beside.clone()
	}
	return &clone
}

// CloneCurrent returns a copy of t that has only the run and the position that the user is viewing,
// for use by another goroutine.
func (t *Tree) CloneCurrent() *Tree {
	b := t.at.Branch.clone()
	if b.Parent != nil {
		b.Parent = b.Parent.clone()
	}
	clone := &Tree{Source: t.Source, at: Position{b, t.at.Step}, until: t.until, branches: []*Branch{b}, plannedRuns: make([]*Branch, len(t.plannedRuns))}
	if b.Parent == nil {
		clone.plannedRuns[b.runIndex] = b
	}
	return clone
}

// Search returns the steps of the current run that match every word of query, in ascending order
// and ignoring case. The word node:NAME matches the steps of a node, type:NAME a type of message, a
// timer or a kind of step, and key:NAME a key of the store. Any other word must occur in the step's
// description, which render turns into text. Search returns an error only if ctx is cancelled.
func (t *Tree) Search(ctx context.Context, query string, render func(i18n.Message) string) (steps []int, err error) {
	words, setup := strings.Fields(strings.ToLower(query)), t.World().Setup()
	for row := range t.at.Branch.AllRows() {
		if ctx.Err() != nil {
			break
		}
		if !slices.ContainsFunc(words, func(word string) bool { return !row.matches(word, setup, render) }) {
			steps = append(steps, row.Step)
		}
	}
	return steps, ctx.Err()
}

// matches reports whether r, the line that describes one step in the debugger's list of steps,
// matches one lower-case word of the user's search query.
func (r *Row) matches(word string, setup *sim.Setup, render func(i18n.Message) string) bool {
	if node, ok := strings.CutPrefix(word, "node:"); ok {
		return strings.EqualFold(setup.Name(r.Node), node) || strings.EqualFold(setup.Name(r.From), node)
	}
	if kind, ok := strings.CutPrefix(word, "type:"); ok {
		return strings.Contains(string(r.Kind), kind) || strings.Contains(strings.ToLower(r.Type+" "+render(r.Label)), kind)
	}
	text := strings.ToLower(render(r.Text))
	if key, ok := strings.CutPrefix(word, "key:"); ok {
		isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '/' }
		return slices.Contains(strings.FieldsFunc(text, isSeparator), key)
	}
	return strings.Contains(text, word)
}
