package zkport

import (
	"os"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// requestStats holds the statistics of one connection, or of all connections. A latency is the time
// from reading a request until its response is written.
type requestStats struct {
	received, sent    uint64
	shortest, longest time.Duration
	// all sums the latencies of all requests. reads and updates exclude pings.
	all, reads, updates latencySum
	// lastZxid, lastLatency and lastAnswer are the zxid, the latency and the time of the latest
	// response.
	lastZxid    int64
	lastLatency time.Duration
	lastAnswer  time.Time
}

// latencySum accumulates the latencies of one kind of request.
type latencySum struct {
	count uint64
	sum   time.Duration
}

// add counts one request with the given latency.
func (l *latencySum) add(latency time.Duration) { l.count, l.sum = l.count+1, l.sum+latency }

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
		if s.all.count == 0 || latency < s.shortest {
			s.shortest = latency
		}
		s.longest, s.lastZxid, s.lastLatency, s.lastAnswer = max(s.longest, latency), answer.Zxid, latency, now
		s.all.add(latency)
		switch op := out[i].request.op; {
		case op == zookeeper.Ping:
		case op == tree.Reconfigure || zookeeper.IsWrite(op):
			s.updates.add(latency)
		default:
			s.reads.add(latency)
		}
	}
}

// average returns the mean latency in milliseconds.
func (s *requestStats) average() float64 {
	return float64(s.all.sum.Microseconds()/int64(max(1, s.all.count))) / 1000
}

// portStats holds the statistics of all ZooKeeper client connections to one server.
type portStats struct {
	startTime time.Time
	// throttled counts the requests that a limit has delayed.
	throttled atomic.Int64
	mu        sync.Mutex
	requests  requestStats
}

// count updates the statistics of the client port. The first argument is the number of newly
// received requests. The second lists the messages that are written to a client at the given time.
func (s *portStats) count(received int, out []outgoingMessage, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests.received += uint64(received)
	s.requests.add(out, now)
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

// Gauges calls report once for each gauge of the server, under the name that ZooKeeper exports to
// Prometheus. Latencies are in milliseconds.
func (p *Port) Gauges(report func(name string, value float64)) {
	p.monitor(report)
	f := p.stats.snapshot()
	report("readlatency_count", float64(f.reads.count))
	report("readlatency_sum", float64(f.reads.sum.Microseconds())/1000)
	report("updatelatency_count", float64(f.updates.count))
	report("updatelatency_sum", float64(f.updates.sum.Microseconds())/1000)
}

// monitor calls report once for each metric that ZooKeeper's four-letter word mntr shows, with the
// metric's name minus "zk_".
func (p *Port) monitor(report func(name string, value float64)) {
	f, s := p.stats.snapshot(), p.status()
	files, _ := os.ReadDir("/proc/self/fd") // Without /proc the count is 0.
	report("avg_latency", f.average())
	report("max_latency", float64(f.longest.Milliseconds()))
	report("min_latency", float64(f.shortest.Milliseconds()))
	report("packets_received", float64(f.received))
	report("packets_sent", float64(f.sent))
	report("num_alive_connections", float64(len(p.connections())))
	report("outstanding_requests", float64(p.outstanding()))
	report("connection_rejected", float64(p.drops.counter(reasonConnectionLimit).count.Load()+p.drops.counter(reasonAddressLimit).count.Load()))
	report("connection_drop_count", float64(p.drops.total()))
	report("stale_sessions_expired", float64(p.expiries.count.Load()))
	report("request_throttle_wait_count", float64(p.stats.throttled.Load()))
	report("quorum_size", float64(s.Members))
	if s.Role == "leader" { // Monitors compare these with the size of the ensemble.
		report("learners", float64(s.Followers+s.Observers))
		report("synced_followers", float64(s.Followers))
		report("synced_observers", float64(s.Observers))
	}
	report("znode_count", float64(s.Nodes))
	report("ephemerals_count", float64(s.Ephemerals))
	report("approximate_data_size", float64(s.DataBytes))
	report("watch_count", float64(s.Watches))
	report("global_sessions", float64(s.Sessions))
	report("uptime", float64(time.Since(p.stats.startTime).Milliseconds()))
	report("open_file_descriptor_count", float64(len(files)))
}
