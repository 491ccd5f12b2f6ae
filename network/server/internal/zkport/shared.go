package zkport

import (
	"bytes"
	"hash/maphash"
	"slices"
	"sync"
)

// Many clients often request the same thing at once. They then share the memory of a large
// response.

// sharedBodies holds the large responses that are being written to clients. Equal responses are
// stored only once, to save memory.
type sharedBodies struct {
	// budget counts the bytes of the stored responses against the memory limit for output.
	budget *budget
	seed   maphash.Seed

	mu     sync.Mutex
	byHash map[uint64]*sharedBody
}

// sharedBody is the encoding of a large response, without the header that differs between clients.
// All connections that are sending an equal response share it.
type sharedBody struct {
	bytes []byte
	hash  uint64
	// writers is the number of connections that are writing this response.
	writers int
}

// acquire returns a copy of content, an encoded response to a client. To save memory, all clients
// that are being sent an equal response at the same time share one copy. The caller must release
// the copy.
func (s *sharedBodies) acquire(content []byte) *sharedBody {
	hash := maphash.Bytes(s.seed, content)
	s.mu.Lock()
	defer s.mu.Unlock()
	body := s.byHash[hash]
	if body == nil || !bytes.Equal(body.bytes, content) {
		body = &sharedBody{bytes: slices.Clone(content), hash: hash}
	}
	s.addWriter(body)
	return body
}

// retain is like acquire for a response that acquire has returned before, and that may have been released
// since. Its cost does not depend on the response's size.
func (s *sharedBodies) retain(body *sharedBody) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addWriter(body)
}

// addWriter counts one more connection that writes body, and stores body if that is the only one. The
// caller holds s.mu.
func (s *sharedBodies) addWriter(body *sharedBody) {
	body.writers++
	if body.writers == 1 {
		s.byHash[body.hash] = body
		s.budget.add(len(body.bytes))
	}
}

// release records that one client connection no longer needs body, an encoded response that several
// connections share. The response is freed once no connection is sending it.
func (s *sharedBodies) release(body *sharedBody) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if body.writers--; body.writers > 0 {
		return
	}
	if s.byHash[body.hash] == body {
		delete(s.byHash, body.hash)
	}
	s.budget.add(-len(body.bytes))
}

// share returns the bytes of body, which may be nil, that fall to each of the connections that write it.
func (s *sharedBodies) share(body *sharedBody) int {
	if body == nil {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(body.bytes) / body.writers
}
