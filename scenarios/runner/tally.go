package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// tally counts what must happen in a run, and keeps the milestones for the
// story.
type tally struct {
	phases   *phases
	kinds    map[protocols.NoteKind]bool // of the notes that some condition asks for
	notes    []noted                     // of these kinds
	story    []Event
	narrator *narrate.Narrator
	// milestones are the protocol's milestones; open holds the indexes of those not yet
	// reached, by kind.
	milestones []protocols.Milestone
	open       map[protocols.NoteKind][]int
}

// noted is a note that was made.
type noted struct {
	at   time.Duration
	node protocols.NodeID
	note protocols.Note
}

func newTally(run *spec.Run, p *phases, setup *sim.Setup) *tally {
	milestones := setup.Protocol.Lab.Milestones
	t := &tally{
		phases: p, kinds: map[protocols.NoteKind]bool{}, narrator: narrate.Of(setup),
		milestones: milestones, open: map[protocols.NoteKind][]int{},
	}
	for _, c := range slices.Concat(run.Expect.Happens, run.Sometimes) {
		if c.Note != "" {
			t.kinds[c.Note] = true
		}
	}
	for _, w := range run.Expect.Waits {
		t.kinds[w.Since], t.kinds[w.Until] = true, true
	}
	for i, m := range milestones {
		t.open[m.Kind] = append(t.open[m.Kind], i)
	}
	return t
}

// reach records the milestones that a note matches.
func (t *tally) reach(note *protocols.Note) {
	open := t.open[note.Kind]
	if open == nil {
		return
	}
	left := slices.DeleteFunc(open, func(i int) bool {
		return t.milestones[i].Text == "" || t.milestones[i].Text == note.Text
	})
	if t.open[note.Kind] = left; len(left) == 0 {
		delete(t.open, note.Kind)
	}
}

// reached reports, for each milestone, whether the run reached it.
func (t *tally) reached() map[string]int64 {
	reached := make(map[string]int64, len(t.milestones))
	for i, m := range t.milestones {
		reached[m.String()] = 1
		if slices.Contains(t.open[m.Kind], i) {
			reached[m.String()] = 0
		}
	}
	return reached
}

// Observe implements sim.Observer.
func (t *tally) Observe(w *sim.World, step *sim.Step) {
	kind := step.Choice.Kind
	if step.Stopped != 0 && step.Time == 0 && step.Refusal == "" {
		t.tell(step, FaultEvent, "%s is down from the start", t.narrator.NodeName(step.Stopped))
	} else if step.Fault != nil || step.Stopped != 0 || kind == sim.Restart && step.Time > 0 || kind == sim.Pause || kind == sim.Resume {
		t.tell(step, FaultEvent, "%s", render.English(t.narrator.Disruption(step)))
	}
}

func (t *tally) Heard(w *sim.World, step *sim.Step, note *protocols.Note) {
	if len(t.open) > 0 {
		t.reach(note)
	}
	if t.kinds[note.Kind] {
		t.notes = append(t.notes, noted{at: step.Time, node: step.Node, note: *note})
	}
	t.tellNote(w, step, note)
}

func (t *tally) tell(step *sim.Step, kind EventKind, format string, args ...any) {
	t.story = append(t.story, Event{At: step.Time, Step: step.Number, Kind: kind, Text: fmt.Sprintf(format, args...)})
}

// folded returns the events. Of many lines in a row in which a lock is acquired or released, only
// the first four and the last two are kept; a line of a cited step is always kept.
func (t *tally) folded(cited []uint64) (lines []Event) {
	turns := 0
	for _, line := range t.story {
		lines = append(lines, line)
		if !line.turn || slices.Contains(cited, line.Step) {
			turns = 0
		} else if turns++; turns > 7 {
			n := len(lines)
			lines[n-4].Text = "… the lock is acquired and released several more times"
			lines = slices.Delete(lines, n-3, n-2)
		}
	}
	return lines
}

// tellOnce reports a recurring event, such as a node learning everything from others, only
// once after each fault.
func (t *tally) tellOnce(step *sim.Step, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	for _, line := range slices.Backward(t.story) {
		if line.Kind == FaultEvent {
			break
		}
		if line.Text == text {
			return
		}
	}
	t.tell(step, NoteEvent, "%s", text)
}

func (t *tally) tellNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	name := w.Setup().Name(step.Node)
	told := protocols.Note{Kind: note.Kind, Text: note.Text}
	switch note.Kind {
	case protocols.Synchronized:
		if w.Setup().Protocol.Lab.Applications == 0 { // else the story is about the applications, not about the service that they use
			t.tellOnce(step, "%s %s", name, render.English(t.narrator.Note(&told)))
		}
	case notes.LockAcquired, notes.LockReleased:
		t.story = append(t.story, Event{At: step.Time, Step: step.Number, Kind: NoteEvent, Text: name + " " + render.English(t.narrator.Note(&told)), turn: true})
	case protocols.Leading:
		told.Term = note.Term
		fallthrough
	case protocols.Halted:
		t.tell(step, NoteEvent, "%s %s", name, render.English(t.narrator.Note(&told)))
	case notes.Heuristic, notes.HeuristicDamage:
		from := ""
		if e, ok := step.Event.(protocols.Received); ok { // a coordinator hears of damage from each participant
			from = " (message from " + t.narrator.NodeName(e.From) + ")"
		}
		t.tell(step, NoteEvent, "%s %s%s", name, render.English(t.narrator.Note(note)), from)
	case recipes.Refused:
		t.tell(step, NoteEvent, "%s refuses token %d", name, note.Term)
	case recipes.Found:
		t.tell(step, NoteEvent, "%s finds that half of transfer %s is missing, and has it booked", name, display.Slot(note.Slot))
	case recipes.Alerted:
		t.tell(step, NoteEvent, "%s raises an alert about job %d, due at %v: %s", name, note.Term, time.Duration(note.Slot)*time.Millisecond, note.Text)
	case recipes.Operated:
		t.tell(step, NoteEvent, "the row of job %d has its last runs: %s", note.Term, note.Text)
	}
}

// story returns the narration and the events in time order; within an instant, narration
// precedes the event it describes.
func (x *Execution) story(cited []uint64) []Event {
	var lines []Event
	for _, entry := range x.run.Timeline {
		switch a := entry.Action.(type) {
		case spec.Say:
			lines = append(lines, Event{At: entry.At, Kind: NarrationEvent, Text: a.Text})
		case spec.Ask:
			lines = append(lines, Event{At: entry.At, Kind: QuestionEvent, Text: a.Question, Answer: a.Answer})
		}
	}
	lines = slices.Concat(lines, x.tally.folded(cited), x.usage.figures(x.sim.World.Now))
	slices.SortStableFunc(lines, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return lines
}

// count returns how often a condition's event has happened. If it never has, idle says why
// it could not have happened, "" if it could.
func (x *Execution) count(c spec.Condition) (n int64, idle string) {
	switch {
	case c.Note != "":
		n = x.tally.countNotes(c)
	case c.Operation != "":
		n = x.tally.countOperations(c, x.clients.history)
	case c.Fault != "":
		return x.phases.count(c.Fault), ""
	default:
		return x.lost()
	}
	asked := c
	asked.Outcome, asked.Value = "", nil
	switch {
	case n > 0:
	case !x.phases.came(c.During):
		idle = "the run had no such phase"
	case c.Operation != "" && (c.Outcome != "" || c.Value != nil) && x.tally.countOperations(asked, x.clients.history) == 0:
		idle = "no such operation began"
	}
	return n, idle
}

func (t *tally) countNotes(c spec.Condition) int64 {
	n := int64(0)
	for _, noted := range t.notes {
		if noted.note.Kind == c.Note && (c.Node == 0 || c.Node == noted.node) &&
			strings.Contains(noted.note.Text, c.Text) && t.phases.in(c.During, noted.at) {
			n++
		}
	}
	return n
}

// spread returns how long each node that makes notes of a kind took to make one after each first note of another kind,
// with the same slot or a later one. A node that never did so took until the end.
func (t *tally) spread(since, until protocols.NoteKind, end time.Duration) (all []time.Duration) {
	heard, begun := map[protocols.NodeID][]noted{}, map[uint64]bool{}
	for _, n := range t.notes {
		if n.note.Kind == until {
			heard[n.node] = append(heard[n.node], n)
		}
	}
	for _, first := range t.notes {
		slot := first.note.Slot
		if first.note.Kind != since || begun[slot] {
			continue
		}
		begun[slot] = true
		for _, notes := range heard {
			took := end - first.at
			if at := slices.IndexFunc(notes, func(n noted) bool { return n.note.Slot >= slot }); at >= 0 {
				took = max(notes[at].at-first.at, 0) // it may hear of it before the node that made the first note does
			}
			all = append(all, took)
		}
	}
	return all
}

func (t *tally) countOperations(c spec.Condition, ops history.History) int64 {
	n := int64(0)
	for i := range ops {
		op := &ops[i]
		switch {
		case c.Operation != spec.AnyOperation && c.Operation != kindOf(op),
			c.Side != "" && c.Side != op.Side,
			c.Client != 0 && uint64(c.Client) != op.Session,
			c.Outcome != "" && c.Outcome != string(op.Outcome),
			c.Value != nil && !touches(op, history.Some(*c.Value)),
			!t.phases.in(c.During, time.Duration(op.Invoke)):
		default:
			n++
		}
	}
	return n
}

// touches reports whether an operation writes or reads a value, alone or among others; a
// transfer's value is its amount.
func touches(op *history.Operation, value history.Value) bool {
	switch op.Kind {
	case history.Read:
		return op.Out == value || slices.Contains(op.Out.Siblings(), value)
	case history.Transfer:
		return strconv.FormatInt(op.Amount, 10) == value.Text
	case history.Txn:
		return slices.ContainsFunc(op.MicroOps, func(s history.MicroOp) bool {
			return !s.Read && s.In == value.Text || slices.Contains(s.Out, value.Text)
		})
	}
	return op.In == value
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
