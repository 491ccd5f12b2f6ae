// Package capacity holds the rule that relates the size of a tree to the memory and the disk of its servers.
package capacity

import (
	"fmt"
	"math"

	"quorumlab/protocols/zookeeper/tree"
)

const (
	// memoryPerByte is the ratio of a server's memory to its tree. The rest is for older versions of the tree that snapshots
	// hold, for the log, for requests and watches, for garbage, and for an offline tool beside the server.
	memoryPerByte = 8
	// A disk holds two snapshots and a log. The log of a large tree is about as large as the tree, beside logReserve. That of a
	// small one may be eight times as large.
	diskPerByte, diskPerByteIfSmall, logReserve = 4, 16, 256 << 20
)

// QuotaMin is the least quota, in bytes.
const QuotaMin = 1 << 20

// Quota returns the size of the largest tree for a server with the given bytes of memory and disk.
func Quota(memory, disk uint64) int64 {
	forDisk := max(QuotaMin, disk/diskPerByteIfSmall, (disk-min(disk, logReserve))/diskPerByte)
	return int64(min(memory/memoryPerByte, forDisk, math.MaxInt64))
}

// Needs is the inverse of Quota: it returns the least bytes of memory and disk for a tree.
func Needs(treeBytes int64) (memory, disk int64) {
	return treeBytes * memoryPerByte, min(treeBytes*diskPerByteIfSmall, treeBytes*diskPerByte+logReserve)
}

// Advice tells an operator how to make room for a tree.
func Advice(treeBytes int64) string {
	memory, disk := Needs(treeBytes)
	return fmt.Sprintf("each server needs at least %s of memory and %s of disk for this tree, and no lower setting of treeQuota; "+
		"see network/server/runbooks/size.md", Format(memory), Format(disk))
}

// Format returns a size in MiB. It rounds up, so that a server with that much has enough.
func Format(bytes int64) string {
	if bytes < 100<<20 {
		return fmt.Sprintf("%g MiB", math.Ceil(float64(bytes)*10/(1<<20))/10)
	}
	return fmt.Sprintf("%.0f MiB", math.Ceil(float64(bytes)/(1<<20)))
}

// Limits says which trees a cluster can take. A field that is 0 limits nothing.
type Limits struct {
	// Quota limits tree.Size.Bytes.
	Quota int64
	// ZnodeBytes is jute.maxbuffer, which limits tree.Size.LargestBytes.
	ZnodeBytes int
}

// Check returns why a tree does not fit and what to do about that, or two empty strings. A backup of a full tree must fit
// into the same servers, so the parents of locks may be in their half of the reserve.
func (l Limits) Check(size tree.Size) (problem, hint string) {
	switch {
	case l.Quota > 0 && size.Bytes-min(size.LockBytes, tree.LockReserve(l.Quota)/2) > l.Quota:
		return fmt.Sprintf("a tree of %s exceeds its quota of %s", Format(size.Bytes), Format(l.Quota)), Advice(size.Bytes)
	case l.ZnodeBytes > 0 && size.LargestBytes > l.ZnodeBytes:
		return fmt.Sprintf("the znode %.200q has %d bytes, and the limit is %d", size.LargestPath, size.LargestBytes, l.ZnodeBytes),
			"raise jute.maxbuffer on all servers to the value with which it was written"
	}
	return "", ""
}
