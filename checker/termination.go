package checker

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// termination checks that the cluster makes progress again after faults. A new client operation
// must succeed, and nodes must recover any data that their disks lost. Both must happen within a
// time limit (Expectations.Liveness) after the last fault began or ended. The status is unknown if
// no quorum is healthy, or if no suitable client request was made in that time.
func (c *runChecker) termination() (verdict.Status, i18n.Message) {
	if c.expect.Liveness == 0 {
		return verdict.Unknown, i18n.New("check.termination.no-limit")
	}
	health, from := &c.run.Health, c.run.LastFaultChange()
	due := from + c.expect.Liveness
	quorum := c.run.requiredNodes(from)
	progress := c.observeProgress(from, quorum)
	unrepaired := slices.IndexFunc(quorum, func(id protocols.NodeID) bool {
		// A repaired node briefly counts as unrepaired whenever it is added to the members again, which
		// applications may do until the end. That is excused in the second half of the time limit.
		return slices.ContainsFunc(health.DiskLosses, func(l DiskLoss) bool {
			return l.Node == id && l.RepairedAt > due && l.RelapsedAt < from+c.expect.Liveness/2
		})
	})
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
	case c.lacksLeader():
		return verdict.Violated, i18n.New("check.termination.no-leader", "From", from, "Due", due)
	}
	return verdict.Violated, i18n.New("check.termination.stalled", "From", from, "Due", due)
}

// lacksLeader reports whether it is known that no running node leads at the end of the run. Failed
// elections and a leader that cannot commit have different causes, so the verdict tells them apart.
func (c *runChecker) lacksLeader() bool {
	w := c.run.World
	if c.run.Real || !w.Setup().Protocol.HasLeader() {
		return false
	}
	narrator, isKnown := narrate.Of(w.Setup()), false
	for i := range w.Setup().Servers() {
		if machine := &w.Nodes[i]; machine.Up {
			node := narrator.DescribeNode(w, machine.ID)
			if node.Leads {
				return false
			}
			isKnown = isKnown || node.Role != ""
		}
	}
	return isKnown
}

// progressEvidence summarizes the client operations that began after the last fault started or
// ended. It is used to decide whether the cluster resumed service.
type progressEvidence struct {
	// succeeded is true if an operation succeeded within the time allowed for recovery after the
	// last fault.
	succeeded bool
	// requested is true if, after the last fault, a client made a request that the cluster should
	// have answered. That means that the client could reach a healthy quorum, no message was lost,
	// and there was time left for a reply. Requests that ended in the first half of the time
	// allowed for recovery do not count, because an election may still have been running.
	requested bool
	// probedEarly is true if a write in the first quarter of the time allowed for recovery gave the
	// nodes a chance to notice a gray failure, such as a hanging disk.
	probedEarly bool
}

// observeProgress gathers the evidence for the liveness check. It looks at the client operations
// that began after startTime, the time of the last fault or repair. The result says whether one of
// them succeeded in time, and whether one should have because its client could reach the healthy
// nodes, which quorum lists.
//
// During a gray failure, such as a hanging disk, some operations succeed although the cluster is
// stalled. In that case observeProgress considers only writes that the failure would block. Such a
// write shows progress if it succeeds in the second half of the time limit, and shows a stall only
// if it also began then, when the nodes have had time to detect the failure.
func (c *runChecker) observeProgress(startTime time.Duration, quorum []protocols.NodeID) (progress progressEvidence) {
	limit, gray := c.expect.Liveness, c.run.Health.HasGrayFailure()
	for i := range c.run.History {
		op := &c.run.History[i]
		invoked, returned := time.Duration(op.Invoke), time.Duration(op.Return)
		if invoked < startTime || op.Error == measure.Unsupported || gray && !c.probesGrayFailure(op, quorum) {
			continue
		}
		isLateEnough := !gray || returned >= startTime+limit/2
		progress.succeeded = progress.succeeded || measure.IsServed(op) && isLateEnough && returned <= startTime+limit
		if gray && invoked < startTime+limit/2 {
			progress.probedEarly = progress.probedEarly || invoked < startTime+limit/4
			continue
		}
		if gray && !c.areHealthy(c.run.EarlierNodes[op.ID], quorum) {
			continue // The client may have spent most of the time waiting for the faulty node.
		}
		progress.requested = progress.requested ||
			returned >= startTime+limit/2 && !c.run.LostCalls[op.ID] && invoked+c.run.Deadline <= startTime+limit && c.clientReaches(op, quorum)
	}
	return progress
}

// probesGrayFailure reports whether the success of the client operation op would show that the
// cluster has overcome a gray failure: a hanging disk, or links that drop large messages. Three
// things must be true. op is a write. It is large enough for every such link to drop it. And it was
// last sent to a server in the list healthy. Other operations can succeed even while the cluster is
// stalled.
func (c *runChecker) probesGrayFailure(op *history.Operation, healthy []protocols.NodeID) bool {
	if op.Kind != history.Write {
		return false
	}
	for _, mtu := range c.run.Health.FaultyMTUs {
		if mtu > uint64(len(op.In.Text)) {
			return false
		}
	}
	return c.areHealthy([]string{op.Node}, healthy)
}

// areHealthy reports whether each of the named nodes is an application, or a server in the list healthy.
func (c *runChecker) areHealthy(names []string, healthy []protocols.NodeID) bool {
	setup := c.run.World.Setup()
	return !slices.ContainsFunc(names, func(name string) bool {
		server := slices.Index(setup.Names[:setup.Servers()], name)
		return server >= 0 && !slices.Contains(healthy, protocols.NodeID(server+1))
	})
}

// clientReaches reports whether the client that issued op can reach one of the given servers at the
// end of the run. If the client is part of a simulated application node, such as a user of
// ZooKeeper, that node's network links decide.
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

// lockAvailable is the liveness check for a run in which clients compete for a distributed lock:
// some client must hold the lock after the last fault.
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
