package tree

import (
	"fmt"
	"strings"
)

// configPath is the node that tells clients who votes, and where the servers are. Its last line
// is its version: the zxid of the operation that wrote it.
const configPath = "/zookeeper/config"

const versionLine = "version="

// Configuration returns the text of the servers' configuration without its version, and the
// version. They are "" and 0 until it is first written.
func (t *Tree) Configuration() (text string, version int64) {
	n, _ := t.node(configPath)
	text, _, _ = strings.Cut(n.Data, versionLine)
	return text, n.Mzxid
}

// MayConfigure reports whether a session may write the configuration.
func (t *Tree) MayConfigure(session int64) bool {
	n, _ := t.node(configPath)
	return isAllowed(n.ACL, Write, t.Sessions[session].Identities)
}

// reconfigure writes the text of the configuration. Permission was checked before the
// members were changed.
func (c *txn) reconfigure(o Operation) Result {
	n, _ := c.node(configPath)
	n.Data = fmt.Sprintf("%s%s%x", o.Data, versionLine, c.Zxid)
	n.Mzxid, n.Mtime = c.Zxid, c.Time
	c.put(configPath, n)
	c.recordChange(DataChanged, configPath, n)
	return Result{Data: n.Data, Stat: n.stat()}
}
