package explore

import (
	"bufio"
	"crypto/sha256"
	"errors"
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

// bytes transfers the whole slice, unless there has been an error.
func (a *Archive) bytes(b []byte) {
	switch {
	case a.err != nil:
	case !a.reads():
		_, a.err = a.to.Write(b)
	default:
		if _, err := io.ReadFull(a.from, b); err != nil {
			a.err = errors.New("it ends too early")
		}
		a.sum.Write(b)
	}
}

// Value transfers the target of a pointer: numbers, strings, slices, arrays, structs and
// pointers to these.
func (a *Archive) Value(pointer any) { a.value(reflect.ValueOf(pointer).Elem()) }

func (a *Archive) value(v reflect.Value) {
	at := unsafe.Pointer(v.UnsafeAddr())
	if plain(v.Type()) {
		a.bytes(unsafe.Slice((*byte)(at), v.Type().Size()))
		return
	}
	v = reflect.NewAt(v.Type(), at).Elem() // fields that are not exported too
	switch v.Kind() {
	case reflect.String:
		text := []byte(v.String())
		a.Value(&text)
		v.SetString(string(text))
	case reflect.Slice:
		a.slice(v)
	case reflect.Array:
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

// plain reports whether a type is a truth value, a number or an array of such: it is kept as
// it lies in memory.
func plain(t reflect.Type) bool {
	return t.Kind() <= reflect.Complex128 || t.Kind() == reflect.Array && plain(t.Elem())
}

// slice transfers a slice. It grows as it is read, so that a damaged length cannot take all
// memory.
func (a *Archive) slice(v reflect.Value) {
	length := v.Len()
	if a.Value(&length); a.reads() {
		v.SetZero()
	}
	element, piece := v.Type().Elem(), 1
	for i := 0; i < length && a.err == nil; i += piece {
		if plain(element) {
			piece = min(length-i, archiveBuffer)
		}
		if a.reads() {
			v.Grow(piece)
			v.SetLen(i + piece)
		}
		if piece == 1 {
			a.value(v.Index(i))
		} else {
			a.bytes(unsafe.Slice((*byte)(v.Index(i).Addr().UnsafePointer()), uintptr(piece)*element.Size()))
		}
	}
}

// Keep keeps the keys and contents.
func (n *Interner[K, T]) Keep(a *Archive) { n.KeepKeys(a, nil) }

// KeepKeys keeps the keys, in the order of their numbers. content returns the data for a key;
// if it is nil, the data are kept too.
func (n *Interner[K, T]) KeepKeys(a *Archive, content func(K) (T, error)) {
	count := n.items.Len()
	a.Value(&n.bytes)
	a.Value(&count)
	for id := uint32(0); int(id) < count && a.err == nil; id++ {
		item := new(interned[K, T])
		if !a.reads() {
			item = n.items.At(id)
		}
		a.Value(&item.key)
		if content == nil {
			a.Value(&item.content)
		} else if a.reads() && a.err == nil {
			item.content, a.err = content(item.key)
		}
		if a.reads() && a.err == nil && n.Number(item.key, 0, func() T { return item.content }) != id {
			a.err = errors.New("two contents are one")
		}
	}
}
