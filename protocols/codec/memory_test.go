package codec

import (
	"fmt"
	"reflect"
	"testing"
	"unsafe"
)

type (
	word      struct{ Only map[string]int }
	wordInOne [1]word
	pair      struct{ One, Two map[string]int }
	nothing   struct{}
)

func (word) String() string { return "word" }
func (pair) String() string { return "pair" }

// TestLayoutOfInterfaces fails if a new Go lays interfaces out in another way than the
// walks over memory assume: then box has to change.
func TestLayoutOfInterfaces(t *testing.T) {
	if unsafe.Sizeof(ifaceHeader{}) != unsafe.Sizeof(any(nil)) {
		t.Fatal("an interface is not two words")
	}
	m := map[string]int{"a": 1}
	for _, test := range []struct {
		v      any
		isWord bool
	}{
		{m, true},
		{&pair{m, nil}, true},
		{word{m}, true},
		{wordInOne{{m}}, true},
		{pair{nil, m}, false},
		{nothing{}, false},
		{[0]word{}, false},
		{uint8(7), false},
		{uint64(1 << 40), false},
		{"text", false},
		{[]int{1, 2}, false},
		{[2]any{"text", m}, false},
	} {
		typ := reflect.TypeOf(test.v)
		memory := memoryOf(typ)
		b := (*ifaceHeader)(unsafe.Pointer(&test.v))
		if memory.isWord != test.isWord || b.kind != typeAddress(typ) {
			t.Errorf("%s: word %v, type at %p, want %v, %p", typ, memory.isWord, b.kind, test.isWord, typeAddress(typ))
		}
		if got := reflect.NewAt(typ, memory.in(b)).Elem().Interface(); !reflect.DeepEqual(got, test.v) {
			t.Errorf("%s: the box leads to %v, want %v", typ, got, test.v)
		}
		if got := memory.at(memory.in(b)); got.Type() != typ || !got.CanSet() || !reflect.DeepEqual(got.Interface(), test.v) {
			t.Errorf("%s: there is %v, want %v", typ, got, test.v)
		}
	}
	for _, v := range []fmt.Stringer{word{m}, pair{nil, m}, &pair{m, nil}} {
		typ := typeIn(unsafe.Pointer(&v), true)
		if typ != reflect.TypeOf(v) {
			t.Fatalf("an interface with methods holds %v, found %v", reflect.TypeOf(v), typ)
		}
		memory := memoryOf(typ)
		if got := memory.at(memory.in((*ifaceHeader)(unsafe.Pointer(&v)))).Interface(); !reflect.DeepEqual(got, v) {
			t.Errorf("%s: a box with methods leads to %v, want %v", typ, got, v)
		}
	}
}

// TestLayoutOfSlices is its like for sliceHeader.
func TestLayoutOfSlices(t *testing.T) {
	slice := make([]int16, 2, 5)
	want := sliceHeader{unsafe.Pointer(&slice[0]), 2, 5}
	if got := *(*sliceHeader)(unsafe.Pointer(&slice)); got != want || unsafe.Sizeof(got) != unsafe.Sizeof(slice) {
		t.Errorf("a slice is %+v in memory, want %+v", got, want)
	}
	var none []int16
	if got := *(*sliceHeader)(unsafe.Pointer(&none)); got != (sliceHeader{}) {
		t.Errorf("a nil slice is %+v in memory", got)
	}
	for _, empty := range [][]nothing{{}, make([]nothing, 3)} {
		if (*sliceHeader)(unsafe.Pointer(&empty)).data == nil {
			t.Error("a slice that is not nil is nil in memory")
		}
	}
}
