package datadir

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"strings"

	"github.com/golang/snappy"
)

// ReadStream decodes a snapshot as the command "snapshot" of ZooKeeper's admin server writes it, or an uncompressed file.
// Data.Zxid is the highest zxid in it. If it was written under load, it has only some of the changes before that.
func ReadStream(content []byte) (*Data, error) {
	d, err := readSnapshot("the snapshot", content)
	if err == nil {
		d.Zxid = d.lastChange
	}
	return d, err
}

// readSnapshot decodes a snapshot file. The file's name gives the zxid after which the logs must be
// replayed, and the compression.
func readSnapshot(name string, content []byte) (*Data, error) {
	content, err := decompress(name, content)
	if err != nil {
		return nil, &CorruptionError{File: name, Offset: int64(len(content)), Reason: err.Error()}
	}
	in := &input{file: name, rest: content}
	d := &Data{Zxid: zxidOf(name), snapshot: name, Sessions: map[int64]int32{}, nodes: map[string]*znode{}, ephemerals: map[int64][]string{}}
	in.header("ZKSN")
	for range in.items {
		id := in.long()
		d.openSession(id, in.int())
	}
	acls := map[int64]accessList{openACLNumber: newAccessList(nil)}
	for range in.items {
		id := in.long()
		acls[id] = in.acl()
	}
	d.readNodes(in, acls, maxExpansion(len(content)))
	at := in.offset
	if stored, sum := in.long(), int64(adler32.Checksum(content[:at])); stored != sum {
		in.fail(at, "the computed checksum is %x, but the stored one is %x", sum, stored)
	}
	if end := in.text(); end != "/" {
		in.fail(at, "unexpected %q after the checksum", end)
	}
	if in.err != nil {
		return nil, in.err
	}
	d.exactFrom = max(d.Zxid, d.lastChange)
	d.leader.isEqual = d.Zxid == 0
	d.readDigest(in, content)
	d.recordState(d.Zxid)
	return d, nil
}

// readDigest reads what ZooKeeper 3.6 and later write after the znodes, if it is there and intact: the last
// transaction that had been applied by then, and the digest after it. content is the whole snapshot.
func (d *Data) readDigest(in *input, content []byte) {
	zxid := in.long()
	version := in.int()
	digest := in.long()
	at := in.offset
	if sum := in.long(); in.err != nil || sum != int64(adler32.Checksum(content[:at])) || version != digestVersion || zxid <= 0 {
		return
	}
	d.lastChange = max(d.lastChange, zxid)
	d.exactFrom = max(d.exactFrom, zxid+1) // The next transaction may have been half applied.
	d.leader.isEqual = zxid <= d.Zxid && uint64(digest) == d.digests.zooKeeper
}

// maxExpansion returns the size in bytes to which a snapshot of the given size may grow when it is
// decompressed, and again when each znode gets its own copy of its ACL.
func maxExpansion(bytes int) int64 { return 64<<20 + 100*int64(bytes) }

// maxSnappyRatio is a compression ratio that Snappy cannot reach. A block that claims a higher one
// is corrupt.
const maxSnappyRatio = 32

// decompress returns the content of a snapshot file, decompressed according to its name's suffix.
// After an error it returns as much as it could read.
func decompress(name string, packed []byte) (content []byte, err error) {
	switch {
	case strings.HasSuffix(name, ".gz"):
		return gunzip(packed)
	case !strings.HasSuffix(name, ".snappy"):
		return packed, nil
	}
	// Java's SnappyOutputStream writes a header of 16 bytes, and then blocks with their lengths.
	in := &input{rest: packed}
	if !bytes.HasPrefix(in.take(16), []byte("\x82SNAPPY\x00")) {
		return nil, errors.New("the file has no Snappy header")
	}
	for len(in.rest) > 0 {
		block := in.bytes()
		if length, err := snappy.DecodedLen(block); err != nil || length > maxSnappyRatio*len(block) {
			return content, snappy.ErrCorrupt
		}
		if block, err = snappy.Decode(nil, block); err != nil {
			return content, err
		}
		content = append(content, block...)
	}
	return content, nil
}

// gunzip decompresses a file. It measures the content first, so that too large a one costs no memory.
func gunzip(packed []byte) ([]byte, error) {
	stream, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	limit := maxExpansion(len(packed))
	size, _ := io.Copy(io.Discard, io.LimitReader(stream, limit+1)) // The second pass meets the same error.
	if size > limit {
		return nil, fmt.Errorf("the file expands to more than %d MiB; if that is right, decompress it with gunzip", limit>>20)
	}
	if err := stream.Reset(bytes.NewReader(packed)); err != nil {
		return nil, err
	}
	content := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, err = content.ReadFrom(stream)
	return content.Bytes(), err
}

// readNodes reads the znodes of a snapshot up to the end marker "/". The map acls holds the
// snapshot's ACLs by number. The ACLs of all znodes together may have aclBudget bytes.
func (d *Data) readNodes(in *input, acls map[int64]accessList, aclBudget int64) {
	for {
		at := in.offset
		path := in.text()
		if in.err != nil || path == "/" {
			break
		}
		if _, parent := d.parent(path); path != "" && parent == nil || d.nodes[path] != nil {
			in.fail(at, "%q has no parent, or is there twice", path)
		}
		data := in.bytes()
		z := &znode{Data: string(data), NoData: data == nil, acl: acls[in.long()]}
		aclBudget -= int64(z.acl.bytes)
		if aclBudget < 0 {
			in.fail(at, "the znodes share ACLs that are too large to be stored with each of them")
		}
		z.Czxid = in.long()
		z.Mzxid = in.long()
		z.Ctime = in.long()
		z.Mtime = in.long()
		z.Version = in.int()
		z.Creates = in.int()
		z.Aversion = in.int()
		z.setOwner(in.long(), d.Sessions)
		z.Pzxid = in.long()
		if path != configPath { // Each server gives it the version of its configuration as a zxid.
			d.lastChange = max(d.lastChange, z.Czxid, z.Mzxid, z.Pzxid)
		}
		d.add(path, z)
	}
	if d.nodes[""] == nil {
		in.fail(in.offset, "the snapshot has no root znode")
	}
}
