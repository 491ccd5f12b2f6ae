package twopc

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
)

// heuristicDamageInvariant returns the invariant that a participant eventually reports a wrong
// heuristic decision, and that no node reports damage that did not happen.
func damageReported() protocols.Invariant {
	return protocols.Invariant{
		Name:       "heuristic-damage",
		Statement:  "Once all faults are repaired, a participant reports any heuristic decision that contradicts the coordinator's. No node reports damage that did not happen.",
		Source:     "X/Open: Distributed Transaction Processing: The XA Specification, 1991 (heuristic completion); Mohan, Lindsay, Obermarck: Transaction Management in the R* Distributed Database Management System, TODS 1986",
		Notes:      []protocols.NoteKind{notes.TxnStarted, notes.Decided, notes.Heuristic, notes.HeuristicDamage},
		NewWatcher: func() protocols.Watcher { return &Damages{map[uint64]Fate{}} },
	}
}

// DamageWatcher checks the invariant "heuristic-damage". Its state does not depend on the order of
// the notes, which lets the model checker merge more states.
type Damages struct {
	// Transactions holds the notes seen so far, by transaction ID.
	Transactions map[uint64]Fate
}

// TransactionReports collects the notes that nodes have emitted about one transaction.
type Fate struct {
	// StartTime is the time of the first note about the transaction.
	Begun time.Duration
	// Decisions holds the notes that a node has applied or announced a decision.
	Decided Sayings
	// Heuristics holds the notes that a node has made a heuristic decision.
	Alone Sayings
	// Damage holds the notes that a node has learned of heuristic damage.
	Damaged Sayings
}

// ReportSet is a set of reports, sorted by node and decision.
type Sayings []Saying

// Report is one node's note about the decision on a transaction.
type Saying struct {
	// Node is the name of the node.
	Name string
	// Decision is notes.Commit or notes.Abort.
	Text string
	// Step is the step in which the node first emitted the note.
	Step uint64
}

// add inserts a report, unless the set has one with the same node and decision.
func (all *Sayings) add(s Saying) {
	at, known := slices.BinarySearchFunc(*all, s, func(a, b Saying) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Text, b.Text))
	})
	if !known {
		*all = slices.Insert(*all, at, s)
	}
}

// globalDecision returns the transaction's real decision, as reported by a node that did not decide
// heuristically or in a report of damage. It returns "" if there is no such report.
func (f *Fate) truth() string {
	for _, s := range f.Decided {
		if !slices.Contains(f.Alone, s) { // A heuristic decision also emits Decided, in the same step.
			return s.Text
		}
	}
	if len(f.Damaged) > 0 {
		return f.Damaged[0].Text
	}
	return ""
}

// Observe records a note, and returns a violation if the note is a false report of damage. It
// implements protocols.Watcher.
func (d *Damages) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	f, known := d.Transactions[said.Slot]
	if !known {
		f.Begun = said.Time
	}
	defer func() { d.Transactions[said.Slot] = f }()
	s := Saying{said.Name, said.Text, said.Step}
	switch said.Kind {
	case notes.Decided:
		f.Decided.add(s)
	case notes.Heuristic:
		f.Alone.add(s)
	case notes.HeuristicDamage:
		violation = f.wrongly(said.Slot, s)
		f.Damaged.add(s)
		return true, violation
	}
	truth := f.truth()
	return slices.ContainsFunc(f.Alone, func(s Saying) bool { return s.Text == truth }), i18n.Message{}
}

// checkDamageReport returns a violation if a report of damage names the wrong decision, or if no
// heuristic decision contradicts that decision. Otherwise it returns the zero Message.
func (f *Fate) wrongly(id uint64, s Saying) i18n.Message {
	if truth := f.truth(); truth != "" && truth != s.Text {
		return i18n.New("commit.damage.wrong-decision", "Node", s.Name, "Transaction", resource.ID(id),
			"Reported", decisionName(s.Text), "Decision", decisionName(truth))
	}
	if !slices.ContainsFunc(f.Alone, func(o Saying) bool { return o.Text != s.Text }) {
		return i18n.New("commit.damage.no-heuristic", "Node", s.Name, "Transaction", resource.ID(id), "Decision", decisionName(s.Text))
	}
	return i18n.Message{}
}

// decisionName returns the translatable word for the decision notes.Commit or notes.Abort.
func decisionName(decision string) i18n.Message {
	if decision == notes.Commit {
		return i18n.New("commit.decision.commit")
	}
	return i18n.New("commit.decision.abort")
}

// Pending describes a wrong heuristic decision that its participant has not reported yet, and
// returns the time at which the transaction began. It returns the zero Message if there is none. It
// implements protocols.LivenessWatcher.
func (d *Damages) Pending() (missing i18n.Message, since time.Duration) {
	for _, number := range slices.Sorted(maps.Keys(d.Transactions)) {
		f := d.Transactions[number]
		truth := f.truth()
		for _, s := range f.Alone {
			if truth != "" && truth != s.Text && !slices.ContainsFunc(f.Damaged, func(o Saying) bool { return o.Name == s.Name }) {
				return i18n.New("commit.damage.unreported", "Node", s.Name, "Transaction", resource.ID(number), "Step", i18n.Step(s.Step),
					"Heuristic", decisionName(s.Text), "Decision", decisionName(truth)), f.Begun
			}
		}
	}
	return i18n.Message{}, 0
}
