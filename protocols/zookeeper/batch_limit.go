package zookeeper

import (
	"time"

	"quorumlab/protocols/internal/flow"
)

// BatchLimit adapts the size of a server's batches to its links. A batch is one log entry, which the
// consensus protocol cannot split, and a link carries no heartbeat while it transmits one. The limit starts
// at a few kilobytes, and doubles with each full batch that is applied promptly.
type BatchLimit struct {
	// Window measures the round trip of one batch at a time.
	Window flow.Window
	// Latency is the round trip under the smallest limit. It is due to distance or to slow disks, so
	// smaller batches would only lower the throughput.
	Latency time.Duration
}

// batchTimeoutTicks is the shortest default failure timeout of the consensus protocols.
const batchTimeoutTicks = 5

// bytes returns the size at which a batch takes no more operations. On fast links that is more than
// Window.BatchBytes, because large batches are not pipelined.
func (l *BatchLimit) bytes() int {
	return min(max(l.Window.BatchBytes(), l.Window.Limit/2), maxBatchBytes)
}

// onSubmitted begins to measure a batch that waits behind no other batch of this server.
func (l *BatchLimit) onSubmitted(now time.Duration, bytes int) {
	l.Window.Clear()
	l.Window.Add(now, 0, bytes)
	if !l.Window.IsBusy() {
		l.Window.Clear() // A small batch says nothing about the links.
	}
}

// onApplied adapts the limit when the oldest batch in flight has been applied.
func (l *BatchLimit) onApplied(now, tick time.Duration) {
	if !l.Window.IsBusy() {
		return
	}
	timeout := batchTimeoutTicks * tick
	roundTrip := max(now-l.Window.InFlight[0].SentAt, 0)
	isSmallest := l.bytes() == new(BatchLimit).bytes()
	if isSmallest || roundTrip < l.Latency {
		l.Latency = min(roundTrip, 2*timeout)
	}
	l.Window.Ack(now, 0, timeout+2*l.Latency) // Batches grow until their round trip is half of this.
}
