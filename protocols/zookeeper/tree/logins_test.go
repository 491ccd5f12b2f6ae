package tree

import (
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// transfer returns the tree of a server that has received the given one as a snapshot.
func transfer(t rapid.TB, tree *Tree, chunkBytes int) *Tree {
	received := New()
	sender, receiver := kv.NewSessions(tree), kv.NewSessions(received)
	var assembly kv.Assembly
	for _, chunk := range sender.Split(sender.Snapshot(), chunkBytes) {
		assembly.Add(chunk)
	}
	joined, err := receiver.Join(assembly)
	if err != nil {
		t.Fatal(err)
	}
	receiver.Restore(joined)
	return received
}

func TestEveryKindOfSnapshotCanBeTransferred(t *testing.T) {
	for _, command := range []protocols.Command{Probe{}, LimitSessions{Max: 7}, Export{Stage: Preparing, ChecksPaths: true}, RecordLogin{Time: 1}} {
		for _, chunkBytes := range []int{100, 1 << 20} {
			tree := New()
			openSession(tree).within(1000, create("/a", 0))
			tree.Apply(command)
			if got, want := transfer(t, tree, chunkBytes).Snapshot(), tree.Snapshot(); !reflect.DeepEqual(got, want) {
				t.Errorf("after %T: got %+v, want %+v", command, got, want)
			}
		}
	}
}

// Only the last part identifies a large snapshot.
func TestEachLoginChangesTheLastPartOfASnapshot(t *testing.T) {
	tree := New()
	var previous protocols.Record
	for now := range uint64(6) {
		tree.Apply(RecordLogin{Time: 1 + now, ValidFrom: 1 + now})
		tree.Logins.Cursor = ""
		parts := tree.SplitSnapshot(tree.Snapshot(), 100)
		if reflect.DeepEqual(parts[len(parts)-1], previous) {
			t.Fatalf("two snapshots end with %+v", previous)
		}
		previous = parts[len(parts)-1]
	}
}

func TestNoClockAdmitsAReplay(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tree := New()
		accepted, latestValidFrom := map[RecordLogin]bool{}, uint64(0)
		for attempt := range 60 {
			login := RecordLogin{
				Client: rapid.SampledFrom([]string{"ann", "bob"}).Draw(t, "client"),
				Time:   rapid.Uint64Range(1, 12).Draw(t, "time"),
				Hash:   rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "hash"),
			}
			command := login
			command.Nonce = fmt.Sprint(attempt)
			command.ValidFrom = rapid.Uint64Range(0, login.Time).Draw(t, "the server's clock")
			isAccepted := tree.Apply(command) == LoginAccepted
			switch {
			case isAccepted && accepted[login]:
				t.Fatalf("%+v is accepted twice", login)
			case !isAccepted && !accepted[login] && login.Time >= latestValidFrom:
				t.Fatalf("%+v is refused, although it is new and no server has called it expired", login)
			case isAccepted && tree.Apply(command) != LoginAccepted:
				t.Fatalf("a copy of %+v is taken for a replay", command)
			}
			accepted[login] = accepted[login] || isAccepted
			latestValidFrom = max(latestValidFrom, command.ValidFrom)
			if rapid.Bool().Draw(t, "restarts") {
				tree = transfer(t, tree, rapid.SampledFrom([]int{100, 1 << 20}).Draw(t, "bytes of a chunk"))
			}
		}
	})
}

func TestFloodOfLoginsIsBoundedAndHarmsOnlyItsClient(t *testing.T) {
	tree := New()
	first := RecordLogin{Client: "mallory", Time: 1000, Hash: "first", Nonce: "1"}
	tree.Apply(first)
	for i := range loginsPerClientMax + 10 {
		tree.Apply(RecordLogin{Client: "mallory", Time: 1001 + uint64(i), Nonce: "1"})
	}
	if got := tree.Logins.Entries.Count; got != loginsPerClientMax+1 {
		t.Errorf("the cache has %d entries", got)
	}
	first.Nonce = "2"
	if got := tree.Apply(first); got != LoginTooOld {
		t.Errorf("the replay of a forgotten login gets the verdict %d", got)
	}
	if got := tree.Apply(RecordLogin{Client: "ann", Time: 1000}); got != LoginAccepted {
		t.Errorf("another client gets the verdict %d", got)
	}
}

func TestExpiredLoginsAreForgotten(t *testing.T) {
	const idleClients = 20
	tree := New()
	for i := range idleClients * 100 {
		tree.Apply(RecordLogin{Client: fmt.Sprint(i % idleClients), Time: 1, Hash: fmt.Sprint(i)})
	}
	for now := uint64(1000); now < 2000; now++ {
		tree.Apply(RecordLogin{Client: "ann", Time: now, ValidFrom: now - 9})
	}
	if got := tree.Logins.Entries.Count; got != 10+1+idleClients {
		t.Errorf("the cache has %d entries, want ten logins and a summary for each client", got)
	}
}

func TestRestoreOfABackupKeepsTheLogins(t *testing.T) {
	tree := New()
	tree.Apply(RecordLogin{Client: "ann", Time: 1, Nonce: "1"})
	tree.Apply(Load{Backup: "b", Part: 1, Last: true})
	if got := tree.Apply(RecordLogin{Client: "ann", Time: 1, Nonce: "2"}); got != LoginReplayed || !tree.LoadStatus.Done {
		t.Errorf("the verdict is %d after %+v", got, tree.LoadStatus)
	}
}

func TestSnapshotWithADamagedReplayCacheIsRefused(t *testing.T) {
	for key, value := range map[string]string{"sixteen bytes...": "a short summary", "seventeen bytes..": "nonce"} {
		tree := New()
		tree.Logins.Entries.Set(key, value)
		if tree.ValidateSnapshot(tree.Snapshot()) == nil {
			t.Errorf("the entry %q is accepted", key)
		}
	}
}
