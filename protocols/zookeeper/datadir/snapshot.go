package datadir

import (
	"bytes"
	"compress/gzip"
	"errors"
	"hash/adler32"
	"io"
	"strings"

	"github.com/golang/snappy"

	"quorumlab/protocols/zookeeper/tree"
)

// readSnapshot decodes a snapshot file. The file's name gives the zxid after which the logs must be
// replayed, and the compression.
func readSnapshot(name string, content []byte) (*Data, error) {
	content, err := decompress(name, content)
	if err != nil {
		return nil, &CorruptionError{File: name, Offset: int64(len(content)), Reason: err.Error()}
	}
	in := &input{file: name, rest: content}
	d := &Data{Zxid: zxidOf(name), Sessions: map[int64]int32{}, nodes: map[string]*znode{}, ephemerals: map[int64][]string{}}
	in.header("ZKSN")
	for range in.items {
		id := in.long()
		d.Sessions[id] = in.int()
	}
	acls := map[int64][]tree.ACL{-1: nil}
	for range in.items {
		id := in.long()
		acls[id] = in.acl()
	}
	d.readNodes(in, acls)
	at := in.offset
	if stored, sum := in.long(), int64(adler32.Checksum(content[:at])); stored != sum {
		in.fail(at, "the computed checksum is %x, but the stored one is %x", sum, stored)
	}
	if end := in.text(); end != "/" {
		in.fail(at, "unexpected %q after the checksum", end)
	}
	return d, in.err
}

// maxSnappyRatio is a compression ratio that Snappy cannot reach. A block that claims a higher one
// is corrupt.
const maxSnappyRatio = 32

// decompress returns the content of a snapshot file, decompressed according to its name's suffix.
// After an error it returns as much as it could read.
func decompress(name string, packed []byte) (content []byte, err error) {
	switch {
	case strings.HasSuffix(name, ".gz"):
		stream, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(stream)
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

// readNodes reads the znodes of a snapshot up to the end marker "/". The map acls holds the
// snapshot's ACLs by number.
func (d *Data) readNodes(in *input, acls map[int64][]tree.ACL) {
	for {
		at := in.offset
		path := in.text()
		if in.err != nil || path == "/" {
			break
		}
		if path != "" && d.parent(path) == nil {
			in.fail(at, "%q has no parent", path)
		}
		data := in.bytes()
		acl, known := acls[in.long()]
		z := &znode{Znode: tree.Znode{Data: string(data), NoData: data == nil, ACL: acl}, aclUnknown: !known}
		z.Czxid, z.Mzxid, z.Ctime, z.Mtime = in.long(), in.long(), in.long(), in.long()
		z.Version, z.Creates, z.Aversion = in.int(), in.int(), in.int()
		z.setOwner(in.long())
		z.Pzxid = in.long()
		d.add(path, z)
	}
	if d.nodes[""] == nil {
		in.fail(in.offset, "the snapshot has no root znode")
	}
}
