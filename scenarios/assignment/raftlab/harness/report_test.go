package harness

import (
	"reflect"
	"slices"
	"sync"
	"testing"
)

func TestLogIsFoundInMemoryAndReadOnlyWithItsLock(t *testing.T) {
	type raftLog struct{ entries []*testEntry }
	var raft struct {
		Mu  sync.RWMutex
		Log []testEntry
	}
	raft.Log = []testEntry{{}, {3, "c1.1"}}
	m := findMemory(reflect.ValueOf(&raft))
	if got, want := m.appendLog(nil), []entry{{0, "", -1}, {3, "c1.1", -1}}; !slices.Equal(got, want) || m.isLocked() {
		t.Errorf("the log is %v, want %v", got, want)
	}
	if raft.Mu.Lock(); !m.isLocked() {
		t.Error("the lock is not noticed")
	}
	type ambiguous struct{ first, second raftLog }
	if m := findMemory(reflect.ValueOf(&ambiguous{first: raftLog{entries: nil}, second: raftLog{}})); m.log != nil {
		t.Error("one of two logs is chosen")
	}
}

// A misread log would be a false alarm.
func TestOnlyACertainNumberingIsReported(t *testing.T) {
	const uncertain = -1
	placeholder, noOp, a, b := entry{0, "", -1}, entry{1, "", -1}, entry{1, "c1.1", -1}, entry{2, "c1.2", -1}
	for name, c := range map[string]struct {
		log   []entry
		state service
		first int
	}{
		"with a placeholder":       {[]entry{placeholder, a, b}, service{}, 0},
		"without one":              {[]entry{a, b}, service{}, 1},
		"after a snapshot":         {[]entry{noOp, b}, service{savedSnapshot: 5}, 5},
		"behind the snapshot":      {[]entry{noOp, a, b}, service{savedSnapshot: 4, indexes: map[string]int{"c1.1": 4}}, 3},
		"a stale placeholder":      {[]entry{a, b}, service{savedSnapshot: 5, indexes: map[string]int{"c1.1": 2}}, uncertain},
		"a ring buffer":            {[]entry{b, a}, service{}, uncertain},
		"a no-op that may hide":    {[]entry{placeholder, noOp, a}, service{}, uncertain},
		"a no-op at the start":     {[]entry{noOp, a}, service{}, uncertain},
		"a no-op or a placeholder": {[]entry{noOp, b}, service{savedSnapshot: 1, applied: []string{""}}, uncertain},
		"an applied no-op":         {[]entry{placeholder, noOp, a}, service{applied: []string{""}}, 0},
	} {
		n := &node{service: c.state}
		first, ok := n.findFirstIndex(c.log)
		if !ok || n.hasUnnumberedEntry(c.log) {
			first = uncertain
		}
		if first != c.first {
			t.Errorf("%s: the first index is %d, want %d", name, first, c.first)
		}
	}
}
