package threepc

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Node is one participant: protocols.Node as plain data.
type Node struct {
	Settings Settings
	txnmanager.Site
	// Processes holds the transactions in which the node is one of those that
	// must agree, and that are not yet decided here.
	Processes txnmanager.Sorted[Process]
	// Leads holds the transactions that the node leads: all that it coordinates,
	// and those whose coordinator it stands in for.
	Leads txnmanager.Sorted[Lead]
}

// Settings are the options specific to three-phase commit, the same at every boot.
type Settings struct {
	Termination string
	// CommitQuorum is how many must have precommitted, 0: a majority.
	CommitQuorum int
	txnmanager.Patience
}

// State is where one process stands in a transaction.
type State = txnmanager.State

// The states, with the letters that the literature gives them.
const (
	// Working (q): it has not voted, and may abort by itself.
	Working = txnmanager.Working
	// Waiting (w): it has voted YES. Nobody has committed.
	Waiting State = "waiting"
	// Precommitted (p): it knows that all voted YES. Nobody has aborted, unless a live
	// process was presumed dead.
	Precommitted State = "precommitted"
	// Preaborted: the quorum protocols also prepare to abort.
	Preaborted State = "preaborted"
	// Committed (c) and Aborted (a): it is decided.
	Committed = txnmanager.Committed
	Aborted   = txnmanager.Aborted
)

// Ballot numbers the attempts to finish a transaction. The coordinator's own is the first.
// 0 is only a question, not an attempt.
type Ballot = protocols.Ballot

// first is the ballot of a transaction's coordinator.
func first(id resource.ID) Ballot { return protocols.NewBallot(1, id.Coordinator()) }

// Process is a node's part in one transaction that is not yet decided.
type Process struct {
	txnmanager.Share
	// Cohort are the processes that must agree: the coordinator and those
	// who change something, in increasing order.
	Cohort []protocols.NodeID
	// Elected is the highest ballot that the process takes part in, Attempt that
	// in which it was last made to precommit or to preabort, 0 if never (Keidar
	// and Dolev's Last_Elected and Last_Attempt).
	Elected, Attempt Ballot
	// Up are those of the cohort who had not failed when it precommitted, as
	// far as it knew.
	Up []protocols.NodeID
	// Bare: it owns no key of the transaction that is changed.
	Bare bool
	// Recovered: it has failed since it voted.
	Recovered bool
}

// The phases.
const (
	// Performing, Executing and Voting are for the coordinator only.
	Performing                  = txnmanager.Performing
	Executing                   = txnmanager.Executing
	Voting     txnmanager.Phase = "voting"
	// Polling: it asks in what state the processes are.
	Polling txnmanager.Phase = "polling"
	// Moving: it prepares them for the decision it intends.
	Moving txnmanager.Phase = "moving"
	// Telling: it is decided, but some nodes may not know yet.
	Telling = txnmanager.Telling
	// Deposed: another leads, or nobody; the coordinator waits to hear.
	Deposed txnmanager.Phase = "deposed"
)

// Lead is a transaction as its leader sees it.
type Lead struct {
	txnmanager.Lead
	Cohort []protocols.NodeID
	// Reports are the answers to a poll.
	Reports []Told
	// Target is the state that the processes are moved to, Group those who
	// are asked to move, Reached those who are known to be in it.
	Target         State
	Group, Reached []protocols.NodeID
}

// Told is a report, and whose.
type Told struct {
	From   protocols.NodeID
	Report Report
}

// The reasons for waiting for the disk, as given to the Journal.
const (
	whatVote      = "vote"
	whatPrecommit = "precommit"
	whatPreabort  = "preabort"
	whatElected   = "elected"
)

// The kinds of note that the protocol adds, for people.
const (
	// Elected: the node stands in for the coordinator. Term is its ballot.
	Elected protocols.NoteKind = "elected"
	// Precommit and Preabort: the process is in that state, on disk.
	Precommit protocols.NoteKind = "precommit"
	Preabort  protocols.NoteKind = "preabort"
	// Stuck: the leader cannot decide; Text says why.
	Stuck protocols.NoteKind = "stuck"
	// Split: the process learns that another decided otherwise, as Text says.
	Split protocols.NoteKind = "split"
)

// The Texts of Stuck.
const (
	noQuorum   = "no quorum"
	lastIsAway = "the last to fail is not back"
)

// Step makes the node take one event.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Site.Step(n, now, event, out)
}

// Busy implements commitment.Protocol.
func (n *Node) Busy(r protocols.Requested, _ *protocols.Effects) bool {
	return slices.ContainsFunc(n.Leads, func(l Lead) bool { return l.Serves(r) })
}

// Fire implements commitment.Protocol.
func (n *Node) Fire(timer protocols.Timer, out *protocols.Effects) {
	switch timer.Name {
	case txnmanager.TimerLead:
		n.onLeadDue(resource.ID(timer.Key), out)
	case txnmanager.TimerShare:
		n.onProcessDue(resource.ID(timer.Key), out)
	}
}

// Forced implements commitment.Protocol.
func (n *Node) Forced(id resource.ID, what string, out *protocols.Effects) {
	if what == txnmanager.WhatResolved {
		n.onResolved(id, out)
		return
	}
	p := n.Processes.Find(id)
	if p == nil {
		return
	}
	switch what {
	case txnmanager.WhatFinished:
		n.participant().Finished(p.Finished, out)
		return
	case whatVote:
		if !p.Bare {
			txnmanager.NoteVote(id, resource.Yes, out)
		}
	case whatPrecommit:
		txnmanager.Note(Precommit, id, "", out)
	case whatPreabort:
		txnmanager.Note(Preabort, id, "", out)
	}
	n.Release(&p.Pending, out)
}

// message is sent between nodes and defines how it is handled on arrival.
type message interface {
	arrive(n *Node, from protocols.NodeID, out *protocols.Effects)
}

// Receive implements commitment.Protocol.
func (n *Node) Receive(from protocols.NodeID, m protocols.Message, out *protocols.Effects) {
	if m, ok := m.(message); ok {
		m.arrive(n, from, out)
	}
}

// noteSplit reports that another process decided otherwise.
func noteSplit(id resource.ID, theirs resource.Decision, out *protocols.Effects) {
	txnmanager.Note(Split, id, "elsewhere: "+string(theirs), out)
}
