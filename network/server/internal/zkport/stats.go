package zkport

import (
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// requestStats holds the statistics of one connection, or of all connections. A latency is the time
// from reading a request until its response is written.
type requestStats struct {
	received, sent    uint64
	shortest, longest time.Duration
	// totalLatency sums the latencies of the answered requests.
	answered     uint64
	totalLatency time.Duration
	// lastZxid, lastLatency and lastAnswer are the zxid, the latency and the time of the latest
	// response.
	lastZxid    int64
	lastLatency time.Duration
	lastAnswer  time.Time
}

// add counts the messages in out, which are written to a client at time now, and the latencies of
// the requests that they answer.
func (s *requestStats) add(out []outgoingMessage, now time.Time) {
	s.sent += uint64(len(out))
	for i := range out {
		answer, ok := out[i].message.(zookeeper.Response)
		if !ok {
			continue
		}
		latency := now.Sub(out[i].request.receivedAt)
		if s.answered == 0 || latency < s.shortest {
			s.shortest = latency
		}
		s.longest, s.lastZxid, s.lastLatency, s.lastAnswer = max(s.longest, latency), answer.Zxid, latency, now
		s.answered, s.totalLatency = s.answered+1, s.totalLatency+latency
	}
}

// average returns the mean latency in milliseconds.
func (s *requestStats) average() float64 {
	return float64(s.totalLatency.Microseconds()/int64(max(1, s.answered))) / 1000
}

// portStats holds the statistics of all ZooKeeper client connections to one server.
type portStats struct {
	startTime time.Time
	// throttled counts the requests that a limit has delayed.
	throttled atomic.Int64
	// staleRequests counts the requests that were not executed because their connection had closed.
	staleRequests atomic.Int64
	// sessionRequests counts the requests to open or resume a session.
	sessionRequests atomic.Int64
	// tlsHandshakes is the number of TLS handshakes in flight.
	tlsHandshakes atomic.Int64
	// waitingSessions is the number of connections with a request that the node has not answered.
	waitingSessions atomic.Int64

	mu       sync.Mutex
	requests requestStats
	// reads and updates hold the latencies of all requests but pings. They are never reset.
	reads, updates metric.Distribution
}

// count updates the statistics of the client port. The first argument is the number of newly
// received requests. The second lists the messages that are written to a client at the given time.
func (s *portStats) count(received int, out []outgoingMessage, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests.received += uint64(received)
	s.requests.add(out, now)
	for i := range out {
		if _, ok := out[i].message.(zookeeper.Response); !ok {
			continue
		}
		switch request := out[i].request; {
		case request.op == zookeeper.Ping:
		case request.op == tree.Reconfigure || zookeeper.IsWrite(request.op):
			s.updates.AddDuration(now.Sub(request.receivedAt), now)
		default:
			s.reads.AddDuration(now.Sub(request.receivedAt), now)
		}
	}
}

// snapshot returns a copy of the current statistics.
func (s *portStats) snapshot() requestStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests
}

// reset sets the request statistics to zero.
func (s *portStats) reset() {
	s.mu.Lock()
	s.requests = requestStats{}
	s.mu.Unlock()
}

// resetConnectionStats sets the statistics of each connection to zero.
func (p *Port) resetConnectionStats() {
	p.forEachConnection(func(c *connection) { c.stats = requestStats{} })
}
