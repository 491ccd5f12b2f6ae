package checker

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// convergence checks that the healthy replicas hold the same data at the end of the run. If each
// replica stores only some keys, the replicas that store a key must agree on its value.
func (c *runChecker) convergence() (verdict.Status, i18n.Message) {
	if c.run.World.Setup().Protocol.Sharded {
		return verdict.Unknown, i18n.New("check.convergence.single-copy")
	}
	healthy := c.healthyNodes()
	if why := c.lateWrite(healthy, c.run.SettleTime()); !why.IsZero() {
		return verdict.Unknown, why
	}
	replicas := slices.DeleteFunc(c.run.Replicas(), func(r record.Replica) bool { return !slices.Contains(healthy, r.ID) })
	hasWrite := slices.ContainsFunc(c.run.History, func(op history.Operation) bool { return mayModify(&op) && op.Outcome != history.Fail })
	switch {
	case len(replicas) == 0 && len(healthy) > 0:
		return verdict.Unknown, i18n.New("capability.replica")
	case len(replicas) < 2:
		return verdict.Unknown, i18n.New("check.convergence.too-few-nodes")
	case len(c.run.Initial) == 0 && !hasWrite:
		return verdict.Unknown, i18n.New("check.convergence.no-data")
	case replicas[0].Shard != nil:
		return compareKeys(replicas)
	}
	status, detail := c.compareMachines(replicas)
	if status == verdict.Violated {
		if why := c.whyReplicasMayLag(healthy); !why.IsZero() {
			return verdict.Unknown, why
		}
	}
	return status, detail
}

// whyReplicasMayLag explains why the given correct replicas of a log may still differ at the end of
// the run. It returns the zero Message if they must be equal.
func (c *runChecker) whyReplicasMayLag(replicas []protocols.NodeID) i18n.Message {
	from := c.run.LastFaultChange()
	switch {
	case c.run.World.Setup().Protocol.HasLeader() && len(c.run.HealthyCore(from).Nodes) == 0: // Only a leader brings replicas up to date.
		return i18n.New("check.liveness.no-quorum", "From", from)
	case c.run.HasApplications && c.run.LastDelivery > max(0, c.run.Duration-c.run.SettleTime()):
		// An application may go on retrying a request long after its client has given up.
		return i18n.New("check.convergence.late-delivery", "At", c.run.LastDelivery)
	}
	// A replica that misses a write may need a whole snapshot. That is a recovery, so its time is
	// measured by the limit on recovery, and not by the deadline of a request.
	return c.lateWrite(replicas, c.expect.Liveness/4)
}

// mayModify reports whether op is a write, a bank transfer or a transaction that appends to a list.
func mayModify(op *history.Operation) bool {
	return op.MayWrite() || op.Kind == history.Transfer || slices.ContainsFunc(op.MicroOps, func(m history.MicroOp) bool { return !m.Read })
}

// lateWrite describes a client's write that began less than settleTime before the end of the run, so
// that the given replicas had no time to converge afterwards. It returns the zero Message if there is
// no such write.
func (c *runChecker) lateWrite(nodes []protocols.NodeID, settleTime time.Duration) i18n.Message {
	for i := range c.run.History {
		op := &c.run.History[i]
		if time.Duration(op.Invoke) > c.run.Duration-settleTime && mayModify(op) && c.clientReaches(op, nodes) {
			return i18n.New("check.convergence.late-write", "Client", op.Client, "At", time.Duration(op.Invoke))
		}
	}
	return i18n.Message{}
}

// healthyNodes returns the nodes whose data must be equal at the end of the run. If all running
// nodes are fully connected and none is paused or slowed down, it returns them all, or only the members if the
// others owe nothing. Otherwise it returns the voters of the healthy core.
func (c *runChecker) healthyNodes() []protocols.NodeID {
	var running []protocols.NodeID
	for i := range c.run.World.Nodes {
		cell := &c.run.World.Nodes[i]
		if !cell.Up {
			continue
		}
		if c.run.IsImpaired(cell.ID) || !c.run.IsConnectedToAll(cell.ID, running) {
			return faultlog.SelectNodes(c.run.HealthyCore(c.run.LastFaultChange()).Nodes, c.run.MayVote)
		}
		running = append(running, cell.ID)
	}
	if p := &c.run.World.Setup().Protocol; !c.run.Forwards && (p.SupportsReconfigure || p.SupportsLearners) {
		return c.run.NodesThatOweFinalReads()
	}
	return running
}

// compareMachines checks that the state machines of all given replicas are equal.
func (c *runChecker) compareMachines(replicas []record.Replica) (verdict.Status, i18n.Message) {
	codec, first := c.run.World.Setup().Codec, replicas[0]
	want := codec.Canonical(first.Machine)
	for _, other := range replicas[1:] {
		if !bytes.Equal(want, codec.Canonical(other.Machine)) {
			return verdict.Violated, i18n.New("check.convergence.states-differ",
				"First", first.Name, "FirstState", string(codec.AppendJSON(nil, first.Machine)),
				"Second", other.Name, "SecondState", string(codec.AppendJSON(nil, other.Machine)))
		}
	}
	return verdict.Holds, i18n.Message{}
}

// compareKeys checks that, for each key, all given replicas that are responsible for the key have
// the same value.
func compareKeys(replicas []record.Replica) (verdict.Status, i18n.Message) {
	allKeys := map[string]string{}
	for _, r := range replicas {
		maps.Copy(allKeys, r.Machine.(*kv.KV).Values)
	}
	for _, key := range slices.Sorted(maps.Keys(allKeys)) {
		owners := slices.DeleteFunc(slices.Clone(replicas), func(r record.Replica) bool { return !r.Owns(key) })
		for _, other := range owners {
			if a, b := owners[0].Value(key), other.Value(key); a != b {
				return verdict.Violated, i18n.New("check.convergence.values-differ",
					"Key", key, "First", owners[0].Name, "FirstValue", a, "Second", other.Name, "SecondValue", b)
			}
		}
	}
	return verdict.Holds, i18n.Message{}
}

// countLostWrites counts the acknowledged writes that are missing from all running replicas at the
// end of the run, and that no other write can have overwritten. If losses cannot be determined, for
// example because no replica is running, whyUnknown says why. Otherwise whyUnknown is empty.
func (c *runChecker) countLostWrites() (count int64, whyUnknown i18n.Message) {
	replicas := c.run.Replicas()
	if len(replicas) == 0 {
		return 0, i18n.New("check.lost.no-replica")
	}
	writes, hasWrite, hasTransfer := record.IndexWrites(c.run.History), false, false
	for i := range c.run.History {
		op := &c.run.History[i]
		if op.Outcome != history.OK || !mayModify(op) {
			continue
		}
		if op.Kind == history.Transfer {
			hasTransfer = hasTransfer || op.Swapped
			continue
		}
		hasWrite = true
		switch {
		case !isLost(op, writes, replicas):
		case c.isShardDown():
			return count, i18n.New("check.lost.shard-down")
		case c.run.LeaderCrashed && len(c.run.HealthyCore(c.run.LastFaultChange()).Nodes) == 0:
			return count, i18n.New("check.lost.no-leader") // Without a leader, nodes do not apply their logs.
		default:
			count++
		}
	}
	switch {
	case hasTransfer:
		return count, i18n.New("check.lost.transfers")
	case !hasWrite:
		return count, i18n.New("check.lost.no-write")
	}
	return count, i18n.Message{}
}

// isLost reports whether the acknowledged operation op was lost: the value that it wrote or
// appended is missing from all replicas, and no other write can have overwritten it.
func isLost(op *history.Operation, writes record.WritesByKey, replicas []record.Replica) bool {
	if op.Kind != history.Txn {
		return writes.IsLast(op) && !record.AnyReplicaHas(replicas, op.Key, op.In)
	}
	return slices.ContainsFunc(op.MicroOps, func(m history.MicroOp) bool {
		return !m.Read && !slices.ContainsFunc(replicas, func(r record.Replica) bool {
			return slices.Contains(strings.Split(r.Value(m.Key).Text, kv.Separator), m.In)
		})
	})
}

// isShardDown reports whether a node that holds the only copy of some keys is down at the end.
func (c *runChecker) isShardDown() bool {
	w := c.run.World
	return w.Setup().Protocol.Sharded && slices.ContainsFunc(w.Nodes, func(cell sim.Machine) bool { return !cell.Up })
}

// clientReaches reports whether the client that issued op can reach one of the given servers at the
// end of the run. If the client is part of a simulated application node, such as a user of
// ZooKeeper, that node's network links decide. Any other request needs no way back.
func (c *runChecker) clientReaches(op *history.Operation, servers []protocols.NodeID) bool {
	w := c.run.World
	client := &w.Clients[op.Session-1]
	for i := range w.Clients {
		if moved := &w.Clients[i]; moved.SameAs == client.ID && w.Setup().Name(moved.Place) == op.Node {
			client = moved
		}
	}
	if int(client.Place) > w.Setup().Servers() {
		return w.Nodes[client.Place-1].Up && slices.ContainsFunc(servers, func(id protocols.NodeID) bool { return record.ReachEachOther(w, client.Place, id) })
	}
	return slices.ContainsFunc(client.Contacts, func(id protocols.NodeID) bool {
		return slices.Contains(servers, id) && (client.Place == 0 || id == client.Place || w.Network.Reachable(client.Place, id))
	})
}
