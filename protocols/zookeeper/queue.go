package zookeeper

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/zookeeper/tree"
)

// A server replicates its clients' operations in the order of their arrival, as long as they are cheap and
// few. Otherwise it divides them into classes by their allowance. The classes take turns, as do the sessions within
// each, so an operation waits only for those of about its own cost, and for a few batches of the others. The tree
// defers an operation that exceeds its allowance, so a client cannot pass off an expensive one as cheap, even in a
// new session.

// entryID identifies a queued operation: by its secret if it belongs to no session, and otherwise by its numbers.
type entryID struct {
	session            int64
	attachment, number uint64
	secret             string
}

// idOfEntry returns the ID of a queued operation.
func idOfEntry(e *tree.Entry) entryID {
	if e.Session == 0 {
		return entryID{secret: e.Operation.Secret}
	}
	return entryID{session: e.Session, attachment: e.Attachment, number: e.Number}
}

// idOfOutcome returns the ID of the operation with an outcome. It is zero if no queue has that.
func idOfOutcome(o *tree.Outcome) entryID {
	if o.Session == 0 {
		return entryID{secret: o.Secret}
	}
	return entryID{session: o.Session, attachment: o.Attachment, number: o.Number}
}

// queueSearch finds the operations of successive outcomes in a server's queue.
type queueSearch struct {
	queue []tree.Entry
	// next is the position behind the last operation that was found.
	next int
	// positions is an index of a long queue. It is nil until it is needed.
	positions map[entryID]int
}

// find returns the position of the operation with the given outcome, or -1 if that is not in the queue. Usually
// it follows the previous one. But a batch may overtake another, skip operations, or have an earlier order.
func (q *queueSearch) find(o *tree.Outcome) int {
	id := idOfOutcome(o)
	if id == (entryID{}) {
		return -1
	}
	at := q.next
	if at >= len(q.queue) || idOfEntry(&q.queue[at]) != id {
		at = q.findElsewhere(id)
	}
	if at >= 0 {
		q.next = at + 1
	}
	return at
}

// findElsewhere returns the position of an operation in the queue, or -1.
func (q *queueSearch) findElsewhere(id entryID) int {
	if len(q.queue) <= maxPipelinedOperations {
		for at := range q.queue {
			if idOfEntry(&q.queue[at]) == id {
				return at
			}
		}
		return -1
	}
	if q.positions == nil {
		q.positions = make(map[entryID]int, len(q.queue))
		for at := range q.queue {
			q.positions[idOfEntry(&q.queue[at])] = at
		}
	}
	if at, found := q.positions[id]; found {
		return at
	}
	return -1
}

// updateQueue removes the operations that have been applied from s.Queue, also if their batch was presumed
// lost. It arranges for those that were deferred or postponed to be submitted again.
func (s *Server) updateQueue(now time.Duration, outcomes tree.Outcomes) {
	search := queueSearch{queue: s.Queue}
	applied := make([]int, 0, maxPipelinedOperations) // Most such lists stay on the stack.
	var needs map[int64]tree.Work
	var isUnfinished, isExpensive bool
	for i := range outcomes {
		o := &outcomes[i]
		at := search.find(o)
		if at < 0 {
			continue
		}
		if o.Needs > 0 {
			put(&needs, o.Session, o.Needs)
		} else {
			applied = append(applied, at)
		}
		isUnfinished = isUnfinished || o.Needs > 0 || o.Postponed > 0
		isExpensive = isExpensive || o.Work > s.Options.Budget.BaseAllowance()
	}
	if isUnfinished { // The leader has received more than has been applied.
		s.writes().Starvation.OnApplied(sizeOfEntries(s.Queue[:s.submittedCount()]))
	}
	if len(applied) > 0 {
		s.dequeue(now, applied)
	}
	if isUnfinished {
		s.InFlight = nil
		// A session's later operations are likely to be as expensive, and each would cost a round trip to find out.
		for i := range s.Queue {
			e := &s.Queue[i]
			e.Allowance = max(e.Allowance, needs[e.Session])
		}
	}
	isBacklogged := len(applied) > 0 && len(s.Queue) > s.Options.MaxBatchLength
	if s.Options.Budget > 0 && (isUnfinished || isExpensive || isBacklogged) {
		s.schedule(needs)
	}
}

// dequeue removes the operations at the given positions, which have been applied, from s.Queue and from the
// batches in flight. A batch that thereby becomes the oldest gets the deadline of the latest one, unless it is
// already presumed lost.
func (s *Server) dequeue(now time.Duration, positions []int) {
	slices.Sort(positions)
	positions = slices.Compact(positions)
	countBelow := func(end int) int {
		count, _ := slices.BinarySearch(positions, end)
		return count
	}
	start := 0
	for batch, length := range s.InFlight {
		s.InFlight[batch] -= countBelow(start+length) - countBelow(start)
		start += length
	}
	isOldestApplied := len(s.InFlight) > 0 && s.InFlight[0] == 0
	s.InFlight = slices.DeleteFunc(s.InFlight, func(length int) bool { return length == 0 })
	if isOldestApplied && len(s.InFlight) > 0 && now < s.ResubmitAt {
		s.ResubmitAt = s.NextResubmitAt
	}

	bytes := 0
	for _, at := range positions {
		bytes += s.Queue[at].Operation.Size()
	}
	s.writes().Starvation.OnApplied(bytes)
	kept := s.Queue[:positions[0]]
	for i, at := range positions {
		end := len(s.Queue)
		if i+1 < len(positions) {
			end = positions[i+1]
		}
		kept = append(kept, s.Queue[at+1:end]...)
	}
	clear(s.Queue[len(kept):])
	s.Queue = kept
}

// topClass is the class of an operation that may cost the whole budget.
const topClass = 5

// classOf returns 0 for the allowance of an ordinary operation, and one more for each doubling.
func (s *Server) classOf(work tree.Work) int {
	return bits.Len64(uint64(work / max(1, 2*s.Options.Budget.BaseAllowance())))
}

// schedule sorts the operations that are not in flight by the class of the allowance of each and of its session's
// earlier ones. Within a class they keep their order, except that the sessions in deferred go last.
//
// A steady stream of cheap operations must not keep others waiting for ever. So in every other round, one of the
// higher classes goes first, with one operation per session.
func (s *Server) schedule(deferred map[int64]tree.Work) {
	s.dropAbandoned()
	waiting := s.Queue[s.submittedCount():]
	if len(waiting) == 0 {
		return
	}
	s.Round++
	favored := 0
	if s.Round%2 == 0 {
		favored = 1 + int((s.Round/2-1)%topClass)
	}
	type turn struct{ class, rank, position int }
	turns := make([]turn, len(waiting))
	sums := map[int64]tree.Work{}
	for i := range waiting {
		e := &waiting[i]
		earlier := sums[e.Session]
		sum := earlier + s.Options.Budget.Allowance(e)
		if e.Session != 0 {
			sums[e.Session] = sum
		}
		turns[i] = turn{class: s.classOf(sum), rank: i, position: i}
		if earlier == 0 && min(turns[i].class, topClass) == favored {
			turns[i].class = -1
		}
		if deferred[e.Session] > 0 {
			turns[i].rank += len(waiting)
		}
	}
	slices.SortFunc(turns, func(a, b turn) int { return cmp.Or(a.class-b.class, a.rank-b.rank) })
	unsorted := slices.Clone(waiting)
	for i, t := range turns {
		waiting[i] = unsorted[t.position]
	}
}

// limitRequests keeps the requests that wait at this server within Options.RequestBytesMax. It first drops those of
// closed connections, which nobody was promised, and then disconnects the clients that have the most.
func (s *Server) limitRequests(out *protocols.Effects) {
	bytes := map[protocols.NodeID]int{}
	total := 0
	for _, id := range ordered.Keys(s.Connections) {
		for _, w := range s.Connections[id].Pending {
			size := w.Request.(Request).Size()
			bytes[id] += size
			total += size
		}
	}
	abandoned := 0
	for i := range s.Queue {
		if s.isAbandoned(s.Queue[i]) {
			abandoned += s.Queue[i].Operation.Size()
		}
	}
	if total+abandoned <= s.Options.RequestBytesMax {
		return
	}
	clients := ordered.Keys(bytes)
	slices.SortStableFunc(clients, func(a, b protocols.NodeID) int { return bytes[b] - bytes[a] })
	for ; total > s.Options.RequestBytesMax; clients = clients[1:] {
		total -= bytes[clients[0]]
		s.closeConnection(clients[0], ReasonTooManyRequests, out)
	}
	s.dropAbandoned()
}

// presumeBatchesLost has the operations in flight submitted again, which is safe even if they arrive twice. It leaves
// out the abandoned ones: while nothing is committed, clients give up and connect again, each time with a new request.
func (s *Server) presumeBatchesLost() {
	s.InFlight = nil
	if window := &s.writes().Window; window.IsFull() { // The next copy is sent even so.
		window.DropOldest()
	}
	s.dropAbandoned()
}

// dropAbandoned removes the operations of closed connections that are not in flight, as ZooKeeper drops stale
// requests. It keeps the end of a session if that can be executed.
func (s *Server) dropAbandoned() {
	submitted := s.submittedCount()
	waiting := slices.DeleteFunc(s.Queue[submitted:], func(e tree.Entry) bool {
		isLast := e.Operation.Op == tree.CloseSession && e.Number == s.tree().Sessions[e.Session].Number+1
		return !isLast && s.isAbandoned(e)
	})
	s.Queue = s.Queue[:submitted+len(waiting)]
}

// isAbandoned reports whether the connection of a queued operation is closed.
func (s *Server) isAbandoned(e tree.Entry) bool {
	if e.Session == 0 {
		_, isOpen := s.ConnectionBySecret[e.Operation.Secret]
		return !isOpen && e.Operation.Op != tree.RetirePassword
	}
	client, isOpen := s.ConnectionBySession[e.Session]
	return !isOpen || s.Connections[client].Attachment != e.Attachment
}
