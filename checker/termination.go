package checker

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// termination checks that the cluster makes progress. Within Expectations.Liveness after the last
// fault began or ended, some new operation must succeed, and nodes must have recovered the data
// that their disks lost. The status is unknown if the healthy nodes are not a quorum, or if no
// client gave them a fair chance to respond.
func (c *runChecker) termination() (verdict.Status, i18n.Message) {
	if c.expect.Liveness == 0 {
		return verdict.Unknown, i18n.New("check.termination.no-limit")
	}
	health, from := &c.run.Health, c.run.LastFaultChange()
	due := from + c.expect.Liveness
	quorum := c.requiredNodes(from)
	progress := c.observeProgress(from, quorum)
	unrepaired := slices.IndexFunc(quorum, func(id protocols.NodeID) bool { return health.NeedsRepair(id, due) })
	switch {
	case unrepaired >= 0 && due <= c.run.Until && !health.LinksDegraded:
		return verdict.Violated, i18n.New("check.termination.not-repaired", "Node", c.run.World.Setup().Name(quorum[unrepaired]), "Due", due, "From", from)
	case progress.succeeded:
		return verdict.Holds, i18n.Message{}
	case health.LinksDegraded:
		return verdict.Unknown, i18n.New("check.termination.links-degraded")
	case len(quorum) == 0:
		return verdict.Unknown, i18n.New("check.termination.no-quorum", "From", from)
	case due > c.run.Until:
		return verdict.Unknown, i18n.New("check.termination.run-too-short", "End", c.run.Until, "Due", due)
	case health.HasGrayFailure() && !progress.probedEarly:
		return verdict.Unknown, i18n.New("check.termination.gray-not-probed", "From", from)
	case !progress.requested:
		return verdict.Unknown, i18n.New("check.termination.no-request", "From", from, "Due", due)
	case health.HasGrayFailure():
		return verdict.Violated, i18n.New("check.termination.gray-stalls", "From", from+c.expect.Liveness/2, "Due", due)
	case len(c.run.Faults) == 0:
		return verdict.Violated, i18n.New("check.termination.stalled-without-fault", "Due", due)
	}
	return verdict.Violated, i18n.New("check.termination.stalled", "From", from, "Due", due)
}

// progressEvidence summarizes the client operations that began after the last fault started or
// ended. It is used to decide whether the cluster resumed service.
type progressEvidence struct {
	// succeeded is true if an operation succeeded within the time allowed for recovery after the
	// last fault.
	succeeded bool
	// requested is true if the cluster had a fair chance to answer some client operation after the
	// last fault. The client must have been able to reach a healthy quorum, without losing a
	// message and with time left for a reply. The operation must also have been pending in the
	// second half of the time allowed for recovery, when elections are over.
	requested bool
	// probedEarly is true if a write in the first quarter of the time allowed for recovery gave the
	// nodes a chance to notice a gray failure, such as a hanging disk.
	probedEarly bool
}

// observeProgress looks at the client operations that began at or after startTime, and reports
// whether the cluster served one or had the chance to. quorum lists the healthy nodes. During a
// gray failure, such as a hanging disk, only writes that the failure affects count, and only in the
// second half of the time allowed for recovery.
func (c *runChecker) observeProgress(startTime time.Duration, quorum []protocols.NodeID) (progress progressEvidence) {
	limit, gray := c.expect.Liveness, c.run.Health.HasGrayFailure()
	for i := range c.run.History {
		op := &c.run.History[i]
		invoked, returned := time.Duration(op.Invoke), time.Duration(op.Return)
		if invoked < startTime || op.Error == measure.Unsupported || gray && !c.probesGrayFailure(op, quorum) {
			continue
		}
		if gray && invoked < startTime+limit/2 {
			progress.probedEarly = progress.probedEarly || invoked < startTime+limit/4
			continue
		}
		progress.succeeded = progress.succeeded || measure.IsServed(op) && returned <= startTime+limit
		progress.requested = progress.requested ||
			returned >= startTime+limit/2 && !c.run.LostCalls[op.ID] && invoked+c.run.Deadline <= startTime+limit && c.clientReaches(op, quorum)
	}
	return progress
}

// probesGrayFailure reports whether op tests that the cluster copes with a hanging disk, or with
// links that drop large messages. Only a write does so: one that exceeds the size limit of every
// such link, and was not sent to an unhealthy server. Other operations may succeed although the
// cluster is stalled.
func (c *runChecker) probesGrayFailure(op *history.Operation, healthy []protocols.NodeID) bool {
	if op.Kind != history.Write {
		return false
	}
	for _, mtu := range c.run.Health.FaultyMTUs {
		if mtu > uint64(len(op.In.Text)) {
			return false
		}
	}
	setup := c.run.World.Setup()
	server := slices.Index(setup.Names[:setup.Servers()], op.Node)
	return server < 0 || slices.Contains(healthy, protocols.NodeID(server+1))
}

// requiredNodes returns the nodes that belong to every quorum that can make progress from startTime
// on. It returns none if there is no such quorum.
//
// A quorum consists of members that are up, neither paused nor slowed down, and fully connected,
// and that have all their data or can recover it from each other. There can be several: if two
// nodes are cut off from each other but both reach a third, either pair may proceed and exclude the
// remaining node. One candidate is built around each node, which finds all quorums if partitions
// form disjoint groups.
func (c *runChecker) requiredNodes(startTime time.Duration) (required []protocols.NodeID) {
	members := &c.run.Membership
	foundQuorum := false
	for first := range c.run.World.Nodes {
		group := c.connectedMembers(first)
		intact := slices.DeleteFunc(slices.Clone(group), func(id protocols.NodeID) bool { return c.run.Health.NeedsRepair(id, startTime) })
		if len(intact) < len(group) && c.canRepair(group, intact, members.Possible) && c.canRepair(group, c.withoutReplacedJoiners(intact), members.Requested) {
			intact = group
		}
		if !c.canProgress(intact, members.Possible) || !c.canProgress(c.withoutReplacedJoiners(intact), members.Requested) {
			continue
		}
		if !foundQuorum {
			foundQuorum, required = true, intact
		}
		required = slices.DeleteFunc(required, func(id protocols.NodeID) bool { return !slices.Contains(intact, id) })
	}
	return required
}

// canProgress reports whether the protocol guarantees progress if only the given nodes take part.
// That must be so under every membership in voterSets, which lists the sets of voters that may be
// in force.
func (c *runChecker) canProgress(nodes []protocols.NodeID, voterSets [][]protocols.NodeID) bool {
	setup := c.run.World.Setup()
	return !slices.ContainsFunc(voterSets, func(voters []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesProgress(setup.Parameters, voters, nodes)
	})
}

// canRepair reports whether the protocol guarantees that nodes recover the data that some of them
// lost. intact lists the nodes that still have all their data. The guarantee must hold under every
// membership in voterSets.
func (c *runChecker) canRepair(nodes, intact []protocols.NodeID, voterSets [][]protocols.NodeID) bool {
	setup := c.run.World.Setup()
	return !slices.ContainsFunc(voterSets, func(voters []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesRepair(setup.Parameters, voters, nodes, intact)
	})
}

// withoutReplacedJoiners returns the given nodes, leaving out each node that has lost a disk while
// not yet a cluster member. A pending membership change identifies a joining node by its disk, so
// such a node may be unable to vote after the change.
func (c *runChecker) withoutReplacedJoiners(nodes []protocols.NodeID) []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool {
		lostDisk := slices.ContainsFunc(c.run.Health.DiskLosses, func(l record.DiskLoss) bool { return l.Node == id })
		return lostDisk && !slices.Contains(c.run.Membership.Latest, id)
	})
}

// connectedMembers returns a group of current or prospective voters that are up, neither paused nor
// slowed down, and fully connected. It builds the group greedily, trying the cluster's nodes in
// order from firstIndex and wrapping around.
func (c *runChecker) connectedMembers(firstIndex int) (group []protocols.NodeID) {
	nodes := c.run.World.Nodes
	for i := range nodes {
		cell := &nodes[(firstIndex+i)%len(nodes)]
		isMember := slices.ContainsFunc(c.run.Membership.Possible, func(voters []protocols.NodeID) bool { return slices.Contains(voters, cell.ID) })
		if cell.Up && isMember && !c.run.IsImpaired(cell.ID) && c.isConnectedToAll(cell.ID, group) {
			group = append(group, cell.ID)
		}
	}
	return group
}

// isConnectedToAll reports whether messages of any size get through, in both directions, between a
// node and each node of a group.
func (c *runChecker) isConnectedToAll(node protocols.NodeID, group []protocols.NodeID) bool {
	limited := c.run.Health.LinksWithMTU
	return !slices.ContainsFunc(group, func(peer protocols.NodeID) bool {
		return !reachEachOther(c.run.World, node, peer) ||
			slices.Contains(limited, network.Pair{From: node, To: peer}) || slices.Contains(limited, network.Pair{From: peer, To: node})
	})
}

// clientReaches reports whether the client of op can reach one of the given servers at the end of
// the run. A client that runs on an application node, rather than a server, uses that node's links.
func (c *runChecker) clientReaches(op *history.Operation, servers []protocols.NodeID) bool {
	w := c.run.World
	client := &w.Clients[op.Session-1]
	if int(client.Place) > w.Setup().Servers() {
		return w.Nodes[client.Place-1].Up && slices.ContainsFunc(servers, func(id protocols.NodeID) bool { return reachEachOther(w, client.Place, id) })
	}
	return slices.ContainsFunc(client.Contacts, func(id protocols.NodeID) bool {
		return slices.Contains(servers, id) && (client.Place == 0 || id == client.Place || reachEachOther(w, client.Place, id))
	})
}

// reachEachOther reports whether neither direction of the link between two nodes is cut.
func reachEachOther(w *sim.World, a, b protocols.NodeID) bool {
	return w.Network.Reachable(a, b) && w.Network.Reachable(b, a)
}

// stuckLockTicks is used to check that a distributed lock becomes available again after the last
// fault. The lock counts as stuck if it has had no holder for this many ticks of the protocol's
// timer.
const stuckLockTicks = 50

// lockAvailable checks a run in which applications compete for a distributed lock: one of them must
// hold the lock after the last fault.
func (c *runChecker) lockAvailable() (verdict.Status, i18n.Message) {
	setup, from := c.run.World.Setup(), c.run.LastFaultChange()
	_, faultsEnd := c.run.FaultInterval()
	switch {
	case !setup.Protocol.HasInvariant("lock"), c.run.Real && c.run.LockLastHeld == 0: // Real applications may not report their locks.
		return verdict.Unknown, i18n.New("check.lock.unused")
	case c.run.LockLastHeld > from:
		return verdict.Holds, i18n.Message{}
	case faultsEnd == sim.Forever || c.run.Duration < from+stuckLockTicks*setup.Tick:
		return verdict.Unknown, i18n.New("check.lock.run-too-short", "Ticks", stuckLockTicks)
	}
	return verdict.Violated, i18n.New("check.lock.stuck", "From", from, "End", c.run.Duration)
}
