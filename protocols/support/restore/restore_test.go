package restore_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

func TestMain(m *testing.M) { effort.Main(m, 100) }

type machine interface {
	protocols.StateMachine
	kv.SnapshotSplitter
	kv.SnapshotValidator
}

// A kind is a state machine, with the ways to give it a key and to list its keys.
type kind struct {
	new     func() machine
	entry   func(key, value string) []byte
	write   func(m machine, key string, isDeletion bool)
	content func(m machine) map[string]string
}

var kinds = map[string]kind{
	"keys": {
		new:   func() machine { return kv.NewJournal() },
		entry: func(key, value string) []byte { return restore.AppendEntry(nil, key, value) },
		write: func(m machine, key string, isDeletion bool) {
			m.Apply(kv.Command{Op: map[bool]kv.Op{false: kv.Put, true: kv.Delete}[isDeletion], Key: key})
		},
		content: func(m machine) map[string]string { return maps.Collect(m.(*kv.Journal).Values.From("\x01")) },
	},
	"znodes": {
		new: func() machine { return tree.New() },
		entry: func(key, value string) []byte {
			entry, _ := tree.AppendZnode(nil, &tree.Znode{Path: "/" + key, Data: value})
			return entry
		},
		write: func(m machine, key string, isDeletion bool) {
			m.(*tree.Tree).Sessions[1] = tree.Session{Attachment: 1}
			operations := []tree.Operation{{Op: tree.Delete, Path: "/" + key, Version: -1}, {Op: tree.Create, Path: "/" + key, ACL: tree.OpenACL()}}
			for i, o := range operations[:map[bool]int{false: 2, true: 1}[isDeletion]] {
				m.Apply(tree.Batch{Entries: []tree.Entry{{Session: 1, Attachment: 1, Number: uint64(i + 1), Operation: o}}})
			}
		},
		content: func(m machine) map[string]string {
			content := map[string]string{}
			for z := range m.(*tree.Tree).Znodes() {
				if z.Path != "/" && !tree.IsInSubtree(z.Path, "/zookeeper") {
					content[z.Path[1:]] = z.Data
				}
			}
			return content
		},
	},
}

const partCount = 3

// backup returns the content of a backup, which has one key in each part.
func backup(id string) map[string]string {
	content := map[string]string{}
	for number := 1; number <= partCount; number++ {
		content[fmt.Sprint(id, number)] = strings.Repeat(id, 200)
	}
	return content
}

func (k kind) part(id string, number int) restore.Part {
	key := fmt.Sprint(id, number)
	return restore.Part{ID: id, Number: number, IsLast: number == partCount, Entries: string(k.entry(key, backup(id)[key]))}
}

// Parts of two backups arrive in any order, any number of times, between the writes of clients and transfers of snapshots.
// Clients see their own writes on top of nothing, or on top of one whole backup.
func TestRestoreIsOneStep(t *testing.T) {
	for name, k := range kinds {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			m, want := k.new(), map[string]string{}
			var staged, restored string
			var parts int
			var isUsed bool
			submit := func(id string, number int) {
				wantRefusal := ""
				switch {
				case restored == id:
					wantRefusal = restore.Completed
				case restored != "":
					wantRefusal = restore.RestoredBefore
				case isUsed:
					wantRefusal = restore.InUse
				case id != staged && number == 1:
					staged, parts = id, 1
				case id != staged || number > parts+1:
					wantRefusal = restore.Superseded
				case number == partCount:
					restored, want = id, backup(id)
				default:
					parts = max(parts, number)
				}
				if got := m.Apply(k.part(id, number)).(restore.Result); got.Refusal != wantRefusal {
					t.Fatalf("part %d of %s: got %+v, want %q", number, id, got, wantRefusal)
				}
			}
			ids := rapid.SampledFrom([]string{"a", "b"})
			t.Repeat(map[string]func(*rapid.T){
				"any part": func(t *rapid.T) { submit(ids.Draw(t, "id"), rapid.IntRange(1, partCount).Draw(t, "number")) },
				"first parts": func(t *rapid.T) {
					id := ids.Draw(t, "id")
					for number := range rapid.IntRange(1, partCount).Draw(t, "count") {
						submit(id, number+1)
					}
				},
				"write": func(t *rapid.T) {
					key, isDeletion := ids.Draw(t, "id")+"2", rapid.Bool().Draw(t, "deletion")
					k.write(m, key, isDeletion)
					isUsed = isUsed || !isDeletion
					if want[key] = ""; isDeletion {
						delete(want, key)
					}
				},
				"transfer": func(t *rapid.T) {
					snapshot, err := m.JoinSnapshot(m.SplitSnapshot(m.Snapshot(), rapid.IntRange(100, 1000).Draw(t, "chunk")))
					if err != nil || m.ValidateSnapshot(snapshot) != nil {
						t.Fatal(err, m.ValidateSnapshot(snapshot))
					}
					m = k.new()
					m.Restore(snapshot)
				},
				"": func(t *rapid.T) {
					if got := k.content(m); !maps.Equal(got, want) {
						t.Fatalf("clients see %v, want %v", got, want)
					}
				},
			})
		}))
	}
}

func TestLostPartCostsOnlyItsOwnEntries(t *testing.T) {
	k := kinds["keys"]
	for lost := 1; lost <= partCount; lost++ {
		journal := kv.NewJournal()
		for number := 1; number <= partCount; number++ {
			if number != lost {
				journal.Apply(k.part("a", number))
				continue
			}
			later := func(yield func(protocols.Command) bool) { _ = number == partCount || yield(k.part("a", number+1)) }
			for _, part := range journal.Restoring.LostParts(later) {
				journal.Apply(part)
			}
		}
		want := backup("a")
		if delete(want, fmt.Sprint("a", lost)); !maps.Equal(k.content(journal), want) {
			t.Errorf("without part %d, the salvage has %v", lost, k.content(journal))
		}
	}
}

func TestMalformedPartChangesNothing(t *testing.T) {
	for name, k := range kinds {
		m, last := k.new(), k.part("a", 1)
		last.IsLast, last.Entries = true, last.Entries+"\x05a"
		if got := m.Apply(last).(restore.Result); got.Refusal != restore.Invalid || len(k.content(m)) > 0 {
			t.Errorf("%s: %+v with the content %v", name, got, k.content(m))
		}
	}
}
