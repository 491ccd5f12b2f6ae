package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// A transaction whose coordinator is silent is finished by Paxos. The leader of a higher ballot
// proposes the values that may have been chosen, or Aborted if none can have been. Any resource
// manager may lead, and no two leaders use the same ballot.

// Joined is the log record that the node is a resource manager of a transaction. It is written
// together with resource.Prepared.
type Enrolled struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Managers lists the transaction's resource managers in increasing order.
	Managers []protocols.NodeID
}

// BallotStarted is the log record that a resource manager leads a ballot. It keeps the node from
// leading the same ballot again after a restart.
type Led struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot that the node leads.
	Ballot Ballot
}

// Checkpoint is the state of Paxos Commit that a snapshot holds in addition to the store.
type Table struct {
	// Processes holds the transactions in which the node is prepared and has no durable decision.
	Processes []Process
	// Acceptors holds the node's promises and accepted values.
	Acceptances []Acceptance
	// Floors is a copy of Node.Floors.
	Floors []Floor
}

// startBallot starts a ballot above all that the node knows for the transaction. A prepared
// resource manager forces the ballot before phase 1. If the node already knows the decision, it
// announces that instead.
func (n *Node) recover(l *Lead, out *protocols.Effects) {
	p := n.Processes.Find(l.Transaction)
	decision, _ := n.Store.IsOver(l.Transaction)
	if p != nil && p.State.Decided() {
		decision = p.State.Decision()
	}
	if decision != resource.Undecided {
		n.conclude(l, decision, out)
		return
	}
	highest := max(l.Ballot, l.Highest)
	if p != nil {
		highest = max(highest, p.Ballot)
	}
	l.Ballot, l.Latest, l.Values = highest.After(n.Self), 0, nil
	out.Note(protocols.Note{Kind: Recovering, Term: uint64(l.Ballot), Slot: uint64(l.Transaction)})
	if p == nil || p.State != Ready {
		// This is the coordinator. It forgets the transaction in a crash, so it cannot reuse the
		// ballot.
		n.enter(l, Promising, n.Settings.acceptors(l.Transaction), out)
		return
	}
	p.Ballot = l.Ballot
	n.Force(&p.Pending, p.Transaction, Led{Transaction: l.Transaction, Ballot: l.Ballot}, whatLed, out)
	n.enter(l, Waiting, nil, out)
}

// onBallotForced starts phase 1 of a ballot whose record has become durable, unless the resource
// manager has learned the decision in the meantime.
func (n *Node) onLed(p *Process, out *protocols.Effects) {
	if l := n.Leads.Find(p.Transaction); l != nil && l.Phase == Waiting && l.Ballot == p.Ballot && p.State == Ready && p.Mark <= n.Written {
		n.enter(l, Promising, n.Settings.acceptors(l.Transaction), out)
	}
}

// onBallotTimeout abandons a ballot in which too few acceptors have answered. The coordinator
// starts another one at once; a resource manager waits for its next timeout.
func (n *Node) retry(l *Lead, out *protocols.Effects) {
	l.Late.GiveUp(l.Ballot)
	if p := n.Processes.Find(l.Transaction); p != nil {
		p.Late.GiveUp(l.Ballot)
	}
	if n.Coordinates(l.Transaction) {
		n.recover(l, out)
	} else {
		n.Leads.Drop(l.Transaction, txnmanager.TimerLead, out)
	}
}

// onNack makes a leader yield to a higher ballot. If that ballot is only an acceptor's floor, which
// no node leads, the leader starts a still higher one at once.
func (n *Node) onNack(m Higher, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || m.Ballot <= l.Ballot || l.Phase != Promising && l.Phase != Accepting {
		return
	}
	l.Highest = max(l.Highest, m.Ballot)
	if m.Floor {
		n.recover(l, out)
		return
	}
	if n.Coordinates(l.Transaction) {
		n.enter(l, Waiting, nil, out)
		return
	}
	if p := n.Processes.Find(l.Transaction); p != nil {
		p.Ballot = max(p.Ballot, m.Ballot)
	}
	n.Leads.Drop(m.Transaction, txnmanager.TimerLead, out)
}

// onLateAnswer handles an answer to a ballot that the node no longer leads. If that ballot timed
// out, the next one gets a longer timeout.
func (n *Node) onLate(id resource.ID, ballot Ballot) {
	if l := n.Leads.Find(id); l != nil {
		l.Late.Hear(ballot)
	}
	if p := n.Processes.Find(id); p != nil {
		p.Late.Hear(ballot)
	}
}

// onPhase1b records a promise. With a quorum of promises, the leader proposes the values accepted
// in the highest ballot, or Aborted in every instance if no acceptor has accepted any.
func (n *Node) onPhase1b(from protocols.NodeID, m Phase1b, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Promising || m.Ballot != l.Ballot || !l.Answered(from) {
		n.onLate(m.Transaction, m.Ballot)
		return
	}
	l.Heard = append(l.Heard, from)
	if m.Values != nil && (l.Values == nil || m.Accepted > l.Latest) {
		l.Latest, l.Values = m.Accepted, m.Values
	}
	if len(l.Heard) < n.Settings.quorum() {
		return
	}
	if l.Values == nil {
		l.Values = slices.Repeat([]Value{Aborted}, len(l.Managers))
	}
	for i, manager := range l.Managers {
		out.Note(protocols.Note{
			Kind: notes.Proposed, Term: uint64(l.Ballot), Slot: instance(l.Transaction, manager), Value: l.Values[i],
		})
	}
	n.enter(l, Accepting, n.Settings.acceptors(l.Transaction), out)
}

// onPhase2b records an acceptance. When a quorum has accepted in the same ballot, the values are
// chosen and the leader announces the decision.
func (n *Node) onPhase2b(from protocols.NodeID, m Phase2b, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || m.Ballot < l.Ballot {
		n.onLate(m.Transaction, m.Ballot)
	}
	if l == nil {
		n.learnFaster(from, m, out)
		return
	}
	for i := range m.Answers {
		l.Errand.Keep(l.Managers[i], m.Answers[i])
	}
	first := l.Phase == Preparing && m.Ballot == 0
	if !first && (l.Phase != Accepting || m.Ballot != l.Ballot) || slices.Contains(l.Heard, from) {
		return
	}
	l.Heard = append(l.Heard, from)
	l.Answered(from)
	if len(l.Heard) >= n.Settings.quorum() {
		n.conclude(l, n.chosen(m.Transaction, l.Managers, m, out), out)
	}
}

// learnChosen emits a note for the chosen value of each instance in m. It returns Commit if all
// values are Prepared, and Abort otherwise.
func (n *Node) chosen(id resource.ID, managers []protocols.NodeID, m Phase2b, out *protocols.Effects) resource.Decision {
	for i, manager := range managers {
		out.Note(protocols.Note{
			Kind: notes.Chosen, Term: uint64(m.Ballot), Slot: instance(id, manager), Value: m.Values[i],
		})
	}
	if slices.Contains(m.Values, Aborted) {
		return resource.Abort
	}
	return resource.Commit
}

// learnFromAcceptors counts an acceptor's Phase2b for ballot 0 at a resource manager, which decides
// when it has a quorum (Faster Paxos Commit).
func (n *Node) learnFaster(from protocols.NodeID, m Phase2b, out *protocols.Effects) {
	p := n.Processes.Find(m.Transaction)
	if p == nil || p.State != Ready || m.Ballot != 0 || slices.Contains(p.Heard, from) {
		return
	}
	p.Heard = append(p.Heard, from)
	if len(p.Heard) >= n.Settings.quorum() {
		n.Decide(&p.Share, n.chosen(m.Transaction, p.Managers, m, out), out)
		n.Say(&p.Pending, m.Transaction.Coordinator(), Done{Transaction: m.Transaction, Decision: p.State.Decision()}, out)
	}
}

// Recover rebuilds the resource manager's and the acceptor's state from the checkpoint and the log,
// and repeats the proposal of each transaction in doubt. It implements txnmanager.Protocol.
func (n *Node) Recover(found resource.Recovered, disk protocols.Disk, out *protocols.Effects) {
	n.Born = n.Numbers.Next
	table, _ := found.Protocol.(Table)
	for _, p := range table.Processes {
		n.Processes.Add(p)
	}
	n.Acceptances, n.Floors = slices.Clone(table.Acceptances), slices.Clone(table.Floors)
	for _, record := range found.Records {
		n.replay(record, out)
	}
	n.sift(disk, out)
	n.Reserve(out)
	for i := range n.Acceptances {
		n.Acceptances[i].noteKept(out)
		n.settleLater(n.Acceptances[i].Transaction, out)
	}
	for i := range n.Processes {
		p := &n.Processes[i]
		n.Await(p, out)
		n.onPrepared(p, n.Settings.acceptors(p.Transaction), out)
	}
}

// replay applies one of the protocol's own log records during recovery.
func (n *Node) replay(record protocols.Record, out *protocols.Effects) {
	switch r := record.(type) {
	case Enrolled:
		if n.Processes.Find(r.Transaction) == nil {
			n.Processes.Add(Process{
				Share:    txnmanager.Share{Transaction: r.Transaction, State: Ready, Task: txnmanager.TaskVote},
				Managers: r.Managers,
			})
		}
	case Led:
		if p := n.Processes.Find(r.Transaction); p != nil {
			p.Ballot = max(p.Ballot, r.Ballot)
		}
	case Promised:
		if a := n.learn(r.Transaction, r.Managers, out); a != nil {
			a.Promised = max(a.Promised, r.Ballot)
		}
	case Accepted:
		if a := n.learn(r.Transaction, r.Managers, out); a != nil {
			a.Promised, a.Ballot, a.Values = max(a.Promised, r.Ballot), r.Ballot, r.Values
		}
	case Forgotten:
		if a := n.Acceptances.Find(r.Transaction); a != nil {
			n.raiseFloor(a)
		}
		n.Acceptances.Remove(r.Transaction)
	}
}

// dropFinished removes the recovered processes that are not in doubt. It emits the notes about
// their decisions again, because the node may have crashed between writing a record and reporting
// it.
func (n *Node) sift(disk protocols.Disk, out *protocols.Effects) {
	n.Processes = slices.DeleteFunc(n.Processes, func(p Process) bool {
		if decision := txnmanager.Resolved(disk.Log, p.Transaction); decision != resource.Undecided {
			txnmanager.NoteDecision(p.Transaction, decision, out)
		}
		_, branch := n.Store.Branches[p.Transaction]
		return !branch
	})
}

// Checkpoint returns the protocol state that a snapshot must hold. It implements
// txnmanager.Protocol.
func (n *Node) Table() protocols.Record {
	table := Table{Floors: slices.Clone(n.Floors)}
	for _, p := range n.Processes {
		// A decision that is still being forced stays in the log, and is replayed over the
		// snapshot.
		if p.State != txnmanager.Working && len(p.Managers) > 0 {
			p.Share, p.Heard = p.ToKeep(), nil
			table.Processes = append(table.Processes, p)
		}
	}
	for _, a := range n.Acceptances {
		if a.Promised > 0 || a.Values != nil {
			a.Offers, a.Settled, a.Pending, a.Underway = nil, nil, txnmanager.Pending{}, nil
			table.Acceptances = append(table.Acceptances, a)
		}
	}
	return table
}
