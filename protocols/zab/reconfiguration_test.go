package zab

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
)

func members(ids ...protocols.NodeID) protocols.Reconfigure {
	return protocols.Reconfigure{Members: ids}
}

// mustReconfigure requests the members ids, retrying at different nodes, and fails the test if no
// try succeeds.
func (w *testCluster) mustReconfigure(t *testing.T, request uint64, ids ...protocols.NodeID) {
	t.Helper()
	for tries := range 20 {
		reply := w.request(w.IDs[tries%len(w.IDs)], operator, request, members(ids...))
		if reply != nil && reply.Refusal == "" {
			return
		}
		w.run(200 * time.Millisecond)
	}
	t.Fatalf("the members never become %v", ids)
}

// haveMembers returns a function that reports whether ids is the committed configuration at all
// running nodes.
func (w *testCluster) haveMembers(ids ...protocols.NodeID) func() bool {
	return func() bool {
		for _, id := range w.IDs {
			if n := w.Node(id); n != nil && (!slices.Equal(n.ActiveConfig.Configuration.Members, ids) || n.PendingConfig.Quorum > 0) {
				return false
			}
		}
		return true
	}
}

// TestReconfigure adds, removes and replaces members between writes, and then restarts all nodes.
func TestReconfigure(t *testing.T) {
	w := newTestCluster(t, 1, 5, map[string]string{"snapCount": "100"}, 1, 2, 3)
	w.Boot(w.IDs...)
	if !w.runUntil(5*time.Second, w.allServe) {
		t.Fatal("no epoch was established")
	}
	for i, ids := range [][]protocols.NodeID{{1, 2, 3, 4, 5}, {3, 4, 5}, {1, 2}, {4}, {4}, {1, 2, 3}} {
		w.mustIncrement(t, 5, uint64(2*i+1), 2*i+1)
		w.mustReconfigure(t, uint64(i+1), ids...)
		if !w.runUntil(2*time.Second, w.haveMembers(ids...)) || !w.runUntil(time.Second, w.allServe) {
			t.Fatalf("the members are not %v everywhere", ids)
		}
		if leader := w.leader(); !slices.Contains(ids, leader) {
			t.Fatalf("of the members %v node %d leads", ids, leader)
		}
		for _, id := range w.IDs {
			observes := w.Node(id).Role == ObservingLeader
			if observes == slices.Contains(ids, id) {
				t.Fatalf("of the members %v node %d is %v", ids, id, w.Node(id).Role)
			}
		}
		w.mustIncrement(t, 1, uint64(2*i+2), 2*i+2)
	}
	for _, id := range w.IDs {
		w.crash(id, -1)
	}
	w.Boot(w.IDs...)
	if !w.haveMembers(1, 2, 3)() {
		t.Fatal("the members are in doubt after a restart")
	}
	if !w.runUntil(5*time.Second, w.allServe) {
		t.Fatal("no epoch was established")
	}
	w.mustIncrement(t, 4, 13, 13)
}

// TestReconfigurationLosesNothing checks that no request is lost, refused or delayed for long when
// the leader is removed.
func TestReconfigurationLosesNothing(t *testing.T) {
	w := newServingCluster(t, 5, nil)
	leader := w.leader()
	l := newLoadGenerator(w, w.IDs...)
	w.run(time.Second)
	rest := slices.DeleteFunc(slices.Clone(w.IDs), func(id protocols.NodeID) bool { return id == leader })
	w.Step(1, protocols.Requested{Client: operator, Request: 1, Command: protocols.Reconfigure{Members: rest}})
	if !w.runUntil(time.Second, func() bool { return w.leader() != 0 && w.leader() != leader }) {
		t.Fatal("the leader that left is not replaced")
	}
	w.run(time.Second)
	l.stopped = true
	w.run(time.Second)
	asked := uint64(0)
	for _, request := range l.request {
		asked += request
	}
	if l.refused != 0 || uint64(l.answers) < asked || l.longest > 200*time.Millisecond {
		t.Fatalf("%d of %d operations answered, %d refused, the longest takes %v", l.answers, asked, l.refused, l.longest)
	}
	if w.notes["role looking"] != 5 || w.notes["handing-over the leader is no longer a member"] != 1 {
		t.Fatalf("there was an election: %v", w.notes)
	}
	t.Logf("the longest operation takes %v", l.longest)
}

// TestReconfigurationIsRefused checks that invalid sets of members, and sets without a connected
// quorum, are refused.
func TestReconfigurationIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		command protocols.Reconfigure
		refusal string
	}{
		"no members":                            {members(), protocols.Aborted},
		"unknown node":                          {members(1, 9), protocols.Aborted},
		"twice the same":                        {members(1, 1), protocols.Aborted},
		"no quorum without a disconnected node": {members(2, 3), protocols.NotCaughtUp},
	} {
		t.Run(name, func(t *testing.T) {
			p := newNodeDriver(t, 3, protocols.Disk{}, nil)
			p.finishWrite()
			p.lead(1)
			p.step(protocols.Requested{Client: 1, Request: 1, Command: c.command})
			p.expectReply(protocols.Reply{Client: 1, Request: 1, Refusal: c.refusal})
			p.receive(1, Request{Epoch: 1, Client: 2, Request: 1, Command: c.command})
			p.expectSent(RequestRefused{Epoch: 1, Client: 2, Request: 1, Refusal: c.refusal})
			if len(p.node.History.Entries)+p.node.Writes.Len() != 0 {
				t.Fatal("it is proposed, too")
			}
		})
	}
}

// TestUnheardMemberIsRefused checks that a node that has never connected cannot become a member,
// because its disk is unknown.
func TestUnheardMemberIsRefused(t *testing.T) {
	w := newTestCluster(t, 1, 4, nil, 1, 2, 3)
	w.Boot(1, 2, 3)
	w.run(5 * time.Second)
	if reply := w.request(w.leader(), operator, 1, members(1, 2, 3, 4)); reply == nil || reply.Refusal != protocols.NotCaughtUp {
		t.Errorf("it joins before it was ever there: %+v", reply)
	}
	w.Boot(4)
	w.mustReconfigure(t, 2, 1, 2, 3, 4)
}

// TestOneReconfigurationAtATime checks that a second change is refused while one is pending, and
// that a retry of the pending change is neither refused nor proposed again.
func TestOneReconfigurationAtATime(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(1, Request{Epoch: 1, Client: 1, Request: 1, Command: members(1, 3)})
	p.step(protocols.Requested{Client: 2, Request: 1, Command: members(1, 2, 3)})
	p.expectReply(protocols.Reply{Client: 2, Request: 1, Refusal: protocols.Conflict})
	p.step(protocols.Requested{Client: 1, Request: 1, Command: members(1, 3)})
	if len(effectsOf[protocols.Reply](p)) != 0 {
		t.Fatalf("the retry of a pending change is answered: %v", p.out)
	}
	p.receive(1, Request{Epoch: 1, Client: 1, Request: 1, Command: members(1, 3)})
	if len(p.out) != 0 {
		t.Fatalf("a copy of the pending change has the effects %#v", p.out)
	}
	if len(p.node.History.Entries) != 1 {
		t.Fatalf("%d are proposed", len(p.node.History.Entries))
	}
}

// TestJointQuorums checks which quorums a commit needs: the old members before the change, the old
// and the new from the change on, and only the new once the change is committed.
func TestJointQuorums(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(2, FollowerInfo{Attempt: 8})
	p.receive(2, AckEpoch{Attempt: 8, Epoch: 1})
	p.receive(2, AckNewLeader{Attempt: 8, Epoch: 1})
	write := func(request uint64, command protocols.Command) {
		t.Helper()
		p.step(protocols.Requested{Client: 1, Request: request, Command: command})
	}
	write(1, increment{})
	write(2, members(2, 3))
	write(3, increment{})
	p.finishWrite()
	p.finishWrite()
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 3)}) // with node 3 a quorum of the old
	p.expectSent(Commit{Epoch: 1, Zxid: makeZxid(1, 1)})
	if leading := p.node.Leading; leading.Committed != makeZxid(1, 1) || sent[CommitAndActivate](p) != nil {
		t.Fatalf("committed up to %v without the new members", leading.Committed)
	}
	p.receive(2, Ack{Epoch: 1, Zxid: makeZxid(1, 2)}) // and one of the new
	p.expectSent(CommitAndActivate{Epoch: 1, Zxid: makeZxid(1, 2)})
	if got := sent[Commit](p); got != nil || !p.hasNote(protocols.MembershipChanged) {
		t.Fatalf("what comes after is committed by those who left: %v", got)
	}
	p.receive(2, Ack{Epoch: 1, Zxid: makeZxid(1, 3)})
	if leading := p.node.Leading; leading.Committed != makeZxid(1, 3) || leading.Learners[0].LastSent != makeZxid(1, 3) {
		t.Fatalf("committed up to %v; the removed member was sent %v", leading.Committed, leading.Learners[0].LastSent)
	}
	write(4, increment{})
	for _, effect := range p.out {
		if send, ok := effect.(protocols.Send); ok && send.To == 1 {
			t.Fatalf("the removed member gets %v", send.Message)
		}
	}
}

// TestNewMemberGetsOutstandingProposals checks that an observer that becomes a member first
// receives the uncommitted proposals that precede the change.
func TestNewMemberGetsOutstandingProposals(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.node.ActiveConfig = p.node.newQuorumVerifier(Configuration{Members: []protocols.NodeID{1, 3}})
	p.finishWrite()
	p.lead(1)
	p.receive(2, ObserverInfo{Attempt: 8})
	p.receive(2, AckEpoch{Attempt: 8, Epoch: 1})
	p.receive(2, AckNewLeader{Attempt: 8, Epoch: 1})
	p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
	p.step(protocols.Requested{Client: 1, Request: 2, Command: members(1, 2, 3)})
	var got []Zxid
	for _, effect := range p.out {
		if send, ok := effect.(protocols.Send); ok && send.To == 2 {
			got = append(got, send.Message.(Propose).Transaction.(Transaction).Zxid)
		}
	}
	if want := []Zxid{makeZxid(1, 1), makeZxid(1, 2)}; !slices.Equal(got, want) {
		t.Fatalf("it gets %v", got)
	}
}

// TestPendingMembersAreInDoubt checks that both configurations count after a restart, unless the
// metadata says that the later one is committed.
func TestPendingMembersAreInDoubt(t *testing.T) {
	for _, configured := range []Zxid{0, makeZxid(1, 2)} {
		change := txn(1, 2)
		change.Command = members(1, 2)
		disk := diskOf(1, 1, txn(1, 1), change)
		disk.Meta = Meta{AcceptedEpoch: 1, CurrentEpoch: 1, ConfigVersion: configured}
		p := newNodeDriver(t, 1, disk, nil)
		if in, doubt := p.node.PendingConfig.Quorum > 0, configured == 0; in != doubt {
			t.Fatalf("configured %v: pending is %v", configured, p.node.PendingConfig)
		}
		if m := sent[Notification](p)[0]; m.Configuration.Version != configured || m.LastSeenVersion != makeZxid(1, 2) {
			t.Fatalf("the notification is %v", m)
		}
	}
}

// TestImpliedMembershipChangeIsReported checks that a node reports a configuration which it knows to
// be committed only because its log has a later one. The ZooKeeper service and the admin API learn
// the members from these reports.
func TestImpliedMembershipChangeIsReported(t *testing.T) {
	first, second := txn(1, 1), txn(1, 2)
	first.Command, second.Command = members(1, 2), members(1, 3)
	p := newNodeDriver(t, 1, diskOf(1, 1, first, second), nil)
	if active := p.node.ActiveConfig.Configuration.Version; active != first.Zxid {
		t.Fatalf("the active configuration is %v, want %v", active, first.Zxid)
	}
	if !p.hasNote(protocols.MembershipChanged) {
		t.Error("the node has changed its members without reporting it")
	}
}

// TestElectionDuringReconfiguration checks that nodes that know different configurations elect a
// leader. Each case once caused a deadlock.
func TestElectionDuringReconfiguration(t *testing.T) {
	change := func(ids ...protocols.NodeID) Transaction {
		t := txn(1, 2)
		t.Command = members(ids...)
		return t
	}
	for name, c := range map[string]struct {
		start []protocols.NodeID // The initial members.
		pend  []protocols.NodeID // The members of the pending configuration.
		know  []protocols.NodeID // The nodes that have the pending configuration in their logs.
		epoch Epoch              // The epoch of the other nodes.
	}{
		// Node 2 does not know that node 3 may lead, and is needed.
		"the best is a member only in doubt": {[]protocols.NodeID{1, 2}, []protocols.NodeID{1, 3}, []protocols.NodeID{1, 3}, 1},
		// Node 3 does not know that it is to vote.
		"an observer is needed": {[]protocols.NodeID{2}, []protocols.NodeID{3}, []protocols.NodeID{2}, 1},
		// Node 2 waits for the members that node 1 has done without.
		"the others went on": {[]protocols.NodeID{1}, []protocols.NodeID{1, 2}, []protocols.NodeID{2}, 2},
		// Node 1 is needed and has asked in more rounds than the others.
		"an observer is ahead": {[]protocols.NodeID{2, 3}, []protocols.NodeID{1, 2}, []protocols.NodeID{2, 3}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			protocol := Protocol()
			// The logs have transactions that nobody has broadcast in this run.
			protocol.Lab.Invariants = slices.DeleteFunc(protocol.Lab.Invariants, func(i protocols.Invariant) bool { return i.Name == "zab-integrity" })
			w := newClusterOf(t, protocol, 1, 3, map[string]string{"finalizeWait": "20ms"}, c.start...)
			for _, id := range w.IDs {
				log := []Transaction{txn(1, 1)}
				epoch := c.epoch
				if slices.Contains(c.know, id) {
					log = append(log, change(c.pend...))
					epoch = 1
				}
				w.Machine(id).Disk.Durable = diskOf(epoch, epoch, log...)
			}
			w.Boot(1)
			w.run(50 * time.Millisecond)
			if e := &w.Node(1).Election; w.Node(1).Role == Looking {
				e.Round, e.Vote.Round, e.Votes[0].Vote.Round = 4, 4, 4
			}
			w.Boot(2)
			w.Boot(3)
			if !w.runUntil(5*time.Second, w.allServe) {
				t.Fatal("no epoch was established")
			}
			w.mustIncrement(t, 1, 1, w.Node(1).Sessions.Machine.(*counterMachine).Count+1)
		})
	}
}

// TestUnknownMember checks that a follower acknowledges a configuration with a member that it has never
// heard of, and counts that member from then on.
func TestUnknownMember(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	add := txn(1, 1)
	add.Command = protocols.Reconfigure{Members: []protocols.NodeID{1, 2, 3, 4}}
	p.receive(3, Propose{Epoch: 1, Transaction: add})
	p.finishWrite()
	if position, isKnown := p.node.positionOf(4); !isKnown || !p.node.isMember(position) || p.node.PendingConfig.Quorum != 3 || len(sent[Ack](p)) != 1 {
		t.Errorf("the nodes are %v, and the effects %v", p.node.Nodes, p.out)
	}
}

// TestMemberIsAddedBeforeItStarts adds a node that no other is configured with, and that has never run.
// It needs an address for that, and gets its vote once it has synchronized.
func TestMemberIsAddedBeforeItStarts(t *testing.T) {
	all := []protocols.NodeID{1, 2, 3, 4}
	protocol := Protocol()
	protocol.New = func(config protocols.Config) (protocols.Node, error) {
		if config.Self != 4 {
			config.Nodes = all[:3]
		}
		return newNode(config)
	}
	w := newClusterOf(t, protocol, 1, 4, nil, all[:3]...)
	w.Boot(all[:3]...)
	if !w.runUntil(5*time.Second, func() bool { return w.leader() != 0 }) {
		t.Fatal("no epoch was established")
	}
	w.run(time.Second)
	if reply := w.request(w.leader(), operator, 1, members(all...)); reply == nil || reply.Refusal != protocols.Aborted {
		t.Fatalf("without an address the reply is %+v", reply)
	}
	change := protocols.Reconfigure{Members: all, Addresses: []string{"a", "", "", "d"}}
	if reply := w.request(w.leader(), operator, 2, change); reply == nil || reply.Refusal != "" {
		t.Fatalf("with an address the reply is %+v", reply)
	}
	w.Boot(4)
	if !w.runUntil(5*time.Second, func() bool { return w.Node(4).isEligible() && w.haveMembers(all...)() }) {
		t.Fatal("the new member gets no vote")
	}
	w.mustReconfigure(t, 3, 2, 3, 4)
	w.runUntil(2*time.Second, w.haveMembers(2, 3, 4))
	w.crash(2, 0)
	w.run(5 * time.Second)
	w.mustIncrement(t, 4, 1, 1) // A quorum now needs the new member.
	if got := w.Node(3).ActiveConfig.Configuration.Addresses; !slices.Equal(got, []string{"", "", "d"}) {
		t.Errorf("after further changes the addresses are %q", got)
	}
}

// TestAbsentMemberDoesNotEnlargeTheQuorum adds a node before it starts. The leader then fails. With
// three former voters the others go on. With two, the new node must not stand in for the leader.
func TestAbsentMemberDoesNotEnlargeTheQuorum(t *testing.T) {
	for voters, wantsLeader := range map[int]bool{2: false, 3: true} {
		first := []protocols.NodeID{1, 2, 3}[:voters]
		w := newTestCluster(t, 1, voters+1, nil, first...)
		w.Boot(first...)
		w.run(2 * time.Second)
		change := protocols.Reconfigure{Members: w.IDs[voters-1:], Addresses: []string{"a", "b"}}
		if reply := w.request(1, operator, 1, change); reply == nil || reply.Refusal != protocols.NotCaughtUp {
			t.Fatalf("half of the new members are absent, and the reply is %+v", reply)
		}
		change = protocols.Reconfigure{Members: w.IDs, Addresses: slices.Repeat([]string{"a"}, voters+1)}
		if reply := w.request(1, operator, 2, change); reply == nil || reply.Refusal != "" {
			t.Fatalf("the reply is %+v", reply)
		}
		w.crash(w.leader(), 0)
		added := w.IDs[voters]
		w.Boot(added)
		w.run(5 * time.Second)
		if hasVote := w.Node(added).isEligible(); hasVote != wantsLeader || (w.leader() != 0) != wantsLeader {
			t.Errorf("with %d voters the leader is %d, and the new member has a vote: %v", voters, w.leader(), hasVote)
		}
	}
}
