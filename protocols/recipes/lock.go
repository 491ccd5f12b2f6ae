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
	"quorumlab/protocols/notes"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// A lock lets one application at a time do something; leader election is a lock that its holder keeps.
// There are three kinds: a key of any replicated service that its holder renews (Lease), ephemeral nodes
// of the coordination service (ZnodeLock), and a variable in one process, which excludes nobody (Mutex).
//
// None of them can stop a holder that pauses for longer than its lock lives: when it resumes, another
// holder is already at work. Only what the lock protects (Resource) can refuse it, by the fencing token
// that grows with each grant (Kleppmann, "How to do distributed locking", 2016).

// Lock is a lock as one application sees it.
type Lock interface {
	Step(now time.Duration, event protocols.Event, out *protocols.Effects)
	// SetWanted says whether the application wants it from now on.
	SetWanted(wanted bool, now time.Duration, out *protocols.Effects)
	// Status reports whether the application has it, as far as it knows. The token is 0 if
	// the lock has no tokens.
	Status() (token uint64, held bool)
}

// LockClient takes a lock, writes to resources while it has it, gives it up, rests and begins anew.
type LockClient struct {
	Lock      Lock
	Resources []protocols.NodeID
	// HoldTime is how long it works, 0: until it loses the lock. RestTime is how long it then does without the
	// lock, and Tick the time between two writes.
	HoldTime, RestTime, Tick time.Duration

	HasLock bool
	Token   uint64
}

var (
	timerWork = protocols.Timer{Name: "work"}
	timerHold = protocols.Timer{Name: "hold"} // it has worked, or rested, long enough
)

// lockName is what the lock is called in notes.
const lockName = "lock"

// Step implements protocols.Node.
func (h *LockClient) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	h.Lock.Step(now, event, out)
	switch e := event.(type) {
	case protocols.Recovered:
		h.Lock.SetWanted(true, now, out)
	case protocols.TimerFired:
		switch e.Timer {
		case timerWork:
			h.writeResources(out)
		case timerHold:
			h.Lock.SetWanted(!h.HasLock || h.HoldTime == 0, now, out)
		}
	}
	token, holds := h.Lock.Status()
	if holds == h.HasLock && token == h.Token {
		return
	}
	if h.HasLock {
		out.Note(protocols.Note{Kind: notes.LockReleased, Text: lockName})
		out.CancelTimer(timerWork)
		out.SetTimer(timerHold, h.RestTime, h.RestTime)
	}
	if h.HasLock, h.Token = holds, token; holds {
		out.Note(protocols.Note{Kind: notes.LockAcquired, Text: lockName, Term: token})
		if h.HoldTime != 0 {
			out.SetTimer(timerHold, h.HoldTime, h.HoldTime)
		}
		if len(h.Resources) > 0 {
			out.SetTimer(timerWork, h.Tick, h.Tick)
		}
	}
}

// writeResources does what the lock is for. Checking the lock first would not help: a pause may come right after.
func (h *LockClient) writeResources(out *protocols.Effects) {
	for _, id := range h.Resources {
		out.Send(id, Write{Token: h.Token})
	}
	out.SetTimer(timerWork, h.Tick, h.Tick)
}

// Lease is a lock that is a key of the service. The key has the holder, its token, and a counter that the
// holder increments as a sign of life. A client that has seen no change for TTL takes the lock over, and a
// holder that cannot renew it gives up before that. Kubernetes' leader election (client-go) works like
// this; the locks of Redis and of databases take fewer precautions.
type Lease struct {
	Client ServiceClient
	// TTL is how long the lock lives without a heartbeat, 0: forever. Tick is the time between two polls.
	TTL, Tick time.Duration
	// NoRenewal takes the lock for TTL and never renews it. SkipOwnerCheck releases it without checking whose it is by then.
	NoRenewal, SkipOwnerCheck bool

	Wanted bool
	// Seen is the key's value; HasValue is false until it is read, and Stale says that it has not changed for TTL.
	HasValue, Stale bool
	Value           string
	// Token is the lock's token, 0 if it is not held. Heartbeat is the last heartbeat.
	Token, Heartbeat uint64
	// RequestExpired says that what it requested may be useless by the time the answer arrives.
	RequestExpired bool
}

var (
	timerPoll  = protocols.Timer{Name: "poll"}
	timerStale = protocols.Timer{Name: "stale"}
	// timerLeaseExpiry fires two thirds of TTL after a renewal is sent. The others count from when they see it, which is later.
	timerLeaseExpiry = protocols.Timer{Name: "lease expiry"}
)

const leaseKey = "lock"

// Step implements Lock.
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
		switch fired.Timer {
		case timerPoll:
			l.poll(out)
		case timerStale:
			l.Stale = true
		case timerLeaseExpiry:
			l.Token, l.RequestExpired = 0, true
		}
	}
}

// SetWanted implements Lock.
func (l *Lease) SetWanted(wanted bool, _ time.Duration, out *protocols.Effects) {
	l.Wanted = wanted
	l.poll(out)
}

// Status implements Lock.
func (l *Lease) Status() (token uint64, held bool) { return l.Token, l.Token != 0 && l.Wanted }

// poll takes whatever action the lock needs now.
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
		l.Token = 0 // another may have it before the answer comes
	case !l.HasValue || owner != 0 && !l.Stale:
		command = kv.Command{Op: kv.Get, Key: leaseKey}
	default:
		command.Value = leaseValue(l.Client.Self, token+1, 0)
	}
	if l.RequestExpired = false; command.Op != kv.Get && l.TTL != 0 && !l.NoRenewal {
		out.SetTimer(timerLeaseExpiry, l.TTL*2/3, l.TTL*2/3)
	}
	l.Client.Submit(command, out)
}

// onResult processes the service's answer.
func (l *Lease) onResult(r kv.Result, out *protocols.Effects) {
	value, asked := r.Value, l.Client.Command.(kv.Command)
	wrote := r.Swapped || asked.Op == kv.Put
	if wrote {
		value = asked.Value
	}
	if value != l.Value && l.TTL != 0 {
		l.Stale = false
		out.SetTimer(timerStale, l.TTL, l.TTL)
	}
	l.HasValue, l.Value = true, value
	switch owner, token := parseLease(value); {
	case owner != l.Client.Self || l.Token != 0 && token != l.Token:
		l.Token = 0
	case wrote && !l.RequestExpired:
		l.Token = token
	}
}

func leaseValue(owner protocols.NodeID, token, beat uint64) string {
	return fmt.Sprint(uint64(owner), " ", token, " ", beat)
}

// parseLease returns the lock's owner, 0 if none, and the last token.
func parseLease(value string) (owner protocols.NodeID, token uint64) {
	_, _ = fmt.Sscan(value, &owner, &token)
	return owner, token
}

// Mutex is a lock in the memory of one process. It knows nothing of other processes.
type Mutex struct{ Locked bool }

// Step implements Lock.
func (m *Mutex) Step(time.Duration, protocols.Event, *protocols.Effects) {}

// SetWanted implements Lock.
func (m *Mutex) SetWanted(wanted bool, _ time.Duration, _ *protocols.Effects) { m.Locked = wanted }

// Status implements Lock.
func (m *Mutex) Status() (token uint64, held bool) { return 0, m.Locked }

// ZnodeLock is ZooKeeper's lock recipe with the nodes of Apache Curator, so the two exclude each other. The
// lock belongs to the oldest ephemeral node below Path, and each client watches the one before its own, so a
// release wakes only one. A holder that loses its server keeps the lock for two thirds of the session timeout
// since it last heard from one: the session lasts that long in any case, and may go on at another server.
type ZnodeLock struct {
	Session zookeeper.Session
	// Path is where the lock is. Kind is what Curator calls the nodes below: lock for a lock
	// (InterProcessMutex), latch for a leadership (LeaderLatch).
	Path, Kind string

	Wanted, HasLock bool
	// Token is the zxid that created its node: sequence numbers restart when Path is deleted, as Curator's is when empty.
	Token uint64
	// OwnPath is its node, "" if it knows of none; WatchedPath is the node whose deletion it
	// awaits: the one before its own, or its own if there is none.
	OwnPath, WatchedPath string
	// Xid is the call that it waits for, 0 for none.
	Xid int32
}

// Step implements Lock.
func (l *ZnodeLock) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	sure := l.Session.LastHeard + time.Duration(l.Session.Timeout)*time.Millisecond*2/3
	told, _ := l.Session.Step(now, event, out)
	for _, what := range told {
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
			l.Xid, l.WatchedPath, l.HasLock = 0, "", l.HasLock && now < sure
			out.SetTimer(timerLeaseExpiry, max(sure-now, 0), max(sure-now, 0))
		case zookeeper.SessionExpiry:
			l.Xid, l.OwnPath, l.WatchedPath, l.HasLock = 0, "", "", false
		}
	}
	if fired, ok := event.(protocols.TimerFired); ok && fired.Timer == timerLeaseExpiry {
		l.HasLock = false
	}
	l.advance(now, out)
}

// SetWanted implements Lock.
func (l *ZnodeLock) SetWanted(wanted bool, now time.Duration, out *protocols.Effects) {
	l.Wanted = wanted
	l.advance(now, out)
}

// Status implements Lock.
func (l *ZnodeLock) Status() (token uint64, held bool) { return l.Token, l.HasLock }

func (l *ZnodeLock) advance(now time.Duration, out *protocols.Effects) {
	switch {
	case l.Xid != 0 || l.WatchedPath != "" && l.Wanted:
	case l.Wanted:
		l.submit(now, tree.Operation{Op: tree.GetChildren, Path: l.Path}, false, out)
	case l.OwnPath != "":
		l.submit(now, tree.Operation{Op: tree.Delete, Path: l.OwnPath, Version: -1}, false, out)
		l.HasLock, l.OwnPath, l.WatchedPath = false, "", ""
	}
}

func (l *ZnodeLock) submit(now time.Duration, operation tree.Operation, watch bool, out *protocols.Effects) {
	l.Xid, _ = l.Session.Submit(now, operation, watch, out)
}

// onResponse acts on an answer.
func (l *ZnodeLock) onResponse(now time.Duration, r *tree.Result, out *protocols.Effects) {
	switch {
	case r.Op == tree.GetChildren && r.Code == tree.NoNode:
		for i := range l.Path { // and whatever is missing above it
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
		l.HasLock, l.Token = true, uint64(r.Stat.Czxid)
		out.CancelTimer(timerLeaseExpiry)
	}
}

// onChildren finds the client's place among those who want the lock.
func (l *ZnodeLock) onChildren(now time.Duration, names []string, out *protocols.Effects) {
	names = slices.DeleteFunc(names, func(name string) bool { return queuePosition(name) == 0 })
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(queuePosition(a), queuePosition(b)) })
	if len(names) > 0 {
		var session uint64
		_, _ = fmt.Sscanf(names[0], "_c_%16x", &session) // 0 if another kind of client has named it
		out.Note(protocols.Note{Kind: zookeeper.LockOwnerFound, Term: session, Text: l.Path})
	}
	// It does not remember its node, because the reply to the create may be lost.
	prefix := fmt.Sprintf("_c_%016x-%s-", uint64(l.Session.ID), l.Kind)
	at := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) })
	if at < 0 {
		l.HasLock = false // somebody has deleted it
		l.submit(now, tree.Operation{
			Op: tree.Create, Path: l.Path + "/" + prefix, Flags: tree.EphemeralSequential, ACL: tree.OpenACL(),
		}, false, out)
		return
	}
	l.OwnPath, l.WatchedPath = l.Path+"/"+names[at], l.Path+"/"+names[max(at-1, 0)]
	l.submit(now, tree.Operation{Op: tree.Exists, Path: l.WatchedPath}, true, out)
}

// queuePosition returns the number that the service gave a node, from 1, or 0 if it gave none: then the
// node is not a waiter.
func queuePosition(name string) uint64 {
	number, err := strconv.ParseUint(name[max(0, len(name)-10):], 10, 64)
	if err != nil || len(name) <= 10 {
		return 0
	}
	return number + 1
}

// lockRecipe describes the recipe.
func lockRecipe() Recipe {
	parameters := []protocols.Parameter{
		{Name: "lock", Default: "renewed", Choices: []string{"renewed", "once", "blind", "mutex"}, Help: "whether a lock is kept alive in the service, taken there once for its ttl, the same and released without checking who owns it by then (blind), or only in the holder's memory"},
		{Name: "ttl", Default: "10", Help: "ticks after which the lock of a silent holder expires, 0: never; with the coordination service, its session timeout"},
		{Name: "hold", Default: "5", Help: "ticks for which a holder keeps the lock, 0: until it loses it, as an elected leader does"},
		{Name: "rest", Default: "1", Help: "ticks before it wants the lock again"},
	}
	return Recipe{
		Name: "lock", Summary: "takes a lock or becomes the leader, and writes to the resources while it is the holder", Parameters: parameters,
		SummaryFields: []string{"has the lock=HasLock", "token=Token"},
		Types: protocols.Types{
			"recipes.LockClient":    (*LockClient)(nil),
			"recipes.Lease":     (*Lease)(nil),
			"recipes.ZnodeLock": (*ZnodeLock)(nil),
			"recipes.Mutex":     (*Mutex)(nil),
			"recipes.Write":     Write{},
		},
		Invariants: protocols.StandardInvariants("lock", "fencing"), Notes: []protocols.NoteKind{notes.LockAcquired, notes.LockReleased},
		New: func(p *Environment) protocols.Node {
			return &LockClient{Lock: p.newLock(), Resources: p.Applications["resource"], HoldTime: p.Ticks("hold", 0), RestTime: p.Ticks("rest", 1), Tick: p.Tick}
		},
	}
}

// newLock returns the lock that the parameters specify.
func (p *Environment) newLock() Lock {
	ttl, kind := p.Ticks("ttl", 0), p.Parameters["lock"]
	switch {
	case ttl != 0 && ttl < 4*p.Tick:
		p.Fail("ttl", "0, or a number from 4, because its holder gives a sign of life every tick")
	case kind == "mutex":
		return &Mutex{}
	case p.IsZooKeeper && ttl == 0:
		p.Fail("ttl", "a number of ticks from 4, because sessions end")
	case p.IsZooKeeper && kind != "renewed":
		p.Fail("lock", "renewed or mutex: a client of the coordination service keeps its session alive, and deletes only its own node")
	case p.IsZooKeeper:
		return &ZnodeLock{Session: p.newSession(ttl), Path: "/lock", Kind: "lock"}
	}
	return &Lease{Client: p.newClient(), TTL: ttl, Tick: p.Tick, NoRenewal: kind != "renewed", SkipOwnerCheck: kind == "blind"}
}
