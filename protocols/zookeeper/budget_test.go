package zookeeper

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/zookeeper/tree"
)

func TestBudgetAwaitsNoOtherServer(t *testing.T) {
	b := newFixture(t)
	b.server.Servers = []protocols.NodeID{1, 2, 3}
	b.server.Members = b.server.Servers
	b.server.Options.Budget = 1000
	b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/a"}, false)
	b.commit()
	if answer := b.next(5).(Response); answer.Result.Code != tree.Throttled {
		t.Errorf("the request has the code %d", answer.Result.Code)
	}
}

// TestEventsAreLimited checks that a watcher either gets all events of a huge multi or is disconnected.
func TestEventsAreLimited(t *testing.T) {
	const watchers, writes = 100, 3000
	b := newFixture(t)
	b.connect(5, "writer")
	b.connect(6, "elsewhere")
	watch := func(client protocols.NodeID, path string) {
		b.step(protocols.Received{From: client, Message: Request{Operation: tree.Operation{Op: AddWatch}, WatchRequest: WatchRequest{Path: path}}})
		b.next(client)
	}
	watch(6, "/other")
	for id := protocols.NodeID(10); id < 10+watchers; id++ {
		b.connect(id, fmt.Sprint(id))
		watch(id, "/")
	}
	multi := tree.Operation{Op: tree.Multi}
	for range writes {
		multi.Parts = append(multi.Parts, tree.Operation{Op: tree.SetData, Path: "/", Version: -1})
	}
	b.call(5, multi, false)
	b.commit()
	for id := protocols.NodeID(10); id < 10+watchers; id++ {
		if got := b.got[id]; len(got) >= writes || got[len(got)-1] != (CloseConnection{Reason: ReasonTooManyEvents}) {
			t.Fatalf("watcher %d gets %d messages, the last %+v", id, len(got), got[len(got)-1])
		}
	}
	if answer := b.next(5).(Response); answer.Result.Failed() || len(b.server.Connections) != 2 || len(b.server.Watches.ByPath) != 1 {
		t.Errorf("the multi has the code %d, and %d connections are left", answer.Result.Code, len(b.server.Connections))
	}
}

// Each watch that fires moves the connection's last one, which has a long path if they fire from the end.
func TestLongWatchedPathsAreCharged(t *testing.T) {
	const watches, watcher = 1000, 5
	b := newFixture(t)
	b.connect(watcher, "watcher")
	w := &b.server.Watches
	var outcome tree.Outcome
	for i := range watches {
		w.add(watcher, fmt.Sprint("/", i), DataWatch)
		outcome.Changes = append(outcome.Changes, tree.AppliedChange{Kind: tree.Created, Path: fmt.Sprint("/", watches-1-i)})
	}
	w.add(watcher, strings.Repeat("x", 1<<20), DataWatch)
	if size := w.totalBytes(); size < b.server.Options.WatchBytesMax/64 {
		t.Errorf("a watch on a path of a megabyte counts as %d bytes", size)
	}
	if allocations := testing.AllocsPerRun(1, func() { w.reserve(2 * watches) }); allocations > 0 {
		t.Error("making room for a few watches has copied the map")
	}
	if work := b.server.triggerWatches(&outcome, maxOperationWatchWork, new(protocols.Effects)); work < maxOperationWatchWork {
		t.Errorf("hashing a gigabyte counts as the work %d", work)
	}
}

// replayingLog applies a long log in one step, and records how many outcomes the replica then holds.
type replayingLog struct {
	fakeLog
	kept int
}

func (l *replayingLog) Step(time.Duration, protocols.Event, *protocols.Effects) {
	for range 10 {
		l.Replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.CreateSession}}}})
	}
	l.kept = len(l.Replica.Outcomes)
}

func TestReplayKeepsNoOutcomes(t *testing.T) {
	log := &replayingLog{Replica: &Replica{Tree: *tree.New()}}
	server := &Server{Self: 1, Replicator: log}
	server.Step(0, protocols.Recovered{}, new(protocols.Effects))
	if log.kept > 0 || log.Replica.Zxid != 10 {
		t.Errorf("at zxid %d, the replica holds %d outcomes", log.Replica.Zxid, log.kept)
	}
}

// catchingUpLog applies the same operation many times in one step, and records what the replica then holds.
type catchingUpLog struct {
	*fakeLog
	next              func() tree.Entry
	batches           int
	outcomes, dataSum int
}

func (l *catchingUpLog) Step(time.Duration, protocols.Event, *protocols.Effects) {
	for range l.batches {
		l.Replica.Apply(tree.Batch{Entries: []tree.Entry{l.next()}})
	}
	l.outcomes, l.dataSum = len(l.Replica.Outcomes), 0
	for _, o := range l.Replica.Outcomes {
		l.dataSum += len(o.Result.Data)
	}
}

func TestCatchingUpKeepsBoundedOutcomes(t *testing.T) {
	b := newFixture(t)
	data := strings.Repeat("x", 1<<20)
	b.connect(10, "local")
	b.call(10, tree.Operation{Op: tree.Create, Path: "/a", Data: data}, false)
	b.commit()
	replica, local := b.log.Replica, b.server.Connections[10].Session
	replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.CreateSession, Timeout: 10_000}}}})
	remote := replica.Outcomes[0].Result.Session
	replica.Outcomes = nil
	log := &catchingUpLog{fakeLog: b.log}
	b.server.Replicator = log
	catchUp := func(session int64, batches int, operation tree.Operation) {
		log.batches = batches
		log.next = func() tree.Entry {
			state := replica.Sessions[session]
			return tree.Entry{Session: session, Attachment: state.Attachment, Number: state.Number + 1, Operation: operation}
		}
		b.step(protocols.Persisted{})
	}
	for session, want := range map[int64]int{local: 10 * len(data), remote: len(data)} {
		if catchUp(session, 10, tree.Operation{Op: tree.GetData, Path: "/a"}); log.dataSum != want || len(b.server.Connections) != 1 {
			t.Errorf("session %d: the results hold %d bytes, want %d; there are %d connections", session, log.dataSum, want, len(b.server.Connections))
		}
	}
	catchUp(remote, int(maxObservedWork)/len(data), tree.Operation{Op: tree.SetData, Path: "/a", Data: data, Version: -1})
	if log.outcomes > 0 || len(b.server.Connections) > 0 {
		t.Errorf("after a long step there are %d outcomes and %d connections", log.outcomes, len(b.server.Connections))
	}
}

// TestExpiriesTakeTurns checks that sessions whose ends are expensive expire in separate commits, and that
// the leader deletes the ephemeral znodes that an end has left.
func TestExpiriesTakeTurns(t *testing.T) {
	const sessions, parents = 3, 12
	b := newFixture(t)
	for id := protocols.NodeID(10); id < 10+sessions; id++ {
		b.connect(id, fmt.Sprint(id))
		for i := range parents {
			b.call(id, tree.Operation{Op: tree.Create, Path: fmt.Sprint("/", i)}, false)
			b.call(id, tree.Operation{Op: tree.Create, Path: fmt.Sprint("/", i, "/", id), Flags: tree.Ephemeral}, false)
		}
		b.commit()
	}
	for i := range parents {
		b.call(10, tree.Operation{Op: tree.SetData, Path: fmt.Sprint("/", i), Data: strings.Repeat("x", 1<<20), Version: -1}, false)
	}
	b.commit()
	b.server.Options.Budget = 1_000_000
	tick := func() {
		b.now += 3 * time.Second
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
	tick()
	b.commit()
	tick()
	for open := sessions - 1; open >= 0; open-- {
		held := b.log.Held
		b.log.Held = nil
		for _, command := range held {
			b.log.Replica.Apply(command)
		}
		if b.step(protocols.Persisted{}); len(b.server.tree().Sessions) != open {
			t.Fatalf("%d sessions are open, want %d", len(b.server.tree().Sessions), open)
		}
	}
	left := b.server.tree().EphemeralCount()
	tick()
	if b.commit(); left == 0 || b.server.tree().EphemeralCount()+len(b.server.Expiring) > 0 {
		t.Errorf("the ends leave %d znodes, and the next tick %d", left, b.server.tree().EphemeralCount())
	}
}

// TestManyWatchesAreRemovedInSteps checks that the end of a connection does not remove all its watches at
// once, and that those which remain for a while reach nobody.
func TestManyWatchesAreRemovedInSteps(t *testing.T) {
	const count = 5000
	b := newFixture(t)
	b.connect(5, "attacker")
	b.connect(6, "innocent")
	paths := []string{"/"}
	for i := range count {
		paths = append(paths, fmt.Sprint("/", i))
	}
	b.step(protocols.Received{From: 5, Message: Request{Operation: tree.Operation{Op: SetWatches2}, WatchRequest: WatchRequest{Persistent: paths}}})
	b.next(5)
	b.call(6, tree.Operation{Op: tree.Exists, Path: "/1"}, true)
	b.next(6)
	b.step(protocols.Disconnected{Peer: 5})
	if left := len(b.server.Watches.ByPath); left < count/2 || len(b.server.Dump().Watchers()) != 1 {
		t.Fatalf("one step leaves %d watched paths, and lists %d", left, len(b.server.Dump().Watchers()))
	}
	b.step(protocols.Received{From: 5, Message: ConnectRequest{Secret: "same ID"}})
	if _, isRefused := b.next(5).(CloseConnection); !isRefused {
		t.Error("a new connection inherits the watches")
	}
	b.call(6, tree.Operation{Op: tree.Create, Path: "/1"}, false)
	b.commit()
	if _, isEvent := b.next(6).(WatchEvent); !isEvent || len(b.got[5]) > 0 {
		t.Errorf("the closed connection gets %+v, and the other an event: %v", b.got[5], isEvent)
	}
	b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	if len(b.server.Watches.ByPath) > 0 || b.connect(5, "later").Session == 0 {
		t.Errorf("a tick leaves %d watched paths", len(b.server.Watches.ByPath))
	}
}

// TestDumpOnlyCopiesWatches checks that a dump, during which the server answers nobody, builds nothing per watch.
func TestDumpOnlyCopiesWatches(t *testing.T) {
	const count = 1000
	b := newFixture(t)
	session := SessionID(b.connect(5, "watcher").Session)
	var paths []string
	for i := range count {
		paths = append(paths, fmt.Sprint("/", i))
	}
	b.step(protocols.Received{From: 5, Message: Request{Operation: tree.Operation{Op: SetWatches2}, WatchRequest: WatchRequest{Persistent: paths}}})
	var dump Dump
	allocations := testing.AllocsPerRun(1, func() { dump = b.server.Dump() })
	if listed := len(dump.Watched[session]); listed != count || allocations > count/10 {
		t.Errorf("a dump lists %d of %d watches with %v allocations", listed, count, allocations)
	}
}

// TestRemovedWatchesFreeTheirRoom checks that a connection keeps little room after most of its watches are gone.
func TestRemovedWatchesFreeTheirRoom(t *testing.T) {
	const count, kept = 5000, 7
	var w WatchManager
	for i := range count {
		w.add(5, fmt.Sprint("/", i), DataWatch)
	}
	for i := range count {
		if i != kept {
			w.remove(5, fmt.Sprint("/", i), DataWatch)
		}
	}
	if list := w.ByConnection[5]; len(list) != 1 || cap(list) > count/10 || w.kinds(5, list[0]) != DataWatch || list[0] != fmt.Sprint("/", kept) {
		t.Errorf("the connection watches %q, and has room for %d", list, cap(list))
	}
}

// TestWatchIndexesAgree checks that each watch knows its place in its connection's list, after watches have been
// set, removed and triggered at random.
func TestWatchIndexesAgree(t *testing.T) {
	b := newFixture(t)
	w := &b.server.Watches
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		client, path := protocols.NodeID(5+random.IntN(4)), fmt.Sprint("/", random.IntN(8))
		switch kinds := WatchKinds(1 << random.IntN(3)); random.IntN(8) {
		case 0:
			w.remove(client, path, kinds)
		case 1:
			w.removeConnection(client)
			w.sweep(tickSweepBytes)
		case 2:
			change := tree.AppliedChange{Kind: tree.Deleted, Path: path}
			b.server.triggerWatches(&tree.Outcome{Changes: []tree.AppliedChange{change}}, maxOperationWatchWork, new(protocols.Effects))
		default:
			w.add(client, path, kinds)
		}
		unmatched := 0
		for _, paths := range w.ByConnection {
			unmatched += len(paths)
		}
		for path, watchers := range w.ByPath {
			removed := int32(0)
			for _, watch := range watchers.List {
				if watch.Kinds == 0 {
					removed++
				} else if w.ByConnection[watch.Connection][watch.Position] == path && w.kinds(watch.Connection, path) != 0 {
					unmatched--
				} else {
					t.Fatalf("connection %d does not list %s", watch.Connection, path)
				}
			}
			if removed != watchers.Removed || 2*int(removed) >= len(watchers.List) {
				t.Fatalf("the watchers of %s are %+v", path, watchers)
			}
		}
		if unmatched != 0 {
			t.Fatalf("the indexes differ: %+v", w)
		}
	}
}

// TestWorkBringsSnapshotsForward checks that only an expensive request counts as more than its size in the log.
func TestWorkBringsSnapshotsForward(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	extraBytes := func(o tree.Operation) int {
		var trigger compaction.Trigger
		b.call(5, o, false)
		b.commit()
		trigger.AddWork(b.log.Replica)
		return trigger.Bytes
	}
	large := extraBytes(tree.Operation{Op: tree.Create, Path: "/large", Data: strings.Repeat("x", 1<<20)})
	expensive := extraBytes(tree.Operation{Op: tree.Create, Path: "/large/child"})
	small := extraBytes(tree.Operation{Op: tree.Create, Path: "/small"})
	if large != 0 || expensive < 10_000 || small != 0 {
		t.Errorf("a large, an expensive and a small request add %d, %d and %d bytes", large, expensive, small)
	}
}

// TestDisconnectedWatchersShareOneSweep checks that a write which disconnects many watchers does not also pay
// for removing all their other watches.
func TestDisconnectedWatchersShareOneSweep(t *testing.T) {
	const watchers, watches = 20, 500
	b := newFixture(t)
	for id := protocols.NodeID(10); id < 10+watchers; id++ {
		b.connect(id, fmt.Sprint(id))
		b.server.Watches.add(id, "/", PersistentWatch)
		for i := range watches {
			b.server.Watches.add(id, fmt.Sprint("/", id, "/", i), DataWatch)
		}
	}
	write := tree.Outcome{Changes: []tree.AppliedChange{{Kind: tree.DataChanged, Path: "/"}}}
	b.server.triggerWatches(&write, 0, new(protocols.Effects))
	if left := len(b.server.Watches.ByPath); len(b.server.Connections) > 0 || left < watchers*watches/2 {
		t.Errorf("the write leaves %d connections and %d watched paths", len(b.server.Connections), left)
	}
}

// TestOneTimeWatchesCostMore checks that the work of an event includes the removal of its watch.
func TestOneTimeWatchesCostMore(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	work := func(kinds WatchKinds) tree.Work {
		b.server.Watches.add(5, "/", kinds)
		write := tree.Outcome{Changes: []tree.AppliedChange{{Kind: tree.DataChanged, Path: "/"}}}
		return b.server.triggerWatches(&write, maxOperationWatchWork, new(protocols.Effects))
	}
	if oneTime, persistent := work(DataWatch), work(PersistentWatch); oneTime < 2*persistent || 100_000*oneTime > maxOperationWatchWork {
		t.Errorf("a one-time watch costs %d, and a persistent one %d", oneTime, persistent)
	}
}

// TestDepartedWatchersLeaveNoRoom checks that the last watch on a path keeps no more memory than it is charged for.
func TestDepartedWatchersLeaveNoRoom(t *testing.T) {
	const last = 1000
	var w WatchManager
	for id := protocols.NodeID(1); id <= last; id++ {
		w.add(id, "/path", DataWatch)
	}
	for id := protocols.NodeID(1); id < last; id++ {
		w.removeConnection(id)
	}
	w.sweep(tickSweepBytes)
	if bytes := cap(w.ByPath["/path"].List) * int(reflect.TypeFor[Watch]().Size()); bytes > w.Bytes[last] {
		t.Errorf("the watch keeps %d bytes, and counts as %d", bytes, w.Bytes[last])
	}
}

func TestConnectionsThatCloseTogetherShareOneSweep(t *testing.T) {
	const connections, paths = 3000, 10
	var w WatchManager
	for id := range protocols.NodeID(connections) {
		for i := range paths {
			w.add(id, fmt.Sprint("/", i), DataWatch)
		}
	}
	for id := range protocols.NodeID(connections) {
		w.removeConnection(id)
	}
	if len(w.Closed) < connections*3/4 {
		t.Errorf("one step has removed the watches of %d connections", connections-len(w.Closed))
	}
	w.sweep(tickSweepBytes)
	if len(w.ByPath) > 0 {
		t.Errorf("%d paths are still watched", len(w.ByPath))
	}
}

func TestNewWatchFreesAsMuchAsItTakes(t *testing.T) {
	const connections = 1000
	w := WatchManager{SweptBytes: closingSweepBytes}
	for id := range protocols.NodeID(connections) {
		w.add(id, "/", DataWatch)
	}
	for id := range protocols.NodeID(connections) {
		w.removeConnection(connections - 1 - id)
	}
	long := strings.Repeat("x", 10*watchSize("/")-watchBytes)
	for range 2 { // The second time it takes nothing.
		w.add(connections, long, DataWatch)
		if freed := connections - len(w.Closed); freed != 10 || len(w.ByPath["/"].List) != connections {
			t.Errorf("%d watches are freed, and the list has the length %d", freed, len(w.ByPath["/"].List))
		}
	}
}

func TestLongChecksOfWatchersAreLimitedBetweenTicks(t *testing.T) {
	const watcher = 5
	b := newFixture(t)
	b.connect(watcher, "watcher")
	b.call(watcher, tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "ip", ID: "10.0.0.1"}}}, false)
	b.commit()
	var acl []tree.ACL
	for i := range 1000 {
		acl = append(acl, tree.ACL{Permissions: tree.Read, Identity: tree.Identity{Scheme: "ip", ID: fmt.Sprint("10.1.", i/256, ".", i%256)}})
	}
	open := tree.Entry{Operation: tree.Operation{Op: tree.CreateSession}}
	create := tree.Entry{Session: 1, Attachment: 1, Number: 1, Operation: tree.Operation{Op: tree.Create, Path: "/long", ACL: acl}}
	outcome := tree.New().Apply(tree.Batch{Entries: []tree.Entry{open, create}}).(tree.Outcomes)[1]
	b.server.Watches.add(watcher, "/long", PersistentWatch)
	write := func(times int) (isConnected bool) {
		for range times {
			b.server.triggerWatches(&outcome, maxOperationWatchWork, new(protocols.Effects))
		}
		_, isConnected = b.server.Connections[watcher]
		return isConnected
	}
	write(200)
	b.server.limitWatches(new(protocols.Effects))
	if !write(200) || write(200) {
		t.Error("the watcher is not disconnected exactly when the checks since the last tick have cost too much")
	}
}
