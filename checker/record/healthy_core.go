package record

import (
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// This file says what is owed: which nodes must work in spite of the faults that are in effect. It reads the injected
// faults and the protocol's declarations. Package liveness says whether that was delivered.

// Core describes the part of a cluster that must work. Nothing is owed if it has no quorum.
type Core struct {
	// Quorum holds voters that are up, run at normal speed, reach each other, and suffice for the protocol. At least
	// one of them must serve.
	Quorum []protocols.NodeID
	// Nodes holds the healthy servers that reach every node that could lead. Each of them must serve. For example, if
	// only the link between A and B is cut, either may lead and ignore the other, so only C is listed.
	Nodes []protocols.NodeID
	// LacksShards is true if the protocol is sharded, and some of its nodes are outside the core.
	LacksShards bool
}

// HealthyCore returns the core of the cluster. Data that nodes lacked at the given time counts as lost.
func (r *Recording) HealthyCore(since time.Duration) Core {
	setup := r.World.Setup()
	healthy := r.SelectServers(func(id protocols.NodeID) bool { return r.World.Nodes[id-1].Up && !r.IsImpaired(id) })
	if setup.Protocol.Sharded {
		group := r.largestGroup(r.withAllData(healthy, since))
		return Core{Quorum: group, Nodes: group, LacksShards: len(group) < setup.Servers()}
	}
	if setup.Protocol.Lab.NeedsAllToStart && !r.haveAllStarted && len(r.largestGroup(healthy)) < setup.Servers() {
		return Core{}
	}
	quorum := r.findQuorum(faultlog.SelectNodes(healthy, r.MayVote), since)
	if quorum == nil || r.Membership.IsUnknown {
		return Core{}
	}
	if mayDrop := setup.Protocol.Lab.MayDropNonVoters; mayDrop != nil && mayDrop(setup.Parameters) || !r.Forwards {
		members := slices.Concat(r.Membership.Latest, r.Membership.Dropped)
		healthy = faultlog.SelectNodes(healthy, func(id protocols.NodeID) bool { return slices.Contains(members, id) })
	}
	isInCore := func(id protocols.NodeID) bool {
		return r.hasOrCanGetData(id, healthy, since) && r.reachesEveryLeader(id)
	}
	return Core{Quorum: quorum, Nodes: faultlog.SelectNodes(healthy, isInCore)}
}

// SelectServers returns the servers that satisfy a condition.
func (r *Recording) SelectServers(condition func(protocols.NodeID) bool) []protocols.NodeID {
	setup := r.World.Setup()
	return faultlog.SelectNodes(setup.NodeIDs()[:setup.Servers()], condition)
}

// findQuorum returns some of the candidates that reach each other and suffice for the protocol, or nil.
func (r *Recording) findQuorum(candidates []protocols.NodeID, since time.Duration) []protocols.NodeID {
	candidates = r.withAllData(candidates, since)
	if !r.canProgress(candidates, r.Membership.Possible) || !r.canProgress(r.withoutReplacedJoiners(candidates), r.Membership.Requested) {
		return nil
	}
	for _, id := range candidates {
		if r.IsConnectedToAll(id, candidates) {
			continue
		}
		neighbors := faultlog.SelectNodes(candidates, func(peer protocols.NodeID) bool { return r.AreConnected(id, peer) })
		if quorum := r.findQuorum(neighbors, since); quorum != nil {
			return quorum
		}
		return r.findQuorum(faultlog.SelectNodes(candidates, func(peer protocols.NodeID) bool { return peer != id }), since)
	}
	return candidates
}

// largestGroup returns the most candidates that reach each other, as far as a greedy search finds them.
func (r *Recording) largestGroup(candidates []protocols.NodeID) (largest []protocols.NodeID) {
	for first := 0; len(candidates)-first > len(largest); first++ {
		var group []protocols.NodeID
		for _, id := range candidates[first:] {
			if r.IsConnectedToAll(id, group) {
				group = append(group, id)
			}
		}
		if len(group) > len(largest) {
			largest = group
		}
	}
	return largest
}

// withAllData returns the nodes of a group that had all their data at the given time, or can get it from the others.
func (r *Recording) withAllData(group []protocols.NodeID, at time.Duration) []protocols.NodeID {
	intact := faultlog.SelectNodes(group, func(id protocols.NodeID) bool { return !r.Health.NeedsRepair(id, at) })
	members := &r.Membership
	if len(intact) < len(group) && r.canRepair(group, intact, members.Possible) && r.canRepair(group, r.withoutReplacedJoiners(intact), members.Requested) {
		return group
	}
	return intact
}

// hasOrCanGetData reports whether a node had all its data at the given time, or can get it from the healthy nodes that it reaches.
func (r *Recording) hasOrCanGetData(id protocols.NodeID, healthy []protocols.NodeID, at time.Duration) bool {
	if !r.Health.NeedsRepair(id, at) {
		return true
	}
	neighbors := faultlog.SelectNodes(healthy, func(peer protocols.NodeID) bool { return r.AreConnected(id, peer) })
	return slices.Contains(r.withAllData(neighbors, at), id)
}

// reachesEveryLeader reports whether a server is connected to each node that could lead. A node whose links lose large
// messages can lead until one is sent, so small messages must reach it.
func (r *Recording) reachesEveryLeader(id protocols.NodeID) bool {
	passesSmallMessages := func(a, b protocols.NodeID) bool { return ReachEachOther(r.World, a, b) }
	for other := protocols.NodeID(1); int(other) <= r.World.Setup().Servers(); other++ {
		if !r.AreConnected(id, other) && r.couldLead(other, r.AreConnected) || !passesSmallMessages(id, other) && r.couldLead(other, passesSmallMessages) {
			return false
		}
	}
	return true
}

// couldLead reports whether a node is linked to a running member of every quorum. A leader needs no more: its
// followers need not reach each other.
func (r *Recording) couldLead(id protocols.NodeID, areLinked func(a, b protocols.NodeID) bool) bool {
	others := r.SelectServers(func(peer protocols.NodeID) bool { return !r.IsRunning(peer) || !areLinked(id, peer) })
	return r.IsRunning(id) && r.MayVote(id) && !r.canProgress(others, r.Membership.Possible)
}

// canProgress reports whether the protocol guarantees progress if only the given nodes take part.
// That must be so under every membership in voterSets, which lists the sets of voters that may be
// in force.
func (r *Recording) canProgress(nodes []protocols.NodeID, voterSets [][]protocols.NodeID) bool {
	setup := r.World.Setup()
	return !slices.ContainsFunc(voterSets, func(voters []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesProgress(setup.Parameters, voters, nodes)
	})
}

// canRepair reports whether the protocol guarantees that the given nodes recover data that some of
// them have lost from their disks. intact lists the nodes that lost nothing. voterSets lists the
// sets of voters that may be in effect, and the guarantee must hold for each.
func (r *Recording) canRepair(nodes, intact []protocols.NodeID, voterSets [][]protocols.NodeID) bool {
	setup := r.World.Setup()
	return !slices.ContainsFunc(voterSets, func(voters []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesRepair(setup.Parameters, voters, nodes, intact)
	})
}

// withoutReplacedJoiners filters nodes for the check of whether a quorum can make progress. It
// leaves out each node that is not a member yet and has lost its disk. A request to add a member
// names the node's disk, so a node whose disk was replaced may be unable to vote once it is added.
func (r *Recording) withoutReplacedJoiners(nodes []protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool {
		lostDisk := slices.ContainsFunc(r.Health.DiskLosses, func(l faultlog.DiskLoss) bool { return l.Node == id })
		return lostDisk && !slices.Contains(r.Membership.Latest, id)
	})
}

// MayVote reports whether a node votes, or will vote after a pending membership change.
func (r *Recording) MayVote(id protocols.NodeID) bool {
	return slices.ContainsFunc(r.Membership.Possible, func(voters []protocols.NodeID) bool { return slices.Contains(voters, id) })
}

// IsConnectedToAll reports whether a node is connected to each node of a group.
func (r *Recording) IsConnectedToAll(node protocols.NodeID, group []protocols.NodeID) bool {
	return !slices.ContainsFunc(group, func(peer protocols.NodeID) bool { return !r.AreConnected(node, peer) })
}

// AreConnected reports whether messages of any size get through between two nodes, in both directions.
func (r *Recording) AreConnected(a, b protocols.NodeID) bool {
	limited := r.Health.LinksWithMTU
	return ReachEachOther(r.World, a, b) && !slices.Contains(limited, network.Pair{From: a, To: b}) && !slices.Contains(limited, network.Pair{From: b, To: a})
}

// ReachEachOther reports whether neither direction of the link between two nodes is cut.
func ReachEachOther(w *sim.World, a, b protocols.NodeID) bool {
	return a == b || w.Network.Reachable(a, b) && w.Network.Reachable(b, a)
}
