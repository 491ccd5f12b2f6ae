package paxos

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// These tests show rules that matter only in states which generated runs seldom reach.

// campaign makes node 2 prepare a ballot. No other node gets to know that.
func (c *cluster) campaign() *Node {
	n := c.Nodes[2]
	c.receive(2, 1, Handover{Ballot: n.Promised})
	c.Step(2, protocols.Persisted{Mark: n.Storage.Mark})
	c.Queue = nil
	return n
}

// write gets count slots chosen.
func (c *cluster) write(count int) {
	for range count {
		command := put(200)
		command.Key = fmt.Sprint(c.Nodes[1].Chosen)
		c.Step(1, protocols.Requested{Request: 1, Command: command})
		c.Drain()
	}
}

func TestLostVoteIsReplacedOnlyByOneAtLeastAsHigh(t *testing.T) {
	for _, test := range []struct {
		lost VoteBound
		want Stage
	}{{VoteBound{1, 5}, Recovering}, {VoteBound{1, 6}, Preparing}, {VoteBound{2, 5}, Preparing}} {
		c := newCluster(t, nil)
		n := c.campaign()
		votes := []Vote{{Slot: 1, Ballot: 5, Value: Noop{}}, {Slot: 3, Ballot: 5, Value: Noop{}}}
		c.receive(2, 3, Promise{Ballot: n.Promised, Accepted: votes, LostVotes: test.lost})
		if n.Proposer.Stage != test.want {
			t.Errorf("%+v: the candidate is %v", test, n.Proposer.Stage)
		}
	}
}

func TestLeaderNeitherFillsNorSkipsASlotWhoseChosenValueIsLost(t *testing.T) {
	c := newCluster(t, nil)
	n := c.campaign()
	c.receive(2, 3, Promise{Ballot: n.Promised, Accepted: []Vote{{Slot: 2, Ballot: 5, Value: Noop{}, Chosen: 1}}})
	if p := n.Proposer; p.Stage != Recovering || p.Next != 1 {
		t.Errorf("the leader is %v, and its next slot is %d", p.Stage, p.Next)
	}
}

func TestNextRecordBoundsADamagedVote(t *testing.T) {
	n, want := Node{Log: Log{First: 1}}, VoteBound{1, 5}
	n.loadVotes(protocols.Disk{Log: []protocols.Record{nil, Vote{Slot: 2, Ballot: 6, EarlierVotes: want}}})
	if n.LostVotes != want {
		t.Errorf("the bound is %+v", n.LostVotes)
	}
}

func TestIdleLeaderClosesTheSlotsOfLostVotes(t *testing.T) {
	c := newCluster(t, nil)
	c.Nodes[3].LostVotes = VoteBound{2, 5}
	for range 2 {
		c.tick(1)
		c.Drain()
	}
	if !c.Nodes[3].Repaired() {
		t.Error("node 3 still counts in no quorum")
	}
}

func TestNodeWithANewDiskStartsNoBallot(t *testing.T) {
	c := newCluster(t, map[string]string{"proposers": "all"})
	n := c.Nodes[2]
	n.Incarnation.Disk++
	n.Leader = 0
	c.Step(2, protocols.Requested{Command: put(1)})
	c.Step(2, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
	if c.campaign().Proposer.Stage >= Preparing {
		t.Error("the node may use a ballot twice")
	}
}

func TestLeaderAsksAReadmittedAcceptorToPromiseAgain(t *testing.T) {
	c := newCluster(t, nil)
	c.Nodes[3].Incarnation.Disk = 7
	for range 4 {
		c.tick(1)
		c.Drain()
	}
	if disks := c.Nodes[1].Proposer.Disks; disks[2] != 7 {
		t.Errorf("the leader has promises of the disks %v", disks)
	}
}

func TestPaddingEndsWhenAQuorumHasEchoedIt(t *testing.T) {
	c := newCluster(t, nil)
	c.receive(1, 2, HeartbeatReply{Ballot: c.Nodes[1].Promised, StarvedBytes: 600})
	for _, want := range []int{600, 0} {
		c.tick(1)
		if got := len(sentOf[Heartbeat](c)[0].Padding); got != want {
			t.Errorf("a heartbeat has %d bytes of padding, want %d", got, want)
		}
		c.Drain()
	}
}

func TestChangeOfMembersIsValidatedAndExecutedOnce(t *testing.T) {
	c := newCluster(t, nil)
	n := c.Nodes[1]
	change := func(client protocols.ClientID, members ...protocols.NodeID) protocols.Effects {
		defer c.Drain()
		c.Step(1, protocols.Requested{Client: client, Request: 1, Command: protocols.Reconfigure{Members: members}})
		return slices.Clone(c.Out)
	}
	change(1, 1, 2)
	change(2, 1, 2, 3)
	n.Proposer.Queue = append(n.Proposer.Queue, n.Log.entryAt(1).Value) // Two leaders may have proposed it.
	c.write(1)
	if out := change(1, 1, 2); !slices.Equal(out, protocols.Effects{protocols.Reply{Client: 1, Request: 1}}) {
		t.Errorf("a retry leads to %+v", out)
	}
	if out := change(3, 1, 2, 9); !slices.Equal(out, protocols.Effects{protocols.Reply{Client: 3, Request: 1, Refusal: protocols.Aborted}}) {
		t.Errorf("an unknown member leads to %+v", out)
	}
	if members := n.latestConfiguration().Members; len(members) != 3 {
		t.Errorf("the members are %v", members)
	}
}

func TestForwardedWriteIsNotRefusedWhenItsSessionHasEnded(t *testing.T) {
	c := newCluster(t, nil)
	request := protocols.Requested{Client: 1, Request: 1, Command: put(1)}
	c.Step(2, request)
	c.Nodes[2].Sessions.Ended = []kv.EndedSession{{Client: 1, Request: 1}} // A snapshot may say so.
	if c.Step(2, request); len(c.Out) > 0 {
		t.Errorf("the write may have been executed, but its retry leads to %+v", c.Out)
	}
}

func TestLogIsKeptWhileTheReceiverOfASnapshotAdvances(t *testing.T) {
	c := newCluster(t, map[string]string{"snapshot": "1", "retain": "0"})
	n := c.Nodes[1]
	c.Unreachable = 3
	c.write(1)
	c.receive(1, 3, SnapshotRequest{Slot: 9, Part: 2}) // It gets the current snapshot instead.
	for _, slot := range []uint64{2, 3, 4, 5, 5, 5} {
		c.write(1)
		if n.Log.First > slot {
			t.Fatalf("slot %d is compacted", slot)
		}
		c.receive(1, 3, LearnRequest{From: slot})
		for range n.receiverTimeout() / 2 {
			c.tick(1)
			c.Drain()
		}
	}
	c.write(1)
	if len(n.Log.Entries) > 0 {
		t.Errorf("the receiver has stalled, but the log begins at slot %d, for %+v", n.Log.First, n.Receivers)
	}
	n.Outgoing.Idle = n.longestPartTimeout()
	c.tick(1)
	if len(n.Receivers)+len(n.Outgoing.Chunks) > 0 {
		t.Errorf("nobody asks for the snapshot, but it is still kept for %+v", n.Receivers)
	}
}

func TestLogIsReleasedWhenTheReceiverOfASnapshotHasCaughtUp(t *testing.T) {
	c := newCluster(t, map[string]string{"snapshot": "1", "retain": "0"})
	c.write(1)
	c.receive(1, 3, SnapshotRequest{Slot: 9, Part: 2})
	c.write(20)
	if entries := len(c.Nodes[1].Log.Entries); entries > 2 {
		t.Errorf("the receiver accepts every proposal, but %d slots are kept for it", entries)
	}
}

func TestDivergedCandidateWaitsForASnapshotDespiteLostRequests(t *testing.T) {
	c := newClusterAt(t, 7, map[string]string{"part": "64"})
	c.write(3)
	n := c.campaign()
	c.receive(2, 1, Learn{First: 4, Ballots: []Ballot{5}, Values: []protocols.Record{Noop{}}, Lineage: n.Lineage + 1})
	if c.receive(2, 1, LearnRequest{From: 1}); len(c.Out) > 0 {
		t.Fatalf("a diverged node answers with %+v", c.Out)
	}
	for range 50 {
		c.Queue = nil
		c.tick(2)
		c.tick(2)
		c.Step(1, c.Queue[0].Event)
		for _, part := range sentOf[SnapshotPart](c) {
			c.receive(2, 1, part)
		}
		if n.Snapshot != nil {
			return
		}
	}
	t.Errorf("the transfer is stuck at %+v", n.Incoming)
}

func TestUncommittedEntriesAreTheOpenVotes(t *testing.T) {
	n := Node{Promised: 9, Chosen: 1, Log: Log{First: 1, Entries: []Entry{{Ballot: 5}, {}, {Ballot: 6, Value: Noop{}}}}}
	if log, ballot := n.UncommittedEntries(); ballot != 6 || !slices.Equal(log, []protocols.Record{nil, Noop{}}) {
		t.Errorf("they are %v, up to ballot %d", log, ballot)
	}
}

func TestChosenValuesShowThatTheLeaderIsAlive(t *testing.T) {
	c := newCluster(t, nil)
	n := c.Nodes[2]
	for slot := range 2 * n.Options.ElectionTimeout {
		c.receive(2, 1, Learn{First: slot + 2, Ballots: []Ballot{n.Promised}, Values: []protocols.Record{Noop{}}})
		c.tick(2)
	}
	if n.Leader != 1 {
		t.Error("the node has given up its leader")
	}
}

func TestSkippedChangeOfMembersIsNotAcknowledged(t *testing.T) {
	c := newCluster(t, nil)
	n := c.Nodes[2]
	change := protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}
	c.Step(2, protocols.Requested{Client: 1, Request: 1, Command: change})
	n.execute(0, &Command{Client: 1, Request: 2, Command: put(1)}, &c.Out)
	n.execute(0, &Command{Client: 1, Request: 1, Command: change}, &c.Out)
	if len(n.AppliedChanges) > 0 {
		t.Errorf("a later request has overtaken the change, but its client waits for success: %+v", n.AppliedChanges)
	}
}
