package checker

import (
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
)

// TestLostWrites checks that an acknowledged write is lost if no node has it at the end and
// nothing can have overwritten it.
func TestLostWrites(t *testing.T) {
	const ok, fail, info = history.OK, history.Fail, history.Info
	write := func(value string, invoke, lasts int64, outcome history.Outcome) history.Operation {
		op := newOperation("A", history.Write, invoke, lasts, outcome)
		op.In = history.Value{Text: value, Present: value != ""}
		return op
	}
	cas := func(value string, invoke int64, swapped bool) history.Operation {
		op := newOperation("B", history.CAS, invoke, 10, ok)
		op.In, op.Swapped = history.Some(value), swapped
		return op
	}
	tests := []struct {
		name    string
		history history.History
		holds   []string // at each node that runs; "" is absent
		lost    int64
	}{
		{"present at one node", history.History{write("a", 0, 10, ok)}, []string{"", "a"}, 0},
		{"gone", history.History{write("a", 0, 10, ok)}, []string{"", ""}, 1},
		{"never acknowledged", history.History{write("a", 0, 10, info), write("b", 0, 10, fail)}, []string{""}, 0},
		{"overwritten", history.History{write("a", 0, 10, ok), write("b", 20, 10, ok)}, []string{"b"}, 0},
		{"the earlier one is back", history.History{write("a", 0, 10, ok), write("b", 20, 10, ok)}, []string{"a"}, 1},
		{"either of two at once", history.History{write("a", 0, 10, ok), write("b", 10, 10, ok)}, []string{"a"}, 0},
		{"neither of two at once", history.History{write("a", 0, 10, ok), write("b", 10, 10, ok)}, []string{""}, 0},
		{"maybe overwritten", history.History{write("a", 0, 10, ok), write("b", 20, -1, info)}, []string{"b"}, 0},
		{"an old write may come late", history.History{write("b", 0, 5, info), write("a", 10, 10, ok)}, []string{"b"}, 0},
		{"what failed overwrites nothing", history.History{write("a", 0, 10, ok), write("b", 20, 10, fail)}, []string{""}, 1},
		{"deleted, and back", history.History{write("a", 0, 10, ok), write("", 20, 10, ok)}, []string{"a"}, 1},
		{"deleted", history.History{write("a", 0, 10, ok), write("", 20, 10, ok)}, []string{""}, 0},
		{"swapped, and gone", history.History{write("a", 0, 10, ok), cas("b", 20, true)}, []string{"a"}, 1},
		{"not swapped", history.History{write("a", 0, 10, ok), cas("b", 20, false)}, []string{"a"}, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := &runChecker{run: newRecording(t, nil, test.history)}
			if _, whyUnknown := c.countLostWrites(); !whyUnknown.Has("check.lost.no-replica") {
				t.Errorf("no node is running, but the reason is %v", whyUnknown)
			}
			for i, value := range test.holds {
				kv := kv.NewKV()
				if value != "" {
					kv.Values["k"] = value
				}
				cell := &c.run.World.Nodes[i]
				cell.Up, cell.Node = true, idleReplica{kv}
			}
			if n, whyUnknown := c.countLostWrites(); n != test.lost || whyUnknown.Has("check.lost.no-replica") {
				t.Errorf("%d lost (%s), want %d", n, whyUnknown, test.lost)
			}
		})
	}
}

// idleReplica is a node that ignores all events and exposes a fixed state machine.
type idleReplica struct{ *kv.KV }

func (idleReplica) Step(time.Duration, protocols.Event, *protocols.Effects) {}
func (r idleReplica) StateMachine() protocols.StateMachine                  { return r.KV }

// A value that a transfer replaced is not lost.
func TestTransferReplaces(t *testing.T) {
	const ok = history.OK
	write := newOperation("A", history.Write, 1000, 1, ok)
	move := newOperation("A", history.Transfer, 2000, 1, ok)
	write.ID, move.ID = 1, 2
	move.In, move.Key, move.To, move.Amount = history.Value{}, "other", write.Key, 5
	for _, move.Swapped = range []bool{true, false} {
		if last := record.IndexWrites(history.History{write, move}).IsLast(&write); last == move.Swapped {
			t.Errorf("swapped %v: the write is the last: %v", move.Swapped, last)
		}
	}
}

// newReplicatedRecording returns a recording with one write, in which the first nodes are up and hold
// the given values.
func newReplicatedRecording(t *testing.T, values ...string) *record.Recording {
	t.Helper()
	r := newRecording(t, nil, history.History{newOperation("A", history.Write, 1000, 1, history.OK)})
	voters := []protocols.NodeID{1, 2, 3}
	r.Forwards = true
	r.Membership = record.Membership{Latest: voters, Possible: [][]protocols.NodeID{voters}}
	var err error
	if r.World.Setup().Codec, err = codec.NewCodec(kv.Types()); err != nil {
		t.Fatal(err)
	}
	for i, value := range values {
		store := kv.NewKV()
		store.Values["k"] = value
		r.World.Nodes[i].Up, r.World.Nodes[i].Node = true, idleReplica{store}
	}
	return r
}

// Replicas of a log may differ at the end if no leader can be elected, or if clients or
// applications still write.
func TestReplicasMayLag(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*record.Recording)
		want   verdict.Status
		reason string
	}{
		{"nothing excuses it", func(*record.Recording) {}, verdict.Violated, "check.convergence.states-differ"},
		{"no quorum", func(r *record.Recording) { r.Membership.Possible = [][]protocols.NodeID{{2, 3}} }, verdict.Unknown, "check.liveness.no-quorum"},
		{"late write of an application", func(r *record.Recording) { r.HasApplications, r.LastDelivery = true, 10*time.Second }, verdict.Unknown, "check.convergence.late-delivery"},
		{"early write of an application", func(r *record.Recording) { r.HasApplications, r.LastDelivery = true, 8*time.Second }, verdict.Violated, "check.convergence.states-differ"},
		{"write within a quarter of the limit on recovery", func(r *record.Recording) { r.History[0].Invoke = int64(8 * time.Second) }, verdict.Unknown, "check.convergence.late-write"},
		{"late delivery without applications", func(r *record.Recording) { r.LastDelivery = 10 * time.Second }, verdict.Violated, "check.convergence.states-differ"},
	} {
		c := &runChecker{run: newReplicatedRecording(t, "v", "old"), expect: &Expectations{Liveness: 20 * time.Second}}
		test.change(c.run)
		if status, detail := c.convergence(); status != test.want || !detail.Has(test.reason) {
			t.Errorf("%s: convergence is %s (%s), want %s (%s)", test.name, status, detail.ID, test.want, test.reason)
		}
	}
}
