package recipes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// A lock lets one application at a time do something, and leader election is a lock that its holder
// keeps. There are three implementations: a key in any replicated service that the holder renews
// (Lease), ephemeral znodes in the coordination service (ZnodeLock), and a variable in one process,
// which excludes no other process (Mutex).
//
// None of them can stop a holder that pauses for longer than its lock lasts: when it resumes,
// another holder is already at work. Only the protected Resource can reject it, using a fencing
// token that increases with each grant (Kleppmann, "How to do distributed locking", 2016).

// Lock is one client's handle to a distributed lock.
type Lock interface {
	// Step lets the lock handle an event, such as a message or a timer. The node that owns the Lock
	// must call it for every event that it gets.
	Step(now time.Duration, event protocols.Event, out *protocols.Effects)
	// SetWanted starts acquiring the lock if wanted is true, and releases it otherwise.
	SetWanted(wanted bool, now time.Duration, out *protocols.Effects)
	// Status reports whether the client believes that it holds the lock. It also returns the
	// fencing token, which is 0 if this kind of lock has no tokens.
	Status() (token uint64, held bool)
}

// LockClient is a simulated user of a distributed lock. It repeatedly acquires the lock, writes to
// the nodes that the lock protects (resources), releases the lock and waits.
type LockClient struct {
	// Lock is the lock that the client acquires.
	Lock Lock
	// Resources are the nodes that the client writes to while it holds the lock.
	Resources []protocols.NodeID
	// HoldTime is how long the client keeps the lock. If it is 0, the client never releases it.
	HoldTime time.Duration
	// RestTime is how long the client waits before it acquires the lock again.
	RestTime time.Duration
	// Tick is the interval between writes to the resources.
	Tick time.Duration

	// HasLock is true if the client believes that it holds the lock.
	HasLock bool
	// Token is the fencing token that the client sends with its writes.
	Token uint64
}

var (
	// timerWork fires when a LockClient must write to its resources.
	timerWork = protocols.Timer{Name: "work"}
	// timerHold fires when a LockClient's HoldTime or RestTime has passed.
	timerHold = protocols.Timer{Name: "hold"}
)

// lockName is the name of the one distributed lock for which the simulated clients compete. They
// use it when they report an acquisition or release to the checkers.
const lockName = "lock"

// Step handles one event. The client acquires a distributed lock and, while it holds the lock,
// periodically writes to the nodes that the lock protects. It releases the lock after a while, and
// waits before it acquires it again.
func (c *LockClient) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	c.Lock.Step(now, event, out)
	switch e := event.(type) {
	case protocols.Recovered:
		c.Lock.SetWanted(true, now, out)
	case protocols.TimerFired:
		switch e.Timer {
		case timerWork:
			c.writeResources(out)
		case timerHold:
			c.Lock.SetWanted(!c.HasLock || c.HoldTime == 0, now, out)
		}
	}
	token, holds := c.Lock.Status()
	if holds == c.HasLock && token == c.Token {
		return
	}
	if c.HasLock {
		out.Note(protocols.Note{Kind: protocols.LockReleased, Text: lockName})
		out.CancelTimer(timerWork)
		out.SetTimer(timerHold, c.RestTime, c.RestTime)
	}
	c.HasLock = holds
	c.Token = token
	if holds {
		out.Note(protocols.Note{Kind: protocols.LockAcquired, Text: lockName, Term: token})
		if c.HoldTime != 0 {
			out.SetTimer(timerHold, c.HoldTime, c.HoldTime)
		}
		if len(c.Resources) > 0 {
			out.SetTimer(timerWork, c.Tick, c.Tick)
		}
	}
}

// writeResources sends a write with the client's fencing token to every node that the lock
// protects. It does not check first that the client still holds the lock, because the client could
// pause and lose the lock right after such a check.
func (c *LockClient) writeResources(out *protocols.Effects) {
	for _, id := range c.Resources {
		out.Send(id, Write{Token: c.Token})
	}
	out.SetTimer(timerWork, c.Tick, c.Tick)
}

// Lease is a distributed lock that is stored in one key of a replicated key-value store. The value
// holds the owner, its fencing token, and a heartbeat counter that the owner increments. A client
// that has seen the value unchanged for the time TTL takes the lock over. An owner that cannot
// renew the lease gives it up before that happens. Kubernetes' leader election (client-go) works
// like this; locks in Redis and in databases take fewer precautions.
type Lease struct {
	// Client sends this node's commands to the key-value store.
	Client ServiceClient
	// TTL is how long the lease lasts without a heartbeat. If it is 0, the lease never expires.
	TTL time.Duration
	// Tick is the interval between polls or heartbeats.
	Tick time.Duration
	// NoRenewal is true if the owner sends no heartbeats.
	NoRenewal bool
	// SkipOwnerCheck is true if the lease is released without checking who owns it by then.
	SkipOwnerCheck bool

	// Wanted is true while the code that uses this Lease wants to acquire or keep the lock.
	Wanted bool
	// HasValue is true once the key has been read.
	HasValue bool
	// Stale is true if Value has not changed for TTL.
	Stale bool
	// Value is the last value of the key that the client has seen.
	Value string
	// Token is the fencing token, or 0 if the client does not own the lease.
	Token uint64
	// Heartbeat counts the renewals that the client has sent.
	Heartbeat uint64
	// RequestExpired is true if the write that acquires or renews the lease was sent more than two
	// thirds of TTL ago. A success then comes too late to be safe, and does not grant the lease.
	RequestExpired bool
	// ExpiryKey is the key, 0 or 1, of the timerLeaseExpiry that ends the lease. A write in flight has
	// the timer with the other key, because a renewal extends the lease only once it has succeeded.
	ExpiryKey uint64
}

var (
	// timerPoll fires when a node that uses a lease or runs a scheduled job must read or renew its
	// key in the replicated store.
	timerPoll = protocols.Timer{Name: "poll"}
	// timerStale fires when a lease, or the stored state of a job's shard, has not changed for its
	// TTL, so that another node may take it over.
	timerStale = protocols.Timer{Name: "stale"}
	// timerLeaseExpiry fires when the owner of a lock or job must assume that it has lost it. The
	// timer starts when the owner sends a renewal, so it fires before timerStale does at other
	// nodes.
	timerLeaseExpiry = protocols.Timer{Name: "lease expiry"}
)

// leaseKey is the key under which the lease-based lock is kept in the replicated store.
const leaseKey = "lock"

// Step handles one event at a node that competes for a lease kept in a replicated key-value store.
// At every tick it reads the lease or, as the holder, renews it. It also processes the store's
// responses, and gives the lease up if a renewal is not confirmed in time.
func (l *Lease) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if result, ready := l.Client.Step(now, event, out); ready {
		if result != nil {
			l.onResult(result.(kv.Result), out)
		} else {
			l.poll(out)
		}
		out.SetTimer(timerPoll, l.Tick, l.Tick)
	}
	if fired, ok := event.(protocols.TimerFired); ok {
		switch fired.Timer.Name {
		case timerPoll.Name:
			l.poll(out)
		case timerStale.Name:
			l.Stale = true
		case timerLeaseExpiry.Name:
			l.Token = 0
			l.RequestExpired = l.RequestExpired || fired.Timer.Key != l.ExpiryKey
		}
	}
}

// SetWanted makes this client start acquiring the lease-based lock if the argument `wanted` is
// true, and release the lock otherwise.
func (l *Lease) SetWanted(wanted bool, _ time.Duration, out *protocols.Effects) {
	l.Wanted = wanted
	l.poll(out)
}

// Status returns the fencing token, and reports whether this client believes that it holds the
// lease.
func (l *Lease) Status() (token uint64, held bool) { return l.Token, l.Token != 0 && l.Wanted }

// poll sends this lock client's next request to the store that holds the lease, unless a request is
// in flight. Depending on the client's state, the request renews, releases, reads or acquires the
// lease.
func (l *Lease) poll(out *protocols.Effects) {
	if !l.Client.IsIdle() || !l.Wanted && l.Token == 0 {
		return
	}
	owner, token := parseLease(l.Value)
	command := kv.Command{Op: kv.CAS, Key: leaseKey, Expect: l.Value, Absent: l.Value == ""}
	switch {
	case l.Token != 0 && l.Wanted && l.NoRenewal:
		return
	case l.Token != 0 && l.Wanted:
		l.Heartbeat++
		command.Value = leaseValue(l.Client.Self, l.Token, l.Heartbeat)
	case l.Token != 0:
		command.Value = leaseValue(0, l.Token, 0)
		if l.SkipOwnerCheck {
			command = kv.Command{Op: kv.Put, Key: leaseKey, Value: command.Value}
		}
		l.Token = 0 // Another client may own the lease before the reply arrives.
	case !l.HasValue || owner != 0 && !l.Stale:
		command = kv.Command{Op: kv.Get, Key: leaseKey}
	default:
		command.Value = leaseValue(l.Client.Self, token+1, 0)
	}
	l.RequestExpired = false
	if command.Op != kv.Get && l.TTL != 0 && !l.NoRenewal {
		out.SetTimer(protocols.Timer{Name: timerLeaseExpiry.Name, Key: 1 - l.ExpiryKey}, l.TTL*2/3, l.TTL*2/3)
	}
	l.Client.Submit(command, out)
}

// onResult handles the replicated key-value store's response to a read or a write of the key that
// holds the lease. It updates whether this client owns the lease, and restarts the expiry timer if
// the key's value has changed.
func (l *Lease) onResult(r kv.Result, out *protocols.Effects) {
	value := r.Value
	asked := l.Client.Command.(kv.Command)
	wrote := r.Swapped || asked.Op == kv.Put
	if wrote {
		value = asked.Value
	}
	if value != l.Value && l.TTL != 0 {
		l.Stale = false
		out.SetTimer(timerStale, l.TTL, l.TTL)
	}
	l.HasValue = true
	l.Value = value
	owner, token := parseLease(value)
	switch {
	case owner != l.Client.Self || l.Token != 0 && token != l.Token:
		l.Token = 0
	case wrote && !l.RequestExpired:
		out.CancelTimer(protocols.Timer{Name: timerLeaseExpiry.Name, Key: l.ExpiryKey})
		l.Token = token
		l.ExpiryKey = 1 - l.ExpiryKey
	}
}

// leaseValue returns the text that is stored under a lease's key. It consists of the owner's ID,
// its fencing token and its count of heartbeats.
func leaseValue(owner protocols.NodeID, token, heartbeats uint64) string {
	return fmt.Sprint(uint64(owner), " ", token, " ", heartbeats)
}

// parseLease returns the owner and the latest fencing token from the text that is stored under a
// lease's key. The owner is 0 if the lease is free.
func parseLease(value string) (owner protocols.NodeID, token uint64) {
	_, _ = fmt.Sscan(value, &owner, &token)
	return owner, token
}

// Mutex is a Lock in the memory of one process. It does not exclude other processes.
type Mutex struct {
	// Locked is true while the process holds the lock. A request for the lock always succeeds at
	// once.
	Locked bool
}

// Step does nothing, because a lock in local memory needs no messages or timers.
func (m *Mutex) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// SetWanted acquires the in-memory lock at once if wanted is true, and releases it otherwise.
func (m *Mutex) SetWanted(wanted bool, _ time.Duration, _ *protocols.Effects) { m.Locked = wanted }

// Status reports whether the in-memory lock is held. It has no fencing token, so the token is 0.
func (m *Mutex) Status() (token uint64, held bool) { return 0, m.Locked }

// ZnodeLock is ZooKeeper's recipe for a distributed lock. It names its znodes as Apache Curator
// does, so it can share a lock with Curator's clients. Each client creates an ephemeral sequential
// znode below Path, and the oldest znode owns the lock. Each client watches the znode before its
// own, so a release wakes only one client. A holder that loses its connection keeps the lock until
// it has heard from no server for two thirds of the session timeout, because its session cannot
// expire earlier.
type ZnodeLock struct {
	// Session is the client's session with the coordination service.
	Session zookeeper.Session
	// Path is the parent of the clients' znodes.
	Path string
	// Kind is part of the znodes' names: "lock" for Curator's InterProcessMutex, and "latch" for
	// its LeaderLatch.
	Kind string

	// Wanted is true while the code that uses this ZnodeLock wants to acquire or keep the lock.
	Wanted bool
	// HasLock is true if the client believes that it holds the lock.
	HasLock bool
	// Token is the fencing token: the zxid that created the client's znode. Sequence numbers would
	// not do, because they restart when Curator deletes the empty Path.
	Token uint64
	// OwnPath is the path of the client's znode, or "" if it knows of none.
	OwnPath string
	// WatchedPath is the znode that the client watches: its predecessor, or its own if it is first.
	WatchedPath string
	// Xid identifies the request in flight, and is 0 if there is none.
	Xid int32
}

// Step handles one event at the ZooKeeper client that uses this lock, such as a response, a watch
// event, or the loss of the connection or session. It updates whether the lock is held, and sends
// the next request to acquire or release it.
func (l *ZnodeLock) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	safeUntil := l.Session.LastHeard + time.Duration(l.Session.Timeout)*time.Millisecond*2/3
	events, _ := l.Session.Step(now, event, out)
	for _, what := range events {
		switch t := what.(type) {
		case zookeeper.Response:
			if t.Xid == l.Xid {
				l.Xid = 0
				l.onResponse(now, &t.Result, out)
			}
		case zookeeper.WatchEvent:
			if t.Change.Path == l.WatchedPath {
				l.WatchedPath = ""
			}
		case zookeeper.ConnectionLoss:
			l.Xid = 0
			l.WatchedPath = ""
			l.HasLock = l.HasLock && now < safeUntil
			out.SetTimer(timerLeaseExpiry, max(safeUntil-now, 0), max(safeUntil-now, 0))
		case zookeeper.SessionExpiry:
			l.Xid = 0
			l.OwnPath = ""
			l.WatchedPath = ""
			l.HasLock = false
		}
	}
	if fired, ok := event.(protocols.TimerFired); ok && fired.Timer == timerLeaseExpiry {
		l.HasLock = false
	}
	l.advance(now, out)
}

// SetWanted starts acquiring the lock if wanted is true, and otherwise releases it by deleting the
// client's znode.
func (l *ZnodeLock) SetWanted(wanted bool, now time.Duration, out *protocols.Effects) {
	l.Wanted = wanted
	l.advance(now, out)
}

// Status returns the fencing token, which is the zxid that created the client's znode, and reports
// whether the client believes that it holds the lock.
func (l *ZnodeLock) Status() (token uint64, held bool) { return l.Token, l.HasLock }

// advance sends the next ZooKeeper request to acquire or release the lock, unless the client is
// waiting for a response or a watch. If l.Wanted is true, the request lists the znodes with which
// clients queue for the lock. Otherwise it deletes this client's znode, if there is one.
func (l *ZnodeLock) advance(now time.Duration, out *protocols.Effects) {
	switch {
	case l.Xid != 0 || l.WatchedPath != "" && l.Wanted:
	case l.Wanted:
		l.submit(now, tree.Operation{Op: tree.GetChildren, Path: l.Path}, false, out)
	case l.OwnPath != "":
		l.submit(now, tree.Operation{Op: tree.Delete, Path: l.OwnPath, Version: -1}, false, out)
		l.HasLock = false
		l.OwnPath = ""
		l.WatchedPath = ""
	}
}

// submit sends a request to ZooKeeper, optionally setting a watch, and remembers its xid in order
// to recognize the response.
func (l *ZnodeLock) submit(now time.Duration, operation tree.Operation, watch bool, out *protocols.Effects) {
	l.Xid, _ = l.Session.Submit(now, operation, watch, out)
}

// onResponse continues acquiring the lock with r, ZooKeeper's response to the client's last
// request.
func (l *ZnodeLock) onResponse(now time.Duration, r *tree.Result, out *protocols.Effects) {
	switch {
	case r.Op == tree.GetChildren && r.Code == tree.NoNode:
		for i := range l.Path { // Create the ancestors first.
			if i > 0 && l.Path[i] == '/' {
				l.submit(now, tree.Operation{Op: tree.Create, Path: l.Path[:i], ACL: tree.OpenACL()}, false, out)
			}
		}
		l.submit(now, tree.Operation{Op: tree.Create, Path: l.Path, ACL: tree.OpenACL()}, false, out)
	case r.Op == tree.GetChildren:
		l.onChildren(now, r.Children, out)
	case r.Op == tree.Exists && r.Code == tree.NoNode:
		l.WatchedPath = ""
	case r.Op == tree.Exists && l.WatchedPath == l.OwnPath:
		l.HasLock = true
		l.Token = uint64(r.Stat.Czxid)
		out.CancelTimer(timerLeaseExpiry)
	}
}

// onChildren handles the list of the znodes with which clients queue for the lock. It creates this
// client's znode if that is missing. Otherwise it watches the preceding znode, or the client's own
// if it is first in the queue.
func (l *ZnodeLock) onChildren(now time.Duration, names []string, out *protocols.Effects) {
	names = slices.DeleteFunc(names, func(name string) bool { return queuePosition(name) == 0 })
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(queuePosition(a), queuePosition(b)) })
	if len(names) > 0 {
		var session uint64
		_, _ = fmt.Sscanf(names[0], "_c_%16x", &session) // The session stays 0 for other libraries' names.
		out.Note(protocols.Note{Kind: zookeeper.LockOwnerFound, Term: session, Text: l.Path})
	}
	// The client finds its znode by the prefix, because the response to the create may be lost.
	prefix := fmt.Sprintf("_c_%016x-%s-", uint64(l.Session.ID), l.Kind)
	at := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) })
	if at < 0 {
		l.HasLock = false // Someone else may have deleted the znode.
		l.submit(now, tree.Operation{
			Op: tree.Create, Path: l.Path + "/" + prefix, Flags: tree.EphemeralSequential, ACL: tree.OpenACL(),
		}, false, out)
		return
	}
	l.OwnPath = l.Path + "/" + names[at]
	l.WatchedPath = l.Path + "/" + names[max(at-1, 0)]
	l.submit(now, tree.Operation{Op: tree.Exists, Path: l.WatchedPath}, true, out)
}

// queuePosition returns a number that orders a znode in the queue for a ZooKeeper lock: the
// sequence number at the end of name, plus one. It returns 0 if name has no sequence number, and so
// is not part of the queue.
func queuePosition(name string) uint64 {
	number, err := strconv.ParseUint(name[max(0, len(name)-10):], 10, 64)
	if err != nil || len(name) <= 10 {
		return 0
	}
	return number + 1
}

// lockRecipe defines the kind of simulated node that scenarios call "lock". Such nodes compete for
// a distributed lock, and the holder writes to the shared resources that the lock protects.
func lockRecipe() Recipe {
	parameters := []protocols.Parameter{
		{Name: "lock", Default: "renewed", Choices: []string{"renewed", "once", "blind", "mutex"}, Help: "kind of lock: a lease that its holder renews (renewed), a lease that is never renewed (once), the same but released without checking its owner (blind), or a variable in the holder's memory (mutex)"},
		{Name: "ttl", Default: "10", Help: "ticks after which the lock of a silent holder expires, 0: never; with the coordination service, its session timeout"},
		{Name: "hold", Default: "5", Help: "ticks for which a holder keeps the lock, 0: until it loses it, as an elected leader does"},
		{Name: "rest", Default: "1", Help: "ticks that a client waits before it acquires the lock again"},
	}
	return Recipe{
		Name: "lock", Summary: "takes a lock or becomes the leader, and writes to the resources while it is the holder", Parameters: parameters,
		SummaryFields: []string{"has the lock=HasLock", "token=Token"},
		Types: protocols.Types{
			"recipes.LockClient": (*LockClient)(nil),
			"recipes.Lease":      (*Lease)(nil),
			"recipes.ZnodeLock":  (*ZnodeLock)(nil),
			"recipes.Mutex":      (*Mutex)(nil),
			"recipes.Write":      Write{},
		},
		Invariants: protocols.StandardInvariants("lock", "fencing"), Notes: []protocols.NoteKind{protocols.LockAcquired, protocols.LockReleased},
		New: func(p *Environment) protocols.Node {
			return &LockClient{Lock: p.newLock(), Resources: p.Applications["resource"], HoldTime: p.Ticks("hold", 0), RestTime: p.Ticks("rest", 1), Tick: p.Tick}
		},
	}
}

// newLock returns the kind of lock that the parameters "lock" and "ttl" ask for: an in-memory
// mutex, a ZooKeeper lock, or a lease in a key-value store.
func (env *Environment) newLock() Lock {
	ttl := env.Ticks("ttl", 0)
	kind := env.Parameters["lock"]
	switch {
	case ttl != 0 && ttl < 4*env.Tick:
		env.Fail("ttl", "0, or at least 4, because the holder renews the lock once per tick")
	case kind == "mutex":
		return &Mutex{}
	case env.IsZooKeeper && ttl == 0:
		env.Fail("ttl", "at least 4, because ZooKeeper sessions always expire")
	case env.IsZooKeeper && kind != "renewed":
		env.Fail("lock", "renewed or mutex, because a ZooKeeper client keeps its session alive and deletes only its own znode")
	case env.IsZooKeeper:
		return &ZnodeLock{Session: env.newSession(ttl), Path: "/lock", Kind: "lock"}
	}
	return &Lease{Client: env.newClient(), TTL: ttl, Tick: env.Tick, NoRenewal: kind != "renewed", SkipOwnerCheck: kind == "blind"}
}
