package kv

import (
	"errors"
	"fmt"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// Journal is the key-value state machine for real servers. It executes the same commands as KV, the
// simple map that simulations use, but stores its keys compactly, so that it can hold millions and
// take snapshots cheaply.
type Journal struct {
	// Values holds the keys and their values.
	Values pages.Map
	// Revision counts the commands that have changed the content. Equal logs give equal revisions.
	Revision uint64
	// LoadedRevision is the revision after the last transaction of Load commands, which only logs of format 7 have.
	LoadedRevision uint64
	// Marked is a copy of the content that every replica took at the same log position, for
	// comparison.
	Marked MarkedState
	// Restoring is the restore that is in progress, or the one that has given the store its keys.
	Restoring restore.State
}

// MarkedState is a copy of the key-value store that lets an operator compare the replicas. A
// replicated command, Mark, makes every replica take such a copy at the same log position. The copy
// is dropped after many further changes, to limit the memory that it retains.
type MarkedState struct {
	// Name is the name given in the command that requested the copy, or "" if there is no copy.
	Name string
	// Revision is the store's revision when the copy was taken.
	Revision uint64
	// Values holds the copied keys and values.
	Values pages.Map
	// Bytes is the total size of the commands applied since the copy was taken.
	Bytes int
}

// To compare the replicas' data, each replica keeps a copy of its store as of the same point in the
// log. The copy is dropped after markChanges further changes, or after markBytes bytes of further
// commands.
const (
	markChanges = 1024
	markBytes   = 32 << 20
)

// journalSnapshot is a snapshot of a Journal, the compact key-value store. If the encoding of its
// keys and values changes, the name under which this type is registered must change too, so that
// older snapshots are refused.
type journalSnapshot struct {
	Revision       uint64
	Values         pages.Map
	LoadedRevision uint64
	Restoring      restore.State
}

// journalPart is one chunk of a snapshot of the compact key-value store. The store's revisions and
// its number of keys are repeated in every chunk.
type journalPart struct {
	Revision       uint64
	Count          int
	Values         pages.Part
	LoadedRevision uint64
}

// get returns the value of a key, and whether the key exists.
func (j *Journal) get(key string) Result {
	value, found := j.Values.Get(key)
	return Result{Value: strings.Clone(value), Found: found} // A session may keep the result, which must not retain the page.
}

// set stores a value under a key, and increments the store's revision.
func (j *Journal) set(key, value string) {
	j.Values.Set(key, value)
	j.Revision++
}

// remove deletes a key and reports whether it existed. If so, it increments the store's revision.
func (j *Journal) remove(key string) bool {
	found := j.Values.Remove(key)
	if found {
		j.Revision++
	}
	return found
}

// NewJournal returns an empty Journal, the key-value state machine that real servers use. Unlike
// the plain store KV, it counts its changes and takes cheap snapshots.
func NewJournal() *Journal { return &Journal{} }

// Apply executes a key-value command or transaction and returns its result. A Mark command instead
// makes the store keep a copy of its current content, so that replicas can be compared.
func (j *Journal) Apply(command protocols.Command) protocols.Result {
	if c, ok := command.(Command); ok && c.Op == Mark {
		j.Marked = MarkedState{Name: c.Value, Revision: j.Revision, Values: j.Values.Copy()}
		return emptyResult
	}
	if part, ok := command.(restore.Part); ok {
		return j.Restoring.Apply(part, j.Revision > 0, restoreTarget{j})
	}
	t, _ := command.(Transaction)
	isLoad := len(t.Commands) > 0 && t.Commands[0].Op == Load
	if isLoad && j.Revision != j.LoadedRevision {
		return TransactionResult{Aborted: true, Error: "clients have written to the store"}
	}
	before := j.Revision
	result := apply(j, command)
	j.Revision = min(j.Revision, before+1) // A transaction counts as one change.
	if done, ok := result.(TransactionResult); ok && done.Aborted {
		j.Revision = before
	}
	if isLoad {
		j.LoadedRevision = j.Revision
	}
	if j.Revision > 0 {
		j.Restoring.Abandon()
	}
	if j.Marked.Name != "" {
		j.Marked.Bytes += SizeOf(command)
		if j.Revision-j.Marked.Revision > markChanges || j.Marked.Bytes > markBytes {
			j.Marked = MarkedState{}
		}
	}
	return result
}

// restoreTarget implements restore.Target.
type restoreTarget struct{ *Journal }

func (restoreTarget) Stage(staged *pages.Map, part restore.Part) error {
	restore.StageAsIs(staged, part)
	return nil
}

func (j restoreTarget) Replace(staged pages.Map, head restore.Head) error {
	j.Values = staged
	j.set(restore.AncestryKey, head.Ancestry)
	return nil
}

// Query answers a Get without changing the store. It reports false for any other command.
func (j *Journal) Query(command protocols.Command) (protocols.Result, bool) {
	return query(j, command)
}

// Snapshot returns a copy of the keys, the values and the revision. It is cheap, because the copy
// shares memory with the store until the store changes.
func (j *Journal) Snapshot() protocols.Record {
	return journalSnapshot{Revision: j.Revision, LoadedRevision: j.LoadedRevision, Values: j.Values.Copy(), Restoring: j.Restoring.Copy()}
}

// Restore replaces the store's content with that of a snapshot, or empties the store if the
// snapshot is nil. It panics if the record did not come from Journal.Snapshot.
func (j *Journal) Restore(snapshot protocols.Record) {
	var restored journalSnapshot
	if snapshot != nil {
		restored = snapshot.(journalSnapshot)
	}
	*j = Journal{Values: restored.Values.Copy(), Revision: restored.Revision, LoadedRevision: restored.LoadedRevision, Restoring: restored.Restoring.Copy()}
}

// SplitSnapshot cuts a snapshot of the store into chunks, so that it can be sent in several
// messages. No encoded chunk exceeds the given size in bytes.
func (j *Journal) SplitSnapshot(snapshot protocols.Record, size int) []protocols.Record {
	whole := snapshot.(journalSnapshot)
	var parts []protocols.Record
	for _, part := range whole.Values.Split(size - partOverhead) {
		parts = append(parts, journalPart{Revision: whole.Revision, LoadedRevision: whole.LoadedRevision, Count: whole.Values.Count, Values: part})
	}
	if whole.Restoring.Parts > 0 {
		parts = append(parts, whole.Restoring.Split(size-partOverhead)...)
		parts = append(parts, journalSnapshot{Revision: whole.Revision, Restoring: whole.Restoring})
	}
	return parts
}

// ValidateSnapshot implements SnapshotValidator.
func (*Journal) ValidateSnapshot(snapshot protocols.Record) error {
	whole, isOwn := snapshot.(journalSnapshot)
	if !isOwn {
		return fmt.Errorf("kv: the snapshot of the journal is a %T", snapshot)
	}
	isValid := func([]byte, string) bool { return true }
	return errors.Join(whole.Values.Validate(isValid), whole.Restoring.Staged.Validate(isValid))
}

// JoinSnapshot rebuilds a snapshot from the chunks that SplitSnapshot returned, given in order. It
// returns an error if they are malformed.
func (j *Journal) JoinSnapshot(parts []protocols.Record) (protocols.Record, error) {
	if len(parts) == 0 {
		return nil, fmt.Errorf("kv: a Journal's snapshot of no parts")
	}
	var err error
	whole, hasRestore := parts[len(parts)-1].(journalSnapshot)
	if hasRestore {
		if parts, err = whole.Restoring.Join(parts[:len(parts)-1]); err != nil {
			return nil, fmt.Errorf("kv: a Journal's snapshot: %w", err)
		}
	}
	pieces := make([]pages.Part, len(parts))
	for i, record := range parts {
		part, ok := record.(journalPart)
		if !ok {
			return nil, fmt.Errorf("kv: a part of a Journal's snapshot is a %T", record)
		}
		whole.Revision, whole.LoadedRevision = part.Revision, part.LoadedRevision
		whole.Values.Count = part.Count
		pieces[i] = part.Values
	}
	if whole.Values.Groups, err = pages.Join(pieces); err != nil {
		return nil, fmt.Errorf("kv: a Journal's snapshot: %w", err)
	}
	return whole, nil
}
