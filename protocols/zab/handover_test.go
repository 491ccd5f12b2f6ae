package zab

import (
	"testing"
	"time"

	"quorumlab/protocols"
)

// loadGenerator runs one client at each of the given nodes, each sending requests back to back. It
// counts answers and refusals, and records the longest latency.
type loadGenerator struct {
	w       *testCluster
	request map[protocols.ClientID]uint64
	since   map[protocols.ClientID]time.Duration
	answers int
	refused int
	longest time.Duration
	stopped bool
}

func newLoadGenerator(w *testCluster, clients ...protocols.NodeID) *loadGenerator {
	l := &loadGenerator{w: w, request: map[protocols.ClientID]uint64{}, since: map[protocols.ClientID]time.Duration{}}
	w.onReply = func(_ protocols.NodeID, reply protocols.Reply) {
		if reply.Request != l.request[reply.Client] {
			return
		}
		if reply.Refusal != "" {
			l.refused++
		}
		l.answers++
		l.longest = max(l.longest, w.World.Now-l.since[reply.Client])
		w.after(time.Millisecond, func() { l.next(protocols.NodeID(reply.Client)) })
	}
	for _, id := range clients {
		w.after(0, func() { l.next(id) })
	}
	return l
}

func (l *loadGenerator) next(at protocols.NodeID) {
	if l.stopped {
		return
	}
	client := protocols.ClientID(at)
	l.request[client]++
	l.since[client] = l.w.World.Now
	command := protocols.Command(increment{})
	if l.request[client]%4 == 0 {
		command = readCount{}
	}
	l.w.Step(at, protocols.Requested{Client: client, Request: l.request[client], Command: command})
}

// TestEpochsEnd checks that epochs of 20 transactions follow one another without an election. No
// write is lost, refused or executed twice, and the pause is much shorter than any timeout.
func TestEpochsEnd(t *testing.T) {
	w := newServingCluster(t, 3, map[string]string{"counterMax": "20"})
	leader := w.leader()
	l := newLoadGenerator(w, w.IDs...)
	w.run(10 * time.Second)
	l.stopped = true
	w.run(time.Second)
	n := w.Node(leader)
	if n.CurrentEpoch < 10 || w.leader() != leader {
		t.Fatalf("node %d leads epoch %d", w.leader(), n.CurrentEpoch)
	}
	if w.notes["role looking"] != 3 {
		t.Fatalf("%d elections", w.notes["role looking"])
	}
	asked := uint64(0)
	for _, request := range l.request {
		asked += request
	}
	if l.refused != 0 || uint64(l.answers) != asked {
		t.Fatalf("of %d operations %d are answered, %d of them by a refusal", asked, l.answers, l.refused)
	}
	if l.longest > 150*time.Millisecond {
		t.Fatalf("an operation takes %v, in spite of links of 8 ms and disks of 10 ms", l.longest)
	}
	if count := n.Sessions.Machine.(*counterMachine).Count; count != len(w.delivered) {
		t.Fatalf("%d transactions, %d executed: some were proposed twice", len(w.delivered), count)
	}
	t.Logf("%d epochs, %d operations, the longest takes %v", n.CurrentEpoch, l.answers, l.longest)
}

// TestHandOverFails checks that the other nodes elect a leader if the leader crashes at any stage
// of a handover.
func TestHandOverFails(t *testing.T) {
	for _, at := range []int{1, 2, 3, 4} {
		w := newServingCluster(t, 3, map[string]string{"counterMax": "5"})
		leader := w.leader()
		l := newLoadGenerator(w, w.IDs...)
		stage := 0
		w.onSend = func(_ protocols.NodeID, send protocols.Send) {
			handedOver := w.notes["handing-over the epoch's zxids are used up"] > 0
			switch send.Message.(type) {
			case HandOver:
				stage = max(stage, 1)
			case LeaderInfo:
				if handedOver {
					stage = max(stage, 2)
				}
			case NewLeader:
				if handedOver {
					stage = max(stage, 3)
				}
			case UpToDate:
				if handedOver {
					stage = max(stage, 4)
				}
			}
		}
		if !w.runUntil(10*time.Second, func() bool { return stage >= at }) {
			t.Fatalf("no hand-over comes to stage %d", at)
		}
		w.Crash(leader, 0) // The message is lost.
		if !w.runUntil(10*time.Second, func() bool { return w.leader() != 0 && w.leader() != leader }) {
			t.Fatalf("stage %d: nobody takes over", at)
		}
		w.Boot(w.IDs...)
		if !w.runUntil(10*time.Second, w.allServe) {
			t.Fatalf("stage %d: the old leader does not come back", at)
		}
		l.stopped = true
		if reply := w.request(otherNode(w, leader), 9, 1, increment{}); reply == nil || reply.Refusal != "" {
			t.Fatalf("stage %d: a write after the faults is answered with %v", at, reply)
		}
	}
}

// TestWriteWithoutSessionIsNotResent checks that after a handover a write without a session is sent
// only if it had not been sent before.
func TestWriteWithoutSessionIsNotResent(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	p.step(protocols.Requested{Command: increment{}})
	p.step(protocols.Requested{Client: 2, Request: 1, Command: increment{}})
	p.step(protocols.Requested{Client: 3, Request: 1, Command: readCount{}})
	p.receive(3, HandOver{Epoch: 1, Leader: 3})
	attempt := p.node.Following.Attempt
	p.expectSent(FollowerInfo{Attempt: attempt, AcceptedEpoch: 1, HandoverEpoch: 1})
	p.step(protocols.Requested{Command: increment{}})
	p.step(protocols.Requested{Client: 4, Request: 1, Command: readCount{}})
	if len(p.out) != 0 {
		t.Fatalf("during the hand-over requests lead to %v", p.out)
	}
	p.receive(3, LeaderInfo{Attempt: attempt, Epoch: 2})
	p.finishWrite()
	p.receive(3, Diff{Attempt: attempt, Epoch: 2})
	p.receive(3, NewLeader{Attempt: attempt, Epoch: 2})
	p.finishWrite()
	p.receive(3, UpToDate{Attempt: attempt, Epoch: 2})
	p.expectSent(Request{Epoch: 2, Client: 2, Request: 1, Command: increment{}})
	p.expectSent(Request{Epoch: 2, Command: increment{}})
	p.expectSent(ReadIndex{Epoch: 2, Number: 2, Client: 4})
	if got := len(sent[Request](p)); got != 2 {
		t.Fatalf("%d requests are sent", got)
	}
}

// TestHandOverEndsInElection checks that a failed handover refuses the writes that were never sent,
// and only those.
func TestHandOverEndsInElection(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	p.step(protocols.Requested{Client: 2, Request: 1, Command: increment{}})
	p.receive(3, HandOver{Epoch: 1, Leader: 2})
	p.step(protocols.Requested{Client: 3, Request: 1, Command: increment{}})
	p.step(protocols.Disconnected{Peer: 2})
	want := protocols.Reply{Client: 3, Request: 1, Refusal: protocols.NoQuorum}
	if got := effectsOf[protocols.Reply](p); len(got) != 1 || got[0] != want || p.node.Role != Looking {
		t.Fatalf("answered %v: what was sent may have been done, what waited was not", got)
	}
}

// TestSuccessorHearsLast checks that the successor admits a follower that received HandOver before
// the successor did.
func TestSuccessorHearsLast(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.finishWrite()
	p.join(1)
	p.receive(2, FollowerInfo{Attempt: 7, AcceptedEpoch: 1, HandoverEpoch: 1})
	if len(p.out) != 0 {
		t.Fatalf("the successor rejects an early follower: %v", p.out)
	}
	p.receive(3, HandOver{Epoch: 1, Leader: 1})
	if n := p.node; n.Role != LeadingFollowers || n.Leading.Epoch != 2 || n.Leading.Learners[1].Attempt != 7 {
		t.Fatalf("the successor is %v of %+v", n.Role, n.Leading)
	}
}

// TestTransfer checks that leadership moves as an operator requests, under load. There is no
// election, no operation is refused, and the pause is short.
func TestTransfer(t *testing.T) {
	w := newServingCluster(t, 3, nil)
	l := newLoadGenerator(w, w.IDs...)
	for request := range uint64(6) {
		leader := w.leader()
		to := otherNode(w, leader)
		w.Step(to, protocols.Requested{Client: 9, Request: 2*request + 1, Command: protocols.TransferLeadership{To: to}}) // A follower refuses the request.
		w.Step(leader, protocols.Requested{Client: 9, Request: 2*request + 2, Command: protocols.TransferLeadership{To: to}})
		if !w.runUntil(time.Second, func() bool { return w.leader() == to }) {
			t.Fatalf("node %d leads, and not node %d", w.leader(), to)
		}
		w.run(time.Second)
	}
	if handed := w.notes["handing-over an operator requested it"]; handed != 6 || w.notes["role looking"] != 3 {
		t.Errorf("%d hand-overs and %d elections", handed, w.notes["role looking"])
	}
	if l.refused != 0 || l.longest > 150*time.Millisecond {
		t.Errorf("%d operations are refused, the longest takes %v", l.refused, l.longest)
	}
}

// While a transfer waits for the last commit, it may be repeated but not contradicted. If the successor
// fails in that time, the others must not wait for it.
func TestPendingTransfer(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(2, FollowerInfo{Attempt: 7})
	p.receive(2, AckEpoch{Attempt: 7, Epoch: 1})
	p.receive(2, AckNewLeader{Attempt: 7, Epoch: 1})
	p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
	p.finishWrite()
	for _, c := range []struct {
		to      protocols.NodeID
		refusal string
	}{{2, ""}, {2, ""}, {0, ""}, {1, protocols.Conflict}, {3, protocols.Conflict}} {
		p.step(protocols.Requested{Request: 1, Command: protocols.TransferLeadership{To: c.to}})
		p.expectReply(protocols.Reply{Request: 1, Refusal: c.refusal})
	}
	p.step(protocols.Disconnected{Peer: 2})
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 1)})
	p.expectSent(HandOver{Epoch: 1, Leader: 3})
}
