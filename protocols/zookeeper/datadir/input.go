package datadir

import (
	"fmt"
	"slices"

	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// CorruptionError is the error for a file with invalid contents. Offset is the position of the
// damage in the uncompressed file, in bytes.
type CorruptionError struct {
	File   string
	Offset int64
	Reason string
}

// Error implements error.
func (d *CorruptionError) Error() string {
	return fmt.Sprintf("%s is damaged at byte %d: %s", d.File, d.Offset, d.Reason)
}

// input reads records from a file, or from a part of one. After an error every read returns zero.
type input struct {
	file   string
	rest   []byte
	offset int64 // of the rest, in the file
	err    error
}

// fail records an error, unless one is already set.
func (in *input) fail(offset int64, format string, args ...any) {
	if in.err == nil {
		in.err = &CorruptionError{File: in.file, Offset: offset, Reason: fmt.Sprintf(format, args...)}
	}
}

// take returns the next bytes.
func (in *input) take(length int) (taken []byte) {
	if length > len(in.rest) {
		in.fail(in.offset+int64(len(in.rest)), "it ends")
	}
	if in.err == nil {
		taken, in.rest, in.offset = in.rest[:length], in.rest[length:], in.offset+int64(length)
	}
	return taken
}

// number reads a number of some bytes, the most significant first.
func (in *input) number(length int) (n int64) {
	for _, b := range in.take(length) {
		n = n<<8 | int64(b)
	}
	return n
}

func (in *input) bool() bool  { return in.number(1) != 0 }
func (in *input) int() int32  { return int32(in.number(4)) }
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

func (in *input) text() string { return jute.DecodeString(string(in.bytes())) }

// items reads the length of a list, and yields once for each item until there is an error.
func (in *input) items(yield func() bool) {
	for left := in.int(); left > 0 && in.err == nil && yield(); left-- {
	}
}

// acl reads an ACL, and returns it as the tree keeps it.
func (in *input) acl() (acl []tree.ACL) {
	for range in.items {
		acl = append(acl, tree.ACL{Permissions: tree.Permissions(in.int()), Identity: tree.Identity{Scheme: in.text(), ID: in.text()}})
	}
	if slices.Equal(acl, tree.OpenACL()) {
		return nil
	}
	return acl
}

// header reads the beginning of a file.
func (in *input) header(magic string) {
	if b := in.take(4); string(b) != magic {
		in.fail(0, "it begins with %q, not with %q", b, magic)
	}
	if version := in.int(); version != 2 {
		in.fail(4, "it has version %d of the format, and 2 is known", version)
	}
	in.long() // of the database
}
