package intern

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"reflect"
	"unsafe"
)

// Archivable is implemented by models that replace large values by numbers (interning) and support
// checkpoints. They must save their tables of values, so that the numbers in the states of a
// resumed search mean the same as before.
type Archivable interface {
	// Archive writes all interned values to a, or reads them into a newly built model. No worker is
	// running during the call.
	Archive(a *Archive)
}

// Archive writes values to a checkpoint file or reads them back, so that one function can list the
// data for both directions. It computes a checksum, and does nothing after the first error.
type Archive struct {
	to   *bufio.Writer // nil when it reads
	from *bufio.Reader
	sum  hash.Hash
	err  error
}

// archiveBuffer is the size in bytes of the buffer for reading or writing a checkpoint file.
const archiveBuffer = 1 << 16

// NewArchiveWriter returns an Archive that saves values to w, as a checkpoint of a search. The
// caller must call Finish, which appends the checksum.
func NewArchiveWriter(w io.Writer) *Archive {
	sum := sha256.New()
	return &Archive{to: bufio.NewWriterSize(io.MultiWriter(w, sum), archiveBuffer), sum: sum}
}

// NewArchiveReader returns an Archive that loads values from r, a checkpoint of a search. The
// caller must call Finish, which verifies the checksum.
func NewArchiveReader(r io.Reader) *Archive {
	return &Archive{from: bufio.NewReaderSize(r, archiveBuffer), sum: sha256.New()}
}

// Err returns the first error that occurred while the archive was being read or written, or nil.
func (a *Archive) Err() error { return a.err }

// Finish ends the writing or reading of a checkpoint file, and returns the first error that
// occurred. When writing, it appends the checksum. When reading, it verifies the checksum and that
// no data follows it.
func (a *Archive) Finish() error {
	if !a.IsReading() {
		if a.err == nil {
			a.err = a.to.Flush() // The checksum covers only flushed bytes.
		}
		if a.Bytes(a.sum.Sum(nil)); a.err == nil {
			a.err = a.to.Flush()
		}
		return a.err
	}
	sum := a.sum.Sum(nil)
	found := make([]byte, len(sum))
	if a.Bytes(found); a.err == nil && !bytes.Equal(sum, found) {
		a.err = errors.New("its checksum is wrong")
	}
	if _, err := a.from.ReadByte(); a.err == nil && err != io.EOF {
		a.err = errors.New("unexpected data follows its end")
	}
	return a.err
}

// IsReading reports whether a is loading values from a checkpoint of the model checker's search,
// rather than saving them to one.
func (a *Archive) IsReading() bool { return a.from != nil }

// Bytes writes b to the checkpoint file or, when the file is being read, fills b from it. It does
// nothing after an error.
func (a *Archive) Bytes(b []byte) {
	switch {
	case a.err != nil:
	case !a.IsReading():
		_, a.err = a.to.Write(b)
	default:
		if _, err := io.ReadFull(a.from, b); err != nil {
			a.err = errors.New("it is truncated")
		}
		a.sum.Write(b)
	}
}

// Value saves the variable that pointer points to in the checkpoint file or, when the file is being
// read, loads the variable. It supports numbers, booleans and strings, and slices, arrays, structs
// and pointers made of them. It panics on other types.
func (a *Archive) Value(pointer any) { a.value(reflect.ValueOf(pointer).Elem()) }

// value saves v to the model checker's checkpoint file or, if the Archive is being read, loads v
// from that file. It recurses into the fields and elements of v.
func (a *Archive) value(v reflect.Value) {
	at := unsafe.Pointer(v.UnsafeAddr())
	if isRaw(v.Type()) {
		a.Bytes(unsafe.Slice((*byte)(at), v.Type().Size()))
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
		if a.IsReading() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		a.value(v.Elem())
	default:
		panic("explore: cannot archive a value of type " + v.Type().String())
	}
}

// isRaw reports whether a type is a boolean, a number or an array of these, so that it can be
// archived as its bytes in memory.
func isRaw(t reflect.Type) bool {
	return t.Kind() <= reflect.Complex128 || t.Kind() == reflect.Array && isRaw(t.Elem())
}

// slice serializes the slice v with its length, or deserializes into v if the archive is open for
// reading. When reading, it grows v gradually, so that a corrupt length cannot exhaust memory.
func (a *Archive) slice(v reflect.Value) {
	length := v.Len()
	if a.Value(&length); a.IsReading() {
		v.SetZero()
	}
	element, chunk := v.Type().Elem(), 1
	for i := 0; i < length && a.err == nil; i += chunk {
		if isRaw(element) {
			chunk = min(length-i, archiveBuffer)
		}
		if a.IsReading() {
			v.Grow(chunk)
			v.SetLen(i + chunk)
		}
		if chunk == 1 {
			a.value(v.Index(i))
		} else {
			a.Bytes(unsafe.Slice((*byte)(v.Index(i).Addr().UnsafePointer()), uintptr(chunk)*element.Size()))
		}
	}
}

// Archive saves all interned keys and their values to the checkpoint file a. If a is open for
// reading, it loads them instead.
func (n *Interner[K, T]) Archive(a *Archive) { n.ArchiveKeys(a, nil) }

// ArchiveKeys saves the interned keys to the checkpoint file a, in the order of their numbers. If a
// is open for reading, it loads the keys instead, and calls rebuildValue to get the value of each.
// If rebuildValue is nil, the values are saved and loaded too.
func (n *Interner[K, T]) ArchiveKeys(a *Archive, rebuildValue func(K) (T, error)) {
	count := n.items.Len()
	a.Value(&n.bytes)
	a.Value(&count)
	for id := uint32(0); int(id) < count && a.err == nil; id++ {
		item := new(entry[K, T])
		if !a.IsReading() {
			item = n.items.At(id)
		}
		a.Value(&item.key)
		if rebuildValue == nil {
			a.Value(&item.content)
		} else if a.IsReading() && a.err == nil {
			item.content, a.err = rebuildValue(item.key)
		}
		if a.IsReading() && a.err == nil && n.Intern(item.key, 0, func() T { return item.content }) != id {
			a.err = errors.New("an interned key occurs twice")
		}
	}
}
