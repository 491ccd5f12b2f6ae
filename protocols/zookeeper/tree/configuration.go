package tree

import (
	"fmt"
	"strings"
)

// configPath is the znode that lists the servers with their addresses and roles. Its last line
// holds the configuration's version, which is the zxid of the operation that wrote it.
const configPath = "/zookeeper/config"

// IsConfiguration reports whether z is the list of servers, which each cluster writes by itself.
func (z *Znode) IsConfiguration() bool { return z.Path == configPath }

// versionLine is the prefix of the last line in the znode /zookeeper/config, which lists the
// cluster's members. That line gives the configuration's version.
const versionLine = "version="

// Configuration returns the list of servers that the znode /zookeeper/config holds, and the list's
// version. They are "" and 0 until that znode is first written.
func (t *Tree) Configuration() (text string, version int64) {
	n, _ := t.node(configPath)
	text, _, _ = strings.Cut(n.Data, versionLine)
	return text, n.Mzxid
}

// MayConfigure reports whether a session has permission to change the cluster's membership, that
// is, to write the znode /zookeeper/config.
func (t *Tree) MayConfigure(session int64) bool {
	n, exists := t.node(configPath) // A PackedLoad may have yet to bring it.
	isAllowed, _ := n.ACL.Allows(Write, t.Sessions[session].Identities)
	return exists && isAllowed
}

// ReplaceConfiguration returns the operation that replaces the given version of the list of servers. It may be
// committed late, by way of the next leader. If another list has been published by then, it fails with ConnectionLoss,
// which leaves open whether the voters have changed.
func ReplaceConfiguration(version int64, servers string) Operation {
	return Operation{Op: Reconfigure, Data: servers, Attachment: uint64(version) + 1} // Logs of format 7 have 0, for any version.
}

// reconfigure records a membership change in the znode /zookeeper/config. It writes o.Data, the new
// list of servers, followed by a line that gives the current zxid as the version. It checks no ACL,
// because the leader checked the client's permission before it changed the members.
func (c *txn) reconfigure(o Operation) Result {
	n, _ := c.node(configPath)
	if isPublished := n.Version == -1; isPublished && o.Attachment != 0 && o.Attachment != uint64(n.Mzxid)+1 {
		return Result{Code: ConnectionLoss}
	}
	n.Data = fmt.Sprintf("%s%s%x", o.Data, versionLine, c.Zxid)
	n.Version, n.NoData = -1, false // The superuser may have written the znode with SetData.
	n.Mzxid, n.Mtime = c.Zxid, c.Time
	c.put(configPath, n)
	c.recordChange(DataChanged, configPath, n.ACL)
	return Result{Data: n.Data, Stat: n.stat()}
}
