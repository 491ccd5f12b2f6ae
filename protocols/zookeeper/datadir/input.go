package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// Damage is the error for a file with invalid contents. Offset is the position of the
// damage in the uncompressed file, in bytes.
type Damage struct {
	File   string
	Offset int64
	What   string
}

// Error implements error.
func (d *Damage) Error() string {
	return fmt.Sprintf("%s is damaged at byte %d: %s", d.File, d.Offset, d.What)
}

// input reads records. After an error every read returns zero.
type input struct {
	file   string
	from   io.Reader
	offset int64
	sum    hash.Hash32 // of what was read, nil if nobody wants to know
	err    error
	number [8]byte
}

// fail records an error, unless one is already set.
func (in *input) fail(offset int64, format string, args ...any) {
	if in.err == nil {
		in.err = &Damage{File: in.file, Offset: offset, What: fmt.Sprintf(format, args...)}
	}
}

// fill reads as many bytes as there is room for.
func (in *input) fill(b []byte) {
	if in.err != nil {
		return
	}
	n, err := io.ReadFull(in.from, b)
	if in.sum != nil {
		in.sum.Write(b[:n])
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		in.fail(in.offset+int64(n), "it ends")
	} else if err != nil {
		in.fail(in.offset+int64(n), "%v", err)
	}
	in.offset += int64(n)
}

func (in *input) int() int32 {
	b := in.number[:4]
	if in.fill(b); in.err != nil {
		return 0
	}
	return int32(binary.BigEndian.Uint32(b))
}

func (in *input) long() int64 {
	b := in.number[:8]
	if in.fill(b); in.err != nil {
		return 0
	}
	return int64(binary.BigEndian.Uint64(b))
}

func (in *input) bool() bool {
	b := in.number[:1]
	in.fill(b)
	return in.err == nil && b[0] != 0
}

// pieceMost is the most bytes allocated before they have been read.
const pieceMost = 1 << 16

// bytes reads a length-prefixed buffer, or nil if it is null.
func (in *input) bytes() []byte {
	at := in.offset
	length := int(in.int())
	switch {
	case in.err != nil || length == -1:
		return nil
	case length < 0:
		in.fail(at, "a length of %d", length)
		return nil
	}
	read := make([]byte, min(length, pieceMost))
	in.fill(read)
	for len(read) < length && in.err == nil {
		begin := len(read)
		read = append(read, make([]byte, min(length-begin, begin))...)
		in.fill(read[begin:])
	}
	return read
}

func (in *input) text() string { return jute.Text(string(in.bytes())) }

// count reads how many items follow.
func (in *input) count() int { return int(max(0, in.int())) } // -1 is null

func (in *input) acl() []tree.ACL {
	var acl []tree.ACL
	for range in.count() {
		if in.err != nil {
			return nil
		}
		acl = append(acl, tree.ACL{Permissions: tree.Permissions(in.int()), Identity: tree.Identity{Scheme: in.text(), ID: in.text()}})
	}
	return acl
}

// header reads the beginning of a file.
func (in *input) header(magic string) {
	var b [4]byte
	if in.fill(b[:]); in.err == nil && string(b[:]) != magic {
		in.fail(0, "it begins with %q, not with %q", b, magic)
	}
	if version := in.int(); in.err == nil && version != 2 {
		in.fail(4, "it has version %d of the format, and 2 is known", version)
	}
	in.long() // of the database
}
