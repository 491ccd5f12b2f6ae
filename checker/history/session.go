package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// The session guarantees (Terry et al., "Session Guarantees for Weakly Consistent Replicated
// Data", PDIS 1994) say what one client may rely on in a weakly consistent store. Each guarantee
// yields constraints on which of two values of a key is older:
//
//   - read-your-writes: a value that a session wrote is not newer than one that it reads later.
//   - monotonic-reads: a value that a session read is not newer than one that it reads later.
//   - monotonic-writes: a value that a session wrote is older than one that it writes later. A
//     session that has seen the later write, of any key, has also seen the earlier one.
//   - writes-follow-reads: a value that a session had seen is older than one that it then writes.
//     A session that has seen the write has also seen everything that the writer had.
//
// A guarantee is violated if the constraints form a cycle, and at least one of them comes from
// that guarantee. Constraints from reads apply only to their own session, so two sessions may see
// two writes in different orders. Only later reads show what a session has seen, so the last two
// guarantees also assume monotonic reads. All four assume that a key's initial value is the
// oldest. Real time does not order writes here; that is the subject of linearizability.

// Guarantee is one of the four session guarantees of Terry et al. (1994), which [CheckSessions]
// checks.
type Guarantee string

// The session guarantees.
const (
	// ReadYourWrites requires that a session's reads reflect its earlier writes.
	ReadYourWrites Guarantee = "read-your-writes"
	// MonotonicReads requires that a session never reads an older value than it has read before.
	MonotonicReads Guarantee = "monotonic-reads"
	// MonotonicWrites requires that all sessions see the writes of one session in the order in
	// which it made them.
	MonotonicWrites Guarantee = "monotonic-writes"
	// WritesFollowReads requires that all sessions see a write after the writes that its session
	// had read.
	WritesFollowReads Guarantee = "writes-follow-reads"
)

// Guarantees returns the four session guarantees.
func Guarantees() []Guarantee {
	return []Guarantee{ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads}
}

// SiblingSeparator separates the values in the result of a read that returned several concurrent
// versions (siblings, as in Dynamo). Such a read counts as having seen all of them, and is never
// reported as stale.
const SiblingSeparator = "‖"

// Siblings returns the concurrent versions in the result of a read, which a Dynamo-style store
// joins with [SiblingSeparator]. It returns only v if v is absent or is a single version.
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

// CheckSessions checks that a history satisfies one session guarantee, such as read-your-writes.
// initial holds the keys' initial values; other keys start absent. A value that was never written violates every
// guarantee. A read is ignored if its write cannot be identified, because the value was written twice, or only after the read.
//
// The status is Unknown if the history has operations other than Read, Write and CAS. CheckSessions
// returns an error if the history is invalid.
func CheckSessions(history History, guarantee Guarantee, initial map[string]Value, clock Clock) (Result, error) {
	if other, err := history.firstNonRegisterKind(); err != nil || other != "" {
		return unsupportedKind(other), err
	}
	s := &sessionChecker{
		valueIndex: newValueIndex(history.withFoundValuesAsReads(), initial), clock: clock, guarantee: guarantee,
		states: map[uint64]*sessionState{}, impliedBy: map[int][]seenValue{}, writeConstraints: constraintSet{},
	}
	for i := range s.ops {
		s.onInvoke(i)
	}
	result := Result{Status: verdict.Holds, Exercised: s.exercised}
	if s.refuteByUnwrittenValue(&result, clock) {
		return result, nil
	}
	if cycle := s.findCycle(); cycle != nil {
		result.Status = verdict.Violated
		result.Counterexample, result.Explanation = s.counterexample(cycle), s.explain(cycle)
	}
	return result, nil
}

// unsupportedKind returns the "unknown" result for a history that contains an operation of the
// given kind, when the check handles only reads, writes and CAS.
func unsupportedKind(kind Kind) Result {
	return Result{Status: verdict.Unknown, Explanation: i18n.New("history.unknown.unsupported-kind", "Kind", kind)}
}

// seenValue is a value that a session has seen, directly or by implication, so that its later
// reads must not return an older one.
type seenValue struct {
	// value identifies the key and value that the session has seen, as an index into
	// valueIndex.values.
	value int
	// fromGuarantee is true if the value counts as seen because of the session guarantee being
	// checked, such as read-your-writes. It is false if the value counts only because monotonic
	// reads are assumed.
	fromGuarantee bool
	// evidence holds the indices of the operations through which the session saw the value.
	evidence []int
}

// constraint says that one value of a key is older than another.
type constraint struct {
	// from is the older value and to the newer one, as indices into valueIndex.values.
	from, to int
	// fromGuarantee is true if this ordering of two values follows from the session guarantee that
	// is being checked, such as read-your-writes.
	fromGuarantee bool
	// evidence holds the indices of the operations which show that the one value is older than the
	// other. It is empty if the older one is simply the key's initial value.
	evidence []int
}

// target returns the index of the newer value in this constraint, which says that one value of a
// key is older than another. The method lets the constraint serve as a graph edge from the older
// value to the newer.
func (c *constraint) target() int { return c.to }

// sessionChecker checks one session guarantee. It visits the operations in the order of their
// invocations, collects constraints on the order of values, and then looks for a cycle.
type sessionChecker struct {
	valueIndex
	clock     Clock
	guarantee Guarantee
	// states holds the state of each session, by session number.
	states map[uint64]*sessionState
	// impliedBy lists, for each value, the other values that a session counts as having seen once
	// it has read that value.
	impliedBy map[int][]seenValue
	// exercised counts the "is older than" relations between values that the session guarantee
	// being checked has produced. If there are none, the guarantee holds vacuously.
	exercised int
	// writeConstraints holds the "is older than" relations between values that follow from writes.
	// They apply to all sessions.
	writeConstraints constraintSet
}

// constraintSet holds relations of the form "value A of a key is older than value B". It maps the
// index of B to the relations, sorted by the index of A. Each relation is stored once.
type constraintSet map[int][]*constraint

// searchConstraint returns the position of the constraint from the value `older` in a list of a
// constraintSet, or where it would be inserted, and reports whether it is there.
func searchConstraint(list []*constraint, older int) (at int, found bool) {
	return slices.BinarySearchFunc(list, older, func(c *constraint, older int) int { return cmp.Compare(c.from, older) })
}

// sessionState records which values one client session has seen and written so far. It leaves out
// older ones where newer ones imply them.
type sessionState struct {
	// seenValues holds the newest values that the session has seen, by key.
	seenValues map[string][]seenValue
	// lastWrites holds the indices of the session's latest successful writes, by key.
	lastWrites map[string][]int
	// readConstraints holds the "is older than" relations between values that follow from the
	// session's reads. They apply to this session alone.
	readConstraints constraintSet
	// inFlight holds the session's operations that have not returned yet.
	inFlight []inFlightOp
}

// inFlightOp is an operation that has been invoked and has not returned yet.
type inFlightOp struct {
	// index is the operation's position in the list of operations being checked (valueIndex.ops).
	index int
	// older lists the values that the operation's session had already seen. The operation must not
	// observe anything older than these.
	older []int
}

// precedesInSession reports whether operation a returned before operation b of the same session was
// invoked. Equal times count as ordered, because a client may send its next request at the instant
// at which it gets a response.
func precedesInSession(a, b *Operation) bool { return a.Return <= b.Invoke && a.Invoke < b.Invoke }

// onInvoke processes the invocation of the operation with index i in the history. It first
// processes the results of the same session's operations that returned before this invocation. It
// then records the constraints on the order of values that the new operation implies.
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
		now.older = make([]int, 0, len(state.seenValues[op.Key]))
		for _, old := range state.seenValues[op.Key] {
			now.older = append(now.older, old.value)
			s.addConstraint(state.readConstraints, old.value, observed[0], old.fromGuarantee, old.evidence, i)
		}
	}
	if v, writes := op.writtenValue(); writes {
		if id := s.ids[keyValue{op.Key, v}]; s.writer[id] == i {
			s.onWrite(state, i, id, observed)
		}
	}
	state.inFlight = append(state.inFlight, now)
}

// onWrite handles the write with index i in the history, by a client session with the given state.
// It records which values the session guarantee being checked requires to be older than the written
// one. The argument written is the index of the new value in s.values. For a compare-and-set,
// observed holds the index of the replaced value.
func (s *sessionChecker) onWrite(state *sessionState, i, written int, observed []int) {
	switch s.guarantee {
	case MonotonicWrites:
		for _, key := range slices.Sorted(maps.Keys(state.lastWrites)) {
			for _, earlier := range state.lastWrites[key] {
				v, _ := s.ops[earlier].writtenValue()
				s.addImplication(seenValue{value: s.ids[keyValue{key, v}], fromGuarantee: true, evidence: []int{earlier, i}}, i, written)
			}
		}
	case WritesFollowReads:
		for _, key := range slices.Sorted(maps.Keys(state.seenValues)) {
			for _, old := range state.seenValues[key] {
				s.addImplication(seenValue{value: old.value, fromGuarantee: true, evidence: slices.Concat(old.evidence, []int{i})}, i, written)
			}
		}
		for _, value := range observed { // A CAS has seen the value that it replaces.
			s.addImplication(seenValue{value: value, fromGuarantee: true, evidence: []int{i}}, i, written)
		}
	}
}

// addImplication records that a session which reads one value must also have seen an earlier one,
// as the guarantees monotonic writes and writes-follow-reads require. The later value is
// s.values[written], and i is the index of the history operation that wrote it. The earlier value
// is the argument `earlier`. If both values belong to the same key, their order is recorded too.
func (s *sessionChecker) addImplication(earlier seenValue, i, written int) {
	if s.writer[earlier.value] == initialWriter {
		return // The initial value is the oldest anyway.
	}
	s.impliedBy[written] = append(s.impliedBy[written], earlier)
	if s.values[earlier.value].key == s.ops[i].Key {
		s.addConstraint(s.writeConstraints, earlier.value, written, true, earlier.evidence)
	}
}

// onReturn is called when an operation of a client's session has completed. It records in the
// session's state the values that the operation wrote or read, against which the session's later
// operations are checked.
func (s *sessionChecker) onReturn(state *sessionState, returned inFlightOp) {
	i := returned.index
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
	if len(observed) == 1 && s.writer[observed[0]] != initialWriter { // The new value supersedes the older ones.
		state.seenValues[op.Key] = slices.DeleteFunc(state.seenValues[op.Key], func(old seenValue) bool {
			return old.value != observed[0] && slices.Contains(returned.older, old.value)
		})
	}
	for _, id := range observed {
		addSeenValue(state, op.Key, seenValue{value: id, fromGuarantee: s.guarantee == MonotonicReads}, i)
		for _, with := range s.impliedBy[id] {
			key := s.values[with.value].key
			addSeenValue(state, key, seenValue{value: with.value, fromGuarantee: true, evidence: with.evidence}, i)
		}
	}
}

// addSeenValue records that a client's session has seen a value of a key. Each value is recorded
// once. A value can count as seen because of the session guarantee being checked (fromGuarantee),
// or only because monotonic reads are assumed. A record of the first kind replaces one of the
// second. The operation with the index `read` is added to the evidence.
func addSeenValue(state *sessionState, key string, new seenValue, read int) {
	seen := state.seenValues[key]
	at := slices.IndexFunc(seen, func(old seenValue) bool { return old.value == new.value })
	if at >= 0 && (seen[at].fromGuarantee || !new.fromGuarantee) {
		return
	}
	new.evidence = slices.Concat(new.evidence, []int{read})
	if at >= 0 {
		seen[at] = new
	} else {
		state.seenValues[key] = append(seen, new)
	}
}

// observedIDs returns the values that the i'th operation of the history has read, as indices into
// valueIndex.values. It omits a value if the operation that wrote it is not known.
func (s *sessionChecker) observedIDs(i int) []int {
	ids, all := s.valueIndex.identifiedValues(&s.ops[i])
	if !all && len(ids) == 1 {
		return nil // A single sibling must not be mistaken for the entire result.
	}
	return ids
}

// addConstraint adds to the given set the constraint that s.values[older] was written before
// s.values[newer]. fromGuarantee is true if the constraint follows from the session guarantee being
// checked, such as read-your-writes. evidence and then moreEvidence list the operations that imply
// it. Nothing is added if either value was written more than once. If the set already has the
// constraint, the version that gives the better explanation is kept.
func (s *sessionChecker) addConstraint(set constraintSet, older, newer int, fromGuarantee bool, evidence []int, moreEvidence ...int) {
	if fromGuarantee {
		s.exercised++
	}
	if older == newer || s.writer[newer] == multipleWriters || s.writer[older] == multipleWriters {
		return
	}
	list := set[newer]
	at, stated := searchConstraint(list, older)
	if stated && !list[at].isWeakerThan(fromGuarantee, len(evidence)+len(moreEvidence)) {
		return
	}
	c := &constraint{from: older, to: newer, fromGuarantee: fromGuarantee, evidence: slices.Concat(evidence, moreEvidence)}
	if stated {
		list[at] = c
	} else {
		set[newer] = slices.Insert(list, at, c)
	}
}

// isWeakerThan compares two proofs that one value is older than another, in order to keep the one
// that explains a violation better. The first proof is c. The arguments describe the second:
// whether it follows from the session guarantee being checked, and how many operations it rests on.
// The result is true if the second proof is better. A proof that follows from the guarantee is
// better than one that does not; in a tie, the one with fewer operations is better.
func (c *constraint) isWeakerThan(fromGuarantee bool, operations int) bool {
	return fromGuarantee && !c.fromGuarantee || fromGuarantee == c.fromGuarantee && operations < len(c.evidence)
}

// maxCycleCandidates bounds the time spent on finding a short counterexample in a history with very
// many consistency violations. A violation is a cycle in a graph of ordering constraints. The
// search for a short cycle starts from at most this many of the graph's edges.
const maxCycleCandidates = 1000

// maxCycleEdges bounds the edges that the searches from those candidates visit together, since the graph of a busy key is dense.
const maxCycleEdges = 5_000_000

// findCycle looks for a violation of the session guarantee: a cycle of "is older than" relations
// between values, at least one of which follows from the guarantee. It prefers a cycle that rests
// on few operations, and returns nil if there is none.
func (s *sessionChecker) findCycle() []*constraint {
	shared := s.sharedConstraints()
	newer := make([][]*constraint, len(s.values)) // The lists are reused for all sessions.
	best := findCycleIn(listByOlder(newer, shared, nil))
	for _, session := range slices.Sorted(maps.Keys(s.states)) {
		if len(s.states[session].readConstraints) == 0 { // It would repeat the search above, and there may be thousands.
			continue
		}
		found := findCycleIn(listByOlder(newer, shared, s.states[session].readConstraints))
		if found != nil && (best == nil || evidenceCount(found) < evidenceCount(best)) {
			best = found
		}
	}
	return best
}

// sharedConstraints returns the constraints that apply to all sessions: those from writes, and that
// each key's initial value is its oldest. They are arranged as in a constraintSet.
func (s *sessionChecker) sharedConstraints() [][]*constraint {
	shared, initialOf := make([][]*constraint, len(s.values)), map[string]int{}
	for id, v := range s.values { // The initial values come first, and no write constraint has one.
		if s.writer[id] == initialWriter {
			initialOf[v.key] = id
		} else if initial, ok := initialOf[v.key]; ok {
			shared[id] = []*constraint{{from: initial, to: id}}
		}
		shared[id] = append(shared[id], s.writeConstraints[id]...)
	}
	return shared
}

// listByOlder merges the shared constraints with a session's own. It overwrites newer[v] with those
// in which the value v is the older one, sorted by the newer value, and returns newer.
func listByOlder(newer, shared [][]*constraint, own constraintSet) [][]*constraint {
	for id := range newer {
		newer[id] = newer[id][:0]
	}
	for id := range newer {
		for _, c := range shared[id] {
			newer[c.from] = append(newer[c.from], c)
		}
		for _, c := range own[id] {
			list := newer[c.from]
			if last := len(list) - 1; last < 0 || list[last].to != id {
				newer[c.from] = append(list, c)
			} else if len(list[last].evidence) == 0 || list[last].isWeakerThan(c.fromGuarantee, len(c.evidence)) {
				list[last] = c
			}
		}
	}
	return newer
}

// findCycleIn returns a short cycle among the given constraints, or nil if there is none. newer[v]
// holds those which say that the value v is older than another, so a cycle is a contradiction. At
// least one constraint in the cycle must follow from the session guarantee that is being checked.
func findCycleIn(newer [][]*constraint) []*constraint {
	component := cycles.Components(newer, (*constraint).target)
	var closing []*constraint
	edges := 1
	for _, list := range newer {
		edges += len(list)
		for _, c := range list {
			if c.fromGuarantee && component[c.from] == component[c.to] {
				closing = append(closing, c)
			}
		}
	}
	closing = closing[:min(len(closing), 1+maxCycleEdges/edges)]
	return lightestCycle(closing, func(c *constraint) []*constraint {
		return cycles.ShortestPath(newer, (*constraint).target, c.to, func(last *constraint) bool { return last.to == c.from })
	}, evidenceCount)
}

// lightestCycle finds a simple cycle to show as a counterexample. For each edge in candidates, it
// forms a cycle from the edge and pathBack(edge), the path from the edge's end back to its start.
// It returns the cycle with the lowest weight, or nil if there are no candidates. It stops early at
// a cycle of weight 2, or after maxCycleCandidates edges.
func lightestCycle[E any](candidates []E, pathBack func(E) []E, weight func([]E) int) []E {
	var best []E
	for _, edge := range candidates[:min(len(candidates), maxCycleCandidates)] {
		if found := append([]E{edge}, pathBack(edge)...); best == nil || weight(found) < weight(best) {
			best = found
		}
		if weight(best) == 2 {
			break
		}
	}
	return best
}

// evidenceCount returns how many operations are needed to justify all the ordering constraints of a
// cycle. A smaller count gives a shorter explanation.
func evidenceCount(cycle []*constraint) int {
	n := 0
	for _, st := range cycle {
		n += len(st.evidence)
	}
	return n
}

// counterexample returns the client operations that prove a violation of a session guarantee,
// sorted by invocation. Each element of cycle says that one value of a key is older than another,
// and together they contradict each other.
func (s *sessionChecker) counterexample(cycle []*constraint) History {
	var places []int
	for _, st := range cycle {
		places = append(places, st.evidence...)
	}
	return s.operationsAt(places)
}

// explain describes a violation of a session guarantee such as read-your-writes. The violation is a
// cycle of relations "value A is older than value B", and each relation gets one sentence.
func (s *sessionChecker) explain(cycle []*constraint) i18n.Message {
	key := keyName(s.values[cycle[0].from].key)
	sentences := []i18n.Message{i18n.New("history.session."+string(s.guarantee), "Key", key)}
	for _, st := range cycle {
		older, newer := s.values[st.from].value.describeState(), s.values[st.to].value.describeState()
		if len(st.evidence) == 0 {
			sentences = append(sentences, i18n.New("history.session-order.initial", "Older", older, "Newer", newer))
			continue
		}
		var events []i18n.Message
		for _, i := range st.evidence {
			events = append(events, s.clock.describe(&s.ops[i]))
		}
		sentences = append(sentences, i18n.New("history.session-order.implied", "Events", inSequence(events), "Older", older, "Newer", newer))
	}
	return withDistinctTimes(i18n.Sentences(sentences...))
}

// keyValue identifies one value of one key.
type keyValue struct {
	key   string
	value Value
}

// valueIndex numbers all initial and written values of a history, and records which operation
// wrote each. The session and causal checks use it to find the write that a read returned.
type valueIndex struct {
	// ops holds the operations that took effect or may have, sorted by invocation.
	ops History
	// values lists every initial or written value with its key. Other fields refer to a value by
	// its index here.
	values []keyValue
	// ids maps each pair of key and value to its index in the slice `values`.
	ids map[keyValue]int
	// writer holds, for each value, the index of the operation that wrote it. The entry is
	// initialWriter for an initial value, and multipleWriters if the value was written more than
	// once.
	writer []int
}

// These constants take the place of an operation's index where a value has no single writer.
const (
	// initialWriter stands in for the index of the writing operation if a value is its key's
	// initial value.
	initialWriter = -1
	// multipleWriters stands in for the index of the writing operation if a value was written more
	// than once, or is initial and also written.
	multipleWriters = -2
)

// newValueIndex returns an index for finding the operations in a client history that wrote a given
// value to a key. The argument `initial` holds the keys' values before the first operation.
func newValueIndex(history History, initial map[string]Value) valueIndex {
	o := valueIndex{ops: sortByInvocation(dropIneffective(history)), ids: map[keyValue]int{}}
	number := func(v keyValue, writer int) {
		if id, known := o.ids[v]; known {
			o.writer[id] = multipleWriters
			return
		}
		o.ids[v] = len(o.values)
		o.values, o.writer = append(o.values, v), append(o.writer, writer)
	}
	for _, key := range history.Keys() {
		number(keyValue{key, initial[key]}, initialWriter)
	}
	for i := range o.ops {
		if v, writes := o.ops[i].writtenValue(); writes {
			number(keyValue{o.ops[i].Key, v}, i)
		}
	}
	return o
}

// returnedValues returns the values that a successful operation observed. It splits a result that
// holds several concurrent versions, unless some operation wrote exactly that text.
func (x *valueIndex) returnedValues(op *Operation) []Value {
	v, observes := op.observedValue()
	if !observes || op.Outcome != OK {
		return nil
	}
	if _, written := x.ids[keyValue{op.Key, v}]; written {
		return []Value{v}
	}
	return v.Siblings()
}

// refuteByUnwrittenValue makes result a violation, and returns true, if an operation has observed a value that none wrote
// and that is not its key's initial value.
func (x *valueIndex) refuteByUnwrittenValue(result *Result, clock Clock) bool {
	for i := range x.ops {
		op := &x.ops[i]
		for _, v := range x.returnedValues(op) {
			if _, isKnown := x.ids[keyValue{op.Key, v}]; !isKnown {
				result.Status, result.Counterexample = verdict.Violated, History{*op}
				result.Explanation = withDistinctTimes(i18n.New("history.unwritten-value", "Event", clock.describe(op)))
				return true
			}
		}
	}
	return false
}

// identifiedValues returns the indices in x.values of those values that op observed and whose
// origin is certain. The origin is certain if the value is its key's initial value, or if exactly
// one operation wrote it and was invoked before op returned. The second result is true if that
// holds for every value that op observed.
func (x *valueIndex) identifiedValues(op *Operation) (ids []int, all bool) {
	values := x.returnedValues(op)
	for _, v := range values {
		id, known := x.ids[keyValue{op.Key, v}]
		if known && (x.writer[id] == initialWriter || x.writer[id] >= 0 && x.ops[x.writer[id]].Invoke < op.Return) {
			ids = append(ids, id)
		}
	}
	return ids, len(ids) == len(values)
}

// operationsAt returns the operations with the given indices, without duplicates and sorted by
// invocation. It modifies indices.
func (x *valueIndex) operationsAt(indices []int) (ops History) {
	slices.Sort(indices)
	for _, i := range slices.Compact(indices) {
		ops = append(ops, x.ops[i])
	}
	return ops
}
