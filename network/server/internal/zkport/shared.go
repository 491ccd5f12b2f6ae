package zkport

import (
	"bytes"
	"hash/maphash"
	"slices"
	"sync"
)

// Many clients often request the same thing at once. They then share the memory of a large
// response, and the work of computing a status report.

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
		s.byHash[hash] = body
		s.budget.add(len(content))
	}
	body.writers++
	return body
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

// coalescer computes a value for one caller at a time. All callers that were waiting when a
// computation began share its result, so none gets a value that is older than its call.
type coalescer[T any] struct {
	mu sync.Mutex
	// current is the computation that is running, or nil.
	current *computation[T]
	// next is the computation that callers are waiting for and that begins when the running one
	// ends, or nil.
	next *computation[T]
}

// computation is one call of a function whose result several concurrent callers share.
type computation[T any] struct {
	// done is closed when value is set.
	done  chan struct{}
	value T
}

// get returns the result of a computation that began after get was called. Concurrent callers share
// one computation, so get may return another caller's result without calling compute.
func (c *coalescer[T]) get(compute func() T) T {
	c.mu.Lock()
	if shared := c.next; shared != nil {
		c.mu.Unlock()
		<-shared.done
		return shared.value
	}
	own := &computation[T]{done: make(chan struct{})}
	defer close(own.done)
	if previous := c.current; previous != nil {
		c.next = own
		c.mu.Unlock()
		<-previous.done
		c.mu.Lock()
	}
	c.current, c.next = own, nil
	c.mu.Unlock()
	own.value = compute()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current = nil
	return own.value
}
