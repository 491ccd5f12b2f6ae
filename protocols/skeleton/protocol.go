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
// `go doc ./protocols` explains the contract; quorumlab's package protocols/raft is a complete
// protocol written in the same way.
package skeleton

import (
	"embed"
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
)

// scenarios holds the YAML files of the simulations that come with this protocol.
//
//go:embed *.yaml
var scenarios embed.FS

// Protocol returns the definition that quorumlab needs to simulate and check this protocol. Of its
// fields, only Name, Links, Types and New are required.
func Protocol() protocols.Protocol {
	return protocols.Protocol{
		Name:    "skeleton",
		Summary: "a replicated log with a fixed leader",
		Links:   protocols.Datagram, // These links lose, duplicate and reorder messages.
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
			// Linearizability is always checked. `list invariants` shows the standard invariants.
			Invariants: append(protocols.StandardInvariants("force-order"), protocols.Invariant{
				Name:       "same-order",
				Statement:  "All nodes apply the same request at the same index of the log.",
				Source:     "Schneider: Implementing fault-tolerant services using the state machine approach, 1990",
				Notes:      []protocols.NoteKind{protocols.Delivered},
				NewWatcher: func() protocols.Watcher { return &SameOrder{First: map[uint64]RequestID{}} },
			}),
			// Liveness is expected whenever a majority is healthy. This protocol also needs the first node.
			CanProgress: func(_ map[string]string, members, healthy []protocols.NodeID) bool { return healthy[0] == members[0] },
			// What `check skeleton` explores; `list models --json` has all the settings. These bounds suit a fixed leader.
			// If you add elections or several proposers, delete them: `check` then raises bounds of its own.
			CheckBounds: protocols.ParseSettings("links=stream operations=2 crashes=1 idle=1"),
			Mutants:     mutant.Of[mutantList](),
			Scenarios:   scenarios,
			Variants: []protocols.Variant{{
				ID: "skeleton", Title: "skeleton", Description: "A fixed leader orders reads and writes, and waits for a majority.",
			}},
		},
	}
}

// parameters lists the settings that scenarios and the flag --set can change.
var parameters = []protocols.Parameter{
	{Name: "batch", Default: "64", SwarmValues: []string{"2"}, Help: "the most entries in one message"},
}

// newNode creates a node from its configuration, or returns an error if a parameter is invalid.
func newNode(config protocols.Config) (protocols.Node, error) {
	read := config.ReadParameters(parameters)
	return read.Result(&Node{
		Self: config.Self, Nodes: config.Nodes, Tick: config.Tick, Batch: read.Number("batch", 1),
		Acked: map[protocols.NodeID]uint64{}, Sessions: kv.SessionsFromConfig(read),
	})
}

// SameOrder checks the invariant same-order: all nodes apply the same request at the same index of
// the log. Its fields must be exported, so that the model checker can copy it.
type SameOrder struct {
	// First holds, for each index of the log, the request that was first applied there.
	First map[uint64]RequestID
}

// RequestID identifies a client's request.
type RequestID struct {
	// Client is the client that sent the request.
	Client protocols.ClientID
	// Request is the number of the request.
	Request uint64
}

// Observe checks a node's report that it has applied the log entry at some index. It returns a
// violation if a different client request was applied at that index before. exercised is true if
// there was an earlier entry at that index to compare with.
func (w *SameOrder) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	var now RequestID
	now.Client, now.Request = note.Value.(Entry).Origin()
	first, known := w.First[note.Slot]
	switch {
	case !known:
		w.First[note.Slot] = now
	case first != now:
		violation = i18n.Plain(fmt.Sprintf("%s applies request %d of client %d at index %d, where request %d of client %d was applied before",
			note.Name, now.Request, now.Client, note.Slot, first.Request, first.Client))
	}
	return known, violation
}
