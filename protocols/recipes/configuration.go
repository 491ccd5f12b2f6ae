package recipes

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// A configuration is kept in the service, and many subscribers follow it without being restarted. They
// watch it (disconf), poll for it (diamond), or ask a server that answers only when there is a change:
// a long poll (Apollo, Nacos). Here its content is just the number of its version.

// Setting is the configuration as one application reaches it.
type Setting interface {
	// Step returns the version that an answer reports.
	Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, told bool)
	// Ask requests the version or, when publishing, creates the next one, unless it is waiting for an answer.
	Ask(publishes bool, now time.Duration, out *protocols.Effects)
}

// Key is a Setting that is a key of any service, or of nodes that answer like one.
type Key struct {
	Caller Caller
	// Each keeps every version in a key of its own, as etcd keeps its revisions, so a reader misses none.
	Each bool
	// Retry, unless 0, makes every read a long poll, which is retried this long after a connection breaks.
	Retry time.Duration
	// Version is the last one that it knows of, in those two cases.
	Version uint64
}

const settingKey = "setting"

// Step implements Setting.
func (k *Key) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, told bool) {
	result, _ := k.Caller.Step(now, event, out)
	r, told := result.(kv.Result)
	if k.Each {
		asked, _ := k.Caller.Command.(kv.Command)
		reads := asked.Op == kv.Get
		if !told || reads && !r.Found {
			return 0, false
		}
		if k.Version++; reads {
			k.Ask(false, now, out) // there may be another one
		}
		return k.Version, reads || r.Swapped // else another publisher has made it
	}
	version, _ = strconv.ParseUint(r.Value, 10, 64)
	switch broken, _ := event.(protocols.Disconnected); {
	case r.Swapped:
		version++
	case k.Retry != 0 && told:
		k.Version = max(k.Version, version) // a server that lags behind has no news
		k.Ask(false, now, out)
		return k.Version, true
	case k.Retry != 0 && broken.Peer == k.Caller.Servers[k.Caller.Asked]:
		out.SetTimer(timerAgain, k.Retry, k.Retry)
	}
	return version, told
}

// Ask implements Setting.
func (k *Key) Ask(publishes bool, _ time.Duration, out *protocols.Effects) {
	next := fmt.Sprint(settingKey, " ", k.Version+1)
	switch {
	case !k.Caller.Free():
	case k.Each && publishes:
		k.Caller.Ask(kv.Command{Op: kv.CAS, Key: next, Absent: true, Value: fmt.Sprint(k.Caller.Self)}, out)
	case k.Each:
		k.Caller.Ask(kv.Command{Op: kv.Get, Key: next}, out)
	case publishes:
		k.Caller.Ask(kv.Command{Op: kv.Add, Key: settingKey, Value: "1"}, out)
	case k.Retry != 0:
		k.Caller.Ask(kv.Command{Op: kv.Get, Key: settingKey, Expect: fmt.Sprint(k.Version)}, out)
	default:
		k.Caller.Ask(kv.Command{Op: kv.Get, Key: settingKey}, out)
	}
}

// Znode is a Setting that is a node of the coordination service. A reader is notified of the next
// change, once, and reads it again: it never sees the versions in between.
type Znode struct {
	Session zookeeper.Session
	// Xid is the call that it waits for, 0 for none. Watches: it will be told of the next change.
	Xid     int32
	Watches bool
}

const settingPath = "/setting"

// Step implements Setting.
func (z *Znode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, told bool) {
	what, _ := z.Session.Step(now, event, out)
	for _, w := range what {
		switch t := w.(type) {
		case zookeeper.Answer:
			if t.Xid != z.Xid {
				continue
			}
			z.Xid = 0
			switch op := t.Result.Op; {
			case op == tree.Exists: // watches for its creation
				if z.Watches = t.Result.Code == tree.NoNode; !z.Watches {
					z.Ask(false, now, out)
				}
			case t.Result.Code == tree.OK:
				version, told, z.Watches = uint64(t.Result.Stat.Version)+1, true, op == tree.GetData
			case op == tree.SetData:
				z.Xid, _ = z.Session.Call(now, tree.Operation{Op: tree.CreateStat, Path: settingPath, ACL: tree.Open()}, false, out)
			case op == tree.GetData:
				z.Xid, _ = z.Session.Call(now, tree.Operation{Op: tree.Exists, Path: settingPath}, true, out)
			}
		case zookeeper.Event:
			z.Watches = false
			z.Ask(false, now, out)
		case zookeeper.Lost:
			z.Xid = 0 // the session sets its watches anew
		case zookeeper.Expired:
			z.Xid, z.Watches = 0, false
		}
	}
	return version, told
}

// Ask implements Setting.
func (z *Znode) Ask(publishes bool, now time.Duration, out *protocols.Effects) {
	switch {
	case z.Xid != 0 || z.Watches:
	case publishes:
		z.Xid, _ = z.Session.Call(now, tree.Operation{Op: tree.SetData, Path: settingPath, Version: -1}, false, out)
	default:
		z.Xid, _ = z.Session.Call(now, tree.Operation{Op: tree.GetData, Path: settingPath}, true, out)
	}
}

// Follower follows the configuration. A publisher is one that changes it a few times.
type Follower struct {
	Setting Setting
	// Every is the longest time between two polls, or between changes.
	Every time.Duration
	// Changes is how many changes it has yet to make.
	Changes uint64
	// Notes is the kind of its notes, Within how many milliseconds it may take to learn of a change; 0: no promise.
	Notes  protocols.NoteKind
	Within uint64

	Version uint64
}

// Step implements protocols.Node.
func (f *Follower) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	version, told := f.Setting.Step(now, event, out)
	_, boots := event.(protocols.Recovered)
	if told {
		f.Version, f.Changes = version, max(f.Changes, 1)-1
	}
	if f.Notes != "" && (told || boots && f.Notes == notes.ConfigLearned) {
		out.Note(protocols.Note{Kind: f.Notes, Slot: f.Version, Term: f.Within})
	}
	fired, _ := event.(protocols.TimerFired)
	looks, publishes := fired.Timer == timerLook, f.Notes == notes.ConfigPublished
	if !looks && !boots || publishes && f.Changes == 0 {
		return
	}
	if looks {
		f.Setting.Ask(publishes, now, out)
	}
	least := f.Every / 2 // so that not all ask at the same instant
	if publishes {
		least = f.Every
	}
	out.SetTimer(timerLook, least, f.Every)
}

// Dump is a server that follows the configuration, and answers subscribers from its own copy.
type Dump struct {
	Follower Follower
	// Hold is how long a request may wait for a newer version than the one that it names.
	Hold    time.Duration
	Waiting []protocols.Requested
}

const timerHeld = "held"

// Step implements protocols.Node.
func (d *Dump) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	d.Follower.Step(now, event, out)
	if e, asks := event.(protocols.Requested); asks {
		d.Waiting = append(slices.DeleteFunc(d.Waiting, func(r protocols.Requested) bool { return r.Client == e.Client }), e)
		if d.Hold != 0 {
			out.SetTimer(protocols.Timer{Name: timerHeld, Key: uint64(e.Client)}, d.Hold, d.Hold)
		}
	}
	fired, _ := event.(protocols.TimerFired)
	d.Waiting = slices.DeleteFunc(d.Waiting, func(r protocols.Requested) bool {
		asked, _ := r.Command.(kv.Command)
		known, _ := strconv.ParseUint(asked.Expect, 10, 64)
		due := d.Follower.Version > known || fired.Timer == protocols.Timer{Name: timerHeld, Key: uint64(r.Client)}
		if due {
			out.Reply(r.Client, r.Request, kv.Result{Value: fmt.Sprint(d.Follower.Version), Found: true})
		}
		return due || d.Hold == 0
	})
}

// setting returns how an application reaches the configuration.
func (p *Place) setting() Setting {
	each := p.Parameters["versions"] == "each"
	switch dumped := p.one("dump") != 0; {
	case dumped && p.Znodes:
		p.Err = errors.New("subscribers of the coordination service watch it and ask no `dump`: use a database, such as primarybackup")
	case each && (dumped || p.Znodes):
		p.Fail("versions", "latest, because neither a znode nor a server that dumps the database keeps every version")
	case p.Znodes:
		return &Znode{Session: p.session(20 * p.Tick)}
	}
	return &Key{Caller: p.caller(), Each: each}
}

// configuration describes the recipes: the publisher, the server that dumps a database for
// others, and the subscriber.
func configuration() (dump, publisher, subscriber Recipe) {
	every := protocols.Parameter{Name: "publish", Default: "20", Help: "ticks between two changes of the configuration"}
	changes := protocols.Parameter{Name: "changes", Default: "5", Help: "how often each publisher changes it"}
	dumps := protocols.Parameter{Name: "dump", Default: "10", Help: "ticks between two dumps of the database"}
	poll := protocols.Parameter{Name: "poll", Default: "5", Help: "ticks between two polls of a subscriber that does not watch"}
	long := protocols.Parameter{Name: "long_poll", Default: "0", Help: "ticks for which a dump server holds a request until there is a change, 0: it answers at once"}
	versions := protocols.Parameter{
		Name: "versions", Default: "latest", Choices: []string{"latest", "each"},
		Help: "whether the service keeps only the latest version of the configuration, or every version",
	}
	types := protocols.Types{
		"recipes.Follower": (*Follower)(nil),
		"recipes.Dump":     (*Dump)(nil),
		"recipes.Key":      (*Key)(nil),
		"recipes.Znode":    (*Znode)(nil),
		"recipes.Versions": (*Versions)(nil),
		"recipes.Latest":   (*Latest)(nil),
	}
	dump = Recipe{
		Name: "dump", Summary: "reads the configuration periodically, and serves it to subscribers", Parameters: []protocols.Parameter{dumps, long}, Types: types,
		New: func(p *Place) protocols.Node {
			d := &Dump{Follower: Follower{Setting: p.setting(), Every: p.Ticks("dump", 1)}, Hold: p.Ticks("long_poll", 0)}
			return &Desk{Service: d, Servers: slices.Max(p.Servers)}
		},
	}
	publisher = Recipe{
		Name: "publisher", Summary: "changes the configuration a few times", Parameters: []protocols.Parameter{every, changes, versions}, Types: types,
		Notes: []protocols.NoteKind{notes.ConfigPublished},
		New: func(p *Place) protocols.Node {
			return &Follower{Setting: p.setting(), Every: p.Ticks("publish", 1), Changes: p.Number("changes", 1), Notes: notes.ConfigPublished}
		},
	}
	subscriber = Recipe{
		Name: "subscriber", Summary: "uses the configuration, and follows its changes", Parameters: []protocols.Parameter{poll, versions}, Types: types,
		Glance: []string{"version=Version"}, Notes: []protocols.NoteKind{notes.ConfigLearned}, Invariants: followed(),
		New: func(p *Place) protocols.Node {
			f := &Follower{Setting: p.setting(), Every: p.Ticks("poll", 1), Notes: notes.ConfigLearned}
			if key, polls := f.Setting.(*Key); polls && len(p.Applications["dump"]) > 0 {
				key.Caller.Servers = p.Applications["dump"]
				if hold := p.Ticks("long_poll", 0); hold != 0 {
					key.Retry, key.Caller.Patience = p.Tick, key.Caller.Patience+hold
				}
				f.Within = uint64((f.Every + p.Ticks("dump", 1) + p.Tick).Milliseconds()) // a tick for the way
			}
			return f
		},
	}
	return dump, publisher, subscriber
}

const (
	versionsMonotone = "versions-monotone"
	versionsAll      = "versions-all"
	versionsFresh    = "versions-fresh"
)

// followed returns the properties one may want of subscribers. Few have them all.
func followed() []protocols.Invariant {
	notes := []protocols.NoteKind{notes.ConfigPublished, notes.ConfigLearned}
	wanted := func(name, sentence, source string) protocols.Invariant {
		return protocols.Invariant{Name: name, Statement: sentence, Source: source, Notes: notes, NewWatcher: func() protocols.Watcher { return &Versions{Wanted: name} }, Timed: name == versionsFresh}
	}
	return []protocols.Invariant{
		wanted(versionsMonotone, "A subscriber never goes back to an older version of the configuration.", "Terry et al., Session Guarantees (1994), monotonic reads"),
		wanted(versionsAll, "A subscriber learns every version of the configuration.", "Apache ZooKeeper: Programmer's Guide, Watches, denies it"),
		wanted(versionsFresh, "A subscriber that polls never uses a version that was replaced longer ago than the promised bound.", "diamond: the times between two dumps and two polls"),
		latest(),
	}
}

// latest returns the property all subscribers have.
func latest() protocols.Invariant {
	return protocols.Invariant{
		Name: "versions-latest", Statement: "Once all faults are repaired, each subscriber learns the latest version of the configuration.",
		Source: "the need for a configuration centre", Notes: []protocols.NoteKind{notes.ConfigPublished, notes.ConfigLearned}, NewWatcher: func() protocols.Watcher { return &Latest{} },
	}
}

// Versions watches the order and the age of what subscribers learn.
type Versions struct {
	Wanted string
	// Known are the versions that subscribers use, At when each was published.
	Known map[protocols.NodeID]uint64
	At    map[uint64]time.Duration
}

// Observe implements protocols.Watcher.
func (v *Versions) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	if said.Kind == notes.ConfigPublished {
		if v.Wanted == versionsFresh {
			put(&v.At, said.Slot, said.Time)
		}
		return false, i18n.Message{}
	}
	known := v.Known[said.Node]
	put(&v.Known, said.Node, said.Slot)
	if known == 0 || said.Slot == 0 {
		return false, i18n.Message{}
	}
	switch {
	case v.Wanted == versionsMonotone && said.Slot < known:
		return true, i18n.Plain(fmt.Sprintf("%s went back to version %d of the configuration after it had used version %d", said.Name, said.Slot, known))
	case v.Wanted == versionsAll && said.Slot > known+1:
		return true, i18n.Plain(fmt.Sprintf("%s went from version %d of the configuration to version %d, and never saw what came in between", said.Name, known, said.Slot))
	case v.Wanted == versionsFresh:
		next := min(known, said.Slot) + 1
		at, published := v.At[next]
		if age, bound := said.Time-at, time.Duration(said.Term)*time.Millisecond; bound != 0 && published && age > bound {
			return true, i18n.Plain(fmt.Sprintf("%s still used version %d of the configuration %v after it was replaced; the promised bound is %v", said.Name, next-1, age.Round(time.Millisecond), bound))
		}
		return said.Term != 0, i18n.Message{}
	}
	return true, i18n.Message{}
}

// Latest waits for all to learn of the latest version.
type Latest struct {
	Version uint64
	Since   time.Duration
	Known   map[string]uint64
}

// Observe implements protocols.Watcher.
func (l *Latest) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	if said.Kind == notes.ConfigPublished {
		if said.Slot > l.Version {
			l.Version, l.Since = said.Slot, said.Time
		}
		return true, i18n.Message{}
	}
	put(&l.Known, said.Name, said.Slot)
	return false, i18n.Message{}
}

// Pending implements protocols.LivenessWatcher.
func (l *Latest) Pending() (missing i18n.Message, since time.Duration) {
	for _, name := range slices.Sorted(maps.Keys(l.Known)) {
		if l.Known[name] < l.Version {
			return i18n.Plain(fmt.Sprintf("%s had not learned of version %d of the configuration", name, l.Version)), l.Since
		}
	}
	return i18n.Message{}, 0
}

// put sets a value in a map that may be nil.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}
