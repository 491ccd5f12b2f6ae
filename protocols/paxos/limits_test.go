package paxos

import (
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// These tests reach the constant limits that generated runs seldom or never reach.

// sentOf returns the messages of type M in flight.
func sentOf[M protocols.Message](c *cluster) (sent []M) {
	for _, e := range c.Queue {
		received, _ := e.Event.(protocols.Received)
		if m, ok := received.Message.(M); ok {
			sent = append(sent, m)
		}
	}
	return sent
}

func (c *cluster) receive(to, from protocols.NodeID, m protocols.Message) {
	c.Step(to, protocols.Received{From: from, Message: m})
}

func put(bytes int) kv.Command {
	return kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", bytes)}
}

func TestWriteThatMeetsAFullQueueIsForwardedAgain(t *testing.T) {
	c := newCluster(t, nil)
	for i := range uint64(maxQueueLength + 100) {
		c.receive(1, 3, Forward{Request: i, Command: put(1)})
	}
	c.Step(2, protocols.Requested{Client: 1, Request: 1, Command: put(1)})
	if length := len(c.Nodes[1].Proposer.Queue); length != maxQueueLength {
		t.Fatalf("the queue has %d commands", length)
	}
	for _, want := range []int{1, 1, 0} {
		c.Drain()
		if got := c.Nodes[2].Writes.Len(); got != want {
			t.Fatalf("%d writes wait, want %d", got, want)
		}
		c.tick(2)
	}
}

func TestAcceptorIgnoresProposalsFarAhead(t *testing.T) {
	c := newCluster(t, nil)
	n := c.Nodes[2]
	for _, slot := range []uint64{n.maxAcceptAhead() + 1, n.maxAcceptAhead()} {
		c.receive(2, 1, Accept{Ballot: n.Promised, First: slot, Values: []protocols.Record{Noop{}}})
		want := slot == n.maxAcceptAhead()
		if (n.Log.entryAt(slot) != nil) != want || (len(n.Storage.Deferred)+len(sentOf[Accepted](c)) > 0) != want {
			t.Errorf("slot %d has the vote %v, and the replies are %v", slot, n.Log.entryAt(slot), n.Storage.Deferred)
		}
	}
}

func TestReplyToAForgottenRoundGrantsNoLease(t *testing.T) {
	c := newCluster(t, map[string]string{"reads": "lease"})
	n := c.Nodes[1]
	n.Options.HolderLease = time.Second
	c.tick(1)
	forgotten := n.Proposer.Round
	c.Now += time.Minute
	for range maxTrackedRounds {
		c.tick(1)
	}
	for _, round := range []uint64{forgotten, forgotten + 1} {
		c.receive(1, 2, HeartbeatReply{Ballot: n.Promised, Round: round})
		if got := n.holdsLease(c.Now); got != (round > forgotten) {
			t.Errorf("after the reply to round %d of %d, holdsLease is %t", round, n.Proposer.Round, got)
		}
	}
}

func TestLargeReplyIsRepeatedOnlyAfterItHasLeftTheLink(t *testing.T) {
	c := newCluster(t, nil)
	n := c.Nodes[2]
	c.Step(1, protocols.Requested{Client: 1, Request: 1, Command: put(5000)})
	c.Drain()
	value := Command{Command: put(5000)}
	c.receive(2, 1, Accept{Ballot: n.Promised, First: 2, Values: []protocols.Record{value, value}})
	c.Drain()
	ballot := n.Promised.After(3)
	c.receive(2, 3, Prepare{Ballot: ballot, From: 4}) // This puts the promise on disk.
	c.Drain()
	askAndExpect := func(copies int) {
		t.Helper()
		for i := range uint64(20) {
			c.tick(2)
			c.receive(2, 3, LearnRequest{From: 1})
			c.receive(2, 3, Prepare{Ballot: ballot, From: 1 + i%2})
		}
		parts, batches := sentOf[Promise](c), sentOf[Learn](c)
		if len(parts) != copies || len(batches) != copies || len(parts[0].Accepted) != 1 {
			t.Fatalf("%d parts and %d batches are sent, want %d each, with one value", len(parts), len(batches), copies)
		}
	}
	askAndExpect(1)
	for _, probe := range sentOf[Probe](c) {
		c.receive(3, 2, probe)
	}
	for range 2 { // The second time, the echoes are about an earlier copy.
		for _, echo := range sentOf[ProbeReply](c) {
			c.receive(2, 3, echo)
		}
		askAndExpect(2)
	}
}

// A node that has installed a snapshot reports slots whose proposals are still in its link, or have not been sent. That
// once made the window of a thin link so large that the heartbeats waited for several timeouts.
func TestSnapshotDoesNotWidenTheWindow(t *testing.T) {
	c := newCluster(t, nil)
	c.Unreachable = 3
	c.write(200)
	leader := c.Nodes[1]
	peer := &leader.Proposer.Peers[2]
	snapshot, capacity := leader.Chosen-1, peer.Window.Capacity()
	if peer.Next >= snapshot {
		t.Fatalf("the window has not held back any slot: %d of %d are sent", peer.Next-1, leader.Chosen)
	}
	c.Unreachable = 0
	c.receive(1, 3, HeartbeatReply{Ballot: leader.Proposer.Ballot, Round: leader.Proposer.Round, Received: snapshot})
	if got := peer.Window.Capacity(); got != capacity {
		t.Errorf("the window has grown from %d to %d bytes", capacity, got)
	}
	if len(c.Queue) != 1 {
		t.Fatalf("the leader has sent %d messages, want one", len(c.Queue))
	}
	if first := c.Queue[0].Event.(protocols.Received).Message.(Accept).First; first != snapshot+1 {
		t.Errorf("the leader goes on with slot %d, but the node has all up to %d", first, snapshot)
	}
}
