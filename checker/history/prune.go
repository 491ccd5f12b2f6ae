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

// spot is a search's position. It is small because a search creates very many.
type spot struct {
	value int32 // a valueID
	// left is how many operations of known outcome are still to come.
	left int32
	// placed is the number assigned to the counts of placed open operations.
	placed int32
	// unused: the value is that of an open operation, and none has looked at it.
	unused bool
}

// twin gives an open operation's sort, that is, all those that do the same, and how many of
// that sort precede it.
type twin struct {
	open       bool
	sort, rank int32
}

// tellTwins finds the open operations that do the same. They are in invocation order.
func (c *cell) tellTwins(ops History) {
	type intervention struct {
		kind         Kind
		in, expected valueID
	}
	interventions := map[intervention]int32{}
	var total []int32
	c.twins, c.sure = map[int]twin{}, 0
	for i := range ops {
		op := &ops[i]
		if op.Outcome == OK {
			c.sure++
			continue
		}
		does := intervention{kind: op.Kind, in: c.id(op.In), expected: c.id(op.Expected)}
		if op.Kind != Append {
			does.in = c.likened(does.in)
		}
		sort, known := interventions[does]
		if !known {
			sort = int32(len(interventions))
			interventions[does] = sort
			total = append(total, 0)
		}
		c.twins[op.ID] = twin{open: true, sort: sort, rank: total[sort]}
		total[sort]++
	}
	c.placed.number(make([]int32, len(total)))
}

// likened returns the representative of all states that behave like this one.
func (c *cell) likened(state valueID) valueID {
	for int(state) >= len(c.alike) {
		id := valueID(len(c.alike))
		if id != absentID && !c.leadsTo(c.values[id].Text) {
			id = lostID
		}
		c.alike = append(c.alike, id)
	}
	return c.alike[state]
}

func (c *cell) searched() porcupine.Model {
	return modelOf(spot{left: c.sure}, c.place, func(at spot) int { return int(at.value) }, nil)
}

// place adds one more operation to the order, unless it cannot go there or there is a
// better order.
func (c *cell) place(at spot, in cellInput) (ok bool, next spot) {
	ok, value := c.apply(valueID(at.value), in)
	if !ok || in.kind == Write && at.unused && at.left > 0 {
		return false, at
	}
	next = spot{value: int32(c.likened(value)), left: at.left, placed: at.placed}
	switch {
	case !in.twin.open:
		next.left--
		return true, next
	case at.left == 0: // nothing matters any more
		return true, next
	case next.value == at.value, c.placed.vectors[at.placed][in.twin.sort] != in.twin.rank:
		return false, at
	}
	placed := slices.Clone(c.placed.vectors[at.placed])
	placed[in.twin.sort]++
	next.placed, next.unused = int32(c.placed.number(placed)), true
	return true, next
}
