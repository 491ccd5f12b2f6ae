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

func stores(at int64, node, value string) measure.ReplicaValue {
	return measure.ReplicaValue{At: at, Node: node, Key: "x", Value: history.Some(value)}
}

func twoReplicas(updates ...measure.ReplicaValue) *measure.Replicas {
	both := []string{"n1", "n2"}
	return &measure.Replicas{ReplicaValues: updates, Running: both, Owners: map[string][]string{"x": both, "y": both}}
}

// After a fault that ends at 50, n2 replays what it has missed, and then stays one write behind.
func TestConvergenceOfABusyKey(t *testing.T) {
	r := twoReplicas(stores(10, "n1", "a"), stores(20, "n1", "b"), stores(55, "n2", "a"), stores(60, "n1", "c"), stores(70, "n2", "b"))
	if after, ok := r.ConvergenceTime(50); !ok || after != 20 {
		t.Errorf("convergence took %d, %t", after, ok)
	}
	if _, ok := r.ConvergenceTime(80); ok {
		t.Error("the replicas differ at the end, yet they converged")
	}
	if share, longest := r.Divergence(measure.Window{From: 5, To: 50}, 100); share != 0.5 || longest != 45 {
		t.Errorf("%v of the keys differed, for %d", share, longest)
	}
}

// A fault lasts from 5 to 50. In each case the key is written again afterwards.
func TestDiscardedWrites(t *testing.T) {
	ops := history.History{write(1, "x", "a", 10, 12), write(2, "x", "b", 20, 22), write(3, "x", "c", 60, 62)}
	batch := stores(21, "n2", "b")
	batch.Applied = []history.Value{history.Some("a"), history.Some("b")}
	for name, test := range map[string]struct {
		updates []measure.ReplicaValue
		want    []int
	}{
		"one side writes":              {[]measure.ReplicaValue{stores(21, "n1", "b"), stores(51, "n2", "b")}, nil},
		"the last writer wins":         {[]measure.ReplicaValue{stores(21, "n2", "b"), stores(51, "n1", "b")}, []int{1}},
		"a stand-in had the last one":  {[]measure.ReplicaValue{stores(12, "n2", "a"), stores(51, "n1", "b"), stores(51, "n2", "b")}, []int{1}},
		"the earlier writer wins":      {[]measure.ReplicaValue{stores(21, "n2", "b"), stores(23, "n2", "a")}, []int{2}},
		"a new leader applies a batch": {[]measure.ReplicaValue{batch, stores(51, "n1", "b")}, nil},
	} {
		updates := append([]measure.ReplicaValue{stores(11, "n1", "a")}, test.updates...)
		if got, _ := twoReplicas(append(updates, stores(61, "n1", "c"), stores(61, "n2", "c"))...).DiscardedWrites(ops, []history.Fault{{From: 5, To: 50}}); !slices.Equal(got, test.want) {
			t.Errorf("%s: %v are discarded", name, got)
		}
	}
}

func TestLostWrites(t *testing.T) {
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

func TestVisibility(t *testing.T) {
	ops := history.History{
		write(1, "early", "a", 0, 10), read(2, "early", "", 5, 6),
		write(3, "x", "a", 0, 10), read(4, "x", "", 15, 16),
		write(5, "y", "b", 0, 20), read(6, "y", "b", 30, 31),
		write(7, "z", "c", 0, 10), read(8, "z", "c", 25, 26),
	}
	want := []measure.Share{{Answered: 1, Total: 2}, {Answered: 1, Total: 1}}
	if got := measure.Visibility(ops, 10, 2); !reflect.DeepEqual(got, want) {
		t.Errorf("visibility is %v, want %v", got, want)
	}
}
