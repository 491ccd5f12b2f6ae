package twopc

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
)

// damageReported is the invariant of heuristic decisions: a node that decides wrongly on
// its own eventually says so, and no other node reports damage.
func damageReported() protocols.Invariant {
	return protocols.Invariant{
		Name:       "heuristic-damage",
		Statement:  "A participant whose own decision contradicts the transaction's reports it once all faults are repaired; nobody reports damage where there is none.",
		Source:     "X/Open: Distributed Transaction Processing: The XA Specification, 1991 (heuristic completion); Mohan, Lindsay, Obermarck: Transaction Management in the R* Distributed Database Management System, TODS 1986",
		Notes:      []protocols.NoteKind{notes.TxnStarted, notes.Decided, notes.Heuristic, notes.HeuristicDamage},
		NewWatcher: func() protocols.Watcher { return &Damages{map[uint64]Fate{}} },
	}
}

// Damages is its watcher. It does not keep the order of what it hears, which is irrelevant.
type Damages struct{ Transactions map[uint64]Fate }

// Fate is what was said of one transaction.
type Fate struct {
	Begun time.Duration
	// Decided holds the nodes that reported the decision, Alone those that decided on their
	// own, Damaged those that reported damage.
	Decided, Alone, Damaged Sayings
}

// Sayings are ordered by name and text, and each is there once.
type Sayings []Saying

// Saying is what a node said of a transaction.
type Saying struct {
	Name, Text string
	Step       uint64
}

func (all *Sayings) add(s Saying) {
	at, known := slices.BinarySearchFunc(*all, s, func(a, b Saying) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Text, b.Text))
	})
	if !known {
		*all = slices.Insert(*all, at, s)
	}
}

// truth is the decision reported by nodes that did not decide on their own; "" if there is
// no such report.
func (f *Fate) truth() string {
	for _, s := range f.Decided {
		if !slices.Contains(f.Alone, s) { // it carries out what it decides by itself in the same step
			return s.Text
		}
	}
	if len(f.Damaged) > 0 {
		return f.Damaged[0].Text
	}
	return ""
}

// Observe implements protocols.Watcher.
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
		violation = i18n.Plain(f.wrongly(said.Slot, s))
		f.Damaged.add(s)
		return true, violation
	}
	truth := f.truth()
	return slices.ContainsFunc(f.Alone, func(s Saying) bool { return s.Text == truth }), i18n.Message{}
}

// wrongly describes what is wrong with a node's damage report, "" if nothing is.
func (f *Fate) wrongly(number uint64, s Saying) string {
	otherwise := func(o Saying) bool { return o.Text != s.Text }
	if truth := f.truth(); truth != "" && truth != s.Text {
		return fmt.Sprintf("%s says that transaction %s was decided to %s, which others had decided to %s",
			s.Name, display.Slot(number), s.Text, truth)
	}
	if !slices.ContainsFunc(f.Alone, otherwise) {
		return fmt.Sprintf("%s speaks of damage to transaction %s, decided to %s, but no participant had decided otherwise by itself",
			s.Name, display.Slot(number), s.Text)
	}
	return ""
}

// Pending implements protocols.LivenessWatcher.
func (d *Damages) Pending() (missing i18n.Message, since time.Duration) {
	for _, number := range slices.Sorted(maps.Keys(d.Transactions)) {
		f := d.Transactions[number]
		truth := f.truth()
		for _, s := range f.Alone {
			if truth != "" && truth != s.Text && !slices.ContainsFunc(f.Damaged, func(o Saying) bool { return o.Name == s.Name }) {
				return i18n.Plain(fmt.Sprintf("%s decided to %s transaction %s by itself at step %d, which was decided to %s, and has not said so",
					s.Name, s.Text, display.Slot(number), s.Step, truth)), f.Begun
			}
		}
	}
	return i18n.Message{}, 0
}
