package zkport

import (
	"hash/maphash"
	"testing"
)

func TestSharedBodyLastsUntilItsLastRelease(t *testing.T) {
	s := sharedBodies{budget: &budget{limit: 100}, seed: maphash.MakeSeed(), byHash: map[uint64]*sharedBody{}}
	content := []byte("abc")
	first, second := s.acquire(content), s.acquire(content)
	clear(content)
	if s.release(first); first != second || string(second.bytes) != "abc" || s.budget.used.Load() != 3 || len(s.byHash) != 1 {
		t.Errorf("the second writer has %+v, and %d bytes are counted", second, s.budget.used.Load())
	}
	second.bytes = []byte("xyz") // Now the hashes of different contents collide.
	third := s.acquire([]byte("abc"))
	if s.release(second); string(third.bytes) != "abc" || s.byHash[third.hash] != third {
		t.Errorf("after a collision, the writer has %+v of %v", third, s.byHash)
	}
}
