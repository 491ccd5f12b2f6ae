package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

func TestStoreCutsOffATornRecord(t *testing.T) {
	folder := t.TempDir()
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	open := func() *store {
		s, err := openStore(folder)
		check(err)
		t.Cleanup(func() { s.file.Close() })
		return s
	}
	s := open()
	check(s.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}, {Index: 3}}), s.DeleteRange(1, 1), s.StoreLog(&raft.Log{Index: 4}))
	info, err := s.file.Stat()
	check(err)
	check(os.Truncate(filepath.Join(folder, "log"), info.Size()-1))
	check(open().SetUint64([]byte("term"), 7))

	s = open()
	first, last := s.indexRange()
	if term, _ := s.GetUint64([]byte("term")); first != 2 || last != 3 || term != 7 {
		t.Errorf("the store has the entries %d to %d and term %d, want 2 to 3 and term 7", first, last, term)
	}
}
