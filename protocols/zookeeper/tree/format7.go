package tree

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// Logs and snapshots of format 7 hold restores and takeovers that filled the tree part by part, and undos that reverted
// whatever had the name of an old znode. This file reads them. No server submits these commands.

// applyFormat7 is Apply for those commands.
func (t *Tree) applyFormat7(command protocols.Command) protocols.Result {
	switch c := command.(type) {
	case Load:
		return t.load(c, 0, nil)
	case Restore:
		return t.load(c.Load, c.Floor, nil)
	case PackedLoad:
		return t.load(c.Load, 0, &c)
	}
	return nil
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
	// built-in znodes back. Logs that lack it have the first rule from their first budget on.
	ProtectsWrites bool
	// IsOnce refuses a tree that has been loaded before.
	IsOnce bool
	// UndoesNoWrite refuses a tree for which CanLoad is false, and keeps the ACLs that clients have given the built-in
	// znodes.
	UndoesNoWrite bool
}

// Restore is the command that loads the last part of a backup, and says where the zxids continue.
type Restore struct {
	Load
	// Floor is a zxid, at most MaxLoadedZxid, above which all later zxids and session IDs will be.
	Floor int64
}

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
	case (l.ProtectsWrites || t.Budget > 0) && isTakeover(l.Backup) && !t.CanTakeOver():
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
	if l.Last {
		t.continueAfter(restore.Head{Zxid: l.Zxid, Time: l.Time, Floor: floor})
	}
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

// PackedLoad is a Load whose znodes are in the form and the order in which a tree stores them. All parts must be of this type.
type PackedLoad struct {
	// Load has no Nodes.
	Load
	// Packed holds the key and the encoding of each znode, each preceded by its length.
	Packed string
}

// Size returns the approximate size of the znodes in bytes.
func (l PackedLoad) Size() int { return len(l.Packed) }

// addPacked adds the znodes of a part. Like ValidateSnapshot, it checks only what could make the tree panic.
func (t *Tree) addPacked(l *PackedLoad) error {
	if l.Part == 1 {
		t.Nodes = pages.Map{} // The parts bring the built-in znodes, each at its place in the order.
	}
	scanner := pages.Scanner{Rest: l.Packed}
	err := t.Nodes.Append(func(yield func(key, packed string) bool) {
		for scanner.Rest != "" && !scanner.Failed {
			key, packed := scanner.Text(), scanner.Text()
			scanner.Failed = scanner.Failed || !canUnpack(packed) || !t.indexPacked(key, packed) || !yield(key, packed)
		}
	})
	if err != nil || scanner.Failed {
		return errMalformedZnodes
	}
	for z := range New().Znodes() {
		if _, exists := t.Znode(z.Path); !exists && (l.Last || z.Path == "/") {
			return errMalformedZnodes
		}
	}
	return nil
}

// unpackLoads returns commands with a Load in place of each PackedLoad, and makes a load in progress look as if it
// had consisted of those. A packed znode already counts all its children, of which some may be in a gap.
func (t *Tree) unpackLoads(commands []protocols.Command) []protocols.Command {
	if t.LoadStatus.InProgress() {
		loaded := slices.Collect(t.Znodes())
		t.Nodes = New().Nodes
		t.Owned = pages.Map{}
		t.Ephemerals = EphemeralIndex{}
		t.addZnodes(loaded, MaxLoadedZxid, isBuiltin) // They have been accepted before.
	}
	commands = slices.Clone(commands)
	for i, command := range commands {
		if part, isPacked := command.(PackedLoad); isPacked {
			for scanner := (pages.Scanner{Rest: part.Packed}); scanner.Rest != "" && !scanner.Failed; {
				if key, packed := scanner.Text(), scanner.Text(); canUnpack(packed) {
					n := unpack(packed)
					part.Nodes = append(part.Nodes, n.export(pathOf(key)))
				}
			}
			commands[i] = part.Load
		}
	}
	return commands
}

// loadOf returns the arguments of Tree.load if command is a Load or a Restore.
func loadOf(command protocols.Command) (part Load, floor int64, isLoad bool) {
	if restore, isRestore := command.(Restore); isRestore {
		return restore.Load, restore.Floor, true
	}
	part, isLoad = command.(Load)
	return part, 0, isLoad
}

// advancesLoad reports whether command is a part that the current load lacks, or the first of another.
func (r *replay) advancesLoad(command protocols.Command) bool {
	part, _, _ := loadOf(command)
	if part.Backup != r.LoadStatus.Backup {
		return part.Part == 1
	}
	return part.Part > r.LoadStatus.Parts
}

// continueLoad loads a part that follows a gap, although earlier ones may be lost. It leaves out the znodes
// that depend on those, because one of them would clear the tree.
func (r *replay) continueLoad(part Load, floor int64) {
	hasOtherData := r.LoadStatus.Done || r.LoadStatus.Parts == 0 && r.Nodes.Count > builtinCount
	if hasOtherData || part.Part == 1 || r.LoadStatus.Parts > 0 && !r.advancesLoad(part) {
		r.load(part, floor, nil)
		return
	}
	r.LoadStatus = LoadStatus{Backup: part.Backup, Parts: part.Part - 1}
	all, isKept := part.Nodes, map[string]bool{}
	part.Nodes = nil
	for _, z := range all {
		parent, _, _ := splitPath(z.Path)
		_, hasParent := r.metadata(normalizeRoot(parent))
		_, hasSession := r.Sessions[z.Session]
		hasSession = hasSession || z.Session == 0 || slices.ContainsFunc(part.Sessions, func(s LoadedSession) bool { return s.ID == z.Session })
		if hasSession && (hasParent || isKept[parent]) {
			part.Nodes = append(part.Nodes, z)
			isKept[z.Path] = true
		} else if z.Session == 0 { // A backup has no ephemeral znodes anyway.
			r.orphans++
		}
	}
	r.load(part, floor, nil)
}

// endLoad completes a load whose last parts are lost. The tree would otherwise refuse all later writes.
func (r *replay) endLoad() {
	r.LoadStatus.Done = true
	r.countBytes()
	for z := range r.Znodes() {
		r.Zxid = max(r.Zxid, z.Czxid, z.Mzxid, z.Pzxid)
	}
}

// Graft executes a Graft, and returns its changes for the watchers.
func (t *Tree) Graft(g Graft) (Outcome, GraftResult) {
	if t.LoadStatus.InProgress() || t.IsFrozen() {
		return Outcome{}, GraftResult{IsRefused: true}
	}
	var result GraftResult
	outcome, changes := t.graft(g)
	result.count(changes)
	return outcome, result
}

func (t *Tree) graft(g Graft) (outcome Outcome, changes []GraftChange) {
	t.Zxid++
	c := txn{Tree: t}
	for i := range g.Nodes {
		if action, fields := c.graftZnode(&g, &g.Nodes[i]); action != "" {
			changes = append(changes, GraftChange{Path: g.Nodes[i].Path, Action: action, Fields: fields})
		}
	}
	c.commit()
	return Outcome{Zxid: t.Zxid, Changes: slices.Clip(c.changes), Work: c.work}, changes
}

// graftZnode restores one znode, and returns the fields of its GraftChange. action is "" if there is none.
func (c *txn) graftZnode(g *Graft, z *Znode) (action string, fields []string) {
	if !z.isValid() {
		return GraftSkips, nil
	}
	n, exists := c.node(z.Path)
	isQuota := isWithin(z.Path, quotaRoot)
	switch {
	case isWithin(z.Path, "/zookeeper") && !isQuota:
	case exists && !IsRestoredWith(z.Path, g.Root):
		if !n.isEphemeral() && n.Creates < z.Creates { // Its next sequential child might have the name of a restored one.
			n.Creates = z.Creates
			c.put(z.Path, n)
		}
	case n.isEphemeral():
		return GraftSkips, nil
	case exists && isQuotaStats(z.Path): // The usage is that of today.
		c.recountUsage(countedPath(z.Path))
	case exists:
		fields = c.revert(g, z, n)
		if fields != nil {
			return GraftReverts, fields
		}
	case c.recreate(z, g.Time):
		return GraftCreates, nil
	default:
		return GraftSkips, nil
	}
	return "", nil
}

// graftStep is AdvanceGraft for a graft without SparesNewer.
func (t *Tree) graftStep(now int64) (Outcome, []GraftChange) {
	s := &t.Staged
	nodes, next := t.nextStagedZnodes()
	outcome, changes := t.graft(Graft{Root: s.Root, Nodes: nodes, Time: now, RestoresKinds: true})
	s.record(changes)
	s.Next = next
	if next == "" {
		s.finish()
	}
	return outcome, changes
}

// nextStagedZnodes returns the znodes of the next step, and the key after them or "". They include the ancestors that
// the tree lacks: an empty container may have been deleted since an earlier step restored it.
func (t *Tree) nextStagedZnodes() (nodes []Znode, next string) {
	s, bytes := &t.Staged, 0
	isPresent := map[string]bool{"": true}
	add := func(path, packed string) {
		n := unpack(packed)
		nodes = append(nodes, n.export(path))
		bytes += len(path) + len(packed)
		isPresent[path] = true
	}
	for key, packed := range s.Nodes.From(s.Next) {
		if len(nodes) >= GraftZnodesMax || bytes >= GraftBytesMax {
			return nodes, key
		}
		path, first := pathOf(key), len(nodes)
		if !IsRestoredWith(path, s.Root) && !IsInSubtree(s.Root, path) {
			continue
		}
		add(path, packed)
		for above, _, _ := splitPath(path); !isPresent[above]; above, _, _ = splitPath(above) {
			_, exists := t.metadata(above)
			if ancestor, isStaged := s.Nodes.Get(nodeKey(above)); isStaged && !exists {
				add(above, ancestor)
			}
			isPresent[above] = true
		}
		slices.Reverse(nodes[first:])
	}
	return nodes, ""
}
