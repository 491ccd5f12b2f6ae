package explore

// This file implements sleep sets (Godefroid, "Partial-order methods for the verification of
// concurrent systems", 1996). Once an actor's enabled steps have been explored from a state, they
// need not be explored again after independent steps, because both orders lead to the same states.
// The actor sleeps until a step affects it. The sleep set is stored with each state. If the state
// is reached again with fewer actors asleep, it is expanded again for the actors that woke up.
//
// Sleep sets alone save steps, but every state is still reached.

// A set of actors is a bit mask. A step without a declared actor belongs to the extra actor
// noActor, which never sleeps.
const (
	maxSleepActors = 14
	noActor        = maxSleepActors
	allActors      = 1<<(maxSleepActors+1) - 1
)

// footprint holds the actor of a step and the set of actors that the step affects. Two steps are
// independent if they have different actors and neither affects the actor of the other.
type footprint struct {
	Actor    int
	Affected uint32
}

// globalFootprint is the footprint of a step without a declared actor, which depends on every other
// step.
var globalFootprint = footprint{noActor, allActors}

// SetActor declares the actor of the next successor's step, and a bit mask of the actors that the
// step affects. A step affects an actor if it enables, disables or changes one of that actor's
// steps, or does not commute with one. A step without this declaration depends on every other step.
func (b *Batch) SetActor(actor int, affected uint32) { b.nextFootprint = footprint{actor, affected} }

// takeFootprint returns the footprint that SetActor declared for the successor being added, and
// resets it.
func (b *Batch) takeFootprint() footprint {
	owner := b.nextFootprint
	b.nextFootprint = globalFootprint
	return owner
}

// admitStep reports whether a step's actor is to be expanded. If so, it records the sleep set of
// the successor.
func (b *Batch) admitStep(o footprint) bool {
	if b.actorsToExpand>>o.Actor&1 == 0 {
		return false
	}
	before := uint32(1)<<o.Actor - 1
	b.sleepSets = append(b.sleepSets, (b.parentSleepSet|b.actorsToExpand&before)&realActors&^o.Affected&^(1<<o.Actor))
	return true
}

// These constants give the layout of a sleep record, the word that is stored for each state when
// sleep sets are on. From the lowest bit, it holds the sleep set; the actors that were woken for an
// even level, and for an odd level; the actors that have been expanded; whether the state is queued
// in an even level, and in an odd level; and whether it has been expanded at all.
//
// A change during the level in which the state is expanded takes effect in the next level, so the
// order of expansion within a level does not matter.
const (
	recordWoken    = maxSleepActors
	recordDone     = 3 * maxSleepActors
	recordQueued   = recordDone + maxSleepActors + 1
	recordExpanded = 1 << (recordQueued + 2)

	realActors = 1<<maxSleepActors - 1
)

// wokenShift returns the position in a sleep record of the actors woken for levels of the given
// parity.
func wokenShift(parity int) int { return recordWoken + parity*maxSleepActors }

// queuedBit returns the bit of a sleep record that marks the state as queued in a level of the
// given parity.
func queuedBit(parity int) uint64 { return 1 << (recordQueued + parity) }

// mergeSleepSet stores the sleep set of a new successor, or intersects it with the stored set of a
// known state. It returns the state's number in its shard, and whether the caller must queue the
// state for the next level.
func (s *search) mergeSleepSet(g *shard, batch *Batch, at uint32, slot int, isNew bool) (number int, queued bool) {
	asleep, next := uint64(batch.sleepSets[at]), 1-s.parity
	if isNew {
		number = g.sleepRecords.count
		*slotIn(g.table.numbers, slot) = uint64(number)
		g.sleepRecords.add(asleep | queuedBit(next))
		return number, true
	}
	number = int(*slotIn(g.table.numbers, slot))
	record := g.sleepRecords.ref(number)
	woken := *record &^ asleep & realActors
	if woken == 0 {
		return number, false
	}
	*record = *record&^woken | woken<<wokenShift(next)
	queued = *record&queuedBit(next) == 0
	*record |= queuedBit(next)
	return number, queued
}

// expandAwake adds the successors of a state for the actors that are awake. If reduce is set, it
// adds only a persistent set where it finds one. If again is set, it adds the steps that an earlier
// persistent set left out. It reports whether it used a persistent set, and whether the state has
// no successor.
func (s *search) expandAwake(w *worker, state []uint32, p stateID, batch *Batch, reduce, again bool) (reduced, terminal bool) {
	record := s.shards[p.shard()].sleepRecords.ref(p.number())
	asleep := uint32((*record | *record>>wokenShift(1-s.parity)) & realActors) // This is the sleep set at the start of the level.
	done := uint32(*record>>recordDone) & allActors
	first, best := *record&recordExpanded == 0, -1
	switch {
	case again: // The actors that were expanded earlier now sleep.
		batch.parentSleepSet, batch.actorsToExpand = asleep|done&realActors, allActors&^asleep&^done
	case first:
		batch.parentSleepSet, batch.actorsToExpand = asleep, allActors&^asleep
		if reduce {
			best = w.reducer.chooseActor(state, asleep)
		}
	default:
		batch.parentSleepSet, batch.actorsToExpand = asleep, uint32(*record>>wokenShift(s.parity))&realActors
	}
	expanded := batch.actorsToExpand
	if best >= 0 {
		// The actor's enabled steps may include steps without a declared actor.
		expanded, batch.actorsToExpand, reduced = 1<<best, 1<<best|1<<noActor, true
		w.reducer.addActorSteps(state, best, batch)
	} else if batch.actorsToExpand != 0 {
		w.expander.Expand(state, batch)
		terminal = first && batch.nextIndex == 0
	}
	*record |= uint64(expanded)<<recordDone | recordExpanded
	*record &^= queuedBit(s.parity) | realActors<<wokenShift(s.parity)
	return reduced, terminal
}
