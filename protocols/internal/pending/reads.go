package pending

import (
	"iter"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/kv"
)

// A read must see every write that was acknowledged before it began. Any node may answer it, once it has applied the
// log up to a read index: the commit index of a leader that was still in office after the read arrived. The leader
// confirms that with a round of heartbeats (Ongaro, "Consensus: Bridging Theory and Practice", section 6.4).
//
// Reads share both steps. A request for a read index covers all earlier reads of its node, and a round covers all requests
// that arrived before it began. An answer is never used for a read that arrived after the request (etcd, issue 20418).

// Read is a client's query that waits for its read index, and then for the log to be applied that far.
type Read struct {
	// Requested is the request.
	protocols.Requested
	// Number counts the reads that the node has received since it started, from 1.
	Number uint64
	// Index is the read index, if HasIndex is true.
	Index uint64
	// HasIndex is true once the leader has answered.
	HasIndex bool
	// Age is the time for which the read has waited.
	Age time.Duration
}

// Reads holds the reads that wait at one node.
type Reads struct {
	// List has the reads in order of arrival.
	List []Read
	// Count is the number of the latest read.
	Count uint64
	// Asked is the number in the latest request for a read index, or 0 if that was answered or may be lost.
	Asked uint64
	// Unanswered counts the requests that the leader has yet to answer.
	Unanswered int
}

// Add takes a client's read.
func (q *Reads) Add(e protocols.Requested) {
	q.Count++
	q.List = append(q.List, Read{Requested: e, Number: q.Count})
}

// NextRequest returns the read for which the node must now ask its leader, if there is one. While unansweredMax requests
// are on their way, further reads wait and share one. Otherwise a thin link would fill with requests.
func (q *Reads) NextRequest(unansweredMax int) (latest Read, ok bool) {
	if len(q.List) == 0 || q.Unanswered >= unansweredMax {
		return Read{}, false
	}
	latest = q.List[len(q.List)-1]
	if latest.HasIndex || latest.Number <= q.Asked {
		return Read{}, false
	}
	q.Asked = latest.Number
	q.Unanswered++
	return latest, true
}

// Repeat allows one more request, because the last one or its answer may be lost.
func (q *Reads) Repeat() {
	q.Asked = 0
	q.Unanswered = max(q.Unanswered-1, 0)
}

// Restart forgets all requests, because there is a new leader.
func (q *Reads) Restart() { q.Asked, q.Unanswered = 0, 0 }

// OnIndex gives a read index to the reads up to the given number. The request must be from since the node's last start.
// A read keeps the lowest of its answers, because the log may never reach the index of a leader that has failed.
func (q *Reads) OnIndex(number, index uint64) {
	q.Unanswered = max(q.Unanswered-1, 0)
	if number >= q.Asked {
		q.Restart()
	}
	for i := 0; i < len(q.List) && q.List[i].Number <= number; i++ {
		if r := &q.List[i]; !r.HasIndex || index < r.Index {
			r.Index, r.HasIndex = index, true
		}
	}
}

// Answer replies to the reads whose index is at most applied, the last position of the log that sessions includes.
func (q *Reads) Answer(applied uint64, sessions *kv.Sessions, out *protocols.Effects) {
	for ; len(q.List) > 0 && q.List[0].HasIndex && q.List[0].Index <= applied; q.List = queue.DropFirst(q.List) {
		r := &q.List[0]
		if result, ok := sessions.Query(r.Command); ok {
			out.Reply(r.Client, r.Request, result)
		}
	}
}

// Tick refuses the reads that have waited for longer than waitMax for a leader. With a leader the answer may only be slow, and a read
// waits until its client has long given up. A node calls Tick once in each interval.
func (q *Reads) Tick(interval, waitMax time.Duration, hasLeader bool, out *protocols.Effects) {
	if hasLeader {
		waitMax *= abandonmentTimeouts
	}
	for i := range q.List {
		q.List[i].Age += interval
	}
	for ; len(q.List) > 0 && q.List[0].Age > waitMax; q.List = queue.DropFirst(q.List) {
		out.Refuse(q.List[0].Client, q.List[0].Request, protocols.NoQuorum)
	}
}

// Abandon refuses all reads.
func (q *Reads) Abandon(out *protocols.Effects) {
	for _, r := range q.List {
		out.Refuse(r.Client, r.Request, protocols.NoQuorum)
	}
	*q = Reads{Count: q.Count}
}

// ReadID identifies a read at one node. It is never reused, not even after a restart. Otherwise a late answer could give
// a new read an outdated index.
type ReadID struct {
	// Disk is the serial number of the node's disk.
	Disk uint64
	// Incarnation counts how often the node has started with this disk.
	Incarnation uint64
	// Number is Read.Number.
	Number uint64
}

// IndexRequest is a request for a read index, at the leader.
type IndexRequest struct {
	// From is the node that has the reads. It may be the leader.
	From protocols.NodeID
	// ID identifies the latest of those reads.
	ID ReadID
	// Index is the read index.
	Index uint64
	// Round is the first round of heartbeats that began after the request arrived.
	Round uint64
}

// IndexRequests lists the requests that wait for a round of heartbeats, oldest first.
type IndexRequests []IndexRequest

// Confirmed removes and yields the oldest requests, for as long as the protocol says that a quorum has confirmed them.
func (q *IndexRequests) Confirmed(isConfirmed func(*IndexRequest) bool) iter.Seq[IndexRequest] {
	return func(yield func(IndexRequest) bool) {
		for len(*q) > 0 && isConfirmed(&(*q)[0]) {
			oldest := (*q)[0]
			*q = queue.DropFirst(*q)
			if !yield(oldest) {
				return
			}
		}
	}
}

// NeedsRound reports whether the leader must begin a round of heartbeats after the given one.
func (q IndexRequests) NeedsRound(latest uint64) bool { return len(q) > 0 && q[0].Round > latest }
