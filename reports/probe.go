package reports

import (
	"cmp"
	"context"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file makes the runs of a single transfer, at which a failure can be aimed.

// placement is a transfer between two databases, and the node that coordinates it.
type placement struct {
	coordinator protocols.NodeID
	from, to    account
	// settling is the design's settlingTime.
	settling time.Duration
}

type account struct {
	key string
	// node stores the account. It is 0 if that is unknown, or if every node does.
	node protocols.NodeID
}

// findPlacements returns transfers of a run's workload that differ in how its failure affects their nodes, or in
// which of those are the same node. If the accounts of none are known to be on two nodes, it returns nil.
func findPlacements(ctx context.Context, lab *scenarios.Lab, design *spec.Run, seed uint64) (placements []placement, err error) {
	idle := *design
	idle.Workload, idle.Expect, idle.Liveness = spec.Workload{}, spec.Expectation{}, 0
	result, err := lab.Execute(ctx, scenarioOf(spec.Heading{}), &idle, runner.Options{Seed: seed, SkipHash: true, SkipEvents: true})
	if err != nil {
		return nil, err
	}
	_, faults := splitFaults(result)
	effects := append([]string{""}, mapOf(design.Cluster.Names(), func(node string) string { return describeEffects(faults, node) })...)
	type kind struct {
		coordinator, from, to string
		isPayers, isPayees    bool
	}
	isKnown, owner := map[kind]bool{}, result.World.Setup().Guarantees().Owner
	for _, route := range transferRoutes(design) {
		accounts := route.accounts(owner)
		coordinator := design.Clients[route.client-1].Nodes[0]
		for i, from := range accounts {
			for k, to := range accounts {
				own := kind{effects[coordinator], effects[from.node], effects[to.node], coordinator == from.node, coordinator == to.node}
				if from.node != to.node && !isKnown[own] && (i < k || !route.isDirected) {
					isKnown[own], placements = true, append(placements, placement{coordinator, from, to, settlingTime(result.World.Setup())})
				}
			}
		}
	}
	// Of equal outcomes the first is shown, and the papers have a coordinator without an account.
	slices.SortStableFunc(placements, func(a, b placement) int { return cmp.Compare(b.countNodes(), a.countNodes()) })
	return placements, nil
}

// somePlacement returns a transfer of the row's workload, between two nodes if that is possible.
func (r *Row) somePlacement() (p placement, isKnown bool) {
	run, s := r.Phases[0].Run, &r.Phases[0].samples[0]
	for _, route := range transferRoutes(run) {
		p = placement{run.Clients[route.client-1].Nodes[0], account{key: route.keys[0]}, account{key: route.keys[1]}, s.settling}
		if accounts := route.accounts(s.promise.Owner); len(accounts) > 1 {
			return placement{p.coordinator, accounts[0], accounts[1], p.settling}, true
		}
	}
	return p, p.coordinator != 0
}

func (p placement) countNodes() int {
	return len(slices.Compact(slices.Sorted(slices.Values([]protocols.NodeID{p.coordinator, p.from.node, p.to.node}))))
}

// accounts returns one of the route's keys for each node that stores any. owner may be nil.
func (r route) accounts(owner func(string) protocols.NodeID) (accounts []account) {
	for _, key := range r.keys {
		if owner != nil {
			own := account{key, owner(key)}
			findOrAppend(&accounts, func(a *account) bool { return a.node == own.node }, own)
		}
	}
	return accounts
}

// probeBalance is that of both accounts of an aimed transfer, which moves probeAmount.
const probeBalance, probeAmount = "100", 30

// settlingTime returns the time that a transfer gets after the last fault has begun or ended. What is unfinished then stays so.
func settlingTime(setup *sim.Setup) time.Duration {
	const ticks, timeouts = 60, 12
	failure, _ := setup.Protocol.Timeouts.Durations(setup.ParametersWith(nil), setup.Tick)
	return max(ticks*setup.Tick, timeouts*failure)
}

// newProbe returns a copy of a run whose only transfer begins at the time start. A client at each of the two
// databases reads its account during the failure, and again at the end.
func newProbe(run spec.Run, p placement, start time.Duration) spec.Run {
	last := start
	run.Timeline = slices.DeleteFunc(slices.Clone(run.Timeline), func(e spec.Entry) bool { return e.IsNarration() })
	for _, e := range run.Timeline {
		last = max(last, e.At+spec.LengthOf(e.Action))
	}
	end := last + p.settling
	run.Clients, run.Workload, run.Until = nil, spec.Workload{}, end+3*run.Deadline
	addClient := func(name string, node protocols.NodeID) protocols.ClientID {
		id, node := protocols.ClientID(len(run.Clients)+1), cmp.Or(node, p.coordinator)
		side := cmp.Or(run.RegionOf(node), run.Cluster.Nodes[node-1].Name)
		run.Clients = append(run.Clients, spec.Client{ID: id, Name: name, Nodes: []protocols.NodeID{node}, Region: run.RegionOf(node), Side: side, Timeout: run.Deadline})
		return id
	}
	client, payer, payee := addClient("client", p.coordinator), addClient("payer", p.from.node), addClient("payee", p.to.node)
	run.Clients[0].Timeout = 3 * run.Deadline
	run.Script = []spec.Operation{{At: start, Client: client, Kind: spec.Transfer, Key: p.from.key, To: p.to.key, Amount: probeAmount}}
	for _, at := range []time.Duration{min(start+max((last-start)/2, 3*run.Deadline), end-2*run.Deadline), end} {
		run.Script = append(run.Script,
			spec.Operation{At: max(at, start+run.Deadline), Client: payer, Kind: spec.Read, Key: p.from.key},
			spec.Operation{At: max(at, start+run.Deadline) + run.Deadline, Client: payee, Kind: spec.Read, Key: p.to.key})
	}
	slices.SortStableFunc(run.Script, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
	run.Initial = map[string]string{p.from.key: probeBalance, p.to.key: probeBalance}
	run.Expect = spec.Expectation{Properties: map[string]string{property.Linearizable: expect.Any}}
	run.Sometimes, run.Targets, run.Liveness, run.Swarm, run.Check, run.Beside = nil, spec.ServiceTargets{}, 0, spec.Swarm{}, nil, ""
	return run
}
