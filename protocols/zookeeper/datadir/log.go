package datadir

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/adler32"

	"quorumlab/protocols/zookeeper/tree"
)

// logHeaderBytes is the size of the header of a log file.
const logHeaderBytes = 16

// logEnd is the last transaction that has been read from the logs.
type logEnd struct {
	// file is the name of its log, or "" if there is none, and offset is where it begins.
	file   string
	offset int64
	// frame holds its bytes, with the checksum.
	frame []byte
}

// readLog replays the transactions in a log file that are newer than d.Zxid, up to the zxid last. content is the
// file from offset on, which is 0 or the beginning of a transaction. Logs must be read in zxid order.
func (d *Data) readLog(name string, offset int64, content []byte, last int64) error {
	isGrowing := name == d.growingLog // Whatever is wrong in it may be a write in progress.
	in := &input{file: name, rest: content, offset: offset}
	if offset == 0 && len(content) < logHeaderBytes { // The server was killed, or its disk was full, right after it created the file.
		if !isGrowing {
			d.TornWrites = append(d.TornWrites, &CorruptionError{File: name, Reason: "the header is incomplete"})
		}
		return nil
	} else if offset == 0 {
		in.header("ZKLG")
	}
	defer func() { d.end.frame = bytes.Clone(d.end.frame) }() // It would keep the whole file in memory.
	for in.err == nil {
		at, rest := in.offset, in.rest
		sum, packed := in.long(), in.bytes()
		isWhole := len(packed) > 0 && in.number(1) == 'B'
		switch {
		case isWhole && int64(adler32.Checksum(packed)) == sum:
		case isGrowing:
			return nil
		case !isWhole:
			return d.checkLogEnd(name, at, rest)
		default:
			return &CorruptionError{File: name, Offset: at, Reason: "a transaction has a wrong checksum"}
		}
		d.end = logEnd{file: name, offset: at, frame: rest[:in.offset-at]}
		in.err = d.execute(&input{file: name, rest: packed, offset: at + 12}, last)
	}
	return in.err
}

// checkLogEnd decides whether a transaction log has simply ended or is corrupt, once no valid
// transaction can be read. name is the log's file name, and rest is its content from the byte
// offset at which reading stopped. If rest still contains a valid transaction, the result is a
// CorruptionError. Otherwise any nonzero bytes in rest are recorded as a write that a crash left
// incomplete.
func (d *Data) checkLogEnd(name string, offset int64, rest []byte) error {
	budget := maxSearchRatio * len(rest)
	written := bytes.TrimRight(rest, "\x00")
	for i := range written {
		sum, packed := frameAt(written[i:])
		budget -= len(packed)
		if budget < 0 || len(packed) > 0 && int64(adler32.Checksum(packed)) == sum {
			return &CorruptionError{File: name, Offset: offset, Reason: "an invalid transaction is followed by valid ones"}
		}
	}
	if len(written) > 0 {
		d.TornWrites = append(d.TornWrites, &CorruptionError{File: name, Offset: offset, Reason: "the last transaction is incomplete"})
	}
	return nil
}

// maxSearchRatio is how often the search for valid transactions may read the rest of a log. A rest that takes
// more is full of what looks like transactions, and counts as having some.
const maxSearchRatio = 16

// frameAt returns the stored checksum and the bytes of the transaction with which b seems to begin, or nil.
func frameAt(b []byte) (sum int64, packed []byte) {
	if len(b) < 12 || binary.BigEndian.Uint32(b) != 0 { // A checksum has only 32 bits.
		return 0, nil
	}
	length := int64(binary.BigEndian.Uint32(b[8:]))
	if length >= int64(len(b)-12) || b[12+length] != 'B' {
		return 0, nil
	}
	return int64(binary.BigEndian.Uint64(b)), b[12 : 12+length]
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

// execute reads one transaction, and applies it if its zxid is above d.Zxid and at most last. It returns an
// error if the transaction is corrupt or earlier ones are missing.
func (d *Data) execute(in *input, last int64) error {
	offset := in.offset
	t := transaction{input: in, session: in.long()}
	t.int() // Skip the client's xid.
	t.zxid = t.long()
	t.time = t.long()
	t.op = tree.Op(t.int())
	if t.err != nil || t.zxid <= d.Zxid || t.zxid > last {
		return t.err
	}
	if !d.isNext(t.zxid) {
		return d.gapBefore(t.zxid, t.file, offset)
	}
	if start := t.zxid - 1; start > d.Zxid { // An epoch begins, and nothing says where the previous one ended.
		d.recordState(start)
		gap := d.gapBefore(t.zxid, t.file, offset)
		d.jumps = append(d.jumps, jump{from: d.Zxid, to: t.zxid})
		if d.leader.isEqual {
			d.leader.gap = gap
		}
		if t.zxid > d.lastChange { // Otherwise the snapshot is fuzzy in this epoch, and transactions need not fit.
			d.possibleGap = gap
		}
	}
	d.Zxid, d.Time = t.zxid, t.time
	parts := []transaction{t}
	if t.op == tree.Multi {
		parts = t.parts()
	}
	allFit := true
	for _, part := range parts {
		allFit = d.apply(part) && allFit
		if part.err != nil {
			return part.err
		}
	}
	d.recordState(t.zxid)
	digest, isDigest := trailingDigest(t.rest)
	if isDigest {
		d.compareWithLeader(digest, t.file, offset)
	}
	isLikeLeader := isDigest && d.leader.isEqual
	if !allFit && !isLikeLeader && d.possibleGap != nil {
		return d.possibleGap
	}
	return t.err
}

// isNext reports whether a transaction with the given zxid may follow the last one.
func (d *Data) isNext(zxid int64) bool {
	return zxid == d.Zxid+1 || zxid>>32 > d.Zxid>>32 && int32(zxid) == 1
}

// gapBefore returns the error for a transaction at the given place whose predecessors are missing.
func (d *Data) gapBefore(zxid int64, file string, offset int64) *CorruptionError {
	reason := fmt.Sprintf("transaction 0x%x follows 0x%x, and those between them are missing", zxid, d.Zxid)
	return &CorruptionError{File: file, Offset: offset, Reason: reason}
}

// parts decodes the individual operations of a ZooKeeper Multi, an atomic batch. It returns nil if
// one of them failed, because the whole Multi then had no effect.
func (t transaction) parts() (parts []transaction) {
	hasFailed := false
	for range t.items {
		part := t
		part.op = tree.Op(t.int())
		part.input = &input{file: t.file, offset: t.offset + 4}
		part.rest = t.bytes()
		hasFailed = hasFailed || part.op == opError
		parts = append(parts, part)
	}
	if hasFailed || t.err != nil {
		return nil
	}
	return parts
}

// apply replays on d one transaction from ZooKeeper's transaction log. It does not handle a Multi
// (a batch of operations). ZooKeeper writes snapshots while transactions continue, so the snapshot
// from which d was loaded may already lack a znode that a later transaction deleted. A change to
// such a znode is skipped. fits is false if t builds on a change that d lacks, which only a fuzzy
// snapshot or a gap explains.
func (d *Data) apply(t transaction) (fits bool) {
	switch t.op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		return d.create(t)
	case tree.Delete, tree.DeleteContainer:
		d.delete(t.path(), t.zxid)
	case tree.SetData, tree.Reconfigure:
		path := t.path()
		data := t.bytes()
		version := t.int()
		if z := d.nodes[path]; z != nil {
			fits = version-z.Version <= 1
			z.Data = string(data)
			z.NoData = data == nil
			z.Version = version
			z.Mzxid = t.zxid
			z.Mtime = t.time
			d.onDataChanged(path, z)
		}
		return fits || path == configPath
	case tree.SetACL:
		path := t.path()
		acl := t.acl()
		version := t.int()
		if z := d.nodes[path]; z != nil {
			fits = version-z.Aversion <= 1
			z.acl, z.Aversion = acl, version
			d.onStatChanged(path, z)
		}
		return fits || path == configPath
	case tree.CreateSession:
		d.openSession(t.session, t.int())
	case tree.CloseSession:
		d.closeSession(t)
	case opError:
		t.int() // Skip the error code.
	case tree.Check:
	default:
		t.fail(t.offset-4, "a transaction of type %d is not known", t.op)
	}
	return true
}

// create applies a logged transaction that creates a znode. ZooKeeper writes snapshots while
// transactions continue, so the snapshot may already have the znode. In that case, create only sets
// the znode's ACL. The result is that of apply.
func (d *Data) create(t transaction) (fits bool) {
	path := t.path()
	data := t.bytes()
	acl := t.acl()
	z := &znode{
		acl:  acl,
		Data: string(data), NoData: data == nil,
		Czxid: t.zxid, Mzxid: t.zxid, Pzxid: t.zxid, Ctime: t.time, Mtime: t.time, Container: t.op == tree.CreateContainer,
	}
	if (t.op == tree.Create || t.op == tree.CreateStat) && t.bool() {
		z.Session = t.session
	}
	creates := t.int()
	if t.op == tree.CreateTTL {
		z.TTL = t.long()
	}
	parentPath, parent := d.parent(path)
	if t.err != nil || parent == nil {
		return false
	}
	before := d.nodes[path]
	fits = before == nil && creates-parent.Creates <= 1
	if before != nil {
		before.acl = acl
		if z.Session != 0 && before.TTL != 0 && before.TTL == z.Session&ttlMask {
			// The session began during the snapshot, so setOwner has taken it for a TTL.
			before.Session, before.TTL = z.Session, 0
			d.ephemerals[z.Session] = append(d.ephemerals[z.Session], path)
		}
		d.onStatChanged(path, before)
	} else {
		d.add(path, z)
	}
	if creates > parent.Creates { // Otherwise the snapshot already counts this child.
		parent.Creates, parent.Pzxid = creates, t.zxid
		d.onStatChanged(parentPath, parent)
	}
	return fits
}

// delete removes the znode at path, if it exists. It also advances the parent's Pzxid, the zxid of
// the last change to the parent's list of children, to zxid.
func (d *Data) delete(path string, zxid int64) {
	if parentPath, parent := d.parent(path); parent != nil {
		parent.Pzxid = max(parent.Pzxid, zxid)
		d.onStatChanged(parentPath, parent)
	}
	if z := d.nodes[path]; z != nil {
		d.subtract(path, z)
		delete(d.nodes, path)
	}
}

// closeSession applies a transaction that ends a session, and deletes the session's ephemeral
// znodes. Since ZooKeeper 3.6 the transaction lists them.
func (d *Data) closeSession(t transaction) {
	if _, isDigest := trailingDigest(t.rest); len(t.rest) > 0 && !isDigest {
		for range t.items {
			d.delete(t.path(), t.zxid)
		}
	}
	for _, path := range d.ephemerals[t.session] {
		if z := d.nodes[path]; z != nil && z.Session == t.session {
			d.delete(path, t.zxid)
		}
	}
	delete(d.ephemerals, t.session)
	if _, isOpen := d.Sessions[t.session]; isOpen {
		d.digests.own -= hashSession(t.session)
		delete(d.Sessions, t.session)
	}
}
