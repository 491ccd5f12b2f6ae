package datadir

import (
	"fmt"

	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// CorruptionError is the error for a snapshot or log file with invalid contents.
type CorruptionError struct {
	// File is the name of the file.
	File string
	// Offset is the byte position of the corruption in the uncompressed file.
	Offset int64
	// Reason says what is wrong at that position.
	Reason string
}

// Error implements error.
func (e *CorruptionError) Error() string {
	return fmt.Sprintf("%s is damaged at byte %d: %s", e.File, e.Offset, e.Reason)
}

// input decodes the fields of a ZooKeeper snapshot or log file, or of a part of one, from memory.
// After an error every read returns zero.
type input struct {
	file string
	rest []byte
	// offset is the byte position in the file of rest, the bytes that have not been read yet.
	offset int64
	err    error
}

// fail records that the file is corrupt at the given byte offset, for the formatted reason, unless
// an error is already recorded.
func (in *input) fail(offset int64, format string, args ...any) {
	if in.err == nil {
		in.err = &CorruptionError{File: in.file, Offset: offset, Reason: fmt.Sprintf(format, args...)}
	}
}

// take consumes and returns the next length bytes. If fewer remain, it records an error and returns
// nil.
func (in *input) take(length int) (taken []byte) {
	if length > len(in.rest) {
		in.fail(in.offset+int64(len(in.rest)), "the data ends unexpectedly")
	}
	if in.err == nil {
		taken = in.rest[:length]
		in.rest = in.rest[length:]
		in.offset = in.offset + int64(length)
	}
	return taken
}

// number reads a big-endian integer with the given length in bytes.
func (in *input) number(length int) (n int64) {
	for _, b := range in.take(length) {
		n = n<<8 | int64(b)
	}
	return n
}

// bool reads a one-byte boolean.
func (in *input) bool() bool { return in.number(1) != 0 }

// int reads a 32-bit integer.
func (in *input) int() int32 { return int32(in.number(4)) }

// long reads a 64-bit integer.
func (in *input) long() int64 { return in.number(8) }

// bytes reads a length-prefixed buffer, or nil if it is null.
func (in *input) bytes() []byte {
	length := int(in.int())
	if length >= 0 {
		return in.take(length)
	}
	if length != -1 {
		in.fail(in.offset-4, "a length of %d", length)
	}
	return nil
}

// text reads a length-prefixed Java string and converts it to UTF-8.
func (in *input) text() string { return jute.DecodeString(string(in.bytes())) }

// items reads the length of a list, and yields once for each item until there is an error.
func (in *input) items(yield func() bool) {
	for left := in.int(); left > 0 && in.err == nil && yield(); left-- {
	}
}

// acl reads an access control list.
func (in *input) acl() accessList {
	var entries []tree.ACL
	for range in.items {
		entries = append(entries, tree.ACL{Permissions: tree.Permissions(in.int()), Identity: tree.Identity{Scheme: in.text(), ID: in.text()}})
	}
	return newAccessList(entries)
}

// path reads the path of a znode, and returns its key in Data.nodes.
func (in *input) path() string { return keyOf(in.text()) }

// header reads a file header, and records an error unless it has the given magic string and format
// version 2.
func (in *input) header(magic string) {
	if b := in.take(4); string(b) != magic {
		in.fail(0, "the file begins with %q instead of %q", b, magic)
	}
	if version := in.int(); version != 2 {
		in.fail(4, "the file has format version %d, but only version 2 is supported", version)
	}
	in.long() // Skip the database ID.
}
