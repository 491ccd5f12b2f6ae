package explore

// Sleep sets (Godefroid, "Partial-order methods for the verification of concurrent
// systems", 1996): once all of an actor's pending steps have been explored from a state,
// they need not be explored again after independent steps, because the other order leads to
// the same states. The actor is asleep there until a step touches it. The set of sleeping
// actors is stored with the state. If the state is reached again with fewer actors asleep,
// the omitted steps are explored then: the state is expanded once more.
//
// All states are reached; only steps are saved.

// Sets of actors are masks. A step with no actor belongs to all.
const (
	sleepActorsMax = 14
	everybody      = sleepActorsMax
	allActors      = 1<<(sleepActorsMax+1) - 1
)

// footprint gives a step's actor, as a number from 0, and the actors it touches, as bits: those
// whose pending steps it adds to, removes or changes, or that have a pending step that
// depends on it. This must hold both ways. A step with no actor depends on all.
type footprint struct {
	Actor   int
	Touched uint32
}

var nobodys = footprint{everybody, allActors}

// SetActor sets the next successor's actor and the actors it touches.
func (b *Batch) SetActor(actor int, touched uint32) { b.next = footprint{actor, touched} }

// owner returns the Owner declared for the successor being added.
func (b *Batch) owner() footprint {
	owner := b.next
	b.next = nobodys
	return owner
}

// awake reports whether the successor is one to explore, and notes who is asleep
// in it.
func (b *Batch) awake(o footprint) bool {
	if b.todo>>o.Actor&1 == 0 {
		return false
	}
	before := uint32(1)<<o.Actor - 1
	b.sleeps = append(b.sleeps, (b.asleep|b.todo&before)&realActors&^o.Touched&^(1<<o.Actor))
	return true
}

// A note is the data kept per state: the actors asleep; those woken and due for expansion
// in the next even or odd level, and whether the state is in that level; those already
// expanded, and whether the state has been expanded at all.
//
// Changes to a state during the level in which it is expanded take effect from the next
// level. So the order in which a level's states are expanded does not matter.
const (
	noteWoken    = sleepActorsMax // of even levels; those of odd ones follow
	noteDone     = 3 * sleepActorsMax
	noteQueued   = noteDone + sleepActorsMax + 1 // likewise
	noteExpanded = 1 << (noteQueued + 2)

	realActors = 1<<sleepActorsMax - 1
)

// wokenAt and queuedAt return where the note stores the work for levels of a given parity.
func wokenAt(parity int) int     { return noteWoken + parity*sleepActorsMax }
func queuedAt(parity int) uint64 { return 1 << (noteQueued + parity) }

// visit takes a successor in which some actors may be asleep: a new state, or a known one
// reached with fewer asleep. It returns the state's number in the group, and whether it is
// newly due for expansion in the next level.
func (s *search) visit(g *group, batch *Batch, at uint32, slot int, fresh bool) (number int, queued bool) {
	asleep, next := uint64(batch.sleeps[at]), 1-s.parity
	if fresh {
		number = g.notes.count
		*in(g.table.number, slot) = uint64(number)
		g.notes.add(asleep | queuedAt(next))
		return number, true
	}
	number = int(*in(g.table.number, slot))
	note := g.notes.ref(number)
	woken := *note &^ asleep & realActors
	if woken == 0 {
		return number, false
	}
	*note = *note&^woken | woken<<wokenAt(next)
	queued = *note&queuedAt(next) == 0
	*note |= queuedAt(next)
	return number, queued
}

// expandAwake adds the successors of a state that are not asleep, or only those of them
// pending at one actor. again: that was not enough. It reports whether the expansion was
// partial, and whether the state has no successor at all.
func (s *search) expandAwake(w *worker, state []uint32, p place, batch *Batch, reduce, again bool) (reduced, terminal bool) {
	note := s.groups[p.group()].notes.ref(p.number())
	asleep := uint32((*note | *note>>wokenAt(1-s.parity)) & realActors) // as it was when the level began
	done := uint32(*note>>noteDone) & allActors
	first, best := *note&noteExpanded == 0, -1
	switch {
	case again: // what has been expanded was so before
		batch.asleep, batch.todo = asleep|done&realActors, allActors&^asleep&^done
	case first:
		batch.asleep, batch.todo = asleep, allActors&^asleep
		if reduce {
			best = w.reducer.best(state, asleep)
		}
	default:
		batch.asleep, batch.todo = asleep, uint32(*note>>wokenAt(s.parity))&realActors
	}
	expanded := batch.todo
	if best >= 0 {
		// Steps pending there may also have no actor.
		expanded, batch.todo, reduced = 1<<best, 1<<best|1<<everybody, true
		w.reducer.add(state, best, batch)
	} else if batch.todo != 0 {
		w.expander.Expand(state, batch)
		terminal = first && batch.siblings == 0
	}
	*note |= uint64(expanded)<<noteDone | noteExpanded
	*note &^= queuedAt(s.parity) | realActors<<wokenAt(s.parity)
	return reduced, terminal
}
