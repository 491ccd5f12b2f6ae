package history

import (
	"slices"

	"github.com/anishathalye/porcupine"
)

// Operations of unknown outcome that prepare must keep, because a failed comparison may
// have needed what they wrote, still multiply the work by up to 2^k. The search of a single
// register skips orders for which it is sure to find a better one. Each case relies on such
// an operation being open: it may move to any later position in an order, and at the end it
// does no harm.
//
//   - It takes effect only where its value is looked at next. Where it changes
//     nothing, or where the next operation writes whatever there is, the order
//     with it at the end instead is one as well.
//   - Of those that do the same the first comes first. Where b comes before a,
//     though a was invoked before b, they can change places.
//   - A value that no answer is compared with is as good as any other such value.
//     With this, "do the same" says more.
//
// Applying all three still leaves an order if any exists: among those with the fewest open
// operations before the end, the one with each sort in invocation order.

// searchState is a search's position. It is small because a search creates very many.
type searchState struct {
	value int32 // a valueID
	// remainingOK is how many operations of known outcome are still to come.
	remainingOK int32
	// placedCounts is the number assigned to the counts of placed open operations.
	placedCounts int32
	// valueUnobserved: the value is that of an open operation, and none has looked at it.
	valueUnobserved bool
}

// classMember gives an open operation's sort, that is, all those that do the same, and how many of
// that sort precede it.
type classMember struct {
	indeterminate bool
	id, rank      int32
}

// classifyIndeterminate finds the open operations that do the same. They are in invocation order.
func (c *register) classifyIndeterminate(ops History) {
	type effect struct {
		kind         Kind
		in, expected valueID
	}
	classes := map[effect]int32{}
	var total []int32
	c.classOf, c.numOK = map[int]classMember{}, 0
	for i := range ops {
		op := &ops[i]
		if op.Outcome == OK {
			c.numOK++
			continue
		}
		does := effect{kind: op.Kind, in: c.intern(op.In), expected: c.intern(op.Expected)}
		if op.Kind != Append {
			does.in = c.representative(does.in)
		}
		class, known := classes[does]
		if !known {
			class = int32(len(classes))
			classes[does] = class
			total = append(total, 0)
		}
		c.classOf[op.ID] = classMember{indeterminate: true, id: class, rank: total[class]}
		total[class]++
	}
	c.placedCounts.intern(make([]int32, len(total)))
}

// representative returns the representative of all states that behave like this one.
func (c *register) representative(state valueID) valueID {
	for int(state) >= len(c.representatives) {
		id := valueID(len(c.representatives))
		if id != absentID && !c.isComparedPrefix(c.values[id].Text) {
			id = unobservableID
		}
		c.representatives = append(c.representatives, id)
	}
	return c.representatives[state]
}

func (c *register) searchModel() porcupine.Model {
	return newPorcupineModel(searchState{remainingOK: c.numOK}, c.searchStep, func(at searchState) int { return int(at.value) }, nil)
}

// searchStep adds one more operation to the order, unless it cannot go there or there is a
// better order.
func (c *register) searchStep(at searchState, in registerInput) (ok bool, next searchState) {
	ok, value := c.apply(valueID(at.value), in)
	if !ok || in.kind == Write && at.valueUnobserved && at.remainingOK > 0 {
		return false, at
	}
	next = searchState{value: int32(c.representative(value)), remainingOK: at.remainingOK, placedCounts: at.placedCounts}
	switch {
	case !in.class.indeterminate:
		next.remainingOK--
		return true, next
	case at.remainingOK == 0: // nothing matters any more
		return true, next
	case next.value == at.value, c.placedCounts.vectors[at.placedCounts][in.class.id] != in.class.rank:
		return false, at
	}
	placed := slices.Clone(c.placedCounts.vectors[at.placedCounts])
	placed[in.class.id]++
	next.placedCounts, next.valueUnobserved = int32(c.placedCounts.intern(placed)), true
	return true, next
}
