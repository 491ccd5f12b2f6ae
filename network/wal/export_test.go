package wal

import "runtime"

// AwaitClosing returns once another goroutine has called Close.
func (s *Store) AwaitClosing() {
	for closing := false; !closing; runtime.Gosched() {
		s.mu.Lock()
		closing = s.closing
		s.mu.Unlock()
	}
}
