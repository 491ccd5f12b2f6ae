package tree

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
)

// Operators move a tree to another cluster as a series of Loads. Sessions do not move with
// it: the exporter ends them first (EndSessions), which removes the ephemeral nodes.

// Znode is a node as it is taken to another cluster. Backups have it in JSON, with the names that
// clients know; they add the data and the ACL, which need not be UTF-8.
type Znode struct {
	Path   string `json:"path,omitempty"`
	Data   string `json:"-"`
	NoData bool   `json:"null,omitempty"`
	// ACL is nil if everybody may do everything.
	ACL   []ACL `json:"-"`
	Czxid int64 `json:"czxid,omitempty"`
	Mzxid int64 `json:"mzxid,omitempty"`
	Pzxid int64 `json:"pzxid,omitempty"`
	// Times are in milliseconds since 1970.
	Ctime   int64 `json:"ctime,omitempty"`
	Mtime   int64 `json:"mtime,omitempty"`
	Version int32 `json:"version,omitempty"`
	// Creates counts the children ever created; it numbers the sequential ones.
	Creates   int32 `json:"creates,omitempty"`
	Aversion  int32 `json:"aversion,omitempty"`
	Container bool  `json:"container,omitempty"`
	// TTL is in milliseconds, 0 if the node has none.
	TTL int64 `json:"ttl,omitempty"`
}

// Load is the command that puts some nodes into a new tree. Until the last part is there the tree
// has no sessions, so that no client sees half of it. A part that fails leaves an empty tree.
type Load struct {
	// Backup names the source of the nodes, in at most maxBackupNameBytes bytes; Part numbers its
	// parts, from 1.
	Backup string
	Part   int
	Last   bool
	// Zxid is the highest that the other cluster had assigned, Time its latest time.
	Zxid, Time int64
	// Nodes are in any order in which each comes after its parent. Those that every tree has
	// may be among them.
	Nodes []Znode
}

const maxBackupNameBytes = 32

// Size implements protocols.Sized.
func (l Load) Size() int {
	bytes := 0
	for i := range l.Nodes {
		bytes += len(l.Nodes[i].Path) + len(l.Nodes[i].Data)
	}
	return bytes
}

// LoadStatus is the result of a Load, and says how much of a tree is loaded: Parts of a Backup.
type LoadStatus struct {
	Backup string
	Parts  int
	Done   bool
	// Error says why a Load changed nothing, or left an empty tree.
	Error string
}

// InProgress reports whether parts are missing. If so, there are no sessions.
func (l *LoadStatus) InProgress() bool { return l.Parts > 0 && !l.Done }

// NotEmptyError is the error of a Load into a tree that has nodes which are not from the same backup.
const NotEmptyError = "the cluster has znodes that are not from this backup"

// zxidsPerCluster is the size of a cluster's zxid range; the next cluster loaded with its tree
// starts after it. A client refuses servers whose zxid is lower than one it has seen, and it may
// have seen some assigned after the backup. The range equals 256 ZooKeeper epochs.
const zxidsPerCluster = 1 << 40

// load executes a Load. One that was executed before changes nothing.
func (t *Tree) load(l Load) LoadStatus {
	refused := func(why string) LoadStatus {
		done := t.LoadStatus
		done.Error = why
		return done
	}
	switch same := l.Backup == t.LoadStatus.Backup && t.LoadStatus.Parts > 0; {
	case len(l.Backup) > maxBackupNameBytes || l.Part < 1 || l.Zxid < 0 || l.Zxid > math.MaxInt64/2:
		return refused("the backup makes no sense")
	case same && l.Part <= t.LoadStatus.Parts:
		return t.LoadStatus
	case same && t.LoadStatus.InProgress() && l.Part == t.LoadStatus.Parts+1:
	case l.Part == 1 && (t.LoadStatus.InProgress() || t.Nodes.Count == New().Nodes.Count):
		t.clear()
	default:
		return refused(NotEmptyError)
	}
	if err := t.addZnodes(l.Nodes, l.Zxid); err != nil {
		t.clear()
		return refused(err.Error())
	}
	t.LoadStatus = LoadStatus{Backup: l.Backup, Parts: l.Part, Done: l.Last}
	if l.Last {
		t.Zxid = (max(t.Zxid, l.Zxid)/zxidsPerCluster + 1) * zxidsPerCluster
		t.Time = max(t.Time, min(l.Time, math.MaxInt64/2))
	}
	return t.LoadStatus
}

// clear resets the tree to its initial state, except for its numbers.
func (t *Tree) clear() {
	empty := New()
	empty.Zxid, empty.Time, empty.Marked = t.Zxid, t.Time, t.Marked
	*t = *empty
}

// addZnodes adds nodes, whose zxids must not exceed most.
func (t *Tree) addZnodes(nodes []Znode, most int64) error {
	above, parent := "", node{} // siblings come together: their parent is written once
	end := func() {
		if above != "" {
			t.Nodes.Set(nodeKey(above), parent.pack())
		}
	}
	for i := range nodes {
		z := &nodes[i]
		if !ValidPath(z.Path) || z.TTL < 0 || z.TTL > maxTTL || max(z.Czxid, z.Mzxid, z.Pzxid) > most {
			return fmt.Errorf("the znode %q makes no sense", z.Path)
		}
		directory, _, _ := splitPath(z.Path)
		if directory = normalizeRoot(directory); directory != above || z.Path == "/" {
			end()
			var found bool
			if parent, found = t.node(directory); !found {
				return fmt.Errorf("the znode %q has no parent", z.Path)
			}
			if above = directory; z.Path == "/" {
				above = ""
			}
		}
		before, found := t.node(z.Path)
		if found && !isBuiltin(z.Path) {
			return fmt.Errorf("the znode %q is there twice", z.Path)
		}
		n := node{
			Czxid: z.Czxid, Mzxid: z.Mzxid, Pzxid: z.Pzxid, Ctime: z.Ctime, Mtime: z.Mtime,
			Version: z.Version, Creates: z.Creates, Aversion: z.Aversion, Children: before.Children,
			ACL: z.ACL, Data: z.Data, NoData: z.NoData,
		}
		switch {
		case z.Container:
			n.Owner = containerOwner
		case z.TTL > 0:
			n.Owner = ttlOwner | z.TTL
		case z.Path == configPath: // the new cluster has other servers, and writes that itself
			n.Data, n.NoData, n.Mzxid, n.Mtime = "", false, 0, 0
		}
		t.Nodes.Set(nodeKey(z.Path), n.pack())
		if n.Owner != 0 {
			t.Owned.Set(ownedKey(n.Owner, z.Path), "")
		}
		if !found {
			parent.Children++
		}
	}
	end()
	return nil
}

// Znodes returns all nodes, each after its parent.
func (t *Tree) Znodes() iter.Seq[Znode] {
	return func(yield func(Znode) bool) {
		for key, packed := range t.Nodes.All() {
			n := unpack(packed)
			z := Znode{
				Path: "/", Data: n.Data, NoData: n.NoData, ACL: n.ACL,
				Czxid: n.Czxid, Mzxid: n.Mzxid, Pzxid: n.Pzxid, Ctime: n.Ctime, Mtime: n.Mtime,
				Version: n.Version, Creates: n.Creates, Aversion: n.Aversion, Container: n.Owner == containerOwner,
			}
			if above, name, ok := strings.Cut(key, "\x00"); ok {
				z.Path = above + "/" + name
			}
			if n.Owner < 0 && !z.Container {
				z.TTL = n.Owner & maxTTL
			}
			if !yield(z) {
				return
			}
		}
	}
}

// EndSessions ends all sessions as if that had been one more operation.
func (t *Tree) EndSessions() {
	if len(t.Sessions) == 0 {
		return
	}
	t.Zxid++
	c := txn{Tree: t}
	for _, session := range slices.Sorted(maps.Keys(t.Sessions)) {
		c.closeSession(session)
	}
	c.flush()
}

// CountQuotas recounts the usage of each quota, for a tree whose nodes came without it.
func (t *Tree) CountQuotas() {
	c := txn{Tree: t}
	before := Tree{Nodes: t.Nodes.Copy()}
	for z := range before.Znodes() {
		if of, ok := strings.CutPrefix(z.Path, quotaRoot); ok && strings.HasSuffix(of, statsNode) && of != statsNode {
			c.recountUsage(strings.TrimSuffix(of, statsNode))
		}
	}
}

// Mark is the command that captures the tree's contents at one log position, for comparison
// with other trees.
type Mark struct{ Name string }

// MarkedSnapshot is what the tree held at the last Mark. It is dropped after maxMarkAge operations,
// to save memory.
type MarkedSnapshot struct {
	Name     string
	Snapshot Snapshot
}

const maxMarkAge = 1024

// Entries returns a snapshot's contents as strings, which are equal if and only if the
// trees are, however their pages are split.
func (s *Snapshot) Entries() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		if !yield("numbers", fmt.Sprint(s.Zxid, s.Time, s.LoadStatus)) {
			return
		}
		for _, id := range slices.Sorted(maps.Keys(s.Sessions)) {
			if !yield("session", fmt.Sprintf("%d %#v", id, s.Sessions[id])) {
				return
			}
		}
		for key, value := range s.Nodes.All() { // who owns which of them says each node
			if !yield(key, value) {
				return
			}
		}
	}
}
