// Package quorumstore is a leaderless key-value store modelled on Amazon's Dynamo
// (DeCandia et al., SOSP 2007): each key has N owners among the nodes, a write is done
// when W of them have it on disk, a read when R have answered. Any node can coordinate
// for any client, so a node that is cut off with few owners, or none, may still serve.
// The parameters determine what that costs.
//
// # The path of a request
//
// Consistent hashing gives each key a preference list: its N owners, followed by the fallback
// nodes. The node that receives a request coordinates it in up to two phases:
//
//	fetch   reads the key's versions from the owners, until R have replied;
//	store   for a write, creates a new version and sends it to the owners, until W
//	        have it on disk.
//
// These functions take the steps:
//
//	coordinator.go             message            replica.go
//	startOperation, fetchAll   ── Fetch ──────▶   Fetch.handle
//	onFetchReply               ◀─ FetchReply ──   Fetch.handle
//	startWrite, storeAll       ── Store ──────▶   onStore
//	onStoreReply               ◀─ StoreReply ──   acknowledge
//
// The preference list is in ring.go, and a read ends in continueRead.
//
// With conflicts=lww a write needs no fetch. The coordinator retransmits to silent owners every
// tick. After handoff_after ticks it asks a fallback node to store a hint, which that node delivers
// when the owner is back. After timeout ticks the request fails. If the coordinator has only
// fetched, it refuses the request (no-quorum). Otherwise it does not reply, because the write may
// still take effect.
//
// Under load a coordinator limits the bytes of its operations, and retransmits only what has had time to
// cross its link. Further requests wait, and are refused (busy) if the overload lasts.
//
// Three things make replicas converge: hints (sendHints, onHandoffTimer); read repair (readRepair),
// in which a reader sends what it found to owners that lack it; and anti-entropy (anti_entropy.go),
// in which owners compare Merkle trees, pair by pair, and exchange what differs.
//
// # Which version wins (conflicts)
//
//   - logical: a version's timestamp is one above all that R owners have reported, then
//     by node, client and request; the highest one wins. With R+W > N, writeback=on and
//     sloppy=off this is the atomic register of Attiya, Bar-Noy and Dolev (JACM 1995),
//     for several writers (Lynch and Shvartsman 1997): every key is linearizable. Without
//     the write-back it is not: two successive readers may see a new value and then the
//     old one.
//   - lww: a version's timestamp is the coordinator's wall-clock time. A node whose clock
//     is slow acknowledges writes that lose against older ones.
//   - siblings: a version carries the version vector of what its writer had seen (Parker
//     et al. 1983), and replaces only that. Concurrent versions stay side by side. A read
//     returns all of them, joined by kv.SiblingSeparator and noted (siblings-read): it does
//     not pretend that there is one value. The next write, having seen them, replaces
//     them. The vector counts by client, not by node: a client writes one thing after
//     another, so a node needs no memory of its own to number them, and a retry is
//     recognized as the same write; the price is one entry for each client of the key.
//
// # Sloppy or strict
//
// A hint is on a fallback node's disk and will reach its owner. Whether it counts towards W is
// a choice between formal availability and the meaning of a quorum. sloppy=on counts
// fallback nodes towards R and W, as Dynamo does: both sides of a partition accept writes, and
// a read quorum need not overlap a write quorum (R+W > N does not help). sloppy=off also
// keeps hints, because they restore owners sooner than anti-entropy does, but counts only
// owners.
//
// # Regions
//
// With n="east:3,west:3" a key's owners are the first three nodes of each region on the ring, as with
// Cassandra's NetworkTopologyStrategy. The parameter regions says where each node is; a scenario that has
// regions supplies it. r and w may then also be (regions.go):
//
//	local_quorum  a majority of the owners in the coordinator's region;
//	each_quorum   a majority of the owners in every region.
//
// Where this page says R+W > N, every read quorum must overlap every write quorum. each_quorum overlaps both
// levels. local_quorum does not overlap itself in another region: each region then serves alone, and may miss the
// other's writes. Where it says N-W+1 owners, they must include one of every write quorum.
//
// Unlike in Cassandra, a local read is sent to the other regions too. It does not wait for them, but repairs them.
//
// # What holds
//
//   - A replica reports only what is on its disk, both in acknowledgements (invariant
//     force-order) and to readers.
//   - Merging is the join of a semilattice, so late, repeated and reordered messages do
//     no harm; once all is quiet, healed and handed over, owners are equal.
//   - Log and memory are bounded: a snapshot replaces snapshot_every records, or more if the data is large. A deleted
//     key leaves a tombstone, which is dropped by the first snapshot taken at least
//     tombstone_age ticks after the delete (by the clocks of coordinator and owner). A
//     replica, hint or message that was away for longer may bring the deleted value back,
//     as in Cassandra with gc_grace_seconds.
//   - A node whose disk was replaced (even by an older copy), or has lost records, its
//     snapshot or its metadata, answers no fetch, and with conflicts=siblings coordinates no write, until it has caught up
//     with N-W+1 other owners of each key: that many must include one that has any write
//     kept by W owners. Before that, all nodes must have heard of the loss, so that no
//     coordinator counts on what the node has forgotten. If fewer are left (too many disks
//     are lost, or W = 1), it waits for all other owners, and reports that something may
//     be gone. Hints that are lost with a disk are lost. So with strict quorums an
//     acknowledged write survives the loss of W-1 of its owners' disks between two repairs
//     (Gifford, "Weighted voting for replicated data", 1979; Michael et al., "Recovering
//     shared objects without stable storage", DISC 2017).
//
// # Premises, and what guards each
//
//   - All nodes have the same ring, regions, N, R and W, and every coordinator is on the ring: the parameters are
//     fixed, and package bootstrap refuses other nodes ("refused-start").
//   - An answer rests on R or W replies to that very operation: the step rules "read-quorum" and "commit-quorum".
//   - An acknowledged version is on disk: "force-order".
//   - A restarted node has all its versions or knows that it is damaged, and reuses no operation's
//     number: the step rule "recovery".
//   - Merging is a join: TestMergeIsAJoin.
//   - A read writes back what it returns, and a damaged replica answers no read. No step rule checks
//     these; "linearizable" finds the mutant of each.
//   - A new timestamp is above those of all completed writes, also of deletes whose tombstones are gone
//     (Node.DroppedTime): "linearizable", and a script test for the tombstones.
//   - No replica or message is away for longer than tombstone_age. Nothing guards that.
//
// # What it cannot do
//
// Compare-and-set, addition and transactions depend on the value that they replace, and
// are refused (unsupported): without consensus two of them may both succeed. The members
// of the ring are fixed at the start. Except with siblings, a write that a client retries
// at another node is a second write of the same value: give clients whose history should
// be linearizable no second node.
//
// Anti-entropy never splits one of the 512 leaves of its tree. On a real server it cannot ship a leaf that exceeds
// a frame of 16 MiB, which limits a node to a few gigabytes, and to less if values have several megabytes.
//
// It is made for datagram links. The clock that lww trusts is the reading that comes with
// each event. A real server sets it to the wall-clock time when the node starts.
package quorumstore
