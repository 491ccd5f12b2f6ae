package tree

import (
	"errors"
	"fmt"
	"math"

	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// A tree moves to another cluster as a series of restore.Part commands, whose entries have the form of Tree.Nodes.
// Sessions move only when an ensemble takes over from ZooKeeper (takeover.go).

// AppendZnode appends a znode of a backup to the entries of a restore.Part. Its parent must precede it.
func AppendZnode(entries []byte, z *Znode) ([]byte, error) {
	if !z.isValid() {
		return nil, fmt.Errorf("the znode %q has an invalid path or TTL", z.Path)
	}
	n := nodeOf(z)
	return restore.AppendEntry(entries, nodeKey(z.Path), n.pack()), nil
}

// MaxLoadedZxid is the highest zxid with which a tree can be restored.
const MaxLoadedZxid = math.MaxInt64 / 2

// RestoreFloor returns a zxid above all that clients can have seen of the data in a backup, whether in
// the cluster that it was taken from or in one that it was restored into before. The backup had the given
// zxid when it was taken. Both times are in Unix nanoseconds, and not negative.
//
// Nothing but the clock links a cluster with those that it has never met. Every operation takes one zxid
// and more than a nanosecond, so a cluster that starts at the clock's reading never catches up with
// the clock. A backup whose zxid is ahead of the clock keeps that lead.
func RestoreFloor(zxid, taken, now int64) int64 {
	lead := max(zxid-taken, 0)
	return min(max(now, taken), math.MaxInt64-lead) + lead
}

// zxidsPerCluster is the gap that is left in the zxids by a restore without a floor:
// the restored cluster continues at the next multiple of this value, which equals 256 ZooKeeper
// epochs. The gap is needed because clients may have seen zxids from after the backup, and refuse a
// server whose zxid is lower.
const zxidsPerCluster = 1 << 40

func zxidAfterGap(zxid int64) int64 { return (zxid/zxidsPerCluster + 1) * zxidsPerCluster }

// TakeoverFloor returns the zxid above which a tree continues with ZooKeeper's data. It leaves the gap of zxidsPerCluster, but
// not beyond the clock, at which the next restore continues. Data that was once restored here is that close to it.
func TakeoverFloor(zxid, now int64) int64 { return max(zxid, min(zxidAfterGap(zxid), now)) }

// builtinCount is the number of znodes in a new tree.
var builtinCount = New().Nodes.Count

// Restored returns the ID of the restore or the takeover from which the tree has its data, and reports whether there was one.
func (t *Tree) Restored() (id string, isRestored bool) {
	if t.LoadStatus.Done {
		return t.LoadStatus.Backup, true
	}
	return t.Restoring.ID, t.Restoring.IsDone
}

// CanLoad reports whether the tree has been neither restored nor written to. Changes of ACLs do not count, because an
// operator may need the root's as the login for a restore, and an outsider's must not prevent one.
func (t *Tree) CanLoad() bool {
	if t.Restoring.IsDone || t.LoadStatus.Parts > 0 || t.Nodes.Count > builtinCount {
		return t.LoadStatus.InProgress()
	}
	for z := range t.Znodes() {
		if z.Pzxid != 0 || z.Version != initialVersion(z.Path) {
			return false
		}
	}
	return true
}

// accepts reports whether the restore or the takeover with the given ID would undo no write.
func (t *Tree) accepts(id string) bool { return t.CanLoad() && (!isTakeover(id) || t.CanTakeOver()) }

// restore executes a part of a backup, or of ZooKeeper's data. An operator's backup takes precedence.
func (t *Tree) restore(part restore.Part, target restore.Target) restore.Result {
	isBusy := t.ExportStage != NotExporting || isTakeover(part.ID) && t.Procedure() == Restoring
	return t.Restoring.Apply(part, isBusy || !t.accepts(part.ID), target)
}

// restoreTarget implements restore.Target.
type restoreTarget struct{ *Tree }

var errMalformedZnodes = errors.New("the packed znodes are malformed")

// isEntry reports whether a staged entry can be decoded.
func isEntry(key []byte, value string) bool { return isSessionKey(string(key)) || canUnpack(value) }

func (restoreTarget) Stage(staged *pages.Map, part restore.Part) error {
	if part.Zxid < 0 || max(part.Zxid, part.Floor) > MaxLoadedZxid {
		return errors.New("the backup has an invalid zxid")
	}
	for key, value := range part.All() {
		if !isEntry([]byte(key), value) {
			return errMalformedZnodes
		}
	}
	if isTakeover(part.ID) { // Clients wait, and a Draft has checked and counted everything.
		return staged.Append(part.All())
	}
	draft := New()
	if part.Number > 1 {
		draft.Nodes = *staged
	}
	var nodes []Znode
	for key, packed := range part.All() {
		if isSessionKey(key) {
			return errMalformedZnodes
		}
		n := unpack(packed)
		nodes = append(nodes, n.export(pathOf(key)))
	}
	err := draft.addZnodes(nodes, part.Zxid, isBuiltin)
	*staged = draft.Nodes
	return err
}

func (t restoreTarget) Replace(staged pages.Map, head restore.Head) error {
	next := Tree{Nodes: staged, Sessions: map[int64]Session{}}
	next.extractSessions()
	for key, packed := range next.Nodes.All() {
		if !next.indexPacked(key, packed) {
			return errMalformedZnodes
		}
	}
	for z := range New().Znodes() {
		if _, exists := next.Znode(z.Path); !exists {
			return errMalformedZnodes
		}
	}
	t.replace(&next, head)
	return nil
}

// replace gives the tree the znodes and sessions of next.
func (t *Tree) replace(next *Tree, head restore.Head) {
	t.clear()
	t.Nodes, t.Owned, t.Ephemerals, t.Sessions = next.Nodes, next.Owned, next.Ephemerals, next.Sessions
	t.continueAfter(head)
}

// continueAfter moves the zxid and the time beyond those of a backup whose znodes the tree has got.
func (t *Tree) continueAfter(head restore.Head) {
	t.SavedBuiltins = nil
	t.countBytes()
	t.Zxid = max(t.Zxid, head.Zxid, head.Floor)
	if head.Floor == 0 { // Rounding up would give two restores with different floors the same zxids.
		t.Zxid = zxidAfterGap(t.Zxid)
	}
	t.Time = max(t.Time, min(head.Time, math.MaxInt64/2))
}

// indexPacked adds a znode to the index of those with an owner. It returns false if its session is not open.
func (t *Tree) indexPacked(key, packed string) bool {
	var n node
	d := decoder(packed)
	d.numbers(&n)
	if n.Owner == 0 {
		return true
	}
	t.addOwned(n.Owner, pathOf(key))
	_, isOpen := t.Sessions[n.Owner]
	return isOpen || !n.isEphemeral()
}
