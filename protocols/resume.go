package protocols

// A replicated log keeps every acknowledged write as long as only a minority of the members'
// disks is lost. If more are lost, no quorum is left, and nobody can tell what the lost disks
// had. Zab, Paxos and Raft then follow one rule, each in its own resume.go:
//
//   - All nodes together are a quorum, whatever their disks. "All" includes the nodes that do
//     not vote: they may be the members of a configuration that the survivors never heard of.
//     While one node is away, or cannot tell what its damaged records were, the others wait.
//   - That quorum goes through the protocol's usual phases. So every node promises a new term
//     before it reports its history, accepts nothing from earlier terms afterwards, and the best
//     history that any disk holds prevails. At least one voting disk must have survived.
//   - It lasts until the new disks have their votes, and only while no disk changes again.
//   - The new term is ResumeLeap above all known ones. The lost disks may have used terms that
//     the survivors never saw, and messages, zxids and fencing tokens from those may still exist.
//
// The unanimous quorum intersects every other, so the rule costs nothing while only a minority
// is lost, provided that it really has all nodes. Beyond that it is a best effort: writes that
// only the lost disks had are gone, which is why the leader notes Resumed.
// Lost disks that come back later are older copies.
//
// In the lab every node knows all nodes, and a lost disk stays lost. A real node knows only the
// peers that an operator named, and cannot tell a lost disk from one that is not mounted. So
// real clusters resume only on purpose: their default is resume=off.
//
// Kafka's unclean recovery with the strategy "balanced" (KIP-966) makes the same choice: it
// waits for all replicas that may have the data, and takes the longest log.

// ResumeLeap is how many terms are skipped when a cluster resumes.
const ResumeLeap = 1000

// ResumeParameter chooses between resuming and waiting for the lost disks.
func ResumeParameter() Parameter {
	return Parameter{
		Name: "resume", Default: "on", Choices: []string{"on", "off"},
		Help: "if most voting disks are lost: on goes on from the best surviving history once all nodes are up, which may lose acknowledged writes; off, the default of real clusters, waits for the disks",
	}
}

// Resumed is the kind of a Note: most voting disks are lost, and the node leads Term with the
// best history that any node has. That ends at Slot; later acknowledged writes may be lost.
const Resumed NoteKind = "resumed"
