// Package refine checks the real Zab against the published specification: every step of a
// node must be a step of Zab.tla, or change nothing that it describes. Zab.tla is the
// high-level specification of the ZooKeeper project
// (zookeeper-specifications/protocol-spec), after Junqueira, Reed, Serafini, "Zab:
// High-performance broadcast for primary-backup systems" (DSN 2011). The model zab-spec
// (package checker/explore/reference) is a transcription of it, and a test of that
// package reproduces runs of the real protocol in it, unmodified, action by action: most
// need none of the liberties listed below.
//
// # What is judged
//
// All actions of the specification except those of its oracle belong to one server: they
// read and write its variables, take the first message of a channel and append to others.
// So the mapping is done per server. A [Server] has the variables; it sees the node's
// input (events) and output (messages, writes, notes), never its memory: a mutant cannot
// deceive it. Whatever it sees must be a list of actions, each enabled; otherwise it
// deviates. Channels need no mapping of their own: links are FIFO, and a message
// of the specification is in flight from when its action is taken until the receiver's
// is, in whatever form.
//
// # The variables
//
//	state            the Role notes; connectInfo: FOLLOWERINFO that was sent
//	zabState         how far the session, or the reign, has got
//	leaderOracle     whom the real election names; not judged, see below
//	acceptedEpoch,   as on the disk: what a message vouches for must be
//	currentEpoch,    there (FollowerProcessNEWEPOCH, …NEWLEADER, …PROPOSE),
//	history          and each single write must be one of the action's
//	lastCommitted    the last Delivered note, or the snapshot in its place
//	learners         who is connected to the reign
//	cepochRecv       Peer.Informed, with the highest f.p in Reign.Seen
//	ackeRecv         Peer.Promised
//	ackldRecv        Peer.Synced
//	ackSid           Peer.Acked, of each server the last; its own is what is on its disk
//	sendCounter      Peer.Sent
//
// Messages: FOLLOWERINFO is CEPOCH, LEADERINFO is NEWEPOCH. ACKEPOCH tells the end
// of a history, for a zxid names all before it. DIFF, TRUNC or SNAP with the
// proposals up to NEWLEADER are NEWLEADER with the whole history: together they must
// give the leader's. The ACK of it is ACKLD, UPTODATE is COMMITLD. PROPOSAL is PROPOSE;
// ACK and COMMIT stand for all up to theirs. INFORM is PROPOSE and COMMIT at once.
//
// IsQuorum uses the configurations in the history (quorum.go): it requires a majority,
// and also one of any configuration that is not known to be committed. Without a
// Reconfigure it is the specification's. A snapshot represents the history that it
// replaces, so dropping the beginning of the log changes nothing. An observer is a
// follower that no quorum counts. The handover at the end of an epoch's counter is a
// Timeout, after which the oracle names the chosen successor.
//
// # Where the specification is given more room
//
// Zab.tla writes to disk and sends in one step, and cuts connections at both ends at
// once. No real system can. These atomic actions are split up:
//
//   - A step that waits for the disk is taken when what it answers leaves: until
//     then its message counts as under way.
//   - A leader may send its history and its proposals before they are on its own disk. It
//     counts itself, in ackeRecv, ackldRecv and ackSid, only once they are. A Restart
//     before that finds less than what was sent: this corresponds to a server of the
//     specification that has received that much and acknowledged nothing.
//   - A follower's log becomes that of NEWLEADER write by write. A Restart on the way
//     finds a part of it, and the former currentEpoch: less than the specification
//     has, and no vote was given for it. What is written must lead to the leader's history,
//     and currentEpoch may not be written before.
//   - In a Timeout each end leaves by itself. The other goes on with what was under
//     way until it learns of it: for it the Timeout is later. Nothing that it sends
//     then is heard.
//   - What a late learner acknowledges with NEWLEADER counts, and may commit. In the
//     specification it counts, but nothing is committed before the next ACK.
//   - A COMMIT is taken while the disk is still at work on a PROPOSE before it.
//   - The oracle may answer two servers differently at the same time.
//
// # What is outside
//
// Clients, sessions and reads, which the specification does not have: wrong answers
// violate linearizability. Elections, because safety does not depend on them. The content
// of a snapshot: only its zxid is judged here, its content by the invariant "snapshot".
// Damage: a server that finds part of its history unreadable is treated as one with less
// history, which must not be counted before it has adopted a leader's; one without
// readable metadata must halt. Liveness: a node that does nothing takes no step that
// could be wrong, except that COMMIT and COMMITLD must be carried out at once.
//
// # Invariants
//
//   - A Server is exported plain data. Of a node that keeps to the specification it
//     knows next to nothing that the node's own state does not tell: a world that
//     has Servers in it has hardly more states (0.9 % in `check zab`).
//   - The caller gives the Server every event of its node from Recovered on, and creates
//     a new Server after each restart.
//
// This package is pure: no clock, no randomness, no input or output, no goroutine,
// no walk over a map. Of this module it may import checker, what that may,
// sim/narrate and protocols/zab, whose messages and records it reads.
package refine
