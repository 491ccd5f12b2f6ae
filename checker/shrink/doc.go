// Package shrink minimizes a failing list: a fault plan, a workload, a trace of choices.
// It knows nothing about the items; it is given a predicate that says whether a list
// still fails.
//
// Minimize is delta debugging (ddmin: Zeller and Hildebrandt, "Simplifying and
// Isolating Failure-Inducing Input", IEEE TSE 28(2), 2002): it leaves items out.
//
// Invariants:
//   - the result fails, and is a subsequence of the list given;
//   - if Result.Minimal is true no single item can be left out so that the list
//     still fails;
//   - the predicate is called at most Options.MaxTests times, and never with the given
//     list: the caller guarantees that it fails;
//   - Minimize never calls it twice with the same list, and with the empty one only when
//     a single item is left;
//   - equal lists and equal answers of the predicate give an equal outcome.
//
// The predicate must always give the same answer for the same list. The package imports
// nothing of this module, runs in one goroutine, and reads no clock.
package shrink
