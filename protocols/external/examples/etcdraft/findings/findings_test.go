//go:build !raft36

package findings

import (
	"math/rand/v2"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// A removed leader takes "there is one voter" to mean "I am the only voter", and confirms reads alone.
func TestRemovedLeaderReadsStale(t *testing.T) {
	for _, stepsDown := range []bool{false, true} {
		c := newCluster(t, raft.Config{CheckQuorum: true, PreVote: true, StepDownOnRemoval: stepsDown}, &pb.ConfState{Voters: []uint64{1, 2}})
		c.proposeChange(1, "r1")
		c.settle()
		c.isolate(1)
		c.check(c.nodes[2].Campaign())
		c.settle()
		if isStale := c.readsStale(); isStale == stepsDown {
			t.Errorf("StepDownOnRemoval is %t, and the read is stale: %t", stepsDown, isStale)
		}
	}
}

// A snapshot changes the configuration when it is received, but an entry only when it is applied. An
// older entry that is applied in between therefore changes the snapshot's configuration.
func TestChangeOverwritesNewerSnapshot(t *testing.T) {
	c := newCluster(t, raft.Config{}, &pb.ConfState{Voters: []uint64{1, 2, 3}, Learners: []uint64{4}})
	leader, slow := c.nodes[1], c.nodes[3]
	others := []*node{leader, c.nodes[2], c.nodes[4]}
	c.proposeChange(1, "v4")
	c.settle(others...)
	pending := slow.Ready() // It holds the committed change, and node 3's disk is slow.

	c.isolate(3)
	c.proposeChange(1, "l4")
	c.settle(others...)
	applied := leader.Status().Applied
	_, err := leader.storage.CreateSnapshot(applied, leader.members, nil)
	c.check(err)
	c.check(leader.storage.Compact(applied))
	c.drops = nil
	leader.ReportUnreachable(3)
	c.check(leader.Propose([]byte("x"))) // The leader now sends node 3 the snapshot.
	c.settle(others...)

	c.handle(slow, pending)
	c.settle()
	got, want := slow.Status(), leader.Status()
	t.Logf("at index %d node 3 has the voters %v; at index %d the leader has %v", got.Applied, got.Config.Voters, want.Applied, want.Config.Voters)
	if got.Applied != want.Applied || got.Config.Voters.String() == want.Config.Voters.String() {
		t.Error("the finding no longer holds")
	}
}

// The demoted nodes know that the change is complete, so they cannot campaign. The new voters do not
// know it, so they need the votes of the demoted nodes, whose logs are longer.
func TestNoLeaderAlthoughAllNodesAreUp(t *testing.T) {
	c := newCluster(t, raft.Config{PreVote: true, StepDownOnRemoval: true}, &pb.ConfState{Voters: []uint64{1, 2, 3}, Learners: []uint64{4, 5}})
	const leaveJointIndex = 4 // It follows the snapshot, the leader's empty entry and the change.
	hasWritten := false
	c.drops = func(m *pb.Message) bool {
		if m.GetType() == pb.MsgAppResp && m.GetIndex() == leaveJointIndex && !hasWritten {
			hasWritten = true
			c.check(c.nodes[1].Propose([]byte("x")))
		}
		return hasWritten && m.GetTo() > 2
	}
	c.proposeChange(1, "l1 l2 v4 v5")
	c.settle()

	c.drops = nil
	c.tick(100 * electionTick)
	for _, n := range c.nodes[1:] {
		status := n.Status()
		if t.Logf("node %d: %v, voters %v", status.ID, status.RaftState, status.Config.Voters); status.RaftState == raft.StateLeader {
			t.Error("the finding no longer holds")
		}
	}
}

// An isolated leader answers reads for up to two election timeouts, but its followers refuse to vote for
// only one. All clocks run at the same rate.
func TestLeaseOutlastsElection(t *testing.T) {
	config := raft.Config{CheckQuorum: true, PreVote: true, ReadOnlyOption: raft.ReadOnlyLeaseBased}
	c := newCluster(t, config, &pb.ConfState{Voters: []uint64{1, 2, 3}})
	c.drops = func(*pb.Message) bool { return true } // Otherwise the random timeouts would choose the winner.
	c.tick(electionTick)
	c.isolate(1)
	c.check(c.nodes[2].Campaign())
	c.settle()
	if !c.readsStale() {
		t.Error("the finding no longer holds")
	}
}

// A single voter confirms reads before it has committed an entry of its term. After a restart its commit
// index may be too low, because that need not be synced.
func TestSingleVoterReadsStaleAfterRestart(t *testing.T) {
	c := newCluster(t, raft.Config{}, &pb.ConfState{Voters: []uint64{1}})
	n := c.nodes[1]
	c.check(n.Propose([]byte("x")))
	c.handle(n, n.Ready())
	unsynced := n.Ready() // The application acknowledges the write, and a crash loses this HardState.
	if unsynced.MustSync {
		t.Fatal("the commit index must now be synced")
	}
	acknowledged := unsynced.CommittedEntries[0].GetIndex()

	var err error
	n.RawNode, err = raft.NewRawNode(&n.config)
	c.check(err)
	c.check(n.Campaign())
	c.handle(n, n.Ready())
	n.ReadIndex([]byte("read"))
	reads := n.Ready().ReadStates
	t.Logf("index %d was acknowledged, and after the restart the node confirms the reads %+v", acknowledged, reads)
	if len(reads) == 0 || reads[0].Index >= acknowledged {
		t.Error("the finding no longer holds")
	}
}

// Without PreVote and CheckQuorum, a node ignores a leader of a lower term in silence, and relies on its
// own next campaign to tell that leader. A learner never campaigns.
func TestLearnerWithAHigherTermIsNeverReached(t *testing.T) {
	c := newCluster(t, raft.Config{StepDownOnRemoval: true}, &pb.ConfState{Voters: []uint64{1, 2, 3}, Learners: []uint64{4}})
	c.isolate(3)
	c.proposeChange(1, "v4 l1 l2 l3")
	c.settle()
	c.tick(6 * electionTick) // Node 4 is elected, and node 3 campaigns in vain.
	c.drops = nil
	c.tick(2 * electionTick) // Node 3 raises the terms of 1 and 2. It does not know that 4 votes.

	c.proposeChange(4, "v1")
	c.settle()
	before := c.nodes[4].Status().GetCommit()
	c.check(c.nodes[4].Propose([]byte("x")))
	c.tick(100 * electionTick)
	leader := c.nodes[4].Status()
	t.Logf("node 4 is %v in term %d, and node 1 has term %d", leader.RaftState, leader.GetTerm(), c.nodes[1].Status().GetTerm())
	if leader.GetCommit() > before {
		t.Error("the finding no longer holds")
	}
}

// A stale acknowledgement makes a probing leader send all outstanding entries, and a stale rejection makes
// it probe again. If the two alternate, each round trip has more messages than the one before.
func TestReorderingMultipliesAppends(t *testing.T) {
	const entries, inflightMax = 200, 256
	for _, reorders := range []bool{false, true} {
		c := newCluster(t, raft.Config{MaxSizePerMsg: 1, MaxInflightMsgs: inflightMax}, &pb.ConfState{Voters: []uint64{1, 2}})
		var inFlight []*pb.Message
		c.drops = func(m *pb.Message) bool {
			inFlight = append(inFlight, m)
			return true
		}
		for range entries {
			c.check(c.nodes[1].Propose([]byte("x")))
		}
		random, most := rand.New(rand.NewPCG(1, 1)), 0
		for c.settle(); len(inFlight) > 0; c.settle() {
			batch := inFlight
			inFlight, most = nil, max(most, len(batch))
			if reorders {
				random.Shuffle(len(batch), func(i, j int) { batch[i], batch[j] = batch[j], batch[i] })
			}
			for _, m := range batch {
				c.check(c.nodes[m.GetTo()].Step(m))
			}
		}
		t.Logf("with reordering %t, up to %d messages are in flight for %d entries", reorders, most, entries)
		if exceeds := most > 4*inflightMax; exceeds != reorders {
			t.Error("the finding no longer holds")
		}
	}
}
