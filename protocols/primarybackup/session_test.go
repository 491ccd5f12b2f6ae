package primarybackup

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
)

// TestRetryAfterItsSessionIsGone checks that every node refuses a retry whose session has ended,
// and that the client's next request starts a new session.
func TestRetryAfterItsSessionIsGone(t *testing.T) {
	c := newCluster(t, 2, set{})
	c.Settle()
	c.request(1, 5, 1, put("once"))
	c.Settle()
	c.wantWritten(5, 1)
	c.request(1, 0, 1, kv.Expire{Clients: []kv.EndedSession{{Client: 5, Request: 1}}})
	c.Settle()
	last := c.Node(1).lastEntry()
	for _, node := range []protocols.NodeID{1, 2} {
		c.request(node, 5, 1, put("once"))
		c.Settle()
		replies := c.reply(5, 1)
		if reply := replies[len(replies)-1]; reply.Refusal != protocols.SessionExpired {
			t.Fatalf("node %d answers %+v", node, reply)
		}
	}
	if c.Node(1).lastEntry() != last {
		t.Fatalf("the log grew from %v to %v", last, c.Node(1).lastEntry())
	}
	c.request(2, 5, 2, put("again"))
	c.Settle()
	c.wantWritten(5, 2)
}

// TestCopyAfterItsSessionIsGone checks that a forwarded duplicate which reaches the log after its
// session has ended is neither executed nor answered.
func TestCopyAfterItsSessionIsGone(t *testing.T) {
	c := newCluster(t, 1, set{})
	c.Settle()
	n := c.Node(1)
	n.Sessions.Forgotten = 5
	for _, client := range []protocols.ClientID{5, 6} {
		n.Writes.Sent = append(n.Writes.Sent, pending.Write{Client: client, Request: 1, IsSent: true})
	}
	var out protocols.Effects
	for _, client := range []protocols.ClientID{5, 6} {
		result, fresh := n.Sessions.Apply(client, 1, put("v"))
		n.replyToWrite(Entry{Client: client, Request: 1}, result, fresh, &out)
	}
	if want := (protocols.Reply{Client: 6, Request: 1, Result: kv.Result{}}); len(out) != 1 || out[0] != want {
		t.Fatalf("%+v, want only %+v", out, want)
	}
	if n.Writes.Len() != 0 {
		t.Fatalf("still waiting: %v", n.Writes)
	}
}

// A recovery lasts for as long as a backup is away, and clients repeat their requests meanwhile.
func TestRecoveringPrimaryKeepsOneRequestOfEachClient(t *testing.T) {
	n := &Node{Role: RoleRecovering}
	for request := range uint64(10) {
		n.serveOrDefer(2, ReadIndexRequest{Client: 5, Request: request})
		n.serveOrDefer(2, ReadIndexRequest{Client: 6, Request: request})
	}
	if len(n.Deferred) != 2 || n.Deferred[0].Message != (ReadIndexRequest{Client: 5, Request: 9}) {
		t.Errorf("it has deferred %v", n.Deferred)
	}
}

// An operator's command at a backup overlaps with the service's own requests, which are numbered differently.
func TestAllRequestsOfClientZeroAreAnswered(t *testing.T) {
	c := newCluster(t, 2, set{})
	c.Settle()
	c.request(2, 0, 900, put("a"))
	c.request(2, 0, 7, kv.Command{Op: kv.Get, Key: "x"})
	c.request(2, 0, 5, put("b"))
	c.Settle()
	for _, request := range []uint64{900, 7, 5} {
		if replies := c.reply(0, request); len(replies) != 1 {
			t.Errorf("request %d has the replies %+v", request, replies)
		}
	}
}
