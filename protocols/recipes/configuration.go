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
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// A configuration is stored in the service, and many subscribers follow it without restarting. They
// watch it (disconf), poll it (Diamond), or use long polling, in which a server responds only when
// there is a change (Apollo, Nacos). Here the configuration's only content is its version number.

// ConfigSource is the client through which an application reads or publishes versions of a shared
// configuration, which is stored in a key or a znode.
type ConfigSource interface {
	// Step handles an event. If the event reports a version of the configuration, Step returns that
	// version and true.
	Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, hasVersion bool)
	// Request reads the current version or, if isPublish is true, creates the next one. It does
	// nothing while an earlier request or a watch is pending.
	Request(isPublish bool, now time.Duration, out *protocols.Effects)
}

// KeySource lets an application node read and publish shared settings that are stored under a key.
// It talks either to a replicated key-value store or to a caching server in front of the store.
type KeySource struct {
	// Client sends the reads and writes to the store or cache.
	Client ServiceClient
	// KeepsEveryVersion is true if each version has its own key, like etcd's revisions, so that a
	// reader misses none.
	KeepsEveryVersion bool
	// LongPollRetry is the delay before a long poll is repeated after its connection breaks. If it
	// is 0, reads are not long polls.
	LongPollRetry time.Duration
	// Version is the latest version of the settings that this node has seen. It is used only with
	// KeepsEveryVersion or long polls.
	Version uint64
}

// configKey is the key that the example of distributing a configuration uses in the key-value
// store. Its value is the configuration's version.
const configKey = "setting"

// Step handles an event at a node that reads or publishes a shared configuration through a
// key-value store. If the event is the store's response to such a read or write, Step returns the
// configuration's version number and true. If long polling is enabled, Step also starts the next
// read.
func (k *KeySource) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, hasVersion bool) {
	result, _ := k.Client.Step(now, event, out)
	r, hasVersion := result.(kv.Result)
	if k.KeepsEveryVersion {
		asked, _ := k.Client.Command.(kv.Command)
		reads := asked.Op == kv.Get
		if !hasVersion || reads && !r.Found {
			return 0, false
		}
		k.Version++
		if reads {
			k.Request(false, now, out) // A newer version may exist.
		}
		return k.Version, reads || r.Swapped // A failed swap means that another publisher was first.
	}
	version, _ = strconv.ParseUint(r.Value, 10, 64)
	broken, _ := event.(protocols.Disconnected)
	switch {
	case r.Swapped:
		version++
	case k.LongPollRetry != 0 && hasVersion:
		k.Version = max(k.Version, version) // A lagging cache reports an older version.
		k.Request(false, now, out)
		return k.Version, true
	case k.LongPollRetry != 0 && broken.Peer == k.Client.Servers[k.Client.ServerIndex]:
		out.SetTimer(timerRetry, k.LongPollRetry, k.LongPollRetry)
	}
	return version, hasVersion
}

// Request asks the key-value store for the version number of a configuration that several
// applications share. If isPublish is true, it instead publishes a new version, with the next
// number. It does nothing while an earlier request is in flight.
func (k *KeySource) Request(isPublish bool, _ time.Duration, out *protocols.Effects) {
	next := fmt.Sprint(configKey, " ", k.Version+1)
	switch {
	case !k.Client.IsIdle():
	case k.KeepsEveryVersion && isPublish:
		k.Client.Submit(kv.Command{Op: kv.CAS, Key: next, Absent: true, Value: fmt.Sprint(k.Client.Self)}, out)
	case k.KeepsEveryVersion:
		k.Client.Submit(kv.Command{Op: kv.Get, Key: next}, out)
	case isPublish:
		k.Client.Submit(kv.Command{Op: kv.Add, Key: configKey, Value: "1"}, out)
	case k.LongPollRetry != 0:
		k.Client.Submit(kv.Command{Op: kv.Get, Key: configKey, Expect: fmt.Sprint(k.Version)}, out)
	default:
		k.Client.Submit(kv.Command{Op: kv.Get, Key: configKey}, out)
	}
}

// ZnodeSource reads and publishes a shared configuration through a ZooKeeper znode. A reader sets a
// one-time watch and reads again when it fires, so it may skip versions.
type ZnodeSource struct {
	// Session is the ZooKeeper session through which the znode is read and written.
	Session zookeeper.Session
	// Xid identifies the request in flight, and is 0 if there is none.
	Xid int32
	// HasWatch is true while a watch on the znode is set.
	HasWatch bool
}

// configPath is the znode that holds the applications' shared configuration, if the servers run
// ZooKeeper.
const configPath = "/setting"

// Step handles one event at a ZooKeeper client that keeps a shared configuration in a znode. If the
// event is the response to a read or a write of that znode, Step returns the configuration's
// version and true. When the watch on the znode fires, Step reads the znode again.
func (z *ZnodeSource) Step(now time.Duration, event protocols.Event, out *protocols.Effects) (version uint64, hasVersion bool) {
	what, _ := z.Session.Step(now, event, out)
	for _, w := range what {
		switch t := w.(type) {
		case zookeeper.Response:
			if t.Xid != z.Xid {
				continue
			}
			z.Xid = 0
			op := t.Result.Op
			switch {
			case op == tree.Exists: // The request has set a watch for the znode's creation.
				z.HasWatch = t.Result.Code == tree.NoNode
				if !z.HasWatch {
					z.Request(false, now, out)
				}
			case t.Result.Code == tree.OK:
				version = uint64(t.Result.Stat.Version) + 1
				hasVersion = true
				z.HasWatch = op == tree.GetData
			case op == tree.SetData:
				z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.CreateStat, Path: configPath, ACL: tree.OpenACL()}, false, out)
			case op == tree.GetData:
				z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.Exists, Path: configPath}, true, out)
			}
		case zookeeper.WatchEvent:
			z.HasWatch = false
			z.Request(false, now, out)
		case zookeeper.ConnectionLoss:
			z.Xid = 0 // The session restores the watch when it reconnects.
		case zookeeper.SessionExpiry:
			z.Xid = 0
			z.HasWatch = false
		}
	}
	return version, hasVersion
}

// Request sends the next ZooKeeper request about the znode that holds an application's shared
// configuration. If isPublish is true, the request writes the next version of the configuration.
// Otherwise it reads the znode and sets a watch on it. Nothing is sent while a request is in flight
// or a watch is set.
func (z *ZnodeSource) Request(isPublish bool, now time.Duration, out *protocols.Effects) {
	switch {
	case z.Xid != 0 || z.HasWatch:
	case isPublish:
		z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.SetData, Path: configPath, Version: -1}, false, out)
	default:
		z.Xid, _ = z.Session.Submit(now, tree.Operation{Op: tree.GetData, Path: configPath}, true, out)
	}
}

// ConfigClient is a node that publishes new versions of a configuration that applications share, or
// that subscribes to those versions.
type ConfigClient struct {
	// Source gives access to the configuration.
	Source ConfigSource
	// Interval is the time between a publisher's changes, or the longest time between polls.
	Interval time.Duration
	// ChangesLeft is the number of versions that a publisher has yet to create.
	ChangesLeft uint64
	// NoteKind selects the client's role, and is the kind of event that it reports to the checkers.
	// It is protocols.ConfigPublished for a publisher and protocols.ConfigLearned for a subscriber. It is
	// "" for the client that a ConfigCache uses to refresh its copy.
	NoteKind protocols.NoteKind
	// MaxStaleness is the promised delay, in milliseconds, within which a subscriber learns of a
	// change. It is 0 if there is no promise.
	MaxStaleness uint64

	// Version is the last version that the client has published or learned.
	Version uint64
}

// Step handles one event at an application that publishes, or subscribes to, a shared
// configuration. When its timer fires, a publisher creates the next version of the configuration,
// and a subscriber polls for a new version. Each version that is published or learned is reported
// to the checkers.
func (c *ConfigClient) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	version, hasVersion := c.Source.Step(now, event, out)
	_, boots := event.(protocols.Recovered)
	if hasVersion {
		c.Version = version
		c.ChangesLeft = max(c.ChangesLeft, 1) - 1
	}
	if c.NoteKind != "" && (hasVersion || boots && c.NoteKind == protocols.ConfigLearned) {
		out.Note(protocols.Note{Kind: c.NoteKind, Slot: c.Version, Term: c.MaxStaleness})
	}
	fired, _ := event.(protocols.TimerFired)
	looks := fired.Timer == timerPoll
	publishes := c.NoteKind == protocols.ConfigPublished
	if !looks && !boots || publishes && c.ChangesLeft == 0 {
		return
	}
	if looks {
		c.Source.Request(publishes, now, out)
	}
	least := c.Interval / 2 // Jitter keeps subscribers from polling at the same instant.
	if publishes {
		least = c.Interval
	}
	out.SetTimer(timerPoll, least, c.Interval)
}

// ConfigCache is a server that periodically copies the shared configuration from the key-value
// store, and answers subscribers from its copy.
type ConfigCache struct {
	// Client polls the key-value store, and holds the cached version of the configuration.
	Client ConfigClient
	// LongPollTimeout is how long a subscriber's request may wait for a newer version than the
	// subscriber has. If it is 0, no request waits.
	LongPollTimeout time.Duration
	// Waiting holds the long polls that have no reply yet.
	Waiting []protocols.Requested
}

// timerLongPoll names the timers that end a long poll: a client's request that waits for the shared
// configuration to change. When one fires, the caching server (ConfigCache) answers although
// nothing has changed. The timer's Key is the waiting client's ID.
const timerLongPoll = "long poll"

// Step handles one event at a node that caches shared, versioned settings for subscribing nodes.
// The cache refreshes its copy periodically. It answers a subscriber's read (a long poll) once it
// has a newer version than the subscriber, or when the read times out.
func (c *ConfigCache) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	c.Client.Step(now, event, out)
	if e, asks := event.(protocols.Requested); asks {
		c.Waiting = append(slices.DeleteFunc(c.Waiting, func(r protocols.Requested) bool { return r.Client == e.Client }), e)
		if c.LongPollTimeout != 0 {
			out.SetTimer(protocols.Timer{Name: timerLongPoll, Key: uint64(e.Client)}, c.LongPollTimeout, c.LongPollTimeout)
		}
	}
	fired, _ := event.(protocols.TimerFired)
	c.Waiting = slices.DeleteFunc(c.Waiting, func(r protocols.Requested) bool {
		asked, _ := r.Command.(kv.Command)
		known, _ := strconv.ParseUint(asked.Expect, 10, 64)
		due := c.Client.Version > known || fired.Timer == protocols.Timer{Name: timerLongPoll, Key: uint64(r.Client)}
		if due {
			out.Reply(r.Client, r.Request, kv.Result{Value: fmt.Sprint(c.Client.Version), Found: true})
		}
		return due || c.LongPollTimeout == 0
	})
}

// newConfigSource returns the client through which an application reads or publishes the shared
// configuration: one that uses a znode if the servers run ZooKeeper, and one that uses keys
// otherwise.
func (env *Environment) newConfigSource() ConfigSource {
	each := env.Parameters["versions"] == "each"
	dumped := env.firstNode("dump") != 0
	switch {
	case dumped && env.IsZooKeeper:
		env.Err = errors.New("ZooKeeper subscribers use watches and need no `dump`: remove it, or use a database such as primarybackup")
	case each && (dumped || env.IsZooKeeper):
		env.Fail("versions", "latest, because neither a znode nor a dump server keeps every version")
	case env.IsZooKeeper:
		return &ZnodeSource{Session: env.newSession(20 * env.Tick)}
	}
	return &KeySource{Client: env.newClient(), KeepsEveryVersion: each}
}

// configRecipes returns the definitions of the three example programs that show how to distribute
// configuration data through the cluster. "dump" is a caching server, "publisher" changes the data,
// and "subscriber" follows the changes.
func configRecipes() (dump, publisher, subscriber Recipe) {
	every := protocols.Parameter{Name: "publish", Default: "20", Help: "ticks between two changes of the configuration"}
	changes := protocols.Parameter{Name: "changes", Default: "5", Help: "number of times that each publisher changes the configuration"}
	dumps := protocols.Parameter{Name: "dump", Default: "10", Help: "ticks between two dumps of the database"}
	poll := protocols.Parameter{Name: "poll", Default: "5", Help: "ticks between two polls of a subscriber that does not watch"}
	long := protocols.Parameter{Name: "long_poll", Default: "0", Help: "ticks for which a dump server holds a request until there is a change, 0: it answers at once"}
	versions := protocols.Parameter{
		Name: "versions", Default: "latest", Choices: []string{"latest", "each"},
		Help: "whether the service keeps only the latest version of the configuration, or every version",
	}
	types := protocols.Types{
		"recipes.ConfigClient":         (*ConfigClient)(nil),
		"recipes.ConfigCache":          (*ConfigCache)(nil),
		"recipes.KeySource":            (*KeySource)(nil),
		"recipes.ZnodeSource":          (*ZnodeSource)(nil),
		"recipes.VersionWatcher":       (*VersionWatcher)(nil),
		"recipes.LatestVersionWatcher": (*LatestVersionWatcher)(nil),
	}
	dump = Recipe{
		Name: "dump", Summary: "reads the configuration periodically, and serves it to subscribers", Parameters: []protocols.Parameter{dumps, long}, Types: types,
		New: func(p *Environment) protocols.Node {
			d := &ConfigCache{Client: ConfigClient{Source: p.newConfigSource(), Interval: p.Ticks("dump", 1)}, LongPollTimeout: p.Ticks("long_poll", 0)}
			return &Gateway{Service: d, Servers: slices.Max(p.Servers)}
		},
		SummaryFields: []string{"cached version=Client.Version"},
	}
	publisher = Recipe{
		Name: "publisher", Summary: "changes the configuration a few times", Parameters: []protocols.Parameter{every, changes, versions}, Types: types,
		Notes: []protocols.NoteKind{protocols.ConfigPublished},
		New: func(p *Environment) protocols.Node {
			return &ConfigClient{Source: p.newConfigSource(), Interval: p.Ticks("publish", 1), ChangesLeft: p.Number("changes", 1), NoteKind: protocols.ConfigPublished}
		},
	}
	subscriber = Recipe{
		Name: "subscriber", Summary: "uses the configuration, and follows its changes", Parameters: []protocols.Parameter{poll, versions}, Types: types,
		SummaryFields: []string{"version=Version"}, Notes: []protocols.NoteKind{protocols.ConfigLearned}, Invariants: subscriberInvariants(),
		New: func(p *Environment) protocols.Node {
			f := &ConfigClient{Source: p.newConfigSource(), Interval: p.Ticks("poll", 1), NoteKind: protocols.ConfigLearned}
			if key, polls := f.Source.(*KeySource); polls && len(p.Applications["dump"]) > 0 {
				key.Client.Servers = p.Applications["dump"]
				if hold := p.Ticks("long_poll", 0); hold != 0 {
					key.LongPollRetry = p.Tick
					key.Client.Timeout = key.Client.Timeout + hold
				}
				f.MaxStaleness = uint64((f.Interval + p.Ticks("dump", 1) + p.Tick).Milliseconds()) // One tick allows for message delays.
			}
			return f
		},
	}
	return dump, publisher, subscriber
}

// These are the names of the invariants about the configuration versions that a subscriber sees: it
// never goes back, it misses none, and its version is never too stale.
const (
	versionsMonotone = "versions-monotone"
	versionsAll      = "versions-all"
	versionsFresh    = "versions-fresh"
)

// subscriberInvariants returns the invariants about the versions that a subscriber sees of a shared
// configuration: it never goes back to an older one, misses none, and never lags too far behind.
// Few designs satisfy all of them.
func subscriberInvariants() []protocols.Invariant {
	notes := []protocols.NoteKind{protocols.ConfigPublished, protocols.ConfigLearned}
	wanted := func(name, sentence, source string) protocols.Invariant {
		return protocols.Invariant{Name: name, Statement: sentence, Source: source, Notes: notes, NewWatcher: func() protocols.Watcher { return &VersionWatcher{Invariant: name} }, Timed: name == versionsFresh}
	}
	return []protocols.Invariant{
		wanted(versionsMonotone, "A subscriber never goes back to an older version of the configuration.", "Terry et al., Session Guarantees (1994), monotonic reads"),
		wanted(versionsAll, "A subscriber learns every version of the configuration.", "Apache ZooKeeper: Programmer's Guide, Watches, says that one-time watches do not guarantee this"),
		wanted(versionsFresh, "A subscriber that polls never uses a version that was replaced longer ago than the promised bound.", "diamond: the times between two dumps and two polls"),
		latestVersionInvariant(),
	}
}

// latestVersionInvariant returns the invariant "versions-latest": once all faults are repaired,
// every subscriber learns the latest version of the configuration.
func latestVersionInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name: "versions-latest", Statement: "Once all faults are repaired, each subscriber learns the latest version of the configuration.",
		Source: "the need for a configuration centre", Notes: []protocols.NoteKind{protocols.ConfigPublished, protocols.ConfigLearned}, NewWatcher: func() protocols.Watcher { return &LatestVersionWatcher{} },
	}
}

// VersionWatcher checks an invariant of a simulated application in which subscribers follow the
// numbered versions of a published configuration. Depending on the invariant, subscribers must use
// the versions in order, miss none, or not lag too far behind.
type VersionWatcher struct {
	// Invariant is the name of the invariant to check, such as "versions-monotone".
	Invariant string
	// InUse holds the version that each subscriber uses.
	InUse map[protocols.NodeID]uint64
	// PublishedAt holds the time at which each version was published.
	PublishedAt map[uint64]time.Duration
}

// Observe handles an event that a node reports about the shared configuration. If a version was
// published, Observe records it. If a subscriber has learned a version, Observe compares it with
// the one that this subscriber had before. exercised is true if there was something to check.
// violation is empty unless the check failed.
func (v *VersionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == protocols.ConfigPublished {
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
		return true, i18n.New("recipes.version-went-back", "Node", note.Name, "Version", note.Slot, "Previous", known)
	case v.Invariant == versionsAll && note.Slot > known+1:
		return true, i18n.New("recipes.version-skipped", "Node", note.Name, "Version", note.Slot, "Previous", known)
	case v.Invariant == versionsFresh:
		next := min(known, note.Slot) + 1
		at, published := v.PublishedAt[next]
		if age, bound := note.Time-at, time.Duration(note.Term)*time.Millisecond; bound != 0 && published && age > bound {
			return true, i18n.New("recipes.version-stale", "Node", note.Name, "Version", next-1, "Age", age, "Bound", bound)
		}
		return note.Term != 0, i18n.Message{}
	}
	return true, i18n.Message{}
}

// LatestVersionWatcher checks a simulated service that distributes versioned settings: every
// subscribing node must eventually learn the latest version.
type LatestVersionWatcher struct {
	// Version is the highest version that has been published.
	Version uint64
	// Since is when Version was published.
	Since time.Duration
	// InUse holds the version that each subscriber uses, by node name.
	InUse map[string]uint64
}

// Observe records that a node has published a new version of a shared configuration, or that a
// subscriber has learned a version. It never returns a violation. Subscribers that lag behind are
// reported by the method Pending instead.
func (l *LatestVersionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == protocols.ConfigPublished {
		if note.Slot > l.Version {
			l.Version = note.Slot
			l.Since = note.Time
		}
		return true, i18n.Message{}
	}
	put(&l.InUse, note.Name, note.Slot)
	return false, i18n.Message{}
}

// Pending checks a service in which one node publishes versions of a configuration and others
// subscribe to them. If a subscriber has not learned the latest version, Pending returns a text
// that describes the subscriber, and the time at which the version was published. Otherwise the
// text is empty.
func (l *LatestVersionWatcher) Pending() (missing i18n.Message, since time.Duration) {
	for _, name := range slices.Sorted(maps.Keys(l.InUse)) {
		if l.InUse[name] < l.Version {
			return i18n.New("recipes.version-not-learned", "Node", name, "Version", l.Version), l.Since
		}
	}
	return i18n.Message{}, 0
}

// put sets a key in a map, and allocates the map first if it is nil.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}
