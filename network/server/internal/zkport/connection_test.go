package zkport_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// The handshake's timeout ends a connection without a session, and no other.
func TestOnlyTheHandshakeHasADeadline(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		silent, err := s.port.Dial()
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
		virtualtime.Sleep(time.Minute)
		s.wantDrops(map[string]float64{"connect_timeout": 1})
		c.conn.SetDeadline(time.Now().Add(waitTimeout))
		c.ask(tree.Operation{Op: service.Ping})
	})
}

// A client that disconnects gives back its share of every limit, whatever it was doing.
func TestDisconnectsFreeSharedLimits(t *testing.T) {
	data := strings.Repeat("x", 100<<10)
	large := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: data}})
	limits := zkport.Limits{Connections: 1, PerAddress: 1, RequestBytes: 50 << 10, Queue: 1 << 10}
	for name, sent := range map[string][]byte{
		"within a large request": large[:len(large)/2],
		"before the response":    large,
		"within a list":          list(1),
		"within a znode's data":  call(1, tree.GetData),
	} {
		t.Run(name, func(t *testing.T) {
			runInVirtualTime(t, zkport.Config{Limits: limits}, func(_ *testing.T, s *fixture) {
				s.node.data = data
				for range 10 {
					c := s.unbuffered(time.Hour)
					c.write(sent)
					synctest.Wait()
					c.conn.Close()
					synctest.Wait()
				}
				c := s.unbuffered(time.Hour)
				c.write(large)
				synctest.Wait()
				s.finishWrites()
				c.answer(tree.SetData)
				c.write(list(2))
				c.answer(tree.GetChildren)
			})
		})
	}
}

// failingConn fails one read or write, and no later one.
type failingConn struct {
	net.Conn
	// callsLeft counts down to the call that fails.
	callsLeft atomic.Int64
}

func (c *failingConn) Read(b []byte) (int, error) {
	if c.callsLeft.Add(-1) == 0 {
		return 0, syscall.ECONNRESET
	}
	return c.Conn.Read(b)
}

func (c *failingConn) Write(b []byte) (int, error) {
	if c.callsLeft.Add(-1) == 0 {
		return 0, syscall.ECONNRESET
	}
	return c.Conn.Write(b)
}

func TestEveryIOErrorEndsTheConnection(t *testing.T) {
	data := strings.Repeat("x", 140<<10)
	session := [][]byte{connectRequest(), call(1, tree.GetData), list(2), setData(3, 20<<10), heartbeat()}
	for _, packets := range [][][]byte{session, {[]byte("conf")}} {
		for n, hasFailed := int64(1), true; hasFailed; n++ {
			runInVirtualTime(t, zkport.Config{Words: []string{"*"}, Settings: data}, func(t *testing.T, s *fixture) {
				s.node.data = data
				here, there := net.Pipe()
				c, conn, ended := s.newClient(here), &failingConn{Conn: there}, make(chan struct{})
				conn.callsLeft.Store(n)
				s.serve(conn, zkport.Plain)
				go func() { io.Copy(io.Discard, here); close(ended) }()
				for _, packet := range packets {
					c.send(packet)
				}
				s.finishWrites()
				synctest.Wait()
				if hasFailed = conn.callsLeft.Load() <= 0; hasFailed {
					wantEqual(t, fmt.Sprint("closed after an error in call ", n), isDone(ended), true)
					s.wantIdle(0)
					s.wantDrops(nil)
				}
			})
		}
	}
}

func TestFailedHandshakes(t *testing.T) {
	for _, test := range []struct {
		name, reason string
		config       zkport.Config
		transport    zkport.Transport
		sent         []byte
		after        time.Duration
	}{
		{name: "silence", reason: "connect_timeout", after: 10 * time.Second},
		{name: "half a request", reason: "connect_timeout", sent: connectRequest()[:9], after: 10 * time.Second},
		{name: "half of TLS", reason: "connect_timeout", transport: zkport.Unified, sent: []byte{0x16, 3, 1, 0}, after: 10 * time.Second},
		{name: "no TLS", reason: "tls_failed", transport: zkport.Secure, sent: connectRequest()},
		{name: "unexpected TLS", reason: "malformed_request", sent: []byte{0x16, 3, 1, 0}},
		{name: "short request", reason: "malformed_request", sent: []byte{0, 0, 0, 1, 0}},
		{name: "negative length", reason: "malformed_request", sent: []byte{255, 0, 0, 0}},
		{name: "no node", reason: "server_not_running", sent: connectRequest()},
		{name: "no backup", reason: "awaiting_restore", sent: connectRequest(), config: zkport.Config{AcceptsClients: func() bool { return false }}},
		{name: "unread word", reason: "not_reading", sent: []byte("ruok"), after: 10250 * time.Millisecond},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.config.TLS = &tls.Config{}
			runInVirtualTime(t, test.config, func(_ *testing.T, s *fixture) {
				s.port.SetDriver(nil)
				here, there := net.Pipe()
				s.serve(there, test.transport)
				c := s.newClient(here)
				if c.send(test.sent); test.after > 0 {
					advance(test.after - 1)
					s.wantDrops(nil)
					advance(1)
				}
				s.wantDrops(map[string]float64{test.reason: 1})
				s.wantIdle(0)
				c.ends()
			})
		})
	}
}

func TestOldClientGetsNoReadOnlyFlag(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		current, old, request := s.pipe(), s.pipe(), connectRequest()
		current.send(request)
		request[3]--
		old.send(request[:len(request)-1])
		wantEqual(t, "length of the response", len(old.read()), len(current.read())-1)
	})
}

func TestRequestsWaitForTheHandshake(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c, resume := s.pipe(), s.pauseNode()
		c.send(connectRequest(), call(1, tree.Exists))
		advance(time.Second)
		wantEqual(t, "requests read", s.port.Usage().Pending, 1)
		resume()
		c.read()
		c.answer(tree.Exists)
		wantEqual(t, "reports of a backlog", len(s.node.backlogged), 0)
	})
}

func TestPacketLimitIsInclusive(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Packet: int32(len(setData(1, 100)) - 4)}}, func(_ *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.send(setData(1, 100), setData(2, 101)[:3]) // The incomplete packet does not delay the first.
		s.gets(1)
		c.send(setData(2, 101)[3:])
		s.wantDrops(map[string]float64{"packet_too_large": 1})
	})
}

// A client may close its session and its socket at once. Expensive requests are not worth executing then.
func TestCheapRequestsOutliveTheirConnection(t *testing.T) {
	for op, executed := range map[tree.Op]int{tree.CloseSession: 2, tree.GetChildren: 1} {
		runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
			c := s.unbuffered(time.Hour)
			resume := s.pauseNode()
			c.send(call(1, tree.Exists), call(2, op))
			c.conn.Close()
			s.wantIdle(0)
			resume()
			s.wantIdle(0)
			wantEqual(t, "executed requests", len(s.node.asked), executed)
		})
	}
}

func TestReconfigNeedsTheAddressesOfAllVoters(t *testing.T) {
	for voter, want := range map[protocols.NodeID]tree.Code{1: tree.OK, 2: tree.BadArguments} {
		runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
			s.node.voters = []protocols.NodeID{1, voter}
			wantEqual(t, "code", s.unbuffered(time.Hour).ask(tree.Operation{Op: tree.Reconfigure}).Code, want)
			wantEqual(t, "the node got the request", s.node.calls[0].Operation.Op == tree.Reconfigure, want == tree.OK)
		})
	}
}

// Under any limits, clients that read get all their answers in order, even if others disconnect.
// No timer is needed for that, and afterwards the idle connections hold nothing.
func TestRandomPipelines(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(values ...int) int { return values[random.IntN(len(values))] }
		limits := zkport.Limits{Requests: pick(0, 1, 5), RequestBytes: pick(0, 1, 50<<10), Unsent: pick(0, 1), Queue: pick(0, 1, 100<<10)}
		runInVirtualTime(t, zkport.Config{Limits: limits}, func(t *testing.T, s *fixture) {
			s.node.data = strings.Repeat("x", pick(1, 40<<10, 64<<10+1, 128<<10))
			const clients, leavers, requests = 7, 2, 10
			var finished atomic.Int64
			for i := range clients {
				c, ops, sent := s.unbuffered(time.Hour), []tree.Op{}, []byte{}
				for xid := range int32(requests) {
					op := []tree.Op{tree.SetData, tree.SetData, tree.GetData, tree.GetChildren, tree.Exists}[random.IntN(5)]
					packet := call(xid, op)
					if op == tree.SetData {
						packet = setData(xid, pick(1, 17<<10))
					}
					ops, sent = append(ops, op), append(sent, packet...)
				}
				if i < leavers {
					ops = ops[:random.IntN(requests)]
				}
				c.send(sent)
				go func() {
					for xid, op := range ops {
						packet, _ := jute.ReadPacket(c.in, 1<<20)
						got, err := jute.DecodeResponse(packet, op)
						if err != nil || got.Xid != int32(xid) || op == tree.GetData && got.Result.Data != s.node.data {
							return
						}
					}
					if finished.Add(1); i < leavers {
						c.conn.Close()
					}
				}()
			}
			for range clients * requests {
				s.finishWrites()
				synctest.Wait()
			}
			wantEqual(t, fmt.Sprint("clients with all their answers for seed ", seed), finished.Load(), clients)
			s.wantIdle(clients - leavers)
		})
	}
}

func TestReaderStopsWhileRequestsWait(t *testing.T) {
	for size, read := range map[int]int{0: 128, 10 << 10: 2, 20 << 10: 1} {
		runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
			c := s.unbuffered(time.Hour)
			resume := s.pauseNode()
			c.send(bytes.Repeat(setData(1, size), 3*read))
			wantEqual(t, "requests read", s.port.Usage().Pending, read)
			resume()
			synctest.Wait()
			wantEqual(t, "executed requests", len(s.node.asked), 3*read)
			wantEqual(t, "read slots", s.port.Usage().ReadSlots, 0)
		})
	}
}

// The node answers the ping that replaces a malformed request early, too, if it has a heartbeat's xid.
func TestMalformedHeartbeatKeepsItsError(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.send(call(1, tree.SetData), call(2, service.Ping), []byte("\x00\x00\x00\x09\xff\xff\xff\xfe\x00\x00\x00\x01x"))
		wantEqual(t, "code", c.answer(0).Result.Code, tree.MarshallingError)
		s.finishWrites()
		wantEqual(t, "code of the write", c.answer(tree.SetData).Result.Code, tree.OK)
	})
}

// A request that grows beyond the frames between servers when it is decoded must not reach the log.
func TestRequestThatOutgrowsFramesIsRefused(t *testing.T) {
	const size = 3 << 20
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Packet: size + 100}})
	c, _ := s.connect(service.ConnectRequest{})
	packet := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.GetData, Path: strings.Repeat("x", size)}})
	c.write(packet)
	wantEqual(t, "the code of a valid path", c.answer(tree.GetData).Result.Code, tree.OK)
	copy(packet[len(packet)-1-size:], bytes.Repeat([]byte{0xff}, size))
	c.write(packet)
	wantEqual(t, "the code of invalid UTF-8", c.answer(tree.GetData).Result.Code, tree.BadArguments)
}
