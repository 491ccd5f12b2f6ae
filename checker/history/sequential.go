package history

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// A history is sequentially consistent (Lamport: How to Make a Multiprocessor Computer That
// Correctly Executes Multiprocess Programs, 1979) if all operations, on all keys, can be
// put in one order that keeps the order of each session and in which every operation gives
// its recorded answer. Real time between sessions does not count. Unlike linearizability,
// it cannot be judged key by key: two keys may each have an order, but none together.

// CheckSequential judges a history, given the keys' initial values; keys not in initial had
// none. A history with appends or transfers is not judged. In the Result it sets the
// verdict, the witness (a part of the history that no order explains) and the explanation.
// An error means that the history is invalid.
func CheckSequential(ctx context.Context, history History, initial map[string]Value, options Options) (Result, error) {
	if other, err := history.firstNonRegisterKind(); err != nil || other != "" {
		return Result{Status: verdict.Unknown, Explanation: i18n.Plain(fmt.Sprintf("operations of kind %s are not judged", other))}, err
	}
	b := newBudget(ctx, options)
	ops := sortByInvocation(slices.Clone(history))
	status := findSequentialOrder(ops, initial, b)
	switch status {
	case verdict.Holds:
		return Result{Status: verdict.Holds}, nil
	case verdict.Unknown:
		return Result{Status: verdict.Unknown, Explanation: i18n.Plain("not decided" + b.why())}, nil
	}
	smallest := shrink.Minimize(ops, func(part []Operation) bool {
		return containsAllWriters(part, ops) && findSequentialOrder(part, initial, b.withLimit(b.limit/firstPassDivisor)) == verdict.Violated
	}, shrink.Options{MaxTests: maxSequentialShrinkTests})
	counterexample := History(smallest.Items)
	return Result{Status: verdict.Violated, Counterexample: counterexample, Explanation: i18n.Plain(explainSequential(counterexample))}, nil
}

// maxSequentialShrinkTests bounds the search for a small witness.
const maxSequentialShrinkTests = 2000

// containsAllWriters reports whether a part of a history proves something about the whole: it contains
// all writers of the values it observes and, where a comparison failed, all writers of the
// key. Any operation outside it then has an answer that is not checked, or a value that
// nobody read: without it, an order of the whole is still an order of the part.
func containsAllWriters(part, all []Operation) bool {
	there := History(part).idSet()
	for i := range part {
		o := &part[i]
		v, observes := o.observedValue()
		if o.Outcome != OK || !observes && !o.isFailedComparison() {
			continue
		}
		for k := range all {
			w := &all[k]
			if in, writes := w.writtenValue(); writes && w.Key == o.Key && !there[w.ID] && (o.isFailedComparison() || in == v) {
				return false
			}
		}
	}
	return true
}

// findSequentialOrder searches for an order: among those in which the writes of each key have the
// order that force decided on, and then among all.
func findSequentialOrder(ops []Operation, initial map[string]Value, b *budget) verdict.Status {
	s := newSequentialSearch(ops, initial, b)
	impossible, decided := s.inferOrder(initial)
	if impossible {
		return verdict.Violated
	}
	status := s.run()
	if status == verdict.Holds || !decided {
		return status
	}
	s = newSequentialSearch(ops, initial, b)
	return s.run()
}

// run searches from the empty order.
func (s *sequentialSearch) run() verdict.Status {
	for i := range s.ops {
		if s.unplacedPredecessors[i] == 0 {
			s.ready = append(s.ready, i)
		}
	}
	return s.search()
}

// sequentialSearch is a search for an order of operations.
type sequentialSearch struct {
	budget   *budget
	ops      History
	register *register       // the values
	inputs   []registerInput // by operation
	// unplacedPredecessors counts, for each operation, those of its session that must precede it and are
	// not yet placed; after lists those that wait for it.
	unplacedPredecessors []int
	successors           [][]int
	ready                []int // the places of those that wait for none, growing
	remainingOK          int   // those that surely happened and have no place yet
	state                map[string]valueID
	keys                 []string
	placed               []byte // a bit an operation
	deadEnds             map[string]struct{}
	// usages holds each value's readers and writers; sees and makes are each operation's
	// sights, nil if it has none.
	usages                []*valueUsage
	usageOf               map[keyValue]*valueUsage
	observedBy, writtenBy []*valueUsage
}

func newSequentialSearch(all []Operation, initial map[string]Value, b *budget) *sequentialSearch {
	s := &sequentialSearch{
		budget: b.withLimit(b.limit), ops: dropIneffective(all),
		register: newRegister(), state: map[string]valueID{}, deadEnds: map[string]struct{}{},
	}
	for i := range s.ops {
		s.inputs = append(s.inputs, s.register.input(&s.ops[i]).(registerInput))
	}
	s.keys = s.ops.Keys()
	for _, key := range s.keys {
		s.state[key] = s.register.intern(initial[key])
	}
	s.unplacedPredecessors, s.successors, s.placed = make([]int, len(s.ops)), make([][]int, len(s.ops)), make([]byte, len(s.ops)/8+1)
	for i := range s.ops {
		for k := range i {
			// An unknown operation may take effect much later, or never.
			if a, b := &s.ops[k], &s.ops[i]; a.Session == b.Session && a.Outcome == OK && a.Return <= b.Invoke {
				s.unplacedPredecessors[i]++
				s.successors[k] = append(s.successors[k], i)
			}
		}
		if s.ops[i].Outcome == OK {
			s.remainingOK++
		}
	}
	s.indexValues()
	return s
}

// search extends the order taken so far, and backtracks from dead ends.
func (s *sequentialSearch) search() verdict.Status {
	observed := s.placeObservers()
	if s.remainingOK == 0 {
		return verdict.Holds
	}
	here := s.stateKey()
	if _, known := s.deadEnds[here]; !known {
		for _, i := range slices.Clone(s.ready) {
			if !s.budget.spend(1) {
				return verdict.Unknown
			}
			op := &s.ops[i]
			before := s.state[op.Key]
			allowed, value := s.register.apply(before, s.inputs[i])
			if !allowed || value == before && op.Outcome != OK || value != before && s.overwritesNeededValue(i, before) {
				continue
			}
			s.place(i)
			s.state[op.Key] = value
			if v := s.search(); v != verdict.Violated {
				return v
			}
			s.state[op.Key] = before
			s.unplace(i)
		}
		s.deadEnds[here] = struct{}{}
	}
	for _, i := range slices.Backward(observed) {
		s.unplace(i)
	}
	return verdict.Violated
}

// placeObservers repeatedly takes the operations that are valid now and change nothing: taking
// them later could not help.
func (s *sequentialSearch) placeObservers() (observed []int) {
	for again := true; again; {
		again = false
		for _, i := range slices.Clone(s.ready) {
			op := &s.ops[i]
			now := s.state[op.Key]
			allowed, value := s.register.apply(now, s.inputs[i])
			if allowed && value == now && op.Outcome == OK && op.Kind != Write {
				s.place(i)
				observed, again = append(observed, i), true
			}
		}
	}
	return observed
}

func (s *sequentialSearch) place(i int) {
	at, _ := slices.BinarySearch(s.ready, i)
	s.ready = slices.Delete(s.ready, at, at+1)
	s.placed[i/8] |= 1 << (i % 8)
	s.adjustCounts(i, -1)
	for _, k := range s.successors[i] {
		if s.unplacedPredecessors[k]--; s.unplacedPredecessors[k] == 0 {
			s.markReady(k)
		}
	}
}

func (s *sequentialSearch) unplace(i int) {
	for _, k := range s.successors[i] {
		if s.unplacedPredecessors[k]++; s.unplacedPredecessors[k] == 1 {
			at, _ := slices.BinarySearch(s.ready, k)
			s.ready = slices.Delete(s.ready, at, at+1)
		}
	}
	s.placed[i/8] &^= 1 << (i % 8)
	s.adjustCounts(i, 1)
	s.markReady(i)
}

// adjustCounts updates the counts for an operation that was just removed or placed.
func (s *sequentialSearch) adjustCounts(i, by int) {
	if s.ops[i].Outcome == OK {
		s.remainingOK += by
	}
	if s.observedBy[i] != nil {
		s.observedBy[i].unplacedObservers += by
	}
	if s.writtenBy[i] != nil {
		s.writtenBy[i].unplacedWriters += by
	}
}

func (s *sequentialSearch) markReady(i int) {
	at, _ := slices.BinarySearch(s.ready, i)
	s.ready = slices.Insert(s.ready, at, i)
}

// stateKey names what is taken, and what the keys then hold.
func (s *sequentialSearch) stateKey() string {
	key := slices.Clone(s.placed)
	for _, k := range s.keys {
		key = binary.AppendUvarint(key, uint64(s.state[k]))
	}
	return string(key)
}

// explainSequential lists what no order explains, session by session.
func explainSequential(counterexample History) string {
	var sessions []uint64
	lines := map[uint64][]string{}
	for i := range counterexample {
		op := &counterexample[i]
		if lines[op.Session] == nil {
			sessions = append(sessions, op.Session)
		}
		lines[op.Session] = append(lines[op.Session], strings.TrimSuffix(render.English(op.DescribeRequest())+" → "+render.English(op.DescribeResponse()), " → ok"))
	}
	var words []string
	for _, session := range sessions {
		op := counterexample[slices.IndexFunc(counterexample, func(op Operation) bool { return op.Session == session })]
		words = append(words, fmt.Sprintf("%s: %s", who(&op), strings.Join(lines[session], ", then ")))
	}
	return "no one order of these shows what was read: " + strings.Join(words, "; ")
}
