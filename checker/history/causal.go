package history

import (
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Causal memory (Ahamad, Neiger, Burns, Kohli and Hutto: Causal memory: definitions,
// implementation, and programming, 1995): everything an operation may depend on, through
// session order or by reading a write, precedes it for everybody. Each session sees all
// writes in one order that respects this, and reads accordingly; two sessions may see
// independent writes in different orders. It implies the four session guarantees. If each
// value of a key is written once, it is judged by bad patterns (Bouajjani, Enea, Guerraoui
// and Hamza: On verifying causal consistency, POPL 2017, table 2, "CM"): a session's reads
// imply which of two writes it must have seen first, and if that forms a cycle, no order
// exists.

// maxCausalOps bounds the operations: memory grows with their square (50 MB).
const maxCausalOps = 20_000

// CheckCausal judges a history, given the keys' initial values. Reads whose writer cannot
// be identified (two writes wrote the value, or one that began only later) impose no
// constraint, but a value that nobody wrote is a violation. A history with appends or
// transfers is not judged. An error means that the history is invalid.
func CheckCausal(history History, initial map[string]Value, clock Clock) (Result, error) {
	if other, err := history.firstNonRegisterKind(); err != nil || other != "" {
		return Result{Status: verdict.Unknown, Explanation: i18n.Plain(fmt.Sprintf("causal: operations of kind %s are not judged", other))}, err
	}
	c := newCausalChecker(history, initial, clock)
	result := Result{Status: verdict.Holds, Exercised: len(c.reads)}
	if len(c.ops) > maxCausalOps {
		result.Status = verdict.Unknown
		result.Explanation = i18n.Plain(fmt.Sprintf("causal: %d operations, of at most %d that are judged", len(c.ops), maxCausalOps))
		return result, nil
	}
	if i := slices.IndexFunc(c.ops, c.readsUnwrittenValue); i >= 0 {
		result.Status, result.Counterexample = verdict.Violated, History{c.ops[i]}
		result.Explanation = i18n.Plain(fmt.Sprintf("causal: %s, which nobody wrote", c.tell(i)))
		return result, nil
	}
	if wrong := c.findContradiction(); wrong != nil {
		result.Status, result.Counterexample, result.Explanation = verdict.Violated, wrong.counterexample(c), i18n.Plain(wrong.explain(c))
	}
	return result, nil
}

// edge says that one operation comes before another one, and why.
type edge struct {
	from, to int
	// read is the read that the link was inferred from, if any: it returned the value written
	// by to, and had seen the value written by from. The inference used links of lower
	// rounds. A link of causality itself has round 0.
	read  int
	round int
}

func (l edge) target() int { return l.to }

// readFrom is a read whose writer is known.
type readFrom struct{ read, writer int } // writer: a place in ops, or initially

// causalChecker holds what is known of the order of operations.
type causalChecker struct {
	valueIndex
	clock  Clock
	writes map[string][]int // by key, places in ops
	reads  []readFrom
	edges  [][]edge // by from: what holds for all sessions
}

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

// readsUnwrittenValue reports whether an operation returned what was never written.
func (c *causalChecker) readsUnwrittenValue(op Operation) bool {
	return slices.ContainsFunc(c.returnedValues(&op), func(v Value) bool {
		_, known := c.ids[keyValue{op.Key, v}]
		return !known
	})
}

// addSessionEdges links each session's completed operations to those that began afterwards,
// unless operations in between imply the link. An unknown operation may have taken effect
// later, or never.
func (c *causalChecker) addSessionEdges() {
	last := map[uint64][]int{} // the operations that nothing has come after yet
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
