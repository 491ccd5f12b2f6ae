package twopc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/mutant"
)

// mutantSet supplies the list of known bugs of two-phase commit to package mutant, which plants
// them in nodes to test that the checkers detect them.
type mutantSet struct{}

// Mutants returns the known bugs that can be planted in two-phase commit to test that the checkers
// find them.
func (mutantSet) Mutants() []protocols.Mutant { return mutants }

// mutants lists known bugs of two-phase commit that can be planted in a node.
var mutants = []protocols.Mutant{
	{
		Name: "2pc-answer-before-logged", Property: "ac1",
		Bug:      "a coordinator replies to the client and notifies the participants before its commit record is durable",
		Source:   "Gray: Notes on Data Base Operating Systems, 1978, on the commit record; any group commit that replies before it syncs",
		Scenario: "2pc-in-doubt-inquiry", Seeds: 500,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  skipForceOf(func(r Decision) bool { return r.Decision == resource.Commit }),
	},
	{
		Name: "2pc-yes-before-prepared", Property: "in-doubt-locks",
		Bug:      "a participant votes YES before the prepared record is on its disk",
		Source:   "MySQL before 5.7, where a prepared XA transaction did not survive (bug 12161)",
		Scenario: "2pc-coordinator-crash", Seeds: 500,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  skipForceOf(func(resource.Prepared) bool { return true }),
	},
	{
		Name: "2pc-empty-disk-presumes", Property: "ac1",
		Bug:      "a coordinator whose lost disk was replaced by an empty one presumes that what it had committed was aborted",
		Source:   "presumed abort (Mohan, Lindsay and Obermarck, 1986) after the loss of the log",
		Scenario: "2pc-lost-disk", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "lost-disks"},
		Rule:  mutant.IgnoreDiskLoss,
	},
	{
		Name: "2pc-abort-before-logged", Property: "force-order",
		Bug:      "a participant that has not voted tells a peer in doubt to abort before its own abort record is durable, and votes YES after a crash",
		Source:   "Bernstein, Hadzilacos, Goodman, 1987, section 7.4: in cooperative termination, a participant that has not voted aborts unilaterally",
		Scenario: "2pc-in-doubt-inquiry", Seeds: 500,
		Check: protocols.MutantCheck{DefaultModel: "presumed-commit"},
		Rule:  skipForceOf(func(r resource.Resolved) bool { return r.Decision == resource.Abort }),
	},
	{
		Name: "2pc-prepared-aborts", Property: "ac1",
		Bug:      "a participant that has voted YES aborts when it times out waiting for the decision",
		Source:   "Bernstein, Hadzilacos, Goodman, 1987, section 7.4: the classic error in handling the time-out",
		Scenario: "2pc-coordinator-crash", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "crashes"},
		Rule:  mutant.Before(abortInDoubt),
	},
	{
		Name: "2pc-shipped-and-forgotten", Property: "linearizable",
		Bug:      "a coordinator that is also a participant sends its decision before it has applied it, and forgets its own branch when it recovers",
		Source:   "MySQL bug 98288: XA COMMIT reaches the binary log, and so the replicas, before the storage engine",
		Scenario: "2pc-coordinator-crash", Seeds: 100,
		Check: protocols.MutantCheck{DefaultModel: "fsync"},
		Rule:  mutant.Before(forgetOwnBranch),
	},
	{
		Name: "2pc-votes-before-locks", Property: "linearizable",
		Bug:      "a coordinator requests votes before all participants have executed, so that a read-only participant releases its locks too early",
		Source:   "Mohan, Lindsay and Obermarck, 1986, section 3.3: a read-only vote is safe only after all locks are taken; Eswaran et al., 1976, on two-phase locking",
		Scenario: "2pc-readers", Seeds: 500,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 10, Scenario: `
parameters: {ranges: "k2,k3,k4"}
cluster: {nodes: 4}
clients: [{name: c1, at: n3}, {name: c2, at: n4}]
workload:
  script:
    - {at: 1s, client: c1, write: k1, value: 2}
    - {at: 2s, client: c2, write: k2, value: 2}
    - {at: 9s, client: c1, transfer: {from: k1, to: k1b, amount: 1, also-read: k2}}
    - {at: 9s, client: c2, transfer: {from: k2, to: k2b, amount: 1, also-read: k1}}
check: {from: 3s, clients: 2, idle: 0}
`},
		Rule: mutant.After(voteBeforeLocks),
	},
	{
		Name: "2pc-guess-passed-on", Property: "heuristic-damage",
		Bug:      "a participant that has decided heuristically tells a peer in doubt its guess as if it were the outcome",
		Source:   "X/Open XA, 1991: a heuristic decision completes only one branch of a transaction",
		Scenario: "2pc-heuristic", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "no model has heuristic decisions"},
		Rule:  mutant.After(passGuessOn),
	},
	{
		Name: "2pc-guess-forgotten", Property: "heuristic-damage",
		Bug:      "a participant keeps no record of its heuristic decision, and so never reports that it was wrong",
		Source:   "X/Open XA, 1991: a resource manager must remember a heuristic decision until xa_forget",
		Scenario: "2pc-heuristic", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "a missing report shows only at the end of a run"},
		Rule:  mutant.After(forgetGuesses),
	},
}

// skipForceOf returns a planted bug that makes a node treat some disk writes as durable without
// waiting for the fsync. It affects each write with a log record of type R for which matches is
// true.
func skipForceOf[R any](matches func(R) bool) protocols.MutantRule {
	return mutant.SkipFsync(func(_ *protocols.MutantNode, writes []protocols.Write) bool {
		return slices.ContainsFunc(writes, func(w protocols.Write) bool {
			write, _ := w.(protocols.Append)
			record, ok := write.Record.(R)
			return ok && matches(record)
		})
	})
}

// abortInDoubt is a planted bug that makes a participant that has voted YES abort when it times out
// waiting for the decision. It replaces the timer event with a forged abort from the coordinator.
func abortInDoubt(_ protocols.Node, event protocols.Event) protocols.Event {
	fired, _ := event.(protocols.TimerFired)
	if fired.Timer.Name != timerDoubt {
		return event
	}
	id := resource.ID(fired.Timer.Key)
	return protocols.Received{
		From: id.Coordinator(), Message: Decide{Transaction: id, Decision: resource.Abort},
	}
}

// forgetOwnBranch is a planted bug that makes a restarting coordinator lose its own part of a
// committed transaction. It hides the prepared records of transactions that the node decided to
// commit as coordinator, but had not yet applied as participant.
func forgetOwnBranch(_ protocols.Node, event protocols.Event) protocols.Event {
	recovered, ok := event.(protocols.Recovered)
	if !ok {
		return event
	}
	log := slices.Clone(recovered.Disk.Log)
	for i, record := range log {
		p, ok := record.(resource.Prepared)
		if id := p.Branch.Transaction; ok && hasDecisionRecord(protocols.Disk{Log: log}, id, resource.Commit) && txnmanager.LoggedDecision(log, id) == resource.Undecided {
			log[i] = End{} // An End without a transaction has no effect.
		}
	}
	recovered.Disk.Log = log
	return recovered
}

// passGuessOn is a planted bug that makes a participant answer an inquiry with its heuristic decision.
func passGuessOn(n *Node, event protocols.Event, effects *protocols.Effects) {
	if m, ok := mutant.ReceivedMessage[Inquire](event); ok && n.Store.HasGuessed(m.Transaction) {
		effects.Send(event.(protocols.Received).From, Decide{Transaction: m.Transaction, Decision: n.Store.Heuristics[m.Transaction].Local})
	}
}

// forgetGuesses is a planted bug that makes a participant take its heuristic decisions for final.
func forgetGuesses(n *Node, _ protocols.Event, _ *protocols.Effects) {
	for _, h := range n.Store.SortedHeuristics() {
		n.Store.Resolve(h.Transaction, h.Local)
		delete(n.InDoubt, h.Transaction)
	}
}

// voteBeforeLocks is a planted bug that makes a coordinator request the votes before all
// participants have taken their locks. A read-only participant then releases its locks too early.
func voteBeforeLocks(n *Node, _ protocols.Event, effects *protocols.Effects) {
	for i, effect := range *effects {
		send, _ := effect.(protocols.Send)
		if m, ok := send.Message.(txnmanager.Execute); ok {
			(*effects)[i] = protocols.Send{To: send.To, Message: Prepare{Request: m.Request, Watermark: m.Watermark, AboveWatermark: m.AboveWatermark}}
		}
	}
	for i := range n.Transactions {
		if t := &n.Transactions[i]; t.Stage == StageExecuting {
			t.Stage = StageVoting
		}
	}
}
