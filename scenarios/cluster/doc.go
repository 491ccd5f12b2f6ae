// Package real plays scenarios on real processes: the same file that the simulator runs,
// with its cluster, links, clients and faults.
//
// A Stage is a runner.Stage. Package scenarios decides which fault comes when, as in a
// simulation; here they are injected into the processes of a cluster.Supervisor, and
// clients send their requests at the scenario's times. Time is wall-clock time, so no two
// runs are alike: a seed determines what is tried, not the outcome.
//
// Anything in a scenario that real processes cannot do is left out, and reported at the
// end. A client that falls behind skips its overdue random requests, so that it asks at the
// scenario's pace again as soon as it is served.
//
// The package may import scenarios and its language, network, network/tcp with cluster,
// door and proxy, protocols and sim.
package cluster
