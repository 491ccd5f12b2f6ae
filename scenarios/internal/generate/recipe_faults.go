package generate

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// recipeFaults says which faults a run about a recipe has. They last from a fraction of the
// schedule's timeout, which here is that of the applications, to three times as long.
type recipeFaults struct {
	// kinds lists the kinds of fault. A kind that is listed twice is drawn twice as often.
	kinds []sim.FaultClass
	// faultsStart is the earliest time of a fault.
	faultsStart time.Duration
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
		entries = append(entries, spec.Mapping{"at", time.Duration(0), "clock", name, "drift", percent(leaseDriftPercent * (2*(i%2) - 1))})
	}
	gapMax := r.timeout * pick[time.Duration](r.draft, 1, 2, 2)
	for at := r.faultsStart; len(r.kinds) > 0 && at < r.faultsEnd; at += r.between(gapMax/10, gapMax) {
		length := r.between(r.timeout/4, r.timeout*pick[time.Duration](r.draft, 1, 3, 3))
		node := pick(r.draft, r.targets...)
		entry := spec.Mapping{"at", at}
		switch place := r.below(6); {
		case at+r.timeout+length >= r.faultsEnd:
			continue
		case place < 3:
			node = "that-node"
			entry = append(entry, "on", pick(r.draft, r.events...), "within", r.timeout)
		case place == 3:
			node = r.serverNames()[r.below(r.servers)]
		}
		entries = append(entries, slices.Concat(entry, r.drawFault(node, length), spec.Mapping{"for", length}))
	}
	for _, name := range r.crashed {
		entries = append(entries, spec.Mapping{"at", r.faultsEnd, "crash", name, "power", r.oneIn(2)})
	}
	r.set("timeline", entries)
}

// serverNames returns the names of the servers.
func (r *recipeRun) serverNames() (names []string) {
	for i := range r.servers {
		names = append(names, "n"+strconv.Itoa(i+1))
	}
	return names
}

// drawFault returns a fault of the named node that will last for length.
func (r *recipeRun) drawFault(node string, length time.Duration) spec.Mapping {
	switch pick(r.draft, r.kinds...) {
	case sim.FaultCrash:
		return spec.Mapping{"crash", node, "keep", pick[any](r.draft, "none", 1, 1, "all"), "power", r.oneIn(2)}
	case sim.FaultPause:
		return spec.Mapping{"pause", node}
	case sim.FaultPartition:
		return spec.Mapping{"partition", spec.Mapping{"isolate", node}}
	case sim.FaultLinks: // Some messages are overtaken by those sent after a timeout.
		return spec.Mapping{"links", spec.Mapping{"delay", uniform(time.Millisecond, length)}}
	}
	// The node's requests are late, or the responses to them.
	format, peers := pick(r.draft, "%s -> %s", "%[2]s -> %[1]s"), slices.Concat(r.serverNames(), r.targets)
	slices.Sort(peers)
	var links []string
	for _, peer := range slices.Compact(peers) {
		if peer != node {
			links = append(links, fmt.Sprintf(format, node, peer))
		}
	}
	return spec.Mapping{"hold", spec.Mapping{"cut", links}}
}
