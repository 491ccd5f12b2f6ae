// Package simplepaxos is Paxos as in "Paxos Made Simple" (Lamport, 2001): one instance with both phases for
// each slot of the log. There is no leader; every node proposes the requests of its own clients.
// The value of a slot is a batch of requests.
//
// It is written to be read. The whole algorithm is in paxos.go:
//
//	proposer     message          acceptor
//	propose      ── Prepare ──▶   onPrepare   phase 1: promise, and report what was accepted
//	onPromise    ◀─ Promise ───   onPrepare
//	onPromise    ── Accept ───▶   onAccept    phase 2: accept the value
//	onAccepted   ◀─ Accepted ──   onAccept
//
// The disk, the clients and the nodes that have missed a value are in node.go. Each script in testdata shows a
// run, message by message. The log grows for ever and the members are fixed, so the commands do not offer this
// protocol. They run package paxos, which has a leader, snapshots and changes of members.
//
// # A step that the paper leaves out
//
// An acceptor that accepts a ballot also promises it. Otherwise three nodes can lose a chosen value, without a
// crash (Brooker, "The Bug in Paxos Made Simple", 2021).
// Everything is in slot 1, and n3 misses the first two Prepares:
//
//  1. n1 prepares ballot 1 for A. n1 and n2 promise; the Promise of n2 is delayed.
//  2. n2 prepares ballot 2 for B. n1 and n2 promise.
//  3. n2 and n3 accept (2, B); the Accept to n1 is lost. n3 does not raise its promise (the bug).
//     B is chosen and n2 answers its client. From now on n2 is cut off, and its Chosen is lost.
//  4. n1 gets the delayed Promise and sends Accept(1, A). n1 refuses it, but n3 overwrites (2, B).
//  5. n1 prepares ballot 3 with n3, finds only (1, A), and A is chosen too.
package simplepaxos
