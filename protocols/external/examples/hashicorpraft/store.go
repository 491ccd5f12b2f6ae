package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/hashicorp/raft"

	"quorumlab/network/wasi/wasidisk"
)

// store implements raft.LogStore and raft.StableStore with one append-only file. The library has no
// durable store of its own, and the usual one, raft-boltdb, needs mmap, which WASI lacks. This one
// behaves like raft-boltdb: each write is atomic, and is durable before it becomes visible; writers
// take turns; readers do not wait for them; and the log may have gaps.
type store struct {
	// fsync makes the file durable.
	fsync func(*os.File) error
	// fileMutex is held during a write and its fsync.
	fileMutex sync.Mutex
	file      *os.File

	// mutex guards entries and values.
	mutex   sync.Mutex
	entries map[uint64]raft.Log
	values  map[string][]byte
}

// record is one atomic write. In the file it is a line with a checksum and JSON.
type record struct {
	Entries []*raft.Log       `json:",omitempty"`
	Values  map[string][]byte `json:",omitempty"`
	// DeleteMin and DeleteMax are the first and the last index to delete.
	DeleteMin, DeleteMax uint64 `json:",omitempty"`
}

// formatLine returns the line of the file that holds a record's JSON.
func formatLine(data []byte) []byte {
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(data), data)
}

// openStore reads or creates the store in a folder, and cuts off a torn last record.
func openStore(folder string) (*store, error) {
	file, err := os.OpenFile(filepath.Join(folder, "log"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(file)
	if err != nil {
		return nil, err
	}
	s := &store{fsync: wasidisk.Sync, file: file, entries: map[uint64]raft.Log{}, values: map[string][]byte{}}
	intactBytes := 0
	for line := range bytes.Lines(content) {
		var r record
		_, data, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
		if !bytes.Equal(line, formatLine(data)) || json.Unmarshal(data, &r) != nil {
			break
		}
		s.apply(r)
		intactBytes += len(line)
	}
	// The previous process may have crashed before the fsync of a record that is now visible.
	return s, errors.Join(file.Truncate(int64(intactBytes)), s.fsync(file), syncFolder(folder))
}

// syncFolder makes the names in a folder durable.
func syncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	defer folder.Close()
	return wasidisk.Sync(folder)
}

// write makes a record durable, and then visible.
func (s *store) write(r record) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	s.fileMutex.Lock()
	defer s.fileMutex.Unlock()
	if _, err := s.file.Write(formatLine(data)); err != nil {
		return err
	}
	if err := s.fsync(s.file); err != nil {
		return err
	}
	s.checkTerm(r)
	s.apply(r)
	return nil
}

// termKey is the key under which the library stores its current term.
const termKey = "CurrentTerm"

// checkTerm ends the program if a record lowers the term, which "increases monotonically" (the Raft
// paper, figure 2). Few runs would go on to show the harm that this can do.
func (s *store) checkTerm(r record) {
	term, err := strconv.ParseUint(string(r.Values[termKey]), 10, 64)
	if old, _ := s.GetUint64([]byte(termKey)); err == nil && term < old {
		panic(fmt.Sprintf("the stored term falls from %d to %d", old, term))
	}
}

// apply makes a record visible.
func (s *store) apply(r record) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, entry := range r.Entries {
		s.entries[entry.Index] = *entry
	}
	maps.Copy(s.values, r.Values)
	for index := r.DeleteMin; index <= r.DeleteMax; index++ {
		delete(s.entries, index)
	}
}

// indexRange returns the first and the last index, which are 0 if the log is empty.
func (s *store) indexRange() (first, last uint64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.entries) == 0 {
		return 0, 0
	}
	indexes := slices.Collect(maps.Keys(s.entries))
	return slices.Min(indexes), slices.Max(indexes)
}

// FirstIndex implements raft.LogStore.
func (s *store) FirstIndex() (uint64, error) {
	first, _ := s.indexRange()
	return first, nil
}

// LastIndex implements raft.LogStore.
func (s *store) LastIndex() (uint64, error) {
	_, last := s.indexRange()
	return last, nil
}

// GetLog implements raft.LogStore.
func (s *store) GetLog(index uint64, entry *raft.Log) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	found, exists := s.entries[index]
	if !exists {
		return raft.ErrLogNotFound
	}
	*entry = found
	return nil
}

// StoreLog implements raft.LogStore.
func (s *store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (s *store) StoreLogs(entries []*raft.Log) error { return s.write(record{Entries: entries}) }

// DeleteRange implements raft.LogStore.
func (s *store) DeleteRange(first, last uint64) error {
	return s.write(record{DeleteMin: first, DeleteMax: last})
}

// Set implements raft.StableStore.
func (s *store) Set(key, value []byte) error {
	return s.write(record{Values: map[string][]byte{string(key): value}})
}

// Get implements raft.StableStore.
func (s *store) Get(key []byte) ([]byte, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.values[string(key)], nil
}

// SetUint64 implements raft.StableStore.
func (s *store) SetUint64(key []byte, value uint64) error {
	return s.Set(key, strconv.AppendUint(nil, value, 10))
}

// GetUint64 implements raft.StableStore.
func (s *store) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	if value == nil {
		return 0, err
	}
	return strconv.ParseUint(string(value), 10, 64)
}
