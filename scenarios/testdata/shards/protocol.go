// Package shards is a sharded key-value store with strict two-phase locking and two-phase commit with
// presumed abort (Mohan, Lindsay and Obermarck, "Transaction Management in the R* Distributed Database
// Management System", 1986). The node that a client contacts coordinates its request.
package shards

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
)

// Bug selects a deliberate mistake. The zero Bug gives the correct protocol.
type Bug int

const (
	Correct         Bug = iota
	EarlyVote           // A participant votes YES before its prepare record is on disk.
	UnilateralAbort     // A participant in doubt times out and aborts by itself.
	EarlyCommit         // The coordinator announces commit before its decision is on disk.
)

// Protocol describes the store, with the given bug, to quorumlab.
func Protocol(bug Bug) protocols.Protocol {
	return protocols.Protocol{
		Name:    [...]string{"shards", "shards-early-vote", "shards-unilateral-abort", "shards-early-commit"}[bug],
		Summary: "a sharded store with two-phase locking and two-phase commit",
		Links:   protocols.Stream, // No Prepare arrives twice, so a participant may forget what it has finished.
		Sharded: true,
		Types: protocols.Types{
			"shards.Node": (*Node)(nil), "shards.Record": Record{}, "shards.Prepare": Prepare{}, "shards.Vote": Vote{},
			"shards.Decision": Decision{}, "shards.Ack": Ack{}, "shards.Inquiry": Inquiry{},
		},
		New: func(c protocols.Config) (protocols.Node, error) {
			return &Node{
				Self: c.Self, Nodes: c.Nodes, Tick: c.Tick, Bug: bug, Store: c.Machine,
				Prepared: map[uint64]protocols.Command{}, Locks: map[string]uint64{}, Active: map[uint64]Transaction{},
			}, nil
		},
		Lab: protocols.Lab{
			OtherNotes: []protocols.NoteKind{protocols.TxnStarted, protocols.Voted, protocols.Decided},
			Guarantees: func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{ForwardsRequests: true} },
		},
	}
}

// Prepare asks a participant to vote on its part of a transaction.
type Prepare struct {
	Txn  uint64
	Part protocols.Command
}

// Vote is YES with the result of the part, or NO with a refusal for the client.
type Vote struct {
	Txn     uint64
	Result  protocols.Result
	Refusal string
}

// Decision announces the outcome, which is protocols.Commit or protocols.Abort.
type Decision struct {
	Txn     uint64
	Outcome string
}

// Ack says that a participant has a commit on disk, and so will never ask about it again.
type Ack struct{ Txn uint64 }

// Inquiry asks the coordinator for the outcome.
type Inquiry struct{ Txn uint64 }

// Record is an entry of the log, which the coordinator and the participant of a node share.
type Record struct {
	Kind         string
	Txn          uint64
	Part         protocols.Command  // Part is set in a prepare record.
	Participants []protocols.NodeID // Participants is set in a decision record.
}

// These are the kinds of record. A participant also logs protocols.Commit and protocols.Abort.
const booted, prepared, decided, ended = "booted", "prepared", "decided", "ended"

// These are the names of a transaction's timers.
const coordinatorTimer, participantTimer = "coordinator", "participant"

// timeoutTicks is how long a node awaits votes or an outcome.
const timeoutTicks = 5

// Node is one server: the participant for its own keys, and the coordinator for its own clients.
type Node struct {
	Self  protocols.NodeID
	Nodes []protocols.NodeID
	Tick  time.Duration
	Bug   Bug

	Writing []Record // Writing holds the records that wait for the disk, oldest first.
	Synced  uint64   // Synced counts the records that have reached the disk since the node started.

	Store    protocols.StateMachine
	Prepared map[uint64]protocols.Command // Prepared holds the parts whose outcome is unknown here.
	Locks    map[string]uint64            // Locks holds the transaction that has locked each key.

	Boots, Begun uint64                 // Boots and Begun count the node's starts, and its transactions since the last.
	Early        []protocols.Requested  // Early holds the requests that wait for the boot record.
	Active       map[uint64]Transaction // Active holds the transactions that this node coordinates.
}

// StateMachine returns the node's store.
func (n *Node) StateMachine() protocols.StateMachine { return n.Store }

// Step handles one event. A broken link needs no handling, because the timers cover lost messages.
func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		n.onRecovered(e.Disk, out)
	case protocols.Requested:
		n.onRequested(e, out)
	case protocols.Received:
		n.receive(e.From, e.Message, out)
	case protocols.Persisted:
		for n.Synced < e.Mark {
			record := n.Writing[0]
			n.Writing, n.Synced = n.Writing[1:], n.Synced+1
			n.onDurable(record, out)
		}
	case protocols.TimerFired:
		if e.Timer.Name == coordinatorTimer {
			n.onCoordinatorTimeout(e.Timer.Key, out)
		} else {
			n.onParticipantTimeout(e.Timer.Key, out)
		}
	}
}

// onRecovered replays the log, which restores the data and the locks, and resumes what is unfinished.
func (n *Node) onRecovered(disk protocols.Disk, out *protocols.Effects) {
	for _, record := range disk.Log {
		switch r := record.(Record); r.Kind {
		case booted:
			n.Boots++
		case prepared:
			n.lock(r.Txn, r.Part)
		case protocols.Commit, protocols.Abort:
			n.finish(r.Txn, r.Kind)
		case decided:
			n.Active[r.Txn] = Transaction{Phase: announcing, Awaited: slices.Clone(r.Participants)}
		case ended:
			delete(n.Active, r.Txn)
		}
	}
	n.write(Record{Kind: booted}, out)
	for _, txn := range slices.Sorted(maps.Keys(n.Prepared)) {
		n.setTimer(participantTimer, txn, out)
	}
	for _, txn := range slices.Sorted(maps.Keys(n.Active)) {
		n.announce(txn, out)
	}
}

// onDurable takes the step that had to wait for a record.
func (n *Node) onDurable(r Record, out *protocols.Effects) {
	switch {
	case r.Kind == booted:
		for _, request := range n.Early {
			n.onRequested(request, out)
		}
		n.Early = nil
	case r.Kind == prepared && n.Bug != EarlyVote && n.Prepared[r.Txn] != nil:
		n.vote(Vote{Txn: r.Txn, Result: n.try(r.Part)}, out)
	case r.Kind == protocols.Commit:
		n.send(coordinator(r.Txn), Ack{Txn: r.Txn}, out)
	case r.Kind == decided && n.Bug != EarlyCommit:
		n.commit(r.Txn, out)
	}
}

// receive handles a message from another node, or from this one.
func (n *Node) receive(from protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case Prepare:
		n.onPrepare(m, out)
	case Vote:
		n.onVote(from, m, out)
	case Decision:
		n.onDecision(m, out)
	case Ack:
		n.onAck(from, m.Txn, out)
	case Inquiry:
		// A commit is remembered, and repeated, until all have it. So an unknown transaction has aborted.
		if _, known := n.Active[m.Txn]; !known {
			n.send(from, Decision{Txn: m.Txn, Outcome: protocols.Abort}, out)
		}
	}
}

// send sends a message. There is no link from a node to itself, so such a message is a call.
func (n *Node) send(to protocols.NodeID, message protocols.Message, out *protocols.Effects) {
	if to == n.Self {
		n.receive(to, message, out)
	} else {
		out.Send(to, message)
	}
}

func (n *Node) write(r Record, out *protocols.Effects) {
	n.Writing = append(n.Writing, r)
	out.Persist(n.Synced+uint64(len(n.Writing)), protocols.Append{Record: r})
}

func (n *Node) setTimer(name string, txn uint64, out *protocols.Effects) {
	out.SetTimer(protocols.Timer{Name: name, Key: txn}, timeoutTicks*n.Tick, timeoutTicks*n.Tick)
}
