// Package codectest tests that types work with package codec. It draws random values and compares
// their clones, canonical bytes, differences and JSON views with an oracle that uses only
// reflection.
package codectest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// Check runs property tests on random values of each of the given types. It fails the test if the
// codec cannot handle a type, or does not clone, encode, decode, compare and display a value
// correctly.
func Check(t *testing.T, named ...protocols.Types) {
	t.Helper()
	zeros := protocols.Types{}.With(named...).Values()
	codec, err := codec.NewCodec(named...)
	if err != nil {
		t.Fatal(err)
	}
	types := make([]reflect.Type, len(zeros))
	for i, zero := range zeros {
		types[i] = reflect.TypeOf(zero)
	}
	for _, root := range types {
		s := suite{codec: codec, root: root, types: types}
		t.Run(root.String(), rapid.MakeCheck(func(t *rapid.T) {
			// Drawing is the slowest part, so all properties share one value. The last two come
			// last because they replace its nil slices and maps with empty ones.
			v := s.draw(t)
			for _, property := range []func(*rapid.T, any){s.clone, s.json, s.diff, s.decodeGarbage, s.pieces, s.decode, s.canonical} {
				property(t, v)
			}
		}))
	}
}

// suite holds the codec's property tests, one per method.
type suite struct {
	codec *codec.Codec
	// root is the type under test, of which the tests generate random values.
	root reflect.Type
	// types lists the concrete types with which interfaces inside a random value are filled.
	types []reflect.Type
}

// draw returns a random value of the type under test.
func (s suite) draw(t *rapid.T) any { return drawOf(t, s.root, s.types) }

// clone checks that a clone is deeply equal to the original and shares no memory with it.
func (s suite) clone(t *rapid.T, v any) {
	canonical := s.codec.Canonical(v)
	clone := s.codec.Clone(v)
	if !reflect.DeepEqual(v, clone) {
		t.Fatalf("clone differs:\n%#v\n%#v", v, clone)
	}
	Overwrite(&clone)
	if !bytes.Equal(canonical, s.codec.Canonical(v)) {
		t.Fatalf("overwriting the clone changed the original, now %#v", v)
	}
}

// Overwrite changes every part of *v that can be changed in place. A test uses it to find out
// whether a copy of *v shares memory with it.
func Overwrite(v *any) { walk(reflect.ValueOf(v).Elem(), overwrite) }

// overwrite changes one field or element of a test value in place, which reveals whether a copy
// shares memory with it.
func overwrite(p place) {
	switch {
	case isLeaf(p.v):
		if p.v.Kind() == reflect.Slice && p.v.Len() > 0 {
			p.v.Bytes()[0] ^= 1
		}
		changeLeaf(p.v)
	case p.v.Kind() == reflect.Slice:
		for i := range p.v.Len() {
			p.v.Index(i).SetZero()
		}
	case p.v.Kind() == reflect.Map && !p.v.IsNil():
		p.v.Clear()
		p.v.SetMapIndex(reflect.Zero(p.v.Type().Key()), reflect.Zero(p.v.Type().Elem()))
	case p.v.Kind() == reflect.Pointer && !p.v.IsNil():
		p.v.Elem().SetZero()
	}
}

// canonical tests that two values have the same encoding if and only if they are equal, and that
// codec.Diff and Codec.Equal find no difference in exactly that case. It compares the argument a with a random
// value, or with a slightly changed copy of a.
func (s suite) canonical(t *rapid.T, a any) {
	b := s.codec.Clone(a)
	switch rapid.IntRange(0, 2).Draw(t, "other") {
	case 0:
		b = s.draw(t)
	case 1:
		walk(reflect.ValueOf(&b).Elem(), swapNil)
	case 2:
		changeOne(t, &b)
	}
	bytesEqual, changes := bytes.Equal(s.codec.Canonical(a), s.codec.Canonical(b)), codec.Diff(a, b)
	if want := equal(a, b); bytesEqual != want || (len(changes) == 0) != want {
		t.Fatalf("values equal: %v, canonical bytes equal: %v, differences %+v\n%#v\n%#v", want, bytesEqual, changes, a, b)
	}
	if s.codec.Equal(a, b) != bytesEqual || s.codec.Equal(b, a) != bytesEqual {
		t.Fatalf("Equal disagrees with the canonical bytes, which are equal: %v\n%#v\n%#v", bytesEqual, a, b)
	}
}

// swapNil makes the slice or map at p empty if it is nil, and nil if it is empty. Tests use it to
// check that the codec treats both alike.
func swapNil(p place) {
	switch {
	case p.v.Kind() != reflect.Slice && p.v.Kind() != reflect.Map:
	case p.v.Len() > 0:
	case !p.v.IsNil():
		p.v.SetZero()
	case p.v.Kind() == reflect.Slice:
		p.v.Set(reflect.MakeSlice(p.v.Type(), 0, 0))
	default:
		p.v.Set(reflect.MakeMap(p.v.Type()))
	}
}

// changeOne changes one randomly chosen boolean, number, string or byte slice inside *v, and
// returns where it is. It reports false if *v contains none.
func changeOne(t *rapid.T, v *any) (place, bool) {
	var count int
	walk(reflect.ValueOf(v).Elem(), func(p place) {
		if isLeaf(p.v) {
			count++
		}
	})
	if count == 0 {
		return place{}, false
	}
	chosen := rapid.IntRange(0, count-1).Draw(t, "leaf")
	var changed place
	walk(reflect.ValueOf(v).Elem(), func(p place) {
		if !isLeaf(p.v) {
			return
		}
		if chosen == 0 {
			changeLeaf(p.v)
			changed = p
		}
		chosen--
	})
	return changed, true
}

// decode checks that encoding and then decoding v gives an equal value, which encodes to the same
// bytes.
func (s suite) decode(t *rapid.T, v any) {
	canonical := s.codec.Canonical(v)
	decoded, err := s.codec.Decode(canonical)
	if err != nil {
		t.Fatalf("%v\n%#v\n%x", err, v, canonical)
	}
	if again := s.codec.Canonical(decoded); !bytes.Equal(canonical, again) {
		t.Fatalf("bytes differ after decoding:\n%x\n%x", canonical, again)
	}
	if !equal(v, decoded) {
		t.Fatalf("decoded differs:\n%#v\n%#v", v, decoded)
	}
}

// decodeGarbage alters, truncates or extends the encoding of v. It checks that the decoder either
// refuses the bytes, or returns a value that encodes to exactly those bytes.
func (s suite) decodeGarbage(t *rapid.T, v any) {
	b := s.codec.Canonical(v)
	at := rapid.IntRange(0, len(b)-1).Draw(t, "at")
	switch rapid.IntRange(0, 2).Draw(t, "damage") {
	case 0:
		b[at] = rapid.Byte().Draw(t, "byte")
	case 1:
		if _, err := s.codec.Decode(b[:at]); err == nil {
			t.Fatalf("accepted %x, which is cut", b[:at])
		}
	case 2:
		b = append(b, rapid.Byte().Draw(t, "byte"))
		if _, err := s.codec.Decode(b); err == nil {
			t.Fatalf("accepted %x, which is too long", b)
		}
	}
	decoded, err := s.codec.Decode(b)
	if err != nil {
		return
	}
	if again := s.codec.Canonical(decoded); !bytes.Equal(b, again) {
		t.Fatalf("accepted bytes that are not canonical:\n%x\n%x", b, again)
	}
}

// diff tests codec.Diff. It copies the value `before`, changes one boolean, number, string or byte
// slice inside the copy, and checks that Diff reports exactly that change.
func (s suite) diff(t *rapid.T, before any) {
	after := s.codec.Clone(before)
	changed, ok := changeOne(t, &after)
	if !ok {
		return
	}
	changes := codec.Diff(before, after)
	if len(changes) != 1 || changes[0].Kind != codec.Changed {
		t.Fatalf("changed %s, got %+v", changed.path, changes)
	}
	if changed.exact && changes[0].Path != changed.path {
		t.Fatalf("changed %s, got %+v", changed.path, changes)
	}
	if changes[0].Before == changes[0].After {
		t.Fatalf("change shows no difference: %+v", changes[0])
	}
}

// json checks that the codec's JSON output for v is valid and compact, and does not depend on the
// iteration order of maps.
func (s suite) json(t *rapid.T, v any) {
	view := s.codec.AppendJSON([]byte("before"), v)
	text, ok := bytes.CutPrefix(view, []byte("before"))
	if !ok {
		t.Fatalf("overwrote what it should append to: %s", view)
	}
	var parsed any
	if err := json.Unmarshal(text, &parsed); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil || !bytes.Equal(compact.Bytes(), text) {
		t.Fatalf("view is not compact (%v): %s", err, text)
	}
	if again := s.codec.AppendJSON(nil, s.codec.Clone(v)); !bytes.Equal(text, again) {
		t.Fatalf("clone has another view:\n%s\n%s", text, again)
	}
}

// pieces checks that encoding and decoding in pieces of any size give the same results as in one
// piece.
func (s suite) pieces(t *rapid.T, v any) {
	canonical := s.codec.Canonical(v)
	size := rapid.IntRange(1, 40).Draw(t, "size")
	var got []byte
	err := s.codec.AppendPieces(v, size, func(piece []byte) error {
		if len(got)%size != 0 || len(piece) > size || len(piece) == 0 {
			t.Fatalf("a piece of %d bytes after %d, want pieces of %d", len(piece), len(got), size)
		}
		got = append(got, piece...)
		return nil
	})
	if err != nil || !bytes.Equal(got, canonical) {
		t.Fatalf("in pieces of %d: %x (%v), want %x", size, got, err, canonical)
	}
	if rapid.Bool().Draw(t, "damaged") {
		canonical[rapid.IntRange(0, len(canonical)-1).Draw(t, "at")] ^= rapid.Byte().Draw(t, "flip")
	}
	want, wrong := s.codec.DecodeCompatible(canonical)
	rest, shared := canonical, make([]byte, size)
	decoded, err := s.codec.DecodePieces(uint64(len(canonical)), func() ([]byte, error) {
		if len(rest) == 0 {
			t.Fatal("asked for more than there is")
		}
		n := copy(shared, rest)
		rest = rest[n:]
		return shared[:n], nil
	})
	if fmt.Sprint(err) != fmt.Sprint(wrong) || err == nil && !equal(want, decoded) {
		t.Fatalf("in pieces of %d: %#v, %v; whole: %#v, %v", size, decoded, err, want, wrong)
	}
}
