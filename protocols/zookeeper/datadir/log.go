package datadir

import (
	"bytes"
	"encoding/binary"
	"hash/adler32"

	"quorumlab/protocols/zookeeper/tree"
)

// readLog replays the transactions in a log file that are newer than d.Zxid. Logs must be read in
// zxid order.
func (d *Data) readLog(name string, content []byte) error {
	if len(content) == 0 {
		return nil // The server was killed right after creating the file.
	}
	in := &input{file: name, rest: content}
	in.header("ZKLG")
	for in.err == nil {
		at := in.offset
		sum, packed := in.long(), in.bytes()
		if len(packed) == 0 || in.number(1) != 'B' {
			return d.checkLogEnd(name, at, content[at:])
		}
		if int64(adler32.Checksum(packed)) != sum {
			return &CorruptionError{File: name, Offset: at, Reason: "a transaction has a wrong checksum"}
		}
		in.err = d.execute(&input{file: name, rest: packed, offset: at + 12})
	}
	return in.err
}

// checkLogEnd decides whether a transaction log has simply ended or is corrupt, once no valid
// transaction can be read. name is the log's file name, and rest is its content from the byte
// offset at which reading stopped. If rest still contains a valid transaction, the result is a
// CorruptionError. Otherwise any nonzero bytes in rest are recorded as a write that a crash left
// incomplete.
func (d *Data) checkLogEnd(name string, offset int64, rest []byte) error {
	for i, b := range rest {
		if b == 'B' && startsWithTransaction(rest[i+1:]) {
			return &CorruptionError{File: name, Offset: offset, Reason: "an invalid transaction is followed by valid ones"}
		}
	}
	if bytes.Count(rest, []byte{0}) < len(rest) {
		d.TornWrites = append(d.TornWrites, &CorruptionError{File: name, Offset: offset, Reason: "the last transaction is incomplete"})
	}
	return nil
}

// startsWithTransaction reports whether b begins with a complete transaction that has a correct
// checksum.
func startsWithTransaction(b []byte) bool {
	in := input{rest: b}
	sum, packed := in.long(), in.bytes()
	return len(packed) > 0 && sum>>32 == 0 && int64(adler32.Checksum(packed)) == sum
}

// opError is the type of the transaction that ZooKeeper logs for a failed request.
const opError tree.Op = -1

// transaction is one transaction from a ZooKeeper log file, or one operation of a Multi. Its header
// has been decoded into the fields, and its body remains to be read from the embedded input.
type transaction struct {
	*input
	op         tree.Op
	session    int64
	zxid, time int64
}

// execute reads one transaction and applies it, unless its zxid is not above d.Zxid. It returns an
// error if the transaction is corrupt or earlier ones are missing.
func (d *Data) execute(in *input) error {
	offset := in.offset
	t := transaction{input: in, session: in.long()}
	t.int() // Skip the client's xid.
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
		d.apply(t)
		return t.err
	}
	for _, part := range t.parts() {
		if d.apply(part); part.err != nil {
			return part.err
		}
	}
	return t.err
}

// parts decodes the individual operations of a ZooKeeper Multi, an atomic batch. It returns nil if
// one of them failed, because the whole Multi then had no effect.
func (t transaction) parts() (parts []transaction) {
	for range t.items {
		part := t
		part.op = tree.Op(t.int())
		part.input = &input{file: t.file, offset: t.offset + 4}
		if part.rest = t.bytes(); t.err != nil || part.op == opError {
			return nil
		}
		parts = append(parts, part)
	}
	return parts
}

// apply replays on d one transaction from ZooKeeper's transaction log. It does not handle a Multi
// (a batch of operations). ZooKeeper writes snapshots while transactions continue, so the snapshot
// from which d was loaded may already lack a znode that a later transaction deleted. A change to
// such a znode is skipped.
func (d *Data) apply(t transaction) {
	switch t.op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		d.create(t)
	case tree.Delete, tree.DeleteContainer:
		d.delete(t.text(), t.zxid)
	case tree.SetData, tree.Reconfigure:
		path, data, version := t.text(), t.bytes(), t.int()
		if z := d.lookup(path); z != nil {
			z.Data, z.NoData, z.Version, z.Mzxid, z.Mtime = string(data), data == nil, version, t.zxid, t.time
		}
	case tree.SetACL:
		path, acl, version := t.text(), t.acl(), t.int()
		if z := d.lookup(path); z != nil {
			z.ACL, z.aclUnknown, z.Aversion = acl, false, version
		}
	case tree.CreateSession:
		d.Sessions[t.session] = t.int()
	case tree.CloseSession:
		d.closeSession(t)
	case opError, tree.Check:
	default:
		t.fail(t.offset-4, "a transaction of type %d is not known", t.op)
	}
}

// create applies a logged transaction that creates a znode. ZooKeeper writes snapshots while
// transactions continue, so the snapshot may already have the znode. In that case, create only sets
// the znode's ACL.
func (d *Data) create(t transaction) {
	path, data, acl := t.text(), t.bytes(), t.acl()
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
	if creates > parent.Creates { // Otherwise the snapshot already counts this child.
		parent.Creates, parent.Pzxid = creates, t.zxid
	}
}

// delete removes the znode at path, if it exists. It also advances the parent's Pzxid, the zxid of
// the last change to the parent's list of children, to zxid.
func (d *Data) delete(path string, zxid int64) {
	if parent := d.parent(path); parent != nil {
		parent.Pzxid = max(parent.Pzxid, zxid)
	}
	delete(d.nodes, path)
}

// digestVersion is the version number that begins the 12-byte digest of all znodes, which ZooKeeper
// may write after a transaction in its log.
const digestVersion = 2

// closeSession applies a transaction that ends a session, and deletes the session's ephemeral
// znodes. Since ZooKeeper 3.6 the transaction lists them.
func (d *Data) closeSession(t transaction) {
	if digest := len(t.rest) == 12 && binary.BigEndian.Uint32(t.rest) == digestVersion; len(t.rest) > 0 && !digest {
		for range t.items {
			d.delete(t.text(), t.zxid)
		}
	}
	for _, path := range d.ephemerals[t.session] {
		if z := d.nodes[path]; z != nil && z.session == t.session {
			d.delete(path, t.zxid)
		}
	}
	delete(d.ephemerals, t.session)
	delete(d.Sessions, t.session)
}
