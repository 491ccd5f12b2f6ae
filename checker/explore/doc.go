// Package explore is the model checker: it visits every state that a model can
// reach, each once, and judges the model's properties in all of them.
//
// A [Model] has states that are short vectors of words without pointers. Anything larger
// than a word (the state of a node, the messages on their way to it, what a client saw)
// is interned by the model, and the word identifies it; the effect of a step is computed
// once for each pair of things that meet in it, and then looked up ([Memo], [Arena]).
// [Run] searches breadth first.
//
// # How it searches
//
// Visited states are kept as fingerprints of 64 bits (or 128) in tables with open
// addressing; an append-only log stores, for each distinct state, its parent and which of
// the parent's successors it is, which is enough to reconstruct the run that leads to it.
// The states themselves are kept for only two levels. So a distinct state takes about 25
// bytes, whatever its size.
//
// A state with the same fingerprint as an earlier one would be missed: the result has an
// upper bound for the probability that this happened at all. For states of up to two
// words, fingerprints are one to one.
//
// # What is guaranteed
//
//   - The numbers of generated and distinct states, the depth, the verdicts and
//     the length of every run are the same for every number of workers; and the
//     runs too, if neither the order of successors nor, under symmetry, the choice
//     of the state that stands for others depends on the numbers by which the model
//     interned its parts.
//   - A run that reaches or violates a property is a shortest one. Under symmetry it is a
//     run of the original model, not of its representatives.
//   - The verdicts Holds and Missed are given only if every reachable state was explored;
//     a search that hits a bound gives Unknown.
//   - A search that hits a bound always reports how far it got.
//
// # Partial-order reduction
//
// In a [Reducible] model, in which each step belongs to an actor, the search can leave out
// orders of steps that make no difference: in a state it explores only what is pending at
// one actor, if no other can put anything new before it or make a step that this depends
// on before the actor itself acts. Whether others can is determined by following them for
// some steps while the actor does nothing, and assumed if that is not conclusive. A state
// of which only a part was explored is explored completely if that part leads only to
// states that were explored before: otherwise steps could be postponed for ever. The
// local states of actors, what clients saw, the final states and the verdicts are those
// of the whole search; the runs shown need not be the shortest.
//
// Besides these persistent sets it keeps sleep sets with the states, if the model says
// whose each step is and whom it affects ([Batch.SetActor]): steps of an actor that have been
// explored are not explored again after steps of others that do not affect it. They save
// steps, and together with persistent sets states as well.
//
// The soundness gates compare each reduction with the full search, for every model of the
// project: go test ./checker/explore -run Gate -gates 1000000 checks all models with up
// to a million states.
//
// # Checkpoints
//
// A search can be saved to a file between two rounds, including everything that words
// refer to if the model is [Archivable], and continued by [Resume]: counts, verdicts and runs
// are those of an uninterrupted search. The file has a version and a checksum and says
// what it belongs to; anything else is refused.
//
// # What comes at last
//
// A property that is expected eventually, again and again, is judged after the search. It is
// violated if a state without it is final, or if there is a cycle of such states that is fair
// to everything that the model declares owed ([Fair]). The cycle is shown as a run with a
// loop. The states are kept whole for this, which takes more memory than the search.
//
// The models of other checkers, whose counts are known, are in reference.
//
// Of this module the package may import protocols and protocols/hint. It starts
// goroutines: the workers.
package explore
