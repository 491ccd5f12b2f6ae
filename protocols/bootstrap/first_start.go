package bootstrap

import (
	"slices"

	"quorumlab/protocols"
)

// advanceBootstrap takes the next step in forming a new cluster. Before the cluster first starts,
// its initial members must agree on a list that names the disk of each member. The node proposes a
// list once all members have answered, and decides on it once all have proposed the same. If a peer
// has already decided, the node adopts that peer's list. The result is true if the node's durable
// state has changed, and the caller must then save it.
func (n *Node) advanceBootstrap(out *protocols.Effects) bool {
	for i := range n.Peers {
		if hello := &n.Peers[i].Hello; hello.Complete {
			n.completeBootstrap(hello.InitialDisks, out)
			return true
		}
	}
	if !slices.Contains(n.Members, n.Self) {
		return false // A node without a vote only learns the outcome.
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
	if unanimous {
		n.completeBootstrap(proposal, out)
	}
	return unanimous
}

// completeBootstrap records, in memory, that the initial members have agreed to start a new
// cluster. disks identifies the disk that each member has at that moment. The caller must make the
// decision durable.
func (n *Node) completeBootstrap(disks []InitialDisk, out *protocols.Effects) {
	n.Label.InitialDisks, n.Label.Complete = disks, true
	out.Note(protocols.Note{Kind: Bootstrapped, Value: disks})
}

// retryBootstrap contacts all peers again if this node is still waiting for a new cluster to form.
// Whenever the list of members that have not answered changes, it reports that list.
func (n *Node) retryBootstrap(out *protocols.Effects) {
	if n.Label.Complete {
		return
	}
	var missing []protocols.NodeID
	for i := range n.Peers {
		p := &n.Peers[i]
		p.NeedsContact = true
		if p.Hello.Round == 0 && slices.Contains(n.Members, p.ID) {
			missing = append(missing, p.ID)
		}
	}
	if len(missing) > 0 && !slices.Equal(missing, n.MissingMembers) {
		out.Note(protocols.Note{Kind: Waiting, Value: missing})
	}
	n.MissingMembers = missing
}
