package zkport_test

import (
	"math"
	"runtime"
	"strings"
	"testing"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// largeRequestBytes is the size of a value that does not fit into a connection's own buffer.
const largeRequestBytes = 100 << 10

// largeRequestRoundTrip returns a function that sends a large request and reads its response.
func largeRequestRoundTrip(tb testing.TB) func() {
	s := newFixture(tb, zkport.Config{})
	c, _ := s.connect(service.ConnectRequest{Timeout: 60_000})
	packet := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{
		Op: tree.Create, Path: "/a", Data: strings.Repeat("x", largeRequestBytes),
	}})
	return func() {
		c.write(packet)
		c.read()
		s.node.mu.Lock()
		defer s.node.mu.Unlock()
		s.node.calls = nil // The node would keep every request in memory.
	}
}

// Only the decoded request needs new memory. The best run counts, because a pool may drop buffers.
func TestLargeRequestIsAllocatedOnce(t *testing.T) {
	roundTrip, least := largeRequestRoundTrip(t), uint64(math.MaxUint64)
	for range 30 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		roundTrip()
		runtime.ReadMemStats(&after)
		least = min(least, after.TotalAlloc-before.TotalAlloc)
	}
	if least > largeRequestBytes*3/2 {
		t.Errorf("a request of %d bytes allocates %d", largeRequestBytes, least)
	}
}

// BenchmarkLargeRequest measures a large request to a node that answers at once.
func BenchmarkLargeRequest(b *testing.B) {
	roundTrip := largeRequestRoundTrip(b)
	b.ReportAllocs()
	for b.Loop() {
		roundTrip()
	}
}
