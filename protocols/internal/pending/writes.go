// Package pending holds the requests of clients that wait at a node of a replicated log. The papers leave that
// job out, and Zab, Raft, Paxos and primary-backup do it with these types. A node holds them as fields, and calls them.
package pending

import (
	"iter"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
)

// A write must take effect once, however often and to whichever nodes its client sends it. Any node accepts it,
// passes it to the leader, and replies after applying it. The sessions of package kv filter out duplicates.
//
// A refusal promises that this copy of the write has no effect, though an earlier one may. So a node refuses only writes that it
// has not passed on, and sends no reply for one whose outcome it does not know.

// abandonmentTimeouts is the number of failure timeouts after which a client has long given up.
const abandonmentTimeouts = 8

// Write is a client's command that waits to be committed and applied.
type Write struct {
	// Requested is the request. The client 0 has no session.
	protocols.Requested
	// IsSent is true once the write has been proposed or forwarded. From then on it may take effect.
	IsSent bool
	// AwaitsDisks is true once a quorum has received the write.
	AwaitsDisks bool
	// Age is the time since the client last sent the write.
	Age time.Duration
	// SinceSent is the time since this node last sent it.
	SinceSent time.Duration
}

// IsChange reports whether w changes the members.
func (w *Write) IsChange() bool {
	_, isChange := w.Command.(protocols.Reconfigure)
	return isChange
}

// isThrottled reports whether w must wait for room in the window. An operator's change of members need not. Nor need
// a write without a client: it comes from the program around the node, which limits its own.
func (w *Write) isThrottled() bool { return w.Client != 0 && !w.IsChange() }

func (w *Write) id() uint64 { return flow.WriteID(w.Client, w.Request) }

func (w *Write) size() int { return flow.EntryOverhead + kv.SizeOf(w.Command) }

// Writes holds the writes that wait at one node. A client with a session has at most one.
type Writes struct {
	// Timeout is the time after which nodes suspect a silent peer.
	Timeout time.Duration
	// WaitMax is how long a write may wait for a leader that takes it.
	WaitMax time.Duration
	// Nodes is the number of nodes that share the leader's links.
	Nodes int

	// Backlog lists the writes that wait for a leader or for room in Window. Those that need no room come first.
	Backlog []Write
	// Sent lists the writes that the current leader has been sent, oldest first.
	Sent []Write
	// Window holds those of them that may still be in a link. It does not hold writes that wait for disks.
	Window flow.Window
	// Overload says how long a write may wait for room.
	Overload flow.Overload
	// Starvation notices when large writes never reach the leader.
	Starvation grayfailure.Starvation
	// BytesSeen is the next result of TakeBytesSeen.
	BytesSeen bool
}

// Submitter is a node that holds Writes. A service on top of it, such as a ZooKeeper server, may forward writes
// itself. It adds those to Window as client 0, sizes them by Window, and tells Starvation about them.
type Submitter interface {
	// PendingWrites returns the node's Writes.
	PendingWrites() *Writes
}

// Len returns the number of writes that wait.
func (q *Writes) Len() int { return len(q.Backlog) + len(q.Sent) }

// Add takes a client's write, unless its session can answer it. It replaces an earlier write of that client.
// If e repeats a write that has been sent, and another copy may be sent, Add returns that write.
func (q *Writes) Add(e protocols.Requested, sessions *kv.Sessions, out *protocols.Effects) (repeated *Write) {
	w := Write{Requested: e}
	list, at := q.find(func(w *Write) bool { return w.Client == e.Client && e.Client != 0 })
	if at >= 0 && (*list)[at].Request > e.Request {
		return nil
	}
	if at >= 0 && (*list)[at].Request == e.Request {
		return q.repeat(list, at, sessions, out)
	}
	if at >= 0 {
		remove(list, at)
	}
	if !w.AnswerFromSession(sessions, out) {
		q.enqueue(w)
	}
	return nil
}

// repeat is Add for a write that is in the given list already.
func (q *Writes) repeat(list *[]Write, at int, sessions *kv.Sessions, out *protocols.Effects) *Write {
	w := &(*list)[at]
	if w.AnswerFromSession(sessions, out) { // A snapshot has included it.
		remove(list, at)
		return nil
	}
	w.Age = 0
	w.AwaitsDisks = false
	if list != &q.Sent || !q.mayResend(w) {
		return nil
	}
	w.SinceSent = 0
	return w
}

func (q *Writes) enqueue(w Write) {
	at := len(q.Backlog)
	for at > 0 && !w.isThrottled() && q.Backlog[at-1].isThrottled() {
		at--
	}
	q.Backlog = slices.Insert(q.Backlog, at, w)
}

// find returns the list that has the first matching write, and its index there, or -1.
func (q *Writes) find(matches func(*Write) bool) (list *[]Write, at int) {
	for _, list := range [...]*[]Write{&q.Sent, &q.Backlog} {
		for at := range *list {
			if matches(&(*list)[at]) {
				return list, at
			}
		}
	}
	return nil, -1
}

func remove(list *[]Write, at int) {
	if at == 0 {
		*list = queue.DropFirst(*list)
	} else {
		*list = slices.Delete(*list, at, at+1)
	}
}

// DeleteFunc forgets the writes for which isDone returns true.
func (q *Writes) DeleteFunc(isDone func(Write) bool) {
	q.Sent = slices.DeleteFunc(q.Sent, isDone)
	q.Backlog = slices.DeleteFunc(q.Backlog, isDone)
}

// AnswerFromSession reports whether the client's session shows that w must not be executed any more. If so, it
// answers the client, unless that has moved on to a later request or the outcome is unknown.
func (w *Write) AnswerFromSession(sessions *kv.Sessions, out *protocols.Effects) bool {
	result, answered, superseded := sessions.CachedResult(w.Client, w.Request)
	if answered {
		out.Reply(w.Client, w.Request, result)
	} else if superseded && !w.IsSent && sessions.SessionEnded(w.Client, w.Request) {
		out.Refuse(w.Client, w.Request, protocols.SessionExpired)
	}
	return answered || superseded
}

// Outcome says what has become of a write that a node was asked to pass on.
type Outcome uint8

// These are the outcomes.
const (
	// Sent means that the write has been proposed or forwarded.
	Sent Outcome = iota
	// Postponed means that the leader cannot take it yet.
	Postponed
	// Answered means that its client has been answered.
	Answered
)

// Submit calls send for the writes of the backlog, as far as the window has room. send must not change q.
func (q *Writes) Submit(now time.Duration, send func(Write) Outcome) {
	for at := 0; at < len(q.Backlog); {
		w := q.Backlog[at]
		if w.isThrottled() && !q.Window.MakeRoom(now, q.Timeout) {
			return
		}
		switch send(w) {
		case Postponed:
			at++
			continue
		case Sent:
			w.IsSent = true
			w.SinceSent = 0
			q.Sent = append(q.Sent, w)
			q.Window.Add(now, w.id(), flow.WriteCost(w.Client, w.size(), q.Nodes))
		}
		remove(&q.Backlog, at)
	}
	if !q.Window.IsFull() {
		q.Overload = flow.Overload{}
	}
}

// Remove records that a write of any node has been applied or refused. It returns the write if that has waited here.
func (q *Writes) Remove(now time.Duration, client protocols.ClientID, request uint64) (w Write, hasWaited bool) {
	q.Window.Ack(now, flow.WriteID(client, request), q.Timeout)
	return q.Take(client, request)
}

// Take is Remove for a node that acknowledges the write to Window itself.
func (q *Writes) Take(client protocols.ClientID, request uint64) (w Write, hasWaited bool) {
	list, at := q.find(func(w *Write) bool { return w.Request == request && w.Client == client })
	if at < 0 {
		return Write{}, false
	}
	w = (*list)[at]
	remove(list, at)
	q.Starvation.OnApplied(w.size())
	return w, true
}

// Answer replies to the client of w, which has just been applied. isFresh is false if it was applied before.
func (w *Write) Answer(result protocols.Result, isFresh bool, sessions *kv.Sessions, out *protocols.Effects) {
	if isFresh {
		out.Reply(w.Client, w.Request, result)
	} else {
		w.AnswerFromSession(sessions, out)
	}
}

// Restart returns the sent writes to the backlog, because there is a new leader. It forgets those that must not be repeated.
func (q *Writes) Restart() {
	q.Window.Clear()
	writes := slices.Concat(q.Sent, q.Backlog)
	q.Sent, q.Backlog = nil, nil
	for _, w := range writes {
		if w.AwaitsDisks = false; q.isRepeatable(&w) {
			q.enqueue(w)
		}
	}
}

// isRepeatable reports whether w may be sent once more. Without a session, every copy would be executed. A late copy of
// a change of members, whose client may have given up, would undo the next change.
func (q *Writes) isRepeatable(w *Write) bool {
	return !w.IsSent || w.Client != 0 && (!w.IsChange() || w.Age <= q.WaitMax)
}

// mayResend reports whether w may be sent once more, and its last copy must have left the links.
func (q *Writes) mayResend(w *Write) bool {
	return q.isRepeatable(w) && !w.AwaitsDisks && q.Window.IsOverdue(w.SinceSent, w.size(), q.Timeout)
}

// Abandon forgets all writes, and refuses those that were never sent.
func (q *Writes) Abandon(out *protocols.Effects) {
	for _, w := range q.Backlog {
		if !w.IsSent {
			out.Refuse(w.Client, w.Request, protocols.NoQuorum)
		}
	}
	q.Backlog, q.Sent = nil, nil
	q.Window = flow.Window{}
	q.Overload = flow.Overload{}
}

// Tick gives up the writes that have been in the backlog for too long. A node calls it once in each interval.
func (q *Writes) Tick(now, interval time.Duration, hasLeader bool, out *protocols.Effects) {
	q.Overload.Update(now, q.Window.IsFull(), q.Timeout)
	for i := range q.Backlog {
		q.Backlog[i].Age += interval
	}
	q.Backlog = slices.DeleteFunc(q.Backlog, func(w Write) bool {
		waitsForRoom := w.isThrottled() && q.Overload.HasBacklog()
		if w.IsSent {
			return !q.isRepeatable(&w) || w.Age > abandonmentTimeouts*q.Timeout
		}
		isOverdue := waitsForRoom && q.Overload.MustRefuse(now, w.Age, q.Timeout) || !waitsForRoom && w.Age > q.WaitMax
		if isOverdue {
			out.Refuse(w.Client, w.Request, q.refusal(now, &w, hasLeader))
		}
		return isOverdue
	})
}

// refusal returns why w has not been passed on.
func (q *Writes) refusal(now time.Duration, w *Write, hasLeader bool) string {
	switch {
	case !hasLeader:
		return protocols.NoQuorum
	case w.IsChange():
		return protocols.NotCaughtUp
	}
	return q.Window.Refusal(now, q.Timeout)
}

// Overdue yields the sent writes that should be sent again, at growing intervals, and forgets the abandoned ones.
// A node whose links lose messages calls it once in each interval, unless it leads.
func (q *Writes) Overdue(interval time.Duration) iter.Seq[Write] {
	return func(yield func(Write) bool) {
		q.Sent = slices.DeleteFunc(q.Sent, func(w Write) bool { return w.Age >= abandonmentTimeouts*q.Timeout })
		for i := range q.Sent {
			w := &q.Sent[i]
			w.Age += interval
			w.SinceSent += interval
			if w.SinceSent > interval && w.SinceSent >= w.Age/2 && q.mayResend(w) {
				if q.Window.IsBusy() { // The link may have become thinner. The next copy waits twice as long, as in TCP.
					q.Window.RoundTrip = max(q.Window.RoundTrip, w.SinceSent)
				}
				w.SinceSent = 0
				if !yield(*w) {
					return
				}
			}
		}
	}
}

// WatchLargeWrites tells Starvation about the largest write that has yet to reach the leader. A follower calls it at each tick.
func (q *Writes) WatchLargeWrites(leader protocols.NodeID) {
	largest := 0
	for i := range q.Sent {
		if w := &q.Sent[i]; !w.AwaitsDisks {
			largest = max(largest, kv.SizeOf(w.Command))
		}
	}
	q.Starvation.OnTick(leader, largest)
}

// LargeWriteBytes is the size from which a needless copy of a write delays the others more than a lost one does.
const LargeWriteBytes = 16 << 10

// OnBytes records that a long message is crossing a link that this node's writes need. A large write may be that message, or
// wait behind it, so it is not taken for lost yet. Nor is the wait for any write a sign of an outage.
func (q *Writes) OnBytes(now time.Duration) {
	q.BytesSeen = true
	q.Window.RestartWait(now)
	q.Starvation.Ticks = 0
	for i := range q.Sent {
		if w := &q.Sent[i]; w.size() >= LargeWriteBytes {
			w.Age, w.SinceSent = 0, 0
		}
	}
}

// TakeBytesSeen reports whether OnBytes has been called since the last time. It is for a service that repeats its own writes.
func (q *Writes) TakeBytesSeen() (seen bool) {
	seen, q.BytesSeen = q.BytesSeen, false
	return seen
}
