package history

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// valueID stands for a Value inside one check; absentID is the absent one.
type valueID int

const absentID valueID = 0

// cell is the sequential specification of one key. It numbers the values of
// the key's operations, so that a state is a small integer: comparing states
// is then cheap, whatever the values are.
type cell struct {
	values []Value
	ids    map[Value]valueID
	// joined remembers what an append to a state gives.
	joined map[[2]valueID]valueID
	// compared holds all values that answers are compared with, sorted, nil
	// to keep all states apart; see join.
	compared []string
	// sure counts the operations whose outcome is known, twins says which of the others do
	// the same; alike maps each value to its representative. See prune.go.
	sure  int32
	twins map[int]twin
	// placed holds the counts of placed open operations, per sort.
	placed numbering[int32]
	alike  []valueID
}

// cellInput is what porcupine hands to the step function: what an operation does, and
// what it answered.
type cellInput struct {
	kind         Kind
	in, expected valueID
	twin         twin
	known        bool // else any answer is accepted
	out          valueID
	swapped      bool
}

func newCell() *cell {
	return &cell{
		values: []Value{absentID: {}, lostID: {}}, // lostID is found by nobody
		ids:    map[Value]valueID{{}: absentID},
		joined: make(map[[2]valueID]valueID),
	}
}

func (c *cell) id(v Value) valueID {
	id, ok := c.ids[v]
	if !ok {
		id = valueID(len(c.values))
		c.values = append(c.values, v)
		c.ids[v] = id
	}
	return id
}

// lostID stands for every text that is not a prefix of a compared one.
const lostID valueID = 1

// join returns the state after appending a text to a state. A text that is not a prefix of
// any value that an answer is compared with will never equal one, whatever is appended: all
// such states behave alike until the next write, and are merged. Otherwise there would be
// one for every order of the appends.
func (c *cell) join(state, text valueID) valueID {
	if c.values[text].Text == "" || state == lostID {
		return state // appending nothing leaves even an absent key as it is
	}
	pair := [2]valueID{state, text}
	id, ok := c.joined[pair]
	if !ok {
		joined := c.values[state].Text + c.values[text].Text
		if c.compared == nil || c.leadsTo(joined) {
			id = c.id(Some(joined))
		} else {
			id = lostID
		}
		c.joined[pair] = id
	}
	return id
}

// leadsTo reports whether a text is a prefix of one that an answer is compared with.
func (c *cell) leadsTo(text string) bool {
	at, _ := slices.BinarySearch(c.compared, text)
	return at < len(c.compared) && strings.HasPrefix(c.compared[at], text)
}

// compare gives join the values that these operations' answers are compared with.
func (c *cell) compare(ops History) {
	c.compared = make([]string, 0, len(ops))
	for i := range ops {
		if v, observes := ops[i].observes(); observes {
			c.compared = append(c.compared, v.Text)
		} else if ops[i].mismatched() {
			c.compared = append(c.compared, ops[i].Expected.Text)
		}
	}
	slices.Sort(c.compared)
}

// apply is the specification: whether the operation may give this answer in that state, and
// the next state.
func (c *cell) apply(state valueID, in cellInput) (bool, valueID) {
	switch in.kind {
	case Read:
		return !in.known || in.out == state, state
	case Write:
		return true, in.in
	case Append:
		return true, c.join(state, in.in)
	case CAS:
		equal := state == in.expected
		if in.known && in.swapped != equal {
			return false, state
		}
		if equal {
			return true, in.in
		}
		return true, state
	}
	panic("linear: operation of kind " + string(in.kind))
}

func (c *cell) replayed() porcupine.Model {
	c.compared = nil // join tells all states apart from now on
	clear(c.joined)
	return modelOf(absentID, c.apply, func(v valueID) int { return int(v) }, func(v valueID) string { return c.values[v].String() })
}

// input answers "unknown" for anything whose outcome is not known.
func (c *cell) input(op *Operation) any {
	return cellInput{
		kind: op.Kind, in: c.id(op.In), expected: c.id(op.Expected), twin: c.twins[op.ID],
		known: op.Outcome == OK, out: c.id(op.Out), swapped: op.Swapped,
	}
}
