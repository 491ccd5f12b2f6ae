package statemachine

import (
	"fmt"
	"maps"
	"slices"
	"testing"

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
			sessions.Apply(0, 0, Command[[]byte]{fmt.Appendf(nil, "%1000d", i)})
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
	if result := m.Apply(Command[[]byte]{[]byte{}}); result != (Result[bool]{true}) {
		t.Error("an empty slice is not nil, as it is at the other replicas")
	}
}
