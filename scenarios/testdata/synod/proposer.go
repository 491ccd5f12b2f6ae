package synod

import (
	"slices"

	"quorumlab/protocols"
)

// maxDoublings limits the back-off, so that a node resumes soon after a long partition.
const maxDoublings = 2

// retry is the timer on which a proposer gives up its ballot for a higher one.
var retry = protocols.Timer{Name: "retry"}

// Attempt is the proposer's state in one round. It is zero while the proposer is idle.
type Attempt struct {
	Round     Round
	Failures  int                // Failures counts the earlier rounds for this slot, up to maxDoublings.
	Accepting bool               // Accepting is false in phase 1, and true in phase 2.
	Adopted   protocols.Ballot   // Adopted is the ballot in which Entry was accepted, or 0 if it is our own.
	Entry     Entry              // Entry is the value to propose.
	Answered  []protocols.NodeID // Answered lists the acceptors that have answered in this phase.
}

// queued returns the index of a client's request in the queue, or -1.
func (n *Node) queued(client protocols.ClientID) int {
	return slices.IndexFunc(n.Queue, func(e Entry) bool { return e.Client == client })
}

// onRequested queues a request. It replaces an older one, which its client has given up.
func (n *Node) onRequested(entry Entry, out *protocols.Effects) {
	result, found, expired := n.CachedResult(entry.Client, entry.Request)
	switch i := n.queued(entry.Client); {
	case found:
		out.Reply(entry.Client, entry.Request, result)
	case expired: // The outcome is no longer known, so the node stays silent.
	case i < 0:
		if n.Queue = append(n.Queue, entry); len(n.Queue) == 1 {
			n.propose(0, out)
		}
	case n.Queue[i].Request < entry.Request:
		n.Queue[i] = entry
	}
}

// propose starts a round for the next free slot, if a request waits. The timeout is random and
// doubles with each failure, so that one of several rivals eventually has time to finish.
func (n *Node) propose(failures int, out *protocols.Effects) {
	if len(n.Queue) == 0 {
		n.Attempt = Attempt{}
		out.CancelTimer(retry)
		return
	}
	n.Highest = n.Highest.After(n.Self)
	round := Round{Slot: uint64(len(n.Log)) + 1, Ballot: n.Highest}
	n.Attempt = Attempt{Round: round, Failures: failures, Entry: n.Queue[0]}
	n.write(protocols.SetMeta{Meta: round}, out)
	for _, acceptor := range n.Nodes {
		n.hold(acceptor, Prepare{Round: round})
	}
	out.SetTimer(retry, n.Tick<<failures, 2*n.Tick<<failures)
}

// onPromise adopts any value that may have been chosen, and starts phase 2 once a majority has promised.
func (n *Node) onPromise(from protocols.NodeID, m Promise, out *protocols.Effects) {
	a := &n.Attempt
	if m.Round != a.Round || a.Accepting {
		return // The answer is late.
	}
	if m.Accepted > a.Adopted || n.Bug == AdoptsLast && m.Accepted != 0 {
		a.Adopted, a.Entry = m.Accepted, m.Entry
	}
	if n.count(from) {
		a.Accepting, a.Answered = true, nil
		out.Note(protocols.Note{Kind: protocols.Proposed, Term: uint64(a.Round.Ballot), Slot: a.Round.Slot, Value: a.Entry})
		n.broadcast(Accept{Round: a.Round, Entry: a.Entry}, out)
	}
}

// onAccepted announces the entry once a majority has accepted it, because it is then chosen.
func (n *Node) onAccepted(from protocols.NodeID, m Accepted, out *protocols.Effects) {
	if m.Round == n.Attempt.Round && n.count(from) {
		n.broadcast(Learn{First: m.Round.Slot, Entries: []Entry{m.Entry}}, out)
	}
}

// count records an acceptor's answer, and reports whether a majority has answered.
func (n *Node) count(from protocols.NodeID) bool {
	if n.Bug == CountsDuplicates || !slices.Contains(n.Attempt.Answered, from) {
		n.Attempt.Answered = append(n.Attempt.Answered, from)
	}
	return len(n.Attempt.Answered) > len(n.Nodes)/2
}

// broadcast sends a message to all nodes, including this one.
func (n *Node) broadcast(message protocols.Message, out *protocols.Effects) {
	out.SendOthers(n.Self, n.Nodes, message)
	n.receive(n.Self, message, out)
}
