package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// partition starts a network partition now.
func (n *Nemesis) partition(p spec.Partition) error {
	pairs := p.Cuts(len(n.run.Cluster.Nodes), n.resolve)
	if len(pairs) == 0 {
		return nil
	}
	name := fmt.Sprintf("cut %d", n.nextID())
	if p.Every > 0 {
		cut := &flappingCut{name: name, pairs: pairs, interval: p.Every, until: n.world.Now + p.For}
		n.flappingCuts = append(n.flappingCuts, cut)
		return n.flap(cut)
	}
	n.scheduleEnd(p.For, func() error { return n.healCut(name) })
	return n.backend.InjectFault(sim.Fault{Kind: sim.CutLinks, Pairs: pairs, Cut: name})
}

// hold starts to hold messages now, and arranges for their release.
func (n *Nemesis) hold(h spec.Hold) error {
	pairs := h.Links.Cuts(len(n.run.Cluster.Nodes), n.resolve)
	if len(pairs) == 0 {
		return nil
	}
	active := &activeHold{name: fmt.Sprintf("hold %d", n.nextID()), pairs: pairs}
	n.holds = append(n.holds, active)
	release := func() error { return n.release(active, nil) }
	n.scheduleEnd(h.For, release)
	if h.Until != nil {
		n.triggers.add(trigger{pattern: h.Until, deadline: n.world.Now + cmp.Or(h.For, n.run.Until), newTask: func(cause) task {
			return task{at: n.world.Now, do: release, endsFault: true}
		}})
	}
	if h.Only == spec.ThatType {
		h.Only = n.cause.name
	}
	return n.backend.InjectFault(sim.Fault{Kind: sim.HoldLinks, Pairs: pairs, Cut: active.name, Message: h.Only, Count: uint64(h.First), Copy: h.Copy})
}

// activeHold is a hold of messages that has begun.
type activeHold struct {
	name string
	// pairs lists the links whose messages have not been released yet.
	pairs []network.Pair
}

// release ends a hold on the given links, or on all of its links if pairs is nil. It does nothing
// on links where the hold has already ended.
func (n *Nemesis) release(h *activeHold, pairs []network.Pair) error {
	var released, remaining []network.Pair
	for _, pair := range h.pairs {
		if pairs == nil || slices.Contains(pairs, pair) {
			released = append(released, pair)
		} else {
			remaining = append(remaining, pair)
		}
	}
	if h.pairs = remaining; released == nil {
		return nil
	}
	if remaining == nil {
		n.holds = slices.DeleteFunc(n.holds, func(other *activeHold) bool { return other == h })
	}
	return n.backend.InjectFault(sim.Fault{Kind: sim.ReleaseLinks, Pairs: released, Cut: h.name})
}

// flappingCut is a partition that is in effect for one interval, healed for the next, and so on.
type flappingCut struct {
	name     string
	pairs    []network.Pair // the links to cut; healing a link removes it from the list
	interval time.Duration
	until    time.Duration // the time at which the flapping ends
}

// flap starts one cycle of a flapping partition. It cuts the links now, and schedules the heal and
// the next cycle.
func (n *Nemesis) flap(cut *flappingCut) error {
	if len(cut.pairs) == 0 {
		return nil // The timeline has healed all of its links.
	}
	now := n.world.Now
	n.scheduleEnd(min(cut.interval, cut.until-now), func() error { return n.healCut(cut.name) })
	if next := now + 2*cut.interval; next < cut.until {
		n.schedule(task{at: next, do: func() error { return n.flap(cut) }})
	}
	return n.backend.InjectFault(sim.Fault{Kind: sim.CutLinks, Pairs: slices.Clone(cut.pairs), Cut: cut.name})
}

// healCut ends the partition with the given name, unless it has already been healed.
func (n *Nemesis) healCut(name string) error {
	if !slices.ContainsFunc(n.world.Network.Partitions, func(p network.Partition) bool { return p.Name == name }) {
		return nil
	}
	return n.backend.InjectFault(sim.Fault{Kind: sim.HealLinks, Cut: name})
}

// heal restores the cut network links that h lists, or all of them if h.All is set, and releases
// the messages that are held on them. A flapping partition, which cuts and restores links
// periodically, will not cut these links again.
func (n *Nemesis) heal(h spec.Heal) error {
	fault := sim.Fault{Kind: sim.HealLinks}
	if !h.All {
		fault.Pairs = append(pairsAmong(n.resolveAll(h.Among)), spec.ResolvePairs(h.Pairs, n.resolve)...)
		if len(fault.Pairs) == 0 {
			return nil
		}
	}
	for _, cut := range n.flappingCuts {
		cut.pairs = slices.DeleteFunc(cut.pairs, func(p network.Pair) bool { return h.All || slices.Contains(fault.Pairs, p) })
	}
	if err := n.backend.InjectFault(fault); err != nil {
		return err
	}
	return n.releaseAll(fault.Pairs)
}

// releaseAll ends every hold on the given links, or on all links if pairs is nil.
func (n *Nemesis) releaseAll(pairs []network.Pair) error {
	for _, active := range slices.Clone(n.holds) {
		if err := n.release(active, pairs); err != nil {
			return err
		}
	}
	return nil
}

// linkChange is an active change to the delay, loss or other conditions of some links.
type linkChange struct {
	id     int
	pairs  []network.Pair
	change spec.ConditionsChange
}

// changeLinks changes the conditions of links and schedules the end of the change. Overlapping
// changes apply in the order in which they began, and each ends independently.
func (n *Nemesis) changeLinks(c spec.LinksChange) error {
	pairs := spec.ResolvePairs(c.Pairs, n.resolve)
	if c.Pairs == nil {
		pairs = pairsAmong(n.run.Cluster.IDs())
	}
	id := n.nextID()
	n.linkChanges = append(n.linkChanges, linkChange{id, pairs, c.Change})
	n.scheduleEnd(c.For, func() error {
		n.linkChanges = slices.DeleteFunc(n.linkChanges, func(c linkChange) bool { return c.id == id })
		return n.updateLinks(pairs)
	})
	return n.updateLinks(pairs)
}

// updateLinks recomputes the delay, loss and other conditions of the given links, from their
// initial values and all faults that currently affect them. It applies the result by injecting one
// fault for each group of links with equal conditions.
func (n *Nemesis) updateLinks(pairs []network.Pair) error {
	pairs = slices.Clone(pairs)
	for len(pairs) > 0 {
		fault := sim.Fault{Kind: sim.SetLinks, Conditions: n.wantedConditions(pairs[0])}
		pairs = slices.DeleteFunc(pairs, func(p network.Pair) bool {
			if n.wantedConditions(p) != fault.Conditions {
				return false
			}
			if n.backend.Conditions(p.From, p.To) != fault.Conditions {
				fault.Pairs = append(fault.Pairs, p)
			}
			return true
		})
		if len(fault.Pairs) == 0 {
			continue
		}
		if err := n.backend.InjectFault(fault); err != nil {
			return err
		}
	}
	return nil
}

// wantedConditions returns the delay, loss and other conditions that a link should have now: its
// initial ones, with all active changes applied.
func (n *Nemesis) wantedConditions(pair network.Pair) network.Conditions {
	conditions := n.run.Links.ConditionsOf(pair.From, pair.To)
	for _, c := range n.linkChanges {
		if slices.Contains(c.pairs, pair) {
			conditions = c.change.Apply(conditions)
		}
	}
	return conditions
}

// pairsAmong returns all ordered pairs of two different nodes from the list.
func pairsAmong(nodes []protocols.NodeID) []network.Pair {
	var pairs []network.Pair
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to {
				pairs = append(pairs, network.Pair{From: from, To: to})
			}
		}
	}
	return pairs
}
