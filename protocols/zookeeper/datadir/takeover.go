package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"quorumlab/protocols/zookeeper/tree"
)

// partBytes is the size at which a further part of a takeover begins.
const partBytes = 512 << 10

// entryBytes is a bound on the size of a session, or of a znode without its path, data and ACL.
const entryBytes = 100

// Takeover returns the commands that load this data into an empty cluster in place of the ensemble that
// wrote it. Unlike Load, it keeps the sessions and their ephemeral znodes, so that clients only have to
// reconnect. The exception are sessions with a negative ID, which servers with a number above 127 give.
// The same data always gives the same commands.
func (d *Data) Takeover() ([]tree.Load, error) {
	isKept := func(session int64) bool { _, isOpen := d.Sessions[session]; return isOpen && session > 0 }
	all, _, err := d.load(isKept)
	if err != nil {
		return nil, err
	}
	for _, id := range slices.Sorted(maps.Keys(d.Sessions)) {
		if isKept(id) {
			all.Sessions = append(all.Sessions, tree.LoadedSession{ID: id, Password: tree.DerivedPassword(id), Timeout: d.Sessions[id]})
		}
	}
	// Loading the data here finds a mistake before any server has started, and corrects the quotas.
	t := tree.New()
	if status := t.Apply(all).(tree.LoadStatus); status.Error != "" {
		return nil, errors.New(status.Error)
	}
	t.CountQuotas()

	// The tree must not mix the parts of different copies that end at the same zxid.
	name := fmt.Sprintf(tree.TakeoverBackup+"-%05x", d.Zxid, d.digests.own>>44)
	var parts []tree.Load
	bytes := partBytes
	partFor := func(size int) *tree.Load {
		if bytes += size; bytes > partBytes {
			bytes = size
			parts = append(parts, tree.Load{Backup: name, Part: len(parts) + 1, Zxid: all.Zxid, Time: all.Time})
		}
		return &parts[len(parts)-1]
	}
	for _, session := range all.Sessions {
		part := partFor(entryBytes)
		part.Sessions = append(part.Sessions, session)
	}
	for z := range t.Znodes() {
		size := entryBytes + len(z.Path) + len(z.Data)
		for _, acl := range z.ACL {
			size += len(acl.Identity.Scheme) + len(acl.Identity.ID)
		}
		part := partFor(size)
		part.Nodes = append(part.Nodes, z)
	}
	parts[len(parts)-1].Last = true
	return parts, nil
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
