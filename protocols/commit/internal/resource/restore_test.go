package resource_test

import (
	"maps"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// restorePart makes request n, which is this node's share of a part of a backup. The backup has one key for each node in each
// of three parts.
func restorePart(t *testing.T, n uint64, number int) resource.Request {
	digit := string(rune('0' + number))
	entries := restore.AppendEntry(restore.AppendEntry(nil, "a"+digit, "old"), "z"+digit, "old")
	ownership := resource.Ownership{Nodes: both, Bounds: []string{"m"}}
	parts, _, err := ownership.Split(restore.Part{ID: "backup", Ancestry: "ancestry", Number: number, IsLast: number == 3, Entries: string(entries)})
	if err != nil {
		t.Fatal(err)
	}
	r := request(n, protocols.ClientID(n), both, parts[0].Commands...)
	r.Restore = parts[0].Restore
	return r
}

// commitAll commits the requests, and returns their log.
func commitAll(t *testing.T, s *resource.Store, requests ...resource.Request) (log []protocols.Record) {
	for _, r := range requests {
		expectVote(t, s.Execute(r), resource.Yes, "")
		log = append(log, s.Prepare(r.Transaction), resource.Resolved{Transaction: r.Transaction, Decision: resource.Commit})
		s.Resolve(r.Transaction, resource.Commit)
	}
	return log
}

// recoverBothWays returns the stores that a restart gives from the log of s, and from its snapshot.
func recoverBothWays(t *testing.T, s *resource.Store, log []protocols.Record) (stores []*resource.Store) {
	for _, disk := range []protocols.Disk{{Log: log}, {Snapshot: s.Snapshot(uint64(len(log)), 0, nil)}} {
		restarted := newStore(t, nil)
		if _, err := restarted.Recover(disk); err != nil {
			t.Fatal(err)
		}
		stores = append(stores, &restarted)
	}
	return stores
}

var restoredKeys = map[string]string{"a1": "old", "a2": "old", "a3": "old", restore.AncestryKey: "ancestry"}

func TestRestoreInDoubtHidesAndLocksAllKeys(t *testing.T) {
	s := newStore(t, nil)
	log := commitAll(t, &s, restorePart(t, 1, 1), restorePart(t, 2, 2))
	last := restorePart(t, 3, 3)
	expectVote(t, s.Execute(last), resource.Yes, "")
	for _, s := range recoverBothWays(t, &s, append(log, s.Prepare(last.Transaction))) {
		if contents := s.Contents(here); len(contents.Values) > 0 || len(contents.Prepared[0].Writes) != len(restoredKeys) {
			t.Errorf("a salvage finds %+v", contents)
		}
		read := request(4, 4, alone, get("a1"))
		if got := s.Execute(read); !got.Wait {
			t.Errorf("while another node may serve the backup, a read gets %+v", got)
		}
		s.Resolve(last.Transaction, resource.Commit)
		if got := s.Execute(read); got.Results[0].Value != "old" || !maps.Equal(s.Committed.Values, restoredKeys) {
			t.Errorf("the read gets %+v from %v", got, s.Committed.Values)
		}
	}
}

func TestRestoreIsRefusedOnlyAfterAChange(t *testing.T) {
	s := newStore(t, nil)
	log := commitAll(t, &s, request(1, 1, alone, kv.Command{Op: kv.CAS, Key: "a1", Expect: "x"}), restorePart(t, 2, 1))
	log = append(log, commitAll(t, &s, request(3, 3, alone, put("a2", "new")), request(4, 4, alone, kv.Command{Op: kv.Delete, Key: "a2"}))...)
	for _, s := range recoverBothWays(t, &s, log) {
		expectVote(t, s.Execute(restorePart(t, 5, 2)), resource.No, restore.InUse)
		if s.Restoring.InProgress() {
			t.Error("the first part is still staged")
		}
	}
}

func TestUnreadableRecordCostsAtMostItsPartOfARestore(t *testing.T) {
	s := newStore(t, nil)
	log := commitAll(t, &s, restorePart(t, 1, 1), restorePart(t, 2, 2), restorePart(t, 3, 3), request(4, 4, both, put("b", "new")))
	for lost := range 6 {
		damaged, salvaged := slices.Clone(log), newStore(t, nil)
		damaged[lost] = nil
		salvaged.Salvage(protocols.Disk{Log: damaged})
		want := maps.Clone(restoredKeys)
		if want["b"] = "new"; lost%2 == 0 {
			delete(want, "a"+string(rune('1'+lost/2)))
		}
		if got := salvaged.Contents(here).Values; !maps.Equal(got, want) {
			t.Errorf("without record %d, the salvage has %v", lost, got)
		}
	}
}
