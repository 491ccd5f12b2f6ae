// Package stepper lets a user walk through a run step by step, intervene in it, and compare the
// consequences. It holds everything that the terminal (package tui) and the browser (package
// reports/site) have in common; those two only draw and pass on commands.
//
// A [Branch] is one complete run. A [Tree] holds the runs of a scenario as planned, every branch
// that an intervention has created, and the current position. A branch continues with the same
// seed and the rest of the scenario's timeline, so scenario, seed and interventions are enough to
// execute it again, and it can be saved as a trace. The runs come from a [Source]: the simulator,
// the model checker, or the traces of real nodes.
//
// A [Controller] owns a Tree. It executes each [Command] of the user, returns slow work as
// [Task] values, and provides the view model. All text in the view model consists of messages
// (package protocols/i18n), which the front ends put into the user's language.
//
// A request that the user sends is an intervention like a crash, in any run. A branch may have another run beside it,
// which gets the same requests and faults at the same times, and is viewed at the same time ([Tree.Beside]). A
// [Playground] is a scenario with one or two runs in which nothing else is planned. [Tree.Experiment] turns it into a
// file, and [OpenExperiment] turns the file back.
//
// There are two levels of detail. [Controller.Values] has each node's value, the requests with their answers, and why
// two designs differ. [Controller.Scene] and [Tree.FoldedRows] add the protocol's messages.
//
// # Speed and memory
//
// A branch stores each step as the choice or fault that caused it, in 64 bytes, and keeps copies
// of the world only at intervals. The world after any step is computed by copying the last
// snapshot before that step and replaying the steps in between. A branch keeps at most 64
// snapshots, at least 256 steps apart, and only the three branches viewed last keep theirs. The
// benchmarks in long_run_test.go measure a long run.
//
// # Guarantees
//
//   - The world at a position is the same however the user got there.
//   - An impossible intervention creates no branch.
//   - Executing or checking a branch changes nothing else, so both may run on another goroutine.
//   - The package reads no clock and opens no file.
package stepper
