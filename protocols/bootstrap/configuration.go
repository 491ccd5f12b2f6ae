package bootstrap

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
)

// A configuration file may be wrong, and correcting it must be enough. Label.Nodes never shrinks and is
// copied by the peers, so a file's nodes get there only when the node has a cluster that can have them.

// CheckFixedNodes returns an error if a configuration lists nodes other than the members of a cluster whose
// protocol has no learners. Such a protocol derives its quorums, its primary or the owners of keys from the
// list of nodes. A member that is not listed is no error, and is merely unreachable.
func CheckFixedNodes(nodes, members []protocols.NodeID) error {
	for _, id := range nodes {
		if !slices.Contains(members, id) {
			return fmt.Errorf("the configuration lists node %d, but the cluster consists of the nodes %v, and its protocol can have no others", id, members)
		}
	}
	return nil
}

// configuredNodes returns this node, followed by the peers that its configuration lists.
func (n *Node) configuredNodes() []protocols.NodeID {
	nodes := []protocols.NodeID{n.Self}
	for _, p := range n.configuredPeers() {
		nodes = append(nodes, p.ID)
	}
	return nodes
}

// acceptConfiguration reports whether the configuration fits a cluster with the given initial members.
// If so, it adds the nodes to the label. Otherwise it halts the node, and the caller must save nothing.
func (n *Node) acceptConfiguration(members []protocols.NodeID, out *protocols.Effects) bool {
	if !n.HasFixedNodes {
		n.Label.addNodes(slices.Concat(members, n.configuredNodes()))
		return true
	}
	if err := CheckFixedNodes(n.configuredNodes(), members); err != nil {
		n.Phase = Refused
		out.Note(protocols.Note{Kind: protocols.Halted, Text: err.Error()})
		return false
	}
	n.Label.Nodes = members // Earlier versions also recorded the peers of a refused start.
	return true
}
