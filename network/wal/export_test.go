package wal

import (
	"fmt"
	"path/filepath"
	"runtime"
)

// AwaitClosing returns once another goroutine has called Close.
func (s *Store) AwaitClosing() {
	for closing := false; !closing; runtime.Gosched() {
		s.mu.Lock()
		closing = s.closing
		s.mu.Unlock()
	}
}

// FrameFarAhead returns a valid frame for the segment at the given path. It claims that many more frames
// were synced than a test writes.
func FrameFarAhead(path string) []byte {
	var first uint64
	fmt.Sscanf(filepath.Base(path), segmentName, &first)
	f := frame{kind: kindTruncate, sequence: first + 1000, syncedSequence: first + 999}
	header := make([]byte, headerBytes)
	f.putHeader(header, first)
	return header
}
