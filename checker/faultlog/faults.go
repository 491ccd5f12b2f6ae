// Package faultlog tracks the faults that take effect in a run, and what they do to each node and link.
package faultlog

import (
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// FaultSpan is a fault that took effect, with the interval in which it was active.
type FaultSpan struct {
	// Kind is the class of the fault.
	Kind sim.FaultClass
	// Node is the name of the affected node, or "" if the fault is not in one node.
	Node string
	// Groups lists the groups of nodes that a partition leaves connected, the largest first.
	Groups [][]string
	// From is the time since the start of the run at which the fault began.
	From time.Duration
	// To is the time since the start of the run at which the fault ended. It equals From for an
	// instantaneous fault.
	To time.Duration
	// Open is true if the fault was still active when the run ended. To is then the end of the run.
	Open bool

	// IsIdle is true for a hold that has kept back no message.
	IsIdle bool
}

// FormatGroups returns the groups of a partition in the form "n1 n2 | n3".
func (f *FaultSpan) FormatGroups() string {
	groups := make([]string, len(f.Groups))
	for i, group := range f.Groups {
		groups[i] = strings.Join(group, " ")
	}
	return strings.Join(groups, " | ")
}

// Health describes the links and disks at the end of a run.
type Health struct {
	// LinksDegraded is true if some link is still slower or less reliable than at the start, or
	// still holds messages.
	LinksDegraded bool
	// DelayMax is the longest delay on a degraded link. It is sim.Forever if such a link does more than delay
	// messages, if its delay has no limit, or if any link holds messages.
	DelayMax time.Duration
	// DrainedAt is the last time at which a message arrived that a fault had delayed for over a tick beyond its own end.
	DrainedAt time.Duration
	// LinksWithMTU lists the links that drop large messages, whether normally or because of a fault.
	LinksWithMTU []network.Pair
	// FaultyMTUs holds the MTU, in bytes, of each link that has one because of a fault.
	FaultyMTUs map[network.Pair]uint64
	// MTUsChangedAt is the last time at which a fault set or removed an MTU, or changed any link
	// while such an MTU was in force.
	MTUsChangedAt time.Duration
	// HungDisks lists the nodes whose disks still hang.
	HungDisks []protocols.NodeID
	// DiskLosses lists the nodes whose disks were lost or damaged during the run.
	DiskLosses []DiskLoss

	// SlowFsyncs lists the nodes that still wait for an fsync that began while their disks were slow.
	SlowFsyncs []protocols.NodeID
}

// DiskLoss records that a node's disk was lost or damaged.
type DiskLoss struct {
	// Node is the node whose disk was affected.
	Node protocols.NodeID
	// RepairedAt is when the node had recovered all lost data, or sim.Forever if it has not.
	RepairedAt time.Duration

	// at is the time of the fault, and supersededAt that of the next loss of the same disk, or sim.Forever.
	at, supersededAt time.Duration
	// isRead is true if the node has started since, and isNoticed if it has then known that it lacks data.
	isRead, isNoticed bool
}

// NeedsRepair reports whether, at the given time, a node had yet to recover data that its disk lost.
func (h *Health) NeedsRepair(node protocols.NodeID, at time.Duration) bool {
	return slices.ContainsFunc(h.DiskLosses, func(l DiskLoss) bool { return l.Node == node && l.RepairedAt > at })
}

// NeedsTime reports whether a fault does its harm only while it lasts. A kill does it at once.
func (f *FaultSpan) NeedsTime() bool { return f.Kind != sim.FaultCrash && f.To > f.From }

// TakesOut reports whether a fault stops the named node, or cuts it off from the largest group.
func (f *FaultSpan) TakesOut(node string) bool {
	if f.Kind == sim.FaultPartition {
		return len(f.Groups) > 1 && !slices.Contains(f.Groups[0], node)
	}
	return (f.Kind == sim.FaultCrash || f.Kind == sim.FaultPause) && f.Node == node
}
