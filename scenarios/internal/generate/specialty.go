package generate

import (
	"quorumlab/network"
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
)

// specialtyRuns is the number of runs to which the shares in specialtyShares refer.
const specialtyRuns = 64

// specialtyShares says how many of specialtyRuns runs have each specialty. The cheaper its runs are,
// the more it gets.
var specialtyShares = [...]int{hugeValues: 2, manyKeys: 2, catchUp: 1, rollback: 2, grayFailures: 2, grayNode: 5, leaseExpiry: 3}

// drawSpecialty draws the specialty of the run.
func (d *draft) drawSpecialty() {
	random := sim.Stream(d.seed, "specialty "+d.protocol.Name, 0)
	drawn := int(network.Below(&random, specialtyRuns))
	for kind, share := range specialtyShares {
		if drawn -= share; drawn < 0 {
			d.specialty = specialty(kind)
			return
		}
	}
	d.specialty = noSpecialty
}

// largeDriftPercent is the least drift of clocks at which a run is about leases. With less, a lease
// that is too long overlaps the next one only for an instant.
const largeDriftPercent = 10

// suitsSpecialty reports whether the drawn configuration promises what the run's specialty tests.
func (d *draft) suitsSpecialty() bool {
	switch d.specialty {
	case rollback:
		return d.guarantees.DetectsDivergence || d.guarantees.HaltsOnDivergence
	case grayFailures, grayNode:
		return d.guarantees.ToleratesGrayFailures
	case leaseExpiry:
		return d.guarantees.NeedsClocks && d.guarantees.DriftMax >= largeDriftPercent
	}
	return true
}

// needsThreeVoters reports whether a majority must remain when the specialty takes one node away.
func (s specialty) needsThreeVoters() bool {
	return s == catchUp || s == rollback || s == grayNode || s == leaseExpiry
}
