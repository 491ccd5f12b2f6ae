package history

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// valueID stands for a Value inside one check; absentID is the absent one.
type valueID int

const absentID valueID = 0

// register is the sequential specification of one key. It numbers the values of
// the key's operations, so that a state is a small integer: comparing states
// is then cheap, whatever the values are.
type register struct {
	values []Value
	ids    map[Value]valueID
	// concatCache remembers what an append to a state gives.
	concatCache map[[2]valueID]valueID
	// comparedTexts holds all values that answers are compared with, sorted, nil
	// to keep all states apart; see join.
	comparedTexts []string
	// numOK counts the operations whose outcome is known, twins says which of the others do
	// the same; alike maps each value to its representative. See prune.go.
	numOK   int32
	classOf map[int]classMember
	// placedCounts holds the counts of placed open operations, per sort.
	placedCounts    vectorInterner[int32]
	representatives []valueID
}

// registerInput is what porcupine hands to the step function: what an operation does, and
// what it answered.
type registerInput struct {
	kind         Kind
	in, expected valueID
	class        classMember
	hasResponse  bool // else any answer is accepted
	out          valueID
	swapped      bool
}

func newRegister() *register {
	return &register{
		values:      []Value{absentID: {}, unobservableID: {}}, // unobservableID is found by nobody
		ids:         map[Value]valueID{{}: absentID},
		concatCache: make(map[[2]valueID]valueID),
	}
}

func (c *register) intern(v Value) valueID {
	id, ok := c.ids[v]
	if !ok {
		id = valueID(len(c.values))
		c.values = append(c.values, v)
		c.ids[v] = id
	}
	return id
}

// unobservableID stands for every text that is not a prefix of a compared one.
const unobservableID valueID = 1

// concat returns the state after appending a text to a state. A text that is not a prefix of
// any value that an answer is compared with will never equal one, whatever is appended: all
// such states behave alike until the next write, and are merged. Otherwise there would be
// one for every order of the appends.
func (c *register) concat(state, text valueID) valueID {
	if c.values[text].Text == "" || state == unobservableID {
		return state // appending nothing leaves even an absent key as it is
	}
	pair := [2]valueID{state, text}
	id, ok := c.concatCache[pair]
	if !ok {
		joined := c.values[state].Text + c.values[text].Text
		if c.comparedTexts == nil || c.isComparedPrefix(joined) {
			id = c.intern(Some(joined))
		} else {
			id = unobservableID
		}
		c.concatCache[pair] = id
	}
	return id
}

// isComparedPrefix reports whether a text is a prefix of one that an answer is compared with.
func (c *register) isComparedPrefix(text string) bool {
	at, _ := slices.BinarySearch(c.comparedTexts, text)
	return at < len(c.comparedTexts) && strings.HasPrefix(c.comparedTexts[at], text)
}

// collectComparedTexts gives join the values that these operations' answers are compared with.
func (c *register) collectComparedTexts(ops History) {
	c.comparedTexts = make([]string, 0, len(ops))
	for i := range ops {
		if v, observes := ops[i].observedValue(); observes {
			c.comparedTexts = append(c.comparedTexts, v.Text)
		} else if ops[i].isFailedComparison() {
			c.comparedTexts = append(c.comparedTexts, ops[i].Expected.Text)
		}
	}
	slices.Sort(c.comparedTexts)
}

// apply is the specification: whether the operation may give this answer in that state, and
// the next state.
func (c *register) apply(state valueID, in registerInput) (bool, valueID) {
	switch in.kind {
	case Read:
		return !in.hasResponse || in.out == state, state
	case Write:
		return true, in.in
	case Append:
		return true, c.concat(state, in.in)
	case CAS:
		equal := state == in.expected
		if in.hasResponse && in.swapped != equal {
			return false, state
		}
		if equal {
			return true, in.in
		}
		return true, state
	}
	panic("linear: operation of kind " + string(in.kind))
}

func (c *register) displayModel() porcupine.Model {
	c.comparedTexts = nil // join tells all states apart from now on
	clear(c.concatCache)
	return newPorcupineModel(absentID, c.apply, func(v valueID) int { return int(v) }, func(v valueID) string { return c.values[v].String() })
}

// input answers "unknown" for anything whose outcome is not known.
func (c *register) input(op *Operation) any {
	return registerInput{
		kind: op.Kind, in: c.intern(op.In), expected: c.intern(op.Expected), class: c.classOf[op.ID],
		hasResponse: op.Outcome == OK, out: c.intern(op.Out), swapped: op.Swapped,
	}
}
