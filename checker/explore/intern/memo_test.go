package intern_test

import (
	"testing"

	"quorumlab/checker/explore/intern"
)

func TestMemo(t *testing.T) {
	var m intern.Memo
	if _, ok := m.Get(0, 0); ok {
		t.Error("an empty memo knows something")
	}
	const n = 3000
	for i := range uint32(n) {
		m.Put(i, i/2, 7*i)
		m.Put(i, i/2, 7*i)
	}
	for i := range uint32(n) {
		if got, ok := m.Get(i, i/2); !ok || got != 7*i {
			t.Fatalf("%d is remembered as %d, %t", i, got, ok)
		}
		if _, ok := m.Get(i, i/2+1); ok {
			t.Fatalf("%d is remembered for what it was not", i)
		}
	}
	for i := range uint32(n) { // Many pairs share a new first number.
		if _, ok := m.Get(n, i); ok {
			t.Fatalf("%d is remembered before it is put", i)
		}
		m.Put(n, i, 5*i)
	}
	for i := range uint32(n) {
		if got, ok := m.Get(n, i); !ok || got != 5*i {
			t.Fatalf("%d is remembered as %d, %t", i, got, ok)
		}
	}
}
