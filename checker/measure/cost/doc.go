// Package cost measures what client operations cost in a simulated run: messages, bytes, fsyncs and
// message delays. A [Meter] observes the run (sim.Observer), and works for any protocol.
//
// # Attributing costs to operations
//
// A step is attributed to a request if its event is one of these:
//
//   - the arrival of the request;
//   - a message that was sent in such a step;
//   - the completion of a disk write that such a step started;
//   - a timer that such a step set, while some request known in that step is still unanswered.
//
// The messages and writes of the step are then charged to the request. All other work, such as
// elections and heartbeats, is background cost. Reads and writes are counted separately; a command is
// a read if protocols.StateMachine.Query accepts it. A message or fsync that serves both kinds counts
// for both, and one that serves many requests of the same kind counts once. Dividing the messages of
// a kind by its answered operations therefore gives the cost of one operation, including batching.
//
// One fsync can cover several Persist effects. It is charged to the role in the node's latest Role
// note.
//
// # Message delays
//
// The message delays of an operation are the number of consecutive messages between the arrival of
// the request and the reply (Lamport, "Lower Bounds for Asynchronous Consensus", 2006). Waiting for
// a disk or a timer adds nothing, and neither do the messages between the client and its node.
//
// With batching or pipelining, the event that advances a request may belong to another request. For
// example, a busy disk starts a write only when it has completed an earlier one. The chain of
// messages then continues from the point where the node first learned of the request. The count is
// therefore exact if one request is in flight at a time. For overlapping requests it is the length of
// some chain that leads to the reply, not necessarily the longest or the shortest.
//
// The package is deterministic: it uses no clock, randomness, I/O, goroutine or map order.
package cost
