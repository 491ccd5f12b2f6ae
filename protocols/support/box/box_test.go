package box_test

import (
	"fmt"
	"runtime"
	"strconv"
	"testing"

	"quorumlab/protocols/support/box"
)

// item is a struct with a pointer in it, which the garbage collector must see.
type item struct {
	Number int
	Text   string
}

func (i item) String() string { return i.Text }

func TestValuesEqualOrdinaryOnesAndSurviveCollection(t *testing.T) {
	var stringers box.Allocator[fmt.Stringer, item]
	var anys box.Allocator[any, item]
	var kept []any
	for i := range 1000 {
		value := item{i, strconv.Itoa(i * 1000)}
		kept = append(kept, box.New(&stringers, value), box.New(&anys, value))
		if i%100 == 0 {
			runtime.GC()
		}
	}
	for i, got := range kept {
		if want := (item{i / 2, strconv.Itoa(i / 2 * 1000)}); got != any(want) || got.(fmt.Stringer).String() != want.Text {
			t.Fatalf("value %d is %#v, want %#v", i, got, want)
		}
	}
}

func TestPointerSizedTypeIsRefused(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	box.New(new(box.Allocator[any, struct{ P *int }]), struct{ P *int }{})
}

// sink keeps the compiler from putting the benchmarks' values on the stack.
var sink fmt.Stringer

func BenchmarkAllocator(b *testing.B) {
	var a box.Allocator[fmt.Stringer, item]
	for i := 0; b.Loop(); i++ {
		sink = box.New(&a, item{Number: i})
	}
}

func BenchmarkConversion(b *testing.B) {
	for i := 0; b.Loop(); i++ {
		sink = item{Number: i}
	}
}
