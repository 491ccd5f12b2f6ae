package record

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/sim"
)

// fakeParticipant is a participant whose number of locks the test sets.
type fakeParticipant struct{ locks int }

func (s *fakeParticipant) Step(time.Duration, protocols.Event, *protocols.Effects) {}
func (s *fakeParticipant) Resource() commit.Resource                               { return s }
func (s *fakeParticipant) Locked(uint64) int                                       { return s.locks }
func (s *fakeParticipant) Balance() int64                                          { return 0 }
func (s *fakeParticipant) Pending(uint64) int64                                    { return 0 }

// A branch is in doubt from its yes vote until its locks are released, even at the coordinator.
// If they are never released, it is in doubt until the end of the run.
func TestInDoubt(t *testing.T) {
	w, d := &sim.World{}, newInDoubtMeter()
	w.Nodes = make([]sim.Machine, 3)
	for i := range w.Nodes {
		w.Nodes[i].Node = &fakeParticipant{locks: 2}
	}
	emit := func(at time.Duration, node protocols.NodeID, locks int, note protocols.Note) {
		w.Nodes[node-1].Node.(*fakeParticipant).locks = locks
		d.observeNote(w, &sim.Step{Node: node, Time: at * time.Second}, &note)
	}
	voted := protocols.Note{Kind: protocols.Voted, Text: protocols.VoteYes, Slot: 7}
	decided := protocols.Note{Kind: protocols.Decided, Text: protocols.Commit, Slot: 7}
	blocked := protocols.Note{Kind: protocols.Blocked, Slot: 7, Value: protocols.BlockedRequest{Client: 1, Request: 2}}
	if d.measure("main", 0) != nil {
		t.Error("nothing was in doubt")
	}
	emit(1, 1, 2, voted)
	emit(1, 2, 1, voted)
	emit(2, 1, 2, voted)   // it repeats itself
	emit(3, 1, 2, decided) // as coordinator
	emit(4, 3, 2, protocols.Note{Kind: protocols.Voted, Text: protocols.VoteNo, Slot: 7})
	emit(4, 2, 1, blocked)
	emit(4, 2, 1, blocked)
	emit(5, 1, 0, decided)
	want := InDoubt{Run: "main", Branches: 2, Open: 1, LongestSeconds: 9, LockSeconds: 2*4 + 9, Bystanders: 1}
	if got := d.measure("main", 10*time.Second); *got != want {
		t.Errorf("%+v, want %+v", *got, want)
	}
	emit(7, 2, 0, decided)
	want = InDoubt{Run: "main", Branches: 2, LongestSeconds: 6, LockSeconds: 2*4 + 6, Bystanders: 1}
	if got := d.measure("main", 10*time.Second); *got != want {
		t.Errorf("%+v, want %+v", *got, want)
	}
}
