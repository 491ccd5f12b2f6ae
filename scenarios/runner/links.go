package runner

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// flap is a cut that comes and goes.
type flap struct {
	cut   string
	pairs []network.Pair // those that were healed are taken out
	every time.Duration
	until time.Duration
}

func (a *agenda) partition(p spec.Partition) error {
	if p.After != "" {
		a.awaited = append(a.awaited, awaited{p, a.sim.World.Now})
		return nil
	}
	pairs := p.Cuts(len(a.run.Cluster.Nodes), a.resolve)
	if len(pairs) == 0 {
		return nil
	}
	cut := fmt.Sprintf("cut %d", a.number())
	if p.Every > 0 {
		f := &flap{cut: cut, pairs: pairs, every: p.Every, until: a.sim.World.Now + p.For}
		a.flaps = append(a.flaps, f)
		return a.flap(f)
	}
	a.later(p.For, func() error { return a.mend(cut) })
	return a.stage.InjectFault(sim.Fault{Kind: sim.CutLinks, Pairs: pairs, Cut: cut})
}

// awaited is a partition that waits for a message, since an instant.
type awaited struct {
	spec.Partition
	since time.Duration
}

// Observe implements sim.Observer: it makes the partitions due that wait for a step's message.
func (a *agenda) Observe(w *sim.World, step *sim.Step) {
	received, ok := step.Event.(protocols.Received)
	if len(a.awaited) == 0 || !ok {
		return
	}
	name := reflect.TypeOf(received.Message).Name()
	a.awaited = slices.DeleteFunc(a.awaited, func(p awaited) bool {
		waited := w.Now - p.since
		if p.For > 0 && waited >= p.For {
			a.lapsed = append(a.lapsed, p)
			return true
		}
		if p.After != name {
			return false
		}
		a.add(item{at: w.Now, do: func() error {
			return a.partition(spec.Partition{Cut: p.Cut, For: max(p.For-waited, 0)})
		}})
		a.cutDue = true
		return true
	})
}

// flap cuts now, heals after a while, and so on until an instant.
func (a *agenda) flap(f *flap) error {
	if len(f.pairs) == 0 {
		return nil // healed for good
	}
	now := a.sim.World.Now
	a.later(min(f.every, f.until-now), func() error { return a.mend(f.cut) })
	if next := now + 2*f.every; next < f.until {
		a.add(item{at: next, do: func() error { return a.flap(f) }})
	}
	return a.stage.InjectFault(sim.Fault{Kind: sim.CutLinks, Pairs: slices.Clone(f.pairs), Cut: f.cut})
}

// mend ends a partition, unless it was healed before.
func (a *agenda) mend(cut string) error {
	if !cutBy(&a.sim.World.Network, cut) {
		return nil
	}
	return a.stage.InjectFault(sim.Fault{Kind: sim.HealLinks, Cut: cut})
}

// heal permanently ends partitions, entirely or for some pairs: a flapping partition no
// longer cuts these pairs.
func (a *agenda) heal(h spec.Heal) error {
	fault := sim.Fault{Kind: sim.HealLinks}
	if !h.All {
		fault.Pairs = append(pairsAmong(a.resolveAll(h.Among)), spec.ResolvePairs(h.Pairs, a.resolve)...)
		if len(fault.Pairs) == 0 {
			return nil
		}
	}
	for _, f := range a.flaps {
		f.pairs = slices.DeleteFunc(f.pairs, func(p network.Pair) bool { return h.All || slices.Contains(fault.Pairs, p) })
	}
	return a.stage.InjectFault(fault)
}

// change is a change of links that is not over yet.
type change struct {
	number int
	pairs  []network.Pair
	to     spec.ConditionsChange
}

// changeLinks changes links and schedules the end of the change. Changes stack in the order
// in which they began; each ends independently.
func (a *agenda) changeLinks(c spec.LinksChange) error {
	pairs := spec.ResolvePairs(c.Pairs, a.resolve)
	if c.Pairs == nil {
		pairs = pairsAmong(a.run.Cluster.IDs())
	}
	mine := a.number()
	a.changes = append(a.changes, change{mine, pairs, c.Change})
	a.later(c.For, func() error {
		a.changes = slices.DeleteFunc(a.changes, func(c change) bool { return c.number == mine })
		return a.setLinks(pairs)
	})
	return a.setLinks(pairs)
}

// setLinks gives pairs the conditions they should have now. Pairs with equal conditions
// change in one step.
func (a *agenda) setLinks(pairs []network.Pair) error {
	pairs = slices.Clone(pairs)
	for len(pairs) > 0 {
		fault := sim.Fault{Kind: sim.SetLinks, Conditions: a.conditions(pairs[0])}
		pairs = slices.DeleteFunc(pairs, func(p network.Pair) bool {
			if a.conditions(p) != fault.Conditions {
				return false
			}
			if a.sim.Conditions(p.From, p.To) != fault.Conditions {
				fault.Pairs = append(fault.Pairs, p)
			}
			return true
		})
		if len(fault.Pairs) == 0 {
			continue
		}
		if err := a.stage.InjectFault(fault); err != nil {
			return err
		}
	}
	return nil
}

// conditions returns a pair's current conditions: its initial ones with all active changes
// applied.
func (a *agenda) conditions(pair network.Pair) network.Conditions {
	conditions := a.run.Links.Of(pair.From, pair.To)
	for _, c := range a.changes {
		if slices.Contains(c.pairs, pair) {
			conditions = c.to.On(conditions)
		}
	}
	return conditions
}

// pairsAmong returns all ordered pairs of different nodes.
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

// Awaits reports whether an entry waits for a message. Only the simulator can play that.
func Awaits(entry spec.Entry) bool {
	p, ok := entry.Action.(spec.Partition)
	return ok && p.After != ""
}
