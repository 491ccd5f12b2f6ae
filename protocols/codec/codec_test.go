package codec_test

import (
	"bytes"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

type withFunc struct{ Inner []struct{ Call func() } }

type withChannel struct{ Done chan int }

type hidden struct{ Inner struct{ secret int } }

type withPointer struct{ Next *withPointer }

type withPointers struct{ Nodes map[string][]*node }

type withFloat struct{ Load [2]float64 }

type withAddress struct{ Raw unsafe.Pointer }

type withAnyKey struct{ Seen map[any]int }

type withFloatKey struct {
	Seen map[struct{ Load float32 }]int
}

type withNames struct {
	ID int
	Id int // shows as ID does
}

type withTime struct{ At time.Time }

func TestNewCodecNamesWhatIsNotPlainData(t *testing.T) {
	for _, test := range []struct {
		zero any
		want string
	}{
		{withFunc{}, "codec_test.withFunc.Inner[].Call: func() is not plain data"},
		{withChannel{}, "codec_test.withChannel.Done: chan int is not plain data"},
		{hidden{}, "codec_test.hidden.Inner.secret is not exported"},
		{withPointer{}, "codec_test.withPointer.Next: *codec_test.withPointer: a pointer may"},
		{withPointers{}, "codec_test.withPointers.Nodes[][]: *codec_test.node: a pointer may"},
		{withFloat{}, "codec_test.withFloat.Load[]: float64: floating point may"},
		{withAddress{}, "codec_test.withAddress.Raw: unsafe.Pointer is not plain data"},
		{withAnyKey{}, "codec_test.withAnyKey.Seen: interface {} cannot be"},
		{withFloatKey{}, "codec_test.withFloatKey.Seen[key].Load: float32 cannot be"},
		{withNames{}, `codec_test.withNames.Id and codec_test.withNames.ID would both show as "id"`},
		{(*withTime)(nil), "codec_test.withTime.At.wall is not exported"},
		{new(int), "*int: only pointers to structs"},
		{new(*node), "**codec_test.node: only pointers to structs"},
		{struct{ A int }{}, "a struct needs a name"},
		{uintptr(0), "uintptr is not plain data"},
		{nil, "is nil; use a zero value"},
	} {
		_, err := codec.NewCodec(codec.ByGoName(put{}, test.zero))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("NewCodec(%T): error %v, want %q", test.zero, err, test.want)
		}
	}
}

func TestNewCodecRefusesTagCollision(t *testing.T) {
	// The full names of these two types have the same hash (found by search).
	one := reflect.New(reflect.ArrayOf(620098, reflect.TypeFor[bool]())).Elem().Interface()
	two := reflect.New(reflect.ArrayOf(808216, reflect.TypeFor[bool]())).Elem().Interface()
	_, err := codec.NewCodec(codec.ByGoName(one, two))
	const want = `codec: the names "[620098]bool" and "[808216]bool" have the same tag`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}

func TestNewCodecTakesTypesTwiceAndInAnyOrder(t *testing.T) {
	one, err := codec.NewCodec(codec.ByGoName(put{}, (*remove)(nil), put{}, remove{}, role(0)))
	if err != nil {
		t.Fatal(err)
	}
	two, err := codec.NewCodec(codec.ByGoName(role(0), remove{}, (*remove)(nil), put{}))
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range []any{put{Key: "k"}, &remove{Key: "k"}, remove{Key: "k"}, role(1)} {
		if a, b := one.Canonical(v), two.Canonical(v); string(a) != string(b) {
			t.Errorf("%#v: bytes depend on the order of registration: %x, %x", v, a, b)
		}
	}
}

func TestUnregisteredTypeIsNamed(t *testing.T) {
	codec, err := codec.NewCodec(codec.ByGoName(labelled{}))
	if err != nil {
		t.Fatal(err)
	}
	const want = "the type codec_test.put is unknown; add it to the Types of its Protocol"
	v := labelled{Inner: put{}}
	dst, err := codec.AppendCanonical([]byte("kept"), v)
	if err == nil || err.Error() != want || string(dst) != "kept" {
		t.Errorf("AppendCanonical: %q, %v, want the error %q", dst, err, want)
	}
	for name, call := range map[string]func(){
		"Canonical":  func() { codec.Canonical(v) },
		"Clone":      func() { codec.Clone(v) },
		"Equal":      func() { codec.Equal(v, v) },
		"AppendJSON": func() { codec.AppendJSON(nil, v) },
	} {
		if got := panicOf(call); got != want {
			t.Errorf("%s panics with %q, want %q", name, got, want)
		}
	}
}

func TestCycleIsAnError(t *testing.T) {
	c, err := codec.NewCodec(codec.ByGoName([]any(nil)))
	if err != nil {
		t.Fatal(err)
	}
	cycle := []any{nil}
	other := []any{nil}
	cycle[0], other[0] = cycle, other
	if _, err := c.AppendCanonical(nil, cycle); err == nil {
		t.Error("AppendCanonical took a cycle")
	}
	const want = "codec: nested more than 1000 deep, perhaps a cycle"
	for name, call := range map[string]func(){
		"Clone":      func() { c.Clone(cycle) },
		"AppendJSON": func() { c.AppendJSON(nil, cycle) },
		"Diff":       func() { codec.Diff(cycle, other) },
	} {
		if got := panicOf(call); got != want {
			t.Errorf("%s panics with %q, want %q", name, got, want)
		}
	}
}

// panicOf returns the text of the error that call panics with, "" for none.
func panicOf(call func()) (text string) {
	defer func() {
		if err, ok := recover().(error); ok {
			text = err.Error()
		}
	}()
	call()
	return ""
}

func TestCloneDoesNotShareSpareCapacity(t *testing.T) {
	codec := newCodec(t)
	backing := []any{"first", "second"}
	original := &node{Log: backing[:0]}
	clone := codec.Clone(original).(*node)
	if clone.Log == nil {
		t.Error("empty became nil")
	}
	clone.Log = append(clone.Log, "overwritten")
	if backing[0] != "first" {
		t.Error("appending to the clone wrote to the original's array")
	}
}

func TestNilIsAValue(t *testing.T) {
	c := newCodec(t)
	if clone := c.Clone(nil); clone != nil {
		t.Errorf("clone of nil is %v", clone)
	}
	if v, err := c.Decode(c.Canonical(nil)); v != nil || err != nil {
		t.Errorf("nil came back as %v, %v", v, err)
	}
	if view := c.AppendJSON(nil, nil); string(view) != "null" {
		t.Errorf("nil shows as %s", view)
	}
	if changes := codec.Diff(nil, nil); len(changes) != 0 {
		t.Errorf("nil differs from nil: %+v", changes)
	}
	absent := labelled{Inner: (*node)(nil)}
	if clone := c.Clone(absent); !reflect.DeepEqual(clone, absent) {
		t.Errorf("clone of a nil node behind an interface is %#v", clone)
	}
}

// Run with -race this shows that a codec may be shared.
func TestCodecIsSharedByGoroutines(t *testing.T) {
	codec, n := newCodec(t), benchNode()
	canonical, view := codec.Canonical(n), codec.AppendJSON(nil, n)
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			for range 20 {
				clone := codec.Clone(n)
				decoded, err := codec.Decode(codec.Canonical(clone))
				if err != nil || string(codec.Canonical(decoded)) != string(canonical) {
					t.Errorf("bytes differ, %v", err)
				}
				if string(codec.AppendJSON(nil, clone)) != string(view) {
					t.Error("views differ")
				}
			}
		})
	}
	group.Wait()
}

// A program that has renamed or moved a Go type must still read the bytes of an earlier version.
func TestBytesDependOnTheRegisteredNameOnly(t *testing.T) {
	type before struct{ Key string }
	type after struct{ RenamedKey string }
	writer, err := codec.NewCodec(protocols.Types{"test.Put": before{}})
	if err != nil {
		t.Fatal(err)
	}
	reader, err := codec.NewCodec(protocols.Types{"test.Put": after{}})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := reader.Decode(writer.Canonical(before{"k"})); got != (after{"k"}) {
		t.Errorf("decoded %#v (error %v), want %#v", got, err, after{"k"})
	}
	one, other := codec.Encoder{Anonymous: true}, codec.Encoder{Anonymous: true}
	if a, b := one.Append(nil, before{"k"}), other.Append(nil, after{"k"}); !bytes.Equal(a, b) {
		t.Errorf("anonymous bytes differ: %x and %x", a, b)
	}
}

func TestNewCodecRefusesConflictingNames(t *testing.T) {
	for want, second := range map[string]protocols.Types{
		`are both named "a"`:         {"a": remove{}},
		`has two names, "a" and "b"`: {"b": put{}},
	} {
		if _, err := codec.NewCodec(protocols.Types{"a": put{}}, second); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

type private struct {
	scratch *int `codec:"-"`
	counts  []uint64
	event   protocols.Event
}

func TestWithUnexported(t *testing.T) {
	plain, err := codec.NewCodec()
	if err != nil {
		t.Fatal(err)
	}
	c, err := plain.WithUnexported(codec.ByGoName(&private{}))
	if err != nil {
		t.Fatal(err)
	}
	want := private{counts: []uint64{1, 2}, event: protocols.Persisted{Mark: 3}}
	given := want
	given.scratch = new(4)
	if got, err := c.Decode(c.Canonical(&given)); err != nil || !reflect.DeepEqual(got, &want) {
		t.Errorf("decoded %+v, %v; want %+v", got, err, want)
	}

	type key struct {
		Kept    int
		LeftOut int `codec:"-"`
	}
	for _, ambiguous := range []any{map[key]int{}, (*codec.Handle)(nil)} {
		if _, err := plain.WithUnexported(codec.ByGoName(ambiguous)); err == nil {
			t.Errorf("%T is accepted, although different values of it would have one encoding", ambiguous)
		}
	}
}
