package datadir

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper"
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
	// DigestMismatch, if not nil, is the place from which on the data does not have the digests that
	// ZooKeeper's leader wrote. ZooKeeper itself only logs that, since its bugs can cause it.
	DigestMismatch *CorruptionError

	// nodes holds the znodes by path. The root's path is "".
	nodes map[string]*znode
	// ephemerals holds the paths at which each session has, or once had, an ephemeral znode.
	ephemerals map[int64][]string
	digests    digests
	leader     leaderComparison
	// lastChange is the zxid of the latest transaction that is known to have begun before the snapshot was
	// complete. exactFrom is the lowest zxid at which the data has nothing from a later transaction.
	lastChange, exactFrom int64
	// states holds our digest at each zxid from exactFrom on.
	states []zookeeper.CopyState
	// jumps lists the changes of epoch in the replay.
	jumps []jump
	// possibleGap is the error to report if a transaction does not fit the data. It is nil until an epoch
	// begins of which the snapshot has nothing.
	possibleGap *CorruptionError
	// snapshot is the name of the snapshot that was read, and end is the last transaction that was found in the logs.
	snapshot string
	end      logEnd
	// epochStart is the zxid that begins the epoch of the last leader with which the server was in sync, or 0 if that is unknown.
	epochStart int64
	// growingLog is the name of the log that ZooKeeper may be writing, or "".
	growingLog string
	// draft holds the znodes that are not ephemeral, apart from those in changed. Both are nil until they are needed.
	draft   tree.Draft
	changed map[string]bool
}

// A jump leads from the last zxid of one epoch to the first transaction of a later one.
type jump struct{ from, to int64 }

// znode is a tree.Znode with the additional state that replaying the logs needs.
type znode struct {
	tree.Znode
	acl accessList
	// dataHash and dataChecksum are the hashes of the path and the data for our digest and for ZooKeeper's.
	dataHash     uint64
	dataChecksum uint32
	// terms is what the znode has added to Data.digests.
	terms digests
}

// accessList is an ACL with its hash and size. Its zero value is an ACL that the snapshot refers to but
// lacks. That ACL was created while the snapshot was being written, and a later transaction supplies it.
type accessList struct {
	// entries is nil for the list that gives everybody all permissions, as package tree expects.
	entries []tree.ACL
	hash    uint64
	// bytes is the approximate size of entries.
	bytes   int
	isKnown bool
}

// newAccessList returns the accessList with the given entries.
func newAccessList(entries []tree.ACL) accessList {
	if slices.Equal(entries, tree.OpenACL()) {
		entries = nil
	}
	key := aclKey(entries)
	return accessList{entries: entries, hash: hashBytes([]byte(key)), bytes: len(key), isKnown: true}
}

// aclKey returns a text that is the same only for equal ACLs.
func aclKey(entries []tree.ACL) string {
	var b []byte
	for _, entry := range entries {
		b = appendNumbers(b, int64(entry.Permissions))
		b = appendText(b, entry.Identity.Scheme)
		b = appendText(b, entry.Identity.ID)
	}
	return string(b)
}

// openACLNumber stands in a snapshot for the ACL that gives everybody all permissions.
const openACLNumber = -1

// These are the values by which ZooKeeper marks containers and TTL znodes in a znode's
// ephemeralOwner field, and the path of the znode that lists the servers.
const (
	containerOwner int64 = -1 << 63
	ttlOwner       int64 = -1 << 56 // The bits of ttlMask hold the TTL in milliseconds.
	ttlMask        int64 = 1<<40 - 1
	configPath           = "/zookeeper/config"
)

// setOwner decodes ZooKeeper's ephemeralOwner field, which marks a container, holds a TTL, or is a
// session ID. The sessions of the servers 128 and 255 may look like the former, so the open ones are given.
func (z *znode) setOwner(owner int64, sessions map[int64]int32) {
	_, isSession := sessions[owner]
	switch {
	case isSession:
		z.Session = owner
	case owner == containerOwner:
		z.Container = true
	case owner&^ttlMask == ttlOwner, owner&^ttlMask == containerOwner: // ZooKeeper 3.5.3 wrote the second form.
		z.TTL = owner & ttlMask
	default:
		z.Session = owner
	}
}

// owner returns ZooKeeper's ephemeralOwner field.
func (z *znode) owner() int64 {
	switch {
	case z.Container:
		return containerOwner
	case z.TTL != 0:
		return ttlOwner | z.TTL
	}
	return z.Session
}

// openSession records that a session is open.
func (d *Data) openSession(id int64, timeout int32) {
	if _, isOpen := d.Sessions[id]; !isOpen {
		d.digests.own += hashSession(id)
	}
	d.Sessions[id] = timeout
}

// add stores the znode z at path. If z is ephemeral, add also lists the path under the session that
// owns z.
func (d *Data) add(path string, z *znode) {
	d.nodes[path] = z
	d.onDataChanged(path, z)
	if z.Session != 0 {
		d.ephemerals[z.Session] = append(d.ephemerals[z.Session], path)
	}
}

// keyOf returns the key in Data.nodes of the znode at path.
func keyOf(path string) string {
	if path == "/" {
		return ""
	}
	return path
}

// parent returns the path of the parent of the znode at path, and the parent, or nil if it does not exist.
func (d *Data) parent(path string) (string, *znode) {
	slash := strings.LastIndexByte(path, '/')
	if slash < 0 {
		return "", nil
	}
	return path[:slash], d.nodes[path[:slash]]
}

func isBuiltin(path string) bool {
	return path == "" || path == "/zookeeper" || path == "/zookeeper/quota" || path == configPath
}

// checkShape returns an error if the znode z at path could not exist in ZooKeeper, in a way that
// package tree does not check.
func (d *Data) checkShape(path string, z *znode) error {
	_, parent := d.parent(path)
	switch {
	case isBuiltin(path) && z.owner() != 0:
		return fmt.Errorf("the built-in znode %q is not persistent", path)
	case parent != nil && parent.Session != 0:
		return fmt.Errorf("the znode %q is the child of an ephemeral znode", path)
	}
	return nil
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
// there were. Load returns an error if the ACL of a znode is missing, or a znode is misplaced.
func (d *Data) Load() (load restore.Part, ephemerals int, err error) {
	load = restore.Part{Number: 1, IsLast: true, Zxid: d.Zxid, Time: d.Time}
	hasLostChild := map[string]bool{}
	for _, path := range d.listEphemerals() {
		ephemerals++
		load.Zxid = d.Zxid + 1
		parentPath, _ := d.parent(path)
		hasLostChild[parentPath] = true
	}
	var entries []byte
	for _, path := range slices.Sorted(maps.Keys(d.nodes)) {
		if d.isEphemeral(path) && d.checkShape(path, d.nodes[path]) == nil {
			continue
		}
		z, err := d.export(path)
		if err != nil {
			return load, 0, err
		}
		if hasLostChild[path] {
			z.Pzxid = load.Zxid
		}
		if entries, err = tree.AppendZnode(entries, &z); err != nil {
			return load, 0, err
		}
	}
	load.Entries = string(entries)
	return load, ephemerals, nil
}

// export returns the znode at path as package tree expects it, or an error if it is misplaced or its ACL is missing.
func (d *Data) export(path string) (tree.Znode, error) {
	z := d.nodes[path]
	exported := z.Znode
	exported.Path = cmp.Or(path, "/")
	exported.ACL = z.acl.entries
	if !z.acl.isKnown {
		return exported, fmt.Errorf("neither the snapshot nor the logs contain the ACL of %s", path)
	}
	return exported, d.checkShape(path, z)
}
