package adapter

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/nodestate"
)

// This file holds the replicated state machine, and reports its changes to the checkers.

// Leader is the role, for Env.SetRole, of a node that has won an election.
const Leader = nodestate.Leader

// appliedState describes the prefix of the log that a node has applied.
type appliedState struct {
	// Index and Term identify the last entry. They are 0 if there is none.
	Index, Term uint64
	// Voters holds the voters after the last complete membership change.
	Voters []protocols.NodeID
	// VotersIndex is the index of the entry that completed that change, or 0 for the initial voters.
	VotersIndex uint64
	// IsChangingVoters is true if a later change has begun.
	IsChangingVoters bool
}

// snapshot is the content of the bytes that Env.Snapshot returns.
type snapshot struct {
	Applied  appliedState
	Sessions protocols.Record
}

// Apply applies a committed entry to the state machine, and answers the client if it waits at this
// node. Indexes begin at 1 or above and must increase. term is the term in which the entry was created,
// or 0 if the library has none on which all nodes agree. request is what was passed to Server.Propose,
// or is empty for an entry of the library's own.
//
// A request can be in the log several times, because it is retried. Apply then reports that the entry
// is a duplicate, and a membership change in it must not be applied again.
func (e *Env) Apply(index, term uint64, request []byte) (isDuplicate bool) {
	e.mustBeInStep()
	n := e.node
	if index <= n.Applied.Index {
		misuse("entry %d is applied, but the next index must be above %d", index, n.Applied.Index)
	}
	n.Applied.Index, n.Applied.Term = index, term
	var entry any = internalEntry{}
	if len(request) > 0 {
		decoded, ok := decodeRequest(request)
		if !ok {
			misuse("entry %d holds %.40q, which was never proposed; pass nil for an entry of the library's own", index, request)
		}
		_, isFresh := n.Sessions.Apply(decoded.Client, decoded.Request, decoded.Command)
		if _, changesVoters := decoded.Command.(protocols.Reconfigure); changesVoters && isFresh {
			n.Applied.IsChangingVoters = true
		}
		entry, isDuplicate = decoded, !isFresh
	}
	e.output().Note(protocols.Note{Kind: protocols.Delivered, Term: term, Slot: index, Value: entry})
	e.reportEstablishedLeader()
	return isDuplicate
}

// AppliedIndex returns the index of the last entry that the state machine reflects, or 0.
func (e *Env) AppliedIndex() uint64 {
	e.mustBeInStep()
	return e.node.Applied.Index
}

// Snapshot returns the state machine as of AppliedIndex.
func (e *Env) Snapshot() []byte {
	e.mustBeInStep()
	return storeCodec.Canonical(snapshot{Applied: e.node.Applied, Sessions: e.node.Sessions.Snapshot()})
}

// Restore replaces the state machine with one that Snapshot has returned, at this node or another.
func (e *Env) Restore(data []byte) {
	e.mustBeInStep()
	decoded, _ := storeCodec.Decode(data) // The value is nil after an error.
	s, ok := decoded.(snapshot)
	if !ok {
		misuse("the snapshot holds %.40q, which Env.Snapshot has never returned", data)
	}
	e.node.Applied = s.Applied
	e.node.Sessions.Restore(s.Sessions)
	e.output().Note(protocols.Note{Kind: protocols.Restored, Term: s.Applied.Term, Slot: s.Applied.Index})
	if s.Applied.VotersIndex > 0 {
		e.reportVoters()
	}
}

// SetVoters reports that the entry which was applied last has completed a membership change. voters
// should come from the library, so that the nodes' results can be compared.
func (e *Env) SetVoters(voters []protocols.NodeID) {
	e.mustBeInStep()
	applied := &e.node.Applied
	applied.Voters = slices.Sorted(slices.Values(voters))
	applied.VotersIndex = applied.Index
	applied.IsChangingVoters = false
	e.reportVoters()
}

// reportVoters reports the current voters to the checkers.
func (e *Env) reportVoters() {
	applied := &e.node.Applied
	e.output().Note(protocols.Note{Kind: protocols.MembershipChanged, Slot: applied.VotersIndex, Value: protocols.Reconfigure{Members: applied.Voters}})
}

// SetRole reports the node's role, such as Leader or "follower", and its term. It may be called again
// with the same values. No two nodes may lead the same term.
//
// Once a leader has applied an entry of its own term, faults can be aimed at it, and it must have applied
// all acknowledged writes. A library in which a restarted node leads the same term again must therefore
// pass 0, which turns these checks off.
func (e *Env) SetRole(role string, term uint64) {
	e.mustBeInStep()
	if n := e.node; role != n.Role || term != n.Term {
		n.Role = role
		n.Term = term
		n.IsEstablished = false
		e.output().Note(protocols.Note{Kind: protocols.Role, Term: term, Text: role})
		e.reportEstablishedLeader()
	}
}

// LogEntry is an entry of a library's log.
type LogEntry struct {
	// Term is the term in which the entry was created.
	Term uint64
	// Request is as for Env.Apply.
	Request []byte
}

// SetLog reports the node's whole log, for the stepper's picture and for Library.IsRaft. The log begins at the index
// first, from 1, and commit is the last index that the node knows to be committed. It may be called again with the
// same values, and must be called before a message is sent that depends on a change.
func (e *Env) SetLog(first uint64, entries []LogEntry, commit uint64) {
	e.mustBeInStep()
	if first == 0 {
		misuse("SetLog is called with the first index 0, but indexes begin at 1")
	}
	next := nodestate.Log{Snapshot: first - 1, Entries: make([]nodestate.Entry, len(entries)), Commit: commit}
	for i, entry := range entries {
		next.Entries[i].Term = entry.Term
		if len(entry.Request) > 0 {
			next.Entries[i].Value = loggedRequest(entry.Request)
		}
	}
	if change, differs := e.node.Log.ChangeTo(next); differs {
		e.node.Log.Report(change, e.output())
	}
}

// loggedRequest is the request in a LogEntry. It is decoded only when it is shown.
type loggedRequest string

// Origin implements protocols.ClientRequest.
func (r loggedRequest) Origin() (protocols.ClientID, uint64) {
	decoded, _ := decodeRequest([]byte(r))
	return decoded.Client, decoded.Request
}

// ClientCommand implements protocols.CommandCarrier.
func (r loggedRequest) ClientCommand() protocols.Command {
	decoded, _ := decodeRequest([]byte(r))
	return decoded.Command
}

// Describe names the client and its number for the request.
func (r loggedRequest) Describe() string {
	client, number := r.Origin()
	return fmt.Sprintf("request %d of client %d", number, client)
}

// reportEstablishedLeader reports, once, that a leader has applied an entry of its own term. It must
// then have applied everything that earlier leaders have committed.
func (e *Env) reportEstablishedLeader() {
	if n := e.node; n.Role == Leader && n.Applied.Term == n.Term && n.Term != 0 && !n.IsEstablished {
		n.IsEstablished = true
		e.output().Note(protocols.Note{Kind: protocols.Leading, Term: n.Term})
	}
}
