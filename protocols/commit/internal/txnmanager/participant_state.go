package txnmanager

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Share is a node's part in one transaction until it is decided there.
type Share struct {
	Transaction resource.ID
	State       State
	Task        Task
	// Tries counts how often it waited in vain.
	Tries int
	Late  Late
	Pending
	// Finished is being forced, if nobody else takes part.
	Finished resource.Finished
}

// About implements About.
func (s Share) About() resource.ID { return s.Transaction }

func (s *Share) share() *Share { return s }

// ToKeep is the share as a snapshot has it.
func (s Share) ToKeep() Share {
	s.Pending, s.Tries, s.Late = Pending{}, 0, Late{}
	return s
}

// TimerShare: nothing was heard from a transaction's leader. Its key is the transaction.
const TimerShare = "process"

// patienceMost bounds by how much patience grows.
const patienceMost = 2

// Watch restarts the timeout for the transaction's leader. A node waits longer the later it
// comes among the leader's possible stand-ins, and the more often it has waited in vain, so
// that two seldom take over at once.
func (s *Site) Watch(share *Share, among []protocols.NodeID, p Patience, out *protocols.Effects) {
	rank := max(slices.Index(among, s.Self), 0)
	half := p.After(share.Late).Timeout() / 2
	shortest := time.Duration(4+rank+min(share.Tries, patienceMost)) * half
	out.SetTimer(TimerOf(TimerShare, share.Transaction), shortest, shortest+half)
}

// Resolved returns how a transaction was decided, according to a log. The store forgets
// this for transactions below their coordinator's watermark.
func Resolved(log []protocols.Record, id resource.ID) resource.Decision {
	for _, record := range log {
		if r, ok := record.(resource.Resolved); ok && r.Transaction == id {
			return r.Decision
		}
	}
	return resource.Undecided
}

// State is where a node stands in a transaction. Protocols have states of their
// own between these.
type State string

// The states at the beginning and at the end.
const (
	// Working: it has not voted, and may abort by itself.
	Working State = "working"
	// Committed and Aborted: it is decided, and on its way to the disk.
	Committed State = "committed"
	Aborted   State = "aborted"
)

// Decided reports whether a state is final.
func (s State) Decided() bool { return s == Committed || s == Aborted }

// Decision is what a final state stands for.
func (s State) Decision() resource.Decision {
	switch s {
	case Committed:
		return resource.Commit
	case Aborted:
		return resource.Abort
	}
	return resource.Undecided
}

// StateOf is the final state that a decision leads to.
func StateOf(decision resource.Decision) State {
	if decision == resource.Commit {
		return Committed
	}
	return Aborted
}

// Task is what the coordinator has asked of a participant.
type Task string

// The tasks.
const (
	TaskPerform Task = "perform" // execute and commit: nobody else takes part
	TaskExecute Task = "execute" // execute, and wait for the question
	TaskVote    Task = "vote"    // execute and vote
)

// Order asks a participant to execute its part of a transaction. With Watermark the
// coordinator says that no late copy of a message about its transactions with lower
// counts may begin one anew (resource.Store.Advance).
type Order struct {
	Request   resource.Request
	Watermark uint64
}

// Reported is a participant's answer to an Order, or to a request for its vote.
type Reported struct {
	Transaction resource.ID
	Vote        resource.Vote
	Answer      Answer
}

// Pending is what is being written to disk about a transaction, and what is to be sent once
// it is there.
type Pending struct {
	// Mark is that of the latest force.
	Mark uint64
	Held []Held
}

// Held is a message that waits for the disk.
type Held struct {
	Mark    uint64
	To      protocols.NodeID
	Message protocols.Message
}

// Force puts a record about a transaction on disk.
func (s *Site) Force(p *Pending, id resource.ID, record protocols.Record, what string, out *protocols.Effects) {
	s.Journal.Force(record, id, what, out)
	p.Mark = s.Journal.Mark
}

// Decide makes a decision the node's own, and forces it (WhatResolved).
func (s *Site) Decide(share *Share, decision resource.Decision, out *protocols.Effects) {
	if share.State == Working {
		panic("commitment: a process decides that has not voted")
	}
	share.State = StateOf(decision)
	s.Force(&share.Pending, share.Transaction, resource.Resolved{Transaction: share.Transaction, Decision: decision}, WhatResolved, out)
}

// Say sends a message that is true only once everything being forced is on disk.
func (s *Site) Say(p *Pending, to protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if p.Mark <= s.Written {
		s.Send(to, message, out)
		return
	}
	p.Held = append(p.Held, Held{Mark: p.Mark, To: to, Message: message})
}

// Release sends the held messages that the disk now backs.
func (s *Site) Release(p *Pending, out *protocols.Effects) {
	done := 0
	for done < len(p.Held) && p.Held[done].Mark <= s.Written {
		s.Send(p.Held[done].To, p.Held[done].Message, out)
		done++
	}
	p.Held = slices.Delete(p.Held, 0, done)
}

// About is an item that concerns one transaction.
type About interface{ About() resource.ID }

// Sorted holds one item per transaction, sorted by ID.
type Sorted[T About] []T

// Find returns a transaction's item, nil if there is none. The pointer is valid until
// something is added or dropped.
func (s Sorted[T]) Find(id resource.ID) *T {
	at, found := s.Place(id)
	if !found {
		return nil
	}
	return &s[at]
}

// Place returns the item's index, or where it would go.
func (s Sorted[T]) Place(id resource.ID) (at int, found bool) {
	return slices.BinarySearchFunc(s, id, func(t T, id resource.ID) int { return cmp.Compare(t.About(), id) })
}

// Add adds an item for a transaction that has none yet.
func (s *Sorted[T]) Add(t T) *T {
	at, _ := s.Place(t.About())
	*s = slices.Insert(*s, at, t)
	return &(*s)[at]
}

// Remove removes a transaction's item, and reports whether there was one.
func (s *Sorted[T]) Remove(id resource.ID) bool {
	at, found := s.Place(id)
	if found {
		*s = slices.Delete(*s, at, at+1)
	}
	return found
}

// Drop removes a transaction's item, and stops its timer.
func (s *Sorted[T]) Drop(id resource.ID, timer string, out *protocols.Effects) {
	if s.Remove(id) {
		out.CancelTimer(TimerOf(timer, id))
	}
}
