package record

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/sim"
)

// transactionMeter follows each transaction with several participants, to learn what a reader would find at each of them.
type transactionMeter struct {
	all  []*followedTransaction
	byID map[uint64]*followedTransaction
	// open holds those that are undecided, or on which the participants do not agree yet.
	open []*followedTransaction
	// isRunning says, by the index of a node, whether it could answer a reader after the last step.
	isRunning []bool
}

type followedTransaction struct {
	measure.Transaction
	branches []followedBranch
	isOpen   bool
	// hasCommit and hasAbort say what nodes have decided.
	hasCommit, hasAbort bool
}

type followedBranch struct {
	node protocols.NodeID
	// isUnisolated is true for a commit.Unisolated, at which isHeld stands for a reservation instead of a lock.
	isUnisolated                             bool
	isReadOnly, isDecided, isApplied, isHeld bool
}

// observe updates the transactions that a step may have changed.
func (m *transactionMeter) observe(w *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok {
			m.observeNote(w, step, &note)
		}
	}
	if m.all == nil {
		return
	}
	hasNodeChanged := m.updateRunning(w)
	if step.Node == 0 && !hasNodeChanged {
		return
	}
	m.open = slices.DeleteFunc(m.open, func(t *followedTransaction) bool {
		for i := range t.branches {
			// What an unisolated participant shows changes only with a note, and to ask it takes long.
			if b := &t.branches[i]; m.isRunning[b.node-1] && (hasNodeChanged || b.node == step.Node && !b.isUnisolated) {
				t.inspect(w, b, int64(step.Time))
			}
		}
		t.record(m.isRunning, int64(step.Time))
		if t.isOpen = !t.isSettled(); !t.isOpen && t.SettledAt == 0 {
			t.SettledAt = int64(step.Time)
		}
		return !t.isOpen
	})
}

// updateRunning updates m.isRunning, and reports whether that has changed.
func (m *transactionMeter) updateRunning(w *sim.World) (hasChanged bool) {
	for i := range w.Nodes {
		isRunning := w.Nodes[i].Up && !w.Nodes[i].Paused && invariant.ResourceOf(w.Nodes[i].Node) != nil
		hasChanged = hasChanged || isRunning != m.isRunning[i]
		m.isRunning[i] = isRunning
	}
	return hasChanged
}

func (m *transactionMeter) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	t := m.byID[note.Slot]
	switch info, _ := note.Value.(protocols.TxnInfo); {
	case note.Kind == protocols.TxnStarted && t == nil && len(info.Participants) > 1:
		t = m.add(w, note.Slot, info)
		t.StartedAt = int64(step.Time)
	case t == nil || note.Kind != protocols.Voted && note.Kind != protocols.Decided:
		return
	}
	if !t.isOpen {
		t.isOpen, m.open = true, append(m.open, t)
	}
	isCommit := note.Kind == protocols.Decided && note.Text == protocols.Commit
	t.hasCommit, t.hasAbort = t.hasCommit || isCommit, t.hasAbort || note.Kind == protocols.Decided && !isCommit
	at := slices.IndexFunc(t.branches, func(b followedBranch) bool { return b.node == step.Node })
	if at < 0 {
		return
	}
	b := &t.branches[at]
	b.isReadOnly = b.isReadOnly || note.Text == protocols.VoteReadOnly
	if t.inspect(w, b, int64(step.Time)); note.Kind == protocols.Decided && !b.isUnisolated && !b.isDecided {
		b.isDecided, b.isApplied = true, isCommit
	}
}

func (m *transactionMeter) add(w *sim.World, id uint64, info protocols.TxnInfo) *followedTransaction {
	if m.all == nil {
		m.byID, m.isRunning = map[uint64]*followedTransaction{}, make([]bool, len(w.Nodes))
	}
	t := &followedTransaction{ID: id}
	if info.Client > 0 && int(info.Client) <= len(w.Clients) && info.Request-1 < uint64(len(w.Clients[info.Client-1].Script)) {
		t.Operation = w.Clients[info.Client-1].Script[info.Request-1].Number
	}
	isUnisolated := slices.ContainsFunc(w.Nodes, func(machine sim.Machine) bool {
		_, is := invariant.ResourceOf(machine.Node).(commit.Unisolated)
		return is
	})
	for _, node := range info.Participants {
		t.branches = append(t.branches, followedBranch{node: node, isUnisolated: isUnisolated})
	}
	m.all, m.byID[id] = append(m.all, t), t
	return t
}

// inspect asks a participant what it holds for the transaction.
func (t *followedTransaction) inspect(w *sim.World, b *followedBranch, now int64) {
	resource := invariant.ResourceOf(w.Nodes[b.node-1].Node)
	if resource == nil {
		return
	}
	b.isHeld = resource.Locked(t.ID) > 0
	if unisolated, ok := resource.(commit.Unisolated); ok {
		wasApplied := b.isApplied
		if b.isApplied = unisolated.IsApplied(t.ID); wasApplied && !b.isApplied && t.UndoneAt == 0 {
			t.UndoneAt = now
		}
	}
}

// record begins and ends the transaction's periods.
func (t *followedTransaction) record(isRunning []bool, now int64) {
	showsNew, showsOld := false, false
	for _, b := range t.branches {
		holds := &t.Locks
		if b.isUnisolated {
			holds = &t.Reservations
		}
		last := slices.IndexFunc(*holds, func(h measure.Hold) bool { return h.Node == b.node && h.To == history.Never })
		switch isHolding := isRunning[b.node-1] && b.isHeld; {
		case isHolding && last < 0:
			*holds = append(*holds, measure.Hold{Node: b.node, Window: measure.Window{From: now, To: history.Never}})
		case !isHolding && last >= 0:
			(*holds)[last].To = now
		}
		if isRunning := isRunning[b.node-1]; !b.isReadOnly && (b.isUnisolated && (isRunning || !b.isHeld) || isRunning && !b.isHeld) {
			showsNew, showsOld = showsNew || b.isApplied, showsOld || !b.isApplied
		}
	}
	switch wasHalf := t.IsHalfAt(now); {
	case showsNew && showsOld && !wasHalf:
		t.Half = append(t.Half, measure.Window{From: now, To: history.Never})
	case !(showsNew && showsOld) && wasHalf:
		t.Half[len(t.Half)-1].To = now
	}
	// An unisolated participant may undo what it has committed, so its decisions are not final.
	if t.hasCommit && t.hasAbort && !t.branches[0].isUnisolated && t.SplitAt == 0 {
		t.SplitAt = now
	}
}

// isSettled reports whether only a note can still change what readers find.
func (t *followedTransaction) isSettled() bool {
	hasNew := slices.ContainsFunc(t.branches, func(b followedBranch) bool { return b.isApplied && !b.isReadOnly })
	return (t.hasCommit || t.hasAbort) && !slices.ContainsFunc(t.branches, func(b followedBranch) bool {
		return b.isHeld || b.isApplied != hasNew && !b.isReadOnly
	})
}

// transactions returns the transactions in the order in which they began.
func (m *transactionMeter) transactions() (all []measure.Transaction) {
	for _, t := range m.all {
		for _, b := range t.branches {
			if !b.isReadOnly {
				t.Participants = append(t.Participants, b.node)
			}
			if !b.isReadOnly && b.isApplied {
				t.Applied = append(t.Applied, b.node)
			}
		}
		all = append(all, t.Transaction)
	}
	return all
}
