package zkport_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// unbuffered connects a client whose connection has no buffer, so the server's writes block until it
// reads.
func (s *fixture) unbuffered(timeout time.Duration) *client {
	s.t.Helper()
	c := s.pipe()
	c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: int32(timeout.Milliseconds())}))
	c.read()
	return c
}

// list is a request whose answer differs for each number.
func list(number int) []byte {
	return jute.AppendRequest(nil, &service.Request{Xid: int32(number), Operation: tree.Operation{Op: tree.GetChildren, Path: fmt.Sprint("/", number)}})
}

// drops returns the numbers of dropped clients that are not 0, by reason.
func (s *fixture) drops() map[string]float64 {
	drops := map[string]float64{}
	s.port.Counters(func(name, _ string, value float64, label ...string) {
		if name == "quorumlab_clients_dropped_total" && value > 0 {
			drops[label[1]] = value
		}
	})
	return drops
}

func (s *fixture) wantDrops(want map[string]float64) {
	s.t.Helper()
	if got := s.drops(); !maps.Equal(got, want) {
		s.t.Errorf("the server dropped %v, want %v", got, want)
	}
}

// awaitHeldBack waits until so many requests were held back.
func (s *fixture) awaitHeldBack(count float64) {
	s.t.Helper()
	for limit, got := time.Now().Add(waitTimeout), 0.0; got < count; runtime.Gosched() {
		if time.Now().After(limit) {
			s.t.Fatalf("%v requests were held back, want %v", got, count)
		}
		got = s.samples()["request_throttle_wait_count"]
	}
}

func receive[T any](t testing.TB, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(waitTimeout):
		t.Fatalf("no %T arrived", value)
	}
	return value
}

// A herd whose answers exceed the memory for answers waits. Meanwhile other clients are served, and in
// the end every client has its answer.
func TestHerdWaitsForMemory(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Queue: 250 << 10, PerAddress: -1, StallTimeout: time.Hour}})
	s.node.data = strings.Repeat("x", 100<<10)
	var herd []*client
	for i := range 30 {
		herd = append(herd, s.unbuffered(time.Minute))
		herd[i].write(list(i))
	}
	s.awaitHeldBack(27)
	bystander := s.unbuffered(time.Minute)
	bystander.ask(tree.Operation{Op: service.Ping})
	bystander.ask(tree.Operation{Op: tree.Exists, Path: "/a"})
	if executed := len(s.node.asked) - 2; executed > 3 {
		t.Errorf("%d lists are in memory, which has room for 3", executed)
	}
	var readers sync.WaitGroup
	for i, c := range herd {
		readers.Go(func() {
			packet, _ := jute.ReadPacket(c.in, 1<<20)
			if got, err := jute.DecodeResponse(packet, tree.GetChildren); err != nil || !slices.Equal(got.Result.Children, []string{s.node.data, fmt.Sprint("/", i)}) {
				t.Errorf("client %d did not get its list: %v", i, err)
			}
		})
	}
	readers.Wait()
	s.wantDrops(nil)
}

// Slow readers can keep the memory for answers exhausted for long, while any number of connections come and go.
func TestClosedConnectionsDoNotWaitForMemory(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 50 << 10, StallTimeout: time.Hour}}, func(t *testing.T, s *fixture) {
		s.node.data = strings.Repeat("x", 60<<10)
		holder, staying, leaving := s.unbuffered(time.Hour), s.unbuffered(time.Hour), s.unbuffered(time.Hour)
		holder.send(list(1))
		staying.send(list(2))
		leaving.send(list(3))
		wantEqual(t, "waiters", s.port.Usage().Waiters, 2)
		leaving.conn.Close()
		advance(time.Millisecond)
		wantEqual(t, "waiters after one has left", s.port.Usage().Waiters, 1)
		holder.answer(tree.GetChildren)
		staying.answer(tree.GetChildren)
	})
}

// Equal lists and the data of nodes take no memory per client, so a herd that reads late holds up
// nobody.
func TestHerdSharesLargeAnswers(t *testing.T) {
	for _, op := range []tree.Op{tree.GetChildren, tree.GetData} {
		s := newFixture(t, zkport.Config{Limits: zkport.Limits{Queue: 500 << 10, StallTimeout: time.Hour}})
		s.node.data = strings.Repeat("0123456789", 20_000)
		var herd []*client
		for xid := range int32(30) {
			herd = append(herd, s.unbuffered(time.Minute))
			herd[xid].write(call(xid, op))
			s.gets(xid)
		}
		for xid, c := range slices.Backward(herd) {
			if got := c.answer(op); got.Xid != int32(xid) || got.Result.Data != s.node.data && !slices.Contains(got.Result.Children, s.node.data) {
				t.Errorf("operation %d: client %d got a wrong answer, with xid %d", op, xid, got.Xid)
			}
		}
		s.wantDrops(nil)
	}
}

// Clients that never read cannot keep the memory for answers from a client that does.
func TestStalledClientsDoNotStarveOthers(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Queue: 250 << 10, StallTimeout: 200 * time.Millisecond}})
	s.node.data = strings.Repeat("x", 100<<10)
	for i := range 3 {
		s.unbuffered(time.Hour).write(list(i))
		s.gets(int32(i))
	}
	reader := s.unbuffered(time.Hour)
	reader.write(list(3))
	reader.answer(tree.GetChildren)
	if drops := s.drops(); len(drops) != 1 || drops["output_memory_limit"] == 0 {
		t.Errorf("the server dropped %v", drops)
	}
}

// Of the clients that wait for memory, the one whose session would time out first is served first.
func TestShortSessionIsServedFirst(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Queue: 50 << 10, StallTimeout: time.Hour}})
	s.node.data = strings.Repeat("x", 60<<10)
	holder, long, short := s.unbuffered(time.Hour), s.unbuffered(time.Hour), s.unbuffered(time.Minute)
	holder.write(list(1))
	s.gets(1)
	long.write(list(2))
	s.awaitHeldBack(1)
	short.write(list(3))
	s.awaitHeldBack(2)
	// A request is counted as held back just before the event loop ends its client's turn. Memory
	// that is freed in between goes to the clients that were already waiting. The loop answers
	// another client's handshake only after that turn.
	s.unbuffered(time.Hour)
	holder.answer(tree.GetChildren)
	if next := receive(t, s.node.asked); next != 3 {
		t.Errorf("request %d was executed next, want 3", next)
	}
	short.answer(tree.GetChildren)
	long.answer(tree.GetChildren)
}

// Requests are executed only as fast as their answers are read. A client that reads nothing is dropped
// after its session timeout.
func TestClientDoesNotRead(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{StallTimeout: 200 * time.Millisecond}})
	s.node.data = strings.Repeat("x", 1<<20)
	const timeout = 500 * time.Millisecond
	c, began := s.unbuffered(timeout), time.Now()
	c.write(bytes.Repeat(call(1, tree.GetData), 200))
	s.awaitHeldBack(1)
	if executed := len(s.node.asked); executed != 1 && time.Since(began) < timeout {
		t.Errorf("%d requests were executed, want 1", executed)
	}
	receive(t, s.node.gone)
	if took := time.Since(began); took < timeout {
		t.Errorf("the client was dropped after %v", took)
	}
	s.wantDrops(map[string]float64{"not_reading": 1})
}

// A client that takes longer than its session timeout to read one answer is not dropped, and the port
// keeps its session while its ping waits.
func TestSlowReaderKeepsItsSession(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{StallTimeout: 400 * time.Millisecond}}, func(t *testing.T, s *fixture) {
		s.node.data = strings.Repeat("x", 1<<20)
		const timeout = time.Second
		c := s.unbuffered(timeout)
		c.write(slices.Concat(list(1), call(-2, service.Ping)))
		var start bytes.Buffer
		for began := time.Now(); time.Since(began) < timeout*3/2; {
			receive(t, s.node.backlogged)
			io.CopyN(&start, c.conn, 10) // An error shows below.
		}
		c.in = bufio.NewReader(io.MultiReader(&start, c.conn))
		c.answer(tree.GetChildren)
		if got := c.answer(service.Ping); got.Xid != -2 {
			t.Errorf("the ping got %+v", got)
		}
	})
}

// A client whose request is held back gets an answer to its heartbeat meanwhile, and only one.
func TestWaitingClientHearsTheServer(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{StallTimeout: 200 * time.Millisecond}})
	c := s.unbuffered(1200 * time.Millisecond)
	c.write(slices.Concat(call(1, tree.SetData), list(2), call(service.HeartbeatXid, service.Ping)))
	if got := c.answer(service.Ping); got.Xid != service.HeartbeatXid {
		t.Fatalf("the first answer is %+v", got)
	}
	s.finishWrites()
	c.answer(tree.SetData)
	c.answer(tree.GetChildren)
	if c.write(call(3, tree.Exists)); c.answer(tree.Exists).Xid != 3 {
		t.Error("the heartbeat was answered twice")
	}
}

// Watch events cannot wait, so a client for which they pile up beyond the hard limit is dropped.
func TestEventsAreBounded(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Queue: 10 << 10, StallTimeout: 200 * time.Millisecond}})
	s.unbuffered(time.Hour)
	s.node.mu.Lock()
	s.node.held = slices.Repeat([]protocols.Send{{To: 65535, Message: service.WatchEvent{Change: tree.Change{Path: "/a"}}}}, 1000)
	s.node.mu.Unlock()
	s.finishWrites()
	receive(t, s.node.gone)
	s.wantDrops(map[string]float64{"output_memory_limit": 1})
}

// The node does not get a list behind a write: it would build the lists of all such clients in the one
// step that commits their writes.
func TestListWaitsForEarlierWrite(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c := s.unbuffered(time.Minute)
	c.write(slices.Concat(call(1, tree.SetData), list(2)))
	s.awaitHeldBack(1)
	if executed := len(s.node.asked); executed != 1 {
		t.Errorf("the node got %d requests, want only the write", executed)
	}
	s.finishWrites()
	c.answer(tree.SetData)
	c.answer(tree.GetChildren)
}

// Large writes wait outside the node, so that another client's ping and small write do not wait for
// them.
func TestLargeWritesWait(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{RequestBytes: 250 << 10}})
	write := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: strings.Repeat("x", 100<<10)}})
	busy := s.unbuffered(time.Minute)
	go busy.conn.Write(bytes.Repeat(write, 9)) // An error shows below.
	s.awaitHeldBack(1)
	other := s.unbuffered(time.Minute)
	other.ask(tree.Operation{Op: service.Ping})
	if executed := len(s.node.asked) - 1; executed != 3 {
		t.Errorf("the node got %d large writes, want 3", executed)
	}
	other.write(call(2, tree.SetData))
	s.gets(2)
	for round := range 3 {
		for range 3 * min(round, 1) {
			s.gets(1)
		}
		s.finishWrites()
		for range 3 {
			busy.answer(tree.SetData)
		}
	}
}

// A multi of many operations counts as a large request, although its packet is short.
func TestLongMultiIsLarge(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{RequestBytes: 20 << 10}})
	parts := slices.Repeat([]tree.Operation{{Op: tree.Delete, Path: "/a"}}, 100)
	multi := jute.AppendRequest(nil, &service.Request{Xid: 2, Operation: tree.Operation{Op: tree.Multi, Parts: parts}})
	s.unbuffered(time.Minute).write(slices.Concat(call(1, tree.SetData), multi, multi))
	s.awaitHeldBack(1)
	s.finishWrites()
}

// Clients that begin a large request and never finish it do not keep others from sending theirs.
func TestUnfinishedRequestsDoNotStarveOthers(t *testing.T) {
	t.Parallel()
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{RequestBytes: 1 << 20}})
	large := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: strings.Repeat("x", 100<<10)}})
	for range 4 {
		s.unbuffered(time.Hour).write(large[:50<<10]) // It returns once the server reads the request.
	}
	s.unbuffered(time.Hour).write(large)
	s.gets(1)
}

// A full port answers health checks, and connections that send nothing make room for others.
func TestFullPort(t *testing.T) {
	s := newFixture(t, zkport.Config{Words: []string{"ruok"}, Limits: zkport.Limits{Connections: 2, PerAddress: -1}})
	first, _ := s.connect(service.ConnectRequest{})
	var silent []*client
	for range 1 + zkport.SpareConnections + 5 {
		silent = append(silent, s.dial())
	}
	s.connect(service.ConnectRequest{})
	for _, c := range silent[:6] {
		c.ends()
	}
	if got := s.word("ruok"); got != "imok" {
		t.Errorf("a full port answers ruok with %q", got)
	}
	third := s.dial()
	third.write(jute.AppendConnectRequest(nil, service.ConnectRequest{}))
	third.ends()
	first.ask(tree.Operation{Op: service.Ping})
	s.wantDrops(map[string]float64{"too_many_connections": 8})
}

// The server counts the clients that it drops by reason, and not those that leave.
func TestDropReasons(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}})
	s.awaitService()
	for _, packet := range []string{"\x00\x10\x00\x00", "\x00\x00\x00\x04\x00\x00\x00\x01"} {
		c := s.session()
		c.write([]byte(packet))
		c.ends()
	}
	for _, start := range []string{"GET / HTTP/1.1\r\n\r\n", "\x00\x08\x00\x00"} { // The second begins a Hello of 512 KiB.
		c := s.dial()
		c.write([]byte(start))
		c.ends()
	}
	s.session().conn.Close()
	leaving := s.session()
	leaving.ask(tree.Operation{Op: tree.CloseSession})
	leaving.ends()
	silent, _ := s.connect(service.ConnectRequest{Timeout: 600})
	silent.ends()
	s.wantDrops(map[string]float64{"packet_too_large": 1, "malformed_request": 3, "session_expired": 1})
	if got := s.word("mntr"); !strings.Contains(got, "zk_stale_sessions_expired\t1\n") || !strings.Contains(got, "zk_connection_drop_count\t5\n") {
		t.Errorf("mntr answers\n%s", got)
	}
}

// Memory that was exactly at its limit wakes a waiting client when it is freed, every time.
func TestFreedMemoryResumesWaiters(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Queue: 100}}, func(t *testing.T, s *fixture) {
		holder, waiter := s.unbuffered(time.Hour), s.unbuffered(time.Hour)
		for round := range 2 {
			s.sendEvents(0, 1)
			waiter.send(list(round))
			wantEqual(t, "executed requests", len(s.node.asked), round)
			holder.read()
			waiter.answer(tree.GetChildren)
			s.wantIdle(2)
		}
	})
}

// The writer's buffer is not counted against any limit, so it must stay small.
func TestAnswersAreWrittenInPieces(t *testing.T) {
	for _, size := range []int{40 << 10, 300 << 10} {
		runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
			s.node.data = strings.Repeat("x", size)
			c := s.unbuffered(time.Hour)
			c.send(bytes.Repeat(call(1, tree.GetData), 6))
			if n, err := c.conn.Read(make([]byte, 1<<20)); err != nil || n > 128<<10 {
				t.Errorf("one write has %d bytes: %v", n, err)
			}
			wantEqual(t, "copies of the data", s.port.Usage().Bodies, 0)
		})
	}
}

func TestEvictedConnectionIsUncountedOnce(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Connections: 1}}, func(_ *testing.T, s *fixture) {
		s.unbuffered(time.Hour)
		for range zkport.SpareConnections + 1 {
			s.pipe()
		}
		advance(time.Minute)
		s.wantIdle(1)
		s.wantDrops(map[string]float64{"too_many_connections": 1, "connect_timeout": zkport.SpareConnections})
	})
}

// A request stops counting as in flight when the node answers it, even if the client has not read that.
func TestAnswerAdmitsTheNextRequest(t *testing.T) {
	runInVirtualTime(t, zkport.Config{Limits: zkport.Limits{Requests: 2}}, func(t *testing.T, s *fixture) {
		s.unbuffered(time.Hour).send(bytes.Repeat(call(1, tree.SetData), 6))
		for _, want := range []int{2, 4, 6} {
			wantEqual(t, "executed requests", len(s.node.asked), want)
			s.finishWrites()
			synctest.Wait()
		}
	})
}

// The time to write a large answer counts against its time slice, so a lower priority is next.
func TestLargeAnswerEndsTheTimeSlice(t *testing.T) {
	runInVirtualTime(t, zkport.Config{}, func(t *testing.T, s *fixture) {
		s.node.data = strings.Repeat("x", 2<<20)
		var clients []*client
		for range 6 {
			clients = append(clients, s.unbuffered(time.Hour))
		}
		resume := s.pauseNode()
		for _, c := range clients[:5] {
			c.send(call(1, tree.GetData))
		}
		clients[5].send(setData(2, 20<<10))
		resume()
		synctest.Wait()
		wantEqual(t, "xid of the last request", s.node.calls[5].Xid, 1)
	})
}
