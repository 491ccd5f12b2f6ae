package codec_test

import (
	"reflect"
	"testing"

	"quorumlab/protocols/codec"
)

// compared has a field of each kind that Equal treats in its own way.
type compared struct {
	Signed   int8
	Unsigned uint64
	Flag     bool
	Text     string
	List     []int
	Table    map[int]int
	Inner    any
	hidden   any
}

func TestEqualAgreesWithDeepEqual(t *testing.T) {
	shared := []int{1, 2}
	values := func() []any {
		return []any{
			nil, 1, int64(1), uint(1), "", "a", true, false,
			[1]int{1},
			[1]int{2},
			new(1), new(2),
			compared{},
			compared{Signed: -1},
			compared{Unsigned: 1},
			compared{Flag: true},
			compared{Text: "a"},
			compared{List: shared},
			compared{List: shared[:1]},
			compared{List: shared[1:]},
			compared{List: []int{1, 2}},
			compared{List: []int{}},
			compared{Table: map[int]int{1: 1}},
			compared{Table: map[int]int{1: 2}},
			compared{Inner: 1},
			compared{Inner: int64(1)},
			compared{Inner: compared{List: shared}},
			compared{hidden: 1},
			compared{hidden: 2},
			struct{ List []int }{shared},
			struct{ List []int }{shared[:1]},
			struct{ List []int }{},
			struct{ List []int }{[]int{}},
			struct{ Inner any }{1},
			struct{ Inner any }{2},
			struct{ Inner any }{},
			struct{ hidden any }{1},
			struct{ hidden any }{2},
		}
	}
	for _, a := range values() {
		for _, b := range values() {
			if got, want := codec.Equal(a, b), reflect.DeepEqual(a, b); got != want {
				t.Errorf("Equal(%#v, %#v) is %v", a, b, got)
			}
		}
	}
}

// Random pairs of values hardly ever differ only in a type.
func TestCodecEqualTellsTypesApart(t *testing.T) {
	c := newCodec(t)
	values := []any{nil, false, 0, int64(0), uint64(0), zxid(0), "", level(""), []byte(nil), digest(nil), remove{}, &remove{}, (*remove)(nil), (*node)(nil)}
	for i, a := range values {
		for j, b := range values {
			if c.Equal(a, b) != (i == j) || c.Equal(labelled{Inner: a}, labelled{Inner: b}) != (i == j) {
				t.Errorf("Equal is wrong for %#v and %#v", a, b)
			}
		}
	}
}

func BenchmarkEqualCopies(b *testing.B) {
	type entry struct {
		Client, Request uint64
		Command         any
	}
	original := entry{1, 2, compared{List: []int{1, 2, 3}}}
	var x, y any = original, original
	for b.Loop() {
		codec.Equal(x, y)
	}
}
