package zkmodel

import (
	"fmt"
	"regexp"
	"strconv"

	"quorumlab/protocols/zookeeper/tree"
)

// A quota on /a consists of two znodes with these names below /zookeeper/quota/a. The first holds
// the limits, and the second the usage.
const (
	limitsName = "/zookeeper_limits"
	usageName  = "/zookeeper_stats"
)

// quotaField matches one number in the data of a quota's znode, with its name.
var quotaField = regexp.MustCompile(`(\w+)=(-?\d+)`)

// quotaNumber returns the named number from the data of a quota's znode, or -1 if it is missing.
func quotaNumber(n *znode, name string) int {
	for _, match := range quotaField.FindAllStringSubmatch(n.data, -1) {
		if match[1] == name {
			number, _ := strconv.Atoi(match[2])
			return number
		}
	}
	return -1
}

// quotaOf returns the znodes of the innermost quota that covers a path. Either may be nil.
func (s *state) quotaOf(path string) (limits, usage *znode) {
	if s.get(quotaRoot).stat.NumChildren == 0 {
		return nil, nil
	}
	for ; len(path) > 1; path = parentOf(path) {
		if limits = s.get(quotaRoot + path + limitsName); limits != nil {
			return limits, s.get(quotaRoot + path + usageName)
		}
	}
	return nil, nil
}

// exceedsQuota reports whether a change in the number of znodes and bytes at a path must be refused.
// As in ZooKeeper, that includes a decrease that ends above the hard limit.
func (t *transaction) exceedsQuota(path string, count, bytes int) bool {
	limits, usage := t.quotaOf(path)
	if usage == nil || !t.enforcesQuotas {
		return false
	}
	countLimit, byteLimit := quotaNumber(limits, "countHardLimit"), quotaNumber(limits, "byteHardLimit")
	return count != 0 && countLimit > -1 && quotaNumber(usage, "count")+count > countLimit ||
		bytes != 0 && byteLimit > -1 && quotaNumber(usage, "bytes")+bytes > byteLimit
}

// addUsage adds znodes and bytes to the usage of the innermost quota that covers a path.
func (s *state) addUsage(path string, count, bytes int) {
	if _, usage := s.quotaOf(path); usage != nil {
		s.setUsage(*usage, quotaNumber(usage, "count")+count, quotaNumber(usage, "bytes")+bytes)
	}
}

// countUsage sets the usage of the quota on a path to the size of the subtree there.
func (s *state) countUsage(path string) {
	count, bytes := 0, 0
	if top := s.get(path); top != nil {
		for _, n := range append(s.descendants(top), top) {
			count, bytes = count+1, bytes+len(n.data)
		}
	}
	s.setUsage(*s.get(quotaRoot + path + usageName), count, bytes)
}

// setUsage writes the usage of a quota to its znode. That changes no version and triggers no watch.
func (s *state) setUsage(usage znode, count, bytes int) {
	usage.data, usage.isNull = fmt.Sprintf("count=%d,bytes=%d", count, bytes), false
	s.put(usage)
}

// bytes returns the size of all znodes, as the quota on the whole tree counts it.
func (s *state) bytes() (sum int64) {
	for _, n := range s.znodes {
		z := tree.Znode{Path: n.path, Data: n.data, Container: n.isContainer, TTL: n.ttl, Session: n.stat.EphemeralOwner}
		if len(n.acl) != 1 || n.acl[0] != (tree.ACL{Permissions: tree.All, Identity: anyone}) {
			z.ACL = n.acl
		}
		sum += z.QuotaBytes()
	}
	return sum
}

// limitTree subjects a request that has yet to be executed to the configured quota on the whole tree.
func (t *transaction) limitTree(parameters map[string]string) {
	if t.treeQuota, _ = strconv.ParseInt(parameters["treeQuota"], 10, 64); t.treeQuota > 0 {
		t.bytesBefore = t.bytes()
	}
}

// exceedsTreeQuota reports whether a write, or a part of a multi, that has been executed on the state before must be refused.
func (t *transaction) exceedsTreeQuota(o *tree.Operation, before *state) bool {
	if t.treeQuota == 0 {
		return false
	}
	const lockBytesMax = 2048
	limit, reserve, added := t.treeQuota, tree.LockReserve(t.treeQuota), t.bytes()-before.bytes()
	if o.Op != tree.SetData && o.Op != tree.SetACL && added <= lockBytesMax {
		switch isContainer := o.Op == tree.CreateContainer; {
		case isContainer && o.Data == "":
			limit += reserve / 2
		case !isContainer && createsEphemeral(*o):
			limit += reserve
		case o.Flags == tree.Persistent && o.Data == "":
			limit += reserve / 4
		}
	}
	return added > 0 && t.bytes() > max(limit, t.bytesBefore)
}
