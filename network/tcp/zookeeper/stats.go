package zookeeper

import (
	"os"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/protocols/zookeeper"
)

// figures are the statistics of one connection, or of all. Latencies run from a request's
// arrival until its answer is sent.
type figures struct {
	received, sent, answered   uint64
	latency, shortest, longest time.Duration // the first is the sum
	reads, updates             latencies
	lastZxid                   int64
	lastLatency                time.Duration
	lastAnswer                 time.Time
}

// latencies are the latencies of one kind of request.
type latencies struct {
	count uint64
	sum   time.Duration
}

// add counts a message that leaves.
func (f *figures) add(r *reply, now time.Time) {
	f.sent++
	answer, ok := r.message.(zookeeper.Answer)
	if !ok {
		return
	}
	took := now.Sub(r.asked.at)
	one := figures{answered: 1, latency: took, shortest: took, longest: took, lastZxid: answer.Zxid, lastLatency: took, lastAnswer: now}
	switch r.asked.op {
	case zookeeper.Ping:
	case zookeeper.CheckWatches, zookeeper.RemoveWatches, zookeeper.SetWatches, zookeeper.SetWatches2, zookeeper.AddWatch:
		one.reads = latencies{1, took}
	default:
		if r.asked.op.Writes() {
			one.updates = latencies{1, took}
		} else {
			one.reads = latencies{1, took}
		}
	}
	f.merge(&one)
}

func (f *figures) merge(other *figures) {
	f.received += other.received
	f.sent += other.sent
	if other.answered == 0 {
		return
	}
	if f.answered == 0 || other.shortest < f.shortest {
		f.shortest = other.shortest
	}
	f.answered += other.answered
	f.latency += other.latency
	for _, kind := range []struct{ to, from *latencies }{{&f.reads, &other.reads}, {&f.updates, &other.updates}} {
		kind.to.count += kind.from.count
		kind.to.sum += kind.from.sum
	}
	f.longest = max(f.longest, other.longest)
	f.lastZxid, f.lastLatency, f.lastAnswer = other.lastZxid, other.lastLatency, other.lastAnswer
}

// average returns the mean latency in milliseconds.
func (f *figures) average() float64 {
	return float64(f.latency.Microseconds()/int64(max(1, f.answered))) / 1000
}

// stats are the figures of all connections.
type stats struct {
	began     time.Time
	throttled atomic.Int64
	rejected  atomic.Int64
	mu        sync.Mutex
	figures   figures
}

func (s *stats) merge(f *figures) {
	s.mu.Lock()
	s.figures.merge(f)
	s.mu.Unlock()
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
func (p *Port) resetConnections() {
	for _, c := range p.connections() {
		c.mu.Lock()
		c.figures = figures{}
		c.mu.Unlock()
	}
}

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
	f, s := p.stats.now(), p.status()
	if s == nil {
		s = &zookeeper.Status{}
	}
	files, _ := os.ReadDir("/proc/self/fd") // where there is none, there are 0
	tell("avg_latency", f.average())
	tell("max_latency", float64(f.longest.Milliseconds()))
	tell("min_latency", float64(f.shortest.Milliseconds()))
	tell("packets_received", float64(f.received))
	tell("packets_sent", float64(f.sent))
	tell("num_alive_connections", float64(len(p.connections())))
	tell("outstanding_requests", float64(p.outstanding()))
	tell("connection_rejected", float64(p.stats.rejected.Load()))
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
