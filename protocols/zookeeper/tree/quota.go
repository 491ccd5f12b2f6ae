package tree

import (
	"math"
	"strconv"
	"strings"

	"quorumlab/protocols/support/pages"
)

// These constants form the paths of the two znodes that store a quota, as ZooKeeper's tools expect.
// For a quota on /a, the limits are in /zookeeper/quota/a/zookeeper_limits, and the usage is in
// /zookeeper/quota/a/zookeeper_stats.
const (
	quotaRoot  = "/zookeeper/quota"
	limitsNode = "/zookeeper_limits"
	statsNode  = "/zookeeper_stats"
)

// quotaCache holds what an operation has found out about quotas.
type quotaCache struct {
	// folder is a path that has a folder below quotaRoot, as its ancestors then have too.
	folder string
	// limited holds those of folder and its ancestors that have a quota, the nearest last.
	limited []string
	// absent is the last path that was found to have no folder, or "". A write searches for its quota twice.
	absent string
	// quotaHint is the place of the last lookup of a folder or its limits.
	quotaHint pages.Hint
	// storedUsage holds, by path, what the descendants in the tree use, without the staged changes.
	storedUsage map[string]usage
	// znodes are those of the quota that was used last.
	znodes quotaZnodes
	// usageText is the data of a zookeeper_stats znode that has the numbers usedNodes and usedBytes, or "".
	usageText            string
	usedNodes, usedBytes int64
}

// quotaZnodes holds the paths of the two znodes of the quota on path.
type quotaZnodes struct{ path, limits, stats string }

// znodesOf returns the znodes of the quota on a path.
func (q *quotaCache) znodesOf(path string) quotaZnodes {
	if q.znodes.path != path || q.znodes.stats == "" {
		q.znodes = quotaZnodes{path, quotaRoot + path + limitsNode, quotaRoot + path + statsNode}
	}
	return q.znodes
}

// usage is a number of znodes and the size of their data.
type usage struct{ nodes, bytes int }

// quotaPath returns the nearest path that has a quota, among path and its ancestors, or "" if none
// has. It descends through the quotas' folders, from where the previous call's path branches off.
// It also returns "" if they are so deep that the descent exceeds the budget. A write then fails.
func (c *txn) quotaPath(path string) string {
	if c.stage(quotaRoot).Children == 0 {
		return ""
	}
	c.ascendTo(path)
	limit := max(c.budget, c.work+quotaSearchReserve)
	for len(c.folder) < len(path) {
		if c.budget > 0 && c.work > limit || c.exceedsAllowance() {
			return ""
		}
		name, _, _ := strings.Cut(path[len(c.folder)+1:], "/")
		next := path[:len(c.folder)+1+len(name)]
		if next == c.absent || !c.exists(quotaRoot+next) {
			c.absent = next
			break
		}
		c.folder = next
		if c.exists(quotaRoot + next + limitsNode) {
			c.limited = append(c.limited, next)
		}
	}
	if len(c.limited) == 0 {
		return ""
	}
	return c.limited[len(c.limited)-1]
}

// ascendTo makes q.folder the nearest of itself and its ancestors that has path within it.
func (q *quotaCache) ascendTo(path string) {
	if isWithin(path, q.folder) {
		return
	}
	common := 0
	for common < min(len(path), len(q.folder)) && path[common] == q.folder[common] {
		common++
	}
	q.folder = q.folder[:max(0, strings.LastIndexByte(q.folder[:common], '/'))]
	for len(q.limited) > 0 && len(q.limited[len(q.limited)-1]) > len(q.folder) {
		q.limited = q.limited[:len(q.limited)-1]
	}
}

// withinQuota reports whether adding nodeCount znodes and byteCount bytes of data at path stays
// within the hard limits of the quota that covers path. It returns true if quotas are not enforced.
func (c *txn) withinQuota(path string, nodeCount, byteCount int) bool {
	if !c.enforceQuotas {
		return true
	}
	at := c.quotaPath(path)
	if at == "" {
		return true
	}
	allows, _ := c.node(c.znodesOf(at).limits)
	uses, found := c.node(c.znodesOf(at).stats)
	exceeded := func(limit, used string, more int) bool {
		if more == 0 {
			return false
		}
		most := c.quotaValue(allows.Data, limit)
		return most >= 0 && c.quotaValue(uses.Data, used)+int64(more) > most
	}
	return !found || !exceeded("countHardLimit", "count", nodeCount) && !exceeded("byteHardLimit", "bytes", byteCount)
}

// quotaValue returns the named number from the data of a quota znode, such as
// "count=1,bytes=-1=;countHardLimit=2", or -1 if the name is missing or the operation will be deferred.
func (c *txn) quotaValue(text, name string) int64 {
	c.work += Work(len(text)) * 2 * byteWork
	const separators = ",;"
	for end := 0; !c.exceedsAllowance(); { // Splitting a long text into all its pairs would be much slower.
		at := strings.Index(text[end:], name)
		if at < 0 {
			return -1
		}
		start := end + at
		end = start + len(name)
		value, hasValue := strings.CutPrefix(text[end:], "=")
		if !hasValue || start > 0 && strings.IndexByte(separators, text[start-1]) < 0 {
			continue
		}
		if length := strings.IndexAny(value, separators); length >= 0 {
			value = value[:length]
		}
		c.work += lookupWork / 4
		if number, err := strconv.ParseInt(strings.TrimSuffix(value, "="), 10, 64); err == nil {
			return number
		}
	}
	return -1
}

// addUsage adds nodeCount znodes and byteCount bytes to the recorded usage of the quota that covers
// path. Both may be negative. ZooKeeper stores a quota's usage in a znode named zookeeper_stats. If
// path is such a znode and has just been created, addUsage also initializes it by counting what the
// quota covers.
func (c *txn) addUsage(path string, nodeCount, byteCount int) {
	if below, ok := strings.CutPrefix(path, quotaRoot); ok && nodeCount != 0 {
		c.absent = ""
		if of, ok := strings.CutSuffix(below, limitsNode); ok && of != "" && isWithin(c.folder, of) {
			above, _, _ := splitPath(of)
			c.ascendTo(above)
		}
		if of, ok := strings.CutSuffix(below, statsNode); ok && nodeCount > 0 {
			c.recountUsage(of)
		}
	}
	if nodeCount != 0 || byteCount != 0 {
		c.addToQuota(c.quotaPath(path), usage{nodeCount, byteCount})
	}
}

// addToQuota adds to the recorded usage of the quota on a path, unless that is "".
func (c *txn) addToQuota(path string, more usage) {
	if path == "" {
		return
	}
	stats, found := c.node(c.znodesOf(path).stats)
	if !found {
		return
	}
	nodes, bytes := c.usedNodes, c.usedBytes
	if stats.Data == "" || stats.Data != c.usageText {
		nodes = c.quotaValue(stats.Data, "count")
		bytes = c.quotaValue(stats.Data, "bytes")
	}
	c.setUsage(path, stats, nodes+int64(more.nodes), bytes+int64(more.bytes))
}

// recountUsage counts the znodes and bytes in the subtree at path, and stores them as the usage of
// its quota.
func (c *txn) recountUsage(path string) {
	var used usage
	if n, found := c.node(path); found {
		used = c.countStored(path)
		used.nodes++
		used.bytes += len(n.Data)
		c.work += Work(len(c.staged)) * Work(10+len(path)/16)
		for i := range c.staged {
			s := &c.staged[i]
			if !s.isChanged || !isWithin(s.path, path) || s.path == normalizeRoot(path) {
				continue
			}
			used.bytes += len(s.Data) - s.storedBytes
			if s.exists {
				used.nodes++
			}
			if s.isStored {
				used.nodes--
			}
		}
	}
	n, _ := c.node(c.znodesOf(path).stats)
	c.setUsage(path, n, int64(used.nodes), int64(used.bytes))
}

// countStored returns what the descendants of path use in the tree. It stops when the budget is exceeded.
// So that a quota can be set on a subtree of any size, the first count of a request costs at most
// maxFirstCountWork, apart from long ACLs.
func (c *txn) countStored(path string) usage {
	const usualACLLength = 10
	used, isKnown := c.storedUsage[path]
	if isKnown {
		return used
	}
	chargeable := Work(math.MaxInt64)
	if c.storedUsage == nil {
		chargeable = maxFirstCountWork
	}
	for packed := range c.descendants(path) {
		bytes, aclLength := unpackSizes(packed)
		used.nodes++
		used.bytes += bytes
		usual := min(aclLength, usualACLLength)
		charged := min(chargeable, descendantWork+Work(len(path)/16)+Work(usual)*entryWork)
		chargeable -= charged
		c.work += charged + Work(aclLength-usual)*entryWork
		if c.budget > 0 && c.work > c.budget || c.exceedsAllowance() {
			break
		}
	}
	if c.storedUsage == nil {
		c.storedUsage = map[string]usage{}
	}
	c.storedUsage[path] = used
	return used
}

// setUsage records how much of a ZooKeeper quota is in use: the subtree at the given path has
// nodeCount znodes and byteCount bytes. The numbers are written to stats, which is the quota's
// zookeeper_stats znode.
func (c *txn) setUsage(path string, stats node, nodeCount, byteCount int64) {
	text := append(make([]byte, 0, 64), "count="...) // This stays on the stack.
	text = strconv.AppendInt(text, nodeCount, 10)
	text = append(text, ",bytes="...)
	text = strconv.AppendInt(text, byteCount, 10)
	c.usageText = string(text)
	c.usedNodes, c.usedBytes = nodeCount, byteCount
	stats.Data, stats.NoData = c.usageText, false
	c.put(c.znodesOf(path).stats, stats)
}
