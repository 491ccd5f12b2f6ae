package zookeeper

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

const three = "server.1=a:1:2,server.2=b:1:2,server.3=c:1:2"

// newReconfigFixture returns a fixture whose server leads three servers and publishes their
// addresses.
func newReconfigFixture(t *testing.T) *fixture {
	b := newFixture(t)
	b.server.Members = []protocols.NodeID{1, 2, 3}
	b.server.Options.Specs, _ = ParseSpecs(three)
	b.server.Options.ReconfigEnabled = true
	b.tick()
	return b
}

func (b *fixture) tick() {
	b.now += 2 * time.Second
	b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	b.commit()
}

// enter opens a session, as the superuser or as an ordinary client.
func (b *fixture) enter(client protocols.NodeID, super bool) {
	connect := ConnectRequest{Timeout: 10_000, Secret: string(rune(client))}
	if super {
		connect.Identities = []tree.Identity{{Scheme: "super"}}
	}
	b.step(protocols.Received{From: client, Message: connect})
	b.commit()
	b.next(client)
}

func (b *fixture) change(client protocols.NodeID, change ReconfigRequest) tree.Result {
	b.Helper()
	b.xid++
	b.step(protocols.Received{From: client, Message: Request{Xid: b.xid, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change}})
	b.commit()
	return b.next(client).(Response).Result
}

// TestClientsChangeMembers checks that reconfig requests get the same results and errors as in
// ZooKeeper.
func TestClientsChangeMembers(t *testing.T) {
	const four = "server.4=d:1:2:participant;d:9"
	for _, c := range []struct {
		name     string
		user     bool
		change   ReconfigRequest
		refuses  string
		code     tree.Code
		voters   []protocols.NodeID
		wantData string
	}{
		{name: "joining", change: ReconfigRequest{Joining: four, FromVersion: -1}, voters: []protocols.NodeID{1, 2, 3, 4}, wantData: "server.3=c:1:2:participant\n" + four + "\nversion="},
		{name: "leaving", change: ReconfigRequest{Leaving: "3", FromVersion: -1}, voters: []protocols.NodeID{1, 2}, wantData: "server.2=b:1:2:participant\nversion="},
		{name: "observer", change: ReconfigRequest{Joining: "server.9=d:1:2:observer;9", FromVersion: -1}, voters: []protocols.NodeID{1, 2, 3}, wantData: "server.9=d:1:2:observer;0.0.0.0:9\n"},
		{name: "all", change: ReconfigRequest{Members: "server.3=c:1:2\nserver.2=b:1:2", FromVersion: -1}, voters: []protocols.NodeID{2, 3}, wantData: "server.2=b:1:2:participant\nserver.3"},
		{name: "user", user: true, change: ReconfigRequest{Leaving: "3", FromVersion: -1}, code: tree.NoAuth},
		{name: "user's nonsense", user: true, change: ReconfigRequest{Joining: "some thing", FromVersion: -1}, code: tree.BadArguments},
		{name: "user's long request", user: true, change: ReconfigRequest{Joining: strings.Repeat("x", 1000), FromVersion: -1}, code: tree.NoAuth},
		{name: "long request", change: ReconfigRequest{Joining: strings.Repeat("x", 1000), FromVersion: -1}, code: tree.BadArguments},
		{name: "version", change: ReconfigRequest{Leaving: "3", FromVersion: 99}, code: tree.BadVersion},
		{name: "nonsense", change: ReconfigRequest{Joining: "some thing", FromVersion: -1}, code: tree.BadArguments},
		{name: "no port for clients", change: ReconfigRequest{Joining: "server.4=d:1:2", FromVersion: -1}, code: tree.BadArguments},
		{name: "a port that is taken", change: ReconfigRequest{Joining: "server.4=c:2:3;9", FromVersion: -1}, code: tree.BadArguments},
		{name: "one client port on all addresses of two hosts", change: ReconfigRequest{Joining: "server.4=d:1:2;9,server.5=e:1:2:observer;9", FromVersion: -1}, voters: []protocols.NodeID{1, 2, 3, 4}},
		{name: "one is left", change: ReconfigRequest{Leaving: "2,3", FromVersion: -1}, code: tree.BadArguments},
		{name: "no quorum", change: ReconfigRequest{Joining: four, FromVersion: -1}, refuses: protocols.NoQuorum, code: tree.NewConfigNoQuorum},
		{name: "another", change: ReconfigRequest{Joining: four, FromVersion: -1}, refuses: protocols.Conflict, code: tree.ReconfigInProgress},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newReconfigFixture(t)
			before, _ := b.server.tree().Configuration()
			b.enter(5, !c.user)
			b.enter(6, false)
			b.call(6, tree.Operation{Op: tree.GetData, Path: "/zookeeper/config"}, true)
			b.next(6)
			b.log.Refuses = c.refuses
			result := b.change(5, c.change)
			if result.Code != c.code || !strings.Contains(result.Data, c.wantData) {
				t.Errorf("%+v", result)
			}
			if c.code != tree.OK {
				if after, _ := b.server.tree().Configuration(); after != before || len(b.got[6]) > 0 {
					t.Errorf("refused, and it is %q", after)
				}
			} else if event := b.next(6).(WatchEvent); event.Change.Kind != tree.DataChanged || !slices.Equal(b.server.Members, c.voters) {
				t.Errorf("the members are %v, and the watcher gets %+v", b.server.Members, event)
			}
			b.call(5, tree.Operation{Op: tree.Create, Path: "/x"}, false)
			b.commit()
			if answer := b.next(5).(Response); answer.Result.Code != tree.OK {
				t.Errorf("then the client is answered %+v", answer)
			}
		})
	}
}

// Only a client with the permission names a new server, and its request waits until that has caught up, or for half its timeout.
func TestReconfigWaitsForANewVoter(t *testing.T) {
	change := ReconfigRequest{Joining: "server.4=d:1:2;9", FromVersion: -1}
	for ticksToCatchUp, want := range map[int]tree.Code{1: tree.OK, 3: tree.NewConfigNoQuorum} {
		b := newReconfigFixture(t)
		b.server.Options.AddsServers = true
		b.enter(5, true)
		b.enter(6, false)
		if code := b.change(6, change).Code; code != tree.NoAuth || b.server.NamedServers()[1] != "" {
			t.Fatalf("without the permission, the code is %d, and the leader names %q", code, b.server.NamedServers())
		}
		b.log.Refuses = protocols.NotCaughtUp
		b.step(protocols.Received{From: 5, Message: Request{Xid: 9, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change}})
		if named := b.server.NamedServers()[1]; !strings.Contains(named, "server.4=d:1:2") {
			t.Fatalf("the leader names %q", named)
		}
		for range ticksToCatchUp {
			b.log.Refuses = protocols.NotCaughtUp
			b.tick()
		}
		b.log.Refuses = ""
		b.tick()
		if got := b.next(5).(Response).Result.Code; got != want {
			t.Errorf("after %d ticks, the code is %d, want %d", ticksToCatchUp, got, want)
		}
	}
}

// TestClientsAreNotifiedOfMembers checks that /zookeeper/config lists the current voters, whoever
// changed them.
func TestClientsAreNotifiedOfMembers(t *testing.T) {
	b := newReconfigFixture(t)
	configText := func() string { text, _ := b.server.tree().Configuration(); return text }
	if want := "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\n"; configText() != want {
		t.Errorf("%q, want %q", configText(), want)
	}
	b.step(protocols.Requested{Client: 7, Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 3}}})
	b.tick()
	if want := "server.1=a:1:2:participant\nserver.3=c:1:2:participant\n"; configText() != want {
		t.Errorf("%q, want %q", configText(), want)
	}
	zxid := b.server.tree().Zxid
	if b.tick(); b.server.tree().Zxid != zxid {
		t.Error("it is written again")
	}
}

// TestReconfigWithLostLeader checks that a client is disconnected if the leader changes during its
// reconfig request, and that its next request is not mistaken for a duplicate.
func TestReconfigWithLostLeader(t *testing.T) {
	b := newReconfigFixture(t)
	b.enter(5, true)
	b.server.Leader = 2
	b.server.Replicator = &fakeFollower{fakeLog: b.log, by: 2}
	b.step(protocols.Received{From: 5, Message: Request{Xid: 1, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: ReconfigRequest{Leaving: "3", FromVersion: -1}}})
	if asked, ok := b.next(2).(ForwardReconfig); !ok || asked.Change.Leaving != "3" {
		t.Errorf("the leader is told %+v", asked)
	}
	b.server.Replicator = &fakeFollower{fakeLog: b.log, by: 3}
	b.step(protocols.Persisted{})
	if _, over := b.next(5).(CloseConnection); !over {
		t.Error("the client waits")
	}
}

// fakeFollower is a fakeLog that reports another node as the leader.
type fakeFollower struct {
	*fakeLog
	by protocols.NodeID
}

func (l *fakeFollower) CurrentLeader() protocols.NodeID { return l.by }

// TestConfigIsWrittenBeforeClientsRead checks that a client that connects right after an election
// finds the configuration in /zookeeper/config.
func TestConfigIsWrittenBeforeClientsRead(t *testing.T) {
	b := newFixture(t)
	b.server.Members = []protocols.NodeID{1, 2, 3}
	b.server.Options.Specs, _ = ParseSpecs(three)
	b.server.Leader = 0
	b.step(protocols.Disconnected{Peer: 2})
	b.commit()
	if text, _ := b.server.tree().Configuration(); b.server.Leader == 0 || !strings.Contains(text, "server.3=c:1:2") {
		t.Errorf("%d leads, the configuration is %q", b.server.Leader, text)
	}
}

// TestConcurrentReconfigsLoseNoChange checks that a reconfig request is refused while an earlier change
// has not reached /zookeeper/config. It would otherwise build on the old list, and undo that change.
func TestConcurrentReconfigsLoseNoChange(t *testing.T) {
	second := ReconfigRequest{Joining: "server.8=e:1:2:observer;8", FromVersion: -1}
	reconfig := func(change ReconfigRequest) protocols.Event {
		return protocols.Received{From: 5, Message: Request{Xid: 1, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change}}
	}
	for name, first := range map[string]protocols.Event{
		"observer": reconfig(ReconfigRequest{Joining: "server.9=d:1:2:observer;9", FromVersion: -1}),
		"voter":    reconfig(ReconfigRequest{Leaving: "3", FromVersion: -1}),
		"operator": protocols.Requested{Client: 7, Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}},
	} {
		b := newReconfigFixture(t)
		b.enter(5, true)
		b.enter(6, true)
		b.step(first)
		if result := b.change(6, second); result.Code != tree.ReconfigInProgress {
			t.Errorf("%s: the second change has the result %+v", name, result)
		}
	}
}

// TestLostReconfigClosesConnection checks that a client does not wait for ever if its reconfig request
// is lost on the way to a leader that stays in office.
func TestLostReconfigClosesConnection(t *testing.T) {
	b := newReconfigFixture(t)
	b.enter(5, true)
	b.server.Leader = 2
	b.server.Replicator = &fakeFollower{fakeLog: b.log, by: 2}
	b.step(protocols.Received{From: 5, Message: Request{Xid: 1, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: ReconfigRequest{Leaving: "3", FromVersion: -1}}})
	for range 5 { // This is the session timeout.
		b.tick()
	}
	if len(b.got[5]) > 0 {
		t.Errorf("within its session timeout the client gets %+v", b.got[5])
	}
	b.tick()
	if _, closed := b.next(5).(CloseConnection); !closed {
		t.Error("the client waits")
	}
}

// TestRefusedReconfigKeepsSessionAlive checks that a reconfig request counts as a sign of life even if
// reconfiguration is disabled.
func TestRefusedReconfigKeepsSessionAlive(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "secret").Session
	for range 10 { // The session timeout is 2 s.
		b.now += 500 * time.Millisecond
		b.call(5, tree.Operation{Op: tree.Reconfigure}, false)
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		b.commit()
	}
	if _, open := b.server.tree().Sessions[session]; !open {
		t.Error("the session has expired")
	}
}

// A leader may fail after the voters have changed and before it has written the znode. Its successor
// takes the text from the consensus protocol, but only as long as the znode has not changed since.
func TestNextLeaderCompletesAChange(t *testing.T) {
	const changed = "server.1=a:1:2:participant;a:9\nserver.2=b:1:2:observer\nserver.4=d:1:2:participant;d:9\n"
	b := newReconfigFixture(t)
	_, version := b.server.tree().Configuration()
	b.server.onMembersChanged(protocols.Reconfigure{Members: []protocols.NodeID{1, 4}, Context: changeContext(version, changed)})
	b.tick()
	if text, _ := b.server.tree().Configuration(); text != changed {
		t.Errorf("the configuration is %q", text)
	}
	b.enter(5, true)
	b.change(5, ReconfigRequest{Leaving: "2", FromVersion: -1})
	b.tick()
	if text, _ := b.server.tree().Configuration(); strings.Contains(text, "server.2") {
		t.Errorf("a later change is undone: %q", text)
	}
}

func TestReconfigMayLeaveOneVoter(t *testing.T) {
	b := newReconfigFixture(t)
	b.server.Options.MinVoters = 1
	b.enter(5, true)
	if result := b.change(5, ReconfigRequest{Leaving: "1,2,3", FromVersion: -1}); result.Code != tree.BadArguments {
		t.Errorf("leaving none: %+v", result)
	}
	if result := b.change(5, ReconfigRequest{Leaving: "2,3", FromVersion: -1}); result.Code != tree.OK {
		t.Errorf("leaving one: %+v", result)
	}
}

func TestStandaloneServerForgetsItsFormerPeers(t *testing.T) {
	b := newReconfigFixture(t)
	b.server.Members, b.server.Options.Specs, b.server.Options.Resizes = []protocols.NodeID{1}, nil, true
	b.tick()
	if text, _ := b.server.tree().Configuration(); text != "server.1=a:1:2:participant\n" {
		t.Errorf("the configuration is %q", text)
	}
}

func TestServerReportsThatItsAddressDiffers(t *testing.T) {
	for own, differs := range map[string]bool{"a:1:2": false, "0.0.0.0:1:2": false, "moved:1:2": true} {
		b := newReconfigFixture(t)
		b.server.Options.AddsServers, b.server.Options.Specs[0].Address = true, own
		var out protocols.Effects
		for range differenceNoteTicks {
			b.server.compareOwnAddress(&out)
		}
		if (len(out) == 1) != differs {
			t.Errorf("%s: the effects are %v", own, out)
		}
	}
}

// TestDisabledReconfigNeedsNoCheck checks that a request that will be refused makes the server contact no peer.
func TestDisabledReconfigNeedsNoCheck(t *testing.T) {
	b := newReconfigFixture(t)
	for _, isEnabled := range []bool{true, false} {
		b.server.Options.ReconfigEnabled = isEnabled
		if voters := b.server.VotersToConfigure(ReconfigRequest{Leaving: "3"}); (len(voters) > 0) != isEnabled {
			t.Errorf("with ReconfigEnabled = %t, the servers %v are checked", isEnabled, voters)
		}
	}
}

// A leader that hands over passes its last proposals on, and they may arrive after the next leader's own.
func TestLateChangeDoesNotOverwriteANewerOne(t *testing.T) {
	b := newReconfigFixture(t)
	b.enter(5, true)
	change := ReconfigRequest{Joining: "server.9=d:1:2:observer;9", FromVersion: -1}
	b.step(protocols.Received{From: 5, Message: Request{Xid: 1, Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change}})
	newer, version := b.server.tree().Configuration()
	newer += "server.8=e:1:2:observer\n"
	b.log.Replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.ReplaceConfiguration(version, newer)}}})
	b.commit()
	text, _ := b.server.tree().Configuration()
	if code := b.next(5).(Response).Result.Code; text != newer || code != tree.ConnectionLoss {
		t.Errorf("the client gets the code %d, and the list is %q", code, text)
	}
}
