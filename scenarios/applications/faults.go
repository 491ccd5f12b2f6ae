package applications

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// recipeFaults says which faults a run about a recipe has.
type recipeFaults struct {
	// timeout is that of the applications. A fault lasts from a fraction of it to three times as long.
	timeout time.Duration
	// kinds lists the kinds of fault. A kind that is listed twice is drawn twice as often.
	kinds []sim.FaultClass
	// faultsStart is the earliest time of a fault, and faultsEnd that by which all are over.
	faultsStart, faultsEnd time.Duration
	// targets lists the applications that may fail, likewise with repetitions.
	targets []string
	// events lists the events after which the node concerned may fail.
	events []spec.Mapping
	// drifting lists the applications whose clocks are slow and fast in turn.
	drifting []string
	// crashed lists the applications that crash for good when the other faults end.
	crashed []string
}

// leaseDriftPercent is the error in the rate of a clock that a lease must tolerate. Its holder uses
// two thirds of it, which is safe up to 20%.
const leaseDriftPercent = 15

// writeFaults writes the timeline. All faults are over by faultsEnd.
func (r *recipeRun) writeFaults() {
	var entries []spec.Mapping
	for i, name := range r.drifting {
		entries = append(entries, spec.Mapping{"at", time.Duration(0), "clock", name, "drift", plan.Percent(leaseDriftPercent * (2*(i%2) - 1))})
	}
	gapMax := r.timeout * r.Pick[time.Duration](1, 2, 2)
	for at := r.faultsStart; len(r.kinds) > 0 && at < r.faultsEnd; at += r.Between(gapMax/10, gapMax) {
		length := r.Between(r.timeout/4, r.timeout*r.Pick[time.Duration](1, 3, 3))
		node := r.Pick(r.targets...)
		entry := spec.Mapping{"at", at}
		switch place := r.Below(6); {
		case at+r.timeout+length >= r.faultsEnd:
			continue
		case place < 3:
			node = "that-node"
			entry = append(entry, "on", r.Pick(r.events...), "within", r.timeout)
		case place == 3:
			node = r.serverNames()[r.Below(r.servers)]
		}
		entries = append(entries, slices.Concat(entry, r.drawFault(node, length), spec.Mapping{"for", length}))
	}
	for _, name := range r.crashed {
		entries = append(entries, spec.Mapping{"at", r.faultsEnd, "crash", name, "power", r.OneIn(2)})
	}
	r.Set("timeline", entries)
}

// serverNames returns the names of the servers.
func (r *recipeRun) serverNames() []string { return spec.NumberedNames("n", r.servers) }

// drawFault returns a fault of the named node that will last for length.
func (r *recipeRun) drawFault(node string, length time.Duration) spec.Mapping {
	switch r.Pick(r.kinds...) {
	case sim.FaultCrash:
		return spec.Mapping{"crash", node, "keep", r.Pick[any]("none", 1, 1, "all"), "power", r.OneIn(2)}
	case sim.FaultPause:
		return spec.Mapping{"pause", node}
	case sim.FaultPartition:
		return spec.Mapping{"partition", spec.Mapping{"isolate", node}}
	case sim.FaultLinks: // Some messages are overtaken by those sent after a timeout.
		return spec.Mapping{"links", spec.Mapping{"delay", plan.Uniform(time.Millisecond, length)}}
	}
	// The node's requests are late, or the responses to them.
	format, peers := r.Pick("%s -> %s", "%[2]s -> %[1]s"), slices.Concat(r.serverNames(), r.targets)
	slices.Sort(peers)
	var links []string
	for _, peer := range slices.Compact(peers) {
		if peer != node {
			links = append(links, fmt.Sprintf(format, node, peer))
		}
	}
	return spec.Mapping{"hold", spec.Mapping{"cut", links}}
}
