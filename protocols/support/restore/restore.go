// Package restore replaces the state of an unused cluster with a backup, in one step. The tree of znodes, the journal of keys
// and each shard of a commit protocol do that through a [State].
//
// A backup may be larger than any log entry, so it comes as a series of [Part] commands. Their entries are staged where no
// client sees them. The last part makes them the whole state. A paused server may submit any part at any later time, so each
// is refused once clients have changed the data.
package restore

import (
	"encoding/binary"
	"errors"
	"iter"

	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
)

// Head describes one attempt to restore a backup. Each of its parts has it.
type Head struct {
	// ID identifies the attempt. Parts with the same ID and number must have the same entries.
	ID string
	// Ancestry describes the backup and those from which it descends. The cluster keeps it for its own backups.
	Ancestry string
	// Zxid is the highest zxid in a backup of znodes.
	Zxid int64
	// Time is that of the restored tree, in Unix milliseconds. A zxid from the clock must not seem to be ahead of it.
	Time int64
	// Floor is a zxid above which a tree continues. If it is 0, the tree leaves a fixed gap after Zxid.
	Floor int64
}

// Part is the command that carries some entries of a backup. Repeating it changes nothing. Its result is a [Result].
type Part struct {
	Head
	// Number counts the parts from 1.
	Number int
	// IsLast makes the entries of all parts the state.
	IsLast bool
	// Entries holds keys and values, as AppendEntry writes them.
	Entries string
}

// Size implements protocols.Sized.
func (p Part) Size() int { return len(p.Ancestry) + len(p.Entries) }

// AppendEntry appends a key and its value to the entries of a Part.
func AppendEntry(entries []byte, key, value string) []byte {
	entries = append(binary.AppendUvarint(entries, uint64(len(key))), key...)
	return append(binary.AppendUvarint(entries, uint64(len(value))), value...)
}

// All returns the part's keys and values, up to the first that is malformed.
func (p Part) All() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for scanner := (pages.Scanner{Rest: p.Entries}); scanner.Rest != ""; {
			if key, value := scanner.Text(), scanner.Text(); scanner.Failed || !yield(key, value) {
				return
			}
		}
	}
}

// Validate returns an error if All would leave out an entry.
func (p Part) Validate() error {
	for scanner := (pages.Scanner{Rest: p.Entries}); scanner.Rest != ""; {
		if _, _ = scanner.Text(), scanner.Text(); scanner.Failed {
			return errors.New("the entries are malformed")
		}
	}
	return nil
}

// Result is the answer to a Part.
type Result struct {
	// Refusal is one of the constants below, or "" if the part is staged or has completed the restore.
	Refusal string
	// Reason says what is Invalid.
	Reason string
}

// These are the reasons why a part has changed nothing. A commit protocol gives them as its refusal.
const (
	// Completed means that the last part of the same attempt has been applied.
	Completed = "restore-completed"
	// RestoredBefore means that another attempt has been completed.
	RestoredBefore = "restored-before"
	// InUse means that clients have changed the data.
	InUse = "in-use"
	// Superseded means that the earlier parts are gone, because another attempt has begun, or this one was taken for abandoned.
	Superseded = "restore-superseded"
	// Invalid means that the parts form no valid state.
	Invalid = "invalid-backup"
)

// A Target is a state that a backup can replace.
type Target interface {
	// Stage adds the entries of a part to those of the earlier ones.
	Stage(staged *pages.Map, part Part) error
	// Replace makes the staged entries the whole state, or returns an error and changes nothing.
	Replace(staged pages.Map, head Head) error
}

// State is the attempt that is in progress, or the one that has been completed. The zero value is neither.
type State struct {
	Head
	// Parts is the number of parts so far.
	Parts int
	// IsDone is true once the last part has been applied.
	IsDone bool
	// Staged holds the entries until then.
	Staged pages.Map
}

// InProgress reports whether parts are staged.
func (s *State) InProgress() bool { return s.Parts > 0 && !s.IsDone }

// Abandon drops the staged parts.
func (s *State) Abandon() {
	if s.InProgress() {
		*s = State{}
	}
}

// Check returns the refusal of a part, or "". isUsed says whether clients have changed the data.
func (s *State) Check(part Part, isUsed bool) (refusal string) {
	switch {
	case s.IsDone && s.ID == part.ID:
		return Completed
	case s.IsDone:
		return RestoredBefore
	case isUsed:
		return InUse
	case part.Number < 1, part.Number > s.partsOf(part.Head)+1:
		return Superseded
	}
	return ""
}

// partsOf returns how many parts of an attempt are staged.
func (s *State) partsOf(attempt Head) int {
	if s.ID != attempt.ID {
		return 0
	}
	return s.Parts
}

// Apply executes a part unless Check refuses it. An invalid one ends the attempt.
func (s *State) Apply(part Part, isUsed bool, target Target) Result {
	if refusal := s.Check(part, isUsed); refusal != "" || part.Number <= s.partsOf(part.Head) {
		return Result{Refusal: refusal}
	}
	next := State{Head: part.Head, Parts: part.Number, IsDone: part.IsLast}
	if part.Number > 1 {
		next.Staged = s.Staged
	}
	err := part.Validate()
	if err == nil {
		err = target.Stage(&next.Staged, part)
	}
	if err == nil && part.IsLast {
		err = target.Replace(next.Staged, part.Head)
		next.Staged = pages.Map{}
	}
	if err != nil {
		*s = State{}
		return Result{Refusal: Invalid, Reason: err.Error()}
	}
	*s = next
	return Result{}
}

// StageAsIs implements Target.Stage for a state that takes any entry.
func StageAsIs(staged *pages.Map, part Part) {
	for key, value := range part.All() {
		staged.Set(key, value)
	}
}

// LostParts returns empty parts to apply in place of an unreadable log record, so that a salvage loses only the entries
// in that record. later holds the commands after it. A replica must never call it.
func (s *State) LostParts(later iter.Seq[protocols.Command]) (parts []Part) {
	if s.IsDone {
		return nil
	}
	for command := range later {
		if next, isPart := command.(Part); isPart {
			for number := s.partsOf(next.Head) + 1; number < next.Number; number++ {
				parts = append(parts, Part{Head: next.Head, Number: number})
			}
			return parts
		}
	}
	if s.InProgress() {
		return []Part{{Head: s.Head, Number: s.Parts + 1, IsLast: true}}
	}
	return nil
}

// AncestryKey holds Head.Ancestry in a store of keys. No client can write a key that begins with a zero byte.
const AncestryKey = "\x00restore"
