// Package cluster is the backend that plays scenarios on real processes. It takes the same files as the
// simulator, with their nodes, links, clients and faults.
//
// The nemesis decides which fault comes when, exactly as in a simulation. This package injects each
// fault into the processes of a supervisor.Supervisor, and sends the clients' requests at the scenario's
// times. Afterwards it merges the traces that the nodes have recorded, so that the usual checker can
// produce the verdicts. Time is wall-clock time, so no two runs are alike: a seed determines which
// faults are tried, but not the outcome.
//
// The parts of a scenario that real processes cannot play are skipped, and reported at the end. The verdict is
// open if that is so for most faults, or if a fault found no leader although writes succeeded. A client
// that falls behind skips its overdue random requests, so that it returns to the scenario's pace as soon
// as it is served again.
package cluster
