package codec_test

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"quorumlab/protocols/codec"
	"quorumlab/protocols/codec/codectest"
)

// naive encodes by reflection alone, in the plainest way. It knows nothing of memory.
type naive struct {
	// tags holds the head that stands before values of a type in interfaces. What it
	// is other tests say.
	tags map[reflect.Type][]byte
}

func newNaive(codec *codec.Codec, zeros []any) naive {
	n := naive{map[reflect.Type][]byte{reflect.TypeFor[string](): codec.Canonical("\xff")[:5]}}
	builtins := []any{
		int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0),
	}
	for _, zero := range slices.Concat(builtins, zeros) {
		n.tags[reflect.TypeOf(zero)] = codec.Canonical(zero)[:5]
	}
	return n
}

func head(major byte, n uint64) []byte {
	switch {
	case n < 24:
		return []byte{major<<5 | byte(n)}
	case n < 1<<8:
		return []byte{major<<5 | 24, byte(n)}
	case n < 1<<16:
		return binary.BigEndian.AppendUint16([]byte{major<<5 | 25}, uint16(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32([]byte{major<<5 | 26}, uint32(n))
	default:
		return binary.BigEndian.AppendUint64([]byte{major<<5 | 27}, n)
	}
}

func (n naive) encode(v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			return []byte{0xf5}
		}
		return []byte{0xf4}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		if v.Int() < 0 {
			return head(1, uint64(-1-v.Int()))
		}
		return head(0, uint64(v.Int()))
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return head(0, v.Uint())
	case reflect.String:
		if utf8.ValidString(v.String()) {
			return append(head(3, uint64(v.Len())), v.String()...)
		}
		return append(head(2, uint64(v.Len())), v.String()...)
	case reflect.Interface:
		return n.held(v.Elem())
	case reflect.Pointer:
		if v.IsNil() {
			return []byte{0xf6}
		}
		return n.encode(v.Elem())
	case reflect.Map:
		return n.mapping(v)
	case reflect.Struct:
		out := head(4, uint64(v.NumField()))
		for i := range v.NumField() {
			out = append(out, n.encode(v.Field(i))...)
		}
		return out
	default: // slices and arrays
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			return append(head(2, uint64(v.Len())), v.Bytes()...)
		}
		out := head(4, uint64(v.Len()))
		for i := range v.Len() {
			out = append(out, n.encode(v.Index(i))...)
		}
		return out
	}
}

// held encodes what an interface holds.
func (n naive) held(v reflect.Value) []byte {
	if !v.IsValid() {
		return []byte{0xf6}
	}
	if v.Type() == reflect.TypeFor[string]() && utf8.ValidString(v.String()) {
		return n.encode(v)
	}
	return append(slices.Clone(n.tags[v.Type()]), n.encode(v)...)
}

func (n naive) mapping(v reflect.Value) []byte {
	var entries [][2][]byte
	for entry := v.MapRange(); entry.Next(); {
		entries = append(entries, [2][]byte{n.encode(entry.Key()), n.encode(entry.Value())})
	}
	slices.SortFunc(entries, func(a, b [2][]byte) int { return bytes.Compare(a[0], b[0]) })
	out := head(5, uint64(len(entries)))
	for _, entry := range entries {
		out = append(append(out, entry[0]...), entry[1]...)
	}
	return out
}

// TestWalksAreThoseOfReflection: bytes and clones are what a walk that knows nothing
// of memory finds, and clones stay so when the original is overwritten, and when the
// collector has taken what it believes nobody needs.
func TestWalksAreThoseOfReflection(t *testing.T) {
	codec := newCodec(t)
	oracle := newNaive(codec, samples)
	types := make([]reflect.Type, len(samples))
	for i, zero := range samples {
		types[i] = reflect.TypeOf(zero)
	}
	rapid.Check(t, func(t *rapid.T) {
		v := codectest.Draw(t, types...)
		want := oracle.held(reflect.ValueOf(v))
		if got := codec.Canonical(v); !bytes.Equal(got, want) {
			t.Fatalf("bytes %x, want %x, of\n%#v", got, want, v)
		}
		clone := codec.Clone(v)
		if !reflect.DeepEqual(clone, v) {
			t.Fatalf("clone differs:\n%#v\n%#v", clone, v)
		}
		codectest.Overwrite(&v)
		v = nil
		runtime.GC()
		if got := oracle.held(reflect.ValueOf(clone)); !bytes.Equal(got, want) {
			t.Fatalf("the clone changed with its original: %x, want %x", got, want)
		}
	})
}
