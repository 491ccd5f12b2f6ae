package applications

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A few runs of a replicated service are about the applications of package recipes, such as locks
// and job schedulers. These fail for other reasons than the servers do: an application crashes,
// pauses or loses its connections, for about as long as one of its own timeouts. Such a run therefore
// has a small cluster with default parameters, and faults of its own (faults.go).

// These constants set how many runs are about recipes, and how long they are.
const (
	// One run in storeRecipeRuns of a key-value store is about a recipe.
	storeRecipeRuns = 12
	// One run in coordinationRecipeRuns of the coordination service is about a recipe.
	coordinationRecipeRuns = 6
	// recipeTick is the length of a tick in those runs.
	recipeTick = 100 * time.Millisecond
	// recipeSettleTicks is the time after the faults at which the liveness invariants of applications
	// and the expiry of sessions can be decided.
	recipeSettleTicks = 65
	// recipeRecoveryTicks is the time after the faults within which applications must have caught up.
	recipeRecoveryTicks = 400
)

// recipeRun holds the choices for a run that is about a recipe.
type recipeRun struct {
	*plan.Draft
	guarantees   protocols.Guarantees
	applications spec.Applications
	parameters   map[string]string
	// delayMax and fsyncMax are the longest latencies of healthy links and disks.
	delayMax, fsyncMax time.Duration
	recipeFaults
	// isCoordination is true if the service is ZooKeeper, and false if it is a key-value store.
	isCoordination bool
	// servers is the number of servers.
	servers int
	// expected holds the verdicts that differ from the default, by property.
	expected map[string]string
}

// drawRecipeRun returns nil unless the seed's run is about a recipe. The recipes need a store that
// executes each command once and takes it at any server, or the coordination service. Overrides are meant for the usual runs.
func drawRecipeRun(d *plan.Draft) (*plan.Outline, error) {
	r := &recipeRun{Draft: d, isCoordination: d.Protocol.Lab.SweepApplications != nil, expected: map[string]string{}}
	share, random := storeRecipeRuns, sim.Stream(d.Seed, "recipe "+d.Protocol.Name, 0)
	if r.isCoordination {
		share = coordinationRecipeRuns
	}
	if !random.OneIn(share) || len(d.Overrides) > 0 || d.Protocol.Sharded || d.Protocol.Lab.Service != nil {
		return nil, nil
	}
	defaults, _ := protocols.ParameterValues(d.Protocol, nil) // Only a given value can be invalid.
	config := protocols.Config{Self: 1, Nodes: []protocols.NodeID{1}, Tick: recipeTick, Parameters: defaults, Machine: kv.Factory(d.Protocol, nil)()}
	_, err := d.Protocol.New(config)
	if can := d.Protocol.Capabilities(config); err != nil || !r.isCoordination && !(can.Sessions && can.Forwarding) {
		return nil, nil
	}
	if d.Protocol.Lab.Guarantees != nil {
		r.guarantees = d.Protocol.Lab.Guarantees(config)
	}
	if len(r.guarantees.Waived) > 0 {
		return nil, nil
	}
	return r.draw()
}

func (r *recipeRun) draw() (*plan.Outline, error) {
	r.applications, r.parameters = spec.Applications{}, map[string]string{}
	r.servers, r.faultsStart, r.faultsEnd = r.Pick(1, 3, 3), 10*recipeTick, 150*recipeTick
	r.delayMax, r.fsyncMax = recipeTick/r.Pick[time.Duration](10, 50), recipeTick/r.Pick[time.Duration](20, 100)
	r.kinds = []sim.FaultClass{sim.FaultCrash, sim.FaultPause, sim.FaultPartition, sim.FaultHold}
	for _, name := range r.guarantees.Extra {
		r.expected[name] = expect.Holds
	}
	if r.isCoordination {
		r.Pick(r.drawLock, r.drawLock, r.drawJob, r.drawSubscribers, r.drawRegistry, r.drawMassExpiry, r.drawDistantServers)()
	} else {
		r.Pick(r.drawLock, r.drawLock, r.drawJob, r.drawSubscribers, r.drawTransfers, r.drawTransfers)()
	}
	r.writeNodes()
	r.writeFaults()
	o, err := r.Build()
	if err == nil {
		o.Run.Expect.Properties, o.FaultKinds, o.EarlyEnd = r.expected, r.kinds, r.faultsEnd+recipeSettleTicks*recipeTick
	}
	return o, err
}

// writeNodes writes the servers, the applications, their parameters and the links.
func (r *recipeRun) writeNodes() {
	r.Set("until", r.faultsEnd+recipeRecoveryTicks*recipeTick)
	r.SetProtocol(r.parameters, r.applications)
	r.Set("cluster", spec.Mapping{"nodes", r.servers, "tick", recipeTick, "disk", spec.Mapping{"latency", r.DrawLatency(r.fsyncMax)}})
	r.Set("links", spec.Mapping{"delay", r.DrawLatency(r.delayMax)})
}

// add adds count nodes that run an application of the given kind, and returns their names.
func (r *recipeRun) add(kind string, count int) []string {
	r.applications[kind] = spec.NumberedNames(kind, count)
	return r.applications[kind]
}

// drawTicks gives a parameter one of the given numbers of ticks, and returns it as a duration.
func (r *recipeRun) drawTicks(parameter string, values ...int) time.Duration {
	ticks := r.Pick(values...)
	r.parameters[parameter] = strconv.Itoa(ticks)
	return time.Duration(ticks) * recipeTick
}

// drawLock draws the users of a lock, and a resource that checks their fencing tokens. The tokens must
// protect it under all faults. The lock itself excludes others only if no holder pauses.
func (r *recipeRun) drawLock() {
	holders := r.add("lock", 2+r.Below(2))
	r.targets = slices.Concat(holders, holders, r.add("resource", 1))
	r.timeout = r.drawTicks("ttl", 10, 10, 20)
	r.drawTicks("hold", 0, 2, 5, 25, 25)
	r.drawTicks("rest", 1, 3, 3, 8)
	r.events = []spec.Mapping{{"note", "acquired"}, {"send", "Write"}, {"note", "released"}}
	r.faultsEnd = 25 * r.timeout
	r.expected[property.LockAvailable] = expect.Holds
	switch {
	case r.OneIn(2):
		r.expected["lock"] = expect.Any
		if !r.isCoordination && r.OneIn(2) {
			r.parameters["lock"] = "once"
			r.drawTicks("hold", 2, 5, 25) // A holder that never renews must release the lock by itself.
		}
		r.kinds = append(r.kinds, sim.FaultPause, sim.FaultPause, sim.FaultHold)
	case r.isCoordination: // A session counts from the arrival of a response, so that must not be held.
		r.kinds = []sim.FaultClass{sim.FaultCrash, sim.FaultPartition}
	default:
		r.kinds = []sim.FaultClass{sim.FaultCrash, sim.FaultPartition, sim.FaultPartition, sim.FaultHold, sim.FaultHold}
		r.drifting = holders
	}
}

// drawJob draws the workers of a scheduled job. A fault can make them repeat a run of the job, so there
// are faults only if the job is idempotent.
func (r *recipeRun) drawJob() {
	r.targets = r.add("job", 1+r.Below(3))
	r.add("outside", 1)
	shards := r.Pick(1, 1, 2)
	r.parameters["shards"] = strconv.Itoa(shards)
	interval := r.drawTicks("every", 10*shards, 15*shards) // This leaves time to catch up.
	r.drawTicks("takes", 1, 2, 3)
	r.timeout = r.drawTicks("job_timeout", 10, 20)
	r.events = []spec.Mapping{{"send", "RunRequest"}, {"receive", "RunResult"}}
	r.faultsStart += 2 * interval // Until the job has a row, a worker that restarts cannot know what was due.
	if r.OneIn(4) {
		r.kinds, r.faultsEnd = nil, r.faultsStart
	} else {
		r.parameters["once"] = "on"
	}
}

// drawSubscribers draws the publishers and the subscribers of a configuration.
func (r *recipeRun) drawSubscribers() {
	subscribers := r.add("subscriber", 1+r.Below(3))
	r.targets = slices.Concat(subscribers, subscribers, r.add("publisher", 1+r.Below(2)))
	r.timeout, r.events = 20*recipeTick, []spec.Mapping{{"note", "published"}, {"note", "learned"}}
	r.parameters["changes"] = strconv.Itoa(int(r.faultsEnd / r.drawTicks("publish", 2, 5, 20) / r.Pick[time.Duration](1, 2)))
	r.drawTicks("poll", 2, 5)
	r.expected["versions-all"] = expect.Any
	switch {
	case r.isCoordination:
	case r.OneIn(3):
		r.targets = append(r.targets, r.add("dump", 1+r.Below(2))...)
		r.expected["versions-fresh"] = expect.Any // A cache that is cut off keeps answering.
		if r.drawTicks("long_poll", 0, 10) == 0 {
			r.expected["versions-monotone"] = expect.Any // One cache may be behind another, or have restarted.
		}
	case !r.OneIn(4):
		r.parameters["versions"], r.expected["versions-all"] = "each", expect.Holds
	}
}

// drawRegistry draws web servers that register themselves, and balancers that watch the list.
func (r *recipeRun) drawRegistry() {
	r.targets = slices.Concat(r.add("web", 2+r.Below(2)), r.add("balancer", 1+r.Below(2)))
	r.parameters["sessions"], r.parameters["registry"] = "sticky", r.Pick("on", "keep-last")
	r.timeout, r.events = 20*recipeTick, []spec.Mapping{{"note", "published"}, {"note", "learned"}}
}

// drawTransfers draws banks, and a teller that moves money between them without the service.
func (r *recipeRun) drawTransfers() {
	r.servers, r.faultsEnd = 1, 100*recipeTick
	r.targets = slices.Concat(r.add("teller", 1), r.add("bank", 2+r.Below(2)))
	r.timeout, r.events = 3*recipeTick, []spec.Mapping{{"receive", "PostingRequest"}, {"receive", "PostingRequest"}, {"send", "PostingRequest"}, {"send", "PostingResponse"}}
	r.kinds = append(r.kinds, sim.FaultCrash, sim.FaultCrash, sim.FaultCrash, sim.FaultLinks)
	r.expected[property.Linearizable] = expect.Any
	strategy := r.Pick("tcc", "tcc", "tcc", "outbox", "outbox", "outbox", "saga", "steps")
	if r.parameters["transfers"] = strategy; strategy != "tcc" {
		r.expected["conservation"] = expect.Any // The money is in neither account between the debit and the credit.
	}
	if strategy == "saga" {
		r.expected["ac1"] = expect.Any // A compensation aborts what a bank has committed.
	}
	if strategy == "steps" {
		r.targets = append(r.targets, r.add("auditor", 1)...)
	}
	if strategy == "outbox" && r.OneIn(2) {
		r.targets = append(r.targets, r.add("broker", 1)...)
	}
	r.Set("initial", plan.NumberedKeys("k", 3, r.Pick(20, 100)))
	r.Set("clients", []spec.Mapping{{"name", "c", "count", 1 + r.Below(3), "at", "teller1", "timeout", 2 * r.timeout}})
	transfers := spec.Mapping{"from", time.Duration(0), "until", r.faultsEnd, "rate", "3/s", "keys", 3, "mix", spec.Mapping{"transfer", 1}}
	r.Set("workload", spec.Mapping{"random", transfers})
}

// drawMassExpiry draws many users of a lock, most of which crash at once. Nothing else fails, so their
// sessions must expire in time.
func (r *recipeRun) drawMassExpiry() {
	users := r.add("lock", 8+r.Below(13))
	r.drawTicks("ttl", 10, 20, 20)
	r.parameters["operationsPerEntry"] = r.Pick("1", "1", "2", "1000")
	r.kinds, r.faultsEnd, r.crashed = nil, r.Between(20*recipeTick, 40*recipeTick), users[r.Below(3):]
	r.expected[property.SessionExpiry] = expect.Holds
}

// drawDistantServers draws a cluster without faults whose round trips take several ticks, and timeouts
// that allow for that. It must keep its leader, and the users of a lock their connections.
func (r *recipeRun) drawDistantServers() {
	r.add("lock", 2+r.Below(2))
	r.servers, r.kinds = 3, nil
	r.delayMax = r.Between(recipeTick, 2*recipeTick)
	r.faultsEnd = 20 * plan.CommitLatency(r.delayMax, r.fsyncMax)
	if r.Protocol.Timeouts.Latencies == nil {
		return
	}
	r.parameters, _ = plan.RaiseTimeouts(r.Protocol, r.parameters, recipeTick, plan.CommitLatency(r.delayMax, r.fsyncMax))
	r.expected[property.Liveness] = expect.Holds
}
