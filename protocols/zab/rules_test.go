package zab

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/grayfailure"
)

// These tests show rules on which random runs seldom depend.

// newLeader returns node 3 as the leader of epoch 1, with node 1 as its follower.
func newLeader(t *testing.T) *nodeDriver {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	return p
}

// newFollower returns node 1 as a follower of node 3 in epoch 1.
func newFollower(t *testing.T) *nodeDriver {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	return p
}

func (p *nodeDriver) fireTick() {
	p.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
}

func TestLeaderGivesWayUnlessAQuorumAnswersItsProbe(t *testing.T) {
	for name, c := range map[string]struct {
		reply    protocols.Message
		givesWay bool
	}{
		"answered":     {Pong{Epoch: 1, Round: 1}, false},
		"unanswered":   {Touch{Epoch: 1}, true},
		"disconnected": {Close{Attempt: 7}, true},
	} {
		p := newLeader(t)
		p.receive(2, FollowerInfo{Attempt: 8, StarvedBytes: 600})
		p.receive(2, Close{Attempt: 8})
		for round, padding := range []int{600, 0, 0, 0, 0} {
			p.fireTick()
			p.expectSent(Ping{Epoch: 1, Round: uint64(round + 1), Padding: grayfailure.NewPadding(padding)})
		}
		for range 40 {
			p.receive(1, c.reply)
			p.fireTick()
		}
		if p.node.BackingOff != c.givesWay || p.node.isServing() == c.givesWay {
			t.Errorf("%s: the node is %v, and backs off: %v", name, p.node.Role, p.node.BackingOff)
		}
	}
}

func TestLeaderWaitsWhileItsHistoryArrives(t *testing.T) {
	var history []Transaction
	for counter := range uint32(100) { // One arrives in each half tick, and initLimit is 10 ticks.
		history = append(history, txn(1, counter+1))
	}
	p := newNodeDriver(t, 3, diskOf(1, 1, history...), nil)
	p.finishWrite()
	p.electLeader(3)
	p.receive(1, FollowerInfo{Attempt: 7})
	p.finishWrite()
	p.receive(1, AckEpoch{Attempt: 7, Epoch: 2, CountsForQuorum: true})
	p.finishWrite()
	for _, arrived := range history {
		p.receive(1, SnapNext{Attempt: 7, Epoch: 2, Zxid: arrived.Zxid})
		p.fireTick()
	}
	if p.node.CurrentLeader() != 0 {
		t.Error("a leader is named before its epoch is established")
	}
	p.receive(1, AckNewLeader{Attempt: 7, Epoch: 2, Zxid: makeZxid(1, 100)})
	p.expectSent(UpToDate{Attempt: 7, Epoch: 2, Committed: makeZxid(1, 100)})
}

func TestReplacedDiskIsReadmittedOnlyInAnEstablishedEpoch(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.electLeader(3)
	p.receive(1, FollowerInfo{Attempt: 7})
	p.receive(2, FollowerInfo{Attempt: 7, Disk: 1})
	p.finishWrite()
	for _, id := range []protocols.NodeID{1, 2} {
		p.receive(id, AckEpoch{Attempt: 7, Epoch: 1, CountsForQuorum: true})
		p.receive(id, AckNewLeader{Attempt: 7, Epoch: 1})
	}
	p.fireTick()
	p.fireTick()
	p.finishWrite()
	if len(sent[Propose](p)) != 2 {
		t.Errorf("the epoch begins with %v", p.out)
	}
}

func TestExecutedRequestIsNeverRefused(t *testing.T) {
	p := newFollower(t)
	executed := txn(1, 1)
	p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
	p.step(protocols.Requested{Client: executed.Client, Request: executed.Request, Command: increment{}})
	p.receive(3, Propose{Epoch: 1, Transaction: executed})
	p.receive(3, Commit{Epoch: 1, Zxid: executed.Zxid})
	got := effectsOf[protocols.Reply](p)
	p.receive(3, RequestRefused{Epoch: 1, Client: executed.Client, Request: executed.Request, Refusal: protocols.Conflict})
	if got = append(got, effectsOf[protocols.Reply](p)...); len(got) != 1 || got[0].Refusal != "" {
		t.Errorf("the replies are %v", got)
	}
}

func TestChangeDoesNotFollowALaterRequestOfItsClient(t *testing.T) {
	p := newLeader(t)
	p.step(protocols.Requested{Client: 1, Request: 2, Command: increment{}})
	p.receive(1, Request{Epoch: 1, Client: 1, Request: 1, Command: members(1, 3)})
	p.expectSent(RequestRefused{Epoch: 1, Client: 1, Request: 1, Refusal: protocols.Conflict})
}

func TestIdleLeaderHoldsAForwardedChangeUntilANoOpIsDurable(t *testing.T) {
	p := newLeader(t)
	answerPing := func() {
		p.fireTick()
		p.receive(1, Pong{Epoch: 1, Round: p.node.Leading.Round})
	}
	p.now += time.Minute
	answerPing()
	p.receive(1, Request{Epoch: 1, Client: 1, Request: 1, Command: members(1, 3)})
	p.finishWrite()
	answerPing()
	if n := p.node; n.History.Last() != makeZxid(1, 1) || n.PendingConfig.Quorum > 0 {
		t.Fatalf("without proof, the log is %v", n.History.Entries)
	}
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 1)})
	answerPing()
	if n := p.node; n.PendingConfig.Configuration.Version != makeZxid(1, 2) {
		t.Errorf("with proof, the log is %v", n.History.Entries)
	}
}

func TestUnknownNodeConnectsDuringAChange(t *testing.T) {
	p := newLeader(t)
	p.step(protocols.Requested{Client: 1, Request: 1, Command: members(1, 3)})
	p.receive(4, ObserverInfo{Attempt: 8})
	if position, _ := p.node.positionOf(4); p.node.isMember(position) {
		t.Error("it is a member")
	}
}

func TestLaterEpochIsIgnoredOnlyAtANewMemberWithoutTheChange(t *testing.T) {
	change := txn(1, 2)
	change.Command = members(1, 3, 4)
	n := newNodeDriver(t, 3, diskOf(1, 1, txn(1, 1), change), nil).node
	for _, c := range []struct {
		from    protocols.NodeID
		last    Zxid
		isAhead bool
	}{{4, change.Zxid - 1, false}, {4, change.Zxid, true}, {1, change.Zxid - 1, true}} {
		if n.isAheadOfLeader(n.addNode(c.from), AckEpoch{CurrentEpoch: 2, LastZxid: c.last}) != c.isAhead {
			t.Errorf("the answer is wrong for %+v", c)
		}
	}
}

func TestTruncReplacesADamagedTail(t *testing.T) {
	disk := diskOf(1, 1, txn(1, 1), txn(1, 2), txn(1, 3))
	disk.Damaged = []uint64{3}
	p := newNodeDriver(t, 1, copyDisk(disk), nil)
	p.finishWrite()
	if p.node.Repaired() {
		t.Error("the damaged log counts as repaired")
	}
	p.electLeader(3)
	attempt := p.node.Following.Attempt
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 2})
	p.finishWrite()
	p.receive(3, Trunc{Attempt: attempt, Epoch: 2, Zxid: makeZxid(1, 1)})
	p.receive(3, Propose{Epoch: 2, Transaction: txn(2, 1)})
	p.finishWrite()
	p.finishWrite()
	if !slices.Equal(p.disk.Log, []protocols.Record{txn(1, 1), txn(2, 1)}) {
		t.Errorf("the log is %v", p.disk.Log)
	}
}

func TestRepairAcrossTheSnapshotSurvivesARestart(t *testing.T) {
	disk := diskOf(1, 1, txn(1, 1), txn(1, 2), txn(1, 3), txn(1, 4))
	disk.Snapshot = Snapshot{Zxid: makeZxid(1, 2), State: newFollower(t).node.Sessions.Snapshot()}
	disk.Damaged = []uint64{2, 3}
	p := newNodeDriver(t, 1, copyDisk(disk), nil)
	p.finishWrite()
	p.receive(3, RepairReply{Before: makeZxid(1, 4), Transactions: disk.Log[:2]}) // These would leave a gap.
	p.receive(2, RepairReply{Before: makeZxid(1, 4), Transactions: disk.Log[1:3]})
	p.finishWrite()
	if n := newNodeDriver(t, 1, p.disk, nil).node; !n.Repaired() || n.History.Last() != makeZxid(1, 4) {
		t.Errorf("the node cannot use its disk %+v", p.disk)
	}
}

func TestStandingBacklogIsAnOverload(t *testing.T) {
	p := newFollower(t)
	client := protocols.ClientID(0)
	for counter := uint32(1); len(effectsOf[protocols.Reply](p)) == 0; counter++ {
		if p.now > time.Second {
			t.Fatal("every write still waits for 300 ms")
		}
		for len(p.node.Writes.Backlog) < 3 {
			client++
			p.step(protocols.Requested{Client: client, Request: 1, Command: increment{}})
		}
		oldest := Transaction{Zxid: makeZxid(1, counter), Client: protocols.ClientID(counter), Request: 1, Command: increment{}}
		p.receive(3, Inform{Epoch: 1, Transaction: oldest})
		p.node.Writes.Window.Limit = 0 // The window must not grow.
		p.finishWrite()
		p.now += testTick
		p.fireTick()
	}
	if got := effectsOf[protocols.Reply](p); got[0].Refusal != protocols.Busy {
		t.Errorf("the replies are %v", got)
	}
}

func TestFormerDiskOfAnAbsentMemberIsNotAdmitted(t *testing.T) {
	p := newLeader(t)
	p.receive(2, FollowerInfo{Attempt: 8})
	p.receive(2, AckEpoch{Attempt: 8, Epoch: 1})
	p.receive(2, AckNewLeader{Attempt: 8, Epoch: 1})
	p.receive(4, ObserverInfo{Attempt: 9})
	p.receive(4, Close{Attempt: 9})
	change := members(1, 2, 3, 4)
	change.Addresses = []string{"a", "b", "c", "d"}
	p.step(protocols.Requested{Client: 1, Request: 1, Command: change})
	if quorum := p.node.PendingConfig.Quorum; quorum != 2 {
		t.Errorf("the new quorum is %d", quorum)
	}
}

func TestSlowObserverDoesNotKeepALeaderWithoutAQuorum(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.electLeader(3)
	p.receive(1, FollowerInfo{Attempt: 7})
	p.receive(4, ObserverInfo{Attempt: 8})
	p.finishWrite()
	p.receive(1, AckEpoch{Attempt: 7, Epoch: 1, CountsForQuorum: true})
	p.receive(4, AckEpoch{Attempt: 8, Epoch: 1})
	for range 10 * p.node.Options.InitLimit {
		p.receive(4, SnapNext{Attempt: 8, Epoch: 1})
		p.fireTick()
	}
	if p.node.Role != Looking {
		t.Error("the node still leads")
	}
}

func TestLeaderThatCannotCommitWaitsOnlyForAVoterThatSynchronizes(t *testing.T) {
	for _, c := range []struct {
		learner protocols.NodeID
		parts   uint32
		waits   bool
	}{{2, 1, true}, {2, 0, false}, {4, 1, false}} {
		learner, waits, p := c.learner, c.waits, newLeader(t)
		p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
		p.finishWrite()
		p.receive(learner, FollowerInfo{Attempt: 8})
		p.receive(learner, AckEpoch{Attempt: 8, Epoch: 1})
		for ; p.now < 2*grayfailure.CommitTimeout(p.node.Options.syncTimeout()); p.now += testTick {
			p.receive(learner, SnapNext{Attempt: 8, Epoch: 1, Received: c.parts})
		}
		if p.node.isServing() != waits || p.node.BackingOff == waits {
			t.Errorf("while node %d synchronizes and has %d parts, the node is %v", learner, c.parts, p.node.Role)
		}
	}
}

func TestLeaderStepsDownWhenItDropsItsLastFollower(t *testing.T) {
	p := newLeader(t)
	p.receive(1, FollowerInfo{Attempt: 8}) // The follower stays in contact, but never finishes joining.
	for range 10 * p.node.Options.InitLimit {
		p.receive(1, Touch{Epoch: 1})
		p.fireTick()
	}
	if p.node.Role != Looking {
		t.Error("the node still leads")
	}
}

func TestEpochIsChosenWhenASlowFsyncReturns(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.electLeader(3)
	p.node.DiskHealth.Fsync.Waited = p.node.Options.syncTimeout() + 1
	p.receive(1, FollowerInfo{Attempt: 7})
	before := p.node.AcceptedEpoch
	p.finishWrite()
	if before != 0 || p.node.AcceptedEpoch != 1 {
		t.Errorf("the epoch is %d during the fsync, and %d after it", before, p.node.AcceptedEpoch)
	}
}

func TestAckCountsOnlyForASynchronizedLog(t *testing.T) {
	p := newLeader(t)
	p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
	p.finishWrite()
	p.receive(2, FollowerInfo{Attempt: 8})
	p.receive(2, Ack{Epoch: 1, Zxid: makeZxid(1, 1)})
	p.expectSent(Close{Attempt: 8})
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 2)})
	p.expectSent(Close{Attempt: 7})
}

func TestLeaderYieldsToANewerConfiguration(t *testing.T) {
	p := newLeader(t)
	p.receive(2, FollowerInfo{Attempt: 8, Version: makeZxid(1, 1)})
	p.expectSent(Close{Attempt: 7})
}

func TestVoteTellsANodeThatItIsTheOnlyMember(t *testing.T) {
	change := txn(1, 1)
	change.Command = members(3)
	p := newNodeDriver(t, 3, diskOf(1, 1, change), nil)
	p.receive(1, Notification{
		State: ObservingLeader, Vote: Vote{Leader: 3}, Configuration: configurationOf(change.Zxid, members(3)),
	})
	if p.node.Role != LeadingFollowers {
		t.Errorf("the node is %v", p.node.Role)
	}
}

func TestRemovedNodeIsToldTheMembers(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.receive(1, Notification{State: Looking, Configuration: configurationOf(makeZxid(1, 1), members(1, 3))})
	p.receive(2, Notification{State: Looking, Vote: Vote{Leader: 2, Round: 1}})
	if votes := sent[Notification](p); len(votes) != 1 || votes[0].Configuration.Version == 0 {
		t.Errorf("the answer is %v", votes)
	}
}

func TestAbsentFollowerIsNoSuccessor(t *testing.T) {
	p := newLeader(t)
	p.step(protocols.Requested{Client: 1, Request: 1, Command: protocols.TransferLeadership{To: 2}})
	p.expectReply(protocols.Reply{Client: 1, Request: 1, Refusal: protocols.NotCaughtUp})
}

func TestFollowerHasNoSuccessorToName(t *testing.T) {
	p := newFollower(t)
	p.step(protocols.Requested{Client: 1, Request: 1, Command: protocols.TransferLeadership{}})
	p.expectReply(protocols.Reply{Client: 1, Request: 1, Refusal: protocols.NotLeader})
}

func TestRefusedReadIsForgotten(t *testing.T) {
	p := newFollower(t)
	p.step(protocols.Requested{Client: 1, Request: 1, Command: readCount{}})
	p.step(protocols.Disconnected{Peer: 3})
	p.expectReply(protocols.Reply{Client: 1, Request: 1, Refusal: protocols.NoQuorum})
	if len(p.node.Reads.List) != 0 {
		t.Error("the read would be answered again")
	}
}

func TestMemberOfAnUnknownPendingConfigurationIsToldAnEqualVote(t *testing.T) {
	p := newNodeDriver(t, 2, protocols.Disk{}, nil)
	vote := Notification{State: Looking, Vote: Vote{Leader: 1, Zxid: makeZxid(1, 1), Round: 1, PeerEpoch: 1}, LastSeenVersion: makeZxid(1, 1)}
	p.receive(1, vote)
	p.receive(4, vote)
	if votes := sent[Notification](p); len(votes) != 1 || votes[0].Vote != vote.Vote {
		t.Errorf("the answer is %v", votes)
	}
}

func TestTruncationKeepsAChangeAtTheEndOfTheLog(t *testing.T) {
	change := txn(1, 2)
	change.Command = members(1, 3)
	n := newNodeDriver(t, 1, diskOf(1, 1, txn(1, 1), change, txn(1, 3)), nil).node
	for _, lastKept := range []Zxid{change.Zxid, change.Zxid - 1} {
		n.dropPendingAfter(lastKept)
		if isPending := n.PendingConfig.Quorum > 0; isPending != (lastKept == change.Zxid) {
			t.Errorf("the log ends at %v, and the change is pending: %v", lastKept, isPending)
		}
	}
}
