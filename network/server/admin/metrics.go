package admin

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	prometheus "github.com/VictoriaMetrics/metrics"

	"quorumlab/protocols"
)

// metrics are a node's Prometheus metrics. The library is VictoriaMetrics': Prometheus' own client
// brings protocol buffers, which take a tenth of the lab's first build.
type metrics struct {
	latency, persist, fsync        *family
	faults, roles, led, mismatches *family
	restores, memberChanges        *family

	// persisted and synced are the histograms of persist and fsync, which every write updates.
	persisted, synced *prometheus.PrometheusHistogram

	// handed holds when the Persists under way were handed over. Only the loop
	// uses it.
	handed []handed
}

type handed struct {
	mark uint64
	at   time.Time
}

// family is the counters or the histograms that share a name, at one node.
type family struct {
	kind, name, help string
	node             protocols.NodeID
	set              *prometheus.Set
}

func newFamily(node protocols.NodeID, kind, name, help string) *family {
	return &family{kind, name, help, node, prometheus.NewSet()}
}

// series returns the name with the node's label, and one more if it is given as name and value.
func (f *family) series(label ...string) string {
	if len(label) == 0 {
		return fmt.Sprintf(`%s{node="%d"}`, f.name, f.node)
	}
	return fmt.Sprintf(`%s{node="%d",%s=%q}`, f.name, f.node, label[0], label[1])
}

func (f *family) count(label ...string) { f.set.GetOrCreateCounter(f.series(label...)).Inc() }

// latencies are the buckets of histograms, in seconds: from 50 µs to 13 s.
var latencies = prometheus.ExponentialBuckets(50e-6, 2, 19)

func (f *family) histogram(label ...string) *prometheus.PrometheusHistogram {
	return f.set.GetOrCreatePrometheusHistogramExt(f.series(label...), latencies)
}

func (f *family) describe(w io.Writer) {
	fmt.Fprintf(w, "# HELP %[1]s %[2]s\n# TYPE %[1]s %[3]s\n", f.name, f.help, f.kind)
}

func newMetrics(node protocols.NodeID) *metrics {
	of := func(kind, name, help string) *family { return newFamily(node, kind, name, help) }
	m := &metrics{
		latency:    of("histogram", "quorumlab_request_seconds", "From a client's request to its answer, by operation."),
		persist:    of("histogram", "quorumlab_persist_seconds", "From the start of a write until the node learns that it is on stable storage."),
		fsync:      of("histogram", "quorumlab_fsync_seconds", "How long an fsync takes."),
		faults:     of("counter", "quorumlab_request_faults_total", "Requests that failed, by kind of error."),
		roles:      of("counter", "quorumlab_role_changes_total", "How often the node took up a role."),
		led:        of("counter", "quorumlab_led_total", "How often the node became the established leader."),
		mismatches: of("counter", "digest_mismatches_count", "How often the node's copy differed from the leader's; it must be 0. The name is ZooKeeper's."),
	}
	m.restores = of("counter", "quorumlab_restores_total", "Restores of a backup that the node has applied completely.")
	m.memberChanges = of("counter", "quorumlab_member_changes_total", "Changes of the voting members that the node has applied.")
	m.persisted, m.synced = m.persist.histogram(), m.fsync.histogram()
	for _, f := range []*family{m.led, m.mismatches, m.restores, m.memberChanges} {
		f.set.NewCounter(f.series()) // so that it shows 0
	}
	return m
}

// stored counts the time that the writes up to a mark have taken.
func (m *metrics) stored(mark uint64) {
	for now := time.Now(); len(m.handed) > 0 && m.handed[0].mark <= mark; m.handed = m.handed[1:] {
		m.persisted.Update(now.Sub(m.handed[0].at).Seconds())
	}
}

// writeMetrics answers in Prometheus' text format.
func (d *Door) writeMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	m := d.metrics
	for _, f := range []*family{m.latency, m.persist, m.fsync, m.faults, m.roles, m.led, m.mismatches, m.restores, m.memberChanges} {
		f.describe(w)
		f.set.WritePrometheus(w)
	}
	for _, f := range d.transfers.families() {
		f.describe(w)
		f.set.WritePrometheus(w)
	}
	d.writeFigures(w)
	prometheus.WriteProcessMetrics(w)
	prometheus.WriteFDMetrics(w)
}

// writeFigures writes the metrics that are read when they are asked for.
func (d *Door) writeFigures(w io.Writer) {
	const gauge, counter, own = "gauge", "counter", "quorumlab_"
	described := map[string]bool{}
	tell := func(kind, name string, value float64, help string, label ...string) {
		f := family{kind: kind, name: name, help: help, node: d.config.ID}
		if !described[name] {
			described[name] = true
			f.describe(w)
		}
		fmt.Fprintln(w, f.series(label...), value)
	}
	role := d.view.now()
	if role.name != "" {
		tell(gauge, own+"role", 1, "1 for the role that the node has.", "role", role.name)
	}
	tell(counter, own+"elections_total", float64(role.elections), "How often the node heard of a new epoch (ballot): each begins with an election.")
	tell(gauge, own+"leading", zeroOrOne(role.leading), "1 if the node is the established leader.")
	tell(gauge, own+"epoch", float64(role.epoch), "The highest epoch (ballot) that the node knows.")
	disk := d.config.Disk.Stats()
	tell(gauge, own+"fsync_outstanding_seconds", disk.Outstanding.Seconds(), "How long the current fsync has been outstanding; 0 if the disk is idle.")
	tell(gauge, own+"fsync_stalled", zeroOrOne(d.DiskStall() != ""), "1 if that is so long that the node is not ready.")
	tell(counter, own+"fsync_slow_total", float64(disk.SlowCalls), "Fsyncs that have exceeded the warning threshold.")
	tell(gauge, own+"members", float64(len(role.members)), "How many nodes vote, as far as this node knows.")
	tell(gauge, own+"restore_in_progress", zeroOrOne(d.restoring.Load()), "1 while the node has only a part of a backup, and accepts no clients.")
	if d.config.Counters != nil {
		d.config.Counters(func(name, help string, value float64, label ...string) { tell(counter, name, value, help, label...) })
	}
	node := d.node.Load()
	if node == nil {
		return
	}
	if d.config.Figures != nil {
		d.config.Figures(func(name string, value float64) { tell(gauge, name, value, "As in ZooKeeper.") })
	}
	s := node.Stats()
	tell(counter, own+"steps_total", float64(s.Steps), "Steps of the node.")
	tell(counter, own+"connections_accepted_total", float64(s.Accepted), "Connections that came in at the peers' port.")
	tell(counter, own+"connections_rejected_total", float64(s.Rejected), "Those of them that were turned away.")
	tell(gauge, own+"mailbox_events", float64(s.Mailbox), "Events that wait for the node.")
	tell(gauge, own+"requests_under_way", float64(s.Requests), "Clients' requests that wait for an answer.")
	tell(gauge, own+"request_bytes", float64(s.RequestBytes), "Bytes of their commands.")
	for i, of := range []struct{ kind, name, help string }{
		{gauge, "connected", "1 if there is a connection with the peer."},
		{gauge, "queue_bytes", "Bytes that wait for the peer."},
		{counter, "connects_total", "Connections with the peer so far."},
		{counter, "breaks_total", "Those of them that broke."},
		{counter, "messages_sent_total", "Messages sent to the peer."},
		{counter, "messages_received_total", "Messages received from the peer."},
		{counter, "messages_lost_total", "Messages for which there was no connection or no room."},
		{counter, "bytes_sent_total", "Bytes sent to the peer."},
		{counter, "bytes_received_total", "Bytes received from the peer."},
	} {
		for _, p := range s.Peers { // the lines of one name must stand together
			values := []float64{
				zeroOrOne(p.Connected), float64(p.Queued), float64(p.Connects), float64(p.Breaks),
				float64(p.Sent), float64(p.Received), float64(p.Lost), float64(p.BytesOut), float64(p.BytesIn),
			}
			tell(of.kind, own+"peer_"+of.name, values[i], of.help, "peer", strconv.Itoa(int(p.ID)))
		}
	}
}

func zeroOrOne(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
