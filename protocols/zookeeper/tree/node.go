package tree

import (
	"encoding/binary"
	"strings"

	"quorumlab/protocols/support/pages"
)

// node is a znode in unpacked form. The tree stores it packed into a string, which takes about 20
// bytes plus the data and the ACL.
type node struct {
	Czxid, Mzxid, Pzxid, Ctime, Mtime int64
	// Version counts the changes to the data, and Aversion those to the ACL. Creates counts the
	// children ever created, and is the number of the next sequential child.
	Version, Creates, Aversion int32
	Children                   int32
	// Owner is the session ID for an ephemeral znode, and 0 for a persistent one. As in ZooKeeper,
	// it is negative for containers and TTL znodes.
	Owner  int64
	ACL    PackedACL
	Data   string
	NoData bool
}

// These values mark container znodes and TTL znodes in the field that otherwise holds an ephemeral
// znode's session ID, as in ZooKeeper's ephemeralOwner.
const (
	containerOwner int64 = -1 << 63
	ttlOwner       int64 = -1 << 56 // The bits of maxTTL hold the TTL in milliseconds.
	maxTTL         int64 = 1<<40 - 1
)

// isEphemeral reports whether the znode is deleted when its session ends.
func (n *node) isEphemeral() bool { return n.Owner > 0 }

// stat returns the znode's metadata as clients see it. Cversion counts both the creations and the
// deletions of children.
func (n *node) stat() Stat {
	return Stat{
		Czxid: n.Czxid, Mzxid: n.Mzxid, Pzxid: n.Pzxid, Ctime: n.Ctime, Mtime: n.Mtime,
		Version: n.Version, Cversion: 2*n.Creates - n.Children, Aversion: n.Aversion,
		EphemeralOwner: max(n.Owner, 0), DataLength: int32(len(n.Data)), NumChildren: n.Children,
	}
}

// numberCount is the number of a znode's numeric fields.
const numberCount = 10

// numbers returns the znode's numeric fields in the order in which they are encoded for storage.
// Mzxid, Pzxid and Mtime are stored as differences from Czxid and Ctime, which makes their varints
// short.
func (n *node) numbers() [numberCount]int64 {
	return [...]int64{
		n.Czxid, n.Mzxid - n.Czxid, n.Pzxid - n.Czxid, n.Ctime, n.Mtime - n.Ctime,
		int64(n.Version), int64(n.Creates), int64(n.Aversion), int64(n.Children), n.Owner,
	}
}

// pack encodes the znode as a string: its numbers as varints, then its ACL, then its data.
func (n *node) pack() string {
	return string(n.appendHead(make([]byte, 0, usualHeadBytes))) + n.ACL.Entries + n.Data
}

// usualHeadBytes is enough for the encoding of a znode without data and ACL. A buffer of this size
// stays on the stack.
const usualHeadBytes = 64

// appendHead appends the part of the znode's encoding that precedes the entries of its ACL and its data.
func (n *node) appendHead(packed []byte) []byte {
	for _, number := range n.numbers() {
		packed = binary.AppendVarint(packed, number)
	}
	head := uint64(n.ACL.Length) << 1
	if n.NoData {
		head |= 1
	}
	return binary.AppendUvarint(packed, head)
}

// appendText appends the length of text as a varint, followed by its bytes.
func appendText(packed []byte, text string) []byte {
	return append(binary.AppendUvarint(packed, uint64(len(text))), text...)
}

// decoder holds what remains to be read of a packed znode.
type decoder string

func (d *decoder) unsigned() (number uint64) {
	for at := 0; ; at++ {
		b := (*d)[at]
		number |= uint64(b&0x7f) << (7 * at)
		if b < 0x80 {
			*d = (*d)[at+1:]
			return number
		}
	}
}

func (d *decoder) signed() int64 {
	number := d.unsigned()
	return int64(number>>1) ^ -int64(number&1)
}

func (d *decoder) text() string {
	length := d.unsigned()
	text := (*d)[:length]
	*d = (*d)[length:]
	return string(text)
}

// numbers reads the numeric fields of a znode into n.
func (d *decoder) numbers(n *node) {
	n.Czxid = d.signed()
	n.Mzxid = n.Czxid + d.signed()
	n.Pzxid = n.Czxid + d.signed()
	n.Ctime = d.signed()
	n.Mtime = n.Ctime + d.signed()
	n.Version = int32(d.signed())
	n.Creates = int32(d.signed())
	n.Aversion = int32(d.signed())
	n.Children = int32(d.signed())
	n.Owner = d.signed()
}

// skipACL reads past the given number of entries of an ACL.
func (d *decoder) skipACL(length int) {
	for range length {
		d.unsigned()
		d.text()
		d.text()
	}
}

// unpackSizes returns the size of a packed znode's data and the length of its ACL. It is much faster
// than unpack.
func unpackSizes(packed string) (dataBytes, aclLength int) {
	d := decoder(packed[numbersBytes(packed):])
	aclLength = int(d.unsigned() >> 1)
	d.skipACL(aclLength)
	return len(d), aclLength
}

// numbersBytes returns the size of the numeric fields with which a packed znode begins.
func numbersBytes(packed string) (bytes int) {
	for numbers := 0; numbers < numberCount; bytes++ {
		numbers += int(^packed[bytes] >> 7) // Only the last byte of a varint lacks this bit.
	}
	return bytes
}

// unpack decodes a znode from the string that node.pack returned. It copies nothing.
func unpack(packed string) (n node) {
	d := decoder(packed)
	d.numbers(&n)
	head := d.unsigned()
	n.NoData = head&1 != 0
	n.ACL.Length = int(head >> 1)
	entries := string(d)
	d.skipACL(n.ACL.Length)
	if n.ACL.Length > 0 { // Even an empty substring would keep the data in memory.
		n.ACL.Entries = entries[:len(entries)-len(d)]
	}
	n.Data = string(d)
	return n
}

// canUnpack reports whether packed is the encoding of a znode.
func canUnpack(packed string) bool {
	scanner := pages.Scanner{Rest: packed}
	for range numberCount {
		scanner.Number()
	}
	for entries := scanner.Number() >> 1; entries > 0 && !scanner.Failed; entries-- {
		scanner.Number()
		scanner.Text()
		scanner.Text()
	}
	return !scanner.Failed
}

// splitPath splits a path into the parent's path, which is "" for the root, and the znode's name.
// It returns false if the path has no slash.
func splitPath(path string) (parent, name string, ok bool) {
	slash := strings.LastIndexByte(path, '/')
	if slash < 0 {
		return "", "", false
	}
	return path[:slash], path[slash+1:], true
}

// nodeKey returns a znode's key in Tree.Nodes: the parent's path, a zero byte and the name, so that
// siblings sort together. The root's key is "".
//
// It is small enough to be inlined, so that a short key stays on the caller's stack.
func nodeKey(path string) string {
	parent, separator, name := keyParts(path)
	return parent + separator + name
}

// pathOf is the inverse of nodeKey.
func pathOf(key string) string {
	above, name, _ := strings.Cut(key, "\x00")
	return above + "/" + name
}

// keyParts returns the three strings of which nodeKey consists.
func keyParts(path string) (parent, separator, name string) {
	parent, name, ok := splitPath(path)
	switch {
	case path == "" || path == "/":
		return "", "", ""
	case !ok:
		return "", "\x00\x00", "" // No znode has this key.
	}
	return parent, "\x00", name
}

// normalizeRoot returns "/" for "", which splitPath uses for the root, and any other path
// unchanged.
func normalizeRoot(path string) string {
	if path == "" {
		return "/"
	}
	return path
}

// node returns the znode at a path, decoded from the compact form in which the tree stores it, and
// reports whether it exists.
func (t *Tree) node(path string) (node, bool) {
	packed, found := t.Nodes.Get(nodeKey(path))
	if !found {
		return node{}, false
	}
	return unpack(packed), true
}

// metadata is like node, but leaves out the ACL and the data, so its cost does not depend on them.
func (t *Tree) metadata(path string) (n node, found bool) {
	packed, found := t.Nodes.Get(nodeKey(path))
	if found {
		d := decoder(packed)
		d.numbers(&n)
	}
	return n, found
}

// isWithin reports whether path is top or is below it. The root is "" as top.
func isWithin(path, top string) bool {
	return strings.HasPrefix(path, top) && (len(path) == len(top) || path[len(top)] == '/')
}

// ValidPath reports whether path is a valid znode path by ZooKeeper's rules.
func ValidPath(path string) bool {
	if path == "/" {
		return true
	}
	rest, ok := strings.CutPrefix(path, "/")
	if !ok {
		return false
	}
	for name := range strings.SplitSeq(rest, "/") {
		if name == "" || name == "." || name == ".." {
			return false
		}
	}
	// ZooKeeper checks UTF-16 units. It sees a character beyond their range as two units, which it
	// refuses. It also refuses invalid UTF-8, which is utf8.RuneError here as well.
	return !strings.ContainsFunc(path, func(c rune) bool {
		return c <= 0x1f || c >= 0x7f && c <= 0x9f || c >= 0xd800 && c <= 0xf8ff || c >= 0xfff0
	})
}
