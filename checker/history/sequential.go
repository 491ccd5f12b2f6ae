package history

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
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
	if other, err := history.beyondRegisters(); err != nil || other != "" {
		return Result{Verdict: verdict.Unknown, Explanation: fmt.Sprintf("operations of kind %s are not judged", other)}, err
	}
	b := newBudget(ctx, options)
	ops := byInvocation(slices.Clone(history))
	judged := ordered(ops, initial, b)
	switch judged {
	case verdict.Holds:
		return Result{Verdict: verdict.Holds}, nil
	case verdict.Unknown:
		return Result{Verdict: verdict.Unknown, Explanation: "not decided" + b.why()}, nil
	}
	smallest := shrink.Minimize(ops, func(part []Operation) bool {
		return closed(part, ops) && ordered(part, initial, b.of(b.all/firstShare)) == verdict.Violated
	}, shrink.Options{Budget: sequentialTests})
	witness := History(smallest.Items)
	return Result{Verdict: verdict.Violated, Witness: witness, Explanation: explainSequential(witness)}, nil
}

// sequentialTests bounds the search for a small witness.
const sequentialTests = 2000

// closed reports whether a part of a history proves something about the whole: it contains
// all writers of the values it observes and, where a comparison failed, all writers of the
// key. Any operation outside it then has an answer that is not checked, or a value that
// nobody read: without it, an order of the whole is still an order of the part.
func closed(part, whole []Operation) bool {
	there := History(part).ids()
	for i := range part {
		o := &part[i]
		v, observes := o.observes()
		if o.Outcome != OK || !observes && !o.mismatched() {
			continue
		}
		for k := range whole {
			w := &whole[k]
			if in, writes := w.writes(); writes && w.Key == o.Key && !there[w.ID] && (o.mismatched() || in == v) {
				return false
			}
		}
	}
	return true
}

// ordered searches for an order: among those in which the writes of each key have the
// order that force decided on, and then among all.
func ordered(ops []Operation, initial map[string]Value, b *budget) verdict.Status {
	s := newOrdering(ops, initial, b)
	impossible, decided := s.force(initial)
	if impossible {
		return verdict.Violated
	}
	judged := s.begin()
	if judged == verdict.Holds || !decided {
		return judged
	}
	s = newOrdering(ops, initial, b)
	return s.begin()
}

// begin searches from the empty order.
func (s *ordering) begin() verdict.Status {
	for i := range s.ops {
		if s.waits[i] == 0 {
			s.ready = append(s.ready, i)
		}
	}
	return s.search()
}

// ordering is a search for an order of operations.
type ordering struct {
	budget *budget
	ops    History
	cell   *cell       // the values
	inputs []cellInput // by operation
	// waits counts, for each operation, those of its session that must precede it and are
	// not yet placed; after lists those that wait for it.
	waits []int
	after [][]int
	ready []int // the places of those that wait for none, growing
	left  int   // those that surely happened and have no place yet
	state map[string]valueID
	keys  []string
	taken []byte // a bit an operation
	dead  map[string]struct{}
	// sights holds each value's readers and writers; sees and makes are each operation's
	// sights, nil if it has none.
	sights      []*sight
	sightOf     map[keyed]*sight
	sees, makes []*sight
}

func newOrdering(all []Operation, initial map[string]Value, b *budget) *ordering {
	s := &ordering{
		budget: b.of(b.all), ops: dropIneffective(all),
		cell: newCell(), state: map[string]valueID{}, dead: map[string]struct{}{},
	}
	for i := range s.ops {
		s.inputs = append(s.inputs, s.cell.input(&s.ops[i]).(cellInput))
	}
	s.keys = s.ops.Keys()
	for _, key := range s.keys {
		s.state[key] = s.cell.id(initial[key])
	}
	s.waits, s.after, s.taken = make([]int, len(s.ops)), make([][]int, len(s.ops)), make([]byte, len(s.ops)/8+1)
	for i := range s.ops {
		for k := range i {
			// An unknown operation may take effect much later, or never.
			if a, b := &s.ops[k], &s.ops[i]; a.Session == b.Session && a.Outcome == OK && a.Return <= b.Invoke {
				s.waits[i]++
				s.after[k] = append(s.after[k], i)
			}
		}
		if s.ops[i].Outcome == OK {
			s.left++
		}
	}
	s.look()
	return s
}

// search extends the order taken so far, and backtracks from dead ends.
func (s *ordering) search() verdict.Status {
	observed := s.observeAll()
	if s.left == 0 {
		return verdict.Holds
	}
	here := s.key()
	if _, known := s.dead[here]; !known {
		for _, i := range slices.Clone(s.ready) {
			if !s.budget.spend(1) {
				return verdict.Unknown
			}
			op := &s.ops[i]
			before := s.state[op.Key]
			allowed, value := s.cell.apply(before, s.inputs[i])
			if !allowed || value == before && op.Outcome != OK || value != before && s.hides(i, before) {
				continue
			}
			s.take(i)
			s.state[op.Key] = value
			if v := s.search(); v != verdict.Violated {
				return v
			}
			s.state[op.Key] = before
			s.giveBack(i)
		}
		s.dead[here] = struct{}{}
	}
	for _, i := range slices.Backward(observed) {
		s.giveBack(i)
	}
	return verdict.Violated
}

// observeAll repeatedly takes the operations that are valid now and change nothing: taking
// them later could not help.
func (s *ordering) observeAll() (observed []int) {
	for again := true; again; {
		again = false
		for _, i := range slices.Clone(s.ready) {
			op := &s.ops[i]
			now := s.state[op.Key]
			allowed, value := s.cell.apply(now, s.inputs[i])
			if allowed && value == now && op.Outcome == OK && op.Kind != Write {
				s.take(i)
				observed, again = append(observed, i), true
			}
		}
	}
	return observed
}

func (s *ordering) take(i int) {
	at, _ := slices.BinarySearch(s.ready, i)
	s.ready = slices.Delete(s.ready, at, at+1)
	s.taken[i/8] |= 1 << (i % 8)
	s.count(i, -1)
	for _, k := range s.after[i] {
		if s.waits[k]--; s.waits[k] == 0 {
			s.readies(k)
		}
	}
}

func (s *ordering) giveBack(i int) {
	for _, k := range s.after[i] {
		if s.waits[k]++; s.waits[k] == 1 {
			at, _ := slices.BinarySearch(s.ready, k)
			s.ready = slices.Delete(s.ready, at, at+1)
		}
	}
	s.taken[i/8] &^= 1 << (i % 8)
	s.count(i, 1)
	s.readies(i)
}

// count updates the counts for an operation that was just removed or placed.
func (s *ordering) count(i, by int) {
	if s.ops[i].Outcome == OK {
		s.left += by
	}
	if s.sees[i] != nil {
		s.sees[i].unseen += by
	}
	if s.makes[i] != nil {
		s.makes[i].unwritten += by
	}
}

func (s *ordering) readies(i int) {
	at, _ := slices.BinarySearch(s.ready, i)
	s.ready = slices.Insert(s.ready, at, i)
}

// key names what is taken, and what the keys then hold.
func (s *ordering) key() string {
	key := slices.Clone(s.taken)
	for _, k := range s.keys {
		key = binary.AppendUvarint(key, uint64(s.state[k]))
	}
	return string(key)
}

// explainSequential lists what no order explains, session by session.
func explainSequential(witness History) string {
	var sessions []uint64
	lines := map[uint64][]string{}
	for i := range witness {
		op := &witness[i]
		if lines[op.Session] == nil {
			sessions = append(sessions, op.Session)
		}
		lines[op.Session] = append(lines[op.Session], strings.TrimSuffix(op.Asks()+" → "+op.Answer(), " → ok"))
	}
	var words []string
	for _, session := range sessions {
		op := witness[slices.IndexFunc(witness, func(op Operation) bool { return op.Session == session })]
		words = append(words, fmt.Sprintf("%s: %s", who(&op), strings.Join(lines[session], ", then ")))
	}
	return "no one order of these shows what was read: " + strings.Join(words, "; ")
}
