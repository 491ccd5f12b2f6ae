package history

import (
	"maps"
	"slices"

	"quorumlab/checker/internal/cycles"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Causal memory is defined by Ahamad et al., "Causal memory: definitions, implementation, and
// programming", 1995. An operation causally depends on the earlier operations of its session and on
// the write that it reads. Each session must see all writes in one order that respects these
// dependencies, but two sessions may see independent writes in different orders. Causal memory
// implies the four session guarantees.
//
// If each value of a key is written only once, it can be checked by looking for bad patterns
// (Bouajjani et al., "On verifying causal consistency", POPL 2017, table 2, "CM"): a session's
// reads imply which of two writes it saw first, and these conclusions must not form a cycle.

// maxCausalOps is the largest number of operations that CheckCausal accepts. Its memory grows with
// the square of that number, and is 50 MB at the limit.
const maxCausalOps = 20_000

// CheckCausal checks that a history satisfies causal memory (Ahamad et al., 1995). initial holds
// the keys' initial values; other keys start absent. A read is ignored if its value was written
// twice, or only after the read. Reading a value that was never written is a violation.
//
// The status is Unknown if the history has more than 20,000 operations, or operations other than
// Read, Write and CAS. CheckCausal returns an error if the history is invalid.
func CheckCausal(history History, initial map[string]Value, clock Clock) (Result, error) {
	if other, err := history.firstNonRegisterKind(); err != nil || other != "" {
		return unsupportedKind(other), err
	}
	c := newCausalChecker(history.withFoundValuesAsReads(), initial, clock)
	result := Result{Status: verdict.Holds, Exercised: len(c.reads)}
	if len(c.ops) > maxCausalOps {
		result.Status = verdict.Unknown
		result.Explanation = i18n.New("history.unknown.too-long", "Operations", len(c.ops), "Limit", maxCausalOps)
		return result, nil
	}
	if c.refuteByUnwrittenValue(&result, clock) {
		return result, nil
	}
	if found := c.findContradiction(); found != nil {
		result.Status, result.Counterexample = verdict.Violated, found.counterexample(c)
		result.Explanation = withDistinctTimes(found.explain(c))
	}
	return result, nil
}

// readFrom pairs a read with the write whose value it returned.
type readFrom struct {
	// read is the index of the read in valueIndex.ops.
	read int
	// writer is the index of the write in valueIndex.ops, or initialWriter if the read returned the
	// key's initial value.
	writer int
}

// causalChecker checks a history for causal memory.
type causalChecker struct {
	valueIndex
	clock Clock
	// writes holds the indices of the operations that write each key.
	writes map[string][]int
	// reads lists the reads for which it is known which write they returned.
	reads []readFrom
	// edges holds each operation's outgoing edges in the causal order, which all sessions must
	// respect.
	edges [][]edge
}

// newCausalChecker builds the causal order of a history from its session order and from the write
// that each read returned.
func newCausalChecker(history History, initial map[string]Value, clock Clock) *causalChecker {
	c := &causalChecker{valueIndex: newValueIndex(history, initial), clock: clock, writes: map[string][]int{}}
	c.edges = make([][]edge, len(c.ops))
	for i := range c.ops {
		op := &c.ops[i]
		if _, writes := op.writtenValue(); writes {
			c.writes[op.Key] = append(c.writes[op.Key], i)
		}
		ids, all := c.identifiedValues(op)
		for _, id := range ids {
			w := c.writer[id]
			if w >= 0 && w != i {
				c.edges[w] = append(c.edges[w], edge{from: w, to: i})
			}
			if len(ids) == 1 && all && w != i {
				c.reads = append(c.reads, readFrom{i, w})
			}
		}
	}
	c.addSessionEdges()
	return c
}

// addSessionEdges adds each client's program order to the causal order. It adds an edge from each
// successful operation to the operations that the same client invoked after it returned, omitting
// most edges that follow by transitivity. An operation with an unknown outcome gets no outgoing
// edges, because it may take effect later or never.
func (c *causalChecker) addSessionEdges() {
	last := map[uint64][]int{} // each session's operations that may still need an outgoing edge
	for i := range c.ops {
		op := &c.ops[i]
		var open []int
		for _, earlier := range last[op.Session] {
			if precedesInSession(&c.ops[earlier], op) {
				c.edges[earlier] = append(c.edges[earlier], edge{from: earlier, to: i})
			}
			open = append(open, earlier)
		}
		// An operation is dropped once a later one that it precedes has also completed.
		open = slices.DeleteFunc(open, func(earlier int) bool {
			return slices.ContainsFunc(open, func(between int) bool {
				return between != earlier && precedesInSession(&c.ops[earlier], &c.ops[between]) && precedesInSession(&c.ops[between], op)
			})
		})
		if op.Outcome == OK {
			open = append(open, i)
		}
		last[op.Session] = open
	}
}

// contradiction is the evidence that a history violates causal memory.
type contradiction struct {
	// cycle is a short cycle of "must precede" edges between operations. It is empty if the
	// evidence is a stale read of an initial value instead.
	cycle []edge
	// stalePath is a chain of "must precede" edges from a write to a read of the same key that
	// nevertheless returned the initial value.
	stalePath []edge
	// order is the "must precede" relation on operations in which the violation was found.
	order *partialOrder
}

// findContradiction looks for a cycle in the causal order, and then for a contradiction in the
// reads of each session. It returns nil if the history satisfies causal memory.
func (c *causalChecker) findContradiction() *contradiction {
	reads := map[uint64][]readFrom{}
	for _, r := range c.reads {
		session := c.ops[r.read].Session
		reads[session] = append(reads[session], r)
	}
	if o := newPartialOrder(c.edges); o.hasCycle() {
		return &contradiction{cycle: o.shortestCycle(), order: o}
	}
	for _, session := range slices.Sorted(maps.Keys(reads)) {
		if wrong := c.checkSession(reads[session]); wrong != nil {
			return wrong
		}
	}
	return nil
}

// checkSession returns a violation of causal consistency in the reads of one client session, or nil
// if there is none.
//
// Suppose that a read returned the write v, although another write w to the same key causally
// precedes that read. Then the session must order w before v. checkSession keeps adding such
// constraints until they form a cycle, which is a violation, or until no new one follows.
func (c *causalChecker) checkSession(reads []readFrom) *contradiction {
	o := newPartialOrder(c.edges)
	for round := 1; ; round++ {
		o.computeClosure()
		var fresh []edge
		for _, r := range reads {
			for _, w := range c.writes[c.ops[r.read].Key] {
				if w == r.writer || w == r.read || !o.before(w, r.read) {
					continue
				}
				if r.writer == initialWriter {
					return &contradiction{stalePath: o.path(w, r.read), order: o}
				}
				if !o.before(w, r.writer) {
					fresh = append(fresh, edge{from: w, to: r.writer, read: r.read, round: round})
				}
			}
		}
		if len(fresh) == 0 {
			return nil
		}
		for _, l := range fresh {
			o.edges[l.from] = append(slices.Clip(o.edges[l.from]), l)
		}
		if o.hasCycle() {
			return &contradiction{cycle: o.shortestCycle(), order: o}
		}
	}
}

// shortestCycle returns a cycle in the "must precede" graph o, to show as a counterexample. It
// picks one that is short to explain, and so prefers direct edges to those that the checker
// inferred from reads. The graph must have a cycle.
func (o *partialOrder) shortestCycle() []edge {
	component := cycles.Components(o.edges, edge.target)
	var closing []edge
	for _, l := range slices.Concat(o.edges...) {
		if component[l.from] == component[l.to] {
			closing = append(closing, l)
		}
	}
	return lightestCycle(closing, func(l edge) []edge { return o.path(l.to, l.from) }, cycleWeight)
}

// cycleWeight estimates how long the explanation of a cycle in the causal order would be. An edge
// that was inferred from a read counts three times as much as a direct one, because it needs a
// justification of its own.
func cycleWeight(cycle []edge) int {
	n := 0
	for _, l := range cycle {
		n++
		if l.round > 0 {
			n += 2
		}
	}
	return n
}

// counterexample returns the operations that prove the violation of causal consistency: those on
// the offending cycle or path, and those from which its edges were inferred.
func (w *contradiction) counterexample(c *causalChecker) History {
	rests, expanded := []int{}, map[edge]bool{}
	pending := slices.Concat(w.cycle, w.stalePath)
	for len(pending) > 0 {
		l := pending[0]
		pending = pending[1:]
		rests = append(rests, l.from, l.to)
		if l.round > 0 && !expanded[l] {
			expanded[l], rests = true, append(rests, l.read)
			pending = append(pending, w.justification(l)...)
		}
	}
	return c.operationsAt(rests)
}

// justification explains why the check of causal consistency inferred the ordering edge e, which
// says that the write e.from must precede the write e.to. It returns a causal path from e.from to a
// read that returned the value written by e.to. The path uses only edges that were inferred before
// e, so that the explanation is not circular.
func (w *contradiction) justification(e edge) []edge {
	earlier := partialOrder{edges: make([][]edge, len(w.order.edges))}
	for i, out := range w.order.edges {
		for _, other := range out {
			if other.round < e.round {
				earlier.edges[i] = append(earlier.edges[i], other)
			}
		}
	}
	return earlier.path(e.from, e.read)
}

// explain describes the violation of causal consistency. If the violation is a cycle in the
// required order of operations, the text walks along the cycle. It has one sentence for each
// ordering of two writes that was inferred from a read's result, and one for each chain of direct
// causal dependencies.
func (w *contradiction) explain(c *causalChecker) i18n.Message {
	if len(w.cycle) == 0 {
		return i18n.New("history.causal.initial-value", "Events", c.describePath(w.stalePath))
	}
	first := slices.IndexFunc(w.cycle, func(l edge) bool { return l.round > 0 })
	if first < 0 {
		return i18n.New("history.causal.cycle", "Events", c.describePath(w.cycle))
	}
	cycle := slices.Concat(w.cycle[first:], w.cycle[:first])
	sentences := []i18n.Message{i18n.New("history.causal.no-order", "Client", c.ops[cycle[0].read].ClientName())}
	for len(cycle) > 0 {
		length := 1
		if l := cycle[0]; l.round > 0 {
			sentences = append(sentences, i18n.New("history.causal.inferred", "Events", c.describePath(w.justification(l)),
				"Older", c.ops[l.from].In.describeState(), "Newer", c.ops[l.to].In.describeState()))
		} else {
			for length < len(cycle) && cycle[length].round == 0 {
				length++
			}
			sentences = append(sentences, i18n.New("history.causal.direct", "Events", c.describePath(cycle[:length])))
		}
		cycle = cycle[length:]
	}
	return i18n.Sentences(sentences...)
}

// describePath describes a chain of client operations, each of which must precede the next, as "a,
// then b, then c". path holds the edges between these operations.
func (c *causalChecker) describePath(path []edge) i18n.Message {
	events := []i18n.Message{c.describe(path[0].from)}
	for _, l := range path {
		events = append(events, c.describe(l.to))
	}
	return inSequence(events)
}

// describe returns a clause that says what operation i did and when.
func (c *causalChecker) describe(i int) i18n.Message { return c.clock.describe(&c.ops[i]) }
