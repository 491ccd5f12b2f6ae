package txnmanager

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
)

// HeuristicDamageInvariant returns the invariant about heuristic damage, a participant's unilateral
// decision that contradicts the coordinator's. It says that the participant eventually reports such
// damage, that no node reports damage that did not happen, and that no node takes a guess for the outcome.
func HeuristicDamageInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name:       "heuristic-damage",
		Statement:  "Once all faults are repaired, a participant reports any heuristic decision that contradicts the outcome. No node reports damage that did not happen, or takes a guess for the outcome.",
		Source:     "X/Open: Distributed Transaction Processing: The XA Specification, 1991 (heuristic completion); Mohan, Lindsay, Obermarck: Transaction Management in the R* Distributed Database Management System, TODS 1986",
		Notes:      []protocols.NoteKind{protocols.TxnStarted, protocols.Decided, protocols.Heuristic, protocols.HeuristicDamage},
		NewWatcher: func() protocols.Watcher { return &DamageWatcher{map[uint64]TransactionReports{}} },
	}
}

// DamageWatcher checks that a participant reports any unilateral (heuristic) decision that
// contradicts the coordinator's, and that no node reports such damage falsely. Its state does not
// depend on the order of the events that it sees, which lets the model checker merge more states.
type DamageWatcher struct {
	// Transactions holds what the nodes have reported so far about each transaction, by ID.
	Transactions map[uint64]TransactionReports
}

// TransactionReports collects what the nodes have reported in the trace about the outcome of one
// transaction.
type TransactionReports struct {
	// StartTime is the time at which any node first reported on the transaction.
	StartTime time.Duration
	// Decisions lists the nodes that have applied or announced the real outcome, each with that decision.
	Decisions ReportSet
	// Heuristics lists the nodes that have decided unilaterally while in doubt, each with its
	// decision.
	Heuristics ReportSet
	// Damage lists the nodes that have learned that a unilateral decision was wrong, each with the
	// real decision.
	Damage ReportSet
	// Guesser is the node whose next report of a decision only repeats its heuristic decision, or "".
	Guesser string
}

// ReportSet is a set of nodes' reports about the decision on one transaction, sorted by node and
// decision.
type ReportSet []Report

// Report records that one node has reported, in the trace, a decision on a transaction.
type Report struct {
	// Node is the name of the node.
	Node string
	// Decision is protocols.Commit or protocols.Abort.
	Decision string
	// Step is the number of the simulation step in which the node first made this report.
	Step uint64
}

// add inserts a node's report that it has committed or aborted a transaction, unless the set
// already has one with the same node and decision.
func (set *ReportSet) add(report Report) {
	at, known := slices.BinarySearchFunc(*set, report, func(a, p Report) int {
		return cmp.Or(cmp.Compare(a.Node, p.Node), cmp.Compare(a.Decision, p.Decision))
	})
	if !known {
		*set = slices.Insert(*set, at, report)
	}
}

// globalDecision returns the transaction's real outcome, as opposed to a participant's unilateral
// (heuristic) decision. It takes the outcome from a node that decided by the normal protocol, or
// infers it from a report that a unilateral decision was wrong. It returns "" if there is neither.
func (t *TransactionReports) globalDecision() string {
	if len(t.Decisions) > 0 {
		return t.Decisions[0].Decision
	}
	if len(t.Damage) > 0 {
		return t.Damage[0].Decision
	}
	return ""
}

// Observe checks a node's report about a transaction. Heuristic damage means that a participant's
// unilateral decision contradicts the coordinator's. Observe returns a violation if the report
// claims such damage although there is none. The first result is true if the report tested the
// invariant, by claiming damage or by showing that a unilateral decision was right.
func (d *DamageWatcher) Observe(note protocols.NoteEvent) (tested bool, violation i18n.Message) {
	f, known := d.Transactions[note.Slot]
	if !known {
		f.StartTime = note.Time
	}
	defer func() { d.Transactions[note.Slot] = f }()
	s := Report{note.Name, note.Text, note.Step}
	switch note.Kind {
	case protocols.Decided:
		if f.Guesser == s.Node {
			f.Guesser = ""
		} else {
			f.Decisions.add(s)
		}
	case protocols.Heuristic:
		f.Heuristics.add(s)
		f.Guesser = s.Node
	case protocols.HeuristicDamage:
		violation = f.checkDamageReport(note.Slot, s)
		f.Damage.add(s)
		return true, violation
	}
	global := f.globalDecision()
	return slices.ContainsFunc(f.Heuristics, func(s Report) bool { return s.Decision == global }), f.checkAgreement(note.Slot)
}

// checkAgreement returns a violation if nodes differ on the real outcome of a transaction on which one has guessed.
// The invariant ac1 cannot tell, because it counts the guess as a decision.
func (t *TransactionReports) checkAgreement(id uint64) i18n.Message {
	for _, other := range t.Decisions {
		if first := t.Decisions[0]; len(t.Heuristics) > 0 && other.Decision != first.Decision {
			return i18n.New("commit.damage.split", "Transaction", resource.ID(id), "Node", first.Node, "Decision", decisionName(first.Decision),
				"Peer", other.Node, "PeerDecision", decisionName(other.Decision))
		}
	}
	return i18n.Message{}
}

// checkDamageReport verifies a node's claim of heuristic damage: that a participant decided
// transaction id on its own, and differently from the coordinator. It returns a violation if the
// claim misstates the coordinator's decision, or if no participant decided differently. Otherwise
// it returns the zero Message.
func (t *TransactionReports) checkDamageReport(id uint64, report Report) i18n.Message {
	if global := t.globalDecision(); global != "" && global != report.Decision {
		return i18n.New("commit.damage.wrong-decision", "Node", report.Node, "Transaction", resource.ID(id),
			"Reported", decisionName(report.Decision), "Decision", decisionName(global))
	}
	if !slices.ContainsFunc(t.Heuristics, func(o Report) bool { return o.Decision != report.Decision }) {
		return i18n.New("commit.damage.no-heuristic", "Node", report.Node, "Transaction", resource.ID(id), "Decision", decisionName(report.Decision))
	}
	return i18n.Message{}
}

// decisionName returns the translatable word for the decision protocols.Commit or protocols.Abort.
func decisionName(decision string) i18n.Message {
	if decision == protocols.Commit {
		return i18n.New("commit.decision.commit")
	}
	return i18n.New("commit.decision.abort")
}

// Pending looks for unreported heuristic damage: a participant that committed or aborted on its
// own, contrary to the coordinator's decision, and has not reported the conflict yet, or a guess whose
// outcome no node has learned. It returns a
// description of the case and the time at which the transaction began, or the zero Message if there
// is none. It implements protocols.LivenessWatcher.
func (d *DamageWatcher) Pending() (missing i18n.Message, since time.Duration) {
	for _, number := range slices.Sorted(maps.Keys(d.Transactions)) {
		f := d.Transactions[number]
		global := f.globalDecision()
		for _, s := range f.Heuristics {
			if global == "" {
				return i18n.New("commit.damage.unconfirmed", "Node", s.Node, "Transaction", resource.ID(number), "Step", i18n.Step(s.Step)), f.StartTime
			}
			if global != s.Decision && !slices.ContainsFunc(f.Damage, func(o Report) bool { return o.Node == s.Node }) {
				return i18n.New("commit.damage.unreported", "Node", s.Node, "Transaction", resource.ID(number), "Step", i18n.Step(s.Step),
					"Heuristic", decisionName(s.Decision), "Decision", decisionName(global)), f.StartTime
			}
		}
	}
	return i18n.Message{}, 0
}
