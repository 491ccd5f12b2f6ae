package resource

import (
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Waiter is a request that waits for locks.
type Waiter struct {
	// Request is the request.
	Request
	// Since is the clock reading at which it began to wait. Store.Wake sets it.
	Since time.Duration
	// IsExpired is true if it has waited for too long, and is to be refused.
	IsExpired bool
}

// KeySet maps the keys of some commands to whether any of the commands writes them.
type KeySet map[string]bool

// someKey is written in a KeySet if any key is.
const someKey = "\x00some"

// Add adds the keys of the commands.
func (k KeySet) Add(commands []kv.Command) {
	for _, c := range commands {
		k[c.Key] = k[c.Key] || isWrite(c)
	}
	if !isReadOnly(commands) {
		k[someKey] = true
	}
}

// Conflicts reports whether one of the commands needs a key of the set, and either side writes it.
func (k KeySet) Conflicts(commands []kv.Command) bool {
	if IsMark(commands) {
		return k[someKey]
	}
	areAllWritten, areAllRead := k[allKeys]
	if areAllWritten || LocksAllKeys(commands) {
		return len(k) > 0
	}
	return slices.ContainsFunc(commands, func(c kv.Command) bool {
		isWritten, isUsed := k[c.Key]
		return isWritten || (isUsed || areAllRead) && isWrite(c)
	})
}

// keysOf returns the keys that the commands only read (shared) and the keys that they may write
// (exclusive), without duplicates.
func keysOf(commands []kv.Command) (shared, exclusive []string) {
	for _, c := range commands {
		if isWrite(c) && !slices.Contains(exclusive, c.Key) {
			exclusive = append(exclusive, c.Key)
		}
	}
	for _, c := range commands {
		if !isWrite(c) && !slices.Contains(exclusive, c.Key) && !slices.Contains(shared, c.Key) {
			shared = append(shared, c.Key)
		}
	}
	return shared, exclusive
}

// holdersAgainst returns the transactions whose locks conflict with r.
func (s *Store) holdersAgainst(r *Request) (holders []ID) {
	if IsMark(r.Commands) {
		return s.writers()
	} else if r.Restore != nil {
		return slices.Sorted(maps.Keys(s.Branches))
	}
	if lock := s.Locks[allKeys]; lock.Exclusive != 0 {
		return []ID{lock.Exclusive}
	} else if !r.IsReadOnly() {
		holders = append(holders, lock.Shared...)
	}
	for _, c := range r.Commands {
		lock := s.Locks[c.Key]
		if lock.Exclusive != 0 {
			holders = append(holders, lock.Exclusive)
		} else if isWrite(c) {
			holders = append(holders, lock.Shared...)
		}
	}
	return holders
}

// findConflicts checks whether r can take its locks. blocked is true if it conflicts with a holder, or with a waiter
// that came before it. mayWait is true if it can wait for them without a deadlock. blocker is a holder that has
// prepared, or 0.
func (s *Store) findConflicts(r *Request) (mayWait, blocked bool, blocker ID) {
	holders := s.holdersAgainst(r)
	isRetry := false
	for _, holder := range holders {
		b := s.Branches[holder]
		isRetry = isRetry || b.executes(r)
		if b.Prepared {
			blocker = holder
		}
	}
	blocked = len(holders) > 0
	mayWait = s.mayWaitForHolders(r, holders)
	earlier := s.Waiting
	if at := s.waiterIndex(r.Transaction); at >= 0 {
		earlier = s.Waiting[:at]
		mayWait = mayWait && (!s.Waiting[at].IsExpired || isRetry)
	}
	if len(earlier) == 0 || blocked && r.hasOneParticipant() {
		return mayWait, blocked, blocker
	}
	own := KeySet{}
	own.Add(r.Commands)
	needed := maps.Clone(own)
	for i := len(earlier) - 1; i >= 0; i-- {
		w := &earlier[i].Request
		if !needed.Conflicts(w.Commands) || s.isAnyStalled(s.holdersAgainst(w)) {
			continue
		}
		blocked = true
		if w.hasOneParticipant() { // It may wait for a transaction of any age, and r would wait for that too.
			needed.Add(w.Commands)
			mayWait = mayWait && s.mayWaitForHolders(r, s.holdersAgainst(w))
		} else {
			mayWait = mayWait && s.mayWaitFor(r, w, own.Conflicts(w.Commands))
		}
	}
	return mayWait, blocked, blocker
}

// executes reports whether b is another attempt of the client's request r. Then r must wait for its outcome: a refusal
// would replace that in the client's session.
func (b *Branch) executes(r *Request) bool {
	return r.Client != 0 && b.Client == r.Client && b.RequestNumber == r.RequestNumber
}

// mayWaitForHolders reports whether r may wait for all the holders. One with a single participant waits for nobody.
func (s *Store) mayWaitForHolders(r *Request, holders []ID) bool {
	conflicting := s.holdersAgainst(r)
	return !slices.ContainsFunc(holders, func(id ID) bool {
		b := s.Branches[id]
		holder := Request{Transaction: id, StartTime: b.StartTime, Client: b.Client, Priority: b.Priority}
		if b.executes(r) { // Two attempts may meet at two participants in opposite orders, so only the later waits.
			return !r.hasOneParticipant() && r.StartTime < b.StartTime
		}
		return len(b.Participants) > 1 && !s.mayWaitFor(r, &holder, slices.Contains(conflicting, id))
	})
}

// mayWaitFor reports whether r may wait for a transaction with several participants. It may if it holds no locks
// elsewhere or is older (wait-die). It may also wait for its predecessor, which is normally decided already:
// a client has one request at a time, and a coordinator never has two undecided transactions that conflict.
// conflicts is false if they do not, and r is only queued behind a request that waits for other.
// Waiting for a stalled transaction would only block the keys that r has locked elsewhere.
func (s *Store) mayWaitFor(r, other *Request, conflicts bool) bool {
	if r.hasOneParticipant() {
		return true
	}
	isPredecessor := other.Client == r.Client || conflicts && other.Transaction.Coordinator() == r.Transaction.Coordinator()
	return (r.isOlder(other) || isPredecessor) && !slices.Contains(s.Stalled, other.Transaction)
}

// MarkStalled records that a transaction has held its locks for longer than a timeout. Those who wait for it may be
// overtaken from now on, or they would block the other keys that they need for as long as it is in doubt.
func (s *Store) MarkStalled(id ID) {
	at, isMarked := slices.BinarySearch(s.Stalled, id)
	if _, executed := s.Branches[id]; executed && !isMarked {
		s.Stalled = slices.Insert(s.Stalled, at, id)
	}
	s.ShouldWake = true
}

// isAnyStalled reports whether MarkStalled was called for one of the transactions.
func (s *Store) isAnyStalled(ids []ID) bool {
	return slices.ContainsFunc(ids, func(id ID) bool { return slices.Contains(s.Stalled, id) })
}

// Wake returns the waiting requests that the caller must execute again, in order of arrival. These are the ones
// whose turn has come, and the ones to refuse: those that have waited for longer than timeout, and still have
// queueMax others ahead of them on one key. A longer queue would serve only clients that have given up.
// Those who wait for stalled transactions form one queue whatever their keys, and it is cut short at once. It may not move for
// hours, and each waiter is one of the few requests that its coordinator takes at a time.
func (s *Store) Wake(now, timeout time.Duration, queueMax int) (woken []Request) {
	shouldWake := s.ShouldWake && len(s.Waiting) > 0
	s.ShouldWake = false
	if !shouldWake {
		return nil
	}
	reserved := KeySet{}
	lengths := map[string]int{}
	behindStalled := 0
	isFull := func(c kv.Command) bool { return lengths[c.Key] >= queueMax }
	for i := range s.Waiting {
		w := &s.Waiting[i]
		if w.Since == 0 {
			w.Since = now
		}
		holders := s.holdersAgainst(&w.Request)
		// A refusal is logged. If the queue moves, it shares the fsync of the next holder, and does not delay that.
		isLate := now-w.Since > timeout && len(woken) > 0 || now-w.Since > 2*timeout
		w.IsExpired = isLate && slices.ContainsFunc(w.Commands, isFull)
		isStalled := s.isAnyStalled(holders)
		if isStalled {
			behindStalled++
			w.IsExpired = w.IsExpired || behindStalled > queueMax
		}
		if w.IsExpired || len(holders) == 0 && !reserved.Conflicts(w.Commands) {
			woken = append(woken, w.Request)
		}
		if !isStalled {
			reserved.Add(w.Commands)
		}
		for _, key := range slices.Concat(keysOf(w.Commands)) {
			lengths[key]++
		}
	}
	return woken
}

// lock enters the locks of b, this node's part of a transaction, in the lock table. The caller has
// checked that they do not conflict.
func (s *Store) lock(b *Branch) {
	for _, key := range b.Exclusive {
		protocols.Assert(s.Locks[key].Exclusive == 0 && len(s.Locks[key].Shared) == 0, "a write lock excludes all others")
		s.Locks[key] = Lock{Exclusive: b.Transaction}
	}
	for _, key := range b.Shared {
		protocols.Assert(s.Locks[key].Exclusive == 0, "a read lock excludes write locks")
		holders := slices.Clone(s.Locks[key].Shared)
		at, _ := slices.BinarySearch(holders, b.Transaction)
		s.Locks[key] = Lock{Shared: slices.Insert(holders, at, b.Transaction)}
	}
}

// unlock removes the locks of b, this node's part of a transaction, from the lock table.
func (s *Store) unlock(b *Branch) {
	for _, key := range b.Exclusive {
		delete(s.Locks, key)
	}
	for _, key := range b.Shared {
		holders := slices.DeleteFunc(slices.Clone(s.Locks[key].Shared), func(id ID) bool { return id == b.Transaction })
		if len(holders) == 0 {
			delete(s.Locks, key)
		} else {
			s.Locks[key] = Lock{Shared: holders}
		}
	}
}

// waiterIndex returns the index of the transaction's request in s.Waiting, or -1.
func (s *Store) waiterIndex(id ID) int {
	for i := range s.Waiting {
		if s.Waiting[i].Transaction == id {
			return i
		}
	}
	return -1
}

// IsWaiting reports whether the transaction's request is waiting for locks.
func (s *Store) IsWaiting(id ID) bool { return s.waiterIndex(id) >= 0 }

// CancelWait removes the transaction's request from the queue of requests that wait for locks.
func (s *Store) CancelWait(id ID) {
	if at := s.waiterIndex(id); at >= 0 {
		s.Waiting = slices.Delete(s.Waiting, at, at+1)
		s.ShouldWake = true
	}
}
