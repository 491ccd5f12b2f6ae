package zookeeper

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/zookeeper/tree"
)

// fakeLog is a single-node replicator that applies commands only when the test commits them.
type fakeLog struct {
	Replica *Replica
	Held    []protocols.Command
	Led     protocols.NodeID // who leads
	// Refuses is why it does not change the members.
	Refuses string
	Writes  pending.Writes
}

func (l *fakeLog) PendingWrites() *pending.Writes { return &l.Writes }

func (l *fakeLog) StateMachine() protocols.StateMachine { return l.Replica }
func (l *fakeLog) CurrentLeader() protocols.NodeID      { return l.Led }

func (l *fakeLog) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, ok := event.(protocols.Requested); ok {
		if _, query := l.Replica.Query(e.Command); query {
			out.Reply(e.Client, e.Request, nil)
			return
		}
		if change, ok := e.Command.(protocols.Reconfigure); ok && l.Refuses != "" {
			out.Refuse(e.Client, e.Request, l.Refuses)
			return
		} else if ok {
			out.Note(protocols.Note{Kind: protocols.MembershipChanged, Value: change})
			out.Reply(e.Client, e.Request, nil)
			return
		}
		l.Held = append(l.Held, e.Command)
	}
}

// fixture holds a server under test and the messages that it has sent to the test's clients.
type fixture struct {
	*testing.T
	server *Server
	log    *fakeLog
	now    time.Duration
	got    map[protocols.NodeID][]protocols.Message
	notes  []protocols.Note
	xid    int32
}

func newFixture(t *testing.T) *fixture {
	l := &fakeLog{Writes: pending.Writes{Window: flow.Window{Limit: 1 << 30}}, Led: 1, Replica: &Replica{Tree: *tree.New()}}
	b := &fixture{T: t, log: l, got: map[protocols.NodeID][]protocols.Message{}}
	b.server = &Server{
		Self: 1, Servers: []protocols.NodeID{1}, Replicator: l,
		Options: Options{
			Tick: 100 * time.Millisecond, MinSessionTimeout: 1000, MaxSessionTimeout: 10_000, MaxBatchLength: 1000, MinVoters: 2,
			WatchBytesMax: 512 << 20, RequestBytesMax: 128 << 20,
		},
	}
	b.step(protocols.Recovered{})
	return b
}

func (b *fixture) step(event protocols.Event) {
	var out protocols.Effects
	b.server.Step(b.now, event, &out)
	for _, effect := range out {
		if send, ok := effect.(protocols.Send); ok {
			b.got[send.To] = append(b.got[send.To], send.Message)
		} else if note, ok := effect.(protocols.Note); ok {
			b.notes = append(b.notes, note)
		}
	}
}

// commit applies the proposed commands and steps the server, so that it processes their outcomes.
func (b *fixture) commit() {
	for len(b.log.Held) > 0 {
		held := b.log.Held
		b.log.Held = nil
		for _, command := range held {
			b.log.Replica.Apply(command)
		}
		b.step(protocols.Persisted{})
	}
}

// connect opens or resumes a session for a client, and returns the server's response.
func (b *fixture) connect(client protocols.NodeID, secret string) ConnectResponse {
	b.Helper()
	b.step(protocols.Received{From: client, Message: ConnectRequest{Timeout: 2000, Secret: secret}})
	b.commit()
	return b.next(client).(ConnectResponse)
}

func (b *fixture) call(client protocols.NodeID, o tree.Operation, watch bool) {
	b.xid++
	o.ACL = tree.OpenACL()
	b.step(protocols.Received{From: client, Message: Request{Xid: b.xid, Operation: o, Watch: watch}})
}

// next removes and returns the next message that the server has sent to a client.
func (b *fixture) next(client protocols.NodeID) protocols.Message {
	b.Helper()
	if len(b.got[client]) == 0 {
		b.Fatalf("client %d got nothing", client)
	}
	message := b.got[client][0]
	b.got[client] = b.got[client][1:]
	return message
}

// TestResponsesComeInOrder checks that a read between two writes of one client sees the first write
// but not the second, although both are in one batch.
func TestResponsesComeInOrder(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x", Data: "1"}, false)
	b.call(5, tree.Operation{Op: tree.SetData, Path: "/x", Data: "2", Version: -1}, false)
	b.call(5, tree.Operation{Op: tree.GetData, Path: "/x"}, false)
	b.call(5, tree.Operation{Op: tree.SetData, Path: "/x", Data: "3", Version: -1}, false)
	b.call(5, tree.Operation{Op: tree.GetData, Path: "/x"}, false)
	b.commit()
	var data []string
	for xid := int32(1); xid <= 5; xid++ {
		answer := b.next(5).(Response)
		if answer.Xid != xid || answer.Result.Code != tree.OK {
			t.Fatalf("answer %d is %+v", xid, answer)
		}
		data = append(data, answer.Result.Data)
	}
	if want := []string{"", "", "2", "", "3"}; !slices.Equal(data, want) {
		t.Errorf("reads between writes got %q, want %q", data, want)
	}
}

// TestEventsComeFirst checks that a client gets a watch event before a response that shows the
// change.
func TestEventsComeFirst(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.connect(6, "b")
	b.call(5, tree.Operation{Op: tree.Exists, Path: "/x"}, true)
	b.next(5)
	b.call(6, tree.Operation{Op: tree.Create, Path: "/x"}, false)
	b.call(5, tree.Operation{Op: tree.Sync, Path: "/"}, false)
	b.call(5, tree.Operation{Op: tree.Exists, Path: "/x"}, false)
	b.commit()
	if event, ok := b.next(5).(WatchEvent); !ok || event.Change.Kind != tree.Created || event.Change.Path != "/x" {
		t.Errorf("first came %+v", event)
	}
	b.next(5)
	if answer := b.next(5).(Response); answer.Result.Code != tree.OK {
		t.Errorf("then %+v", answer)
	}
}

// TestSessionMoves checks that resuming a session on a new connection ends the old connection and
// its last request.
func TestSessionMoves(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a")
	b.step(protocols.Received{From: 6, Message: ConnectRequest{Timeout: 2000, Secret: "b", Session: session.Session, Password: session.Password}})
	b.commit()
	if moved := b.next(6).(ConnectResponse); moved.Session != session.Session {
		t.Errorf("the session went on as %+v", moved)
	}
	if _, over := b.next(5).(CloseConnection); !over {
		t.Error("the first connection goes on")
	}
	b.step(protocols.Received{From: 7, Message: ConnectRequest{Timeout: 2000, Secret: "c", Session: session.Session, Password: "wrong"}})
	b.commit()
	if refused := b.next(7).(ConnectResponse); refused.Session != 0 {
		t.Errorf("a wrong password opens %+v", refused)
	}
}

// TestSilentSessionsExpire checks that the leader expires a silent client's session, but not before
// its timeout.
func TestSilentSessionsExpire(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x", Flags: tree.Ephemeral}, false)
	b.commit()
	lasts := func() bool { _, there := b.log.Replica.Stat("/x"); return there }
	for ; b.now < 10*time.Second && lasts(); b.now += 100 * time.Millisecond {
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		b.commit()
	}
	if b.now < 2*time.Second || b.now > 3100*time.Millisecond {
		t.Errorf("a session of 2s ended after %v", b.now)
	}
}

// TestElectedAgain checks that a re-elected leader gives all sessions their full timeout.
func TestElectedAgain(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a").Session
	tick := protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}}
	b.step(tick)
	b.log.Led = 2
	b.step(tick)
	b.now, b.log.Led = 3*time.Second, 1
	for range 2 {
		b.step(tick)
		b.commit()
	}
	if _, open := b.server.tree().Sessions[session]; !open {
		t.Error("a session of 2s that another leader has kept ended at once")
	}
}

// TestServesAfterSnapshot checks that a server that installs a snapshot disconnects its clients and
// serves new connections.
func TestServesAfterSnapshot(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x"}, false)
	other := tree.New()
	other.Restore(b.log.Replica.Snapshot())
	for _, command := range b.log.Held {
		other.Apply(command) // it was executed, and this server does not see how
	}
	b.log.Held = nil
	b.log.Replica.Restore(other.Snapshot())
	b.step(protocols.Persisted{})
	if _, over := b.next(5).(CloseConnection); !over {
		t.Error("a client that waits for an answer is kept")
	}
	for range 20 { // it asks again for what it does not see executed
		b.now += 100 * time.Millisecond
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		b.commit()
	}
	b.connect(6, "b")
}

// TestQuotasAreEnforcedIfEnabled checks that the option to enforce quotas reaches the replicas
// through the log.
func TestQuotasAreEnforcedIfEnabled(t *testing.T) {
	for _, hold := range []bool{false, true} {
		b := newFixture(t)
		b.server.Options.EnforceQuota = hold
		b.step(protocols.Received{From: 5, Message: ConnectRequest{Timeout: 2000, Secret: "a"}})
		if batch := b.log.Held[0].(tree.BudgetedBatch); batch.EnforceQuotas != hold {
			t.Errorf("with enforceQuota %v the log says %v", hold, batch.EnforceQuotas)
		}
	}
}

// TestBatchPresumedLostTakesEffect checks that later requests are not blocked if a batch from
// before a leader change is committed after all.
func TestBatchPresumedLostTakesEffect(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x"}, false)
	b.server.InFlight = nil // the leader was lost: what is open will be asked for once more
	b.commit()
	b.next(5)
	for _, path := range []string{"/y", "/z"} {
		b.call(5, tree.Operation{Op: tree.Create, Path: path}, false)
		b.commit()
		if answer := b.next(5).(Response); answer.Result.Path != path {
			t.Errorf("asked for %s it answers %+v", path, answer)
		}
	}
}

// TestListsStayOutOfTheLog checks that a write waits for an earlier listing, so that only one
// server computes the list.
func TestListsStayOutOfTheLog(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x"}, false)
	b.call(5, tree.Operation{Op: tree.GetChildren, Path: "/x"}, false)
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x/y"}, false)
	if len(b.server.Queue) != 1 {
		t.Errorf("to be replicated: %+v", b.server.Queue)
	}
	b.commit()
	for xid := int32(1); xid <= 3; xid++ {
		if answer := b.next(5).(Response); answer.Xid != xid || answer.Result.Code != tree.OK || answer.Result.Children != nil {
			t.Errorf("answer %d is %+v", xid, answer)
		}
	}
}

// TestTooManyWatches checks that only the client with the most watches is disconnected when the
// limit is exceeded.
func TestTooManyWatches(t *testing.T) {
	b := newFixture(t)
	for _, id := range []protocols.NodeID{5, 6} {
		b.connect(id, string(rune(id)))
		b.call(id, tree.Operation{Op: tree.Exists, Path: "/x"}, true)
		b.next(id)
	}
	b.server.Watches.Bytes[6] += b.server.Options.WatchBytesMax - 3*watchBytes
	for _, path := range []string{"/x", "/y"} {
		if len(b.got[6]) > 0 {
			t.Fatalf("below the limit the client gets %+v", b.got[6])
		}
		b.call(5, tree.Operation{Op: tree.Exists, Path: path}, true)
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
	if _, over := b.next(6).(CloseConnection); !over || b.server.Status().Watches != 2 {
		t.Errorf("disconnected: %v; watches: %+v", over, b.server.Watches)
	}
}

// TestConnectionAfterAnElection checks that the time without a leader does not count against a
// client that connects right after an election.
func TestConnectionAfterAnElection(t *testing.T) {
	b := newFixture(t)
	b.now += time.Second
	b.connect(5, "a")
	b.now += 100 * time.Millisecond
	if b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}}); len(b.got[5]) > 0 {
		t.Errorf("the client gets %+v", b.got[5])
	}
}

// TestLeaderStampsTheTime checks that only the leader's clock sets the tree's time. A clock that is
// slightly behind does not move the time back, but a large correction does.
func TestLeaderStampsTheTime(t *testing.T) {
	leader, follower := newFixture(t), newFixture(t)
	leader.server.Servers = []protocols.NodeID{1, 2}
	follower.server.Self, follower.server.Servers = 2, leader.server.Servers
	follower.step(protocols.Requested{Command: WallClock(99 * time.Hour)})
	follower.step(protocols.Received{From: 7, Message: ConnectRequest{Timeout: 2000, Secret: "s"}})
	submit := follower.next(1)
	for _, c := range []struct{ clock, want time.Duration }{
		{5 * time.Hour, 5 * time.Hour}, {5*time.Hour - time.Second, 5 * time.Hour}, {time.Hour, time.Hour},
	} {
		leader.step(protocols.Requested{Command: WallClock(c.clock)})
		leader.step(protocols.Received{From: 2, Message: submit})
		leader.commit()
		if got := leader.log.Replica.Time; got != c.want.Milliseconds() {
			t.Errorf("the leader's clock shows %v, and the tree's %d ms", c.clock, got)
		}
	}
}

// TestEmptyContainerIsDeletedWithinOneInterval checks that an empty container remains for a while,
// but no longer than in ZooKeeper.
func TestEmptyContainerIsDeletedWithinOneInterval(t *testing.T) {
	const interval = 6 // ticks
	for phase := range interval {
		b := newFixture(t)
		b.server.Options.ContainerInterval = interval * b.server.Options.Tick
		b.connect(7, "a")
		thereAfter := func(ticks int) bool {
			for range ticks {
				b.now += b.server.Options.Tick
				b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
				b.commit()
			}
			_, there := b.server.tree().Stat("/c")
			return there
		}
		thereAfter(phase)
		b.call(7, tree.Operation{Op: tree.CreateContainer, Path: "/c", Flags: tree.Container}, false)
		b.call(7, tree.Operation{Op: tree.Create, Path: "/c/x"}, false)
		b.call(7, tree.Operation{Op: tree.Delete, Path: "/c/x", Version: -1}, false)
		b.commit()
		if early, late := !thereAfter(interval/2), thereAfter(interval/2); early || late {
			t.Errorf("emptied at tick %d: deleted too early %v, too late %v", phase, early, late)
		}
	}
}

func TestWriteThatWaitsForAnUndoDrivesItOn(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "writer")
	backup := []tree.Znode{{Path: "/a"}, {Path: "/a/last", Data: "old"}}
	for i := range 3 {
		backup = append(backup, tree.Znode{Path: fmt.Sprint("/a/", i), Data: strings.Repeat(" ", tree.GraftBytesMax)})
	}
	b.log.Replica.Apply(tree.StageGraft{ID: 1, Root: "/a", Part: 1, Last: true, Nodes: backup, SparesNewer: true})
	b.log.Replica.Apply(tree.AdvanceGraft{})
	b.got[5] = nil
	b.step(protocols.Received{From: 5, Message: Request{Operation: tree.Operation{Op: tree.Create, Path: "/a/last", ACL: tree.OpenACL()}}})
	for range len(backup) {
		held := b.log.Held
		b.log.Held = nil
		for _, command := range held {
			b.log.Replica.Apply(command)
		}
		b.step(protocols.Persisted{})
	}
	if code := b.next(5).(Response).Result.Code; code != tree.NodeExists {
		t.Errorf("the write gets %v", code)
	}
}

func TestRestoredWatchesFollowTheACL(t *testing.T) {
	ann := tree.Identity{Scheme: "digest", ID: "ann:hash"}
	acl := []tree.ACL{{Permissions: tree.All, Identity: ann}}
	for i := range 1000 {
		acl = append(acl, tree.ACL{Permissions: tree.Read, Identity: tree.Identity{Scheme: "digest", ID: fmt.Sprint(i, ":hash")}})
	}
	b := newFixture(t)
	b.connect(5, "ann")
	b.connect(6, "outsider")
	b.call(5, tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{ann}}, false)
	b.step(protocols.Received{From: 5, Message: Request{Operation: tree.Operation{Op: tree.Create, Path: "/x", ACL: acl}}})
	b.commit()
	restore := func(client protocols.NodeID, paths ...string) (events int) {
		b.got[client] = nil
		watches := WatchRequest{Data: paths, Exist: paths, Children: paths}
		b.step(protocols.Received{From: client, Message: Request{Operation: tree.Operation{Op: SetWatches}, WatchRequest: watches}})
		return len(slices.DeleteFunc(b.got[client], func(m protocols.Message) bool { _, isEvent := m.(WatchEvent); return !isEvent }))
	}
	if owner, outsider := restore(5, "/x"), restore(6, "/x"); owner != 3 || outsider != 0 {
		t.Errorf("the owner gets %d events and the outsider %d", owner, outsider)
	}
	check := func(client protocols.NodeID, op tree.Op) tree.Code {
		b.got[client] = nil
		b.step(protocols.Received{From: client, Message: Request{Operation: tree.Operation{Op: op}, WatchRequest: WatchRequest{Path: "/x", Kind: 2}}})
		return b.next(client).(Response).Result.Code
	}
	if owner, outsider := check(5, CheckWatches), check(6, RemoveWatches); owner != tree.NoWatcher || outsider != tree.OK {
		t.Errorf("after restoring, the owner's watch gives %v, and the outsider's %v", owner, outsider)
	}
	b.step(protocols.Received{From: 6, Message: Request{Operation: tree.Operation{Op: SetWatches}, WatchRequest: WatchRequest{RelativeZxid: 1 << 40, Data: []string{"/x"}}}})
	b.call(5, tree.Operation{Op: tree.SetData, Path: "/x", Version: -1}, false)
	if code := check(6, CheckWatches); code != tree.OK {
		t.Errorf("the outsider learns of a change from %v", code)
	}
	costOf := func(since int64) tree.Work {
		return b.server.setWatches(6, nil, &WatchRequest{RelativeZxid: since, Data: []string{"/x"}}, &protocols.Effects{})
	}
	if changed, unchanged := costOf(0), costOf(1<<40); changed != unchanged {
		t.Errorf("the outsider learns of a change from the costs %d and %d", changed, unchanged)
	}
	if events := restore(6, "/x/absent"); events != 2 {
		t.Errorf("a znode that does not exist has no ACL, but causes %d events", events)
	}
	restore(6, slices.Repeat([]string{"/x"}, 10_000)...)
	if _, isConnected := b.server.Connections[6]; isConnected {
		t.Error("the work of checking ACLs has no limit")
	}
}

// TestWatchEventsFollowIdentitiesInLogOrder checks that a client's identities at the time of a change
// decide whether it is notified, although they change again in the same log entry.
func TestWatchEventsFollowIdentitiesInLogOrder(t *testing.T) {
	ann := []tree.Identity{{Scheme: "digest", ID: "ann:hash"}}
	logIn := tree.Operation{Op: tree.Authenticate, Identities: ann}
	create := tree.Operation{Op: tree.Create, Path: "/x", ACL: []tree.ACL{{Permissions: tree.All, Identity: ann[0]}}}
	for name, test := range map[string]struct {
		operations []tree.Operation
		events     int
	}{
		"login before": {[]tree.Operation{logIn, create}, 1},
		"login after":  {[]tree.Operation{create, logIn}, 0},
		"close after":  {[]tree.Operation{logIn, create, {Op: tree.CloseSession}}, 1},
	} {
		b := newFixture(t)
		b.connect(5, "a")
		b.call(5, tree.Operation{Op: tree.Exists, Path: "/x"}, true)
		b.call(5, tree.Operation{Op: tree.Sync, Path: "/"}, false) // While it is in flight, the others form a batch.
		for _, o := range test.operations {
			b.step(protocols.Received{From: 5, Message: Request{Operation: o}})
		}
		b.commit()
		events := slices.DeleteFunc(b.got[5], func(m protocols.Message) bool {
			_, isEvent := m.(WatchEvent)
			return !isEvent
		})
		if len(events) != test.events {
			t.Errorf("%s: got %v, want %d events", name, events, test.events)
		}
	}
}
