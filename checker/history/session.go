package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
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

// SiblingSeparator separates the values of a read that returned several at once, from writes none
// of which replaced another. Such a read has seen all of them. On whether it is stale, it
// gets the benefit of the doubt.
const SiblingSeparator = "‖"

// Siblings returns the values that one answer stands for: more than one if it has siblings.
func (v Value) Siblings() []Value {
	if !v.Present {
		return []Value{v}
	}
	var values []Value
	for text := range strings.SplitSeq(v.Text, SiblingSeparator) {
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
	if other, err := history.firstNonRegisterKind(); err != nil || other != "" {
		why := fmt.Sprintf("%s: values that come from an operation of kind %s are not told apart", guarantee, other)
		return Result{Status: verdict.Unknown, Explanation: i18n.Plain(why)}, err
	}
	s := &sessionChecker{
		valueIndex: newValueIndex(history, initial), clock: clock, guarantee: guarantee,
		states: map[uint64]*sessionState{}, impliedBy: map[int][]seenValue{}, writeConstraints: constraintSet{},
	}
	for i := range s.ops {
		s.onInvoke(i)
	}
	result := Result{Status: verdict.Holds, Exercised: s.exercised}
	if cycle := s.findCycle(); cycle != nil {
		result.Status = verdict.Violated
		result.Counterexample, result.Explanation = s.counterexample(cycle), i18n.Plain(s.explain(cycle))
	}
	return result, nil
}

// seenValue is a value that a session must treat as seen, and the operations that show why.
// own: this follows from the guarantee, not from monotonic-reads.
type seenValue struct {
	value         int
	fromGuarantee bool
	evidence      []int
}

// constraint says that one value is older than another one.
type constraint struct {
	from, to      int
	fromGuarantee bool
	evidence      []int // places in ops
}

func (st constraint) target() int { return st.to }

// sessionChecker goes through a history in the order of invocations.
type sessionChecker struct {
	valueIndex
	clock     Clock
	guarantee Guarantee
	states    map[uint64]*sessionState
	// impliedBy holds what is seen with a value, by key.
	impliedBy        map[int][]seenValue
	exercised        int
	writeConstraints constraintSet // is stated of writes, and so to all
}

// constraintSet holds statements by their two values.
type constraintSet map[[2]int]constraint

// sessionState is what one session has seen and written so far, by key, except what its later
// entries imply. Its operations may overlap.
type sessionState struct {
	seenValues      map[string][]seenValue
	lastWrites      map[string][]int // writes that returned ok
	readConstraints constraintSet    // is stated of its reads
	inFlight        []inFlightOp
}

// inFlightOp is an operation that has not returned at the current instant. Older lists the
// values stated to be older than what it observed.
type inFlightOp struct {
	index int
	older []int
}

// precedesInSession reports whether an operation of a session was over when another one of it
// began. A client may go on at the very instant at which it is answered.
func precedesInSession(a, b *Operation) bool { return a.Return <= b.Invoke && a.Invoke < b.Invoke }

// onInvoke records what an operation states when it begins.
func (s *sessionChecker) onInvoke(i int) {
	op := &s.ops[i]
	state := s.states[op.Session]
	if state == nil {
		state = &sessionState{seenValues: map[string][]seenValue{}, lastWrites: map[string][]int{}, readConstraints: constraintSet{}}
		s.states[op.Session] = state
	}
	state.inFlight = slices.DeleteFunc(state.inFlight, func(earlier inFlightOp) bool {
		over := precedesInSession(&s.ops[earlier.index], op)
		if over {
			s.onReturn(state, earlier)
		}
		return over
	})
	observed := s.observedIDs(i)
	now := inFlightOp{index: i}
	if len(observed) == 1 {
		for _, old := range state.seenValues[op.Key] {
			now.older = append(now.older, old.value)
			s.addConstraint(state.readConstraints, old.value, observed[0], old.fromGuarantee, append(slices.Clone(old.evidence), i))
		}
	}
	if v, writes := op.writtenValue(); writes {
		if id := s.ids[keyValue{op.Key, v}]; s.writer[id] == i {
			s.onWrite(state, i, id, observed)
		}
	}
	state.inFlight = append(state.inFlight, now)
}

// onWrite records a write's own statements, and what is seen with it.
func (s *sessionChecker) onWrite(state *sessionState, i, id int, observed []int) {
	switch s.guarantee {
	case MonotonicWrites:
		for _, key := range slices.Sorted(maps.Keys(state.lastWrites)) {
			for _, earlier := range state.lastWrites[key] {
				v, _ := s.ops[earlier].writtenValue()
				s.addImplication(seenValue{value: s.ids[keyValue{key, v}], fromGuarantee: true, evidence: []int{earlier, i}}, i, id)
			}
		}
	case WritesFollowReads:
		for _, key := range slices.Sorted(maps.Keys(state.seenValues)) {
			for _, old := range state.seenValues[key] {
				s.addImplication(seenValue{value: old.value, fromGuarantee: true, evidence: append(slices.Clone(old.evidence), i)}, i, id)
			}
		}
		for _, value := range observed { // a cas has seen what it replaces
			s.addImplication(seenValue{value: value, fromGuarantee: true, evidence: []int{i}}, i, id)
		}
	}
}

// addImplication records that seeing a write implies seeing another value.
func (s *sessionChecker) addImplication(before seenValue, i, id int) {
	if s.writer[before.value] == initialWriter {
		return // older than all, whoever read it
	}
	s.impliedBy[id] = append(s.impliedBy[id], before)
	if s.values[before.value].key == s.ops[i].Key {
		s.addConstraint(s.writeConstraints, before.value, id, true, before.evidence)
	}
}

// onReturn records what a session has seen or written through a completed operation.
func (s *sessionChecker) onReturn(state *sessionState, over inFlightOp) {
	i := over.index
	op := &s.ops[i]
	if op.Outcome != OK {
		return
	}
	if v, writes := op.writtenValue(); writes {
		id := s.ids[keyValue{op.Key, v}]
		if s.writer[id] == i {
			state.lastWrites[op.Key] = append(slices.DeleteFunc(state.lastWrites[op.Key], func(earlier int) bool {
				return precedesInSession(&s.ops[earlier], op)
			}), i)
			if s.guarantee == ReadYourWrites {
				state.seenValues[op.Key] = append(state.seenValues[op.Key], seenValue{value: id, fromGuarantee: true, evidence: []int{i}})
			}
		}
	}
	if s.guarantee == ReadYourWrites {
		return
	}
	observed := s.observedIDs(i)
	if len(observed) == 1 && s.writer[observed[0]] != initialWriter { // of which a later write says nothing
		state.seenValues[op.Key] = slices.DeleteFunc(state.seenValues[op.Key], func(old seenValue) bool {
			return old.value != observed[0] && slices.Contains(over.older, old.value)
		})
	}
	for _, id := range observed {
		addSeenValue(state, op.Key, seenValue{value: id, fromGuarantee: s.guarantee == MonotonicReads, evidence: []int{i}})
		for _, with := range s.impliedBy[id] {
			key := s.values[with.value].key
			addSeenValue(state, key, seenValue{value: with.value, fromGuarantee: true, evidence: append(slices.Clone(with.evidence), i)})
		}
	}
}

// addSeenValue adds to what a session has seen. For the same value, the guarantee's statement takes
// precedence over that of monotonic-reads.
func addSeenValue(state *sessionState, key string, new seenValue) {
	at := slices.IndexFunc(state.seenValues[key], func(old seenValue) bool { return old.value == new.value })
	switch {
	case at < 0:
		state.seenValues[key] = append(state.seenValues[key], new)
	case new.fromGuarantee && !state.seenValues[key][at].fromGuarantee:
		state.seenValues[key][at] = new
	}
}

// observedIDs returns the values that an operation has seen and whose writers are known.
func (s *sessionChecker) observedIDs(i int) []int {
	ids, all := s.valueIndex.identifiedValues(&s.ops[i])
	if !all && len(ids) == 1 {
		return nil // one of several: not the whole of what was seen
	}
	return ids
}

// addConstraint records that one value is older than another one.
func (s *sessionChecker) addConstraint(in constraintSet, from, to int, own bool, why []int) {
	if own {
		s.exercised++
	}
	if from == to || s.writer[to] == multipleWriters || s.writer[from] == multipleWriters {
		return
	}
	pair := [2]int{from, to}
	old, stated := in[pair]
	if !stated || old.isWeakerThan(own, why) {
		in[pair] = constraint{from: from, to: to, fromGuarantee: own, evidence: why}
	}
}

// isWeakerThan: the other statement says the same better, by the guarantee or more briefly.
func (st constraint) isWeakerThan(own bool, why []int) bool {
	return own && !st.fromGuarantee || own == st.fromGuarantee && len(why) < len(st.evidence)
}
