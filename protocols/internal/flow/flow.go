// Package flow limits the data that a node has sent and that is not acknowledged yet, like the type
// Inflights of etcd's Raft library. Without a limit, heartbeats wait behind data in a full link.
//
// No fixed limit suits both a thin and a fast link. The limit therefore follows the measured round
// trips, as in TCP Vegas: it is what the path delivers in a fraction of the failure timeout. A message should be
// acknowledged when it has arrived, not only when it is on disk, or a slow disk is taken for a full link. Safety
// never depends on the limit. Light traffic is not measured, so that it adds few states to a model.
package flow

import (
	"cmp"
	"slices"
	"time"
)

const (
	// EntryOverhead is the approximate size of a log entry on the wire, without its command.
	EntryOverhead = 48
	// MaxRoundsBehind is the number of unanswered rounds of heartbeats beyond which a peer gets only the periodic
	// ones. Rounds for reads follow each other at the speed of a quorum, and would fill the link to a slower peer.
	MaxRoundsBehind = 16
	// minLimit is the limit, in bytes, for a path that is slow or not measured yet.
	minLimit = 8 << 10
	// maxGrowth is the factor by which the limit may exceed what the path has been seen to carry.
	maxGrowth = 8
	// LightLoad is the number of bytes in flight up to which a round trip cannot raise the limit.
	LightLoad = minLimit / 4
	// maxQueueDelay is the longest time that a message should wait behind others, however long the timeout is.
	maxQueueDelay = 500 * time.Millisecond
	// MaxBatchBytes keeps a message within a frame of the transport.
	MaxBatchBytes = 256 << 10
)

// Window tracks the unacknowledged messages on one path. The zero value is an empty window. The
// parameter timeout of its methods is the time after which nodes suspect a silent peer.
type Window struct {
	// InFlight lists the unacknowledged messages, oldest first. The smallest window holds up to 171.
	InFlight []Message `cost:"171"`
	// Bytes is their total size.
	Bytes int
	// Limit is the value of Bytes at which the window is full, if that is more than minLimit.
	Limit int
	// RoundTrip is the latest measured round trip, or 0.
	RoundTrip time.Duration
	// BaseRoundTrip is the shortest round trip since the window last had its smallest size.
	BaseRoundTrip time.Duration
	// WaitingSince is the time since which an acknowledgement has been awaited in vain, or 0.
	WaitingSince time.Duration
}

// Message is an unacknowledged message.
type Message struct {
	// ID is what its acknowledgement names, such as the index of its last entry.
	ID uint64
	// Bytes is its size.
	Bytes int
	// Load is the number of bytes in flight just after it was sent, or 0 if the load was light.
	Load int
	// SentAt is the time at which it was sent, or 0 if the load was light.
	SentAt time.Duration
}

// Capacity returns the number of bytes at which the window is full.
func (w *Window) Capacity() int { return max(w.Limit, minLimit) }

// IsFull reports whether the sender must wait. A window that is not full takes a message of any size.
func (w *Window) IsFull() bool { return w.Bytes >= w.Capacity() }

// BatchBytes returns the size at which a message should take no more entries. The receiver can
// acknowledge a message only when it is complete, so the window must hold more than one.
func (w *Window) BatchBytes() int { return min(w.Capacity()/2, MaxBatchBytes) }

// Add records that a message has been sent.
func (w *Window) Add(now time.Duration, id uint64, bytes int) {
	w.Bytes += bytes
	w.WaitingSince = cmp.Or(w.WaitingSince, now)
	m := Message{ID: id, Bytes: bytes}
	if w.Bytes > LightLoad {
		m.Load = w.Bytes
		m.SentAt = now
	}
	w.InFlight = append(w.InFlight, m)
}

// AckThrough removes the messages with IDs up to id. It is for IDs that never decrease.
func (w *Window) AckThrough(now time.Duration, id uint64, timeout time.Duration) {
	count := 0
	for count < len(w.InFlight) && w.InFlight[count].ID <= id {
		count++
	}
	w.ackOldest(now, count, timeout)
}

// BytesThrough returns the size of the messages with IDs up to id. It is for IDs that never decrease.
func (w *Window) BytesThrough(id uint64) int {
	bytes := w.Bytes
	for i := len(w.InFlight) - 1; i >= 0 && w.InFlight[i].ID > id; i-- {
		bytes -= w.InFlight[i].Bytes
	}
	return bytes
}

// Ack removes the message with the given ID, if there is one. It also removes the older messages,
// which have arrived or are lost.
func (w *Window) Ack(now time.Duration, id uint64, timeout time.Duration) {
	at := slices.IndexFunc(w.InFlight, func(m Message) bool { return m.ID == id })
	w.ackOldest(now, at+1, timeout)
}

// AckOnly removes only the message with the given ID, if there is one. It is for messages that take
// different paths.
func (w *Window) AckOnly(now time.Duration, id uint64, timeout time.Duration) {
	at := slices.IndexFunc(w.InFlight, func(m Message) bool { return m.ID == id })
	if at < 0 {
		return
	}
	m := w.InFlight[at]
	if at > 0 {
		m.Load = 0 // It has overtaken a part of its load, so its round trip says nothing about that.
	}
	copy(w.InFlight[1:], w.InFlight[:at])
	w.InFlight[0] = m
	w.ackOldest(now, 1, timeout)
}

// Expire is AckOnly for a message that has timed out. The window adapts, but the wait for an acknowledgement goes on.
func (w *Window) Expire(now time.Duration, id uint64, timeout time.Duration) {
	since := w.WaitingSince
	w.AckOnly(now, id, timeout)
	w.WaitingSince = since
}

// ackOldest removes the oldest count messages, and measures their round trips.
func (w *Window) ackOldest(now time.Duration, count int, timeout time.Duration) {
	for _, m := range w.InFlight[:count] {
		w.Bytes -= m.Bytes
		if m.Load > 0 {
			w.adaptLimit(m, max(now-m.SentAt, 1), timeout)
		}
	}
	if count == len(w.InFlight) {
		w.InFlight = w.InFlight[:0] // The next message needs no allocation.
		w.WaitingSince = 0
	} else if count > 0 {
		w.InFlight = w.InFlight[count:]
		w.WaitingSince = now
	}
}

// adaptLimit sets the limit, given that the path has delivered m.Load bytes within roundTrip.
func (w *Window) adaptLimit(m Message, roundTrip, timeout time.Duration) {
	w.RoundTrip = min(roundTrip, 2*timeout) // A longer one comes from an outage.
	if w.Limit <= minLimit || roundTrip < w.BaseRoundTrip {
		w.BaseRoundTrip = roundTrip
	}
	target := w.targetRoundTrip(timeout)
	limit := int(float64(m.Load) * min(float64(target)/float64(roundTrip), maxGrowth))
	if roundTrip > target || limit > w.Limit { // A prompt reply under a low load says nothing against the limit.
		w.Limit = limit
	}
}

// targetRoundTrip returns the round trip that a full window should have. The base counts twice,
// so that a long path stays full although its round trips vary.
func (w *Window) targetRoundTrip(timeout time.Duration) time.Duration {
	return min(2*w.BaseRoundTrip+min(timeout/4, maxQueueDelay), timeout)
}

// Clear forgets the messages in flight, because they are known to have left the path.
func (w *Window) Clear() {
	w.InFlight = w.InFlight[:0]
	w.Bytes = 0
	w.WaitingSince = 0
}

// ResendDelay returns how long a sender should wait before it repeats an unacknowledged message, so
// that the first copy has left the path. It is 0 if only a few bytes are in flight.
func (w *Window) ResendDelay(timeout time.Duration) time.Duration {
	expected := timeout
	if w.RoundTrip > 0 {
		expected = max(w.RoundTrip, w.targetRoundTrip(timeout))
	}
	return min(2*expected, MaxTransmission(w.Bytes))
}

// MaxTransmission returns how long the given number of bytes occupy the thinnest link that the
// protocols allow for, which carries about 5 KB/s. It rounds down to a tenth of a second.
func MaxTransmission(bytes int) time.Duration {
	return time.Duration(bytes/512) * 100 * time.Millisecond
}

// IsBusy reports whether enough is in flight to hold up other messages on a thin link.
func (w *Window) IsBusy() bool { return w.Bytes > LightLoad }

// IsOnTime reports whether the path is busy, and its newest message is not late yet.
func (w *Window) IsOnTime(now time.Duration) bool {
	return w.IsBusy() && (now-w.InFlight[len(w.InFlight)-1].SentAt).Abs() < 2*w.RoundTrip
}
