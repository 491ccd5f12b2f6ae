package zkport_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// checkInterval is the period of the housekeeping under the default limits.
const checkInterval = 250 * time.Millisecond

// isBacklogged reports whether the next housekeeping asks the node to keep a session alive.
func (s *fixture) isBacklogged() bool {
	if synctest.Wait(); len(s.node.backlogged) > 0 {
		<-s.node.backlogged
	}
	advance(checkInterval)
	return len(s.node.backlogged) > 0
}

func TestOnlyWaitingReadersKeepTheirSessions(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Unsent: 1}}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		wantEqual(t, "backlogged while idle", s.isBacklogged(), false)
		c.send(setData(1, 20<<10))
		wantEqual(t, "backlogged with a request at the node", s.isBacklogged(), false)
		advance(1)
		c.send(list(2))
		wantEqual(t, "backlogged after a short wait", s.isBacklogged(), false)
		wantEqual(t, "backlogged after a long wait", s.isBacklogged(), true)
		s.finishWrites()
		advance(2 * checkInterval)
		wantEqual(t, "backlogged after a short stall", s.isBacklogged(), true)
		advance(time.Second)
		wantEqual(t, "backlogged after a long stall", s.isBacklogged(), false)
		c.answer(tree.SetData)
		c.answer(tree.GetChildren)
		c.send(call(3, tree.SetData), list(4))
		advance(time.Second)
		wantEqual(t, "backlogged after the stall has ended", s.isBacklogged(), true)
	})
}

func TestWaitForReadSlotKeepsTheSession(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{RequestBytes: 1}}, func(t *testing.T, s *fixture) {
		for i := range 6 {
			s.unbuffered(time.Duration(6-i) * 100 * time.Millisecond).send(setData(1, 20<<10)[:100])
		}
		wantEqual(t, "read slots", s.port.Usage().ReadSlots, 4)
		s.sendEvents(5, 1) // The last client does not read this, and is dropped while it waits.
		advance(2 * checkInterval)
		wantEqual(t, "connections", s.port.Usage().Connections, 5)
		wantEqual(t, "backlogged without a slot", s.isBacklogged(), true)
		advance(checkInterval)
		wantEqual(t, "backlogged with a slot", s.isBacklogged(), false)
	})
}

func TestReadSlotIsLostOnlyThroughTheClientsFault(t *testing.T) {
	large := setData(1, 20<<10)
	for name, test := range map[string]struct {
		sent  []byte
		slots int
	}{
		"sends slowly":       {large[:100], 0},
		"does not read":      {slices.Concat(list(1), large), 0},
		"waits for the node": {slices.Concat(large, large), 1},
	} {
		runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{RequestBytes: 1, Unsent: 1}}, func(t *testing.T, s *fixture) {
			s.unbuffered(time.Hour).send(test.sent)
			advance(time.Second - 1)
			wantEqual(t, name+": slots before the timeout", s.port.Usage().ReadSlots, 1)
			advance(1)
			wantEqual(t, name+": slots after the timeout", s.port.Usage().ReadSlots, test.slots)
		})
	}
}

func TestQueuedHeartbeatIsAnsweredOnceInTime(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c, began := s.unbuffered(12*time.Second), time.Now()
		c.ask(tree.Operation{Op: tree.Exists})
		c.send(call(1, tree.SetData), list(2), call(3, service.Ping), call(service.HeartbeatXid, tree.Exists), heartbeat())
		got := c.answer(service.Ping)
		wantEqual(t, "xid", got.Xid, service.HeartbeatXid)
		wantEqual(t, "zxid", got.Zxid, 5)
		wantEqual(t, "delay", time.Since(began), time.Second)
		advance(time.Second)
		wantEqual(t, "bytes of further answers", c.in.Buffered()+s.port.Usage().UnsentBytes, 0)
		s.finishWrites()
		for range 4 {
			c.read()
		}
		s.wantIdle(1)
	})
}

// A client that hears the server trusts its session, which a hung node cannot vouch for.
func TestHungNodeAnswersNoHeartbeats(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Words: []string{"*"}}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(12 * time.Second)
		defer s.pauseNode()()
		c.send(heartbeat())
		advance(6 * time.Second)
		wantEqual(t, "bytes of answers", s.port.Usage().UnsentBytes, 0)
		began := time.Now()
		wantEqual(t, "isro", s.pipe().word("isro"), "null")
		wantEqual(t, "duration of isro", time.Since(began), 2*time.Second)
	})
}

func TestWriteTimeoutCountsFromTheLastProgress(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(_ *testing.T, s *fixture) {
		c := s.unbuffered(3 * time.Second)
		c.send(list(1))
		for range 3 {
			c.conn.Read(make([]byte, 1))
			advance(2900 * time.Millisecond)
		}
		s.wantDrops(nil)
		advance(2 * checkInterval)
		s.wantDrops(map[string]float64{"not_reading": 1})
		s.wantIdle(0)
	})
}

func TestStalledClientIsDroppedOnlyIfOthersWait(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 1000}}, func(_ *testing.T, s *fixture) {
		stalled, recent, waiting := s.unbuffered(time.Hour), s.unbuffered(time.Hour), s.unbuffered(time.Hour)
		s.sendEvents(0, 30)
		advance(5 * time.Second)
		s.sendEvents(1, 1)
		advance(1500 * time.Millisecond)
		s.wantDrops(nil)
		waiting.send(list(1))
		advance(checkInterval)
		s.wantDrops(map[string]float64{"output_memory_limit": 1})
		stalled.ends()
		recent.read()
		waiting.answer(tree.GetChildren)
		s.wantIdle(2)
	})
}

// connectionFrom is a connection that has a remote address.
type connectionFrom struct {
	net.Conn
	ip net.IP
}

func (c connectionFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: c.ip} }

// unbufferedFrom is like unbuffered for a client on the host with the given number.
func (s *fixture) unbufferedFrom(host byte, timeout time.Duration) *client {
	here, there := net.Pipe()
	s.serve(connectionFrom{there, net.IPv4(10, 0, 0, host)}, zkport.Plain)
	c := s.newClient(here)
	c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: int32(timeout.Milliseconds())}))
	c.read()
	return c
}

// readSlowly makes the client read a byte in each period of the housekeeping, until it is closed.
func (c *client) readSlowly() {
	go func() {
		for range time.Tick(checkInterval) {
			if _, err := c.conn.Read(make([]byte, 1)); err != nil {
				return
			}
		}
	}()
	c.t.Cleanup(func() {
		c.conn.Close()
		advance(checkInterval)
	})
}

// Each of the attacker's answers takes all the memory, and all its requests have earlier deadlines.
func TestSlowReadersOfOneHostStarveNoOther(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 50 << 10}}, func(t *testing.T, s *fixture) {
		s.node.data = strings.Repeat("x", 100<<10)
		for i := range 10 {
			c := s.unbufferedFrom(1, time.Minute)
			c.send(list(i))
			c.readSlowly()
		}
		victim, began := s.unbufferedFrom(2, time.Hour), time.Now()
		victim.send(list(10))
		victim.answer(tree.GetChildren)
		wantEqual(t, "wait", time.Since(began), 8*time.Second) // Nothing tells the hosts apart before the first turn.
		s.wantDrops(map[string]float64{"output_memory_limit": 2})
	})
}

// Only the largest of those that have long been reading is dropped, and only once somebody waits.
func TestSlowReadersKeepOnlyHalfOfTheMemory(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 10_000}}, func(t *testing.T, s *fixture) {
		for i, events := range []int{40, 35, 10} {
			s.unbuffered(time.Hour).readSlowly()
			s.sendEvents(i, events)
		}
		advance(4 * time.Second)
		s.unbuffered(time.Hour).readSlowly()
		s.sendEvents(3, 50)
		advance(time.Second)
		s.wantDrops(nil)
		s.unbuffered(time.Hour).send(list(1))
		advance(checkInterval)
		s.wantDrops(map[string]float64{"output_memory_limit": 1})
		s.gets(1)
	})
}

func TestRequestsThatWaitForSlowReadersBlockNoLargeWrite(t *testing.T) {
	parts := slices.Repeat([]tree.Operation{{Op: tree.GetData, Path: "/"}}, 5000)
	multiRead := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.MultiRead, Parts: parts}})
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 50 << 10, RequestBytes: 1}}, func(t *testing.T, s *fixture) {
		s.node.data = strings.Repeat("x", 100<<10)
		for i := range 2 {
			holder := s.unbuffered(time.Minute)
			holder.send(list(i))
			holder.readSlowly()
		}
		for range 4 {
			s.unbuffered(time.Hour).send(multiRead)
		}
		wantEqual(t, "read slots", s.port.Usage().ReadSlots, 4)
		advance(time.Second)
		wantEqual(t, "read slots after a second", s.port.Usage().ReadSlots, 0)
		advance(4 * time.Second)
		s.wantDrops(map[string]float64{"output_memory_limit": 1})
		advance(time.Second)
		if s.drops()["not_reading"] == 0 {
			t.Error("the requests keep all permits to decode a long multi")
		}
	})
}

func TestHardLimitDropsAsFewClientsAsPossible(t *testing.T) {
	for _, test := range []struct {
		// events holds the length of each client's queue. The first client has stalled.
		events    []int
		remaining int64
	}{
		{[]int{0, 19, 20}, 39},
		{[]int{0, 10, 25, 5}, 15},
		{[]int{0, 30, 5, 40, 35}, 35},
		{[]int{10, 30, 5}, 35},
		{[]int{35, 30, 20}, 20},
	} {
		runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 1000}}, func(t *testing.T, s *fixture) {
			for i, count := range test.events {
				s.unbuffered(time.Hour)
				if s.sendEvents(i, count); i == 0 {
					advance(3 * time.Second)
				}
			}
			advance(checkInterval)
			wantEqual(t, fmt.Sprint("events left of ", test.events), s.port.Usage().OutputBytes/100, test.remaining)
		})
	}
}

func TestUnreadAnswerMakesEarlyHeartbeatNeedless(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Unsent: 1}}, func(_ *testing.T, s *fixture) {
		s.unbuffered(3*time.Second).send(list(1), heartbeat())
		before := s.port.Usage()
		advance(time.Second)
		s.wantUsage(before)
	})
}

// The zxids that a client sees must not decrease.
func TestEarlyHeartbeatHasTheZxidOfTheLastEvent(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(12 * time.Second)
		s.node.mu.Lock()
		s.node.held = []protocols.Send{{To: 65535, Message: service.WatchEvent{Zxid: 9}}}
		s.node.mu.Unlock()
		s.finishWrites()
		c.read()
		c.send(call(1, tree.SetData), list(2), heartbeat())
		wantEqual(t, "zxid", c.answer(service.Ping).Zxid, 9)
		s.finishWrites()
		c.read()
		c.read()
	})
}

// A long multi takes many times the size of its packet. Clients that read nothing must neither pile them up,
// nor keep others from sending theirs.
func TestFewLongMultisAreDecoded(t *testing.T) {
	parts := slices.Repeat([]tree.Operation{{Op: tree.Check, Path: "/"}}, 5000)
	multi := jute.AppendRequest(nil, &service.Request{Xid: 2, Operation: tree.Operation{Op: tree.Multi, Parts: parts}})
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Unsent: 1}}, func(t *testing.T, s *fixture) {
		for range 6 {
			c := s.unbuffered(time.Hour)
			c.send(list(1))
			s.gets(1)
			c.send(multi)
		}
		s.unbuffered(time.Hour).send(multi)
		advance(time.Second)
		if queued := s.port.Usage().QueuedBytes; queued > 4*300*len(parts) {
			t.Errorf("the decoded requests take %d bytes", queued)
		}
		advance(3 * time.Second)
		wantEqual(t, "executed multis", len(s.node.asked), 1)
	})
}

// The node answers nothing more, and the client can keep the socket open by reading slowly.
func TestEndedConnectionHoldsNoSharedLimit(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.send(list(1), setData(2, 20<<10))
		wantEqual(t, "requests in flight", s.port.Usage().InFlight, 1)
		s.node.mu.Lock()
		s.node.held = []protocols.Send{{To: 65535, Message: service.CloseConnection{Reason: service.ReasonUnimplemented}}}
		s.node.mu.Unlock()
		s.finishWrites()
		synctest.Wait()
		c.send(setData(3, 20<<10), setData(4, 20<<10))
		if u := s.port.Usage(); u.Connections != 1 || u.InFlight != 0 || u.LargeBytes != 0 || u.ReadSlots != 0 {
			t.Errorf("the usage is %+v", u)
		}
	})
}

// The node holds the first write of each client, as if it were one of many expensive ones.
func TestRequestsBehindTheirOwnWritesBlockNoOtherClient(t *testing.T) {
	parts := slices.Repeat([]tree.Operation{{Op: tree.GetData, Path: "/"}}, 5000)
	multiRead := jute.AppendRequest(nil, &service.Request{Xid: 2, Operation: tree.Operation{Op: tree.MultiRead, Parts: parts}})
	for name, requests := range map[string][]byte{
		"large writes":                   slices.Concat(setData(1, 1), slices.Repeat(setData(2, 900<<10), 5)),
		"a long multi":                   slices.Concat(setData(1, 1), multiRead),
		"a large write and a long multi": slices.Concat(setData(1, 20<<10), multiRead),
	} {
		runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{RequestBytes: 2 << 20}}, func(t *testing.T, s *fixture) { // There are four read slots.
			for range 4 {
				s.unbuffered(time.Hour).send(requests)
			}
			advance(2 * time.Second)
			before := s.port.Usage()
			s.unbuffered(time.Hour).send(setData(1, 20<<10))
			if after := s.port.Usage(); after.InFlight != before.InFlight+1 || after.MultiSlots > 0 {
				t.Errorf("behind %s, the usage goes from %+v to %+v", name, before, after)
			}
		})
	}
}
