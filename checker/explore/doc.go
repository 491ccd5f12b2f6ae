// Package explore is an explicit-state model checker in the style of TLC and Stateright. It visits
// every reachable state of a [Model] once, and checks the model's properties in each.
//
// A state is a short vector of words. A model interns anything larger, such as the state of a node
// or the messages in flight, with package intern, and stores the resulting number in the state.
// [Run] searches breadth first. [Walk] samples a model that is too
// large to search. A [Definition] builds a model from a user's parameters. [DescribePath] puts a path
// into words, and a [Trace] saves it.
//
// # Memory
//
// The search stores a 64-bit fingerprint of each visited state, and a link to its parent
// from which a counterexample can be rebuilt. It keeps full states for only two levels. A distinct
// state therefore takes about 25 bytes, whatever its size.
//
// A state with the same fingerprint as an earlier one would be missed. Result.CollisionBound bounds
// the probability of that. States of up to two words never collide.
//
// # Guarantees
//
//   - The state counts, the depth, the verdicts and the length of each counterexample are the same
//     for any number of workers. So are the counterexamples themselves, unless the order of
//     successors or the choice of canonical states depends on interned numbers.
//   - The search finds shortest paths for Always and
//     Sometimes properties. Under symmetry reduction they are still paths of the original model.
//   - A property is reported as Holds or Unreachable only if every reachable state was explored.
//     Otherwise it is Unknown, and the result says how far the search got.
//
// # Symmetry
//
// Tests compare symmetry reduction with the full search on every model of the project.
// This command does so for all the configurations that they list:
//
//	go test ./checker/explore/soundness -run Soundness -soundness-states 1100000
//
// # Checkpoints
//
// A search can be saved between two rounds ([CheckpointOptions]) and continued with [Resume]. The
// counts and verdicts are then those of an uninterrupted search. A checkpoint has a version, a
// checksum and a description of its search, and Resume rejects any mismatch.
//
// # Liveness
//
// [Eventually] properties are checked after the search. A counterexample ends in a terminal state in
// which the property is false, or is a lasso: a path into a fair cycle of such states (see [Fair]).
// This check stores all states in full, so it needs more memory than the search.
//
// # Related packages
//
// Package nodes turns real protocol nodes into a Model, and package reference has models whose state
// counts are known from other checkers.
package explore
