package admin

import (
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/capacity"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// A treeMeter follows the size that a tree will have once the znodes of a backup have been put into it.
type treeMeter struct {
	before *tree.Tree
	limits capacity.Limits
	// restored is the size of the znodes that are written, and replacedBytes that of those whose place they take.
	restored      tree.Size
	replacedBytes int64
}

func (s *Service) newTreeMeter(r *request, before *tree.Tree) *treeMeter {
	m := &treeMeter{before: before, limits: capacity.Limits{ZnodeBytes: s.config.ZnodeBytesMax}}
	r.driver.Inspect(r.Context(), func(node protocols.Node, _ time.Duration) { m.limits.Quota = quotaOf(node).Bytes })
	return m
}

// quotaOf returns the quota of a node of the coordination service.
func quotaOf(node protocols.Node) zookeeper.Quota {
	if server, ok := protocols.As[*zookeeper.Server](node); ok {
		return server.Quota()
	}
	return zookeeper.Quota{}
}

// add counts a znode of the backup. If the tree has one at its path, that stays unless mayReplace is true.
func (m *treeMeter) add(z *tree.Znode, mayReplace bool) {
	old, exists := m.before.Znode(z.Path)
	if exists && (!mayReplace || old.Session != 0) {
		return
	}
	if m.restored.Add(z); exists {
		m.replacedBytes += old.QuotaBytes()
	}
}

// mayFit returns false once check is sure to fail. The rest of the backup is then only measured.
func (m *treeMeter) mayFit() bool {
	problem, _ := m.checkSize(m.restored.Bytes)
	return problem == ""
}

// check returns an error if a znode is too large, or if the tree would grow beyond its quota.
func (m *treeMeter) check() error {
	if problem, hint := m.checkSize(m.before.Bytes - m.replacedBytes + m.restored.Bytes); problem != "" {
		return adminapi.NewError(protocols.Conflict, "the backup does not fit: "+problem, hint)
	}
	return nil
}

func (m *treeMeter) checkSize(treeBytes int64) (problem, hint string) {
	size := m.restored
	if size.Bytes = treeBytes; treeBytes <= m.before.Bytes { // Like a client's write, it may leave a full tree full.
		size.Bytes = 0
	}
	return m.limits.Check(size)
}
