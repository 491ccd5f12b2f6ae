package kv

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pages"
)

// Journal executes the same commands as a KV, for many keys. It numbers its changes: equal
// logs give equal numbers.
type Journal struct {
	Values pages.Map
	// Revision is the number of commands that changed something.
	Revision uint64
	Marked   Marked
}

// Marked is what a Journal held at the last Mark. It is dropped when much has changed
// since, so that it uses little memory.
type Marked struct {
	Name     string
	Revision uint64
	Values   pages.Map
	Bytes    int // of commands since then
}

// A mark is dropped after this many changes, or bytes of commands.
const (
	markChanges = 1024
	markBytes   = 32 << 20
)

// JournalPages is the record that Journal.Snapshot returns. Its name changes when the
// meaning of a page's content does: older ones are then refused.
type JournalPages struct {
	Revision uint64
	Values   pages.Map
}

// JournalPagesPart is a part of a JournalPages. Revision and Count are the same in all.
type JournalPagesPart struct {
	Revision uint64
	Count    int
	Values   pages.Part
}

func (j *Journal) get(key string) Result {
	value, found := j.Values.Get(key)
	return Result{Value: strings.Clone(value), Found: found} // the answer may be kept for long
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
		j.Marked = Marked{Name: c.Value, Revision: j.Revision, Values: j.Values.Copy()}
		return nothing
	}
	before := j.Revision
	result := apply(j, command)
	j.Revision = min(j.Revision, before+1) // however many keys it changed
	if done, ok := result.(TransactionResult); ok && done.Aborted {
		j.Revision = before
	}
	if j.Marked.Name != "" {
		j.Marked.Bytes += SizeOf(command)
		if j.Revision-j.Marked.Revision > markChanges || j.Marked.Bytes > markBytes {
			j.Marked = Marked{}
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
	return JournalPages{Revision: j.Revision, Values: j.Values.Copy()}
}

// Restore implements protocols.StateMachine. A record of another type panics.
func (j *Journal) Restore(snapshot protocols.Record) {
	var restored JournalPages
	if snapshot != nil {
		restored = snapshot.(JournalPages)
	}
	*j = Journal{Values: restored.Values.Copy(), Revision: restored.Revision}
}

// Divide implements Divisible. Pages that are too long are cut.
func (j *Journal) Divide(snapshot protocols.Record, size int) []protocols.Record {
	whole := snapshot.(JournalPages)
	var parts []protocols.Record
	for _, part := range whole.Values.Cut(size - partHead) {
		parts = append(parts, JournalPagesPart{Revision: whole.Revision, Count: whole.Values.Count, Values: part})
	}
	return parts
}

// Unite implements Divisible.
func (j *Journal) Unite(parts []protocols.Record) (protocols.Record, error) {
	if len(parts) == 0 {
		return nil, fmt.Errorf("machine: a Journal's snapshot of no parts")
	}
	var whole JournalPages
	pieces := make([]pages.Part, len(parts))
	for i, record := range parts {
		part, ok := record.(JournalPagesPart)
		if !ok {
			return nil, fmt.Errorf("machine: a part of a Journal's snapshot is a %T", record)
		}
		whole.Revision, whole.Values.Count = part.Revision, part.Count
		pieces[i] = part.Values
	}
	var err error
	if whole.Values.Shelves, err = pages.Join(pieces); err != nil {
		return nil, fmt.Errorf("machine: a Journal's snapshot: %w", err)
	}
	return whole, nil
}
