package datadir

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// Data is the state of an Apache ZooKeeper server, as rebuilt from the snapshot and the transaction
// logs in its data directory.
type Data struct {
	// Zxid is the zxid of the last transaction.
	Zxid int64
	// Time is the time of the last transaction in Unix milliseconds, or 0 if none was replayed.
	Time int64
	// Sessions maps the ID of each open session to its timeout in milliseconds.
	Sessions map[int64]int32
	// SkippedSnapshots holds the errors of newer snapshots that were skipped because they are corrupt.
	SkippedSnapshots []error
	// TornWrites lists the incomplete transactions at the ends of logs, which a crash has left.
	TornWrites []*CorruptionError

	// nodes holds the znodes by path. The root's path is "".
	nodes map[string]*znode
	// ephemerals holds the paths at which each session has, or once had, an ephemeral znode.
	ephemerals map[int64][]string
}

// znode is a tree.Znode with the additional state that replaying the logs needs.
type znode struct {
	tree.Znode
	// session is the ID of the session that owns an ephemeral znode, and 0 for other znodes.
	session int64
	// aclUnknown is true if the snapshot refers to an ACL that it lacks. That ACL was created while
	// the snapshot was being written, and a later transaction supplies it.
	aclUnknown bool
}

// These are the values by which ZooKeeper marks containers and TTL znodes in a znode's
// ephemeralOwner field, and the path of the znode that lists the servers.
const (
	containerOwner int64 = -1 << 63
	ttlOwner       int64 = -1 << 56 // The bits of ttlMask hold the TTL in milliseconds.
	ttlMask        int64 = 1<<40 - 1
	configPath           = "/zookeeper/config"
)

// setOwner decodes ZooKeeper's ephemeralOwner field, which marks a container, holds a TTL, or is a
// session ID.
func (z *znode) setOwner(owner int64) {
	switch {
	case owner == containerOwner:
		z.Container = true
	case owner&^ttlMask == ttlOwner, owner&^ttlMask == containerOwner: // ZooKeeper 3.5.3 wrote the second form.
		z.TTL = owner & ttlMask
	default:
		z.session = owner
	}
}

// add stores the znode z at path. If z is ephemeral, add also lists the path under the session that
// owns z.
func (d *Data) add(path string, z *znode) {
	d.nodes[path] = z
	if z.session != 0 {
		d.ephemerals[z.session] = append(d.ephemerals[z.session], path)
	}
}

// lookup returns the znode at path, or nil if it does not exist.
func (d *Data) lookup(path string) *znode {
	if path == "/" {
		path = ""
	}
	return d.nodes[path]
}

// parent returns the parent of the znode at path, or nil if the parent does not exist.
func (d *Data) parent(path string) *znode {
	slash := strings.LastIndexByte(path, '/')
	if slash < 0 {
		return nil
	}
	return d.nodes[path[:slash]]
}

// Configuration returns the list of the ensemble's servers as ZooKeeper stores it in the znode
// /zookeeper/config, or "" if there is none.
func (d *Data) Configuration() string {
	if z := d.nodes[configPath]; z != nil {
		return z.Data
	}
	return ""
}

// Load returns the replicated command that imports this ZooKeeper data into an empty cluster.
// Ephemeral znodes are left out, as if all sessions had ended; the result ephemerals says how many
// there were. Load returns an error if the ACL of a znode is missing from the data.
func (d *Data) Load() (load tree.Load, ephemerals int, err error) {
	return d.load(func(int64) bool { return false })
}

// load is like Load, but keeps the ephemeral znodes of the sessions for which isKept is true.
func (d *Data) load(isKept func(session int64) bool) (load tree.Load, ephemerals int, err error) {
	load = tree.Load{Part: 1, Last: true, Zxid: d.Zxid, Time: d.Time}
	paths := slices.Sorted(maps.Keys(d.nodes))
	for _, path := range paths {
		if session := d.nodes[path].session; session == 0 || isKept(session) {
			continue
		}
		ephemerals++
		load.Zxid = d.Zxid + 1
		if parent := d.parent(path); parent != nil {
			parent.Pzxid = load.Zxid
		}
	}
	for _, path := range paths {
		z := d.nodes[path]
		switch {
		case z.session != 0 && !isKept(z.session):
			continue
		case z.aclUnknown:
			return load, 0, fmt.Errorf("neither the snapshot nor the logs contain the ACL of %s", path)
		}
		z.Path, z.Session = cmp.Or(path, "/"), z.session
		load.Nodes = append(load.Nodes, z.Znode)
	}
	return load, ephemerals, nil
}
