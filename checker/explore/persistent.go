package explore

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"unsafe"

	"quorumlab/protocols/i18n"
)

// Reducible is an Expander that supports partial-order reduction, because each step belongs to an
// actor, and the steps of different actors often commute. Where it can, the search explores only
// the enabled steps of one actor. These form a persistent set if, until that actor moves, no other
// actor can enable a new step of it or take a step that does not commute with its steps.
//
// For sleep sets, Expand and ExpandActor declare each step's actor with Batch.SetActor.
//
// Properties must be stable under reordering: either the successors of a matching state match too,
// or the step that causes a match causes it wherever it is taken.
type Reducible interface {
	Expander
	// ActorCount returns the number of actors.
	ActorCount() int
	// ExpandActor adds the successors for all enabled steps of one actor. It returns false if one
	// of these steps may not be taken ahead of other actors' steps, for example because it uses up
	// a shared budget or disables their steps.
	ExpandActor(state []uint32, actor int, batch *Batch) bool
	// Project overwrites with constants the parts of a state that cannot influence the other actors
	// while the given actor is idle, so that more states share a cached answer.
	Project(state []uint32, actor int)
	// ExpandOthers adds the successors of a projected state for the steps of all actors except the
	// given one. It reports whether any of these steps affects that actor (see Batch.SetActor).
	ExpandOthers(state []uint32, actor int, batch *Batch) (affected bool)
}

// Irreducible is a Model in which, for some parameters, every step may depend on every other. The
// search then ignores Options.PartialOrder, and the expanders need not be Reducible.
type Irreducible interface {
	Model
	// WhyIrreducible explains why partial-order reduction cannot skip any step. It returns the zero
	// Message if the reduction applies.
	WhyIrreducible() i18n.Message
}

// ErrNotReducible is returned when partial-order reduction is requested for a model that
// does not attribute its steps to actors.
var ErrNotReducible = errors.New("explore: this model does not support partial-order reduction")

// The index of a successor in a persistent set has the bit reducedFlag set, and holds the actor's
// number in the 6 bits from actorShift on.
const (
	reducedFlag = 1 << (indexBits - 1)
	actorShift  = indexBits - 7
)

// maxReducibleActors is the largest number of actors that partial-order reduction supports.
const maxReducibleActors = 1 << (indexBits - 1 - actorShift)

// reducer finds persistent sets, for one worker.
type reducer struct {
	Reducible
	actorBatch  *Batch
	othersBatch *Batch
	// affectedCache caches the results of canBeAffected, by actor and projected state.
	affectedCache []map[string]bool
	// words is the stack of states that searchOthers has yet to expand.
	words   []uint32
	visited map[string]bool
}

// searchOthers visits at most maxLookahead states, and then assumes that the actor can be affected.
// Its result must not depend on earlier queries, or the counts would depend on how work is split
// among workers. At most maxCachedAnswers results are cached for each actor.
const (
	maxLookahead     = 16
	maxCachedAnswers = 1 << 14
)

func newReducer(d Reducible, width int) *reducer {
	r := &reducer{
		Reducible: d, actorBatch: newBatch(width, &Options{}, nil), othersBatch: newBatch(width, &Options{}, nil),
		visited: map[string]bool{},
	}
	for range d.ActorCount() {
		r.affectedCache = append(r.affectedCache, map[string]bool{})
	}
	return r
}

// chooseActor returns the awake actor whose enabled steps form the smallest persistent set, or -1
// if no actor's steps form one.
func (r *reducer) chooseActor(state []uint32, asleep uint32) int {
	best, least := -1, 0
	for actor := range r.affectedCache {
		if asleep>>actor&1 != 0 {
			continue
		}
		r.actorBatch.reset()
		free := r.ExpandActor(state, actor, r.actorBatch)
		if n := r.actorBatch.count; !free || n == 0 || best >= 0 && n >= least || r.canBeAffected(state, actor) {
			continue
		}
		best, least = actor, r.actorBatch.count
	}
	return best
}

// expand adds the successors for the smallest persistent set and returns true. If there is no such
// set, it adds all successors and returns false.
func (r *reducer) expand(state []uint32, batch *Batch) (reduced bool) {
	best := r.chooseActor(state, 0)
	if best < 0 {
		r.Expand(state, batch)
		return false
	}
	r.addActorSteps(state, best, batch)
	return true
}

// addActorSteps adds the successors for one actor's enabled steps, with indexes that record the
// actor.
func (r *reducer) addActorSteps(state []uint32, actor int, batch *Batch) {
	batch.nextIndex = reducedFlag | uint32(actor)<<actorShift
	r.ExpandActor(state, actor, batch)
}

// canBeAffected reports whether the other actors may affect an actor before it takes a step. The
// answer is cached.
func (r *reducer) canBeAffected(state []uint32, actor int) bool {
	r.words = append(r.words[:0], state...)
	r.Project(r.words, actor)
	var buffer [keyBufferSize]byte
	key := appendKey(buffer[:0], r.words)
	if found, known := r.affectedCache[actor][string(key)]; known {
		return found
	}
	found := r.searchOthers(actor, len(state))
	if len(r.affectedCache[actor]) >= maxCachedAnswers {
		clear(r.affectedCache[actor])
	}
	r.affectedCache[actor][string(key)] = found
	return found
}

// searchOthers explores the other actors' steps depth first from the state in r.words, and reports
// whether they may affect the given actor.
func (r *reducer) searchOthers(actor, width int) (affected bool) {
	clear(r.visited)
	var buffer [keyBufferSize]byte
	r.visited[string(appendKey(buffer[:0], r.words))] = true
	state := make([]uint32, width)
	for len(r.words) > 0 {
		rest := len(r.words) - width // the newest first
		copy(state, r.words[rest:])
		r.words = r.words[:rest]
		r.othersBatch.reset()
		if r.ExpandOthers(state, actor, r.othersBatch) {
			return true
		}
		for i := range r.othersBatch.count {
			next := r.othersBatch.state(i)
			key := appendKey(buffer[:0], next)
			if r.visited[string(key)] {
				continue
			}
			if len(r.visited) == maxLookahead {
				return true
			}
			r.visited[string(key)] = true
			r.words = append(r.words, next...)
		}
	}
	return false
}

// keyBufferSize is the size in bytes of the stack buffer for a state's map key. It suffices for
// most models.
const keyBufferSize = 128

func appendKey(key []byte, words []uint32) []byte {
	for _, word := range words {
		key = binary.LittleEndian.AppendUint32(key, word)
	}
	return key
}

// mapOverhead estimates how many bytes a Go map uses for each byte of its entries.
const mapOverhead = 2

// size estimates the memory in bytes that the reducer's cache uses.
func (r *reducer) size() uint64 {
	answers := 0
	for _, known := range r.affectedCache {
		answers += len(known)
	}
	return uint64(answers) * mapOverhead * uint64(4*r.actorBatch.width+int(unsafe.Sizeof(""))+1)
}

// The cycle proviso prevents a step from being postponed forever along a cycle of reduced states.
// If the persistent set of a state leads only to states of this or an earlier level, the state is
// expanded again, in full.

// provisoQueue holds the states of the current level that the cycle proviso requires to be expanded
// in full.
type provisoQueue struct {
	words []uint32
	ids   []stateID
}

// markNewSuccessor records that the parent with the given index has a successor in the next level.
// Workers may call it concurrently.
func (b *Batch) markNewSuccessor(parent uint32) { atomic.StoreUint32(&b.hasNewSuccessor[parent], 1) }

// trackProviso records that a successor's parent satisfies the cycle proviso, if the successor
// belongs to the next level.
func (s *search) trackProviso(g *shard, batch *Batch, at uint32, isNew bool) {
	if isNew {
		g.nextLevel[batch.fingerprints[at]] = struct{}{}
	}
	if _, inNextLevel := g.nextLevel[batch.fingerprints[at]]; inNextLevel && len(batch.hasNewSuccessor) > 0 {
		batch.markNewSuccessor(batch.parents[at])
	}
}

// resetProviso prepares the batch to track the cycle proviso for the given number of parents.
func (b *Batch) resetProviso(parents int) {
	b.reduced = b.reduced[:0]
	if cap(b.hasNewSuccessor) < parents {
		b.hasNewSuccessor = make([]uint32, parents)
	}
	b.hasNewSuccessor = b.hasNewSuccessor[:parents]
	clear(b.hasNewSuccessor)
}

// collect adds the states of a block whose persistent sets led to no state of the next level.
func (a *provisoQueue) collect(batch *Batch, b *block, width int) {
	for _, i := range batch.reduced {
		if batch.hasNewSuccessor[i] == 0 {
			a.words = append(a.words, b.state(int(i), width)...)
			a.ids = append(a.ids, b.ids[i])
		}
	}
}

// provisoQueueOf returns a queue with the states of the given blocks. It is the inverse of
// takeBlocks.
func provisoQueueOf(blocks []*block) (a provisoQueue) {
	for _, b := range blocks {
		a.words, a.ids = append(a.words, b.words...), append(a.ids, b.ids...)
	}
	return a
}

// takeBlocks empties the queue, and returns its states as blocks.
func (a *provisoQueue) takeBlocks(width int) []*block {
	var all []*block
	for from := 0; from < len(a.ids); from += blockStates {
		to := min(from+blockStates, len(a.ids))
		all = append(all, &block{
			isProviso: true, words: a.words[from*width : to*width], count: to - from, ids: a.ids[from:to],
		})
	}
	*a = provisoQueue{}
	return all
}
