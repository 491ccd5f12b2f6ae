package tree

import (
	"fmt"
	"strconv"
	"strings"
)

// A node's quota is kept in two other nodes, as ZooKeeper's tools expect: its limits in
// /zookeeper/quota<path>/zookeeper_limits, and its usage in zookeeper_stats beside it.
const (
	quotas = "/zookeeper/quota"
	limits = "/zookeeper_limits"
	usage  = "/zookeeper_stats"
)

// quota returns the nearest path, from a node's own upwards, that has a quota; "" if none has.
func (c *call) quota(path string) string {
	if n, _ := c.node(quotas); n.Children == 0 {
		return ""
	}
	for ; path != ""; path, _, _ = split(path) {
		if _, found := c.node(quotas + path + limits); found {
			break
		}
	}
	return path
}

// affords reports whether a quota allows a path this many more nodes and bytes.
func (c *call) affords(path string, nodes, bytes int) bool {
	if !c.enforced {
		return true
	}
	at := c.quota(path)
	allows, _ := c.node(quotas + at + limits)
	uses, found := c.node(quotas + at + usage)
	exceeded := func(limit, used string, more int) bool {
		most := amount(allows.Data, limit)
		return more != 0 && most >= 0 && amount(uses.Data, used)+int64(more) > most
	}
	return at == "" || !found || !exceeded("countHardLimit", "count", nodes) && !exceeded("byteHardLimit", "bytes", bytes)
}

// amount returns a number from texts such as "count=1,bytes=-1=;countHardLimit=2", -1 if it
// is not there.
func amount(text, name string) int64 {
	for pair := range strings.FieldsFuncSeq(text, func(c rune) bool { return c == ',' || c == ';' }) {
		if value, ok := strings.CutPrefix(pair, name+"="); ok {
			if number, err := strconv.ParseInt(strings.TrimSuffix(value, "="), 10, 64); err == nil {
				return number
			}
		}
	}
	return -1
}

// count adds to a path's quota usage. When counting first begins, it counts everything.
func (c *call) count(path string, nodes, bytes int) {
	if of, ok := strings.CutPrefix(path, quotas); ok && nodes > 0 {
		if of, ok = strings.CutSuffix(of, usage); ok {
			c.recount(of)
		}
	}
	if nodes == 0 && bytes == 0 {
		return
	}
	if at := c.quota(path); at != "" {
		if n, found := c.node(quotas + at + usage); found {
			c.use(at, n, amount(n.Data, "count")+int64(nodes), amount(n.Data, "bytes")+int64(bytes))
		}
	}
}

func (c *call) recount(path string) {
	c.flush()
	var nodes, bytes int
	if n, found := c.node(path); found {
		nodes, bytes = 1, len(n.Data)
		nodes += c.below(path, func(packed string) {
			n := unpack(packed)
			bytes += len(n.Data)
		})
	}
	n, _ := c.node(quotas + path + usage)
	c.use(path, n, int64(nodes), int64(bytes))
}

func (c *call) use(path string, n node, nodes, bytes int64) {
	n.Data, n.NoData = fmt.Sprintf("count=%d,bytes=%d", nodes, bytes), false
	c.update(quotas+path+usage, n)
}
