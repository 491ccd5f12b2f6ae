package explore

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
	"unsafe"

	"quorumlab/protocols/i18n"
)

// Reducible is an Expander of a model whose steps are made by actors, so that the order of
// different actors' steps often does not matter. Where it can, partial-order reduction
// explores only the steps pending at one actor. They form a persistent set if, until that
// actor moves, no other actor can give it a new step or make a step that its pending steps
// depend on.
//
// For sleep sets, Expand and Pending declare with Batch.SetActor each step's actor and the actors it
// touches. Steps without this declaration depend on all others.
//
// A property's hits must be stable: a state that hits it is followed by states that do, or
// the step that led to it hits it wherever it is taken.
type Reducible interface {
	Expander
	// ActorCount returns the number of actors.
	ActorCount() int
	// ExpandActor adds every step that is pending at an actor. It reports false if one of them
	// may not be taken ahead of other actors' steps, for example because it uses up a
	// shared budget or disables their steps.
	ExpandActor(state []uint32, actor int, batch *Batch) bool
	// Project replaces the parts of a state that do not affect other actors while one actor
	// is idle.
	Project(state []uint32, actor int)
	// ExpandOthers adds the states, as Aside leaves them, that other actors' steps reach while
	// one actor is idle. It reports whether any of these steps touches the actor, that is,
	// gives it a new step or is a step that its pending steps depend on.
	ExpandOthers(state []uint32, actor int, batch *Batch) (touched bool)
}

// Irreducible is a model in which every step may depend on every other. It is then searched
// in full, whatever Options.PartialOrder says, and need not be Divided.
type Irreducible interface {
	Model
	// WhyIrreducible explains why nothing is omitted, or returns "" otherwise.
	WhyIrreducible() i18n.Message
}

// ErrNotReducible is returned when partial-order reduction is requested for a model that
// does not attribute its steps to actors.
var ErrNotReducible = errors.New("explore: the steps of this model are not divided among actors")

// reducedTurn marks the turn of a successor found among one actor's pending steps; the turn
// also holds that actor's number.
const (
	reducedTurn  = 1 << (turnBits - 1)
	reducedActor = turnBits - 7 // shift: 6 bits
)

// reducedActorsMax is the most actors among which steps can be divided.
const reducedActorsMax = 1 << (turnBits - 1 - reducedActor)

// reducer finds persistent sets, for one worker.
type reducer struct {
	Reducible
	pending   *Batch
	meanwhile *Batch
	// known caches, per actor and state of the others, whether they can still touch it.
	known []map[string]bool
	words []uint32 // of the states to follow
	seen  map[string]bool
}

// At most meanwhileMax states of the other actors are followed; after that they are assumed
// to touch the actor. This must not depend on earlier queries, or the counts would depend
// on how work is split among workers. At most knownMax answers are cached.
const (
	meanwhileMax = 16
	knownMax     = 1 << 14
)

func newReducer(d Reducible, width int) *reducer {
	r := &reducer{
		Reducible: d, pending: newBatch(width, &Options{}, nil), meanwhile: newBatch(width, &Options{}, nil),
		seen: map[string]bool{},
	}
	for range d.ActorCount() {
		r.known = append(r.known, map[string]bool{})
	}
	return r
}

// best returns the actor with the fewest pending steps among those that are awake and whose
// steps suffice, or a negative number if none.
func (r *reducer) best(state []uint32, asleep uint32) int {
	best, least := -1, 0
	for actor := range r.known {
		if asleep>>actor&1 != 0 {
			continue
		}
		r.pending.reset()
		free := r.ExpandActor(state, actor, r.pending)
		if n := r.pending.count; !free || n == 0 || best >= 0 && n >= least || r.touchable(state, actor) {
			continue
		}
		best, least = actor, r.pending.count
	}
	return best
}

// expand adds a sufficient set of successors. It reports whether they come from just one
// actor, the one with the fewest pending steps.
func (r *reducer) expand(state []uint32, batch *Batch) (reduced bool) {
	best := r.best(state, 0)
	if best < 0 {
		r.Expand(state, batch)
		return false
	}
	r.add(state, best, batch)
	return true
}

// add adds what is pending at an actor.
func (r *reducer) add(state []uint32, actor int, batch *Batch) {
	batch.siblings = reducedTurn | uint32(actor)<<reducedActor
	r.ExpandActor(state, actor, batch)
}

// touchable reports whether others can touch an actor before it makes a step.
func (r *reducer) touchable(state []uint32, actor int) bool {
	r.words = append(r.words[:0], state...)
	r.Project(r.words, actor)
	var buffer [keyMax]byte
	key := appendKey(buffer[:0], r.words)
	if found, known := r.known[actor][string(key)]; known {
		return found
	}
	found := r.follow(actor, len(state))
	if len(r.known[actor]) >= knownMax {
		clear(r.known[actor])
	}
	r.known[actor][string(key)] = found
	return found
}

// follow explores the other actors' steps, from the state in words.
func (r *reducer) follow(actor, width int) (touched bool) {
	clear(r.seen)
	var buffer [keyMax]byte
	r.seen[string(appendKey(buffer[:0], r.words))] = true
	state := make([]uint32, width)
	for len(r.words) > 0 {
		rest := len(r.words) - width // the newest first
		copy(state, r.words[rest:])
		r.words = r.words[:rest]
		r.meanwhile.reset()
		if r.ExpandOthers(state, actor, r.meanwhile) {
			return true
		}
		for i := range r.meanwhile.count {
			next := r.meanwhile.state(i)
			key := appendKey(buffer[:0], next)
			if r.seen[string(key)] {
				continue
			}
			if len(r.seen) == meanwhileMax {
				return true
			}
			r.seen[string(key)] = true
			r.words = append(r.words, next...)
		}
	}
	return false
}

// keyMax is the size of the keys of most models.
const keyMax = 128

func appendKey(key []byte, words []uint32) []byte {
	for _, word := range words {
		key = binary.LittleEndian.AppendUint32(key, word)
	}
	return key
}

// mapEntry is about how much memory a map takes for a byte of its entries.
const mapEntry = 2

// size returns about how much memory the reducer takes.
func (r *reducer) size() uint64 {
	answers := 0
	for _, known := range r.known {
		answers += len(known)
	}
	return uint64(answers) * mapEntry * uint64(4*r.pending.width+int(unsafe.Sizeof(""))+1)
}

// An omitted step may be omitted forever if the reduced steps form a cycle. So a state in
// which only one actor's pending steps were explored is expanded in full if it leads only
// to states that were expanded before.

// anew holds such states of the current level.
type anew struct {
	words  []uint32
	places []place
}

// opened notes that a parent has a successor that is yet to be expanded.
func (b *Batch) opened(parent uint32) { atomic.StoreUint32(&b.open[parent], 1) }

// grow notes that a successor is yet to be expanded, provided it is new on this level.
func (s *search) grow(g *group, batch *Batch, at uint32, fresh bool) {
	if fresh {
		g.young[batch.prints[at]] = struct{}{}
	}
	if _, young := g.young[batch.prints[at]]; young && len(batch.open) > 0 {
		batch.opened(batch.parents[at])
	}
}

// reducing prepares the batch for the successors of so many states.
func (b *Batch) reducing(parents int) {
	b.reduced = b.reduced[:0]
	if cap(b.open) < parents {
		b.open = make([]uint32, parents)
	}
	b.open = b.open[:parents]
	clear(b.open)
}

// take collects a round's states that lead to nothing new.
func (a *anew) take(batch *Batch, b *block, width int) {
	for _, i := range batch.reduced {
		if batch.open[i] == 0 {
			a.words = append(a.words, b.state(int(i), width)...)
			a.places = append(a.places, b.places[i])
		}
	}
}

// anewOf returns the states of such blocks.
func anewOf(blocks []*block) (a anew) {
	for _, b := range blocks {
		a.words, a.places = append(a.words, b.words...), append(a.places, b.places...)
	}
	return a
}

// blocks returns the states as blocks and empties a.
func (a *anew) blocks(width int) []*block {
	var all []*block
	for from := 0; from < len(a.places); from += blockStates {
		to := min(from+blockStates, len(a.places))
		all = append(all, &block{
			again: true, words: a.words[from*width : to*width], count: to - from, places: a.places[from:to],
		})
	}
	*a = anew{}
	return all
}
