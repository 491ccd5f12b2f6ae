package plan

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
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
	// dense is short, and has a few nodes and many faults in quick succession.
	dense
	// damagedLog damages the log or the snapshot of a needed node, again and again.
	damagedLog
)

// specialtyRuns is the number of runs to which specialtyRules.runs refers.
const specialtyRuns = 64

// specialtyRules says which runs have a specialty, and which faults it brings.
type specialtyRules struct {
	// runs is how many of specialtyRuns runs have the specialty. The cheaper they are, the more it gets.
	runs int
	// suits reports whether the drawn configuration promises what the specialty tests. If it is nil, all do.
	suits func(*protocolDraft) bool

	// The remaining fields are for a specialty whose faults replace the usual ones. Those take a
	// node away, so it needs three voters.

	// allows reports whether the drawn cluster can have those faults.
	allows func(*protocolDraft) bool
	// timeouts is the length of the period of faults, in failure timeouts, unless the run is long.
	timeouts time.Duration
	// pattern names the faults, in the table of package swarm. Without one, the swarm draws none.
	pattern string
}

// These are the lengths of some specialties' periods of faults, in failure timeouts.
const grayNodeTimeouts, catchUpTimeouts, rollbackTimeouts, denseTimeouts, damagedLogTimeouts = 10, 24, 32, 14, 20

// One run in denseRuns is dense. They are cheap, and reach other bugs than the usual ones. Applications would need longer to start.
const denseRuns = 3

// These constants describe the heavy load under which a node catches up. It begins when the node stops.
const (
	// catchUpLoadTimeouts is its length, in failure timeouts.
	catchUpLoadTimeouts = 6
	// catchUpClients is the number of clients that produce it.
	catchUpClients = 16
	// catchUpWrites is the number of writes that they attempt. It is enough to make a leader compact
	// its log during the transfer of a snapshot.
	catchUpWrites = 2000
)

// specialties holds the rules of each specialty.
var specialties = [...]specialtyRules{
	hugeValues:   {runs: 2},
	manyKeys:     {runs: 2},
	catchUp:      {runs: 1, allows: (*protocolDraft).maySometimesCatchUp, timeouts: catchUpTimeouts, pattern: swarm.CatchUp},
	rollback:     {runs: 2, suits: (*protocolDraft).noticesDivergence, allows: (*protocolDraft).mayRollBack, timeouts: rollbackTimeouts, pattern: swarm.Rollback},
	grayFailures: {runs: 2, suits: (*protocolDraft).toleratesGrayFailures},
	grayNode:     {runs: 5, suits: (*protocolDraft).toleratesGrayFailures, allows: (*protocolDraft).mayLoseOneNode, timeouts: grayNodeTimeouts, pattern: swarm.GrayNode},
	leaseExpiry:  {runs: 3, suits: (*protocolDraft).hasDriftingLeases, allows: (*protocolDraft).mayLoseLeader, timeouts: leaseExpiryTimeouts}, // See drawDrift.
	manyFaults:   {runs: 1, suits: (*protocolDraft).hasShortLogs},
	longFault:    {runs: 3, suits: (*protocolDraft).hasShortLogs, allows: (*protocolDraft).mayHaveLongFault, pattern: swarm.LongFault},
	rollout:      {runs: 10, allows: func(d *protocolDraft) bool { return d.OneIn(2) }, timeouts: rolloutTimeouts},
	distantNode:  {runs: 1, suits: (*protocolDraft).hasShortLogs, allows: (*protocolDraft).mayCatchUp, timeouts: catchUpTimeouts, pattern: swarm.DistantNode},
	dense:        {allows: (*protocolDraft).mayBeDense, timeouts: denseTimeouts, pattern: swarm.Dense}, // See denseRuns.
	damagedLog:   {runs: 8, allows: (*protocolDraft).mayDamageLog, timeouts: damagedLogTimeouts, pattern: swarm.DamagedLog},
}

// drawSpecialty draws the specialty of the run.
func (d *protocolDraft) drawSpecialty() {
	random := sim.Stream(d.Seed, "specialty "+d.Protocol.Name, 0)
	drawn := random.Below(specialtyRuns)
	for kind := range specialties {
		if drawn -= specialties[kind].runs; drawn < 0 {
			d.specialty = specialty(kind)
			break
		}
	}
	if random.OneIn(denseRuns) && d.Protocol.Lab.SweepApplications == nil {
		d.specialty = dense
	}
	if d.specialty == rollout && (d.Protocol.Lab.SweepRollouts == nil || len(d.Overrides) > 0) { // Overrides are meant for the usual runs.
		d.specialty = noSpecialty
	}
}

// suitsSpecialty reports whether the drawn configuration promises what the run's specialty tests.
func (d *protocolDraft) suitsSpecialty() bool {
	suits := specialties[d.specialty].suits
	return suits == nil || suits(d)
}

// chooseOwnFaults decides whether the faults of the run's specialty replace the usual ones.
func (d *protocolDraft) chooseOwnFaults() {
	if allows := specialties[d.specialty].allows; allows != nil && d.suitsSpecialty() && allows(d) {
		d.ownFaults = d.specialty
	}
}

// hasOwnFaults reports whether chooseOwnFaults has decided that they do.
func (d *protocolDraft) hasOwnFaults() bool { return d.ownFaults != noSpecialty }

// needsThreeVoters reports whether a majority must remain when the specialty takes one node away.
func (s specialty) needsThreeVoters() bool { return specialties[s].allows != nil }

func (d *protocolDraft) noticesDivergence() bool {
	return d.guarantees.DetectsDivergence || d.guarantees.HaltsOnDivergence
}

func (d *protocolDraft) toleratesGrayFailures() bool { return d.guarantees.ToleratesGrayFailures }

func (d *protocolDraft) mayLoseLeader() bool { return d.Protocol.HasLeader() && d.mayLoseOneNode() }

func (d *protocolDraft) mayDamageLog() bool {
	return d.can.DiskRepair && d.can.Emits(protocols.VotesLost) && d.mayLoseLeader()
}

func (d *protocolDraft) mayCatchUp() bool { return d.can.Sessions && d.mayLoseLeader() }

// maySometimesCatchUp halves the number of the most expensive runs, each of which costs as much as ten others.
func (d *protocolDraft) maySometimesCatchUp() bool { return d.mayCatchUp() && d.OneIn(2) }

// largeDriftPercent is the least drift of clocks at which a run is about leases. With less, a lease
// that is too long overlaps the next one only for an instant.
const largeDriftPercent = 10

func (d *protocolDraft) hasDriftingLeases() bool {
	return d.guarantees.NeedsClocks && d.guarantees.DriftMax >= largeDriftPercent
}

// mayLoseOneNode reports whether the run may have its specialty's faults, and the
// cluster then makes progress without one of its voters.
func (d *protocolDraft) mayLoseOneNode() bool {
	voters := d.config.Voters()
	return d.applications == nil && d.node != nil && len(voters) > 2 && d.mayChangeQuorums() &&
		d.Protocol.GuaranteesProgress(d.config.Parameters, voters, voters[1:])
}

// mayRollBack reports whether the run may have unnoticed rollbacks in place of the usual faults.
func (d *protocolDraft) mayRollBack() bool {
	return d.applications == nil && len(d.config.Voters()) > 2 && d.mayChangeQuorums()
}

// mayBeDense reports whether the run may have the dense pattern in place of the usual faults.
func (d *protocolDraft) mayBeDense() bool {
	return len(d.config.Voters()) > 2 && d.mayChoosePatterns() && d.isDrawn(sim.FaultPartition)
}
