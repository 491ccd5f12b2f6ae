package metric

import "sync"

// Coalescer computes a value for one caller at a time. All callers that were waiting when a
// computation began share its result, so none gets a value that is older than its call.
type Coalescer[T any] struct {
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

// Get returns the result of a computation that began after Get was called. Concurrent callers share
// one computation, so Get may return another caller's result without calling compute.
func (c *Coalescer[T]) Get(compute func() T) T {
	value, _ := c.GetUnless(nil, compute)
	return value
}

// GetUnless is like Get, but may give up and report false once abandoned is closed. At most two callers stay,
// to compute for the others, so those whose connections have ended do not pile up.
func (c *Coalescer[T]) GetUnless(abandoned <-chan struct{}, compute func() T) (value T, ok bool) {
	c.mu.Lock()
	if shared := c.next; shared != nil {
		c.mu.Unlock()
		select {
		case <-shared.done:
			return shared.value, true
		case <-abandoned:
			return value, false
		}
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
	return own.value, true
}
