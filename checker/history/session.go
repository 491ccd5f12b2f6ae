package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
)

// The session guarantees of Terry et al. ("Session Guarantees for Weakly
// Consistent Replicated Data", PDIS 1994) say what one client may rely on though
// there is no single copy. Each makes statements on which of two values of a key
// is the older one:
//
//   - read-your-writes: what a session wrote is not newer than what it reads later;
//   - monotonic-reads: what a session read is not newer than what it reads later;
//   - monotonic-writes: what a session wrote is older than what it writes later;
//     and who has seen the later write, of whatever key, has seen the earlier;
//   - writes-follow-reads: what a session had seen is older than what it then
//     writes; and who has seen the write has seen all that its writer had.
//
// A guarantee is violated if its statements form a cycle that includes at least one of its
// own. Statements about reads apply to that session only: two sessions may see two writes
// in different orders, as long as each keeps to its own. Only later reads show what a
// session has seen, so the last two guarantees also assume what monotonic-reads states. All
// assume that a key's initial value is the oldest. Nothing else orders two writes, least of
// all real time: what overtook what is for linearizability to judge.

// Guarantee is one of the session guarantees.
type Guarantee string

// The session guarantees.
const (
	ReadYourWrites    Guarantee = "read-your-writes"
	MonotonicReads    Guarantee = "monotonic-reads"
	MonotonicWrites   Guarantee = "monotonic-writes"
	WritesFollowReads Guarantee = "writes-follow-reads"
)

// Guarantees lists the session guarantees.
func Guarantees() []Guarantee {
	return []Guarantee{ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads}
}

// Siblings separates the values of a read that returned several at once, from writes none
// of which replaced another. Such a read has seen all of them. On whether it is stale, it
// gets the benefit of the doubt.
const Siblings = "‖"

// Values returns the values that one answer stands for: more than one if it has siblings.
func (v Value) Values() []Value {
	if !v.Present {
		return []Value{v}
	}
	var values []Value
	for text := range strings.SplitSeq(v.Text, Siblings) {
		values = append(values, Some(text))
	}
	return values
}

// CheckSessions judges one guarantee, given the keys' initial values; a key not in initial
// was absent. Reads whose writer cannot be identified (two writes wrote the value, or none,
// or one that began only later) state nothing. A history with appends or transfers, which
// leave values that nobody wrote, is not judged. An error means that the history is
// invalid.
func CheckSessions(history History, guarantee Guarantee, initial map[string]Value, clock Clock) (Result, error) {
	if other, err := history.beyondRegisters(); err != nil || other != "" {
		why := fmt.Sprintf("%s: values that come from an operation of kind %s are not told apart", guarantee, other)
		return Result{Verdict: verdict.Unknown, Explanation: why}, err
	}
	s := &sessions{
		origins: originsOf(history, initial), clock: clock, guarantee: guarantee,
		states: map[uint64]*session{}, closures: map[int][]standing{}, known: known{},
	}
	for i := range s.ops {
		s.invoke(i)
	}
	result := Result{Verdict: verdict.Holds, Statements: s.statements}
	if cycle := s.cycle(); cycle != nil {
		result.Verdict = verdict.Violated
		result.Witness, result.Explanation = s.witness(cycle), s.explain(cycle)
	}
	return result, nil
}

// standing is a value that a session must treat as seen, and the operations that show why.
// own: this follows from the guarantee, not from monotonic-reads.
type standing struct {
	value int
	own   bool
	why   []int
}

// statement says that one value is older than another one.
type statement struct {
	from, to int
	own      bool
	why      []int // places in ops
}

func (st statement) end() int { return st.to }

// sessions goes through a history in the order of invocations.
type sessions struct {
	origins
	clock     Clock
	guarantee Guarantee
	states    map[uint64]*session
	// closures holds what is seen with a value, by key.
	closures   map[int][]standing
	statements int
	known      known // is stated of writes, and so to all
}

// known holds statements by their two values.
type known map[[2]int]statement

// session is what one session has seen and written so far, by key, except what its later
// entries imply. Its operations may overlap.
type session struct {
	seen    map[string][]standing
	wrote   map[string][]int // writes that returned ok
	known   known            // is stated of its reads
	pending []pending
}

// pending is an operation that has not returned at the current instant. Older lists the
// values stated to be older than what it observed.
type pending struct {
	at    int
	older []int
}

// precedes reports whether an operation of a session was over when another one of it
// began. A client may go on at the very instant at which it is answered.
func precedes(a, b *Operation) bool { return a.Return <= b.Invoke && a.Invoke < b.Invoke }

// invoke records what an operation states when it begins.
func (s *sessions) invoke(i int) {
	op := &s.ops[i]
	state := s.states[op.Session]
	if state == nil {
		state = &session{seen: map[string][]standing{}, wrote: map[string][]int{}, known: known{}}
		s.states[op.Session] = state
	}
	state.pending = slices.DeleteFunc(state.pending, func(earlier pending) bool {
		over := precedes(&s.ops[earlier.at], op)
		if over {
			s.returned(state, earlier)
		}
		return over
	})
	observed := s.observed(i)
	now := pending{at: i}
	if len(observed) == 1 {
		for _, old := range state.seen[op.Key] {
			now.older = append(now.older, old.value)
			s.state(state.known, old.value, observed[0], old.own, append(slices.Clone(old.why), i))
		}
	}
	if v, writes := op.writes(); writes {
		if id := s.ids[keyed{op.Key, v}]; s.writer[id] == i {
			s.write(state, i, id, observed)
		}
	}
	state.pending = append(state.pending, now)
}

// write records a write's own statements, and what is seen with it.
func (s *sessions) write(state *session, i, id int, observed []int) {
	switch s.guarantee {
	case MonotonicWrites:
		for _, key := range slices.Sorted(maps.Keys(state.wrote)) {
			for _, earlier := range state.wrote[key] {
				v, _ := s.ops[earlier].writes()
				s.follow(standing{value: s.ids[keyed{key, v}], own: true, why: []int{earlier, i}}, i, id)
			}
		}
	case WritesFollowReads:
		for _, key := range slices.Sorted(maps.Keys(state.seen)) {
			for _, old := range state.seen[key] {
				s.follow(standing{value: old.value, own: true, why: append(slices.Clone(old.why), i)}, i, id)
			}
		}
		for _, value := range observed { // a cas has seen what it replaces
			s.follow(standing{value: value, own: true, why: []int{i}}, i, id)
		}
	}
}

// follow records that seeing a write implies seeing another value.
func (s *sessions) follow(before standing, i, id int) {
	if s.writer[before.value] == initially {
		return // older than all, whoever read it
	}
	s.closures[id] = append(s.closures[id], before)
	if s.values[before.value].key == s.ops[i].Key {
		s.state(s.known, before.value, id, true, before.why)
	}
}

// returned records what a session has seen or written through a completed operation.
func (s *sessions) returned(state *session, over pending) {
	i := over.at
	op := &s.ops[i]
	if op.Outcome != OK {
		return
	}
	if v, writes := op.writes(); writes {
		id := s.ids[keyed{op.Key, v}]
		if s.writer[id] == i {
			state.wrote[op.Key] = append(slices.DeleteFunc(state.wrote[op.Key], func(earlier int) bool {
				return precedes(&s.ops[earlier], op)
			}), i)
			if s.guarantee == ReadYourWrites {
				state.seen[op.Key] = append(state.seen[op.Key], standing{value: id, own: true, why: []int{i}})
			}
		}
	}
	if s.guarantee == ReadYourWrites {
		return
	}
	observed := s.observed(i)
	if len(observed) == 1 && s.writer[observed[0]] != initially { // of which a later write says nothing
		state.seen[op.Key] = slices.DeleteFunc(state.seen[op.Key], func(old standing) bool {
			return old.value != observed[0] && slices.Contains(over.older, old.value)
		})
	}
	for _, id := range observed {
		see(state, op.Key, standing{value: id, own: s.guarantee == MonotonicReads, why: []int{i}})
		for _, with := range s.closures[id] {
			key := s.values[with.value].key
			see(state, key, standing{value: with.value, own: true, why: append(slices.Clone(with.why), i)})
		}
	}
}

// see adds to what a session has seen. For the same value, the guarantee's statement takes
// precedence over that of monotonic-reads.
func see(state *session, key string, new standing) {
	at := slices.IndexFunc(state.seen[key], func(old standing) bool { return old.value == new.value })
	switch {
	case at < 0:
		state.seen[key] = append(state.seen[key], new)
	case new.own && !state.seen[key][at].own:
		state.seen[key][at] = new
	}
}

// observed returns the values that an operation has seen and whose writers are known.
func (s *sessions) observed(i int) []int {
	ids, all := s.origins.observed(&s.ops[i])
	if !all && len(ids) == 1 {
		return nil // one of several: not the whole of what was seen
	}
	return ids
}

// state records that one value is older than another one.
func (s *sessions) state(in known, from, to int, own bool, why []int) {
	if own {
		s.statements++
	}
	if from == to || s.writer[to] == severalTimes || s.writer[from] == severalTimes {
		return
	}
	pair := [2]int{from, to}
	old, stated := in[pair]
	if !stated || old.yieldsTo(own, why) {
		in[pair] = statement{from: from, to: to, own: own, why: why}
	}
}

// yieldsTo: the other statement says the same better, by the guarantee or more briefly.
func (st statement) yieldsTo(own bool, why []int) bool {
	return own && !st.own || own == st.own && len(why) < len(st.why)
}
