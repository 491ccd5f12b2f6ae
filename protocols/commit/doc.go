// Package commit is the parent of three atomic commitment protocols, and defines the interfaces
// through which checkers inspect their nodes.
//
// In all three protocols each node owns part of the keys, and nothing is replicated. A transaction
// that touches several nodes must commit at all of them or at none. The protocols execute and lock
// in the same way, and differ in what happens when the coordinator fails after the participants
// have voted:
//
//   - Two-phase commit (package twopc; Gray, 1978) blocks. Only the coordinator knows the decision,
//     so prepared participants keep their locks until it recovers.
//   - Three-phase commit (package threepc; Skeen, 1981) adds a precommit round, so that the
//     surviving participants can decide. Its simple form can decide inconsistently during a network
//     partition; its quorum forms are safe, but block without a quorum.
//   - Paxos Commit (package paxoscommit; Gray and Lamport, 2006) has 2F+1 acceptors choose each vote
//     by consensus. It is always safe, and makes progress while F+1 acceptors are reachable. With
//     F=0 it is two-phase commit.
//
// In all three, an operator can list and resolve the transactions in doubt (protocols.Resolver). A participant
// then asks the other nodes for the outcome, and guesses only with consent. The parameter "resolve" does the same
// after a timeout, which is how generated runs reach that code.
//
// The shared code is in two internal packages. Package resource holds the data, the locks and the
// undo and redo records. Package txnmanager holds the event loop, the handling of client requests
// and the execute phase.
package commit
