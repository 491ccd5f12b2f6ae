package explore

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"reflect"
	"unsafe"
)

// Kept is a model whose interned contents can be saved to a file, so that words name the
// same contents when the search is resumed.
type Kept interface {
	Model
	// Keep saves everything that words can name, or restores it into a model that has
	// interned no more than a new one. No worker is running.
	Keep(a *Archive)
}

// Archive writes values to a file or reads them back, so one listing of the data serves
// both. It keeps a checksum and stops at the first error.
type Archive struct {
	to   *bufio.Writer // nil when it reads
	from *bufio.Reader
	sum  hash.Hash
	err  error
}

const archiveBuffer = 1 << 16

func writeArchive(w io.Writer) *Archive {
	sum := sha256.New()
	return &Archive{to: bufio.NewWriterSize(io.MultiWriter(w, sum), archiveBuffer), sum: sum}
}

func readArchive(r io.Reader) *Archive {
	return &Archive{from: bufio.NewReaderSize(r, archiveBuffer), sum: sha256.New()}
}

func (a *Archive) reads() bool { return a.from != nil }

// Fail ends the archive.
func (a *Archive) Fail(format string, args ...any) {
	if a.err == nil {
		a.err = fmt.Errorf(format, args...)
	}
}

var errDamaged = errors.New("it ends too early")

// bytes transfers the whole slice; bytes that cannot be read are 0.
func (a *Archive) bytes(b []byte) {
	switch {
	case a.err == nil && !a.reads():
		_, a.err = a.to.Write(b)
	case a.err == nil:
		if _, err := io.ReadFull(a.from, b); err == nil {
			a.sum.Write(b)
			return
		}
		a.err = errDamaged
		fallthrough
	case a.reads():
		clear(b)
	}
}

// ReadByte implements io.ByteReader.
func (a *Archive) ReadByte() (byte, error) {
	var room [1]byte
	a.bytes(room[:])
	return room[0], a.err
}

// number transfers a number that is usually small.
func (a *Archive) number(x uint64) uint64 {
	if !a.reads() {
		var room [binary.MaxVarintLen64]byte
		a.bytes(room[:binary.PutUvarint(room[:], x)])
		return x
	}
	x, err := binary.ReadUvarint(a)
	if err != nil {
		a.Fail("a damaged number")
		return 0
	}
	return x
}

// Word transfers a number that is usually big, like a fingerprint.
func (a *Archive) Word(x uint64) uint64 {
	var room [8]byte
	binary.LittleEndian.PutUint64(room[:], x)
	a.bytes(room[:])
	return binary.LittleEndian.Uint64(room[:])
}

// length transfers the number of items that follow.
func (a *Archive) length(n int) int {
	read := a.number(uint64(n))
	if read > 1<<40 {
		a.Fail("a damaged length")
		return 0
	}
	return int(read)
}

// Value transfers the target of a pointer: numbers, strings, slices, arrays, structs and
// pointers to these.
func (a *Archive) Value(pointer any) { a.value(reflect.ValueOf(pointer).Elem()) }

func (a *Archive) value(v reflect.Value) {
	if a.err != nil {
		return
	}
	v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem() // fields that are not exported too
	switch v.Kind() {
	case reflect.Bool:
		x := uint64(0)
		if v.Bool() {
			x = 1
		}
		v.SetBool(a.number(x) != 0)
	case reflect.Uint64:
		v.SetUint(a.Word(v.Uint()))
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32:
		v.SetUint(a.number(v.Uint()))
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		x := a.number(uint64(v.Int())<<1 ^ uint64(v.Int()>>63))
		v.SetInt(int64(x>>1) ^ -int64(x&1))
	case reflect.String:
		v.SetString(a.text(v.String()))
	case reflect.Slice:
		n := a.length(v.Len())
		if a.reads() {
			v.SetZero()
		}
		for i := 0; i < n && a.err == nil; i++ {
			if a.reads() { // a damaged length must not take the memory that it says
				v.Grow(1)
				v.SetLen(i + 1)
			}
			a.value(v.Index(i))
		}
	case reflect.Array:
		if whole, ok := v.Addr().Interface().(*segment); ok { // there are many
			for i := range whole {
				whole[i] = a.Word(whole[i])
			}
			return
		}
		for i := range v.Len() {
			a.value(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			a.value(v.Field(i))
		}
	case reflect.Pointer:
		if a.reads() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		a.value(v.Elem())
	default:
		panic("explore: no value to be kept: " + v.Type().String())
	}
}

// text transfers a string in chunks, so that a corrupt length cannot allocate that much
// memory.
func (a *Archive) text(s string) string {
	n := a.length(len(s))
	if !a.reads() {
		a.bytes([]byte(s))
		return s
	}
	var all []byte
	for len(all) < n && a.err == nil {
		piece := make([]byte, min(n-len(all), 1<<20))
		a.bytes(piece)
		all = append(all, piece...)
	}
	return string(all)
}

// Keep keeps the keys and contents.
func (n *Interner[K, T]) Keep(a *Archive) {
	keepEach(a, n, func(item *interned[K, T]) *interned[K, T] { return item }, func(item *interned[K, T]) T { return item.content })
}

// KeepKeys saves only the keys; content returns the data for a key.
func (n *Interner[K, T]) KeepKeys(a *Archive, content func(K) (T, error)) {
	keepEach(a, n, func(item *interned[K, T]) *K { return &item.key }, func(item *interned[K, T]) T {
		c, err := content(item.key)
		if err != nil {
			a.Fail("%w", err)
		}
		return c
	})
}

// keepEach transfers part of each item, in numerical order. content rebuilds an item's
// content from the part that was read.
func keepEach[K comparable, T, P any](
	a *Archive, n *Interner[K, T], part func(*interned[K, T]) *P, content func(*interned[K, T]) T,
) {
	bytes := n.bytes.Load()
	a.Value(&bytes)
	n.bytes.Store(bytes)
	count := a.length(n.items.Len())
	for id := uint32(0); int(id) < count && a.err == nil; id++ {
		if !a.reads() {
			a.Value(part(n.items.At(id)))
			continue
		}
		var item interned[K, T]
		if a.Value(part(&item)); a.err == nil && n.Number(item.key, 0, func() T { return content(&item) }) != id {
			a.Fail("two contents are one")
		}
	}
}
