// Package shrink reduces a list that makes a test fail, such as a fault schedule or a history, to
// a smaller list that still fails. It uses delta debugging (ddmin: Zeller and Hildebrandt,
// "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 28(2), 2002).
//
// The caller supplies a deterministic predicate that reports whether a list fails. [Minimize]
// guarantees the following:
//
//   - The result fails, and is a subsequence of the input.
//   - If Result.Minimal is true, removing any single item makes the failure disappear.
//   - The predicate is called at most Options.MaxTests times, never with the full input, and never
//     twice with the same subsequence. It gets the empty list only when a single item is left.
//   - The same input and predicate give the same result.
package shrink
