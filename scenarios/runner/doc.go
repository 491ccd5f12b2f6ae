// Package runner executes one run of a scenario and has it checked. Most programs use it through
// scenarios.Lab; the commands, the stepper and the reports also use it directly.
//
// It knows no protocol: each product gives [New] a [Kit], and each run has a [Subject].
//
// A run goes through three calls:
//
//  1. [Runner.Prepare] draws the random operations, builds the cluster, and attaches the observers:
//     a record.Recorder, the event log and the trace.
//  2. [Execution.Execute] lets the nemesis inject the faults of the timeline until the run ends.
//  3. [Execution.Check] passes the recording to checker.Check and returns a [Result].
//
// The scenario, the seed and the mutant determine a simulated run completely: they give the same
// trace on every machine. The runner opens no files, and uses the wall clock only in [Runner.Benchmark].
package runner
