// Package refine checks that this module's Zab refines the published specification: every step of a
// node must be a step of Zab.tla, or change nothing that Zab.tla describes. Zab.tla is the
// high-level specification of the ZooKeeper project (zookeeper-specifications/protocol-spec), based
// on Junqueira, Reed, Serafini, "Zab: High-performance broadcast for primary-backup systems" (DSN
// 2011). The model zab-spec in package checker/explore/reference transcribes it, and a test there
// replays runs of the implementation in that model, action by action. Most runs need none of the
// relaxations listed below.
//
// # The refinement mapping
//
// Every action of the specification, except those of the leader oracle, belongs to one server: it
// reads and writes that server's variables, takes the first message from a channel, and appends
// messages to other channels. The mapping is therefore done for each server separately. A [Server]
// holds the variables. It derives them from a node's events and effects, never from its memory, so a
// bug in the node cannot mislead it. The effects of each step must correspond to a sequence of
// enabled actions; anything else is a deviation. In the simulator, so is a difference between the
// node's memory and those variables (memory.go). Channels need no mapping, because links are FIFO. A
// message of the specification is in flight from the sender's action until the receiver's action.
//
// # Variables
//
//	state            Server.State, from Role notes
//	connectInfo      FollowerState.Leader, from the FOLLOWERINFO that was sent
//	zabState         FollowerState.Stage, or LeaderState.EpochAccepted and Established
//	leaderOracle     the result of the real election
//	acceptedEpoch,   the node's disk. A message may report only durable values, and every
//	currentEpoch,    single write must be part of an enabled action
//	history
//	lastCommitted    Server.LastCommitted, from Delivered and Restored notes
//	learners         the Peers whose Attempt is not 0
//	cepochRecv       Peer.InCepochRecv, with the highest f.p in LeaderState.MaxReportedEpoch
//	ackeRecv         Peer.InAckeRecv
//	ackldRecv        Peer.InAckldRecv
//	ackSid           Peer.LastAcked; for the leader itself, the end of its durable log
//	sendCounter      Peer.LastSent
//
// # Messages
//
//	FOLLOWERINFO        CEPOCH
//	LEADERINFO          NEWEPOCH
//	ACKEPOCH            ACKEPOCH; the last zxid identifies the whole history
//	DIFF, TRUNC, SNAP   together with the following proposals and NEWLEADER, one NEWLEADER that
//	                    carries the leader's whole history
//	ACK of NEWLEADER    ACKLD
//	UPTODATE            COMMITLD
//	PROPOSAL            PROPOSE
//	ACK, COMMIT         one ACK or COMMIT for every transaction up to the given zxid
//	INFORM              PROPOSE followed by COMMIT
//
// IsQuorum uses the configurations in the history (quorum.go). It requires a majority of the
// committed configuration, and also of a proposed one. Without a Reconfigure, that is the
// specification's definition. A snapshot stands for the history that it replaces, so compacting the
// log changes nothing. An observer is a follower that no quorum counts. The leadership transfer when
// an epoch's counter runs out is a Timeout, after which the oracle names the successor.
//
// # Relaxations
//
// Zab.tla writes to disk and sends in one step, and closes a connection at both ends at once. No
// real system can do that, so these atomic actions are split:
//
//   - An action that waits for the disk happens when its reply is sent. Until then, the message
//     that triggered it counts as in flight.
//   - A leader may send its history and its proposals before they are durable on its own disk. It
//     counts itself in ackeRecv, ackldRecv and ackSid only once they are. If it restarts earlier,
//     it finds less than it sent, like a server of the specification that has received only that
//     much and acknowledged nothing.
//   - A follower adopts the history of NEWLEADER one write at a time. If it restarts in between, it
//     finds part of that history and its old currentEpoch, and it has acknowledged none of it. The
//     writes must lead to the leader's history, and currentEpoch must be written last.
//   - The two ends of a connection take Timeout separately. The later end continues to process
//     messages in flight until it notices, and the messages that it sends are not received.
//   - A late learner's acknowledgement of NEWLEADER may commit transactions at once. In the
//     specification it counts too, but nothing is committed before the next ACK.
//   - A follower may process a COMMIT while the write of an earlier PROPOSE is in progress.
//   - A leader chooses its epoch when it writes it, which may be after more followers than a quorum
//     have connected.
//   - The oracle may name different leaders to two servers at the same time.
//
// # Extensions
//
// Zab.tla has no damaged or replaced disks, and no election. These rules cover them:
//
//   - A server with unreadable records has the history before the first of them (recovery.go). It
//     may truncate the rest only when peers have supplied the missing records or a committed state that
//     includes them, or a leader's history replaces them. Until then it must not lead, and must
//     report how long its log was.
//   - A server names its disk when it joins a leader, and counts only with the disk that the
//     configuration names. A new disk gets a vote only after it has acknowledged NEWLEADER.
//   - A server or disk that votes only in a proposed configuration, and whose history ends before
//     that configuration, counts in ackeRecv whatever its currentEpoch.
//   - After disks were rolled back, two histories may use the same zxids. A follower must refuse a
//     DIFF or TRUNC whose nonce it does not have, and may then accept any snapshot.
//   - A voter supports no candidate whose history is less recent than its own (election.go).
//
// # What is not checked
//
//   - Clients, sessions and reads are not in the specification. Wrong replies violate
//     linearizability instead.
//   - Only the zxid and the configuration of a snapshot are checked. The invariant "snapshot"
//     checks its contents.
//   - Nothing is checked after a disk has been rolled back without its node's knowledge.
//   - Liveness is ignored, except that a node must complete each action in one step, and must not
//     reject its leader's messages (progress.go).
//
// # Use in the model checker
//
// A Server is exported plain data, so it can be part of a model's state. For a correct node, nearly
// all of a Server is determined by the node's own state, so it adds few states.
// The caller must pass the Server every event of its node from Recovered on, and create a
// new Server for each restart. The package uses no clock, randomness, I/O, goroutine or map order.
package refine
