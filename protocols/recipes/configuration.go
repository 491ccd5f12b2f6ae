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

// ConfigSource is the configuration as one application reaches it.
type ConfigSource interface {
	// Step returns the version that an answer reports.
	Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, told bool)
	// Request requests the version or, when publishing, creates the next one, unless it is waiting for an answer.
	Request(publishes bool, now time.Duration, out *protocols.Effects)
}

// KeySource is a Setting that is a key of any service, or of nodes that answer like one.
type KeySource struct {
	Client ServiceClient
	// KeepsEveryVersion keeps every version in a key of its own, as etcd keeps its revisions, so a reader misses none.
	KeepsEveryVersion bool
	// LongPollRetry, unless 0, makes every read a long poll, which is retried this long after a connection breaks.
	LongPollRetry time.Duration
	// Version is the last one that it knows of, in those two cases.
	Version uint64
}

const configKey = "setting"

// Step implements Setting.
func (k *KeySource) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, told bool) {
	result, _ := k.Client.Step(now, event, out)
	r, told := result.(kv.Result)
	if k.KeepsEveryVersion {
		asked, _ := k.Client.Command.(kv.Command)
		reads := asked.Op == kv.Get
		if !told || reads && !r.Found {
			return 0, false
		}
		if k.Version++; reads {
			k.Request(false, now, out) // there may be another one
		}
		return k.Version, reads || r.Swapped // else another publisher has made it
	}
	version, _ = strconv.ParseUint(r.Value, 10, 64)
	switch broken, _ := event.(protocols.Disconnected); {
	case r.Swapped:
		version++
	case k.LongPollRetry != 0 && told:
		k.Version = max(k.Version, version) // a server that lags behind has no news
		k.Request(false, now, out)
		return k.Version, true
	case k.LongPollRetry != 0 && broken.Peer == k.Client.Servers[k.Client.ServerIndex]:
		out.SetTimer(timerRetry, k.LongPollRetry, k.LongPollRetry)
	}
	return version, told
}

// Request implements Setting.
func (k *KeySource) Request(publishes bool, _ time.Duration, out *protocols.Effects) {
	next := fmt.Sprint(configKey, " ", k.Version+1)
	switch {
	case !k.Client.IsIdle():
	case k.KeepsEveryVersion && publishes:
		k.Client.Submit(kv.Command{Op: kv.CAS, Key: next, Absent: true, Value: fmt.Sprint(k.Client.Self)}, out)
	case k.KeepsEveryVersion:
		k.Client.Submit(kv.Command{Op: kv.Get, Key: next}, out)
	case publishes:
		k.Client.Submit(kv.Command{Op: kv.Add, Key: configKey, Value: "1"}, out)
	case k.LongPollRetry != 0:
		k.Client.Submit(kv.Command{Op: kv.Get, Key: configKey, Expect: fmt.Sprint(k.Version)}, out)
	default:
		k.Client.Submit(kv.Command{Op: kv.Get, Key: configKey}, out)
	}
}

// ZnodeSource is a Setting that is a node of the coordination service. A reader is notified of the next
// change, once, and reads it again: it never sees the versions in between.
type ZnodeSource struct {
	Session zookeeper.Session
	// Xid is the call that it waits for, 0 for none. Watches: it will be told of the next change.
	Xid      int32
	HasWatch bool
}

const configPath = "/setting"

// Step implements Setting.
func (z *ZnodeSource) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, told bool) {
	what, _ := z.Session.Step(now, event, out)
	for _, w := range what {
		switch t := w.(type) {
		case zookeeper.Response:
			if t.Xid != z.Xid {
				continue
			}
			z.Xid = 0
			switch op := t.Result.Op; {
			case op == tree.Exists: // watches for its creation
				if z.HasWatch = t.Result.Code == tree.NoNode; !z.HasWatch {
					z.Request(false, now, out)
				}
			case t.Result.Code == tree.OK:
				version, told, z.HasWatch = uint64(t.Result.Stat.Version)+1, true, op == tree.GetData
			case op == tree.SetData:
				z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.CreateStat, Path: configPath, ACL: tree.OpenACL()}, false, out)
			case op == tree.GetData:
				z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.Exists, Path: configPath}, true, out)
			}
		case zookeeper.WatchEvent:
			z.HasWatch = false
			z.Request(false, now, out)
		case zookeeper.ConnectionLoss:
			z.Xid = 0 // the session sets its watches anew
		case zookeeper.SessionExpiry:
			z.Xid, z.HasWatch = 0, false
		}
	}
	return version, told
}

// Request implements Setting.
func (z *ZnodeSource) Request(publishes bool, now time.Duration, out *protocols.Effects) {
	switch {
	case z.Xid != 0 || z.HasWatch:
	case publishes:
		z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.SetData, Path: configPath, Version: -1}, false, out)
	default:
		z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.GetData, Path: configPath}, true, out)
	}
}

// ConfigClient follows the configuration. A publisher is one that changes it a few times.
type ConfigClient struct {
	Source ConfigSource
	// Interval is the longest time between two polls, or between changes.
	Interval time.Duration
	// ChangesLeft is how many changes it has yet to make.
	ChangesLeft uint64
	// NoteKind is the kind of its notes, Within how many milliseconds it may take to learn of a change; 0: no promise.
	NoteKind     protocols.NoteKind
	MaxStaleness uint64

	Version uint64
}

// Step implements protocols.Node.
func (f *ConfigClient) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	version, told := f.Source.Step(now, event, out)
	_, boots := event.(protocols.Recovered)
	if told {
		f.Version, f.ChangesLeft = version, max(f.ChangesLeft, 1)-1
	}
	if f.NoteKind != "" && (told || boots && f.NoteKind == notes.ConfigLearned) {
		out.Note(protocols.Note{Kind: f.NoteKind, Slot: f.Version, Term: f.MaxStaleness})
	}
	fired, _ := event.(protocols.TimerFired)
	looks, publishes := fired.Timer == timerPoll, f.NoteKind == notes.ConfigPublished
	if !looks && !boots || publishes && f.ChangesLeft == 0 {
		return
	}
	if looks {
		f.Source.Request(publishes, now, out)
	}
	least := f.Interval / 2 // so that not all ask at the same instant
	if publishes {
		least = f.Interval
	}
	out.SetTimer(timerPoll, least, f.Interval)
}

// ConfigCache is a server that follows the configuration, and answers subscribers from its own copy.
type ConfigCache struct {
	Client ConfigClient
	// LongPollTimeout is how long a request may wait for a newer version than the one that it names.
	LongPollTimeout time.Duration
	Waiting         []protocols.Requested
}

const timerLongPoll = "long poll"

// Step implements protocols.Node.
func (d *ConfigCache) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	d.Client.Step(now, event, out)
	if e, asks := event.(protocols.Requested); asks {
		d.Waiting = append(slices.DeleteFunc(d.Waiting, func(r protocols.Requested) bool { return r.Client == e.Client }), e)
		if d.LongPollTimeout != 0 {
			out.SetTimer(protocols.Timer{Name: timerLongPoll, Key: uint64(e.Client)}, d.LongPollTimeout, d.LongPollTimeout)
		}
	}
	fired, _ := event.(protocols.TimerFired)
	d.Waiting = slices.DeleteFunc(d.Waiting, func(r protocols.Requested) bool {
		asked, _ := r.Command.(kv.Command)
		known, _ := strconv.ParseUint(asked.Expect, 10, 64)
		due := d.Client.Version > known || fired.Timer == protocols.Timer{Name: timerLongPoll, Key: uint64(r.Client)}
		if due {
			out.Reply(r.Client, r.Request, kv.Result{Value: fmt.Sprint(d.Client.Version), Found: true})
		}
		return due || d.LongPollTimeout == 0
	})
}

// newConfigSource returns how an application reaches the configuration.
func (p *Environment) newConfigSource() ConfigSource {
	each := p.Parameters["versions"] == "each"
	switch dumped := p.firstNode("dump") != 0; {
	case dumped && p.IsZooKeeper:
		p.Err = errors.New("subscribers of the coordination service watch it and ask no `dump`: use a database, such as primarybackup")
	case each && (dumped || p.IsZooKeeper):
		p.Fail("versions", "latest, because neither a znode nor a server that dumps the database keeps every version")
	case p.IsZooKeeper:
		return &ZnodeSource{Session: p.newSession(20 * p.Tick)}
	}
	return &KeySource{Client: p.newClient(), KeepsEveryVersion: each}
}

// configRecipes describes the recipes: the publisher, the server that dumps a database for
// others, and the subscriber.
func configRecipes() (dump, publisher, subscriber Recipe) {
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
		"recipes.ConfigClient": (*ConfigClient)(nil),
		"recipes.ConfigCache":     (*ConfigCache)(nil),
		"recipes.KeySource":      (*KeySource)(nil),
		"recipes.ZnodeSource":    (*ZnodeSource)(nil),
		"recipes.VersionWatcher": (*VersionWatcher)(nil),
		"recipes.LatestVersionWatcher":   (*LatestVersionWatcher)(nil),
	}
	dump = Recipe{
		Name: "dump", Summary: "reads the configuration periodically, and serves it to subscribers", Parameters: []protocols.Parameter{dumps, long}, Types: types,
		New: func(p *Environment) protocols.Node {
			d := &ConfigCache{Client: ConfigClient{Source: p.newConfigSource(), Interval: p.Ticks("dump", 1)}, LongPollTimeout: p.Ticks("long_poll", 0)}
			return &Gateway{Service: d, Servers: slices.Max(p.Servers)}
		},
	}
	publisher = Recipe{
		Name: "publisher", Summary: "changes the configuration a few times", Parameters: []protocols.Parameter{every, changes, versions}, Types: types,
		Notes: []protocols.NoteKind{notes.ConfigPublished},
		New: func(p *Environment) protocols.Node {
			return &ConfigClient{Source: p.newConfigSource(), Interval: p.Ticks("publish", 1), ChangesLeft: p.Number("changes", 1), NoteKind: notes.ConfigPublished}
		},
	}
	subscriber = Recipe{
		Name: "subscriber", Summary: "uses the configuration, and follows its changes", Parameters: []protocols.Parameter{poll, versions}, Types: types,
		SummaryFields: []string{"version=Version"}, Notes: []protocols.NoteKind{notes.ConfigLearned}, Invariants: subscriberInvariants(),
		New: func(p *Environment) protocols.Node {
			f := &ConfigClient{Source: p.newConfigSource(), Interval: p.Ticks("poll", 1), NoteKind: notes.ConfigLearned}
			if key, polls := f.Source.(*KeySource); polls && len(p.Applications["dump"]) > 0 {
				key.Client.Servers = p.Applications["dump"]
				if hold := p.Ticks("long_poll", 0); hold != 0 {
					key.LongPollRetry, key.Client.Timeout = p.Tick, key.Client.Timeout+hold
				}
				f.MaxStaleness = uint64((f.Interval + p.Ticks("dump", 1) + p.Tick).Milliseconds()) // a tick for the way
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

// subscriberInvariants returns the properties one may want of subscribers. Few have them all.
func subscriberInvariants() []protocols.Invariant {
	notes := []protocols.NoteKind{notes.ConfigPublished, notes.ConfigLearned}
	wanted := func(name, sentence, source string) protocols.Invariant {
		return protocols.Invariant{Name: name, Statement: sentence, Source: source, Notes: notes, NewWatcher: func() protocols.Watcher { return &VersionWatcher{Invariant: name} }, Timed: name == versionsFresh}
	}
	return []protocols.Invariant{
		wanted(versionsMonotone, "A subscriber never goes back to an older version of the configuration.", "Terry et al., Session Guarantees (1994), monotonic reads"),
		wanted(versionsAll, "A subscriber learns every version of the configuration.", "Apache ZooKeeper: Programmer's Guide, Watches, denies it"),
		wanted(versionsFresh, "A subscriber that polls never uses a version that was replaced longer ago than the promised bound.", "diamond: the times between two dumps and two polls"),
		latestVersionInvariant(),
	}
}

// latestVersionInvariant returns the property all subscribers have.
func latestVersionInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name: "versions-latest", Statement: "Once all faults are repaired, each subscriber learns the latest version of the configuration.",
		Source: "the need for a configuration centre", Notes: []protocols.NoteKind{notes.ConfigPublished, notes.ConfigLearned}, NewWatcher: func() protocols.Watcher { return &LatestVersionWatcher{} },
	}
}

// VersionWatcher watches the order and the age of what subscribers learn.
type VersionWatcher struct {
	Invariant string
	// InUse are the versions that subscribers use, At when each was published.
	InUse       map[protocols.NodeID]uint64
	PublishedAt map[uint64]time.Duration
}

// Observe implements protocols.Watcher.
func (v *VersionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == notes.ConfigPublished {
		if v.Invariant == versionsFresh {
			put(&v.PublishedAt, note.Slot, note.Time)
		}
		return false, i18n.Message{}
	}
	known := v.InUse[note.Node]
	put(&v.InUse, note.Node, note.Slot)
	if known == 0 || note.Slot == 0 {
		return false, i18n.Message{}
	}
	switch {
	case v.Invariant == versionsMonotone && note.Slot < known:
		return true, i18n.Plain(fmt.Sprintf("%s went back to version %d of the configuration after it had used version %d", note.Name, note.Slot, known))
	case v.Invariant == versionsAll && note.Slot > known+1:
		return true, i18n.Plain(fmt.Sprintf("%s went from version %d of the configuration to version %d, and never saw what came in between", note.Name, known, note.Slot))
	case v.Invariant == versionsFresh:
		next := min(known, note.Slot) + 1
		at, published := v.PublishedAt[next]
		if age, bound := note.Time-at, time.Duration(note.Term)*time.Millisecond; bound != 0 && published && age > bound {
			return true, i18n.Plain(fmt.Sprintf("%s still used version %d of the configuration %v after it was replaced; the promised bound is %v", note.Name, next-1, age.Round(time.Millisecond), bound))
		}
		return note.Term != 0, i18n.Message{}
	}
	return true, i18n.Message{}
}

// LatestVersionWatcher waits for all to learn of the latest version.
type LatestVersionWatcher struct {
	Version uint64
	Since   time.Duration
	InUse   map[string]uint64
}

// Observe implements protocols.Watcher.
func (l *LatestVersionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == notes.ConfigPublished {
		if note.Slot > l.Version {
			l.Version, l.Since = note.Slot, note.Time
		}
		return true, i18n.Message{}
	}
	put(&l.InUse, note.Name, note.Slot)
	return false, i18n.Message{}
}

// Pending implements protocols.LivenessWatcher.
func (l *LatestVersionWatcher) Pending() (missing i18n.Message, since time.Duration) {
	for _, name := range slices.Sorted(maps.Keys(l.InUse)) {
		if l.InUse[name] < l.Version {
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
