package jute

import (
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"quorumlab/protocols/zookeeper/tree"
)

// coder encodes or decodes the fields of a record in wire order, so that one method defines a
// layout for both directions. If writing is true it appends the fields to out; otherwise it fills
// them from in.
type coder struct {
	writing bool
	out     []byte
	in      string
	// length is the size in bytes of the whole packet being decoded. Errors use it to give a byte
	// offset.
	length int
	err    error
}

// newDecoder returns a coder that decodes a copy of packet.
func newDecoder(packet []byte) coder { return coder{in: string(packet), length: len(packet)} }

// newEncoder returns a coder that appends a packet to dst. It reserves four bytes for the packet's
// length, which finish fills in.
func newEncoder(dst []byte) coder { return coder{writing: true, out: append(dst, 0, 0, 0, 0)} }

// finish completes an encoded packet by filling in its length prefix, and returns the output
// buffer. start is the byte offset at which the packet begins in that buffer.
func (c *coder) finish(start int) []byte {
	binary.BigEndian.PutUint32(c.out[start:], uint32(len(c.out)-start-4))
	return c.out
}

// fail records the first decoding error and discards the remaining input.
func (c *coder) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("at byte %d: %s", c.length-len(c.in), fmt.Sprintf(format, args...))
	}
	c.in = ""
}

// take consumes and returns the next length bytes of input. If fewer remain, it returns "" and
// records an error. description names the value being decoded, such as "a number", for that error.
func (c *coder) take(length int, description string) string {
	if length > len(c.in) {
		c.fail("%s of %d bytes, and only %d are left", description, length, len(c.in))
		return ""
	}
	taken := c.in[:length]
	c.in = c.in[length:]
	return taken
}

// int encodes or decodes a 32-bit integer.
func (c *coder) int(v *int32) {
	if c.writing {
		c.out = binary.BigEndian.AppendUint32(c.out, uint32(*v))
	} else if b := c.take(4, "a number"); b != "" {
		*v = int32(uint32(b[0])<<24 | uint32(b[1])<<16 | uint32(b[2])<<8 | uint32(b[3]))
	}
}

// long encodes or decodes a 64-bit integer.
func (c *coder) long(v *int64) {
	if c.writing {
		c.out = binary.BigEndian.AppendUint64(c.out, uint64(*v))
		return
	}
	var high, low int32
	c.int(&high)
	c.int(&low)
	*v = int64(high)<<32 | int64(uint32(low))
}

// bool encodes or decodes a boolean as one byte.
func (c *coder) bool(v *bool) {
	if !c.writing {
		b := c.take(1, "a flag")
		*v = b != "" && b[0] != 0
		return
	}
	c.out = append(c.out, 0)
	if *v {
		c.out[len(c.out)-1] = 1
	}
}

// buffer encodes or decodes the byte string *v with a length prefix. *null says whether the string
// is Java's null, which has the length -1 on the wire.
func (c *coder) buffer(v *string, null *bool) {
	length := int32(len(*v))
	if c.writing && *null {
		length = -1
	}
	c.int(&length)
	switch {
	case c.writing:
		c.out = append(c.out, *v...)
	case length < -1:
		c.fail("a length of %d", length)
	default:
		*null = length == -1
		*v = c.take(int(max(0, length)), "a text")
	}
}

// text encodes or decodes a string that must not be null.
func (c *coder) text(v *string) {
	if c.nullable(v) {
		c.fail("null for a text")
	}
}

// nullable encodes or decodes a string that may be null. It decodes null as "" and then returns
// true.
func (c *coder) nullable(v *string) (null bool) {
	if c.writing {
		sent := EncodeString(*v)
		v = &sent
	}
	c.buffer(v, &null)
	if !c.writing {
		*v = DecodeString(*v)
	}
	return null
}

// EncodeString returns text as Java writes it, with each character above U+FFFF as two three-byte
// surrogates.
func EncodeString(text string) string {
	for i := range len(text) {
		if text[i] < 0xf0 {
			continue
		}
		var java []byte
		for _, r := range text {
			if high, low := utf16.EncodeRune(r); r > 0xffff {
				java = append(java, 0xed, 0x80|byte(high>>6&0x3f), 0x80|byte(high&0x3f), 0xed, 0x80|byte(low>>6&0x3f), 0x80|byte(low&0x3f))
				continue
			}
			java = utf8.AppendRune(java, r)
		}
		return string(java)
	}
	return text
}

// DecodeString converts a string that Java wrote to UTF-8. Each pair of three-byte surrogates
// becomes one character, and other invalid bytes become U+FFFD.
func DecodeString(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	var read strings.Builder
	for text != "" {
		r, length := utf8.DecodeRuneInString(text)
		if high := leadingSurrogate(text); high != 0 {
			length = 3
			if pair := utf16.DecodeRune(high, leadingSurrogate(text[3:])); pair != utf8.RuneError {
				r, length = pair, 6
			}
		}
		read.WriteRune(r)
		text = text[length:]
	}
	return read.String()
}

// leadingSurrogate returns the UTF-16 surrogate that the first three bytes of text encode, or 0 if
// they encode none.
func leadingSurrogate(text string) rune {
	if len(text) < 3 || text[0] != 0xed || text[1]&0xe0 != 0xa0 || text[2]&0xc0 != 0x80 {
		return 0
	}
	return 0xd000 | rune(text[1]&0x3f)<<6 | rune(text[2]&0x3f)
}

// list encodes or decodes the length of the list *v, and returns the slice whose items the caller
// must then encode or decode. When decoding, it allocates that slice. A length that the remaining
// input cannot hold, at minItemBytes per item, is an error.
func list[T any](c *coder, v *[]T, minItemBytes int) []T {
	count := int32(len(*v))
	c.int(&count)
	switch {
	case c.writing || count <= 0: // -1 is null
	case int(count) > len(c.in)/minItemBytes:
		c.fail("a list of %d, and only %d bytes are left", count, len(c.in))
	default:
		*v = make([]T, count)
	}
	return *v
}

// texts encodes or decodes a list of strings.
func (c *coder) texts(v *[]string) {
	texts := list(c, v, 4)
	if !c.writing {
		for i := range texts {
			c.text(&texts[i])
		}
		return
	}
	// A list may have 100,000 names, so this loop avoids the overhead of calling text for each.
	out := c.out
	for _, text := range texts {
		text = EncodeString(text)
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(text))), text...)
	}
	c.out = out
}

// acl encodes or decodes an access control list.
func (c *coder) acl(v *[]tree.ACL) {
	for i := range list(c, v, 12) {
		a := &(*v)[i]
		c.int((*int32)(&a.Permissions))
		c.identity(&a.Identity)
	}
}

// identities encodes or decodes a list of identities.
func (c *coder) identities(v *[]tree.Identity) {
	for i := range list(c, v, 8) {
		c.identity(&(*v)[i])
	}
}

// identity encodes or decodes a ZooKeeper identity, such as world:anyone, as two strings: the
// authentication scheme and the ID.
func (c *coder) identity(i *tree.Identity) {
	c.nullable(&i.Scheme) // As in ZooKeeper, null makes the ACL invalid, not the packet.
	c.nullable(&i.ID)     // The kazoo client writes "" as null.
}

// stat encodes or decodes a znode's metadata.
func (c *coder) stat(s *tree.Stat) {
	c.long(&s.Czxid)
	c.long(&s.Mzxid)
	c.long(&s.Ctime)
	c.long(&s.Mtime)
	c.int(&s.Version)
	c.int(&s.Cversion)
	c.int(&s.Aversion)
	c.long(&s.EphemeralOwner)
	c.int(&s.DataLength)
	c.int(&s.NumChildren)
	c.long(&s.Pzxid)
}
