package measure_test

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
)

func write(id int, key, value string, invoke, ret int64) history.Operation {
	return history.Operation{
		ID: id, Key: key, Kind: history.Write, In: history.Some(value), Invoke: invoke, Return: ret, Outcome: history.OK,
	}
}

func read(id int, key, value string, invoke, ret int64) history.Operation {
	o := history.Operation{ID: id, Key: key, Kind: history.Read, Invoke: invoke, Return: ret, Outcome: history.OK}
	if value != "" {
		o.Out = history.Some(value)
	}
	return o
}

func TestStaleness(t *testing.T) {
	history := history.History{
		write(1, "x", "a", 0, 10), write(2, "x", "b", 20, 30), write(3, "x", "c", 40, 50),
		read(4, "x", "a", 60, 61),                                                      // b and c are newer, b since 30
		read(5, "x", "c", 60, 61),                                                      // fresh
		read(6, "x", "", 60, 61),                                                       // all three are newer than nothing, a since 10
		read(7, "x", "b", 45, 55),                                                      // c was not acknowledged when it began
		write(8, "x", "d", 45, 70),                                                     // concurrent to c
		read(9, "x", "c", 80, 81),                                                      // d is not newer than c: they were concurrent
		read(10, "x", "e", 80, 81),                                                     // nobody wrote e; it counts as there from the start
		write(11, "y", "p", 0, 1), write(12, "y", "p", 2, 3), read(13, "y", "p", 4, 5), // from which write is p?
	}
	want := []measure.ReadStaleness{
		{ID: 4, K: 2, Age: 30},
		{ID: 5},
		{ID: 6, K: 3, Age: 50},
		{ID: 7},
		{ID: 9},
		{ID: 10, K: 4, Age: 70},
	}
	if got := measure.Staleness(history); !reflect.DeepEqual(got, want) {
		t.Errorf("staleness is\n%+v, want\n%+v", got, want)
	}
}

// A value that was read has taken effect, even if its write was never acknowledged.
func TestStalenessOfUnacknowledgedWrite(t *testing.T) {
	lost := write(1, "x", "a", 0, 99)
	lost.Outcome, lost.Error = history.Info, "timeout"
	ops := history.History{lost, read(2, "x", "a", 5, 10), write(3, "x", "b", 20, 30), read(4, "x", "a", 40, 41)}
	got := measure.Staleness(ops)
	if want := (measure.ReadStaleness{ID: 4, K: 1, Age: 10}); got[1] != want {
		t.Errorf("staleness of the second read is %+v, want %+v", got[1], want)
	}
	siblings := history.History{
		write(1, "x", "a", 0, 10), write(2, "x", "b", 20, 30), read(3, "x", "a"+history.SiblingSeparator+"b", 40, 41),
	}
	if got := measure.Staleness(siblings); got[0].K != 0 {
		t.Errorf("a read of both siblings is stale: %+v", got[0])
	}
}

func TestStaleByVersion(t *testing.T) {
	current := func(node, key, value string) measure.ReplicaValue {
		return measure.ReplicaValue{Node: node, Key: key, Value: history.Some(value)}
	}
	updates := []measure.ReplicaValue{
		current("n1", "x", "a"), current("n2", "x", "b"), current("n1", "x", "b"), current("n2", "x", "a"), {Node: "n1", Down: true},
	}
	history := history.History{
		write(1, "x", "a", 0, 10), write(2, "x", "b", 5, 12), // concurrent, but a appeared on a replica first
		read(3, "x", "a", 20, 21), read(4, "x", "b", 20, 21), read(5, "x", "z", 20, 21),
	}
	if stale, checked := measure.StaleByVersion(history, updates); stale != 1 || checked != 2 {
		t.Errorf("%d of %d reads are stale, want 1 of 2", stale, checked)
	}
}

// A node that stops or returns affects all its keys, and not only the key of the update.
func TestDivergenceOfSeveralKeys(t *testing.T) {
	current := func(at int64, node, key, value string) measure.ReplicaValue {
		return measure.ReplicaValue{At: at, Node: node, Key: key, Value: history.Some(value)}
	}
	replicas := map[string][]string{"x": {"n1", "n2"}, "y": {"n1", "n2"}}
	levels := measure.Divergence([]measure.ReplicaValue{
		current(0, "n1", "x", "a"), current(0, "n1", "y", "a"), current(0, "n2", "x", "a"), current(0, "n2", "y", "a"),
		current(10, "n1", "y", "b"),
		current(15, "n1", "x", "a"), // y still differs
		{At: 20, Node: "n2", Down: true},
		current(30, "n2", "x", "a"), // back, without y
		current(40, "n2", "y", "b"),
	}, replicas)
	if want := []measure.DivergenceLevel{{10, 1}, {20, 0}, {30, 1}, {40, 0}}; !slices.Equal(levels, want) {
		t.Errorf("divergence is %v, want %v", levels, want)
	}
}

func TestDivergence(t *testing.T) {
	current := func(at int, node, value string) measure.ReplicaValue {
		return measure.ReplicaValue{At: int64(at), Node: node, Key: "x", Value: history.Some(value)}
	}
	replicas := map[string][]string{"x": {"n1", "n2", "n3"}}
	updates := []measure.ReplicaValue{
		current(0, "n1", "a"), current(0, "n2", "a"), current(0, "n3", "a"),
		current(10, "n1", "b"), current(12, "n2", "c"), // three values
		{At: 13, Node: "n2", Down: true}, // two
		current(20, "n2", "b"),           // back, with b
		current(30, "n3", "b"),           // all equal
	}
	levels := measure.Divergence(updates, replicas)
	want := []measure.DivergenceLevel{{10, 1}, {12, 2}, {13, 1}, {30, 0}}
	if !slices.Equal(levels, want) {
		t.Fatalf("divergence is %v, want %v", levels, want)
	}
	if after, ok := measure.ConvergenceTime(levels, 25); !ok || after != 5 {
		t.Errorf("convergence after 25 took %d, want 5", after)
	}
	if after, ok := measure.ConvergenceTime(levels, 40); !ok || after != 0 {
		t.Errorf("convergence after 40 took %d, want 0", after)
	}
	if _, ok := measure.ConvergenceTime(levels[:3], 25); ok {
		t.Error("the copies differ at the end, yet they converged")
	}
	if highest := measure.MaxDivergence(levels, measure.Window{From: 12, To: 12}); highest != 2 {
		t.Errorf("at 12 the divergence is %d, want 2", highest)
	}
	if highest := measure.MaxDivergence(levels, measure.Window{From: 15, To: 20}); highest != 1 {
		t.Errorf("from 15 to 20 the divergence is %d, want 1", highest)
	}
	if levels := measure.Divergence(updates, nil); len(levels) != 0 {
		t.Errorf("of no key the divergence is %v", levels)
	}
}

func TestUnchangedKeysAndLostWrites(t *testing.T) {
	unknown := write(6, "u", "u", 5, 6)
	unknown.Outcome = history.Info
	history := history.History{
		write(1, "kept", "a", 0, 1), read(2, "kept", "a", 100, 101),
		write(3, "lost", "b", 0, 1), read(4, "lost", "", 100, 101),
		write(5, "u", "w", 0, 1), unknown, read(7, "u", "u", 100, 101), // may have been overwritten
		write(8, "over", "c", 0, 1), write(9, "over", "d", 5, 6), read(10, "over", "d", 100, 101),
		write(11, "unread", "e", 0, 1),
		write(12, "busy", "f", 0, 1), write(13, "busy", "g", 50, 51),
	}
	lost, checked := measure.LostWrites(history)
	if !slices.Equal(lost, []int{3}) || checked != 3 { // kept, lost, and the second of over
		t.Errorf("lost are %v of %d, want 3 of 3", lost, checked)
	}
	unchanged := measure.UnchangedKeys(history, 50)
	if !unchanged["kept"] || unchanged["busy"] || unchanged["never written"] {
		t.Errorf("from 50 on quiet are %v", unchanged)
	}
}

func TestCountOutcomes(t *testing.T) {
	decided, mixed := measure.CountOutcomes([]measure.Decision{
		{Transaction: 1, Commit: true},
		{Transaction: 1, Commit: true},
		{Transaction: 2, Commit: true},
		{Transaction: 2},
		{Transaction: 3},
	})
	if decided != 3 || mixed != 1 {
		t.Errorf("%d decided, %d mixed, want 3 and 1", decided, mixed)
	}
}

// Every interval counts the same writes, so a write that was read only late cannot lower the end of
// the curve.
func TestVisibility(t *testing.T) {
	ops := history.History{
		write(1, "x", "a", 0, 10), read(2, "x", "", 5, 6), read(3, "x", "", 15, 16), read(4, "x", "a", 25, 26), read(5, "x", "a", 35, 36),
		write(6, "y", "b", 0, 20), read(7, "y", "b", 30, 31), read(8, "y", "b", 40, 41),
		write(9, "z", "c", 0, 10), read(10, "z", "", 25, 26),
	}
	want := []measure.Share{{Answered: 1, Total: 2}, {Answered: 2, Total: 2}}
	if got := measure.Visibility(ops, 10, 2); !reflect.DeepEqual(got, want) {
		t.Errorf("visibility is %v, want %v", got, want)
	}
}
