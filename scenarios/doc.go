// Package scenarios runs scenarios: it turns a scenario of the language
// (scenarios/spec) into a simulated world, injects the faults of its timeline, and
// judges what the clients and the nodes showed against what is expected.
//
// The way of a run:
//
//	language.Run ─ Concrete: random operations are drawn, or Swarm: faults too
//	     │
//	  prepare: a sim.World of the catalog's protocol, a Stage (the simulator;
//	     │     package real has processes), and what watches it: clients'
//	     │     history, invariants, trace …
//	     │
//	  agenda: boots the nodes, does what the timeline says when it is due
//	     │
//	  judge: linearizability of the history, invariants, termination,
//	         availability, what had to happen ─ a Verdict each; and the cost
//	         of operations, if it is wanted
//
// Lab is the entry point. Run executes all runs of a scenario with one seed; Sweep does
// so with many seeds, on many goroutines, with the scenario's own timeline (scripted) and
// with faults chosen by the seed (swarm) or on slow links and disks (swarm_slow.go); Shrink
// minimizes a failure; Replay executes a trace again and compares. Around makes a world for the
// explorer; what needs time is judged there by executions that begin with the explored steps
// (ending.go).
//
// # What holds
//
//   - A run is determined by the scenario, the seed and the mutant: equal ones give equal
//     traces on every machine, however many goroutines there are.
//   - Everything drawn before a run is written out as a scenario of its own
//     (spec.Render), so a failure in a swarm is a scenario like any other.
//   - Nothing passes vacuously: what must happen is counted (expect.happens), and so are
//     the protocols' milestones; a sweep lists what no seed has reached, and the
//     invariants that nothing in any run could have violated.
//
// The nodes may also be a foreign program (program.go), if the lab was given a way to open one:
// see Lab.WithPrograms and package protocols/external.
//
// # Library and regressions
//
// library/ has the shipped scenarios: part of the program, one file each.
//
// regressions/ has past failures, minimized (sweep --keep, shrink) and described:
// scenarios that must now meet their expectations. They are not part of the program. Such
// a file begins with comments, first one `key: value` per line, then the story of the
// failure:
//
//	# failed: linearizable              the property, if a mutant made it fail
//	# mutant: zab-ack-before-durable    with which it must fail still
//	# seed: 56                          with which it is run
//
// TestRegressions runs them all.
//
// # Imports
//
// The package may import protocols, protocols/hint, protocols/kv, protocols/codec,
// protocols/external, protocols/recipes, protocols/zookeeper and its tree,
// protocols/catalog, network, sim, sim/trace, checker/… and scenarios/spec. It has
// goroutines (Sweep) and reads the clock to report how long a sweep took, never to decide
// anything; it opens no file.
package scenarios
