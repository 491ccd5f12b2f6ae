package tree

import (
	"fmt"
	"strconv"
	"strings"
)

// These constants form the paths of the two znodes that store a quota, as ZooKeeper's tools expect.
// For a quota on /a, the limits are in /zookeeper/quota/a/zookeeper_limits, and the usage is in
// /zookeeper/quota/a/zookeeper_stats.
const (
	quotaRoot  = "/zookeeper/quota"
	limitsNode = "/zookeeper_limits"
	statsNode  = "/zookeeper_stats"
)

// quotaPath returns the nearest path that has a quota, among path and its ancestors, or "" if none
// has.
func (c *txn) quotaPath(path string) string {
	if n, _ := c.node(quotaRoot); n.Children == 0 {
		return ""
	}
	for ; path != ""; path, _, _ = splitPath(path) {
		if _, found := c.node(quotaRoot + path + limitsNode); found {
			break
		}
	}
	return path
}

// withinQuota reports whether adding nodeCount znodes and byteCount bytes of data at path stays
// within the hard limits of the quota that covers path. It returns true if quotas are not enforced.
func (c *txn) withinQuota(path string, nodeCount, byteCount int) bool {
	if !c.enforceQuotas {
		return true
	}
	at := c.quotaPath(path)
	allows, _ := c.node(quotaRoot + at + limitsNode)
	uses, found := c.node(quotaRoot + at + statsNode)
	exceeded := func(limit, used string, more int) bool {
		most := quotaValue(allows.Data, limit)
		return more != 0 && most >= 0 && quotaValue(uses.Data, used)+int64(more) > most
	}
	return at == "" || !found || !exceeded("countHardLimit", "count", nodeCount) && !exceeded("byteHardLimit", "bytes", byteCount)
}

// quotaValue returns the named number from the data of a quota znode, such as
// "count=1,bytes=-1=;countHardLimit=2", or -1 if the name is missing.
func quotaValue(text, name string) int64 {
	for pair := range strings.FieldsFuncSeq(text, func(c rune) bool { return c == ',' || c == ';' }) {
		if value, ok := strings.CutPrefix(pair, name+"="); ok {
			if number, err := strconv.ParseInt(strings.TrimSuffix(value, "="), 10, 64); err == nil {
				return number
			}
		}
	}
	return -1
}

// addUsage adds nodeCount znodes and byteCount bytes to the recorded usage of the quota that covers
// path. Both may be negative. ZooKeeper stores a quota's usage in a znode named zookeeper_stats. If
// path is such a znode and has just been created, addUsage also initializes it by counting what the
// quota covers.
func (c *txn) addUsage(path string, nodeCount, byteCount int) {
	if of, ok := strings.CutPrefix(path, quotaRoot); ok && nodeCount > 0 {
		if of, ok = strings.CutSuffix(of, statsNode); ok {
			c.recountUsage(of)
		}
	}
	if nodeCount == 0 && byteCount == 0 {
		return
	}
	if at := c.quotaPath(path); at != "" {
		if n, found := c.node(quotaRoot + at + statsNode); found {
			c.setUsage(at, n, quotaValue(n.Data, "count")+int64(nodeCount), quotaValue(n.Data, "bytes")+int64(byteCount))
		}
	}
}

// recountUsage counts the znodes and bytes in the subtree at path, and stores them as the usage of
// its quota.
func (c *txn) recountUsage(path string) {
	c.flush()
	var nodes, bytes int
	if n, found := c.node(path); found {
		nodes, bytes = 1, len(n.Data)
		nodes += c.walkDescendants(path, func(packed string) {
			n := unpack(packed)
			bytes += len(n.Data)
		})
	}
	n, _ := c.node(quotaRoot + path + statsNode)
	c.setUsage(path, n, int64(nodes), int64(bytes))
}

// setUsage records how much of a ZooKeeper quota is in use: the subtree at the given path has
// nodeCount znodes and byteCount bytes. The numbers are written to stats, which is the quota's
// zookeeper_stats znode.
func (c *txn) setUsage(path string, stats node, nodeCount, byteCount int64) {
	stats.Data, stats.NoData = fmt.Sprintf("count=%d,bytes=%d", nodeCount, byteCount), false
	c.update(quotaRoot+path+statsNode, stats)
}
