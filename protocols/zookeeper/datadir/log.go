package datadir

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"hash/adler32"
	"io"
	"maps"
	"math"
	"slices"

	"quorumlab/protocols/zookeeper/tree"
)

// ReadLog executes the transactions of a log that come after those that were executed. The logs have to be
// read in order.
func (d *Data) ReadLog(name string, from io.Reader) error {
	in := &input{file: name, from: bufio.NewReader(from)}
	if _, err := in.from.(*bufio.Reader).Peek(1); err == io.EOF {
		return nil // the server was killed when it had made the file
	}
	in.header("ZKLG")
	for in.err == nil {
		at := in.offset
		sum, transaction := in.long(), in.bytes()
		var end [1]byte
		if len(transaction) > 0 {
			in.fill(end[:])
		}
		if in.err != nil || end[0] != 'B' {
			return d.end(in, at, append(transaction, end[0]))
		}
		if int64(adler32.Checksum(transaction)) != sum {
			return &Damage{File: name, Offset: at, What: "a transaction does not have the sum that is told"}
		}
		if err := d.execute(name, at+12, transaction); err != nil {
			return err
		}
	}
	return in.err
}

// end determines whether a log ends at an offset, past which some bytes were read. It does
// unless a whole transaction follows; in that case the one at the offset is damaged.
func (d *Data) end(in *input, at int64, read []byte) error {
	rest, err := io.ReadAll(in.from)
	if err != nil {
		return &Damage{File: in.file, Offset: in.offset, What: err.Error()}
	}
	rest = append(read, rest...)
	for b := rest; ; {
		next := bytes.IndexByte(b, 'B')
		if next < 0 {
			break
		}
		if b = b[next+1:]; wholeTransaction(b) {
			return &Damage{File: in.file, Offset: at, What: "there is no transaction, but others follow"}
		}
	}
	if bytes.Count(rest, []byte{0}) < len(rest) {
		d.Torn = append(d.Torn, &Damage{File: in.file, Offset: at, What: "a transaction was not written to its end"})
	}
	return nil
}

// wholeTransaction reports whether b begins with one.
func wholeTransaction(b []byte) bool {
	if len(b) < 12 {
		return false
	}
	sum, length := binary.BigEndian.Uint64(b), int64(binary.BigEndian.Uint32(b[8:]))
	return length > 0 && length < int64(len(b)-12) && sum <= math.MaxUint32 && uint64(adler32.Checksum(b[12:12+length])) == sum
}

// The transaction types that package tree does not define.
const (
	failed        tree.Op = -1
	createSession tree.Op = -10
	reconfigure   tree.Op = 16
)

// transaction is one that is being executed, or a part of a Multi.
type transaction struct {
	*input
	left       *bytes.Reader // of the input
	op         tree.Op
	session    int64
	zxid, time int64
}

// of has the transaction read some bytes, which are at an offset of the file.
func (t transaction) of(file string, offset int64, packed []byte) transaction {
	t.left = bytes.NewReader(packed)
	t.input = &input{file: file, from: t.left, offset: offset}
	return t
}

// execute executes a transaction that is at an offset of a file.
func (d *Data) execute(file string, offset int64, packed []byte) error {
	t := transaction{}.of(file, offset, packed)
	t.session = t.long()
	t.int() // which request of the session it was
	t.zxid, t.time, t.op = t.long(), t.long(), tree.Op(t.int())
	if t.err != nil || t.zxid <= d.Zxid {
		return t.err
	}
	if first := t.zxid>>32 > d.Zxid>>32 && int32(t.zxid) == 1; !first && t.zxid != d.Zxid+1 {
		t.fail(offset, "transaction 0x%x follows 0x%x, and those between them are missing", t.zxid, d.Zxid)
		return t.err
	}
	d.Zxid, d.Time = t.zxid, t.time
	if t.op != tree.Multi {
		d.do(t)
		return t.err
	}
	for _, part := range t.parts() {
		if d.do(part); part.err != nil {
			return part.err
		}
	}
	return t.err
}

// parts returns the parts of a Multi, or none if one failed.
func (t transaction) parts() (parts []transaction) {
	for range t.count() {
		op, at := tree.Op(t.int()), t.offset+4
		packed := t.bytes()
		if t.err != nil || op == failed {
			return nil
		}
		part := t.of(t.file, at, packed)
		part.op = op
		parts = append(parts, part)
	}
	return parts
}

// do executes anything but a Multi. Its target may not exist, if a later transaction
// deleted it before the snapshot was written.
func (d *Data) do(t transaction) {
	switch t.op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		d.create(t)
	case tree.Delete, tree.DeleteContainer:
		d.delete(t.text(), t.zxid)
	case tree.SetData, reconfigure:
		path, data, version := t.text(), t.bytes(), t.int()
		if z := d.at(path); z != nil {
			z.Data, z.NoData, z.Version, z.Mzxid, z.Mtime = string(data), data == nil, version, t.zxid, t.time
		}
	case tree.SetACL:
		path, acl, version := t.text(), t.acl(), t.int()
		if z := d.at(path); z != nil {
			z.ACL, z.aclUnknown, z.Aversion = kept(acl), false, version
		}
	case createSession:
		d.Sessions[t.session] = t.int()
	case tree.CloseSession:
		d.close(t)
	case failed, tree.Check:
	default:
		t.fail(t.offset-4, "a transaction of type %d is not known", t.op)
	}
}

func (d *Data) create(t transaction) {
	path, data, acl := t.text(), t.bytes(), kept(t.acl())
	z := &znode{Znode: tree.Znode{
		Data: string(data), NoData: data == nil, ACL: acl,
		Czxid: t.zxid, Mzxid: t.zxid, Pzxid: t.zxid, Ctime: t.time, Mtime: t.time, Container: t.op == tree.CreateContainer,
	}}
	if (t.op == tree.Create || t.op == tree.CreateStat) && t.bool() {
		z.session = t.session
	}
	creates := t.int()
	if t.op == tree.CreateTTL {
		z.TTL = t.long()
	}
	parent := d.parent(path)
	if t.err != nil || parent == nil {
		return
	}
	if before := d.nodes[path]; before != nil {
		before.ACL, before.aclUnknown = acl, false
	} else {
		d.add(path, z)
	}
	if creates > parent.Creates { // else the snapshot counts it, and maybe others after it
		parent.Creates, parent.Pzxid = creates, t.zxid
	}
}

func (d *Data) delete(path string, zxid int64) {
	if parent := d.parent(path); parent != nil {
		parent.Pzxid = max(parent.Pzxid, zxid)
	}
	if z := d.nodes[path]; z != nil {
		delete(d.nodes, path)
		delete(d.ephemerals[z.session], path)
	}
}

// digestVersion begins the digest of the whole tree that may follow a transaction, in 12 bytes.
const digestVersion = 2

// close ends a session. From 3.6 on the transaction names the nodes that go with it.
func (d *Data) close(t transaction) {
	if size := t.left.Len(); size > 0 {
		if count := t.count(); size != 12 || count != digestVersion {
			for range count {
				path := t.text()
				if t.err != nil {
					return
				}
				d.delete(path, t.zxid)
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(d.ephemerals[t.session])) {
		d.delete(path, t.zxid)
	}
	delete(d.ephemerals, t.session)
	delete(d.Sessions, t.session)
}
