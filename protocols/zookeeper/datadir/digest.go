package datadir

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper"
)

// Two digests follow the replay. Each is a sum over the znodes, so that a change costs no more than its size.
// Ours compares the copies of different servers. ZooKeeper's, which since 3.6 the leader writes after every
// transaction, compares this copy with the leader's tree; but it is weak, omits ACLs and sessions, and has
// been known to differ between sound servers.

// digests holds the two digests of the data, or the terms that one znode adds to them.
type digests struct{ own, zooKeeper uint64 }

// hashBytes returns a hash of b.
func hashBytes(b []byte) uint64 {
	sum := sha256.Sum256(b)
	return binary.BigEndian.Uint64(sum[:])
}

// appendNumbers appends each of the numbers to b in eight bytes.
func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	return b
}

// appendText appends text to b, after its length.
func appendText(b []byte, text string) []byte {
	return append(appendNumbers(b, int64(len(text))), text...)
}

// hashSession returns the term that an open session adds to our digest.
func hashSession(id int64) uint64 { return hashBytes(appendNumbers(nil, id)) }

// onDataChanged updates the digests after the data of the znode z at path has been set.
func (d *Data) onDataChanged(path string, z *znode) {
	data := z.Data
	if strings.HasPrefix(path, "/zookeeper/quota/") && strings.HasSuffix(path, "/zookeeper_stats") {
		data = "" // Each server counts the usage by itself, and the import counts it again.
	}
	z.dataHash = hashBytes(appendText(appendText(nil, path), data))
	z.dataChecksum = crc32.ChecksumIEEE([]byte(path + z.Data))
	d.onStatChanged(path, z)
}

// onStatChanged updates the digests after anything but the data of the znode z at path has been set.
func (d *Data) onStatChanged(path string, z *znode) {
	d.subtract(path, z)
	// Each server writes the configuration by itself, and Pzxid is known to differ after fuzzy snapshots.
	if path != configPath {
		z.terms.own = hashBytes(appendNumbers(nil, int64(z.dataHash), int64(z.acl.hash), z.Czxid, z.Mzxid, z.Ctime, z.Mtime,
			int64(z.Version), int64(z.Creates), int64(z.Aversion), z.owner()))
	}
	if !strings.HasPrefix(path, "/zookeeper/") {
		stat := appendNumbers(nil, z.Czxid, z.Mzxid, z.Pzxid, z.Ctime, z.Mtime)
		for _, version := range []int32{z.Version, z.Creates, z.Aversion} {
			stat = binary.BigEndian.AppendUint32(stat, uint32(version))
		}
		z.terms.zooKeeper = uint64(crc32.Update(z.dataChecksum, crc32.IEEETable, appendNumbers(stat, z.owner())))
	}
	d.digests.own += z.terms.own
	d.digests.zooKeeper += z.terms.zooKeeper
}

// subtract removes the terms of the znode z at path from the digests. Every change to a znode begins with that.
func (d *Data) subtract(path string, z *znode) {
	if d.changed != nil {
		d.changed[path] = true
	}
	d.digests.own -= z.terms.own
	d.digests.zooKeeper -= z.terms.zooKeeper
	z.terms = digests{}
}

// digestVersion is the version number that begins ZooKeeper's digest in a transaction or a snapshot.
const digestVersion = 2

// trailingDigest returns ZooKeeper's digest if that is all that remains of a transaction.
func trailingDigest(rest []byte) (digest uint64, isDigest bool) {
	if len(rest) != 12 || binary.BigEndian.Uint32(rest) != digestVersion {
		return 0, false
	}
	return binary.BigEndian.Uint64(rest[4:]), true
}

// leaderComparison is what ZooKeeper's digests have shown so far.
type leaderComparison struct {
	// isEqual is true if the latest digest was that of the replayed data.
	isEqual bool
	// equalAt is the zxid of the transaction with that digest, or 0 if it differed or was not in a log.
	equalAt int64
	// mismatch is the first of the latest digests that were not, or nil.
	mismatch *CorruptionError
	// gap is the error to report if the data was equal until an epoch began, and never again. It may be nil.
	gap *CorruptionError
}

// compareWithLeader compares the data with ZooKeeper's digest, which is at the given place.
func (d *Data) compareWithLeader(digest uint64, file string, offset int64) {
	if digest == d.digests.zooKeeper {
		d.leader = leaderComparison{isEqual: true, equalAt: d.Zxid}
		return
	}
	d.leader.isEqual, d.leader.equalAt = false, 0
	if d.leader.mismatch == nil {
		d.leader.mismatch = &CorruptionError{File: file, Offset: offset, Reason: "from here on, the data differs from the digests that ZooKeeper's leader wrote"}
	}
}

// recordState notes the digest of the data under the given zxid, unless the snapshot may hold later changes.
func (d *Data) recordState(zxid int64) {
	if zxid >= d.exactFrom {
		d.states = append(d.states, zookeeper.CopyState{Zxid: zxid, Digest: d.digests.own})
	}
}

const (
	// recentStates is the number of latest states that an offer lists without exception. A copy that ends
	// among them is compared at its very end. Most servers lag by no more than the leader has in flight, which
	// ZooKeeper limits to 1,000 requests by default.
	recentStates = 4096
	// stateSpacing makes an offer list an earlier zxid that is a multiple of 2^k if it is among the last
	// stateSpacing*2^k of its epoch. That shows most holes and differences in a copy that lags further.
	stateSpacing = 16
	// maxOfferedStates bounds the size of an offer. An epoch of a million transactions takes about 150.
	maxOfferedStates = recentStates + 2048
)

// Offer returns the description by which the servers of a new ensemble compare this copy with the others.
func (d *Data) Offer() zookeeper.TakeoverOffer {
	var states []zookeeper.CopyState
	epochEnd := d.Zxid
	for i, state := range slices.Backward(d.states) {
		if state.Zxid>>32 != epochEnd>>32 {
			epochEnd = state.Zxid
		}
		isListed := i == 0 || len(states) < recentStates || (epochEnd-state.Zxid)/stateSpacing < state.Zxid&-state.Zxid
		if isListed && len(states) < maxOfferedStates {
			states = append(states, state)
		}
	}
	slices.Reverse(states)
	if d.rank() > d.Zxid {
		states = append(states, zookeeper.CopyState{Zxid: d.rank(), Digest: d.digests.own})
	}
	return zookeeper.TakeoverOffer{HasData: true, Zxid: d.rank(), States: states}
}

// rank returns the zxid by which copies are ordered. As in ZooKeeper's elections, a copy that has followed a later leader is
// ahead even if that leader has written nothing. Clients may have seen that it has discarded the last transactions of another.
func (d *Data) rank() int64 { return max(d.Zxid, d.epochStart) }
