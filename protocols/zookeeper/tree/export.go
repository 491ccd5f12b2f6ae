package tree

import (
	"fmt"
	"strings"

	"quorumlab/protocols/internal/ordered"
)

// ZooKeeper stores no passwords, and accepts only those that it derives from the sessions' IDs. So an export to it
// has two stages. In the first, the clients get those passwords. In the second, the tree stops changing, so that every
// server can write the same snapshot, and no write is acknowledged that the snapshot lacks.

// ExportStage says how far an export to Apache ZooKeeper has got.
type ExportStage uint8

// These are the stages of an export.
const (
	NotExporting ExportStage = iota
	Preparing                // Every session has its DerivedPassword, and its random one until its client has used that.
	Frozen                   // In addition, no operation is executed.
)

// Export is the command that moves an export to another stage. NotExporting cancels it.
type Export struct {
	// Stage is the wanted stage. Frozen can follow only Preparing, and only NotExporting can follow Frozen.
	Stage ExportStage
	// Force freezes the tree even if some clients may lack their new passwords, and so would lose their sessions.
	Force bool
	// RefusesTTLs cancels the export instead of freezing a tree in which a znode has a time to live.
	RefusesTTLs bool
	// ChecksPaths does the same if Tree.CheckExportable fails. It is false only in old logs of format 7.
	ChecksPaths bool
}

// ExportStatus is the result of an Export.
type ExportStatus struct {
	// Stage is the stage that the tree has now.
	Stage ExportStage
	// Unprepared counts the sessions whose clients have yet to use their derived passwords.
	Unprepared int
	// Zxid is the tree's zxid.
	Zxid int64
}

// IsFrozen reports whether the tree executes no operations, because it is being exported.
func (t *Tree) IsFrozen() bool { return t.ExportStage == Frozen }

// export executes an Export.
func (t *Tree) export(e Export) ExportStatus {
	if e.Stage == Preparing {
		t.Staged.yieldToExport()
	}
	switch {
	case t.Procedure() != NoProcedure && t.Procedure() != Exporting:
	case e.Stage == Preparing && !e.ChecksPaths && t.Budget == 0: // In logs of format 7, no export begins before the first budget.
	case e.Stage == Frozen && t.ExportStage == Preparing && e.RefusesTTLs && t.HasTTLs():
		return t.export(Export{Stage: NotExporting})
	case e.Stage == NotExporting && t.ExportStage != NotExporting:
		t.ExportStage = NotExporting
		t.changePasswords(func(s *Session, derived string) {
			if s.FormerPassword != "" && s.FormerPassword != derived {
				s.swapPasswords()
			}
		})
	case e.Stage == Preparing && t.ExportStage == NotExporting:
		t.ExportStage = Preparing
		t.changePasswords(func(s *Session, derived string) {
			if s.Password == derived {
				return
			}
			// A request with the derived password may still be in flight from an earlier export, so updatePassword swaps them.
			if s.FormerPassword = derived; !e.ChecksPaths {
				s.swapPasswords()
			}
		})
	case e.Stage == Frozen && t.ExportStage == Preparing && (e.Force || t.countUnprepared() == 0):
		if e.ChecksPaths && t.CheckExportable() != nil {
			return t.export(Export{Stage: NotExporting})
		}
		t.ExportStage = Frozen
	}
	return ExportStatus{Stage: t.ExportStage, Unprepared: t.countUnprepared(), Zxid: t.Zxid}
}

// changePasswords calls change for each session, with its DerivedPassword.
func (t *Tree) changePasswords(change func(s *Session, derived string)) {
	for _, id := range ordered.Keys(t.Sessions) {
		s := t.Sessions[id]
		change(&s, DerivedPassword(id))
		t.Sessions[id] = s
	}
}

func (t *Tree) countUnprepared() int {
	return ordered.Sum(t.Sessions, func(s Session) int { return min(len(s.FormerPassword), 1) })
}

// HasTTLs reports whether a znode has a time to live, which ZooKeeper understands only with extendedTypesEnabled.
func (t *Tree) HasTTLs() bool {
	for range t.Owned.Values(ownedKey(ttlOwner, "")[:1]) {
		return true
	}
	return false
}

// exportedDepthMax is the depth of the deepest tree whose export has been tried with ZooKeeper.
const exportedDepthMax = 1000

// CheckExportable returns an error that names a znode that ZooKeeper could not load, if the tree has one.
func (t *Tree) CheckExportable() error {
	const limits = "/zookeeper_limits"
	for key := range t.Nodes.All() {
		path := pathOf(key)
		if strings.Count(path, "/") > exportedDepthMax {
			return fmt.Errorf("the znode %.100q… is more than %d levels deep, and cannot be exported", path, exportedDepthMax)
		}
		if strings.HasPrefix(path, quotaRoot+limits) && strings.HasSuffix(path, limits) {
			return fmt.Errorf("the znode %.200q is not a valid quota, and cannot be exported", path)
		}
	}
	return nil
}

// LargestData returns the length of the longest data of a znode, which ZooKeeper's jute.maxbuffer must allow.
func (t *Tree) LargestData() (bytes int) {
	for z := range t.Znodes() {
		bytes = max(bytes, len(z.Data))
	}
	return bytes
}
