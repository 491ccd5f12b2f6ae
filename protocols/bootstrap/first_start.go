package bootstrap

import (
	"slices"

	"quorumlab/protocols"
)

// advanceBootstrap takes the next step in forming a new cluster. Before the cluster first starts,
// its initial members must agree on a list that names the disk of each member. The node proposes a
// list once all members have answered, and decides on it once all have proposed the same. If a peer
// already belongs to a cluster, the node forms none, and joins one if it can. The result is true if
// the node's durable state has changed, and the caller must then save it.
func (n *Node) advanceBootstrap(out *protocols.Effects) bool {
	if n.seesCluster() {
		disks := n.chooseCluster()
		return disks != nil && n.completeBootstrap(disks, out)
	}
	if !slices.Contains(n.Members, n.Self) {
		return false // A node without a vote only learns the outcome.
	}
	if n.dependsOnCalls() && (n.WasCalled || !n.StartDelayOver) {
		return false
	}
	if slices.ContainsFunc(n.configuredPeers(), n.mayHaveOtherCluster) {
		return false
	}
	var proposal []InitialDisk
	unanimous := true
	for _, id := range n.Members {
		if id == n.Self {
			proposal = append(proposal, InitialDisk{id, n.Label.Serial})
			continue
		}
		hello := &n.peer(id).Hello
		if hello.Echo != n.Round { // Only an answer to the current round shows the member's current state.
			return false
		}
		proposal = append(proposal, InitialDisk{id, hello.Serial})
		unanimous = unanimous && slices.Equal(hello.InitialDisks, n.Label.InitialDisks)
	}
	if !slices.Equal(proposal, n.Label.InitialDisks) {
		n.Label.InitialDisks = proposal
		return true
	}
	return unanimous && n.completeBootstrap(proposal, out)
}

// isForming reports whether the node must not start because its cluster is not formed yet. Under a protocol with fixed
// nodes, one node can acknowledge writes alone. So a second must have recorded the cluster: otherwise the loss of
// one disk would lead to a new cluster, in which nobody misses those writes.
func (n *Node) isForming() bool {
	return !n.Label.Complete || n.HasFixedNodes && len(n.Label.InitialDisks) > 1 && len(n.Label.Observations) == 0
}

// CallInterval is the longest pause between two calls to a node that is not connected (see Call).
const CallInterval = maxStartDelay / 4

// dependsOnCalls reports whether the node could learn of its cluster only by being called. It has no data
// and no peers, but it may be the first node of a cluster that has grown, with the file that it had then.
func (n *Node) dependsOnCalls() bool {
	return n.MayHaveGrown && n.ConfiguredPeers == 0 && !n.Label.Complete
}

// onCall keeps a node that depends on calls from forming a cluster until it is restarted. It does not join
// the caller, which may be a foreign node.
func (n *Node) onCall(from protocols.NodeID, out *protocols.Effects) {
	if n.dependsOnCalls() && !n.WasCalled {
		n.WasCalled = true
		out.Note(protocols.Note{Kind: Called, Value: []protocols.NodeID{from}})
	}
}

// mayHaveOtherCluster reports whether p is an observer that keeps the members from forming a cluster.
// It may hold the data of one that is moving to these members, or be about to form one without them.
func (n *Node) mayHaveOtherCluster(p Peer) bool {
	return !slices.Contains(n.Members, p.ID) && (p.Hello.Round == 0 || n.sharesNoMember(p.Hello))
}

// sharesNoMember reports whether the sender of m is configured with none of this node's members.
func (n *Node) sharesNoMember(m Hello) bool {
	return len(m.Members) > 0 && !slices.ContainsFunc(m.Members, func(id protocols.NodeID) bool { return slices.Contains(n.Members, id) })
}

// completeBootstrap records, in memory, that the initial members have agreed to start a new
// cluster. disks identifies the disk that each member has at that moment. The caller must make the
// decision durable, unless the result is false: the node has then refused that cluster.
func (n *Node) completeBootstrap(disks []InitialDisk, out *protocols.Effects) bool {
	if !n.acceptConfiguration(nodesOf(disks), out) {
		return false
	}
	n.Label.InitialDisks = disks
	n.Label.Complete = true
	n.AwaitsData = n.AwaitsData || n.peersAwaitData()
	out.Note(protocols.Note{Kind: Bootstrapped, Value: disks})
	for i := range n.Peers {
		if p := &n.Peers[i]; n.isOtherCluster(p.Hello) {
			out.Note(protocols.Note{Kind: OtherCluster, Value: []protocols.NodeID{p.ID}})
		} else {
			n.recordHello(p, out)
		}
	}
	return true
}

// peersAwaitData reports whether the cluster that the node has just formed or joined awaits data. One peer
// decides that for a new cluster. In an existing one all must say so, because one may have come too late.
func (n *Node) peersAwaitData() bool {
	var awaiting, witnesses int
	for _, p := range n.configuredPeers() {
		if p.Hello.Identity() == n.Label.Identity() {
			witnesses++
			if p.Hello.AwaitsData {
				awaiting++
			}
		}
	}
	if witnesses > 0 {
		return awaiting == witnesses
	}
	return slices.ContainsFunc(n.configuredPeers(), func(p Peer) bool { return p.Hello.AwaitsData })
}

// retryBootstrap contacts all peers again if this node is still waiting for a new cluster to form.
// Whenever the list of peers that have not answered changes, it reports that list.
func (n *Node) retryBootstrap(out *protocols.Effects) {
	if !n.isForming() {
		return
	}
	var missing []protocols.NodeID
	for i := range n.configuredPeers() {
		p := &n.Peers[i]
		p.NeedsContact = true
		if p.Hello.Round == 0 {
			missing = append(missing, p.ID)
		}
	}
	if len(missing) > 0 && !slices.Equal(missing, n.MissingMembers) {
		out.Note(protocols.Note{Kind: Waiting, Value: missing})
	}
	n.MissingMembers = missing
}
