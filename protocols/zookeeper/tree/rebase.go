package tree

import (
	"cmp"
	"maps"
	"slices"
)

// Rebase is a command for ApplyWithGaps only. It replaces the persistent znodes by those of a backup that was taken at this
// place in the log, which makes up for the gaps before it.
type Rebase struct {
	// Backup has no sessions, and is not changed.
	Backup *Tree
	// Zxid is what the zxid was at this place.
	Zxid int64
}

func (r *replay) rebase(b Rebase) {
	before := *r.Tree
	r.Restore(b.Backup.Snapshot())
	r.Zxid, r.Time = b.Zxid, max(r.Time, before.Time)
	r.Sessions, r.PromiseEnds = before.Sessions, before.PromiseEnds
	r.Budget, r.SessionsMax, r.ExportStage = before.Budget, before.SessionsMax, before.ExportStage
	if before.Staged.Phase != GraftApplying { // PrepareBackup has completed such a graft.
		r.Staged = before.Staged
	}
	for z := range before.Znodes() {
		if z.Session != 0 { // This fails if a gap has deleted the parent, or has given the path to another znode.
			r.addZnodes([]Znode{z}, MaxLoadedZxid, isBuiltin)
		}
	}
	r.countBytes()
	clear(r.hasSucceeded)
	clear(r.repeated)
	r.orphans, r.isRebased = 0, true
}

// hasFailedOriginally reports whether a write must have had the same error when it was first executed. After a Rebase only the
// sessions may be wrong, with their logins and ephemeral znodes.
func (r *replay) hasFailedOriginally(result *Result) bool {
	isAboutEphemerals := (result.Code == NodeExists || result.Code == NotEmpty) && r.Owned.Count > 0
	return r.isRebased && result.Op != Multi && !isAboutEphemerals && slices.Contains([]Code{NoNode, BadVersion, NodeExists, NotEmpty}, result.Code)
}

func pathsOf(o *Operation) []string {
	if o.Op != Multi {
		return []string{o.Path}
	}
	paths := make([]string, len(o.Parts))
	for i := range o.Parts {
		paths[i] = o.Parts[i].Path
	}
	return paths
}

// pathsLeftOut returns the paths of the writes that are not known to have had their original effect.
func (r *replay) pathsLeftOut() (paths []string) {
	ids := slices.SortedFunc(maps.Keys(r.hasSucceeded), func(a, b requestID) int {
		return cmp.Or(cmp.Compare(a.session, b.session), cmp.Compare(a.attachment, b.attachment), cmp.Compare(a.number, b.number))
	})
	for _, id := range ids {
		if !r.hasSucceeded[id] {
			paths = append(paths, r.paths[id]...)
		}
	}
	return paths
}
