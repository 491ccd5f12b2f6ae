package datadir

import (
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"slices"

	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// partBytes is the size at which a further part of a takeover begins.
const partBytes = 1 << 20

// Takeover returns the commands that load this data into an empty cluster in place of the ensemble that
// wrote it. Unlike Load, it keeps the sessions and their ephemeral znodes, so that clients only have to
// reconnect. The exception are sessions with a negative ID, which servers with a number above 127 give.
// The same data always gives the same entries. They do not keep d in memory. now is in Unix nanoseconds.
func (d *Data) Takeover(now int64) (iter.Seq[restore.Part], error) {
	if err := d.updateDraft(); err != nil {
		return nil, err
	}
	draft := d.draft.Copy()
	for _, id := range ordered.Keys(d.Sessions) {
		if id > 0 {
			draft.OpenSession(tree.LoadedSession{ID: id, Password: tree.DerivedPassword(id), Timeout: d.Sessions[id]})
		}
	}
	// The tree must not mix the parts of different copies that end at the same zxid.
	head := restore.Head{ID: fmt.Sprintf(tree.TakeoverBackup+"-%05x", d.rank(), d.digests.own>>44), Zxid: d.Zxid}
	head.Floor, head.Time = tree.TakeoverFloor(d.rank(), now), max(d.Time, now/1e6)
	var nodes []tree.Znode
	for _, path := range d.listEphemerals() {
		session := d.nodes[path].Session
		_, isOpen := d.Sessions[session]
		isDropped := !isOpen || session < 0
		if isDropped {
			parentPath, parent := d.parent(path)
			head.Zxid = d.Zxid + 1
			if parent == nil {
				continue
			} else if err := d.checkShape(path, d.nodes[path]); err != nil {
				return nil, err
			}
			path = parentPath
		}
		z, err := d.export(path)
		if err != nil {
			return nil, err
		} else if isDropped {
			z.Pzxid = head.Zxid
		}
		nodes = append(nodes, z)
	}
	if err := draft.Put(nodes, head.Zxid); err != nil {
		return nil, err
	}
	return draft.Parts(head, partBytes), nil
}

// Size returns the size of the tree that Takeover, which must have succeeded, loads.
func (d *Data) Size() tree.Size {
	size := d.draft.Size()
	for _, path := range d.listEphemerals() {
		z, _ := d.export(path) // Its size is right even if it is invalid.
		size.Add(&z)
	}
	return size
}

// listEphemerals returns the sorted paths of the ephemeral znodes.
func (d *Data) listEphemerals() []string {
	var paths []string
	for _, session := range ordered.Keys(d.ephemerals) {
		paths = append(paths, d.ephemerals[session]...)
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return !d.isEphemeral(path) })
	slices.Sort(paths)
	return slices.Compact(paths)
}

func (d *Data) isEphemeral(path string) bool {
	z := d.nodes[path]
	return z != nil && z.Session != 0
}

// updateDraft gives d.draft all znodes that are not ephemeral. Its cost depends only on what has changed since the last call.
func (d *Data) updateDraft() error {
	changed := d.changed
	d.changed = map[string]bool{}
	if changed != nil && d.copyToDraft(slices.Sorted(maps.Keys(changed))) == nil {
		return nil
	}
	d.draft = tree.NewDraft()
	err := d.copyToDraft(slices.Sorted(maps.Keys(d.nodes)))
	if err != nil {
		d.changed = nil
	}
	return err
}

// copyToDraft makes d.draft agree with the data at the given paths, which are sorted.
func (d *Data) copyToDraft(paths []string) error {
	isLeftOut := func(path string) bool { return d.nodes[path] == nil || d.isEphemeral(path) && !isBuiltin(path) }
	for _, path := range slices.Backward(paths) {
		if isLeftOut(path) {
			if err := d.draft.Remove(path); err != nil {
				return err
			}
		}
	}
	const batchSize = 1000
	var nodes []tree.Znode
	for batch := range slices.Chunk(slices.DeleteFunc(paths, isLeftOut), batchSize) {
		nodes = nodes[:0]
		for _, path := range batch {
			z, err := d.export(path)
			if err != nil {
				return err
			}
			nodes = append(nodes, z)
		}
		if err := d.draft.Put(nodes, d.Zxid); err != nil {
			return err
		}
	}
	return nil
}

// NewestFile returns the highest zxid in the name of a snapshot or a log, or -1 if there is none. It
// grows whenever ZooKeeper is started again and commits a transaction, because that begins a new log.
func NewestFile(snapshots, logs fs.FS) int64 {
	newest := int64(-1)
	for _, name := range slices.Concat(listFiles(snapshots, "snapshot"), listFiles(logs, "log")) {
		newest = max(newest, zxidOf(name))
	}
	return newest
}
