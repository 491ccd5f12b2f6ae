package admin

import (
	"bytes"
	"io"
	"net/http"
	"time"

	prometheus "github.com/VictoriaMetrics/metrics"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/internal/metric"
	"quorumlab/network/version"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// metrics holds a node's counters and histograms for Prometheus. They use the library of
// VictoriaMetrics, because Prometheus' own client depends on protocol buffers, which would make
// compiling the program from scratch take a tenth longer.
type metrics struct {
	requestLatency, persistLatency, fsyncLatency *family
	requestErrors, roleChanges, electionsWon     *family
	digestMismatches, restores, memberChanges    *family

	// persistHistogram measures how long the node's disk writes take to become durable, and
	// fsyncHistogram how long fsyncs take. They are cached here, rather than looked up in their
	// metric families, because every write updates them.
	persistHistogram, fsyncHistogram *prometheus.PrometheusHistogram

	// pendingPersists holds the node's disk writes that are not durable yet, the oldest first. Only
	// the event loop uses it.
	pendingPersists []pendingPersist
}

// pendingPersist records when the node requested a disk write, for measuring its latency.
type pendingPersist struct {
	// mark is the write's sequence number (protocols.Persist.Mark).
	mark  uint64
	start time.Time
}

// family is a Prometheus metric family: the counters or histograms of one node that share a name.
type family struct {
	kind, name, help string
	node             protocols.NodeID
	set              *prometheus.Set
}

// newFamily returns a Prometheus metric family of the given node, without any time series yet. The
// kind is "counter" or "histogram".
func newFamily(node protocols.NodeID, kind, name, help string) *family {
	return &family{kind, name, help, node, prometheus.NewSet()}
}

// series returns the name of a Prometheus time series of the metric f, with the node's ID as a
// label, as in `name{node="1"}`. The arguments, if any, are the name and the value of a second
// label.
func (f *family) series(label ...string) string {
	return realnode.Series(f.name, f.node, label...)
}

// increment adds one to a counter of this Prometheus metric family. label is empty, or holds the
// name and the value of a label that selects the counter.
func (f *family) increment(label ...string) { f.set.GetOrCreateCounter(f.series(label...)).Inc() }

// latencyBuckets are the upper bounds of the histograms' buckets, in seconds, from 50 µs to 13 s.
var latencyBuckets = prometheus.ExponentialBuckets(50e-6, 2, 19)

// histogram returns a histogram of this Prometheus metric family. label is empty, or holds the name
// and the value of a label that selects the histogram.
func (f *family) histogram(label ...string) *prometheus.PrometheusHistogram {
	return f.set.GetOrCreatePrometheusHistogramExt(f.series(label...), latencyBuckets)
}

// write writes a metric family in Prometheus' text format.
func (f *family) write(w io.Writer) {
	realnode.WriteMetricHeader(w, f.kind, f.name, f.help)
	f.set.WritePrometheus(w)
}

// newMetrics returns the metrics of a node. Counters without labels are visible from the start, as 0.
func newMetrics(node protocols.NodeID) *metrics {
	counter := func(name, help string) *family { return newFamily(node, "counter", name, help) }
	histogram := func(name, help string) *family { return newFamily(node, "histogram", name, help) }
	m := &metrics{
		requestLatency:   histogram("quorumlab_request_seconds", "Time from an HTTP request to its result, by operation."),
		persistLatency:   histogram("quorumlab_persist_seconds", "Time from the start of a write until the node learns that it is durable."),
		fsyncLatency:     histogram("quorumlab_fsync_seconds", "Duration of an fsync."),
		requestErrors:    counter("quorumlab_request_errors_total", "HTTP requests that failed, by kind of error."),
		roleChanges:      counter("quorumlab_role_changes_total", "How often the node entered a role."),
		electionsWon:     counter("quorumlab_elections_won_total", "How often the node became the established leader."),
		digestMismatches: counter("digest_mismatches_count", "How often the node's data differed from the leader's; it must be 0. The name is ZooKeeper's."),
		restores:         counter("quorumlab_restores_total", "Restores of a backup that the node has applied completely."),
		memberChanges:    counter("quorumlab_member_changes_total", "Changes of the voting members that the node has applied."),
	}
	m.persistHistogram, m.fsyncHistogram = m.persistLatency.histogram(), m.fsyncLatency.histogram()
	for _, f := range []*family{m.electionsWon, m.digestMismatches, m.restores, m.memberChanges} {
		f.set.NewCounter(f.series())
	}
	return m
}

// observePersisted records the latency of the disk writes that have just become durable: the
// pending writes whose sequence number is at most mark.
func (m *metrics) observePersisted(mark uint64) {
	for now := time.Now(); len(m.pendingPersists) > 0 && m.pendingPersists[0].mark <= mark; m.pendingPersists = m.pendingPersists[1:] {
		m.persistHistogram.Update(now.Sub(m.pendingPersists[0].start).Seconds())
	}
}

// DigestMismatches returns how often the node's data has differed from the leader's.
func (s *Service) DigestMismatches() uint64 {
	f := s.metrics.digestMismatches
	return f.set.GetOrCreateCounter(f.series()).Get()
}

// MetricsHandler returns the handler for a port that serves only GET /metrics. As at ZooKeeper's
// metrics port, the metrics with ZooKeeper's names have no label for the node.
func (s *Service) MetricsHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", s.scrapeHandler(""))
	return mux
}

// scrapeHandler returns a handler that responds with what writeMetrics writes. Concurrent requests share one
// text. It takes milliseconds and opens files, and an unauthenticated client can have thousands of requests, because they
// outlive their connections.
func (s *Service) scrapeHandler(zooKeeperLabel string) http.Handler {
	var texts metric.Coalescer[[]byte]
	render := func() []byte {
		var text bytes.Buffer
		s.writeMetrics(&text, zooKeeperLabel)
		return text.Bytes()
	}
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		w.Write(texts.Get(render)) // The caller may have disconnected.
	})
}

// writeMetrics writes all metrics, in Prometheus' text format. zooKeeperLabel, if not "", is
// added to those that have ZooKeeper's names.
func (s *Service) writeMetrics(w io.Writer, zooKeeperLabel string) {
	m, t := s.metrics, s.transfers
	for _, f := range []*family{
		m.requestLatency, m.persistLatency, m.fsyncLatency, m.requestErrors, m.roleChanges, m.electionsWon, m.restores, m.memberChanges,
		t.started, t.completed, t.aborted, t.bytes,
	} {
		f.write(w)
	}
	if s.config.ZooKeeperMetrics != nil {
		metric.WritePrometheus(w, s.config.ZooKeeperMetrics(), zooKeeperLabel)
	} else {
		m.digestMismatches.write(w)
	}
	s.writeSampledMetrics(w)
	prometheus.WriteProcessMetrics(w)
	prometheus.WriteFDMetrics(w)
}

// writeSampledMetrics writes the metrics whose values are read from the node at the time of the request.
func (s *Service) writeSampledMetrics(w io.Writer) {
	write := realnode.NewMetricWriter(w, s.config.ID)
	write(gauge, prefix+"build_info", 1, "The label has the release and the commit of this program.", "version", version.String())
	if bytes := s.config.MemoryBytes; bytes > 0 {
		write(gauge, prefix+"memory_limit_bytes", float64(bytes), "The memory of the server's cgroup, or else of its machine.")
	}
	s.node.WriteMetrics(write, s.config.Disk.Stats())
	write(gauge, prefix+"fsync_stalled", realnode.ZeroOrOne(s.DiskStall() != ""), "1 if the current fsync has taken so long that the node is not ready.")
	s.writeDiskMetrics(write)
	if s.config.Store != OpaqueStore || s.isSharded() {
		write(gauge, prefix+"backup_age_seconds", s.backupAge(), "The age of the last backup that quorumlab cluster backup has verified and saved, or +Inf if the node knows of none.")
	}
	if since := s.oldestHistory(); !since.IsZero() {
		write(gauge, prefix+"history_seconds", max(0, time.Since(since).Seconds()), "How far back the node's old snapshots and logs reach, for an undo.")
	}
	write(gauge, prefix+"restore_in_progress", realnode.ZeroOrOne(s.restoring.Load()), "1 while the node has staged a part of a backup.")
	write(gauge, prefix+"awaits_restore", realnode.ZeroOrOne(s.config.AwaitsRestore != nil && s.config.AwaitsRestore()), "1 while the node accepts no clients until it gets a backup or ZooKeeper's data.")
	for _, p := range []tree.Procedure{tree.Exporting, tree.Restoring, tree.TakingOver, tree.Undoing, tree.ChangingMembers, tree.ReplacingPasswords} {
		write(gauge, prefix+"procedure_in_progress", realnode.ZeroOrOne(s.procedure.Load() == p), "1 while that job of an operator is in progress.", "procedure", string(p))
	}
	if s.config.Counters != nil {
		s.config.Counters(func(name, help string, value float64, label ...string) { write(counter, name, value, help, label...) })
	}
	if s.config.CertificateGauges != nil {
		s.config.CertificateGauges(func(name, help string, value float64, label ...string) { write(gauge, name, value, help, label...) })
	}
	if node := s.node.Driver(); node != nil {
		s.writeDoubtMetrics(node, write)
	}
}

// These are the kinds of a sampled metric, and the prefix of its name.
const gauge, counter, prefix = "gauge", "counter", "quorumlab_"
