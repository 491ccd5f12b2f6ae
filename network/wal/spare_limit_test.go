package wal

import "testing"

func TestSpareFilesAreFullAndLimited(t *testing.T) {
	s := New("", Options{})
	if s.wantsSpare(defaultSegmentBytes - 1) {
		t.Error("a short file becomes a spare")
	}
	for len(s.spares) < 100 && s.wantsSpare(defaultSegmentBytes) {
		s.spares = append(s.spares, segment{fileBytes: defaultSegmentBytes})
	}
	if len(s.spares) != 32 {
		t.Errorf("there are %d spares of 4 MiB, want 32", len(s.spares))
	}
}
