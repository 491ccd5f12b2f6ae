package main

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"sync"
)

// newCommand returns 100 bytes: the writer as the key, and a value that begins with the command's number.
func newCommand(writer int, number uint64) []byte {
	command := make([]byte, 0, 100)
	command = binary.BigEndian.AppendUint32(command, uint32(writer))
	command = binary.BigEndian.AppendUint64(command, number)
	for len(command) < cap(command) {
		command = binary.BigEndian.AppendUint64(command, rand.Uint64()) // Zeros would favor a log that compresses.
	}
	return command
}

// store is the state machine of all systems.
type store struct {
	mu     sync.Mutex
	values map[uint32]string
}

func newStore() *store { return &store{values: map[uint32]string{}} }

func numberOf(value string) uint64 {
	if value == "" {
		return 0
	}
	return binary.BigEndian.Uint64([]byte(value[:8]))
}

// Apply accepts only a writer's next command, so that the last number proves that none before it is missing.
func (s *store) Apply(command []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	key, value := binary.BigEndian.Uint32(command), string(command[4:])
	isNext := numberOf(value) == numberOf(s.values[key])+1
	if isNext {
		s.values[key] = value
	}
	return isNext
}

func (s *store) lastNumber(writer int) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return numberOf(s.values[uint32(writer)])
}

func (s *store) Snapshot() map[uint32]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.values)
}

func (s *store) Restore(values map[uint32]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.values)
	maps.Copy(s.values, values)
}
