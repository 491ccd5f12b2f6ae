package invariant_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// oracle checks deliveries directly against the definition of each property, by comparing all
// sequences of all incarnations. It is slow, but shares no logic with the delivery tree.
type oracle struct {
	// sequences holds the transactions that each incarnation delivered, as indexes into universe.
	sequences [][]int
	// current maps a node to the index in sequences of its current incarnation.
	current map[protocols.NodeID]int
	// primary maps a transaction to the node that broadcast it.
	primary map[int]protocols.NodeID
	// order holds all transactions in the order of their broadcast.
	order []int
	// start maps a primary, encoded as its term and its node in the slot, to an index in starts.
	start map[tx]int
	// starts holds the sequence that each primary had delivered at its first broadcast.
	starts [][]int
}

// term returns the epoch of the transaction universe[x].
func term(x int) uint64 { return universe[x].term }

// universe holds the transactions that nodes may broadcast.
var universe = []tx{
	{1, 1, "a"},
	{1, 2, "b"},
	{1, 3, "c"},
	{2, 4, "d"},
	{2, 5, "e"},
	{2, 5, "another e"},
	{3, 6, "f"},
	{3, 7, "g"},
}

func newOracle() *oracle {
	return &oracle{
		current: map[protocols.NodeID]int{}, primary: map[int]protocols.NodeID{}, start: map[tx]int{},
	}
}

func (o *oracle) sequence(n protocols.NodeID) *[]int {
	if _, known := o.current[n]; !known {
		o.boot(n)
	}
	return &o.sequences[o.current[n]]
}

func (o *oracle) boot(n protocols.NodeID) {
	o.current[n] = len(o.sequences)
	o.sequences = append(o.sequences, nil)
}

func (o *oracle) broadcast(n protocols.NodeID, x int) {
	if _, done := o.primary[x]; done {
		return
	}
	o.primary[x] = n
	o.order = append(o.order, x)
	primaryKey := tx{term: term(x), slot: uint64(n)}
	if _, began := o.start[primaryKey]; !began {
		o.start[primaryKey] = len(o.starts)
		o.starts = append(o.starts, slices.Clone(*o.sequence(n)))
	}
}

// violated returns the properties that do not hold now.
func (o *oracle) violated() map[string]bool {
	v := map[string]bool{}
	for i, s := range o.sequences {
		for j, t := range o.sequences {
			if !isPrefix(s, t) && !isPrefix(t, s) {
				v["prefix"] = true
			}
			if lacks(s, t) && lacks(t, s) && o.isMaximal(i) && o.isMaximal(j) {
				v["zab-agreement"] = true
			}
			if !respectsOrder(s, t) {
				v["zab-total-order"] = true
			}
		}
		o.checkPrimaries(s, v)
	}
	for primaryKey, at := range o.start {
		for _, s := range o.sequences {
			for _, x := range s {
				if term(x) < primaryKey.term && !slices.Contains(o.starts[at], x) {
					v["primary-integrity"] = true
				}
			}
		}
	}
	return v
}

func (o *oracle) checkPrimaries(s []int, v map[string]bool) {
	for i, b := range s {
		for _, a := range o.order[:slices.Index(o.order, b)] {
			same := o.primary[a] == o.primary[b] && term(a) == term(b)
			if same && !slices.Contains(s[:i], a) {
				v["local-primary-order"] = true
			}
		}
		for _, a := range s[:i] {
			if term(a) > term(b) {
				v["global-primary-order"] = true
			}
		}
	}
}

// isMaximal reports whether sequence i is not a proper prefix of another sequence.
func (o *oracle) isMaximal(i int) bool {
	s := o.sequences[i]
	return !slices.ContainsFunc(o.sequences, func(t []int) bool { return len(t) > len(s) && isPrefix(s, t) })
}

func isPrefix(s, t []int) bool { return len(s) <= len(t) && slices.Equal(s, t[:len(s)]) }

// lacks reports whether t contains a transaction that s does not.
func lacks(s, t []int) bool {
	return slices.ContainsFunc(t, func(x int) bool { return !slices.Contains(s, x) })
}

// respectsOrder reports whether, for every a that precedes some b in s, a also precedes b in t if t
// contains b.
func respectsOrder(s, t []int) bool {
	for i, b := range s {
		at := slices.Index(t, b)
		if at < 0 {
			continue
		}
		for _, a := range s[:i] {
			if !slices.Contains(t[:at], a) {
				return false
			}
		}
	}
	return true
}

// For random deliveries, the Set reports the same violations as the oracle, at the same steps.
func TestSetAgreesWithOracle(t *testing.T) {
	properties := []string{
		"zab-total-order", "zab-agreement", "prefix", "local-primary-order", "global-primary-order", "primary-integrity",
	}
	seen := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		o := newOracle()
		set, err := invariant.NewSet(protocols.StandardInvariants(properties...)...)
		if err != nil {
			t.Fatal(err)
		}
		first := map[string]uint64{}
		var acts []testStep
		for step := range rapid.IntRange(10, 60).Draw(t, "steps") {
			acts = append(acts, drawStep(t, o))
			for name := range o.violated() {
				if first[name] == 0 {
					first[name] = uint64(step + 1)
					seen[name]++
				}
			}
		}
		play(t, acts, set)
		for _, f := range set.Verdicts() {
			if f.Step != first[f.Property] || (f.Status == verdict.Violated) != (f.Step > 0) {
				t.Fatalf("%+v, the oracle says step %d", f, first[f.Property])
			}
		}
	})
	for _, name := range properties {
		if !testing.Short() && seen[name] == 0 {
			t.Errorf("%s was never violated, so the test is vacuous for it", name)
		}
	}
}

// drawStep draws the next step of a run. Most steps deliver the transaction that another node
// delivered at the same position, so that runs do not go wrong immediately.
func drawStep(t *rapid.T, o *oracle) testStep {
	n := protocols.NodeID(rapid.IntRange(1, 3).Draw(t, "node"))
	switch kind := rapid.IntRange(0, 9).Draw(t, "kind"); {
	case kind == 0:
		o.boot(n)
		return boots(n)
	case kind <= 3 || len(o.order) == 0:
		x := rapid.IntRange(0, len(universe)-1).Draw(t, "broadcast")
		if kind > 1 {
			n = protocols.NodeID(term(x)) // mostly one primary an epoch
		}
		o.broadcast(n, x)
		return broadcasts(n, universe[x])
	default:
		x := o.order[rapid.IntRange(0, len(o.order)-1).Draw(t, "delivered")]
		own := o.sequence(n)
		if kind > 5 {
			for _, s := range o.sequences {
				if len(s) > len(*own) {
					x = s[len(*own)]
				}
			}
		}
		*own = append(*own, x)
		return delivers(n, universe[x])
	}
}
