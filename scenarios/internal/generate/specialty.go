package generate

import (
	"time"

	"quorumlab/network"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// specialty names a situation that is too costly or too disruptive to be mixed into all runs.
type specialty int

// These are the specialties.
const (
	// noSpecialty marks an ordinary run.
	noSpecialty specialty = iota
	// hugeValues writes values that exceed a protocol's limits on the size of a message.
	hugeValues
	// manyKeys starts with so many keys that a snapshot takes many round trips.
	manyKeys
	// catchUp lets a node that has been away return over slow links, while clients write at full speed.
	catchUp
	// rollback restores older disks without the nodes' knowledge.
	rollback
	// grayFailures adds disks that hang and links that lose large messages to the other faults, while
	// clients write such messages. Some other runs have the same faults with small values.
	grayFailures
	// grayNode has one such fault and no other. It never ends, and usually affects the leader.
	grayNode
	// leaseExpiry cuts off one leader after another, each of which holds a lease and has a slow clock.
	leaseExpiry
	// manyFaults has the usual faults for a long time.
	manyFaults
	// longFault has one very long fault and no other.
	longFault
	// rollout changes the nodes' parameters as the protocol says (protocols.Rollout), with or without other faults.
	rollout
	// distantNode lets a node that needs a snapshot return over links that stay slow, while clients keep writing.
	distantNode
)

// specialtyRuns is the number of runs to which specialtyRules.runs refers.
const specialtyRuns = 64

// specialtyRules says which runs have a specialty, and which faults it brings.
type specialtyRules struct {
	// runs is how many of specialtyRuns runs have the specialty. The cheaper they are, the more it gets.
	runs int
	// suits reports whether the drawn configuration promises what the specialty tests. If it is nil, all do.
	suits func(*draft) bool

	// The remaining fields are for a specialty whose faults replace those of the nemesis. Those take a
	// node away, so it needs three voters.

	// allows reports whether the drawn cluster can have those faults.
	allows func(*draft) bool
	// timeouts is the length of the period of faults, in failure timeouts, unless the run is long.
	timeouts time.Duration
	// draw adds the faults to a run.
	draw func(*draft, *spec.Run)
}

// specialties holds the rules of each specialty.
var specialties = [...]specialtyRules{
	hugeValues:   {runs: 2},
	manyKeys:     {runs: 2},
	catchUp:      {runs: 1, allows: (*draft).maySometimesCatchUp, timeouts: catchUpTimeouts, draw: (*draft).drawCatchUp},
	rollback:     {runs: 2, suits: (*draft).noticesDivergence, allows: (*draft).mayRollBack, timeouts: rollbackTimeouts, draw: (*draft).drawRollback},
	grayFailures: {runs: 2, suits: (*draft).toleratesGrayFailures},
	grayNode:     {runs: 5, suits: (*draft).toleratesGrayFailures, allows: (*draft).mayLoseOneNode, timeouts: grayNodeTimeouts, draw: (*draft).drawGrayNode},
	leaseExpiry:  {runs: 3, suits: (*draft).hasDriftingLeases, allows: (*draft).mayLoseLeader, timeouts: leaseExpiryTimeouts}, // See drawDrift.
	manyFaults:   {runs: 1, suits: (*draft).hasShortLogs},
	longFault:    {runs: 3, suits: (*draft).hasShortLogs, allows: (*draft).mayHaveLongFault, draw: (*draft).drawLongFault},
	rollout:      {runs: 10, allows: func(d *draft) bool { return d.oneIn(2) }, timeouts: rolloutTimeouts},
	distantNode:  {runs: 1, suits: (*draft).hasShortLogs, allows: (*draft).mayCatchUp, timeouts: catchUpTimeouts, draw: (*draft).drawDistantNode},
}

// drawSpecialty draws the specialty of the run.
func (d *draft) drawSpecialty() {
	random := sim.Stream(d.seed, "specialty "+d.protocol.Name, 0)
	drawn := int(network.Below(&random, specialtyRuns))
	for kind := range specialties {
		if drawn -= specialties[kind].runs; drawn < 0 {
			d.specialty = specialty(kind)
			break
		}
	}
	if d.specialty == rollout && (d.protocol.Lab.SweepRollouts == nil || len(d.overrides) > 0) { // Overrides are meant for the usual runs.
		d.specialty = noSpecialty
	}
}

// suitsSpecialty reports whether the drawn configuration promises what the run's specialty tests.
func (d *draft) suitsSpecialty() bool {
	suits := specialties[d.specialty].suits
	return suits == nil || suits(d)
}

// chooseOwnFaults decides whether the faults of the run's specialty replace those of the nemesis.
func (d *draft) chooseOwnFaults() {
	if allows := specialties[d.specialty].allows; allows != nil && d.suitsSpecialty() && allows(d) {
		d.ownFaults = d.specialty
	}
}

// hasOwnFaults reports whether chooseOwnFaults has decided that they do.
func (d *draft) hasOwnFaults() bool { return d.ownFaults != noSpecialty }

// needsThreeVoters reports whether a majority must remain when the specialty takes one node away.
func (s specialty) needsThreeVoters() bool { return specialties[s].allows != nil }

func (d *draft) noticesDivergence() bool {
	return d.guarantees.DetectsDivergence || d.guarantees.HaltsOnDivergence
}

func (d *draft) toleratesGrayFailures() bool { return d.guarantees.ToleratesGrayFailures }

func (d *draft) mayLoseLeader() bool { return d.protocol.HasLeader() && d.mayLoseOneNode() }

func (d *draft) mayCatchUp() bool { return d.executesOnce() && d.mayLoseLeader() }

// maySometimesCatchUp halves the number of the most expensive runs, each of which costs as much as ten others.
func (d *draft) maySometimesCatchUp() bool { return d.mayCatchUp() && d.oneIn(2) }

// largeDriftPercent is the least drift of clocks at which a run is about leases. With less, a lease
// that is too long overlaps the next one only for an instant.
const largeDriftPercent = 10

func (d *draft) hasDriftingLeases() bool {
	return d.guarantees.NeedsClocks && d.guarantees.DriftMax >= largeDriftPercent
}
