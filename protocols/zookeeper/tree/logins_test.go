package tree

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"
)

func TestNoClockAdmitsAReplay(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tree := New()
		accepted, latestValidFrom := map[RecordLogin]bool{}, map[string]uint64{}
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
			case !isAccepted && !accepted[login] && login.Time >= latestValidFrom[login.Client]:
				t.Fatalf("%+v is refused, although it is new and no server has called it expired", login)
			case isAccepted && tree.Apply(command) != LoginAccepted:
				t.Fatalf("a copy of %+v is taken for a replay", command)
			}
			accepted[login] = accepted[login] || isAccepted
			latestValidFrom[login.Client] = max(latestValidFrom[login.Client], command.ValidFrom)
			if rapid.Bool().Draw(t, "restarts") {
				joined, err := tree.JoinSnapshot(tree.SplitSnapshot(tree.Snapshot(), 100))
				if err != nil || tree.ValidateSnapshot(joined) != nil {
					t.Fatal(err, tree.ValidateSnapshot(joined))
				}
				tree = New()
				tree.Restore(joined)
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
	tree := New()
	for now := uint64(1000); now < 2000; now++ {
		tree.Apply(RecordLogin{Client: "ann", Time: now, ValidFrom: now - 9})
	}
	if got := tree.Logins.Entries.Count; got != 10+1 {
		t.Errorf("the cache has %d entries, want ten logins and a summary", got)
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
