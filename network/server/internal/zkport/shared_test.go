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

func TestReleasedBodyCanBeRetained(t *testing.T) {
	s := sharedBodies{budget: &budget{limit: 100}, seed: maphash.MakeSeed(), byHash: map[uint64]*sharedBody{}}
	body := s.acquire([]byte("abc"))
	s.release(body)
	s.retain(body)
	s.retain(body)
	if equal := s.acquire([]byte("abc")); equal != body || s.budget.used.Load() != 3 {
		t.Errorf("an equal response gets %+v, and %d bytes are counted", equal, s.budget.used.Load())
	}
	for range 3 {
		s.release(body)
	}
	if s.budget.used.Load() != 0 || len(s.byHash) != 0 {
		t.Errorf("%d bytes and %d bodies are left", s.budget.used.Load(), len(s.byHash))
	}
}
