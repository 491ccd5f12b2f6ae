package history

import (
	"context"
	"encoding/binary"
	"slices"

	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// CheckSequential checks sequential consistency (Lamport, "How to Make a Multiprocessor Computer
// That Correctly Executes Multiprocess Programs", 1979): the operations on all keys must have one
// total order that keeps the order of each session and explains every response. Real time between
// sessions does not count. Unlike linearizability, this cannot be checked key by key.
//
// The map initial holds the keys' initial values; other keys start absent. The status is Unknown
// if the history has operations other than Read, Write and CAS, if the search reaches
// options.MaxSteps, or if ctx is done. CheckSequential returns an error if the history is invalid.
func CheckSequential(ctx context.Context, history History, initial map[string]Value, options Options) (Result, error) {
	if other, err := history.firstNonRegisterKind(); err != nil || other != "" {
		return unsupportedKind(other), err
	}
	b := newBudget(ctx, options)
	ops := sortByInvocation(slices.Clone(history.withFoundValuesAsReads()))
	options.reportProgress("search", 0, 0)
	order, status := findSequentialOrder(ops, initial, b)
	switch status {
	case verdict.Holds:
		return Result{Status: verdict.Holds, Order: order}, nil
	case verdict.Unknown:
		return Result{Status: verdict.Unknown, Explanation: b.explainUnknown()}, nil
	}
	options.reportProgress("shrink", 0, 0)
	smallest := shrink.Minimize(ops, func(part []Operation) bool {
		if ctx.Err() != nil {
			return false
		}
		_, status := findSequentialOrder(dropUnexplained(part, ops), initial, b.withLimit(b.limit/firstPassDivisor))
		return status == verdict.Violated
	}, shrink.Options{MaxTests: maxSequentialShrinkTests})
	counterexample := History(dropUnexplained(smallest.Items, ops))
	return Result{Status: verdict.Violated, Counterexample: counterexample, Explanation: explainSequential(counterexample)}, nil
}

// maxSequentialShrinkTests limits the number of subsets that CheckSequential tests while it shrinks
// a counterexample.
const maxSequentialShrinkTests = 2000

// dropUnexplained returns the largest part of subset in which a violation also proves one in the full history, `all`.
// That part contains every write that could explain one of its responses: those of a value that it has observed and,
// if it has a failed CAS, all writes to that key.
func dropUnexplained(subset, all []Operation) []Operation {
	there, missingValues, missingKeys := History(subset).idSet(), map[keyValue]bool{}, map[string]bool{}
	for i := range all {
		if in, writes := all[i].writtenValue(); writes && !there[all[i].ID] {
			missingValues[keyValue{all[i].Key, in}], missingKeys[all[i].Key] = true, true
		}
	}
	var kept []Operation
	for i := range subset {
		o := &subset[i]
		v, observes := o.observedValue()
		isUnexplained := observes && missingValues[keyValue{o.Key, v}] || o.isFailedComparison() && missingKeys[o.Key]
		if !isUnexplained {
			kept = append(kept, *o)
		} else if in, writes := o.writtenValue(); writes {
			missingValues[keyValue{o.Key, in}], missingKeys[o.Key] = true, true
		}
	}
	if len(kept) < len(subset) { // A dropped CAS may have explained an earlier operation.
		return dropUnexplained(kept, all)
	}
	return kept
}

// findSequentialOrder checks whether the operations are sequentially consistent, given the keys'
// initial values. It first guesses an order of each key's writes from the reads, and searches only
// the total orders that agree with it. If that fails and the guess may have been wrong, it searches
// all orders. If the status is Holds, order lists the IDs of the operations in such an order.
func findSequentialOrder(ops []Operation, initial map[string]Value, b *budget) (order []int, status verdict.Status) {
	s := newSequentialSearch(ops, initial, b)
	if b.ctx.Err() != nil { // The order of the sessions may be incomplete.
		return nil, verdict.Unknown
	}
	impossible, decided := s.inferOrder(initial)
	if impossible {
		return nil, verdict.Violated
	}
	if status = s.run(); status == verdict.Holds || !decided {
		return s.order, status
	}
	if s = newSequentialSearch(ops, initial, b); b.ctx.Err() != nil {
		return nil, verdict.Unknown
	}
	status = s.run()
	return s.order, status
}

// run searches from scratch for a sequentially consistent order of the operations. It returns Holds
// if it finds one, Violated if there is none, and Unknown if the budget of search steps runs out.
func (s *sequentialSearch) run() verdict.Status {
	for i := range s.ops {
		if s.unplacedPredecessors[i] == 0 {
			s.ready = append(s.ready, i)
		}
	}
	return s.search()
}

// sequentialSearch is a backtracking search for a sequentially consistent order. It "places" one
// operation after another at the end of the order. Operations are identified by their index in ops.
type sequentialSearch struct {
	budget *budget
	ops    History
	// register maps values to small integers, and computes the effect of each operation on its key.
	register *register
	// inputs holds each operation with its values replaced by small integers, which is the form
	// that the register's specification executes.
	inputs []registerInput
	// unplacedPredecessors counts, for each operation, the operations that must precede it and that
	// the search has not yet added to its total order.
	unplacedPredecessors []int
	// successors lists, for each operation, the operations that must follow it.
	successors [][]int
	// ready is the sorted list of the operations that the search can add to its total order next,
	// because all their predecessors are already in it.
	ready []int
	// remainingOK counts the successful operations that the search has not yet added to its total
	// order.
	remainingOK int
	// state holds the value of each key after the operations that have been ordered so far.
	state map[string]valueID
	// keys is the sorted list of all keys.
	keys []string
	// placed is the bit set of the operations that the search has already added to its total order.
	placed []byte
	// order lists the IDs of those operations.
	order []int
	// deadEnds holds the encoding of each search state from which no valid order exists, so that it
	// is not searched again.
	deadEnds map[string]struct{}
	// usages lists the readers and writers of every value of every key.
	usages []*valueUsage
	// usageOf finds the readers and writers of a value of a key.
	usageOf map[keyValue]*valueUsage
	// observedBy[i] and writtenBy[i] describe the value that ops[i] observes and writes, or are
	// nil.
	observedBy, writtenBy []*valueUsage
}

// newSequentialSearch prepares a search for a sequentially consistent order of the given
// operations, which must be sorted by invocation time. initial holds the keys' initial values. The
// search takes its limit on steps from b, but does not charge its steps to b.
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
	for i := 0; i < len(s.ops) && b.ctx.Err() == nil; i++ {
		for k := range i {
			// An indeterminate operation precedes nothing, because it may take effect much later or
			// never.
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

// search tries, by backtracking, to extend the partial sequence of operations to a complete,
// sequentially consistent one. If that is impossible, it undoes its changes and returns Violated.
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

// placeObservers greedily extends the total order that the search for sequential consistency is
// building. It appends every read-only operation that may come next and whose response matches the
// keys' current values, because placing such an operation later could never help. It returns the
// indices of the appended operations.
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

// place appends operation i to the total order that the search is building. The caller must update
// the value of the operation's key.
func (s *sequentialSearch) place(i int) {
	at, _ := slices.BinarySearch(s.ready, i)
	s.ready = slices.Delete(s.ready, at, at+1)
	s.placed[i/8] |= 1 << (i % 8)
	s.order = append(s.order, s.ops[i].ID)
	s.adjustCounts(i, -1)
	for _, k := range s.successors[i] {
		if s.unplacedPredecessors[k]--; s.unplacedPredecessors[k] == 0 {
			s.markReady(k)
		}
	}
}

// unplace removes operation i from the end of the total order that the search is building, when the
// search backtracks.
func (s *sequentialSearch) unplace(i int) {
	for _, k := range s.successors[i] {
		if s.unplacedPredecessors[k]++; s.unplacedPredecessors[k] == 1 {
			at, _ := slices.BinarySearch(s.ready, k)
			s.ready = slices.Delete(s.ready, at, at+1)
		}
	}
	s.placed[i/8] &^= 1 << (i % 8)
	s.order = s.order[:len(s.order)-1]
	s.adjustCounts(i, 1)
	s.markReady(i)
}

// adjustCounts updates the counts of what the search has not yet placed in its total order:
// successful operations, and the readers and writers of each value. delta is -1 when operation i is
// placed, and 1 when the search backtracks over it.
func (s *sequentialSearch) adjustCounts(i, delta int) {
	if s.ops[i].Outcome == OK {
		s.remainingOK += delta
	}
	if s.observedBy[i] != nil {
		s.observedBy[i].unplacedObservers += delta
	}
	if s.writtenBy[i] != nil {
		s.writtenBy[i].unplacedWriters += delta
	}
}

// markReady adds operation i to the sorted list of operations that the search may append to its
// total order next.
func (s *sequentialSearch) markReady(i int) {
	at, _ := slices.BinarySearch(s.ready, i)
	s.ready = slices.Insert(s.ready, at, i)
}

// stateKey encodes which operations have been ordered so far and the values of all keys, so that
// the search can recognize states that have already failed.
func (s *sequentialSearch) stateKey() string {
	key := slices.Clone(s.placed)
	for _, k := range s.keys {
		key = binary.AppendUvarint(key, uint64(s.state[k]))
	}
	return string(key)
}

// explainSequential describes a violation of sequential consistency by listing the operations of
// the counterexample, session by session.
func explainSequential(counterexample History) i18n.Message {
	return i18n.New("history.sequential.no-order", "Sessions", describeSessions(counterexample))
}

// describeSessions lists operations, which must be sorted by invocation time, session by session.
func describeSessions(counterexample History) i18n.Message {
	var firstOps []*Operation // the first operation of each session
	events := map[uint64][]i18n.Message{}
	for i := range counterexample {
		op := &counterexample[i]
		if events[op.Session] == nil {
			firstOps = append(firstOps, op)
		}
		event := op.DescribeRequest()
		if op.Kind != Write || op.Outcome != OK {
			event = i18n.New("history.request-and-response", "Request", event, "Response", op.DescribeResponse())
		}
		events[op.Session] = append(events[op.Session], event)
	}
	var sessions []i18n.Message
	for _, op := range firstOps {
		sessions = append(sessions, i18n.New("history.sequential.session", "Client", op.ClientName(), "Events", inSequence(events[op.Session])))
	}
	return i18n.Clauses(sessions...)
}

// The rest of this file prunes the search. If a value was written only once, its write precedes
// each of its reads, with no other write of the key in between. So another write that must precede
// the read also precedes the write, and one that must follow the write also follows the read.
// (Gibbons and Korach, "Testing Shared Memories", 1997, call this the read-mapping.) These are the
// constraints of a polygraph, as for transactions on registers. Its solution guides the search, and
// if it has no solution, no order exists.

// maxPolygraphOps is the largest number of operations for which the check of sequential consistency
// infers ordering constraints before it searches. The inference needs one bit for each pair of
// operations.
const maxPolygraphOps = 2048

// valueUsage lists the operations that observe and that write one value of one key.
type valueUsage struct {
	keyValue
	observers []int // observers holds the operations that certainly observed the value.
	writers   []int // writers holds the operations that wrote the value or may have.
	// unplacedObservers and unplacedWriters count the value's readers and writers that are not yet
	// in the order that the search is building.
	unplacedObservers, unplacedWriters int
}

// indexValues builds the search's indexes of which operations read and which write each value of
// each key.
func (s *sequentialSearch) indexValues() {
	s.usageOf = map[keyValue]*valueUsage{}
	s.observedBy, s.writtenBy = make([]*valueUsage, len(s.ops)), make([]*valueUsage, len(s.ops))
	of := func(key string, v Value) *valueUsage {
		at := keyValue{key, v}
		if s.usageOf[at] == nil {
			s.usageOf[at] = &valueUsage{keyValue: at}
			s.usages = append(s.usages, s.usageOf[at])
		}
		return s.usageOf[at]
	}
	for i := range s.ops {
		op := &s.ops[i]
		if v, ok := op.observedValue(); ok && op.Outcome == OK {
			s.observedBy[i] = of(op.Key, v)
			s.observedBy[i].observers = append(s.observedBy[i].observers, i)
			s.observedBy[i].unplacedObservers++
		}
		if v, ok := op.writtenValue(); ok {
			s.writtenBy[i] = of(op.Key, v)
			s.writtenBy[i].writers = append(s.writtenBy[i].writers, i)
			s.writtenBy[i].unplacedWriters++
		}
	}
}

// overwritesNeededValue detects a dead end in the search for a sequentially consistent order. It
// reports whether placing operation i next would overwrite `current`, its key's present value,
// although an unplaced operation must observe that value and no unplaced operation writes it again.
func (s *sequentialSearch) overwritesNeededValue(i int, current valueID) bool {
	now := s.usageOf[keyValue{s.ops[i].Key, s.register.values[current]}]
	if now == nil || now.unplacedWriters > 0 {
		return false
	}
	left := now.unplacedObservers
	if s.observedBy[i] == now {
		left--
	}
	return left > 0
}

// inferOrder speeds up the search for a sequentially consistent order. It infers an order of each
// key's writes from the reads, and makes the search follow that order. initial holds each key's
// initial value.
//
// impossible is true if the history cannot be sequentially consistent. decided is true if
// inferOrder ordered all the writes. It may have had to guess for that, so if the search then
// fails, a different order might still succeed.
func (s *sequentialSearch) inferOrder(initial map[string]Value) (impossible, decided bool) {
	if len(s.ops) > maxPolygraphOps {
		return false, false
	}
	p := s.buildPolygraph(initial)
	switch p.solve(s.budget.withLimit(s.budget.limit)) {
	case verdict.Violated:
		return true, false
	case verdict.Holds:
		decided = true
	}
	clear(s.unplacedPredecessors)
	for i, later := range p.edges {
		s.successors[i] = nil
		for _, l := range later {
			s.successors[i] = append(s.successors[i], l.to)
			s.unplacedPredecessors[l.to]++
		}
	}
	return false, decided
}

// buildPolygraph returns the history's ordering constraints as a polygraph: a graph with fixed
// edges and open choices. The choices are the orders of each key's writes. The edges are the
// session order, and the dependencies of reads whose value was written only once or is the initial
// value.
func (s *sequentialSearch) buildPolygraph(initial map[string]Value) *polygraph {
	p := &polygraph{edges: make([][]edge, len(s.ops))}
	add := func(a, b int) { p.edges[a] = append(p.edges[a], edge{from: a, to: b}) }
	for a := range s.successors {
		for _, b := range s.successors[a] {
			add(a, b)
		}
	}
	versions := map[string][]*version{}
	for i, made := range s.writtenBy {
		if made == nil {
			continue
		}
		v := &version{writer: i}
		if len(made.writers) == 1 && made.value != initial[made.key] {
			v.readers = made.observers
		}
		if s.ops[i].Outcome != OK && len(v.readers) == 0 {
			continue // This indeterminate write may never have taken effect.
		}
		for _, reader := range v.readers {
			add(i, reader)
		}
		for _, other := range versions[made.key] {
			if s.writtenBy[other.writer] != made {
				p.choices = append(p.choices, [2]*version{other, v})
			}
		}
		versions[made.key] = append(versions[made.key], v)
	}
	for _, seen := range s.usages {
		if len(seen.writers) > 0 || seen.value != initial[seen.key] {
			continue
		}
		for _, reader := range seen.observers {
			for _, v := range versions[seen.key] {
				if v.writer != reader {
					add(reader, v.writer)
				}
			}
		}
	}
	return p
}
