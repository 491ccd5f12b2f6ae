package history

import (
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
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

// causalMost bounds the operations: memory grows with their square (50 MB).
const causalMost = 20_000

// CheckCausal judges a history, given the keys' initial values. Reads whose writer cannot
// be identified (two writes wrote the value, or one that began only later) impose no
// constraint, but a value that nobody wrote is a violation. A history with appends or
// transfers is not judged. An error means that the history is invalid.
func CheckCausal(history History, initial map[string]Value, clock Clock) (Result, error) {
	if other, err := history.beyondRegisters(); err != nil || other != "" {
		return Result{Verdict: verdict.Unknown, Explanation: fmt.Sprintf("causal: operations of kind %s are not judged", other)}, err
	}
	c := newCausality(history, initial, clock)
	result := Result{Verdict: verdict.Holds, Statements: len(c.reads)}
	if len(c.ops) > causalMost {
		result.Verdict = verdict.Unknown
		result.Explanation = fmt.Sprintf("causal: %d operations, of at most %d that are judged", len(c.ops), causalMost)
		return result, nil
	}
	if i := slices.IndexFunc(c.ops, c.fromNowhere); i >= 0 {
		result.Verdict, result.Witness = verdict.Violated, History{c.ops[i]}
		result.Explanation = fmt.Sprintf("causal: %s, which nobody wrote", c.tell(i))
		return result, nil
	}
	if wrong := c.judge(); wrong != nil {
		result.Verdict, result.Witness, result.Explanation = verdict.Violated, wrong.witness(c), wrong.explain(c)
	}
	return result, nil
}

// link says that one operation comes before another one, and why.
type link struct {
	from, to int
	// by is the read that the link was inferred from, if any: it returned the value written
	// by to, and had seen the value written by from. The inference used links of lower
	// rounds. A link of causality itself has round 0.
	by    int
	round int
}

func (l link) end() int { return l.to }

// readFrom is a read whose writer is known.
type readFrom struct{ at, writer int } // writer: a place in ops, or initially

// causality holds what is known of the order of operations.
type causality struct {
	origins
	clock  Clock
	writes map[string][]int // by key, places in ops
	reads  []readFrom
	links  [][]link // by from: what holds for all sessions
}

func newCausality(history History, initial map[string]Value, clock Clock) *causality {
	c := &causality{origins: originsOf(history, initial), clock: clock, writes: map[string][]int{}}
	c.links = make([][]link, len(c.ops))
	for i := range c.ops {
		op := &c.ops[i]
		if _, writes := op.writes(); writes {
			c.writes[op.Key] = append(c.writes[op.Key], i)
		}
		ids, all := c.observed(op)
		for _, id := range ids {
			w := c.writer[id]
			if w >= 0 && w != i {
				c.links[w] = append(c.links[w], link{from: w, to: i})
			}
			if len(ids) == 1 && all && w != i {
				c.reads = append(c.reads, readFrom{i, w})
			}
		}
	}
	c.bySession()
	return c
}

// fromNowhere reports whether an operation returned what was never written.
func (c *causality) fromNowhere(op Operation) bool {
	return slices.ContainsFunc(c.seen(&op), func(v Value) bool {
		_, known := c.ids[keyed{op.Key, v}]
		return !known
	})
}

// bySession links each session's completed operations to those that began afterwards,
// unless operations in between imply the link. An unknown operation may have taken effect
// later, or never.
func (c *causality) bySession() {
	last := map[uint64][]int{} // the operations that nothing has come after yet
	for i := range c.ops {
		op := &c.ops[i]
		var open []int
		for _, earlier := range last[op.Session] {
			if precedes(&c.ops[earlier], op) {
				c.links[earlier] = append(c.links[earlier], link{from: earlier, to: i})
			}
			open = append(open, earlier)
		}
		// An operation is dropped once a later one that it precedes has also completed.
		open = slices.DeleteFunc(open, func(earlier int) bool {
			return slices.ContainsFunc(open, func(between int) bool {
				return between != earlier && precedes(&c.ops[earlier], &c.ops[between]) && precedes(&c.ops[between], op)
			})
		})
		if op.Outcome == OK {
			open = append(open, i)
		}
		last[op.Session] = open
	}
}
