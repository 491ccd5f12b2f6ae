// Package protocols is the contract between a protocol and whatever runs it.
//
// A protocol is a Node: a state machine that is given one Event and appends Effects. It
// never knows where it runs: whatever runs it (package sim, for example) is a loop around
// Step and one switch over the effects, and calls the very same code.
//
// # The way of one request
//
// A client of package zab writes x := 1, and asks node 2, which follows node 1:
//
//	client → 2   Requested{Client: 7, Request: 1, Command: put x 1}
//	             2 appends Send{To: 1, the command}
//	2 → 1        Received{From: 2, …}
//	             1 appends Note{Broadcast}, Send{To: 2, a proposal},
//	             Send{To: 3, a proposal}, Persist{Mark: 5, Append{the transaction}}
//	1 → 2, 3     Received{From: 1, …}: each appends Persist{Mark: 9, …}
//	disks        Persisted{Mark: 5} at 1, Persisted{Mark: 9} at 2
//	             2 appends Send{To: 1, an acknowledgement}
//	2 → 1        Received{From: 2, …}: with its own that is a quorum; 1 appends
//	             Send{To: 2, a commit}, Send{To: 3, a commit}, Note{Delivered},
//	             and applies the command to its state machine
//	1 → 2        Received{From: 1, …}: 2 appends Note{Delivered}, applies the
//	             command, and appends Reply{Client: 7, Request: 1, Result}
//
// Nothing in it waits: Persisted tells a node that a disk write is done, and TimerFired
// that time has passed. Nothing stops a node that sends a message before Persisted; that
// is how such an error is caught (Vow).
//
// # What holds
//
//   - Boot and restart are one path: Recovered is the first event after every start, with
//     what the disk kept. Everything else that the node had is gone.
//   - All choices are made outside: a timer has a range, and whatever runs the node picks
//     the instant.
//   - Every step is given the node's own clock reading, which may be wrong. A protocol
//     whose safety depends on clocks says how much error it tolerates.
//   - State, messages and records are exported plain data (package state), so that they
//     can be copied, compared, encoded and shown without code of their own.
//
// The test of package checker/internal/architecture ensures that nothing below this folder reads a
// clock, a random source, a file or map order, and checks who may import whom.
//
// # A protocol of your own
//
// A [Protocol] describes everything that belongs to one: constructor, parameters, invariants,
// mutants, scenarios. `quorumlab new protocol NAME` writes a module with a copy of package
// skeleton, and a main that has every verb. In a module that exists already, depend on a
// checkout of the lab with
//
//	go mod edit -require quorumlab@v0.0.0 -replace quorumlab=PATH && go mod tidy
//
// or with `go work init . PATH`. Then pass the protocol to tui/command.Main, and test it with
// package scenarios/labtest.
//
// This package contains no protocol. Read skeleton first, then raft; zab is the hardest.
package protocols
