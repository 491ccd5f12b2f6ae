package explore

// This file implements sleep sets (Godefroid, "Partial-order methods for the verification of
// concurrent systems", 1996). Once an actor's enabled steps have been explored from a state, they
// need not be explored again after independent steps, because both orders lead to the same states.
// The actor sleeps until a step affects it. The sleep set is stored with each state. If the state
// is reached again with fewer actors asleep, it is expanded again for the actors that woke up.
//
// Sleep sets alone save steps, but every state is still reached.

// These constants define the bit masks with which partial-order reduction represents sets of
// processes (actors). A step whose process the model did not declare belongs to the extra process
// noActor, which is never in a sleep set.
const (
	maxSleepActors = 14
	noActor        = maxSleepActors
	allActors      = 1<<(maxSleepActors+1) - 1
)

// Footprint holds the process (actor) that takes a step, and a bit mask of the processes whose
// steps it can enable, disable or change. Partial-order reduction treats two steps as independent
// if different processes take them and neither affects the other's process.
type Footprint struct {
	// Actor is the number of the process.
	Actor int
	// Affected has one bit for each process.
	Affected uint32
}

// IsGlobal reports whether the model has declared no actor, so that the step depends on all others.
func (f Footprint) IsGlobal() bool { return f.Actor == noActor }

// globalFootprint describes, for partial-order reduction, a step that affects all processes and so
// must never be reordered. It is assumed when the model does not say which process takes a step.
var globalFootprint = Footprint{noActor, allActors}

// SetActor describes, for partial-order reduction, the step that will be added to the batch next.
// actor is the process that takes the step, and the second parameter is a bit mask of the processes
// that the step affects. A process is affected if the step enables, disables or changes one of that
// process's steps, or does not commute with one. A step that is added without SetActor is assumed
// to depend on every other step.
func (b *Batch) SetActor(actor int, affected uint32) { b.nextFootprint = Footprint{actor, affected} }

// takeFootprint returns, for partial-order reduction, which process takes the transition that is
// being added to b, and which processes the transition affects. The model has declared both by
// calling SetActor. takeFootprint resets them for the next transition.
func (b *Batch) takeFootprint() Footprint {
	owner := b.nextFootprint
	b.nextFootprint = globalFootprint
	return owner
}

// admitStep reports whether the model checker must explore the given step, under partial-order
// reduction with sleep sets. A step is skipped if its process (step.Actor) is not among those to be
// expanded in the current state, because its steps are covered elsewhere. If the step must be
// explored, admitStep records the successor's sleep set: the processes whose steps can be skipped
// there.
func (b *Batch) admitStep(step Footprint) bool {
	if b.actorsToExpand>>step.Actor&1 == 0 {
		return false
	}
	before := uint32(1)<<step.Actor - 1
	b.sleepSets = append(b.sleepSets, (b.parentSleepSet|b.actorsToExpand&before)&realActors&^step.Affected&^(1<<step.Actor))
	return true
}

// These constants give the layout of the 64-bit record that partial-order reduction keeps for each
// state. From the lowest bit, the record holds:
//
//   - the sleep set, a bit mask of the processes whose steps can be skipped in this state;
//   - at recordWoken, two masks of the processes that have left the sleep set and must still be
//     explored, one for the next even search depth and one for the next odd depth;
//   - at recordDone, a mask of the processes whose steps have been explored;
//   - at recordQueued, two flags that say that the state is queued for an even or an odd depth;
//   - recordExpanded, which is set once the state has been expanded.
//
// Keeping even and odd depths apart delays each change until the next depth, so the order of
// expansion within one depth does not matter.
const (
	recordWoken    = maxSleepActors
	recordDone     = 3 * maxSleepActors
	recordQueued   = recordDone + maxSleepActors + 1
	recordExpanded = 1 << (recordQueued + 2)

	realActors = 1<<maxSleepActors - 1
)

// wokenShift returns the bit offset of a mask in the 64-bit record that partial-order reduction
// keeps for each state. The mask holds the processes that have left the state's sleep set, so that
// their steps must be explored after all. There are two such masks: parity 0 selects the one for
// the next even depth of the search, and parity 1 the one for the next odd depth.
func wokenShift(parity int) int { return recordWoken + parity*maxSleepActors }

// queuedBit returns the flag that marks a state as queued for expansion at an even (parity 0) or
// odd (parity 1) search depth. The flag is part of the 64-bit record in which partial-order
// reduction keeps the state's sleep set.
func queuedBit(parity int) uint64 { return 1 << (recordQueued + parity) }

// mergeSleepSet stores the sleep set of the successor state batch.state(stateIndex). A sleep set
// holds the processes whose steps partial-order reduction may skip in that state. If the state was
// visited before (isNew is false), the intersection of the old and the new set is stored.
//
// g is the shard of the visited set that holds the state, and slot is the state's position in g's
// hash table. mergeSleepSet returns the state's sequence number in g, and whether the caller must
// queue the state for expansion.
func (s *search) mergeSleepSet(g *shard, batch *Batch, stateIndex uint32, slot int, isNew bool) (number int, mustQueue bool) {
	asleep, next := uint64(batch.sleepSets[stateIndex]), 1-s.parity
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
	mustQueue = *record&queuedBit(next) == 0
	*record |= queuedBit(next)
	return number, mustQueue
}

// expandAwake adds the successors of a state to the batch, under partial-order reduction with sleep
// sets. It skips the steps of the processes in the state's sleep set, because other paths cover
// them.
//
// If usePersistentSets is true, it tries to add the steps of just one process and to postpone the
// rest. The result reduced says whether that succeeded. If isSecondPass is true, it adds the steps
// that an earlier call postponed. The result terminal is true if the state has no successor.
func (s *search) expandAwake(w *worker, state []uint32, id stateID, batch *Batch, usePersistentSets, isSecondPass bool) (reduced, terminal bool) {
	record := s.shards[id.shard()].sleepRecords.ref(id.number())
	asleep := uint32((*record | *record>>wokenShift(1-s.parity)) & realActors) // This is the sleep set at the start of the level.
	done := uint32(*record>>recordDone) & allActors
	first, best := *record&recordExpanded == 0, -1
	switch {
	case isSecondPass: // The actors that were expanded earlier now sleep.
		batch.parentSleepSet, batch.actorsToExpand = asleep|done&realActors, allActors&^asleep&^done
	case first:
		batch.parentSleepSet, batch.actorsToExpand = asleep, allActors&^asleep
		if usePersistentSets {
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
