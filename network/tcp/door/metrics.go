package door

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// metrics are a node's Prometheus metrics.
type metrics struct {
	registry   *prometheus.Registry
	latency    *prometheus.HistogramVec
	persist    prometheus.Histogram
	fsync      prometheus.Histogram
	faults     *prometheus.CounterVec
	roles      *prometheus.CounterVec
	led        prometheus.Counter
	mismatches prometheus.Counter

	// handed holds when the Persists under way were handed over. Only the loop
	// uses it.
	handed []handed
}

type handed struct {
	mark uint64
	at   time.Time
}

// latencies are the buckets of histograms, in seconds: from 50 µs to 13 s.
func latencies() []float64 { return prometheus.ExponentialBuckets(50e-6, 2, 19) }

func newMetrics(d *Door) *metrics {
	m := &metrics{registry: prometheus.NewRegistry()}
	own := prometheus.WrapRegistererWith(prometheus.Labels{"node": strconv.Itoa(int(d.config.ID))}, m.registry)
	own.MustRegister(figures{d})
	m.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	factory := promauto.With(own)
	m.latency = factory.NewHistogramVec(prometheus.HistogramOpts{
		Name: "quorumlab_request_seconds", Help: "From a client's request to its answer, by operation; a write is committed then.", Buckets: latencies(),
	}, []string{"operation"})
	m.persist = factory.NewHistogram(prometheus.HistogramOpts{
		Name: "quorumlab_persist_seconds", Help: "From the node's wish to write to its being told that it is on stable storage.", Buckets: latencies(),
	})
	m.fsync = factory.NewHistogram(prometheus.HistogramOpts{
		Name: "quorumlab_fsync_seconds", Help: "What a force of the disk takes.", Buckets: latencies(),
	})
	m.faults = factory.NewCounterVec(prometheus.CounterOpts{
		Name: "quorumlab_request_faults_total", Help: "Requests that were not answered, by kind of error.",
	}, []string{"error"})
	m.roles = factory.NewCounterVec(prometheus.CounterOpts{
		Name: "quorumlab_role_changes_total", Help: "How often the node took up a role.",
	}, []string{"role"})
	m.mismatches = factory.NewCounter(prometheus.CounterOpts{
		Name: "digest_mismatches_count", Help: "How often the node's copy differed from the leader's; it must be 0. The name is ZooKeeper's.",
	})
	m.led = factory.NewCounter(prometheus.CounterOpts{
		Name: "quorumlab_led_total", Help: "How often the node became the established leader.",
	})
	return m
}

// observe takes note of what a step says about disk and roles.
func (m *metrics) observe(step tcp.Step) {
	if persisted, ok := step.Event.(protocols.Persisted); ok {
		now := time.Now()
		for len(m.handed) > 0 && m.handed[0].mark <= persisted.Mark {
			m.persist.Observe(now.Sub(m.handed[0].at).Seconds())
			m.handed = m.handed[1:]
		}
	}
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Persist:
			m.handed = append(m.handed, handed{e.Mark, time.Now()})
		case protocols.Note:
			switch e.Kind {
			case protocols.Role:
				m.roles.WithLabelValues(e.Text).Inc()
			case protocols.Leading:
				m.led.Inc()
			}
		}
	}
}

// figures are read when they are asked for.
type figures struct{ door *Door }

// Describe implements prometheus.Collector. The set of metrics changes, so none is declared in advance.
func (figures) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (f figures) Collect(out chan<- prometheus.Metric) {
	with := func(labels prometheus.Labels) func(kind prometheus.ValueType, name string, value float64, help string) {
		return func(kind prometheus.ValueType, name string, value float64, help string) {
			out <- prometheus.MustNewConstMetric(prometheus.NewDesc("quorumlab_"+name, help, nil, labels), kind, value)
		}
	}
	tell := with(nil)
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	role, _ := f.door.view.now()
	if role.name != "" {
		with(prometheus.Labels{"role": role.name})(gauge, "role", 1, "1 for the role that the node has.")
	}
	tell(counter, "elections_total", float64(role.elections), "How often the node heard of a new epoch (ballot): each begins with an election.")
	tell(gauge, "leading", zeroOrOne(role.leading), "1 if the node is the established leader.")
	tell(gauge, "epoch", float64(role.epoch), "The highest epoch (ballot) that the node knows.")
	node := f.door.node.Load()
	if node == nil {
		return
	}
	if f.door.config.Figures != nil {
		f.door.config.Figures(func(name string, value float64) {
			out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, "As in ZooKeeper.", nil, nil), gauge, value)
		})
	}
	s := node.Stats()
	tell(counter, "steps_total", float64(s.Steps), "Steps of the node.")
	tell(counter, "connections_accepted_total", float64(s.Accepted), "Connections that came in at the peers' port.")
	tell(counter, "connections_rejected_total", float64(s.Rejected), "Those of them that were turned away.")
	tell(gauge, "mailbox_events", float64(s.Mailbox), "Events that wait for the node.")
	tell(gauge, "requests_under_way", float64(s.Requests), "Clients' requests that wait for an answer.")
	tell(gauge, "request_bytes", float64(s.RequestBytes), "Bytes of their commands.")
	for _, p := range s.Peers {
		tell := with(prometheus.Labels{"peer": strconv.Itoa(int(p.ID))})
		tell(gauge, "peer_connected", zeroOrOne(p.Connected), "1 if there is a connection with the peer.")
		tell(gauge, "peer_queue_bytes", float64(p.Queued), "Bytes that wait for the peer.")
		tell(counter, "peer_connects_total", float64(p.Connects), "Connections with the peer so far.")
		tell(counter, "peer_breaks_total", float64(p.Breaks), "Those of them that broke.")
		tell(counter, "peer_messages_sent_total", float64(p.Sent), "Messages sent to the peer.")
		tell(counter, "peer_messages_received_total", float64(p.Received), "Messages received from the peer.")
		tell(counter, "peer_messages_lost_total", float64(p.Lost), "Messages for which there was no connection or no room.")
		tell(counter, "peer_bytes_sent_total", float64(p.BytesOut), "Bytes sent to the peer.")
		tell(counter, "peer_bytes_received_total", float64(p.BytesIn), "Bytes received from the peer.")
	}
}

func zeroOrOne(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
