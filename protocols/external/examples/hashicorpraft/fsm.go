package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// command is a read, a write or a compare-and-swap of Maelstrom's workload lin-kv.
type command struct {
	Type  string          `json:"type,omitempty"`
	Key   json.RawMessage `json:"key,omitempty"`
	Value json.RawMessage `json:"value,omitempty"`
	From  json.RawMessage `json:"from,omitempty"`
	To    json.RawMessage `json:"to,omitempty"`
}

// state is the content of a snapshot.
type state struct {
	// Index is the log index of the last command that has been applied.
	Index  uint64
	Values map[string]json.RawMessage
}

// fsm implements raft.FSM and raft.ConfigurationStore, and reports all that it applies.
type fsm struct {
	report func(note)
	// mutex guards state.Values against the reads that bypass the log.
	mutex sync.Mutex
	state state
}

// execute performs a command, and returns the reply.
func (f *fsm) execute(c command) body {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	result := okReply(c)
	switch old, exists := f.state.Values[string(c.Key)]; {
	case c.Type == "write":
		f.state.Values[string(c.Key)] = c.Value
	case !exists:
		return errorReply(keyDoesNotExist, "")
	case c.Type == "read":
		result.Value = old
	case !bytes.Equal(old, c.From):
		return errorReply(preconditionFailed, "")
	default:
		f.state.Values[string(c.Key)] = c.To
	}
	return result
}

// Apply executes a committed command.
func (f *fsm) Apply(entry *raft.Log) any {
	var c command
	exitOnError(json.Unmarshal(entry.Data, &c))
	f.state.Index = entry.Index
	f.report(note{Kind: "delivered", Term: entry.Term, Slot: entry.Index, Value: c})
	return f.execute(c)
}

// StoreConfiguration reports a committed membership change.
func (f *fsm) StoreConfiguration(index uint64, configuration raft.Configuration) {
	f.report(note{Kind: "configured", Slot: index, Members: votersOf(configuration)})
}

// Snapshot copies the state, because "Apply will be called concurrently with FSMSnapshot.Persist"
// (raft.FSM).
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(f.state)
	return snapshot(data), err
}

// Restore loads a snapshot. It "must discard all previous state" (raft.FSM).
func (f *fsm) Restore(source io.ReadCloser) error {
	var restored state
	if err := json.NewDecoder(source).Decode(&restored); err != nil {
		return err
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.state = restored
	f.report(note{Kind: "restored", Slot: restored.Index})
	return nil
}

// snapshot implements raft.FSMSnapshot.
type snapshot []byte

// Persist must "call sink.Close() when finished or call sink.Cancel() on error" (raft.FSMSnapshot).
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release has nothing to free.
func (snapshot) Release() {}
