package datadir

import (
	"bufio"
	"encoding/binary"
	"hash"
	"hash/adler32"
	"io"

	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// WriteSnapshot writes a tree with its sessions as a snapshot file that ZooKeeper 3.5 to 3.9 can start from. The name of
// that file must be "snapshot." and t.Zxid in hexadecimal. Every ephemeral znode must have an open session, as
// tree.Tree.FinishSessions makes sure.
func WriteSnapshot(w io.Writer, t *tree.Tree) error {
	out := newOutput(w)
	out.snapshot(t)
	return out.Flush()
}

// StreamSnapshot is like WriteSnapshot, for the command "snapshot" of ZooKeeper's admin server. A stream has no name, so it
// ends with the zxid. A file does not, because a server with digest.enabled=false would misread what precedes that.
func StreamSnapshot(w io.Writer, t *tree.Tree) error {
	out := newOutput(w)
	out.snapshot(t)
	out.long(0) // This digest belongs to no zxid, so ZooKeeper does not compare it.
	out.int(digestVersion)
	out.long(0)
	out.seal()
	out.long(t.Zxid)
	out.seal()
	return out.Flush()
}

// output encodes the fields of a snapshot. Flush returns the first error.
type output struct {
	*bufio.Writer
	sum hash.Hash32
}

func newOutput(w io.Writer) output {
	const bufferBytes = 256 << 10
	sum := adler32.New()
	return output{bufio.NewWriterSize(io.MultiWriter(w, sum), bufferBytes), sum}
}

func (out output) int(n int32) {
	out.Write(binary.BigEndian.AppendUint32(out.AvailableBuffer(), uint32(n)))
}

func (out output) long(n int64) {
	out.Write(binary.BigEndian.AppendUint64(out.AvailableBuffer(), uint64(n)))
}

func (out output) bytes(b string) {
	out.int(int32(len(b)))
	out.WriteString(b)
}

func (out output) text(text string) { out.bytes(jute.EncodeString(text)) }

// seal writes the checksum of all that precedes it.
func (out output) seal() {
	out.Flush()
	out.long(int64(out.sum.Sum32()))
	out.text("/")
}

func (out output) snapshot(t *tree.Tree) {
	const formatVersion, databaseID = 2, -1
	out.WriteString("ZKSN")
	out.int(formatVersion)
	out.long(databaseID)
	out.int(int32(len(t.Sessions)))
	for _, id := range ordered.Keys(t.Sessions) {
		out.long(id)
		out.int(t.Sessions[id].Timeout)
	}
	numbers := out.acls(t)
	for z := range t.Znodes() {
		out.text(keyOf(z.Path))
		if z.NoData {
			out.int(-1)
		} else {
			out.bytes(z.Data)
		}
		out.long(numbers[aclKey(z.ACL)])
		for _, number := range []int64{z.Czxid, z.Mzxid, z.Ctime, z.Mtime} {
			out.long(number)
		}
		for _, version := range []int32{z.Version, z.Creates, z.Aversion} {
			out.int(version)
		}
		out.long((&znode{Znode: z}).owner())
		out.long(z.Pzxid)
	}
	out.text("/")
	out.seal()
}

// acls writes each ACL of a tree once, and returns their numbers by aclKey.
func (out output) acls(t *tree.Tree) map[string]int64 {
	numbers := map[string]int64{aclKey(nil): openACLNumber}
	var all [][]tree.ACL
	for z := range t.Znodes() {
		if key := aclKey(z.ACL); numbers[key] == 0 {
			all = append(all, z.ACL)
			numbers[key] = int64(len(all))
		}
	}
	out.int(int32(len(all)))
	for i, acl := range all {
		out.long(int64(i + 1))
		out.int(int32(len(acl)))
		for _, entry := range acl {
			out.int(int32(entry.Permissions))
			out.text(entry.Identity.Scheme)
			out.text(entry.Identity.ID)
		}
	}
	return numbers
}
