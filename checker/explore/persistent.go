package explore

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"unsafe"

	"quorumlab/protocols/i18n"
)

// Reducible is implemented by a model's successor generator to support partial-order reduction,
// which skips orders of steps that lead to the same result.
//
// Each step belongs to an actor, such as a node. Suppose that, while one actor waits, no other
// actor can enable, disable or conflict with that actor's steps. Those steps are then called a
// persistent set, and the search explores only them in that state. Expand and ExpandActor should
// also name each step's actor with Batch.SetActor, which lets the search skip more steps (sleep
// sets).
//
// The model must ensure that reordering steps cannot hide a violation, or the reaching of a goal.
// Either the violation or goal must still show in all later states, or the step that causes it must
// do so in every order.
type Reducible interface {
	Expander
	// ActorCount returns the number of actors.
	ActorCount() int
	// ExpandActor adds the successors for all enabled steps of one actor. It returns false if one
	// of these steps may not be taken ahead of other actors' steps, for example because it uses up
	// a shared budget or disables their steps.
	ExpandActor(state []uint32, actor int, batch *Batch) bool
	// Project simplifies a state for a look ahead in which the given actor takes no steps. It
	// overwrites with constants the parts that cannot influence the other actors. The search looks
	// ahead to decide whether the others can affect the given actor, and the simplification lets
	// more states share one cached answer.
	Project(state []uint32, actor int)
	// ExpandOthers adds the successors of a state that Project has simplified, for the steps of
	// every process except actor. It reports whether any of these steps affects actor (see
	// Batch.SetActor).
	ExpandOthers(state []uint32, actor int, batch *Batch) (affected bool)
}

// Irreducible is implemented by a model that can tell when partial-order reduction is useless for
// it, because no two of its steps commute. That may depend on the model's parameters. If
// WhyIrreducible returns a reason, the search runs without the reduction even if the user requested
// it.
type Irreducible interface {
	Model
	// WhyIrreducible explains why partial-order reduction cannot skip any step. It returns the zero
	// Message if the reduction applies.
	WhyIrreducible() i18n.Message
}

// ErrNotReducible is returned when partial-order reduction is requested for a model that does not
// say which process takes each step.
var ErrNotReducible = errors.New("explore: this model does not support partial-order reduction")

// To reconstruct counterexamples, the search stores with each state an index that says which
// successor of its parent it is. Under partial-order reduction, the index may count only the steps
// of one process. It then has the bit reducedFlag set, and holds that process's number in the 6
// bits starting at bit actorShift.
const (
	reducedFlag = 1 << (indexBits - 1)
	actorShift  = indexBits - 7
)

// maxReducibleActors is the largest number of processes that a model may have under partial-order
// reduction.
const maxReducibleActors = 1 << (indexBits - 1 - actorShift)

// reducer does the partial-order reduction for one worker goroutine. In each state it looks for one
// process whose enabled steps form a persistent set, so that the other processes' steps can be
// postponed.
type reducer struct {
	Reducible
	// actorBatch and othersBatch are scratch buffers for the successors that one process, and all
	// other processes, can produce.
	actorBatch  *Batch
	othersBatch *Batch
	// affectedCache remembers whether the steps of other processes can interfere with a given
	// process (see canBeAffected). It is indexed by that process, and then by the part of the state
	// on which the answer depends.
	affectedCache []map[string]bool
	// words is a stack of encoded states. It holds those still to be expanded while searchOthers
	// looks ahead for a step that interferes with the chosen process.
	words   []uint32
	visited map[string]bool
}

// Partial-order reduction runs a small side search to decide whether other processes can affect a
// given one. After maxLookahead states, the side search gives up and assumes that they can. Each
// worker caches up to maxCachedAnswers of these answers per process.
//
// An answer must not depend on earlier queries, or the state counts would vary with the number of
// workers.
const (
	maxLookahead     = 16
	maxCachedAnswers = 1 << 14
)

// newReducer returns the helper that does partial-order reduction for one worker goroutine. Each
// state of the model is a vector of stateLen uint32 values.
func newReducer(d Reducible, stateLen int) *reducer {
	r := &reducer{
		Reducible: d, actorBatch: newBatch(stateLen, &Options{}, nil), othersBatch: newBatch(stateLen, &Options{}, nil),
		visited: map[string]bool{},
	}
	for range d.ActorCount() {
		r.affectedCache = append(r.affectedCache, map[string]bool{})
	}
	return r
}

// chooseActor returns the process whose enabled transitions in state form the smallest persistent
// set for partial-order reduction, or -1 if no process has a persistent set. It skips the processes
// in the bit mask sleepSet.
func (r *reducer) chooseActor(state []uint32, sleepSet uint32) int {
	best, least := -1, 0
	for actor := range r.affectedCache {
		if sleepSet>>actor&1 != 0 {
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

// expand adds a state's successors to the given buffer, under partial-order reduction. If the
// transitions of some process form a persistent set, it adds only the smallest such set and returns
// true. Otherwise it adds all successors and returns false.
func (r *reducer) expand(state []uint32, batch *Batch) (reduced bool) {
	best := r.chooseActor(state, 0)
	if best < 0 {
		r.Expand(state, batch)
		return false
	}
	r.addActorSteps(state, best, batch)
	return true
}

// addActorSteps adds to the given buffer the successors that one process (actor) can produce from a
// state. With each successor it records that process, so that the transition can be found again
// when a counterexample is rebuilt.
func (r *reducer) addActorSteps(state []uint32, actor int, batch *Batch) {
	batch.nextIndex = reducedFlag | uint32(actor)<<actorShift
	r.ExpandActor(state, actor, batch)
}

// canBeAffected serves partial-order reduction. It considers what the other processes can do from
// the given state while the process numbered actor takes no step. It reports whether they may
// enable, disable or change one of that process's steps. The answer is cached.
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

// searchOthers helps partial-order reduction decide whether one process can be explored alone. The
// parameter actor is that process's index. The result is true if steps of the other processes may
// enable, disable or change one of its transitions.
//
// The steps of the other processes are explored depth first, starting from the model state in the
// first stateLen elements of r.words. If that search gives up after maxLookahead states, the result
// is also true.
func (r *reducer) searchOthers(actor, stateLen int) (affected bool) {
	clear(r.visited)
	var buffer [keyBufferSize]byte
	r.visited[string(appendKey(buffer[:0], r.words))] = true
	state := make([]uint32, stateLen)
	for len(r.words) > 0 {
		rest := len(r.words) - stateLen // the newest first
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

// keyBufferSize is the size in bytes of the stack buffer in which a state is encoded for use as a
// map key. It suffices for most models.
const keyBufferSize = 128

// appendKey appends the bytes of a state vector to a byte slice, so that the state can be used as a
// map key.
func appendKey(key []byte, words []uint32) []byte {
	for _, word := range words {
		key = binary.LittleEndian.AppendUint32(key, word)
	}
	return key
}

// mapOverhead estimates how many bytes a Go map uses for each byte of its entries.
const mapOverhead = 2

// size estimates the memory, in bytes, of the cache in which partial-order reduction remembers
// whether other processes can affect a process's next steps.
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

// provisoQueue holds states that must be expanded a second time, without partial-order reduction,
// because their reduced set of steps led only to states at the same or a smaller search depth. This
// rule, the cycle proviso, keeps a step from being postponed forever along a cycle.
type provisoQueue struct {
	words []uint32
	ids   []stateID
}

// markNewSuccessor records that a state which has just been expanded has a successor at the next
// depth of the search. Partial-order reduction then need not expand that state a second time with
// all its steps. b holds the successors of several states, and parentIndex says which of those
// states is meant. The method is safe for concurrent use.
func (b *Batch) markNewSuccessor(parentIndex uint32) {
	atomic.StoreUint32(&b.hasNewSuccessor[parentIndex], 1)
}

// trackProviso implements the cycle proviso, which keeps partial-order reduction from postponing a
// step forever along a cycle. A state that was expanded with only some of its steps must be
// expanded again with all of them, unless one of its successors belongs to the next level of the
// breadth-first search. trackProviso checks whether the successor batch.state(stateIndex) belongs
// to that level, and if so marks its parent as needing no second expansion. g is the shard of the
// visited set that holds the successor, and isNew is true if the successor had not been visited
// before.
func (s *search) trackProviso(g *shard, batch *Batch, stateIndex uint32, isNew bool) {
	if isNew {
		g.nextLevel[batch.fingerprints[stateIndex]] = struct{}{}
	}
	if _, inNextLevel := g.nextLevel[batch.fingerprints[stateIndex]]; inNextLevel && len(batch.hasNewSuccessor) > 0 {
		batch.markNewSuccessor(batch.parents[stateIndex])
	}
}

// resetProviso prepares b to receive the successors of parentCount states, by clearing its
// bookkeeping for the cycle proviso of partial-order reduction. The proviso keeps steps from being
// postponed forever: a state whose steps were only partly explored must be explored fully if none
// of its successors is at the next search depth.
func (b *Batch) resetProviso(parentCount int) {
	b.reduced = b.reduced[:0]
	if cap(b.hasNewSuccessor) < parentCount {
		b.hasNewSuccessor = make([]uint32, parentCount)
	}
	b.hasNewSuccessor = b.hasNewSuccessor[:parentCount]
	clear(b.hasNewSuccessor)
}

// collect enforces the cycle proviso of partial-order reduction, which says that no transition may
// be postponed forever. It queues a state for a second, full expansion if the reduction skipped
// some of its transitions and none of its successors lies at the next search depth. parents holds
// the states that were just expanded, and batch their successors. stateLen is the length of a state
// vector.
func (q *provisoQueue) collect(batch *Batch, parents *block, stateLen int) {
	for _, i := range batch.reduced {
		if batch.hasNewSuccessor[i] == 0 {
			q.words = append(q.words, parents.state(int(i), stateLen)...)
			q.ids = append(q.ids, parents.ids[i])
		}
	}
}

// provisoQueueOf puts the given groups of states back into one queue of states that must be
// expanded again without partial-order reduction. It is used when a checkpoint interrupts that
// work.
func provisoQueueOf(blocks []*block) (a provisoQueue) {
	for _, b := range blocks {
		a.words, a.ids = append(a.words, b.words...), append(a.ids, b.ids...)
	}
	return a
}

// takeBlocks empties this queue of states that must be expanded again without partial-order
// reduction. It returns the states in groups of the size that a worker goroutine expands at a time.
// stateLen is the length of a state vector.
func (q *provisoQueue) takeBlocks(stateLen int) []*block {
	var all []*block
	for from := 0; from < len(q.ids); from += blockStates {
		to := min(from+blockStates, len(q.ids))
		all = append(all, &block{
			isProviso: true, words: q.words[from*stateLen : to*stateLen], count: to - from, ids: q.ids[from:to],
		})
	}
	*q = provisoQueue{}
	return all
}
