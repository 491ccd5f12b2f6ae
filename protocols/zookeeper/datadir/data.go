package datadir

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// Data is what a server held after the last transaction that was read.
type Data struct {
	// Zxid and Time, in milliseconds since 1970, are those of that transaction. The
	// snapshot does not record the time.
	Zxid, Time int64
	// Sessions are open, with their time-outs in milliseconds.
	Sessions map[int64]int32
	// SkippedSnapshots reports newer snapshots skipped as damaged.
	SkippedSnapshots []error
	// TornWrites are ends of logs that the server had begun to write when it was killed.
	TornWrites []*CorruptionError

	nodes map[string]*znode // the root is ""
	// ephemerals are the paths at which each session has, or had, a node.
	ephemerals map[int64][]string
}

type znode struct {
	tree.Znode
	session int64 // that it goes with, 0 if it stays
	// aclUnknown: the snapshot names an ACL that it lacks. The ACL was created while the
	// snapshot was being written, and the creating transaction supplies it.
	aclUnknown bool
}

// Owners of ephemeral nodes that are not sessions.
const (
	containerOwner int64 = -1 << 63
	ttlOwner       int64 = -1 << 56 // and nothing but the time to live below
	ttlMask        int64 = 1<<40 - 1
	configPath           = "/zookeeper/config"
)

// setOwner records the owner of a node.
func (z *znode) setOwner(owner int64) {
	switch {
	case owner == containerOwner:
		z.Container = true
	case owner&^ttlMask == ttlOwner, owner&^ttlMask == containerOwner: // 3.5.3 wrote the latter
		z.TTL = owner & ttlMask
	default:
		z.session = owner
	}
}

// add puts a node in its place.
func (d *Data) add(path string, z *znode) {
	d.nodes[path] = z
	if z.session != 0 {
		d.ephemerals[z.session] = append(d.ephemerals[z.session], path)
	}
}

// lookup returns the node with a path, nil if it is not there.
func (d *Data) lookup(path string) *znode {
	if path == "/" {
		path = ""
	}
	return d.nodes[path]
}

// parent returns the node above a path, nil if it is not there.
func (d *Data) parent(path string) *znode {
	slash := strings.LastIndexByte(path, '/')
	if slash < 0 {
		return nil
	}
	return d.nodes[path[:slash]]
}

// Configuration returns the ensemble's configuration, or "" if none.
func (d *Data) Configuration() string {
	if z := d.nodes[configPath]; z != nil {
		return z.Data
	}
	return ""
}

// Load returns the operation that fills a new tree with all that remains if every session
// ends after the last transaction, and the number of ephemeral nodes dropped.
func (d *Data) Load() (load tree.Load, ephemerals int, err error) {
	load = tree.Load{Part: 1, Last: true, Zxid: d.Zxid, Time: d.Time}
	paths := slices.Sorted(maps.Keys(d.nodes))
	for _, path := range paths {
		if d.nodes[path].session == 0 {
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
		case z.session != 0:
			continue
		case z.aclUnknown:
			return load, 0, fmt.Errorf("nothing tells the ACL of %s", path)
		}
		z.Path = cmp.Or(path, "/")
		load.Nodes = append(load.Nodes, z.Znode)
	}
	return load, ephemerals, nil
}
