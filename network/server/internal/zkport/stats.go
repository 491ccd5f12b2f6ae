package zkport

import (
	"os"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// figures are the statistics of one connection, or of all. Latencies run from a request's
// arrival until its answer is sent.
type figures struct {
	received, sent      uint64
	shortest, longest   time.Duration
	all, reads, updates latencies
	lastZxid            int64
	lastLatency         time.Duration
	lastAnswer          time.Time
}

// latencies are the latencies of one kind of request.
type latencies struct {
	count uint64
	sum   time.Duration
}

func (l *latencies) add(took time.Duration) { l.count, l.sum = l.count+1, l.sum+took }

// add counts messages that leave.
func (f *figures) add(out []reply, now time.Time) {
	f.sent += uint64(len(out))
	for i := range out {
		answer, ok := out[i].message.(zookeeper.Response)
		if !ok {
			continue
		}
		took := now.Sub(out[i].asked.at)
		if f.all.count == 0 || took < f.shortest {
			f.shortest = took
		}
		f.longest, f.lastZxid, f.lastLatency, f.lastAnswer = max(f.longest, took), answer.Zxid, took, now
		f.all.add(took)
		switch op := out[i].asked.op; {
		case op == zookeeper.Ping:
		case op == tree.Reconfigure || zookeeper.IsWrite(op):
			f.updates.add(took)
		default:
			f.reads.add(took)
		}
	}
}

// average returns the mean latency in milliseconds.
func (f *figures) average() float64 {
	return float64(f.all.sum.Microseconds()/int64(max(1, f.all.count))) / 1000
}

// stats are the figures of all connections.
type stats struct {
	began     time.Time
	throttled atomic.Int64
	mu        sync.Mutex
	figures   figures
}

// count counts requests that have arrived, and messages that leave.
func (s *stats) count(received int, out []reply, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.figures.received += uint64(received)
	s.figures.add(out, now)
}

func (s *stats) now() figures {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.figures
}

func (s *stats) reset() {
	s.mu.Lock()
	s.figures = figures{}
	s.mu.Unlock()
}

// resetConnections resets the figures of each connection.
func (p *Port) resetConnections() { p.each(func(c *connection) { c.figures = figures{} }) }

// Figures reports metrics of the port and its node, under the names that ZooKeeper exports
// to Prometheus. Latencies are in milliseconds.
func (p *Port) Figures(tell func(name string, value float64)) {
	p.monitor(tell)
	f := p.stats.now()
	tell("readlatency_count", float64(f.reads.count))
	tell("readlatency_sum", float64(f.reads.sum.Microseconds())/1000)
	tell("updatelatency_count", float64(f.updates.count))
	tell("updatelatency_sum", float64(f.updates.sum.Microseconds())/1000)
}

// monitor reports the figures that the word mntr also has.
func (p *Port) monitor(tell func(name string, value float64)) {
	f, s := p.stats.now(), p.inquire()
	files, _ := os.ReadDir("/proc/self/fd") // where there is none, there are 0
	tell("avg_latency", f.average())
	tell("max_latency", float64(f.longest.Milliseconds()))
	tell("min_latency", float64(f.shortest.Milliseconds()))
	tell("packets_received", float64(f.received))
	tell("packets_sent", float64(f.sent))
	tell("num_alive_connections", float64(len(p.connections())))
	tell("outstanding_requests", float64(p.outstanding()))
	tell("connection_rejected", float64(p.drops.counter(reasonConnectionLimit).count.Load()+p.drops.counter(reasonAddressLimit).count.Load()))
	tell("connection_drop_count", float64(p.drops.total()))
	tell("stale_sessions_expired", float64(p.expiries.count.Load()))
	tell("request_throttle_wait_count", float64(p.stats.throttled.Load()))
	tell("quorum_size", float64(s.Members))
	if s.Role == "leader" { // only it has these, and monitors compare them with the size of the ensemble
		tell("learners", float64(s.Followers+s.Observers))
		tell("synced_followers", float64(s.Followers))
		tell("synced_observers", float64(s.Observers))
	}
	tell("znode_count", float64(s.Nodes))
	tell("ephemerals_count", float64(s.Ephemerals))
	tell("approximate_data_size", float64(s.DataBytes))
	tell("watch_count", float64(s.Watches))
	tell("global_sessions", float64(s.Sessions))
	tell("uptime", float64(time.Since(p.stats.began).Milliseconds()))
	tell("open_file_descriptor_count", float64(len(files)))
}
