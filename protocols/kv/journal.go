package kv

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pages"
)

// Journal is a state machine that executes the same commands as a KV, but stores its keys
// compactly, so that a real server can hold millions and take snapshots cheaply.
type Journal struct {
	// Values holds the keys and their values.
	Values pages.Map
	// Revision counts the commands that have changed the content. Equal logs give equal revisions.
	Revision uint64
	// Marked is the content at the last Mark command.
	Marked MarkedState
}

// MarkedState is the content of a Journal at a Mark command. It is dropped after many further
// changes, to limit the memory that it retains.
type MarkedState struct {
	// Name is the name of the mark, or "" if there is none.
	Name string
	// Revision is the revision of the Journal at the mark.
	Revision uint64
	// Values holds the keys and values at the mark.
	Values pages.Map
	// Bytes is the total size of the commands since the mark.
	Bytes int
}

// A mark is dropped after this many changes, or bytes of commands.
const (
	markChanges = 1024
	markBytes   = 32 << 20
)

// journalSnapshot is the record that Journal.Snapshot returns. If the format of pages changes, its
// name in Types must change too, so that older snapshots are refused.
type journalSnapshot struct {
	Revision uint64
	Values   pages.Map
}

// journalPart is one piece of a journalSnapshot. Revision and Count are the same in all pieces.
type journalPart struct {
	Revision uint64
	Count    int
	Values   pages.Part
}

func (j *Journal) get(key string) Result {
	value, found := j.Values.Get(key)
	return Result{Value: strings.Clone(value), Found: found} // A session may keep the result, which must not retain the page.
}

func (j *Journal) set(key, value string) {
	j.Values.Set(key, value)
	j.Revision++
}

func (j *Journal) remove(key string) bool {
	found := j.Values.Remove(key)
	if found {
		j.Revision++
	}
	return found
}

// NewJournal returns a Journal without keys.
func NewJournal() *Journal { return &Journal{} }

// Apply implements protocols.StateMachine, as KV does.
func (j *Journal) Apply(command protocols.Command) protocols.Result {
	if c, ok := command.(Command); ok && c.Op == Mark {
		j.Marked = MarkedState{Name: c.Value, Revision: j.Revision, Values: j.Values.Copy()}
		return emptyResult
	}
	before := j.Revision
	result := apply(j, command)
	j.Revision = min(j.Revision, before+1) // A transaction counts as one change.
	if done, ok := result.(TransactionResult); ok && done.Aborted {
		j.Revision = before
	}
	if j.Marked.Name != "" {
		j.Marked.Bytes += SizeOf(command)
		if j.Revision-j.Marked.Revision > markChanges || j.Marked.Bytes > markBytes {
			j.Marked = MarkedState{}
		}
	}
	return result
}

// Query implements protocols.StateMachine.
func (j *Journal) Query(command protocols.Command) (protocols.Result, bool) {
	return query(j, command)
}

// Snapshot implements protocols.StateMachine.
func (j *Journal) Snapshot() protocols.Record {
	return journalSnapshot{Revision: j.Revision, Values: j.Values.Copy()}
}

// Restore implements protocols.StateMachine. A record of another type panics.
func (j *Journal) Restore(snapshot protocols.Record) {
	var restored journalSnapshot
	if snapshot != nil {
		restored = snapshot.(journalSnapshot)
	}
	*j = Journal{Values: restored.Values.Copy(), Revision: restored.Revision}
}

// SplitSnapshot implements SnapshotSplitter.
func (j *Journal) SplitSnapshot(snapshot protocols.Record, size int) []protocols.Record {
	whole := snapshot.(journalSnapshot)
	var parts []protocols.Record
	for _, part := range whole.Values.Split(size - partOverhead) {
		parts = append(parts, journalPart{Revision: whole.Revision, Count: whole.Values.Count, Values: part})
	}
	return parts
}

// JoinSnapshot implements SnapshotSplitter.
func (j *Journal) JoinSnapshot(parts []protocols.Record) (protocols.Record, error) {
	if len(parts) == 0 {
		return nil, fmt.Errorf("kv: a Journal's snapshot of no parts")
	}
	var whole journalSnapshot
	pieces := make([]pages.Part, len(parts))
	for i, record := range parts {
		part, ok := record.(journalPart)
		if !ok {
			return nil, fmt.Errorf("kv: a part of a Journal's snapshot is a %T", record)
		}
		whole.Revision, whole.Values.Count = part.Revision, part.Count
		pieces[i] = part.Values
	}
	var err error
	if whole.Values.Groups, err = pages.Join(pieces); err != nil {
		return nil, fmt.Errorf("kv: a Journal's snapshot: %w", err)
	}
	return whole, nil
}
