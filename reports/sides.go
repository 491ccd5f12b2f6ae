package reports

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/measure"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A report divides the clients into sides, according to how a fault affects the node at which they are. If a partition
// leaves no majority, each side is named after its nodes.
const (
	sideMajority   = "majority"    // The node is in a group with more than half of the voters.
	sideMinority   = "minority"    // The node is in any other group of that partition.
	sideFaultyNode = "faulty node" // The fault affects the node itself.
	sideOtherNodes = "other nodes" // The fault affects another node.
	sideAll        = "all"         // There is no fault, or it affects no particular node.
)

// standardSides lists the sides in the order in which a report shows them.
var standardSides = []string{sideMinority, sideMajority, sideFaultyNode, sideOtherNodes, sideAll}

// compareSides orders groups of clients: those with names of their own alphabetically, and then the standard sides.
func compareSides(a, b string) int {
	return cmp.Or(slices.Index(standardSides, a)-slices.Index(standardSides, b), cmp.Compare(a, b))
}

// votersAt returns the voters at the given time.
func votersAt(result *runner.Result, at time.Duration) []protocols.NodeID {
	voters := result.Run.Cluster.Voters()
	if !slices.ContainsFunc(result.Run.Timeline, func(e spec.Entry) bool { return e.Action.Kind() == sim.FaultMembership }) {
		return voters
	}
	var newest uint64
	for _, note := range result.Notes {
		if change, ok := note.Value.(protocols.Reconfigure); ok && note.Kind == protocols.MembershipChanged && note.At <= at && note.Slot > newest {
			voters, newest = change.Members, note.Slot
		}
	}
	return voters
}

// splitsCluster reports whether a fault is a partition that left the nodes in separate groups.
func splitsCluster(f faultlog.FaultSpan) bool {
	return f.Kind == sim.FaultPartition && len(f.Groups) > 1
}

// clientSide returns the side of a client at the given time. One that is outside the cluster belongs to no other.
func clientSide(result *runner.Result, client *spec.Client, at time.Duration) string {
	if client.Outside {
		return client.Side
	}
	return nodeSide(result, result.Run.Cluster.Nodes[client.Nodes[0]-1].Name, at)
}

// nodeSide returns the side of a node at the given time or, if no fault is active then, when the first one began.
func nodeSide(result *runner.Result, node string, at time.Duration) string {
	isOver := func(f faultlog.FaultSpan) bool { return at < f.From || at > f.To }
	faults := slices.DeleteFunc(slices.Clone(result.Faults), isOver)
	if len(faults) == 0 && len(result.Faults) > 0 {
		return nodeSide(result, node, result.Faults[0].From)
	}
	partition := slices.IndexFunc(faults, splitsCluster)
	stopsNode := []sim.FaultClass{sim.FaultCrash, sim.FaultPause, sim.FaultDisk} // These take precedence over a partition.
	isFaulty := func(f faultlog.FaultSpan) bool {
		return f.Node == node && (partition < 0 || slices.Contains(stopsNode, f.Kind))
	}
	switch {
	case slices.ContainsFunc(faults, isFaulty):
		return sideFaultyNode
	case partition >= 0:
		return partitionSide(result, &faults[partition], node)
	case slices.ContainsFunc(faults, func(f faultlog.FaultSpan) bool { return f.Node != "" }):
		return sideOtherNodes
	}
	return sideAll
}

// partitionSide returns the side of a partition on which a node is.
func partitionSide(result *runner.Result, partition *faultlog.FaultSpan, node string) (side string) {
	voters := votersAt(result, partition.From)
	for _, group := range partition.Groups {
		isElsewhere := func(id protocols.NodeID) bool { return !slices.Contains(group, result.Run.Cluster.Nodes[id-1].Name) }
		isMajority := 2*len(slices.DeleteFunc(slices.Clone(voters), isElsewhere)) > len(voters)
		switch {
		case isMajority && slices.Contains(group, node):
			return sideMajority
		case isMajority:
			return sideMinority
		case slices.Contains(group, node):
			side = strings.Join(group, " ")
		}
	}
	return side
}

// hasNamedClients reports whether a run groups its clients by regions, or by names of its own.
func hasNamedClients(run *spec.Run) bool {
	return slices.ContainsFunc(run.Clients, func(c spec.Client) bool {
		return c.Region != "" || c.Side != "outside" && c.Side != run.Cluster.Nodes[c.Nodes[0]-1].Name
	})
}

// givenUpPeriods returns when a failure affects a client itself, so that no design is expected to serve it: all its nodes are
// down while others run, or the scenario cuts it off from the rest. It also returns the faults that are active at any other time.
func givenUpPeriods(result *runner.Result, client *spec.Client) (periods []measure.Window, otherFaults []faultlog.FaultSpan) {
	all := result.Run.Cluster.IDs()
	if servers := len(result.Run.Servers()); servers > 0 {
		all = all[:servers]
	}
	for _, fault := range result.Faults {
		downUntil := fault.From
		if allDownUntil(result, all, fault.From) == fault.From {
			downUntil = allDownUntil(result, client.Nodes, fault.From)
		}
		if isolatesNode(&result.Run, fault, client.Nodes[0]) {
			downUntil = max(downUntil, fault.To)
		}
		if downUntil > fault.From && !client.Outside {
			periods = append(periods, measure.Window{From: int64(fault.From), To: int64(downUntil)})
		}
	}
	if periods == nil {
		return nil, result.Faults
	}
	periods = measure.FaultWindows(periods, 1, 0)
	return periods, slices.DeleteFunc(slices.Clone(result.Faults), func(f faultlog.FaultSpan) bool {
		return slices.ContainsFunc(periods, func(w measure.Window) bool { return w.Contains(int64(f.From)) && w.Contains(int64(f.To)) })
	})
}

// allDownUntil returns the time at which the first of the given nodes runs, from the given time on.
func allDownUntil(result *runner.Result, nodes []protocols.NodeID, from time.Duration) time.Duration {
	until := result.Duration
	for _, id := range nodes {
		crash := find(result.Faults, func(f *faultlog.FaultSpan) bool {
			return f.Kind == sim.FaultCrash && f.Node == result.Run.Cluster.Nodes[id-1].Name && f.From <= from && from < f.To
		})
		if crash == nil {
			return from
		}
		until = min(until, crash.To)
	}
	return until
}

// isolatesNode reports whether a fault cuts a node off from "the rest". A partition into named groups isolates none of them.
func isolatesNode(run *spec.Run, fault faultlog.FaultSpan, node protocols.NodeID) bool {
	if !splitsCluster(fault) {
		return false
	}
	var latest time.Duration
	for _, e := range run.Timeline {
		if _, ok := e.Action.(spec.Partition); ok && e.At <= fault.From {
			latest = max(latest, e.At)
		}
	}
	isInSmallerGroup := !slices.Contains(fault.Groups[0], run.Cluster.Nodes[node-1].Name)
	return slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool {
		p, ok := e.Action.(spec.Partition)
		switch {
		case !ok || e.At != latest:
			return false
		case len(p.Groups) != 2 || !slices.Equal(p.Groups[1], []spec.Target{{Role: spec.Rest}}):
			return isInSmallerGroup && (p.Shape == spec.ShapeMinority || p.Shape == spec.ShapeMajority)
		}
		return slices.ContainsFunc(p.Groups[0], func(t spec.Target) bool { return t.Node == node || t.Role != "" && isInSmallerGroup })
	})
}
