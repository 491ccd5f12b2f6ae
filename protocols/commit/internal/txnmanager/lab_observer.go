package txnmanager

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/support/steprule"
)

// This file holds what the observers of the three commit protocols share. They check each step of a
// node against the rules of package steprule, and take no part in the protocols.

// CheckRecovery checks that a site that has just started has the transaction IDs, prepared
// transactions and committed writes of `previous`, its state before the crash. It reports whether
// the two can be compared, which they cannot if either has halted because of its disk.
func (s *Site) CheckRecovery(step *steprule.Step, previous *Site) bool {
	if s.Halted || previous.Halted {
		return false
	}
	steprule.RequireRecovered(step, s.IDs.Next >= previous.IDs.Next, "IDs.Next", s.IDs.Next, previous.IDs.Next)
	for _, id := range slices.Sorted(maps.Keys(previous.Store.Branches)) {
		if before, after := previous.Store.Branches[id], s.Store.Branches[id]; before.Prepared {
			_, isFinished := s.Store.Finished[id]
			keepsWrites := slices.Equal(after.Images, before.Images) || s.Store.HasGuessed(id)
			RequireRecoveredTransaction(step, isFinished || after.Prepared && keepsWrites, id)
		}
	}
	for _, before := range previous.Store.SortedHeuristics() {
		after := s.Store.Heuristics[before.Transaction]
		RequireRecoveredTransaction(step, after.Local == before.Local && after.Global == before.Global, before.Transaction)
	}
	if len(previous.Journal.Unforced) > 0 { // A decision that was not forced may be lost, and is learned again.
		return true
	}
	for _, key := range slices.Sorted(maps.Keys(previous.Store.Committed.Values)) {
		steprule.Require(step, steprule.Recovery, s.Store.Committed.Values[key] == previous.Store.Committed.Values[key], "steprule.forgotten-key", key, 0)
	}
	for _, client := range slices.Sorted(maps.Keys(previous.Store.Sessions)) {
		after := s.Store.Sessions[client].RequestNumber
		before := previous.Store.Sessions[client].RequestNumber
		steprule.RequireRecovered(step, after >= before, "Store.Sessions.RequestNumber", after, before)
	}
	return true
}

// CheckPreparedRecords checks that a site that has just started knows each transaction that its log shows as
// prepared. Unlike CheckRecovery, it also applies after a crash during an fsync.
func (s *Site) CheckPreparedRecords(step *steprule.Step) {
	if step.Boot == nil || s.Halted {
		return
	}
	for _, record := range step.Boot.Disk.Log {
		if r, ok := record.(resource.Prepared); ok {
			id := r.Branch.Transaction
			_, isFinished := s.Store.IsFinished(id)
			RequireRecoveredTransaction(step, isFinished || s.Store.Branches[id].Prepared, id)
		}
	}
}

// RequireRecoveredTransaction checks the rule steprule.Recovery for one transaction. ok says whether
// the node knows what it had forced to its log about it.
func RequireRecoveredTransaction(step *steprule.Step, ok bool, id resource.ID) {
	steprule.Require(step, steprule.Recovery, ok, "steprule.forgotten-transaction", id, 0)
}

// BallotState is what a node has done in the ballots of one transaction, as a leader or as a voter.
type BallotState struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Ballot is the ballot that the leader runs, or the highest that the voter has joined.
	Ballot protocols.Ballot
	// Accepted is the last ballot in which the voter accepted a value, or the one in which the leader proposes Value.
	Accepted protocols.Ballot
	// Value is that value in three-phase commit, or "". Paxos Commit reports its values in notes.
	Value State
	// Awaited is the number of nodes whose replies the leader lacks. It is 0 for a voter.
	Awaited int
}

// BallotHistory compares a node's BallotStates before and after each step. The zero value is ready
// for use.
type BallotHistory struct {
	// before and after hold the states before and after the current step.
	before, after []BallotState
}

// BeginStep starts a step. The caller then adds the state of each transaction after it.
func (h *BallotHistory) BeginStep() { h.before, h.after = h.after, h.before[:0] }

// Add records the state of a transaction after the current step.
func (h *BallotHistory) Add(state BallotState) { h.after = append(h.after, state) }

// CheckMessage checks a step in which the node received a message of the given transaction and
// ballot: the node's own ballot has not gone back, and if that was higher, nothing has changed.
func (h *BallotHistory) CheckMessage(step *steprule.Step, id resource.ID, ballot protocols.Ballot) {
	matches := func(state BallotState) bool { return state.Transaction == id }
	i := slices.IndexFunc(h.before, matches)
	k := slices.IndexFunc(h.after, matches)
	if i < 0 || k < 0 {
		return
	}
	before := &h.before[i]
	after := &h.after[k]
	steprule.RequireMonotonic(step, after.Ballot >= before.Ballot, "Ballot", after.Ballot, before.Ballot)
	if ballot < before.Ballot {
		steprule.RequireUnchanged(step, "Accepted", after.Accepted, before.Accepted)
		steprule.RequireUnchanged(step, "len(Unanswered)", after.Awaited, before.Awaited)
	}
}

// CheckValues checks that the step has replaced no value by another, except in a higher ballot if those may override
// lower ones.
func (h *BallotHistory) CheckValues(step *steprule.Step, mayOverride bool) {
	for _, after := range h.after {
		if after.Value == "" {
			continue
		}
		for _, before := range h.before {
			if before.Transaction == after.Transaction && before.Value != "" {
				ok := after.Value == before.Value || mayOverride && after.Accepted > before.Accepted
				steprule.RequireMonotonic(step, ok, "State", after.Value, before.Value)
			}
		}
	}
}
