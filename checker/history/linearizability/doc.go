// Package linearizability checks concurrent code against a sequential model that the caller writes.
// It is meant for the tests of other projects. Package history checks the built-in models, such as
// registers, queues and transactions.
//
// A test has three parts, which the example shows:
//
//   - A [Model] says how the data type behaves if one operation runs at a time.
//   - A [Recorder] notes when each operation is invoked and what it returns. Many goroutines may
//     share one.
//   - [Check] searches for an order of the operations that the model allows, and in which an
//     operation follows all those that returned before it was invoked.
//
// An operation that timed out is indeterminate: it may take effect at any time after its invocation,
// or never. The model needs no case for that. For a violation, [Result] has a short
// counterexample, and [Visualize] draws it on a web page.
//
// Two searches take turns. One tries the orders as Porcupine does. The other skips most orders of
// reads and of indeterminate operations, without being told which operations are reads. They are
// limited by a number of steps, so a history gets the same verdict on every machine.
//
// # Porting from Porcupine
//
// Porcupine's Step(state, input, output) checks a given output, so it corresponds to
// Model.NondeterministicStep: return []S{next} in place of true and next, and nil in place of false.
// The output is a pointer, and nil stands for any output, also in a history without timeouts. Model.Step
// is shorter, because it computes the correct output instead. Init becomes the value Model.Initial, and Partition
// returns the key of one input instead of splitting the history. In an [Operation], ClientId and Call
// are named Client and Invoke, and Outcome must be set.
package linearizability
