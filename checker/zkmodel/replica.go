package zkmodel

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

const (
	// auditInterval is the number of zxids between two comparisons of a server's whole state with the
	// model. The znodes that an operation has changed are compared at once.
	auditInterval = 50
	// copyInterval is the number of zxids between two checks of a snapshot and a backup of a tree.
	copyInterval = 200
)

// checkReplica compares a server's tree with the model at the end of a step. before is the server's
// zxid at the beginning of the step.
func (c *Checker) checkReplica(s *server, before int64) {
	if s.zxid == before && !s.hasRestored {
		return
	}
	actual, want := s.node.StateMachine().(*tree.Tree), c.stateAt(s.zxid)
	d := differ("Zxid", actual.Zxid, s.zxid)
	for zxid := before + 1; zxid <= s.zxid && !s.hasRestored; zxid++ {
		for _, change := range c.history[zxid].changes {
			d = cmp.Or(d, statDifference(actual, want, change.Path))
		}
	}
	if d == nil && (s.hasRestored || s.zxid >= s.auditedZxid+auditInterval) {
		s.auditedZxid = s.zxid
		d = cmp.Or(treeDifference(actual, want), statusDifference(s, want))
	}
	if d != nil {
		c.violate(i18n.New("zkmodel.wrong-state", "Server", c.name(s.id), "Zxid", s.zxid, "Field", d.field, "Got", d.got, "Want", d.want))
	} else if s.zxid >= c.copiedZxid+copyInterval {
		c.copiedZxid = s.zxid
		c.checkCopies(s, c.setup.Codec.Clone(actual).(*tree.Tree))
	}
}

// statDifference compares the existence and the metadata of one znode with the model.
func statDifference(actual *tree.Tree, want *state, path string) *difference {
	stat, exists := actual.Stat(path)
	n := want.get(path)
	if n == nil || !exists {
		return differ(path+" exists", exists, n != nil)
	}
	if stat == n.stat {
		return nil
	}
	return structDifference(path+" Stat.", stat, n.stat)
}

// treeDifference compares all znodes and sessions with the model.
func treeDifference(actual *tree.Tree, want *state) (d *difference) {
	temporary := 0
	for _, n := range want.znodes {
		d = cmp.Or(d, statDifference(actual, want, n.path))
		if n.stat.EphemeralOwner != 0 || n.isContainer || n.ttl > 0 {
			temporary++
		}
	}
	for z := range actual.Znodes() {
		n := want.get(z.Path)
		if n == nil {
			return differ(z.Path+" exists", true, false)
		}
		if z.ACL == nil {
			z.ACL = []tree.ACL{{Permissions: tree.All, Identity: anyone}}
		}
		own := cmp.Or(differ("Data", z.Data, n.data), differ("NoData", z.NoData, n.isNull), listDifference("ACL", z.ACL, n.acl),
			differ("Container", z.Container, n.isContainer), differ("TTL", z.TTL, n.ttl), differ("Creates", z.Creates, n.sequence))
		d = cmp.Or(d, own.within(z.Path+" "))
	}
	for _, open := range want.sessions {
		got, exists := actual.Sessions[open.id]
		own := cmp.Or(differ("exists", exists, true), differ("Password", got.Password, open.password), differ("Timeout", got.Timeout, open.timeout),
			differ("Attachment", got.Attachment, open.attachment), listDifference("Identities", got.Identities, open.identities))
		if d == nil && own != nil {
			d = own.within("session " + zookeeper.SessionID(open.id).String() + " ")
		}
	}
	d = cmp.Or(d, differ("Bytes", actual.Bytes, want.bytes()))
	return cmp.Or(d, differ("sessions", len(actual.Sessions), len(want.sessions)), differ("ephemeral, container and TTL znodes", actual.Owned.Count, temporary))
}

// statusDifference compares what a server reports to operators with the model.
func statusDifference(s *server, want *state) (d *difference) {
	status, dump := s.node.Status(), s.node.Dump()
	ephemerals, staleDeadlines := 0, len(s.node.Deadlines)
	for _, open := range want.sessions {
		if _, isTimed := s.node.Deadlines[open.id]; isTimed {
			staleDeadlines--
		}
		paths := want.ephemerals(open.id)
		ephemerals += len(paths)
		d = cmp.Or(d, listDifference("Dump.Ephemerals", dump.Ephemerals[zookeeper.SessionID(open.id)], paths))
	}
	return cmp.Or(d, differ("Status.Nodes", status.Nodes, len(want.znodes)), differ("Status.Ephemerals", status.Ephemerals, ephemerals),
		differ("Status.Sessions", status.Sessions, len(want.sessions)), differ("Status.Watches", status.Watches, s.watchedPathCount()),
		differ("deadlines of ended sessions", staleDeadlines, 0))
}

// watchedPathCount returns the number of pairs of a connection and a path that it watches.
func (s *server) watchedPathCount() (count int) {
	for _, conn := range s.connections {
		paths := map[string]bool{}
		for _, w := range conn.watches {
			paths[w.path] = true
		}
		count += len(paths)
	}
	return count
}

// checkCopies checks the two ways in which a tree is copied: as a snapshot in parts, and as a backup.
// It changes the given tree, which is a clone of the server's.
func (c *Checker) checkCopies(s *server, original *tree.Tree) {
	if d := snapshotDifference(original, c.stateAt(s.zxid)); d != nil {
		c.violate(i18n.New("zkmodel.wrong-snapshot", "Server", c.name(s.id), "Zxid", s.zxid, "Field", d.field, "Got", d.got, "Want", d.want))
	}
	if d := backupDifference(original, c.stateAt(s.zxid)); d != nil {
		c.violate(i18n.New("zkmodel.wrong-backup", "Server", c.name(s.id), "Zxid", s.zxid, "Field", d.field, "Got", d.got, "Want", d.want))
	}
}

// snapshotDifference splits a snapshot of a tree into parts, restores it, and compares the result with
// the model and with the tree.
func snapshotDifference(original *tree.Tree, want *state) *difference {
	const partBytes = 400
	original.Apply(tree.Mark{Name: "model"})
	restored := tree.New()
	joined, err := restored.JoinSnapshot(original.SplitSnapshot(original.Marked.Snapshot, partBytes))
	if err != nil {
		return differ("error", err.Error(), "")
	}
	restored.Restore(joined)
	entries := func(snapshot protocols.Record) (all []string) {
		for key, value := range new(snapshot.(tree.Snapshot)).Entries() {
			all = append(all, key, value)
		}
		return all
	}
	return cmp.Or(treeDifference(restored, want), listDifference("entries", entries(restored.Snapshot()), entries(original.Snapshot())),
		stagedDifference(restored, partBytes))
}

// stagedDifference stages a tree's own znodes for an undo, and completes that on a copy that has travelled as a
// snapshot. The undo must find nothing to change.
func stagedDifference(original *tree.Tree, partBytes int) *difference {
	persistent := slices.DeleteFunc(slices.Collect(original.Znodes()), func(z tree.Znode) bool { return z.Session != 0 })
	original.Apply(tree.StageGraft{ID: 1, Root: "/", Part: 1, Last: true, Nodes: persistent, SparesNewer: true})
	restored := tree.New()
	joined, err := restored.JoinSnapshot(original.SplitSnapshot(original.Snapshot(), partBytes))
	if err = cmp.Or(err, restored.ValidateSnapshot(joined)); err != nil {
		return differ("error", err.Error(), "")
	}
	restored.Restore(joined)
	staged := restored.Staged.Nodes.Count
	for restored.Staged.Phase == tree.GraftApplying {
		restored.Apply(tree.AdvanceGraft{})
	}
	return cmp.Or(differ("staged znodes", staged, len(persistent)), differ("GraftResult", restored.Staged.Result, tree.GraftResult{}))
}

// backupDifference exports a tree, loads it into a new one in parts, and compares the result with the
// model. A backup has no sessions, no ephemeral znodes and no list of servers. Each part is loaded
// twice, as after a retry, and a session that opens meanwhile ends with the last one.
func backupDifference(original *tree.Tree, before *state) (d *difference) {
	const partLength = 4
	t := transaction{state: *before, zxid: original.Zxid + 1}
	for _, id := range slices.Sorted(maps.Keys(original.Sessions)) {
		t.endSession(id)
	}
	config := *t.get(configPath)
	config.data, config.stat.Mzxid, config.stat.Mtime = "", 0, 0
	t.put(config)

	original.PrepareBackup()
	parts := slices.Collect(slices.Chunk(slices.Collect(original.Znodes()), partLength))
	loaded := tree.New()
	for i, znodes := range parts {
		var entries []byte
		for j := range znodes {
			entries, _ = tree.AppendZnode(entries, &znodes[j]) // An error shows as a missing znode.
		}
		part := restore.Part{ID: "model", Number: i + 1, IsLast: i == len(parts)-1, Zxid: original.Zxid, Time: original.Time, Entries: string(entries)}
		d = cmp.Or(d, differ("Result", loaded.Apply(part).(restore.Result), restore.Result{}))
		loaded.Apply(part)
		if !part.IsLast {
			loaded.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.CreateSession}}}})
		}
	}
	d = cmp.Or(d, differ("Refusal", loaded.Apply(restore.Part{ID: "other", Number: 1}).(restore.Result).Refusal, restore.RestoredBefore))
	d = cmp.Or(d, treeDifference(loaded, &t.state), differ("Zxid is higher", loaded.Zxid > original.Zxid, true), differ("Time", loaded.Time, original.Time))
	loaded.CountQuotas() // An import from ZooKeeper ends with this.
	for _, n := range t.znodes {
		if path, isUsage := usageSubject(n.path); isUsage {
			t.countUsage(path)
		}
	}
	return cmp.Or(d, treeDifference(loaded, &t.state))
}
