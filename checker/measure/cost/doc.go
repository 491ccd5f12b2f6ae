// Package cost measures what a client's operation costs in a run: messages and their
// bytes, forced writes, and message delays. A [Meter] is an observer of a run
// (sim.Observer) that knows no protocol.
//
// # What an operation has caused
//
// A step is attributed to a request if what the node handles in it is: the request itself
// when it arrives; a message sent in such a step; the completion of a disk write that
// such a step started; or a timer that such a step set, as long as some request known in
// that step is still open. What the node then sends and writes is attributed to the
// request, too. Everything else is upkeep: elections, heartbeats, and what follows from
// them. Reads and writes are counted separately (protocols.StateMachine.Query); a message
// or a force that serves both counts for both, and one that serves many requests of a
// kind counts once. So the messages of a kind divided by its answered operations are the
// cost of one operation, including batching.
//
// A force is a completed fsync; one may cover several Persist effects, those that existed
// when it began. It counts for the role named in the node's latest Role note.
//
// # Message delays
//
// The delay of an operation is the number of successive messages that led to its answer
// (Lamport: Lower Bounds for Asynchronous Consensus, 2006): the length of the chain from
// the step in which the request arrived to the one in which it is answered. Each link is
// a message that a step handles, or a local wait (a disk write, a timer), which adds
// nothing. The way from the client to the node and back is not counted.
//
// In a batch or a pipeline, the event that moves a request forward need not be attributed
// to that request: a busy disk, for example, first completes an earlier write and only
// then takes the next. If the event has nothing to do with the request, the chain
// continues from where the node first learned of the request. With overlapping requests
// the figure is therefore one of the chains that lead to the answer, not necessarily the
// longest or the shortest; with one request at a time it is exact.
//
// This package is pure: no clock, no randomness, no input or output, no goroutine, no map
// walk except in order. Of this module it may import what package checker may.
package cost
