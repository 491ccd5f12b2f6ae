//go:build unix

package procedures

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
)

// A state maps names to values, where "" stands for an absent one. A key is a name, and so are a znode's data and its ACL.
// No two writes of clients have the same value.
type state map[string]string

// A moment orders the events in a ledger.
type moment int

const never moment = math.MaxInt

// An outcome is what a client knows of its write.
type outcome int

const (
	unknown outcome = iota
	acknowledged
	refused
)

// A write takes effect at most once, between two moments.
type write struct {
	changes    state
	begin, end moment
	outcome    outcome
}

// A ledger records all writes, and says what each name may hold.
type ledger struct {
	mu                sync.Mutex
	clock             moment
	writes            []*write
	acknowledgedCount int
}

func (l *ledger) now() moment {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clock++
	return l.clock
}

// record sends a client's write. One without an answer may take effect until the next call of confirm.
func (l *ledger) record(changes state, send func() outcome) outcome {
	w := &write{changes: changes, begin: l.now(), end: never}
	l.mu.Lock()
	l.writes = append(l.writes, w)
	l.mu.Unlock()
	result, end := send(), l.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if w.outcome = result; result == acknowledged {
		w.end = end
		l.acknowledgedCount++
	}
	return result
}

func (l *ledger) hasOpenWrites() bool {
	return slices.ContainsFunc(l.writes, func(w *write) bool { return w.outcome == unknown && w.end == never })
}

// confirm records the whole state of a cluster in which nothing is in flight.
func (l *ledger) confirm(whole state) {
	now, changes := l.now(), state{}
	for _, w := range l.writes {
		w.end = min(w.end, now-1)
		for name := range w.changes {
			changes[name] = ""
		}
	}
	maps.Copy(changes, whole)
	l.writes = append(l.writes, &write{changes, now, now, acknowledged})
}

// with returns a copy of the ledger in which a procedure has made the given writes.
func (l *ledger) with(writes ...*write) *ledger {
	return &ledger{clock: l.clock, writes: slices.Concat(l.writes, writes)}
}

// possible returns the values that a name may have had at any moment since from.
func (l *ledger) possible(name string, from moment) (values []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var latest moment // An acknowledged write that began then has replaced all that had ended before.
	for _, w := range l.writes {
		if _, isWritten := w.changes[name]; isWritten && w.outcome == acknowledged && w.end < from {
			latest = max(latest, w.begin)
		}
	}
	if latest == 0 {
		values = append(values, "")
	}
	for _, w := range l.writes {
		if value, isWritten := w.changes[name]; isWritten && w.outcome != refused && w.end >= latest {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// violations describes each name of a whole state that has a value which it cannot have had since the moment that from returns for
// it. If isAtomic is true, it also describes each transfer of which the state has one half.
func (l *ledger) violations(whole state, from func(name string) moment, isAtomic bool) (problems []string) {
	names := maps.Clone(whole)
	l.mu.Lock()
	for _, w := range l.writes {
		maps.Copy(names, w.changes)
	}
	l.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if values := l.possible(name, from(name)); !slices.Contains(values, whole[name]) {
			problems = append(problems, fmt.Sprintf("%s is %.60q, and should be one of %.60q", name, whole[name], values))
		}
		if other := strings.Replace(name, debit, credit, 1); isAtomic && whole[name] != whole[other] {
			problems = append(problems, fmt.Sprintf("half a transfer: %s is %q, and %s is %q", name, whole[name], other, whole[other]))
		}
	}
	return problems
}

// violationsSince is violations for a state that must be of one instant.
func (l *ledger) violationsSince(from moment, whole state) []string {
	return l.violations(whole, func(string) moment { return from }, true)
}
