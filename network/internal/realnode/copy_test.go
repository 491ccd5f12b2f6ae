package realnode

import (
	"fmt"
	"slices"
	"testing"

	"quorumlab/protocols"
)

func TestBestCopy(t *testing.T) {
	for name, copies := range map[string][]Copy{ // The first is the best.
		"a deposed leader is longer":      {{Epoch: 2, Revision: 5}, {Epoch: 1, Revision: 9}},
		"a follower lags":                 {{Epoch: 2, Revision: 5}, {Epoch: 2, Revision: 4}},
		"a backup has ended its sessions": {{Epoch: 2, Revision: 5, log: cache{}}, {Epoch: 2, Revision: 5}},
	} {
		for _, want := range []int{0, len(copies) - 1} {
			if _, index, err := Best(copies); index != want || err != nil {
				t.Errorf("%s: copy %d of %+v, %v", name, index, copies, err)
			}
			slices.Reverse(copies)
		}
	}
	for _, unranked := range []Copy{{Epoch: 2, IsUnranked: true}, {Epoch: 1, Missing: 1}} {
		if _, _, err := Best([]Copy{unranked, {Epoch: 1}}); err == nil {
			t.Errorf("the backup %+v is ranked", unranked)
		}
	}
}

// cache is a log that has executed no request.
type cache struct{ protocols.UncommittedLog }

// folderCopy returns a copy whose snapshot ends with the first of the given indices. A 0 stands for an unreadable record.
func folderCopy(epoch uint64, indices ...uint64) Copy {
	c := Copy{Snapshot: indices[0], Epoch: epoch, log: cache{}}
	for i, index := range indices {
		var record protocols.Record
		var id protocols.EntryID
		if index > 0 {
			record, id = index, protocols.EntryID{Epoch: 1, Index: index}
		}
		if c.ids = append(c.ids, id); i > 0 {
			c.records = append(c.records, record)
		}
	}
	c.listCommands(c.log)
	return c
}

func TestOneLogSuppliesWhatAnotherHasLost(t *testing.T) {
	for want, copies := range map[string][]Copy{
		"1 [2 3 4 5]":       {folderCopy(1, 1, 0, 3, 4, 5), folderCopy(1, 1, 2, 3, 4)},
		"3 [4 5]":           {folderCopy(1, 1, 0, 3, 4, 5), folderCopy(1, 3)},
		"1 [2 3 4 5 6 7]":   {folderCopy(1, 1, 0, 3, 4, 5, 6, 7), folderCopy(1, 1, 2, 3, 0, 5)},
		"1 [2 3 4 5 6]":     {folderCopy(1, 1, 0, 3, 0, 5, 6), folderCopy(1, 1, 0, 3, 4, 5), folderCopy(1, 1, 2, 3)},
		"1 [2 3]":           {folderCopy(2, 1, 0, 3), folderCopy(1, 1, 2, 3, 4, 5)}, // The second is a deposed leader.
		"1 [2 <nil> 4]":     {folderCopy(1, 1, 0, 0, 4), folderCopy(1, 1, 2)},
		"1 [2 3 4]":         {folderCopy(1, 1, 0, 3, 4), folderCopy(1, 1, 2, 0, 4)},
		"1 [2 <nil> 4 5 6]": {folderCopy(1, 1, 2, 0, 4, 5, 6), folderCopy(1, 1, 2)},
	} {
		for range 2 {
			best, _, err := Best(copies)
			if got := fmt.Sprint(best.Snapshot, best.records); got != want || err != nil || best.IsFlawed() != (best.Missing > 0) {
				t.Errorf("got %s, want %s; %v", got, want, err)
			}
			slices.Reverse(copies)
		}
	}
}

func TestUnreadableEndOfAnotherLogIsReported(t *testing.T) {
	for want, other := range map[bool]Copy{true: folderCopy(1, 1, 2, 0, 0, 0), false: folderCopy(1, 1, 2, 0)} {
		if best, _, err := Best([]Copy{folderCopy(1, 1, 2, 3), other}); best.IsFlawed() != want || err != nil {
			t.Errorf("beside %v, the result is flawed: %v; %v", other.records, best.IsFlawed(), err)
		}
	}
}

// The second log is that of a deposed leader, whose third entry may never have been committed.
func TestLastEntryOfAnEpochIsSuppliedIfItIsTheSame(t *testing.T) {
	third := protocols.EntryID{Epoch: 1, Index: 3}
	for _, test := range []struct {
		known, next protocols.EntryID
		suspected   []protocols.EntryID
		missing     int
	}{
		{known: third, next: protocols.EntryID{Epoch: 5, Index: 4}},
		{known: protocols.EntryID{Epoch: 4, Index: 3}, next: protocols.EntryID{Epoch: 5, Index: 4}, missing: 1},
		{next: protocols.EntryID{Epoch: 5, Index: 1}, suspected: []protocols.EntryID{third}},
		{next: protocols.EntryID{Epoch: 5, Index: 1}, missing: 1},
	} {
		damaged := folderCopy(5, 1, 2, 0, 4)
		damaged.ids[2], damaged.ids[3], damaged.suspectedIDs = test.known, test.next, test.suspected
		if best, _, err := Best([]Copy{damaged, folderCopy(1, 1, 2, 3, 4)}); err != nil || best.Missing != test.missing {
			t.Errorf("%+v: the result has %v; %v", test, best.records, err)
		}
	}
}
