package zkport

import (
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Metrics returns the server's metrics, with the names and types that ZooKeeper gives them. The file
// monitoring.md of package server describes each.
func (p *Port) Metrics() []metric.Metric { return p.status().metrics() }

// metrics returns all metrics. As in ZooKeeper, those that describe the node's state are missing
// while it serves no requests, because a 0 would look like lost data.
func (s portStatus) metrics() []metric.Metric {
	now := time.Now()
	all := slices.Concat(s.requestMetrics(now), s.connectionMetrics(), s.nodeStats.metrics(now))
	if files, err := os.ReadDir("/proc/self/fd"); err == nil {
		all = append(all, metric.NewGauge("open_file_descriptor_count", len(files)))
	}
	all = append(all, metric.NewGauge("max_file_descriptor_count", tcp.MaxOpenFiles()), metric.NewGauge("uptime", now.Sub(s.stats.startTime).Milliseconds()))
	// These are 0 by design: such an error ends the process, and all sessions are global.
	all = append(all, metric.NewCounter("unrecoverable_error_count", int64(0)), metric.NewGauge("local_sessions", 0))
	if count := s.config.DigestMismatches; count != nil {
		all = append(all, metric.NewCounter("digest_mismatches_count", count()))
	}
	all = append(all, metric.NewCounter("tree_quota_refusals_total", s.QuotaRefusals))
	if s.Role == "" {
		return all
	}
	all = append(all,
		metric.NewGauge("znode_count", s.Nodes), metric.NewGauge("ephemerals_count", s.Ephemerals), metric.NewGauge("approximate_data_size", s.DataBytes),
		metric.NewGauge("watch_count", s.Watches), metric.NewGauge("global_sessions", s.Sessions), metric.NewGauge("quorum_size", s.Members),
		metric.NewGauge("watch_bytes", s.WatchBytes), metric.NewGauge("watch_bytes_limit", s.WatchBytesMax), metric.NewGauge("global_sessions_limit", s.SessionsMax))
	all = append(all, metric.NewGauge("tree_bytes", s.TreeBytes))
	if s.TreeQuota > 0 {
		all = append(all, metric.NewGauge("tree_bytes_limit", s.TreeQuota))
	}
	if s.Role != "leader" { // Monitors find the leader by the remaining metrics.
		return all
	}
	all = append(all, metric.NewGauge("learners", s.Followers+s.Observers), metric.NewGauge("synced_followers", s.Followers), metric.NewGauge("synced_observers", s.Observers))
	if syncs, ok := s.countPendingSyncs(); ok {
		all = append(all, metric.NewGauge("pending_syncs", syncs))
	}
	return append(all, s.nodeStats.leaderMetrics(now)...)
}

// requestMetrics returns the metrics of the clients' requests.
func (p *Port) requestMetrics(now time.Time) []metric.Metric {
	s := &p.stats
	s.mu.Lock()
	f, reads, updates := s.requests, s.reads, s.updates // Requests need not wait while quantiles are computed.
	s.mu.Unlock()
	readLatency, updateLatency := reads.Milliseconds("readlatency", now), updates.Milliseconds("updatelatency", now)
	readLatency.HasPercentiles, updateLatency.HasPercentiles = true, true
	return []metric.Metric{
		metric.NewGauge("avg_latency", f.average()),
		metric.NewGauge("max_latency", f.longest.Milliseconds()),
		metric.NewGauge("min_latency", f.shortest.Milliseconds()),
		metric.NewGauge("packets_received", f.received),
		metric.NewGauge("packets_sent", f.sent),
		metric.NewGauge("outstanding_requests", p.outstanding()),
		metric.NewCounter("request_throttle_wait_count", s.throttled.Load()),
		metric.NewCounter("stale_requests_dropped", s.staleRequests.Load()),
		readLatency, updateLatency,
	}
}

// connectionMetrics returns the metrics of the clients' connections and sessions.
func (p *Port) connectionMetrics() []metric.Metric {
	dropped := func(reason zookeeper.Reason) int64 { return p.drops.counter(reason).count.Load() }
	return []metric.Metric{
		metric.NewGauge("num_alive_connections", len(p.connections())),
		metric.NewGauge("outstanding_tls_handshake", p.stats.tlsHandshakes.Load()),
		metric.NewGauge("auth_failed_count", dropped(zookeeper.ReasonAuthFailed)),
		metric.NewCounter("connection_request_count", p.stats.sessionRequests.Load()),
		metric.NewCounter("connection_rejected", dropped(reasonConnectionLimit)+dropped(reasonAddressLimit)),
		metric.NewCounter("connection_drop_count", p.drops.total()),
		metric.NewCounter("sessionless_connections_expired", dropped(reasonConnectTimeout)),
		metric.NewCounter("unsuccessful_handshake", dropped(reasonTLSFailed)),
		metric.NewCounter("large_requests_rejected", dropped(reasonPacketTooLarge)),
		metric.NewCounter("stale_sessions_expired", p.expiries.count.Load()),
	}
}

// countPendingSyncs returns how many sync requests wait in the node's log. ok is false if the
// protocol does not expose its log.
func (p *Port) countPendingSyncs() (count int, ok bool) {
	var records []protocols.Record
	var isExposed bool
	isRunning := p.inspect(func(s inspectableServer) {
		var log protocols.UncommittedLog
		if log, isExposed = protocols.As[protocols.UncommittedLog](s); isExposed {
			records, _ = log.UncommittedEntries()
		}
	})
	if !isRunning {
		return 0, false
	}
	for _, record := range records {
		entries := entriesOf(record)
		for i := range entries {
			if entries[i].Operation.Op == tree.Sync {
				count++
			}
		}
	}
	return count, isExposed
}

// peerStates maps a role in an ensemble to ZooKeeper's peer state. A server has a role only once it
// serves clients, which is in Zab's phase broadcast.
var peerStates = map[string]string{"leader": "leading - broadcast", "follower": "following - broadcast", "observer": "observing - broadcast"}

// monitor calls report for each key of mntr, without the prefix "zk_". The value is a string or a float64.
func (s portStatus) monitor(report func(key string, value any)) {
	report("version", reportedVersion)
	report("server_state", s.Role)
	if state, ok := peerStates[s.Role]; ok {
		report("peer_state", state)
	}
	samplesOf := metric.Metric.DefaultSamples
	if s.config.UsesPrometheusNames {
		samplesOf = metric.Metric.PrometheusSamples
	}
	for _, m := range s.metrics() {
		for _, sample := range samplesOf(m) {
			if !math.IsNaN(sample.Value) { // JSON has no NaN.
				report(sample.Series(""), sample.Value)
			}
		}
	}
}

// monitorLines returns the response to the four-letter word mntr.
func (s portStatus) monitorLines() string {
	var lines strings.Builder
	s.monitor(func(key string, value any) {
		if number, ok := value.(float64); ok {
			value = metric.Format(number)
		}
		lines.WriteString("zk_" + key + "\t" + value.(string) + "\n")
	})
	return lines.String()
}
