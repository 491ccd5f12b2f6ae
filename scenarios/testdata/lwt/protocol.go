package lwt

import (
	"cmp"

	"quorumlab/protocols"
)

// Bug names a published bug. The zero value is none.
type Bug string

// These are the bugs.
const (
	// RetriesUnknownOutcome proposes a change again although another node may have finished it (CASSANDRA-6013).
	RetriesUnknownOutcome Bug = "6013"
	// OneBallot keeps the promised and the accepted ballot in one variable (Sutra: On the correctness of Egalitarian Paxos, 2019).
	OneBallot Bug = "one-ballot"
)

// Protocol returns the protocol with the given bug.
func Protocol(bug Bug) protocols.Protocol {
	return protocols.Protocol{
		Name: "lwt-" + cmp.Or(string(bug), "fixed"), Summary: "Cassandra's lightweight transactions", Links: protocols.Datagram,
		Types: protocols.Types{
			"lwt.Node": (*Node)(nil), "lwt.Register": Register{}, "lwt.Prepare": Prepare{}, "lwt.Promise": Promise{},
			"lwt.Propose": Propose{}, "lwt.Accept": Accept{}, "lwt.Commit": Commit{},
		},
		New: func(c protocols.Config) (protocols.Node, error) {
			return &Node{Self: c.Self, Nodes: c.Nodes, Tick: c.Tick, Bug: bug,
				Registers: map[string]Register{}, Operations: map[protocols.ClientID]Operation{}}, nil
		},
		Lab: protocols.Lab{OtherNotes: []protocols.NoteKind{protocols.Halted}},
	}
}
