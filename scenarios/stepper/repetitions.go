package stepper

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// repetitionFinder finds the steps that tell a reader nothing new, such as the votes of a minority that never gets a leader.
// Such a step goes back to a timer, neither writes nor answers a client, and has looked the same before since the last fault.
type repetitionFinder struct {
	seen map[string]bool
	// fromTimer holds the IDs of the packets that go back to a timer.
	fromTimer map[uint64]bool
}

// observe reports whether a step is a repetition. A routine step is none.
func (f *repetitionFinder) observe(w *sim.World, step *sim.Step, isRoutine bool) bool {
	kind := step.Choice.Kind
	if f.seen == nil || step.Fault != nil || step.Stopped != 0 || kind == sim.Restart || kind == sim.Pause || kind == sim.Resume {
		f.seen = map[string]bool{}
	}
	if f.fromTimer == nil {
		f.fromTimer = map[uint64]bool{}
	}
	isPacket := (kind == sim.Deliver || kind == sim.Drop) && step.Choice.ID != 0 // Real nodes do not number their packets.
	if kind != sim.Fire && kind != sim.Break && !(isPacket && f.fromTimer[step.Choice.ID]) {
		return false
	}
	for _, packet := range step.Sent {
		f.fromTimer[packet.ID] = true
	}
	if isRoutine {
		return false
	}
	look, hasLastingEffect := describeLook(w, step)
	wasSeen := f.seen[look]
	f.seen[look] = true
	return wasSeen && !hasLastingEffect
}

// describeLook returns a text that is the same for two steps if a diagram shows the same of both.
func describeLook(w *sim.World, step *sim.Step) (look string, hasLastingEffect bool) {
	narrator := narrate.Of(w.Setup())
	look = fmt.Sprint(step.Choice.Kind, step.Choice.Node, step.Choice.Peer)
	switch event := step.Event.(type) {
	case protocols.Received:
		look += narrator.MessageLabel(event.Message).String()
	case protocols.TimerFired:
		look += event.Timer.Name
	}
	for _, effect := range step.Effects {
		switch effect := effect.(type) {
		case protocols.Persist, protocols.Reply:
			hasLastingEffect = true
		case protocols.Note:
			look += fmt.Sprint(effect.Kind, effect.Text, effect.Term, effect.Slot)
		}
	}
	return look, hasLastingEffect
}

// FoldedRow is a row of the diagram at the level of messages. It stands for one step, for the copies of one
// message, or for all repetitions between two requests or faults.
type FoldedRow struct {
	// Row describes the last of the steps. For repetitions it has only Step and Label.
	Row
	// Arrows holds the sender and the receiver of each message between nodes. It is nil for repetitions.
	Arrows []network.Pair
	// Repeaters lists the nodes at which repetitions have happened. It is nil for any other row.
	Repeaters []protocols.NodeID

	count int // the number of repetitions
}

// Marks returns the row's symbol, and the nodes on whose lines it stands.
func (r *FoldedRow) Marks() (glyph rune, nodes []protocols.NodeID) {
	if r.Repeaters != nil {
		return '↻', r.Repeaters
	}
	for _, arrow := range r.Arrows {
		nodes = append(nodes, arrow.To)
	}
	if node := cmp.Or(r.Node, r.From); nodes == nil && node != 0 {
		nodes = []protocols.NodeID{node}
	}
	return r.Kind.Glyph(), nodes
}

const (
	// stepsPerFoldedRow is how many notable steps are looked at for each row that is wanted.
	stepsPerFoldedRow = 8
	// maxFoldedSteps is how many steps of any kind are.
	maxFoldedSteps = 50_000
	// maxFoldDistance is how many rows may lie between two copies of a message.
	maxFoldDistance = 3
)

// FoldedRows returns at most limit rows, which end with the step being viewed. That step has a row even if it is
// routine, unless the user has let time pass beyond it.
func (t *Tree) FoldedRows(limit int) (rows []FoldedRow) {
	b, first := t.Branch(), t.Step()
	for notable := 0; first > max(1, b.openingStep, t.Step()-maxFoldedSteps) && notable < limit*stepsPerFoldedRow; first-- {
		if !b.IsRoutine(first) {
			notable++
		}
	}
	sinceAction := 0 // the first row after the last request or fault
	for step := max(first, b.openingStep+1); step <= t.Step(); step++ {
		switch isCurrent := step == t.Step() && t.until == 0; {
		case b.steps.at(step).repeats && !isCurrent:
			rows = t.foldRepetition(rows, sinceAction, step)
		case !b.IsRoutine(step) || isCurrent:
			rows = foldCopy(rows, sinceAction, t.Row(step))
			if b.Outline(step).Kind == StepInvoke || b.FaultsAt(step).Step == step {
				sinceAction = len(rows)
			}
		}
	}
	rows = rows[max(0, len(rows)-limit):]
	for i := range rows {
		if row := &rows[i]; row.Repeaters != nil {
			slices.Sort(row.Repeaters)
			row.Label = i18n.New("stepper.repetitions", "Count", row.count, "Label", t.Row(row.Step).Label)
		}
	}
	return rows
}

// foldRepetition adds a step to the row of repetitions among rows[from:], or appends such a row. A message names the row
// rather than a timer.
func (t *Tree) foldRepetition(rows []FoldedRow, from, step int) []FoldedRow {
	at := from + slices.IndexFunc(rows[from:], func(r FoldedRow) bool { return r.Repeaters != nil })
	if at < from {
		at, rows = len(rows), append(rows, FoldedRow{Step: step})
	}
	b := t.Branch()
	outline := b.Outline(step)
	if moved := rows[at]; outline.Kind == StepReceive && b.Outline(moved.Step).Kind != StepReceive {
		moved.Step = step
		at, rows = len(rows)-1, append(slices.Delete(rows, at, at+1), moved) // The rows stay in the order of time.
	}
	row := &rows[at]
	if row.count++; !slices.Contains(row.Repeaters, cmp.Or(outline.From, outline.Node)) {
		row.Repeaters = append(row.Repeaters, cmp.Or(outline.From, outline.Node))
	}
	return rows
}

// foldCopy adds the message of next to a row among rows[from:] that has a copy of it, or appends next. A row has one
// sender or one receiver. Replies are folded only into the last row, since a quorum of them may have had an effect in between.
func foldCopy(rows []FoldedRow, from int, next Row) []FoldedRow {
	if next.From == 0 || next.Node == 0 {
		return append(rows, FoldedRow{Row: next})
	}
	arrow := network.Pair{From: next.From, To: next.Node}
	for i := len(rows) - 1; i >= max(from, len(rows)-1-maxFoldDistance); i-- {
		row := &rows[i]
		if row.Arrows == nil || row.Kind != next.Kind || !row.Label.Equal(next.Label) || slices.Contains(row.Arrows, arrow) {
			continue
		}
		isBroadcast := row.Cause == next.Cause && row.Arrows[0].From == arrow.From
		areReplies := !slices.ContainsFunc(rows[i+1:], func(r FoldedRow) bool { return r.Repeaters == nil }) &&
			!slices.ContainsFunc(row.Arrows, func(a network.Pair) bool { return a.To != arrow.To })
		if isBroadcast && row.From == arrow.From || areReplies {
			row.Row, row.Arrows = next, append(row.Arrows, arrow)
			return rows
		}
	}
	return append(rows, FoldedRow{Row: next, Arrows: []network.Pair{arrow}})
}
