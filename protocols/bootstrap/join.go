package bootstrap

import (
	"slices"

	"quorumlab/protocols"
)

// configuredPeers returns the peers that the configuration lists. Only they have a say in which cluster
// the node forms or joins.
func (n *Node) configuredPeers() []Peer { return n.Peers[:n.ConfiguredPeers] }

// seesCluster reports whether a peer has said that it belongs to a cluster.
func (n *Node) seesCluster() bool {
	return slices.ContainsFunc(n.configuredPeers(), func(p Peer) bool { return p.Hello.Complete })
}

// chooseCluster returns the initial disks of the cluster that a node without one may join, or nil if it
// has to wait. The choice is final, and an address in the configuration may have passed to a foreign node.
// So the node joins only a cluster to which most of the peers that have one belong. It does not wait
// for peers that are unreachable, with one exception: a cluster that has seen another disk of this node
// needs most voters to readmit it in any case, so a single peer does not speak for a silent voter. The voters
// are those of the node's own file, because the peer may be foreign. A former one must be deleted from it.
func (n *Node) chooseCluster() []InitialDisk {
	var stated []Identity
	var awaited, silentVoters int
	for i := range n.configuredPeers() {
		p := &n.Peers[i]
		switch {
		case p.Hello.Complete && slices.Contains(p.Hello.InitialDisks, InitialDisk{n.Self, n.Label.Serial}):
			return p.Hello.InitialDisks // This disk has helped to form that cluster.
		case p.Hello.Round != 0:
			stated = append(stated, p.Hello.Identity())
		case !p.WasUnreachable:
			awaited++
		case slices.Contains(n.Members, p.ID):
			silentVoters++
		}
	}
	cluster, lead := commonest(stated)
	if lead <= awaited {
		return nil
	}
	var disks []InitialDisk
	witnesses := 0
	isReplacement := false
	for i := range n.configuredPeers() {
		if hello := &n.Peers[i].Hello; hello.Identity() == cluster {
			disks = hello.InitialDisks
			witnesses++
			isReplacement = isReplacement || slices.ContainsFunc(hello.Observations, func(o Observation) bool { return o.Serial != n.Label.Serial })
		}
	}
	if isReplacement && witnesses == 1 && awaited+silentVoters > 0 {
		return nil
	}
	return disks
}

// askSilentPeersAgain makes a node without a cluster try once more to reach the peers that have not
// answered. One peer has just named its cluster, and whatever hid that peer may have hidden them too.
func (n *Node) askSilentPeersAgain() {
	for i := range n.configuredPeers() {
		if p := &n.Peers[i]; p.Hello.Round == 0 {
			// The Hello is sent again, because a peer that has lost power leaves its connections half open.
			p.NeedsContact = true
			p.WasUnreachable = false
			p.SentRound = 0
		}
	}
}

// reportDispute reports the clusters of all peers if those of two peers differ.
func (n *Node) reportDispute(out *protocols.Effects) {
	var claims []Claim
	isDisputed := false
	for i := range n.configuredPeers() {
		if p := &n.Peers[i]; p.Hello.Complete {
			claims = append(claims, Claim{Peer: p.ID, Cluster: p.Hello.Identity()})
			isDisputed = isDisputed || claims[0].Cluster != p.Hello.Identity()
		}
	}
	if isDisputed {
		out.Note(protocols.Note{Kind: Disputed, Value: claims})
	}
}
