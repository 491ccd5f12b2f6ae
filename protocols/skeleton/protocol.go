// Package skeleton is a small replicated log to start from. The first node always leads: it
// orders all commands, and a command is committed once a majority has it on disk.
//
// It is correct, but it stops whenever its leader is down, and its log only grows. Read node.go
// first, then messages.go and this file. Then change it, for example in this order:
//
//  1. Break it: have append send a follower's Ack at once, without waiting for the disk. See
//     which tests notice, and step through what `sweep skeleton --keep failures` leaves.
//  2. Elect a leader. Keep the term and the vote on disk with protocols.SetMeta, and set the
//     election timer with a range: the lab chooses the instant.
//  3. Shorten the log with protocols.SaveSnapshot.
//  4. Add "disk" to the faults in skeleton.yaml, and recover a lost disk instead of halting.
//
// `go doc quorumlab/protocols` explains the contract; quorumlab/protocols/raft is a complete
// protocol written in the same way.
package skeleton

import (
	"embed"
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/notes"
)

//go:embed *.yaml
var scenarios embed.FS

// Protocol tells the lab everything about this protocol. Only Name, Links, Types and New are
// required.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:    "skeleton",
		Summary: "a replicated log with a fixed leader",
		Links:   protocols.Datagram,
		// they lose, duplicate and reorder messages
		// Add every new message and record here.
		Types: protocols.Types{
			"skeleton.Node":   (*Node)(nil),
			"skeleton.Entry":  Entry{},
			"skeleton.Append": Append{},
			"skeleton.Ack":    Ack{},
			"skeleton.Answer": Answer{},
		},
		New:        newNode,
		Parameters: parameters,
		Lab: protocols.Lab{
			// The stepper shows these fields of every node.
			SummaryFields: []string{"log=Log", "on disk=Durable", "committed=Committed"},
			Milestones:    protocols.Milestones(protocols.Leading, protocols.Delivered),
			OtherNotes:    []protocols.NoteKind{protocols.Halted},
			// Linearizability is always judged. `list invariants` has those that can be shared.
			Invariants: append(protocols.StandardInvariants("force-order"), protocols.Invariant{
				Name:       "same-order",
				Statement:  "All nodes apply the same request at the same index of the log.",
				Source:     "Schneider: Implementing fault-tolerant services using the state machine approach, 1990",
				Notes:      []protocols.NoteKind{protocols.Delivered},
				NewWatcher: func() protocols.Watcher { return &SameOrder{First: map[uint64]notes.BlockedRequest{}} },
			}),
			// Progress is due whenever a majority is well, unless this says that more is needed.
			CanProgress: func(_ map[string]string, members, whole []protocols.NodeID) bool { return whole[0] == members[0] },
			// What `check skeleton` explores; `list models --json` has all the settings.
			CheckBounds: protocols.ParseSettings("links=stream operations=2 crashes=1"),
			Mutants:     mutant.Of[zoo](),
			Scenarios:   scenarios,
			Variants: []protocols.Variant{{
				ID: "skeleton", Title: "skeleton", Description: "A fixed leader orders reads and writes, and waits for a majority.",
			}},
		},
	}
}

// Scenarios and --set choose values for these.
var parameters = []protocols.Parameter{
	{Name: "batch", Default: "64", SwarmValues: []string{"2"}, Help: "the most entries in one message"},
}

func newNode(config protocols.Config) (protocols.Node, error) {
	read := config.ReadParameters(parameters)
	return read.Result(&Node{
		Self: config.Self, Nodes: config.Nodes, Tick: config.Tick, Batch: read.Number("batch", 1),
		Acked: map[protocols.NodeID]uint64{}, Sessions: kv.Read(read),
	})
}

// SameOrder watches the notes of all nodes. Like a node it is exported plain data.
type SameOrder struct {
	First map[uint64]notes.BlockedRequest // whose request was applied first, by index
}

// Observe implements protocols.Watcher.
func (w *SameOrder) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	var now notes.BlockedRequest
	now.Client, now.Request = said.Value.(Entry).Origin()
	first, known := w.First[said.Slot]
	switch {
	case !known:
		w.First[said.Slot] = now
	case first != now:
		violation = i18n.Plain(fmt.Sprintf("%s applies request %d of client %d at index %d, where request %d of client %d was applied before",
			said.Name, now.Request, now.Client, said.Slot, first.Request, first.Client))
	}
	return known, violation
}
