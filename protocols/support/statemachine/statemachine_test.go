package statemachine

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// set lists its members in a random order.
type set struct{ Members map[string]bool }

// Apply adds a member, and reports whether the command was nil.
func (s *set) Apply(member []byte) bool {
	s.Members[string(member)] = true
	return member == nil
}

func (s *set) Snapshot() []string { return slices.Collect(maps.Keys(s.Members)) }
func (s *set) Restore([]string)   {}

func TestTransfersOfOneSnapshotAreDifferentSeries(t *testing.T) {
	for _, kilobytes := range []int{200, 2000} {
		sessions := kv.NewSessions(&Machine[[]byte, bool, []string]{State: &set{map[string]bool{}}, Nonce: 1})
		for i := range kilobytes {
			sessions.Apply(0, 0, Command[[]byte]{Value: fmt.Appendf(nil, "%1000d", i)})
		}
		snapshot := sessions.Snapshot()
		first, second := sessions.Split(snapshot, 64<<10), sessions.Split(snapshot, 64<<10)
		if first[0].Series == second[0].Series {
			t.Errorf("a receiver would mix the chunks of two transfers of %d kB", kilobytes)
		}
	}
}

func TestSubmitterAppliesWhatItsPeersDecode(t *testing.T) {
	m := &Machine[[]byte, bool, []string]{State: &set{map[string]bool{}}}
	if result := m.Apply(Command[[]byte]{Value: []byte{}}); result != (Result[bool]{true}) {
		t.Error("an empty slice is not nil, as it is at the other replicas")
	}
}

// clock returns the time that its command has.
type clock struct{ Text string }

type tick struct{ Inner struct{ Now } }

func (*clock) Apply(t tick) int64 { return t.Inner.UnixNano }
func (c *clock) Snapshot() clock  { return *c }
func (c *clock) Restore(s clock)  { *c = s }

func TestTimeNeverGoesBackAndSurvivesATransfer(t *testing.T) {
	m := &Machine[tick, int64, clock]{State: &clock{Text: "longer than a part"}, Nonce: 1}
	for _, c := range [][2]int64{{5, 5}, {3, 5}, {0, 5}, {9, 9}} {
		if got := m.Apply(NewCommand(tick{}, c[0])); got != (Result[int64]{c[1]}) {
			t.Errorf("a command with the time %d gets %v", c[0], got)
		}
	}
	for size := 1; size < 60; size++ {
		var parts []protocols.Record
		for _, part := range m.SplitSnapshot(m.Snapshot(), size) {
			parts = append(parts, kv.Chunk{Part: part}.Built().Part)
		}
		if parts[len(parts)-1].(codec.Part[snapshot[clock]]).Value.Nonce != m.Nonce {
			t.Errorf("the last part of %d bytes does not identify the transfer", size)
		}
		joined, _ := m.JoinSnapshot(parts)
		other := &Machine[tick, int64, clock]{State: &clock{}}
		other.Restore(joined)
		if got := other.Apply(Command[tick]{Value: NewCommand(tick{}, 0).Value, Time: 1}); got != (Result[int64]{9}) {
			t.Errorf("after a transfer in parts of %d bytes, a command gets %v", size, got)
		}
	}
}

func TestAppendedNowStaysZeroUntilItIsUsed(t *testing.T) {
	type later struct {
		At Now `replica:"later"`
	}
	old, _ := Command[tick]{Time: 5}.Argument(0)
	early, _ := NewCommand(later{}, 5).Argument(0)
	used, _ := Command[later]{later{NewCommand(tick{}, 5).Value.Inner.Now}, 5}.Argument(0) // Its submitter has no tag.
	if old.Inner.UnixNano != 0 || early.At.UnixNano != 0 || used.At.UnixNano != 5 {
		t.Errorf("the times are %v, %v and %v", old, early, used)
	}
}

func TestNowInASliceIsRefused(t *testing.T) {
	type nested struct{ Children []nested }
	for typ, want := range map[reflect.Type]bool{reflect.TypeFor[tick](): false, reflect.TypeFor[nested](): false, reflect.TypeFor[struct{ A, B []tick }](): true} {
		if hidesNow(typ, false, map[reflect.Type]bool{}) != want {
			t.Errorf("%v: want %v", typ, want)
		}
	}
}
