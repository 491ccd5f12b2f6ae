package zab

import (
	"testing"
	"time"

	"quorumlab/protocols"
)

// newClusterWithObservers returns a cluster of three voters and two observers that all serve.
func newClusterWithObservers(t *testing.T, set map[string]string) *testCluster {
	t.Helper()
	w := newTestCluster(t, 1, 5, set, 1, 2, 3)
	w.Boot(w.IDs...)
	if !w.runUntil(5*time.Second, w.allServe) {
		t.Fatal("no epoch was established")
	}
	return w
}

// TestObservers checks that observers serve reads, forward writes, and receive only committed
// transactions, by INFORM.
func TestObservers(t *testing.T) {
	w := newClusterWithObservers(t, nil)
	informed := 0
	w.onSend = func(_ protocols.NodeID, send protocols.Send) {
		switch m := send.Message.(type) {
		case Inform:
			informed++
			if zxid := m.Transaction.(Transaction).Zxid; zxid > w.Node(w.leader()).Leading.Committed {
				t.Errorf("observer %d is informed of %v before it is committed", send.To, zxid)
			}
		case Propose:
			if send.To > 3 {
				t.Errorf("observer %d gets a proposal", send.To)
			}
		case Ack:
			if w.Node(4).Role != ObservingLeader || w.Node(5).Role != ObservingLeader {
				t.Errorf("the observers are %v and %v", w.Node(4).Role, w.Node(5).Role)
			}
		}
	}
	for i := range 5 {
		w.mustIncrement(t, 4, uint64(i+1), i+1)
		if reply := w.request(5, 2, uint64(i+1), readCount{}); reply == nil || reply.Result != i+1 {
			t.Fatalf("the other observer reads %v", reply)
		}
	}
	if informed != 10 {
		t.Fatalf("%d times informed of 5 transactions", informed)
	}
}

// TestObserversAreNotCounted checks that observers are neither needed for a quorum nor count toward
// one.
func TestObserversAreNotCounted(t *testing.T) {
	w := newClusterWithObservers(t, nil)
	w.crash(4, -1)
	w.crash(5, -1)
	w.mustIncrement(t, 1, 1, 1)
	w.Boot(4)
	w.Boot(5)
	if !w.runUntil(2*time.Second, w.allServe) {
		t.Fatal("the observers do not come back")
	}
	epoch := w.Node(1).CurrentEpoch
	leader := w.leader()
	for _, id := range w.IDs[:3] {
		if id != leader {
			w.crash(id, -1)
		}
	}
	if reply := w.request(4, 1, 2, increment{}); reply != nil && reply.Refusal == "" {
		t.Fatalf("one voter and two observers commit: %v", reply)
	}
	w.run(5 * time.Second)
	if got := w.leader(); got != 0 {
		t.Fatalf("node %d leads with one voter", got)
	}
	w.Boot(w.IDs...)
	if !w.runUntil(5*time.Second, w.allServe) || w.Node(1).CurrentEpoch == epoch {
		t.Fatal("no new epoch")
	}
	// A retry of the write counts once.
	w.mustIncrement(t, 5, 2, 2)
}

func TestObserverHasNoVote(t *testing.T) {
	w := newTestCluster(t, 1, 3, nil, 1)
	w.Boot(2)
	w.Boot(3)
	w.run(5 * time.Second)
	for _, id := range []protocols.NodeID{2, 3} {
		if got := w.Node(id).Role; got != Looking {
			t.Fatalf("observer %d without voters is %v", id, got)
		}
	}
	w.Boot(1)
	if !w.runUntil(2*time.Second, w.allServe) {
		t.Fatal("the observers do not find the only voter")
	}
	w.mustIncrement(t, 3, 1, 1)
}
