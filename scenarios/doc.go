// Package scenarios runs, sweeps, model-checks and replays scenarios. A scenario is a YAML document
// (package scenarios/spec) that describes a cluster, its clients, a timeline of faults, and what
// each run is expected to show.
//
// Everything starts from a [Lab], which knows what its kits bring. Package builtin has the usual one:
//
//	lab, err := builtin.NewLab(myProtocol)
//	s, err := lab.Load("partition.yaml")
//	report, err := lab.Run(ctx, s, scenarios.Seed(7))
//	for _, v := range report.Verdicts { … }
//
// Lab.Run executes a scenario with one seed. [Lab.Sweep] executes it with many seeds, both as
// written and with random faults, and [Lab.Shrink] minimizes a failure that it found. [Lab.Check]
// explores all interleavings within bounds, and [Lab.CheckModel] does so for a protocol or a
// specification without a scenario. Lab.Replay executes a trace again. For use in `go test`,
// package scenarios/labtest is more convenient.
//
// # Guarantees
//
//   - The scenario, the seed and the mutant determine a run. They give the same trace on every
//     machine and with any number of goroutines.
//   - A run with random faults can be written out as an ordinary scenario ([Failure].Document).
//   - Nothing passes because nothing ran. A scenario states which events must happen, and a sweep
//     lists the milestones that no seed reached and the invariants that no run exercised.
//
// # Library and regressions
//
// The folder library holds the built-in scenarios. The folder regressions holds past failures,
// minimized with `sweep --keep` or `shrink`, which must now pass. TestRegressions runs them. Each
// begins with these comments, followed by a description of the bug:
//
//	# failed: linearizable              the property, if a mutant violated it
//	# mutant: zab-ack-before-durable    the mutant with which it must still fail
//	# seed: 56                          the seed to run it with
package scenarios
