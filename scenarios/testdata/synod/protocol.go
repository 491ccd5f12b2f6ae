// Package synod is a replicated log without a leader. Any node proposes its client's command for the
// next free slot, and one instance of single-decree Paxos decides each slot (Lamport, "Paxos Made
// Simple", 2001). Randomized back-off keeps rival proposers from interrupting each other for ever.
package synod

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Bug selects a deliberate mistake. The zero Bug is the correct protocol.
type Bug int

const (
	// Correct has no bug.
	Correct Bug = iota
	// VolatilePromise keeps promises only in memory, so that an acceptor may break one after a
	// restart. Section 2.5 of "Paxos Made Simple" requires stable storage for them.
	VolatilePromise
	// CountsDuplicates counts acknowledgements and not acceptors, so that a duplicated message
	// lets a minority pass for a majority.
	CountsDuplicates
	// AdoptsLast adopts the value of the last promise that reports one. Only the value of the
	// highest ballot is safe, since it may have been chosen ("Paxos Made Simple", section 2.2).
	AdoptsLast
)

var names = [...]string{"synod", "synod-volatile-promise", "synod-counts-duplicates", "synod-adopts-last"}

// Protocol describes the log, with the given bug, to quorumlab.
func Protocol(bug Bug) protocols.Protocol {
	return protocols.Protocol{
		Name:    names[bug],
		Summary: "a log without a leader, with single-decree Paxos for each slot",
		Links:   protocols.Datagram,
		Types: protocols.Types{
			"synod.Node": (*Node)(nil), "synod.Entry": Entry{}, "synod.Vote": Vote{}, "synod.Round": Round{},
			"synod.Prepare": Prepare{}, "synod.Promise": Promise{}, "synod.Accept": Accept{},
			"synod.Accepted": Accepted{}, "synod.Reject": Reject{}, "synod.Learn": Learn{},
		},
		New: func(c protocols.Config) (protocols.Node, error) {
			read := c.ReadParameters(nil)
			return read.Result(&Node{
				Sessions: kv.SessionsFromConfig(read),
				Self:     c.Self, Nodes: c.Nodes, Tick: c.Tick, Bug: bug, Votes: map[uint64]Vote{},
			})
		},
		Lab: protocols.Lab{
			OtherNotes: []protocols.NoteKind{protocols.Promised, protocols.Proposed, protocols.Accepted, protocols.Delivered},
			Guarantees: func(protocols.Config) protocols.Guarantees {
				return protocols.Guarantees{ForwardsRequests: true} // Every node serves its own clients.
			},
		},
	}
}

// Entry is a client's request. As a record on disk, it is the chosen value of the next slot.
type Entry struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// Origin names the request, so that the lab can match the entry with the clients' history.
func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

// Round identifies one attempt to fill a slot. The latest is on disk, so that no ballot is used twice.
type Round struct {
	Slot   uint64
	Ballot protocols.Ballot
}

// Vote is what an acceptor must remember about a slot. Accepted is 0 until it has accepted an entry.
type Vote struct {
	Slot               uint64
	Promised, Accepted protocols.Ballot
	Entry              Entry
}

// Prepare asks an acceptor to accept no lower ballot (phase 1a).
type Prepare struct{ Round Round }

// Promise grants a Prepare, and reports what the acceptor has accepted before (phase 1b).
type Promise struct {
	Round    Round
	Accepted protocols.Ballot
	Entry    Entry
}

// Accept asks an acceptor to accept an entry (phase 2a).
type Accept struct {
	Round Round
	Entry Entry
}

// Accepted says that the entry is on the acceptor's disk (phase 2b).
type Accepted Accept

// Reject tells a proposer which ballot it has to exceed.
type Reject struct{ Promised protocols.Ballot }

// Learn announces the entries that were chosen for the slots from First on.
type Learn struct {
	First   uint64
	Entries []Entry
}
