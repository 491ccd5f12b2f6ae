// Package replica replicates a state machine of your own with Raft, Zab or Paxos, over TCP and on disk. These are the nodes
// that quorumlab simulates and model-checks, and package quorumlab/tui/replicatest runs your state machine in that simulator.
// The tutorial is protocols/tutorial/9-replica.md.
//
//	r, err := replica.Open(NewSeats, replica.Config{
//		Protocol: replica.Raft, ID: 1, Dir: "data",
//		Peers: replica.Peers{1: "a:7000", 2: "b:7000", 3: "c:7000"},
//	})
//	result, err := r.Submit(ctx, Reserve{Seat: "1A", Name: "Ada"})
//	err = r.Read(ctx, func(s *Seats) { holder = s.Holders["1A"] })
//
// # What is promised
//
// A command that Submit has acknowledged is on the disks of a majority, and all replicas apply it once and in the same order.
// The cluster serves as long as a majority of its members is up and connected. A new cluster starts when all its peers are up.
//
// # Errors
//
// Each error of a request wraps one of two. After [ErrNotDone] the request has had no effect and will have none. After
// [ErrUnknown] it may have been executed, or may yet be. Submit repeats its request until its context ends, and that never executes
// it twice. But a second call of Submit is a second command. To repeat one after ErrUnknown, also at another replica, use
// [Replica.SubmitAs].
//
// # Operating a cluster
//
// To replace a lost disk, open the replica with an empty folder. It copies the state from the leader, and votes again afterwards.
// To add a replica, add it to the Peers of the others and reopen them in turn. Then open it, and call [Replica.ChangeMembers].
//
// If a majority is lost, close the others, and give their folders and the latest backup to [Salvage]. Open all replicas with empty folders, and
// [Replica.Restore] the backup that it gives. Salvage also verifies and inspects a folder, and reads one that is damaged.
//
// If the state machine panics, the replica stops, and [Replica.Err] has the stack. So do all others that apply the same
// command. Their logs keep it: correct the code, and open them again.
//
// # Changing the state machine
//
// A replica replays its log at each start, so a new version of Apply must give old commands their old effects. The types may gain fields
// at the end of a struct, and a field may be renamed if it gets the tag `formerly:"OldName"`. A struct in a slice or a map may grow to
// four times its first number of fields, where each element of an array counts as one.
//
// Folders, backups and peers carry a description of the types. After any other change, Open and Restore fail and the peers refuse
// each other, with the field's name. One from before there were descriptions is trusted.
//
// A new field must stay zero until all replicas have it. Submit refuses a command that a connected peer would misread. A replica that
// gets such a command or snapshot all the same stops before it stores it, and catches up after its upgrade.
//
// The replicas compare digests of their snapshots at the same position of the log, at most once in an election timeout, and rarely enough to
// take about 1% of the time. They log a difference, show it in [Status.Differing], and go on serving. The order of slices counts only if Snapshot
// returns the state machine's own struct.
//
// # Large states
//
// A replica keeps its state in memory, and one goroutine runs both the protocol and the state machine. It serves nothing while it
// calls Snapshot. It then measures the result and, if another replica needs it, plans its parts. That takes about as long as
// copying its maps without their contents. Keep large values in strings, which Snapshot need not copy.
// If a pause comes near the protocol's timeout, the replica logs a warning; raise Config.Tick then.
package replica
