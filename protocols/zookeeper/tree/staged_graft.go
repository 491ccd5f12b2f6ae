package tree

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
)

// A large subtree takes many log entries, and nobody may be left with half of it. So all its znodes are first
// replicated beside the tree, where clients do not see them. If that is interrupted, they are dropped. Once they
// are complete, any leader can go on to put them into the tree, a few at a time.

// StageGraft is the command that adds znodes to Tree.Staged. Its result is a GraftStatus, which has its ID and
// counts its part unless it was refused. Repeating it changes nothing.
type StageGraft struct {
	// ID identifies the graft, and is not 0.
	ID uint64
	// Root is as in Graft.
	Root string
	// Part is the number of this part, starting at 1.
	Part int
	// Last is true for the final part.
	Last bool
	// Nodes holds znodes for which IsNeededFor is true.
	Nodes []Znode
	// SparesNewer is false only in logs of format 7, where a graft reverts whatever has the name of one of its znodes. Like
	// the following fields, it counts in the first part.
	SparesNewer bool
	// Choices decides the conflicts.
	Choices Choices
	// IsFenced refuses the graft unless the ID of the latest is After. A paused server may submit a graft long after its
	// operator has begun another. Only a fenced graft takes the place of a fenced one that is being staged.
	IsFenced bool
	// After is 0 if there has been none.
	After uint64
}

// Size returns the approximate size of the znodes in bytes.
func (s StageGraft) Size() int { return Graft{Nodes: s.Nodes}.Size() }

// AdvanceGraft is the command that puts the next staged znodes into the tree, if all have been staged. Its
// result is a GraftStatus.
type AdvanceGraft struct {
	// Time is as in Graft.
	Time int64
}

// One AdvanceGraft takes at most GraftZnodesMax znodes, and ends with the one that exceeds GraftBytesMax. Clients
// wait while it is executed. A StageGraft should be about as large.
const (
	GraftZnodesMax = 2000
	GraftBytesMax  = 512 << 10
)

// GraftPhase says how far a staged graft has got. It is 0 if there is none.
type GraftPhase uint8

// These are the phases of a staged graft.
const (
	GraftReceiving GraftPhase = iota + 1
	GraftApplying
	GraftDone
)

// GraftStatus describes the latest staged graft.
type GraftStatus struct {
	// ID is StageGraft.ID.
	ID uint64
	// Phase is how far it has got.
	Phase GraftPhase
	// Parts is the number of parts that have been staged.
	Parts int
	// Result sums up the changes so far.
	Result GraftResult
	// Skipped holds the paths of the first znodes that could not be restored.
	Skipped []string
	// Conflicts holds the first conflicts.
	Conflicts []GraftChange
}

// skippedBytesMax is the total length at which the lists of a GraftStatus take no more paths.
const skippedBytesMax = 1000

// StagedGraft is the state of the latest staged graft.
type StagedGraft struct {
	GraftStatus
	// Root is as in Graft.
	Root string
	// Nodes holds the znodes in the form of Tree.Nodes, but with SparesNewer by their undoKey. It is empty once the graft is done.
	Nodes pages.Map
	// Next is the key of the first that has yet to be put into the tree.
	Next string
	// SparesNewer is as in StageGraft.
	SparesNewer bool
	// Choices is as in StageGraft.
	Choices Choices
	// IsFenced is as in StageGraft.
	IsFenced bool
	// CzxidMax is the highest czxid of the znodes.
	CzxidMax int64
	// Zxid is that of the latest step, or 0 before the first.
	Zxid int64
}

// StagedGraftPart is a chunk of a snapshot, with some of StagedGraft.Nodes.
type StagedGraftPart struct {
	// Nodes holds this chunk's share.
	Nodes pages.Part
}

func (t *Tree) stageGraft(part StageGraft) GraftStatus {
	s := &t.Staged
	mayBegin := t.Procedure() == NoProcedure || s.Phase == GraftReceiving && (part.IsFenced || !s.IsFenced)
	if part.Part == 1 && part.ID != s.ID && mayBegin && (!part.IsFenced || part.After == s.ID) {
		*s = StagedGraft{
			ID: part.ID, Phase: GraftReceiving, Root: part.Root, SparesNewer: part.SparesNewer, Choices: part.Choices, IsFenced: part.IsFenced,
		}
	}
	if part.ID != s.ID || s.Phase != GraftReceiving || part.Part != s.Parts+1 {
		return s.GraftStatus
	}
	for i := range part.Nodes {
		z := &part.Nodes[i]
		switch n := nodeOf(z); {
		case !z.isValid() || s.SparesNewer && z.Czxid > MaxLoadedZxid:
			s.record([]GraftChange{{Path: z.Path, Action: GraftSkips}})
		case s.SparesNewer:
			s.Nodes.Set(undoKey(z.Path), n.pack())
			s.CzxidMax = max(s.CzxidMax, z.Czxid)
		default:
			s.Nodes.Set(nodeKey(z.Path), n.pack())
		}
	}
	s.Parts++
	if part.Last {
		s.Phase = GraftApplying
	}
	return s.GraftStatus
}

// isValid reports whether the znode's path and time to live can be stored.
func (z *Znode) isValid() bool { return ValidPath(z.Path) && 0 <= z.TTL && z.TTL <= maxTTL }

func (s *GraftStatus) record(changes []GraftChange) {
	s.Result.count(changes)
	bytes := 0
	for _, path := range s.Skipped {
		bytes += len(path)
	}
	for _, conflict := range s.Conflicts {
		bytes += len(conflict.Path)
	}
	for _, change := range changes {
		if change.Action == GraftSkips && bytes < skippedBytesMax {
			s.Skipped = append(slices.Clip(s.Skipped), change.Path) // Snapshots share the list.
			bytes += len(change.Path)
		} else if change.Action == GraftConflicts && (bytes < skippedBytesMax || len(s.Conflicts) == 0) {
			s.Conflicts = append(slices.Clip(s.Conflicts), change)
			bytes += len(change.Path)
		}
	}
}

func (s *StagedGraft) finish() {
	s.Phase, s.Nodes, s.Choices = GraftDone, pages.Map{}, Choices{}
}

// yieldToExport drops a graft that has not been committed. Its request may be one that a paused server has found in its socket.
func (s *StagedGraft) yieldToExport() {
	if s.Phase == GraftReceiving && s.SparesNewer {
		*s = StagedGraft{}
	}
}

// AdvanceGraft executes that command. It returns the changes for the watchers, and for the operator.
func (t *Tree) AdvanceGraft(command AdvanceGraft) (Outcome, []GraftChange) {
	s := &t.Staged
	if s.Phase != GraftApplying {
		return Outcome{}, nil
	}
	if !s.SparesNewer {
		return t.graftStep(command.Time)
	}
	return t.undoStep(command.Time)
}

func (s *StagedGraft) clone() StagedGraft {
	copied := *s
	copied.Nodes = s.Nodes.Copy()
	return copied
}

// split moves the znodes into chunks of about the given size in bytes.
func (s *StagedGraft) split(size int) []protocols.Record {
	return pages.SplitOff(&s.Nodes, size, func(part pages.Part) protocols.Record { return StagedGraftPart{part} })
}

// join is the inverse of split. It returns the parts that do not belong to the graft.
func (s *StagedGraft) join(parts []protocols.Record) (others []protocols.Record, err error) {
	return pages.Rejoin(&s.Nodes, parts, func(part StagedGraftPart) pages.Part { return part.Nodes })
}
