// Package measure computes the figures of a report from a run: from the history of its
// clients, from its faults and, for some, from information that only an observer of all
// nodes has (Holding, Request, Decision). Each figure is a function, whose comment
// defines it.
//
// Times are nanoseconds as in the history. The latency of an operation counts from its
// intended start, not from when its client got round to it: a client that waits for one
// answer delays all later requests, and ignoring that (coordinated omission) would make a
// system that blocks look fast. For the same reason a request that a client intended but
// never sent counts as not answered.
//
// Nothing is made up: a figure without data is absent (ok is false), and none is ever
// NaN.
//
// The package is pure: no clock, no randomness, no input or output. Of this
// module it may import checker/history.
package measure
