package realnode

import (
	"fmt"
	"io"
	"strconv"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// These are the kinds of a sampled metric, and the prefix of its name.
const gauge, counter, prefix = "gauge", "counter", "quorumlab_"

// MetricWriter writes one sample. kind is "gauge" or "counter". label is empty, or holds a name and a value. The samples
// of one metric must be adjacent.
type MetricWriter func(kind, name string, value float64, help string, label ...string)

// NewMetricWriter returns a MetricWriter for Prometheus' text format, which labels all samples with the node's ID.
func NewMetricWriter(w io.Writer, node protocols.NodeID) MetricWriter {
	described := map[string]bool{}
	return func(kind, name string, value float64, help string, label ...string) {
		if !described[name] {
			described[name] = true
			WriteMetricHeader(w, kind, name, help)
		}
		fmt.Fprintln(w, Series(name, node, label...), value)
	}
}

// WriteMetricHeader writes the lines HELP and TYPE of a metric.
func WriteMetricHeader(w io.Writer, kind, name, help string) {
	fmt.Fprintf(w, "# HELP %[1]s %[2]s\n# TYPE %[1]s %[3]s\n", name, help, kind)
}

// Series returns the name of a time series, as in `name{node="1"}`. label is as for a MetricWriter.
func Series(name string, node protocols.NodeID, label ...string) string {
	if len(label) == 0 {
		return fmt.Sprintf(`%s{node="%d"}`, name, node)
	}
	return fmt.Sprintf(`%s{node="%d",%s=%q}`, name, node, label[0], label[1])
}

// WriteMetrics writes the metrics of the node's role, its disk, its event loop and its connections.
func (c *Client) WriteMetrics(write MetricWriter, disk wal.DiskStats) {
	role := c.Role()
	if role.Name != "" {
		write(gauge, prefix+"role", 1, "1 for the role that the node has.", "role", role.Name)
	}
	write(counter, prefix+"elections_total", float64(role.Elections), "How often the node heard of a new epoch (ballot): each begins with an election.")
	write(gauge, prefix+"leading", ZeroOrOne(role.IsLeader), "1 if the node is the established leader.")
	write(gauge, prefix+"epoch", float64(role.Epoch), "The highest epoch (ballot) that the node knows.")
	write(gauge, prefix+"members", float64(len(role.Members)), "How many nodes vote, as far as this node knows.")
	write(gauge, prefix+"fsync_outstanding_seconds", disk.Outstanding.Seconds(), "How long the current fsync has been outstanding; 0 if the disk is idle.")
	write(counter, prefix+"fsync_slow_total", float64(disk.SlowCalls), "Fsyncs that have exceeded the warning threshold.")
	if driver := c.Driver(); driver != nil {
		writeDriverMetrics(driver.Stats(), write)
	}
}

// writeDriverMetrics writes the metrics of the event loop and of the connections with the peers.
func writeDriverMetrics(stats tcp.Stats, write MetricWriter) {
	write(counter, prefix+"steps_total", float64(stats.Steps), "Steps of the node.")
	write(counter, prefix+"connections_accepted_total", float64(stats.Accepted), "Connections that came in at the peers' port.")
	write(counter, prefix+"connections_rejected_total", float64(stats.Rejected), "Connections at the peers' port that were rejected.")
	write(gauge, prefix+"mailbox_events", float64(stats.Mailbox), "Events that wait for the node.")
	write(counter, prefix+"backlog_pauses_total", float64(stats.BacklogPauses), "Times that the node stopped reading from its peers to wait for an fsync.")
	write(gauge, prefix+"requests_in_flight", float64(stats.Requests), "Clients' requests that wait for an answer.")
	write(gauge, prefix+"request_bytes", float64(stats.RequestBytes), "Bytes of the commands of the requests in flight.")
	for i, metric := range []struct{ kind, name, help string }{
		{gauge, "connected", "1 if there is a connection with the peer."},
		{gauge, "queue_bytes", "Bytes that wait for the peer."},
		{counter, "connects_total", "Connections with the peer so far."},
		{counter, "breaks_total", "Connections with the peer that broke."},
		{counter, "messages_sent_total", "Messages sent to the peer."},
		{counter, "messages_received_total", "Messages received from the peer."},
		{counter, "messages_lost_total", "Messages for which there was no connection or no room."},
		{counter, "bytes_sent_total", "Bytes sent to the peer."},
		{counter, "bytes_received_total", "Bytes received from the peer."},
		{gauge, "wire_version", "The version of the wire format on the latest connection with the peer; 0 if there has been none."},
	} {
		for _, p := range stats.Peers { // The text format requires the series of one family to be adjacent.
			values := []float64{
				ZeroOrOne(p.Connected), float64(p.Queued), float64(p.Connects), float64(p.Breaks),
				float64(p.Sent), float64(p.Received), float64(p.Lost), float64(p.BytesOut), float64(p.BytesIn), float64(p.Version),
			}
			write(metric.kind, prefix+"peer_"+metric.name, values[i], metric.help, "peer", strconv.Itoa(int(p.ID)))
		}
	}
}

// ZeroOrOne returns the value of a gauge that stands for a boolean.
func ZeroOrOne(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
