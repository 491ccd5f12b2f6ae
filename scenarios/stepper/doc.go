// Package stepper lets users walk through runs, intervene, and compare the consequences:
// it is the stepper's engine, and provides the steps for pages and diagrams. It knows no
// screen.
//
// A Line is one run, step by step, from start to end: a run of the scenario as planned
// and drawn by the seed, or one in which somebody intervened. A Timeline is the tree of
// all lines: a branch (Tree.NewBranch) leaves a line at some step, and then
// continues with the same seed and the rest of the plan. No line is ever lost. An
// Intervention (sim/trace) records what was done; the interventions of a line, with
// scenario and seed, are enough to execute it again, so every line can be saved as a
// trace that `replay` accepts.
//
// The run may come from a scenario, from the model checker (Checked), also in a model
// without nodes, or from real nodes (Lived): all are Lines, and their users need not know
// which.
//
// # How it stays fast, in bounded memory
//
// A step is stored as the choice or fault that it was (entry, 64 bytes), and worlds
// are kept only at intervals (snapshots).
// The world after any step is a copy of the last snapshot before it, in which the steps
// since are repeated (sim.World.Redo): no node can tell the difference. A line keeps at
// most maxSnapshots worlds, minSnapshotSpacing steps apart; if it has more steps, the spacing
// doubles as often as necessary. Only the three lines viewed last keep theirs; the others
// keep their start, and get new ones when they are viewed again. So the memory needed is that
// of three times maxSnapshots worlds, and for each line one world and 64 bytes per
// step: a line of 112,538 steps of Zab, viewed to the end, takes 42 MiB.
//
// # What holds
//
//   - The world after a step depends only on the line and the step, however one got
//     there: equal hashes (Hash), in any order of visits.
//   - Impossible interventions create no line.
//   - Drafting and judging a line changes nothing else: both may run on another
//     goroutine, as long as nobody else uses the line.
//
// It may import scenarios and what they are made of; it has no clock, and opens
// no file.
package stepper
