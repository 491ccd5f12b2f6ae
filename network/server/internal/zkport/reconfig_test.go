package zkport_test

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// TestReconfigChecksTakeTurns checks that the clients' requests to change the members do not connect to a peer all
// at once, which would take the file descriptors that the disk needs.
func TestReconfigChecksTakeTurns(t *testing.T) {
	var checks, dials atomic.Int32
	allSent := make(chan struct{})
	node, config := newFakeNode(t)
	node.voters = []protocols.NodeID{1, 2}
	node.onVoters = func() {
		if earlier := checks.Add(1) - 1; earlier > dials.Load() {
			t.Errorf("a check begins after %d others, which have dialed only %d times", earlier, dials.Load())
		}
	}
	config.Peers = map[protocols.NodeID]string{2: "peer:1"}
	config.Dial = func(context.Context, string) (net.Conn, error) {
		<-allSent
		dials.Add(1)
		return nil, syscall.ECONNREFUSED
	}
	s := start(t, zkport.Config{}, config)
	clients := make([]*client, 20)
	for i := range clients {
		clients[i], _ = s.connect(service.ConnectRequest{Timeout: 5000})
		clients[i].write(call(1, tree.Reconfigure))
	}
	close(allSent)
	for _, c := range clients {
		if got := c.answer(tree.Reconfigure); got.Result.Code != tree.OK {
			t.Errorf("the change is refused with %d", got.Result.Code)
		}
	}
}

// Each check may take seconds. A client that has sent many at once must not delay the server's stop by minutes.
func TestClosedConnectionStartsNoMoreReconfigChecks(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		defer s.pauseNode()()
		c.send(bytes.Repeat(call(1, tree.Reconfigure), 128))
		start := time.Now()
		<-s.closePort(0)
		if took := time.Since(start); took > 2*time.Second {
			t.Errorf("Close took %v, longer than the one check that had begun", took)
		}
	})
}

func TestWaitingReconfigHoldsNoPermitToRead(t *testing.T) {
	dialed, fails := make(chan struct{}, 1), make(chan struct{})
	node, config := newFakeNode(t)
	node.voters = []protocols.NodeID{1, 2}
	config.Peers = map[protocols.NodeID]string{2: "peer:1"}
	config.Dial = func(context.Context, string) (net.Conn, error) {
		select {
		case dialed <- struct{}{}:
		default:
		}
		<-fails
		return nil, syscall.ECONNREFUSED
	}
	s := start(t, zkport.Config{}, config)
	defer close(fails)
	c, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	change := service.ReconfigRequest{Leaving: strings.Repeat("2,", 20_000)}
	c.write(jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change}))
	<-dialed
	wantEqual(t, "permits in use", s.port.Usage().ReadSlots, 0)
}
