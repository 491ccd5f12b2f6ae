package tree

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"

	"quorumlab/protocols/internal/ordered"
)

// Operators move a tree to another cluster as a series of Load commands. Sessions move only when
// an ensemble takes over from ZooKeeper. A backup first calls Tree.EndSessions, which also deletes the
// ephemeral znodes.

// Znode is the form in which a znode is exported to a backup or another cluster. Backups store it
// as JSON, and encode Data and ACL separately because they need not be UTF-8.
type Znode struct {
	// Path is the znode's absolute path.
	Path string `json:"path,omitempty"`
	// Data is the znode's data.
	Data string `json:"-"`
	// NoData is true if the data is null.
	NoData bool `json:"null,omitempty"`
	// ACL is the access control list, or nil if everybody may do everything.
	ACL []ACL `json:"-"`
	// Czxid is the zxid of the operation that created the znode.
	Czxid int64 `json:"czxid,omitempty"`
	// Mzxid is the zxid of the operation that last wrote the data.
	Mzxid int64 `json:"mzxid,omitempty"`
	// Pzxid is the zxid of the operation that last created or deleted a child.
	Pzxid int64 `json:"pzxid,omitempty"`
	// Ctime is when the znode was created, in Unix milliseconds.
	Ctime int64 `json:"ctime,omitempty"`
	// Mtime is when the data was last written, in Unix milliseconds.
	Mtime int64 `json:"mtime,omitempty"`
	// Version counts the changes to the data.
	Version int32 `json:"version,omitempty"`
	// Creates counts the children ever created. It is the number of the next sequential child.
	Creates int32 `json:"creates,omitempty"`
	// Aversion counts the changes to the ACL.
	Aversion int32 `json:"aversion,omitempty"`
	// Container is true for a container znode.
	Container bool `json:"container,omitempty"`
	// TTL is the time to live in milliseconds, or 0 if the znode has none.
	TTL int64 `json:"ttl,omitempty"`
	// Session is the session of an ephemeral znode, and otherwise 0.
	Session int64 `json:"-"`
}

// LoadedSession is a session that was opened in another cluster.
type LoadedSession struct {
	// ID is the session's ID, which is positive.
	ID int64
	// Password is what its client presents to reopen it.
	Password string
	// Timeout is the session timeout in milliseconds.
	Timeout int32
}

// Load is the command that adds one part of a backup to an empty tree. Until the last part is
// loaded the tree accepts no sessions, so no client sees half a backup. A part with an invalid
// znode leaves the tree empty.
type Load struct {
	// Backup identifies the backup, in at most maxBackupNameBytes bytes.
	Backup string
	// Part is the number of this part, starting at 1.
	Part int
	// Last is true for the backup's final part.
	Last bool
	// Zxid is the highest zxid that had been assigned in the cluster from which the backup was
	// taken.
	Zxid int64
	// Time is the latest timestamp of the source cluster's leader, in Unix milliseconds.
	Time int64
	// Nodes holds the znodes, each after its parent. It may include the built-in znodes.
	Nodes []Znode
	// Sessions holds sessions to open. Each must come before its ephemeral znodes, or in the same part.
	Sessions []LoadedSession
	// ProtectsWrites keeps a takeover from replacing what others have written, and makes an abandoned load put the
	// built-in znodes back. Old logs of format 7 lack it, and have the first rule from their first budget on.
	ProtectsWrites bool
	// IsOnce refuses a tree that has been loaded before. Only old logs of format 7 have it.
	IsOnce bool
	// UndoesNoWrite refuses a tree for which CanLoad is false, and keeps the ACLs that clients have given the built-in
	// znodes, because a paused server may submit a load at any later time. Old logs of format 7 lack it.
	UndoesNoWrite bool
}

// Restore is the command that loads the last part of a backup, and says where the zxids continue.
type Restore struct {
	Load
	// Floor is a zxid, at most MaxLoadedZxid, above which all later zxids and session IDs will be.
	Floor int64
}

// MaxLoadedZxid is the highest zxid with which a tree can be loaded.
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

// TakeoverBackup is the format of Load.Backup for the data of Apache ZooKeeper. Its argument is the last
// zxid of that data.
const TakeoverBackup = takeoverPrefix + "%x"

const takeoverPrefix = "zookeeper-"

// maxBackupNameBytes is the maximum length of the name that identifies a backup while it is being
// restored.
const maxBackupNameBytes = 32

// Size returns the approximate size in bytes of this command, which restores one part of a backup.
func (l Load) Size() int {
	bytes := 0
	for i := range l.Nodes {
		bytes += len(l.Nodes[i].Path) + len(l.Nodes[i].Data)
	}
	return bytes
}

// LoadStatus says how much of a backup has been restored into the tree of znodes. A backup is
// restored in parts, each by a replicated Load command, which returns a LoadStatus.
type LoadStatus struct {
	// Backup identifies the backup, and is "" if none has been loaded.
	Backup string
	// Parts is the number of parts loaded so far.
	Parts int
	// Done is true once the last part has been loaded.
	Done bool
	// Error tells an operator why a Load failed, and is "" if it succeeded.
	Error string
	// Refusal says why a Load failed, and is 0 if it succeeded.
	Refusal LoadRefusal
}

// LoadRefusal is the reason why a part of a backup was not loaded.
type LoadRefusal uint8

const (
	// InvalidPart means that the part can be loaded into no tree.
	InvalidPart LoadRefusal = iota + 1
	// OtherData means that the tree has znodes that are not from this backup.
	OtherData
	// PartMissing means that the tree lacks an earlier part of this backup.
	PartMissing
)

// InProgress reports whether some but not all parts of a backup have been loaded. The tree refuses
// all operations during that time.
func (l *LoadStatus) InProgress() bool { return l.Parts > 0 && !l.Done }

// zxidsPerCluster is the gap that is left in the zxids when a Load completes a tree:
// the restored cluster continues at the next multiple of this value, which equals 256 ZooKeeper
// epochs. The gap is needed because clients may have seen zxids from after the backup, and refuse a
// server whose zxid is lower.
const zxidsPerCluster = 1 << 40

// builtinCount is the number of znodes in a new tree.
var builtinCount = New().Nodes.Count

// CanLoad reports whether the tree has only the first parts of a backup, or has been neither loaded nor written to.
// Changes of ACLs do not count, because an operator may need the root's as the login for a restore.
func (t *Tree) CanLoad() bool {
	if t.LoadStatus.Parts > 0 || t.Nodes.Count > builtinCount {
		return t.LoadStatus.InProgress()
	}
	for z := range t.Znodes() {
		if z.Pzxid != 0 || z.Version != initialVersion(z.Path) {
			return false
		}
	}
	return true
}

// CanTakeOver is like CanLoad, but requires that no restore has begun and that SumChanges shows no write,
// not even to the ACL of the root.
func (t *Tree) CanTakeOver() bool {
	if t.LoadStatus.InProgress() {
		return strings.HasPrefix(t.LoadStatus.Backup, takeoverPrefix)
	}
	return !t.LoadStatus.Done && t.Nodes.Count == builtinCount && SumChanges(t.Znodes()) == 0
}

// load adds one part of a backup to the tree, and returns how much of the backup has been loaded.
// Repeating a part changes nothing. floor is Restore.Floor, or 0 for a Load. packed is the command if that is a PackedLoad.
func (t *Tree) load(l Load, floor int64, packed *PackedLoad) LoadStatus {
	refused := func(refusal LoadRefusal, why string) LoadStatus {
		done := t.LoadStatus
		done.Refusal, done.Error = refusal, why
		return done
	}
	same := l.Backup == t.LoadStatus.Backup && t.LoadStatus.Parts > 0
	isEmptyEnough := !l.UndoesNoWrite && t.Nodes.Count == builtinCount && !(l.IsOnce && t.LoadStatus.Done) // As old logs have it.
	switch {
	case len(l.Backup) > maxBackupNameBytes || l.Part < 1 || l.Zxid < 0 || max(l.Zxid, floor) > MaxLoadedZxid:
		return refused(InvalidPart, "the backup has an invalid name, part number or zxid")
	case t.ExportStage != NotExporting:
		return refused(OtherData, "the cluster is being exported")
	case same && l.Part <= t.LoadStatus.Parts:
		return t.LoadStatus
	case same && t.LoadStatus.InProgress() && l.Part == t.LoadStatus.Parts+1:
	case (l.ProtectsWrites || t.Budget > 0) && strings.HasPrefix(l.Backup, takeoverPrefix) && !t.CanTakeOver():
		return refused(OtherData, "the cluster has already been written to")
	case l.Part == 1 && (t.CanLoad() || isEmptyEnough):
		if l.ProtectsWrites && !t.LoadStatus.InProgress() {
			t.SavedBuiltins = slices.Collect(t.Znodes())
		}
		t.clear()
	case t.CanLoad():
		return refused(PartMissing, "the cluster lacks an earlier part of this backup")
	case t.Nodes.Count == builtinCount:
		return refused(OtherData, "the cluster has been written to or restored before")
	default:
		return refused(OtherData, "the cluster has znodes that are not from this backup")
	}
	for _, s := range l.Sessions {
		t.addSession(s)
	}
	err := t.addZnodes(l.Nodes, l.Zxid, isBuiltin)
	if err == nil && packed != nil {
		err = t.addPacked(packed)
	}
	if err != nil {
		t.abandonLoad()
		return refused(InvalidPart, err.Error())
	}
	if l.UndoesNoWrite {
		t.keepChangedACLs()
	}
	t.LoadStatus = LoadStatus{Backup: l.Backup, Parts: l.Part, Done: l.Last}
	if !l.Last {
		return t.LoadStatus
	}
	t.SavedBuiltins = nil
	t.countBytes()
	t.Zxid = max(t.Zxid, l.Zxid, floor)
	if floor == 0 { // Rounding up would give two restores with different floors the same zxids.
		t.Zxid = (t.Zxid/zxidsPerCluster + 1) * zxidsPerCluster
	}
	t.Time = max(t.Time, min(l.Time, math.MaxInt64/2))
	return t.LoadStatus
}

// keepChangedACLs gives the built-in znodes the ACLs that clients had set before the load.
func (t *Tree) keepChangedACLs() {
	for _, z := range t.SavedBuiltins {
		if n, exists := t.node(z.Path); exists && z.Aversion != initialVersion(z.Path) {
			n.ACL = packACL(z.ACL)
			t.Nodes.Set(nodeKey(z.Path), n.pack())
		}
	}
}

func (t *Tree) addSession(s LoadedSession) {
	t.Sessions[s.ID] = Session{Password: s.Password, Timeout: s.Timeout, Attachment: 1}
}

// clear removes all sessions, and all znodes except the built-in ones. It keeps the latest zxid,
// the clock used for znode timestamps, and any snapshot that was taken for comparing replicas.
func (t *Tree) clear() {
	for _, id := range slices.Sorted(maps.Keys(t.Sessions)) {
		t.removeSession(id)
	}
	empty := New()
	empty.PromiseEnds = t.PromiseEnds
	empty.Zxid = t.Zxid
	empty.Time = t.Time
	empty.Marked = t.Marked
	empty.Budget, empty.SessionsMax = t.Budget, t.SessionsMax
	empty.Logins = t.Logins
	empty.SavedBuiltins = t.SavedBuiltins
	*t = *empty
}

// abandonLoad removes what has been loaded. The root gets its former ACL back, which may be all that keeps clients out.
func (t *Tree) abandonLoad() {
	t.clear()
	for _, z := range t.SavedBuiltins {
		if fresh, exists := t.node(z.Path); exists {
			saved := nodeOf(&z)
			saved.Children = fresh.Children
			t.Nodes.Set(nodeKey(z.Path), saved.pack())
		}
	}
	t.SavedBuiltins = nil
	t.countBytes()
}

// addZnodes adds the znodes of a backup to the tree. It returns an error if a znode is invalid,
// lacks its parent or its session, has a zxid above maxZxid, or exists although mayReplace is false for its path.
func (t *Tree) addZnodes(nodes []Znode, maxZxid int64, mayReplace func(path string) bool) error {
	above, parent := "", node{} // Siblings are adjacent, so their parent is written once.
	end := func() {
		if above != "" {
			t.Nodes.Set(nodeKey(above), parent.pack())
		}
	}
	for i := range nodes {
		z := &nodes[i]
		if !z.isValid() || max(z.Czxid, z.Mzxid, z.Pzxid) > maxZxid {
			return fmt.Errorf("the znode %q has an invalid path, TTL or zxid", z.Path)
		}
		if _, isOpen := t.Sessions[z.Session]; z.Session != 0 && !isOpen {
			return fmt.Errorf("the ephemeral znode %q has no session", z.Path)
		}
		directory, _, _ := splitPath(z.Path)
		directory = normalizeRoot(directory)
		if directory != above || z.Path == "/" {
			end()
			var found bool
			parent, found = t.node(directory)
			if !found {
				return fmt.Errorf("the znode %q has no parent", z.Path)
			}
			above = directory
			if z.Path == "/" {
				above = ""
			}
		}
		before, found := t.node(z.Path)
		if found && !mayReplace(z.Path) {
			return fmt.Errorf("the znode %q is there twice", z.Path)
		}
		n := nodeOf(z)
		n.Children = before.Children
		if z.Session != 0 {
			n.Owner = z.Session
		} else if n.Owner == 0 && z.Path == configPath { // The new cluster writes its own list of servers.
			n.Data = ""
			n.NoData = false
			n.Mzxid = 0
			n.Mtime = 0
		}
		t.Nodes.Set(nodeKey(z.Path), n.pack())
		t.removeOwned(before.Owner, z.Path)
		t.addOwned(n.Owner, z.Path)
		if !found {
			parent.Children++
		}
	}
	end()
	return nil
}

// nodeOf returns the stored form of z, without children and without its session.
func nodeOf(z *Znode) node {
	n := node{
		Czxid: z.Czxid, Mzxid: z.Mzxid, Pzxid: z.Pzxid, Ctime: z.Ctime, Mtime: z.Mtime,
		Version: z.Version, Creates: z.Creates, Aversion: z.Aversion, ACL: packACL(z.ACL), Data: z.Data, NoData: z.NoData,
	}
	if z.Container {
		n.Owner = containerOwner
	} else if z.TTL > 0 {
		n.Owner = ttlOwner | z.TTL
	}
	return n
}

// Znodes returns an iterator over all znodes, with their paths, data and metadata. Each znode comes
// after its parent.
func (t *Tree) Znodes() iter.Seq[Znode] {
	return func(yield func(Znode) bool) {
		for key, packed := range t.Nodes.All() {
			if n := unpack(packed); !yield(n.export(pathOf(key))) {
				return
			}
		}
	}
}

// Znode returns the znode at a path, and reports whether it exists.
func (t *Tree) Znode(path string) (Znode, bool) {
	n, exists := t.node(path)
	return n.export(path), exists
}

// export is the inverse of nodeOf.
func (n *node) export(path string) Znode {
	z := Znode{
		Path: path, Data: n.Data, NoData: n.NoData, ACL: n.ACL.list(),
		Czxid: n.Czxid, Mzxid: n.Mzxid, Pzxid: n.Pzxid, Ctime: n.Ctime, Mtime: n.Mtime,
		Version: n.Version, Creates: n.Creates, Aversion: n.Aversion, Container: n.Owner == containerOwner, Session: max(n.Owner, 0),
	}
	if n.Owner < 0 && !z.Container {
		z.TTL = n.Owner & maxTTL
	}
	return z
}

// SumChanges returns a checksum of the znodes that every write to them changes. It leaves out the list of
// servers, which a cluster writes by itself.
func SumChanges(znodes iter.Seq[Znode]) (sum int64) {
	for z := range znodes {
		if z.Path != configPath {
			sum += z.Mzxid + z.Pzxid + int64(z.Aversion)
		}
	}
	return sum
}

// EndSessions closes all sessions and deletes their ephemeral znodes. All these changes share one
// zxid.
func (t *Tree) EndSessions() {
	t.endSessions(append(t.UnfinishedSessions(), ordered.Keys(t.Sessions)...))
}

// PrepareBackup turns a copy of a tree into what a backup holds. It completes an undo that the ensemble is sure to
// complete, and ends all sessions.
func (t *Tree) PrepareBackup() {
	for t.Staged.Phase == GraftApplying {
		t.AdvanceGraft(AdvanceGraft{})
	}
	if t.LoadStatus.InProgress() { // Only the last part would have raised the zxid.
		for z := range t.Znodes() {
			t.Zxid = max(t.Zxid, z.Czxid, z.Mzxid, z.Pzxid)
		}
	}
	t.EndSessions()
}

// FinishSessions deletes the ephemeral znodes that sessions have left at their end, with one zxid.
func (t *Tree) FinishSessions() { t.endSessions(t.UnfinishedSessions()) }

func (t *Tree) endSessions(sessions []int64) {
	if len(sessions) == 0 {
		return
	}
	t.Zxid++
	for _, session := range sessions {
		c := txn{Tree: t}
		c.closeSession(session)
		c.commit()
	}
}

// CountQuotas recomputes the usage of every quota, for a tree that was imported without valid usage
// counts.
func (t *Tree) CountQuotas() {
	before := Tree{Nodes: t.Nodes.Copy()}
	for key := range before.Nodes.From(quotaRoot) {
		if !strings.HasPrefix(key, quotaRoot) {
			return
		}
		if of, ok := strings.CutPrefix(pathOf(key), quotaRoot); ok && strings.HasSuffix(of, statsNode) && of != statsNode {
			c := txn{Tree: t}
			c.recountUsage(strings.TrimSuffix(of, statsNode))
			c.commit()
		}
	}
}

// Mark is the command that makes every replica take a snapshot at the same log position, so that
// the replicas can be compared.
type Mark struct {
	// Name identifies this comparison of replicas, and is stored with each snapshot.
	Name string
}

// MarkedSnapshot is a snapshot that is taken in order to compare the replicas' data. A replicated
// command, Mark, makes every replica take one at the same log position.
type MarkedSnapshot struct {
	// Name is the name given in the command that requested the snapshot, or "" if there is no
	// snapshot.
	Name string
	// Snapshot is the tree's state at the log position of the Mark command.
	Snapshot Snapshot
}

// maxMarkAge limits how long a server keeps the snapshot that it took so that its data can be
// compared with other replicas. After this many further operations, the snapshot is dropped to save
// memory.
const maxMarkAge = 1024

// Entries returns the snapshot's contents as pairs of strings. Two snapshots yield the same pairs
// if and only if their trees are equal, regardless of how the trees are laid out in memory.
func (s *Snapshot) Entries() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		// Servers of different versions compare hashes of this text.
		if !yield("numbers", fmt.Sprintf("%d %d {%s %d %t }", s.Zxid, s.Time, s.LoadStatus.Backup, s.LoadStatus.Parts, s.LoadStatus.Done)) {
			return
		}
		if !yield("promises", fmt.Sprint(s.PromiseEnds)) {
			return
		}
		for _, id := range slices.Sorted(maps.Keys(s.Sessions)) {
			session := s.Sessions[id]
			text := fmt.Sprintf("%d tree.Session{Password:%#v, Timeout:%#v, Attachment:%#v, Number:%#v, Identities:%#v}%s",
				id, session.Password, session.Timeout, session.Attachment, session.Number, session.Identities, session.FormerPassword)
			if !yield("session", text) {
				return
			}
		}
		for key, value := range s.Nodes.All() { // Owned is left out, because each znode contains its owner.
			if !yield(key, value) {
				return
			}
		}
	}
}
