package wal_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/network/wal"
)

// TestLabel: a folder keeps what it is given, for its owner, and data without a label belong to
// nobody knows whom.
func TestLabel(t *testing.T) {
	dir := t.TempDir()
	open := func(identity string) *wal.Store {
		s := wal.New(dir, wal.Options{Codec: recordCodec(t), Identity: identity})
		t.Cleanup(func() { s.Close() })
		return s
	}
	s := open("a")
	if label, err := s.Label(); label != nil || err != nil {
		t.Fatalf("a new folder has the label %q, %v", label, err)
	}
	for _, label := range []string{"first", "second"} {
		if err := s.SetLabel([]byte(label)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.Recover(func(uint64, error) {}); err != nil {
		t.Fatal(err)
	}
	s.Close()
	again := open("a")
	if label, err := again.Label(); strings.TrimSpace(string(label)) != "second" || err != nil {
		t.Errorf("it keeps %q, %v", label, err)
	}
	again.Close()
	other := open("b")
	if _, err := other.Label(); err == nil || !strings.Contains(err.Error(), `belongs to "a"`) {
		t.Errorf("another owner is told %v", err)
	}
	other.Close()
	name := filepath.Join(dir, "founding")
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for at := range whole {
		damaged := bytes.Clone(whole)
		damaged[at] ^= 4
		for _, text := range [][]byte{damaged, whole[:at]} {
			if err := os.WriteFile(name, text, 0o600); err != nil {
				t.Fatal(err)
			}
			s := open("a")
			if label, err := s.Label(); string(label) != "second" || err != nil {
				t.Errorf("damaged at byte %d, of %d: %q, %v", at, len(text), label, err)
			}
			s.Close()
		}
	}
	for _, left := range []string{"founding-copy", "founding"} {
		os.Remove(filepath.Join(dir, left))
		s := open("a")
		if _, err := s.Label(); err == nil || !strings.Contains(err.Error(), "move the folder away") {
			t.Errorf("data without a whole label: %v", err)
		}
		s.Close()
	}
}
