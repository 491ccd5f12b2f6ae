package swarm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Independent faults rarely expose a bug that shows only if the run goes on to exploit it. A pattern is a
// sequence of faults in which each builds on the one before. It states what it needs, not whom it is for, so
// our own protocols, adapted libraries and external programs get the same ones.

// pattern is a row of the table patterns.
type pattern struct {
	name string
	// kinds lists the kinds of fault that the run must allow. The pattern also uses others, if they are allowed.
	kinds []sim.FaultClass
	// needsOutage is true if the run must also allow one of outageKinds.
	needsOutage bool
	// needsRepair is true if a node must notice that it has lost its disk, and recover from the others.
	needsRepair bool
	// needsDatagrams is true if the links must be able to lose and reorder messages.
	needsDatagrams bool
	// needsLoad is true if the pattern adds clients of the key-value store.
	needsLoad bool
	// needsShards is true if the protocol must serve the keys of its healthy nodes while others are down.
	needsShards bool
	// needsPartialPartitions is true if the protocol must tolerate those.
	needsPartialPartitions bool
	// needsGrayFailures is true if the protocol must tolerate those.
	needsGrayFailures bool
	// needsDivergence is true if the nodes must notice that their logs have diverged. All of them may then be down.
	needsDivergence bool
	// isSole is true if a run with this pattern has no other fault.
	isSole bool
	// isLeaderless is true if the protocol need have no leader.
	isLeaderless bool
	votersMin    int
	// weight is how often the pattern is chosen, compared with the others. With 0, it is drawn only if a scenario names it.
	weight int
	// exploitWeight is the same for the runs that must exploit a bug to show it; see ChooseExploits.
	exploitWeight int
	// draw schedules the faults from the given time on, and returns when the next sequence may begin.
	draw func(s *swarm, at time.Duration) time.Duration
}

// outageKinds lists the kinds of fault that take a node out.
var outageKinds = []sim.FaultClass{sim.FaultPartition, sim.FaultCrash, sim.FaultPause}

// lastingPartition names the pattern with which independent faults may end, too.
const lastingPartition = "lasting-partition"

// patterns lists all patterns.
var patterns = []pattern{
	{name: "disturbed-election", needsOutage: true, votersMin: 1, weight: 1, draw: (*swarm).drawDisturbedElection},
	{name: "absence", needsOutage: true, votersMin: 1, weight: 1, draw: (*swarm).drawAbsence},
	{name: "unnoticed-transfer", kinds: []sim.FaultClass{sim.FaultHandover}, votersMin: 1, weight: 1, draw: (*swarm).drawUnnoticedTransfer},
	{name: "interrupted-change", kinds: []sim.FaultClass{sim.FaultMembership}, votersMin: 1, weight: 1, draw: (*swarm).drawInterruptedChange},
	{name: "membership-churn", kinds: []sim.FaultClass{sim.FaultMembership}, votersMin: 1, weight: 4, draw: (*swarm).drawMembershipChurn},
	{name: "late-messages", kinds: []sim.FaultClass{sim.FaultHold}, votersMin: 2, weight: 2, draw: (*swarm).drawLateMessages},
	{name: "lost-writes", kinds: []sim.FaultClass{sim.FaultDisk, sim.FaultCrash, sim.FaultPartition}, votersMin: 3, weight: 2, draw: (*swarm).drawLostWrites},
	{name: "rolling-replacement", kinds: []sim.FaultClass{sim.FaultDisk, sim.FaultCrash}, needsRepair: true, votersMin: 3, weight: 2, draw: (*swarm).drawRollingReplacement},
	{
		name: DamagedLog, kinds: []sim.FaultClass{sim.FaultDisk, sim.FaultCrash, sim.FaultPartition}, needsRepair: true, votersMin: 3, weight: 3,
		draw: (*swarm).drawDamagedLog,
	},
	{name: "late-request", kinds: []sim.FaultClass{sim.FaultMembership, sim.FaultHold}, votersMin: 2, weight: 3, draw: (*swarm).drawLateRequest},
	{name: "early-request", kinds: []sim.FaultClass{sim.FaultMembership}, needsOutage: true, votersMin: 2, weight: 1, draw: (*swarm).drawEarlyRequest},
	{name: "crash-loop", kinds: []sim.FaultClass{sim.FaultCrash}, isLeaderless: true, votersMin: 1, weight: 1, draw: (*swarm).drawCrashLoop},
	{name: "overload", needsLoad: true, isLeaderless: true, votersMin: 2, weight: 2, draw: (*swarm).drawOverload},
	{
		name: lastingPartition, kinds: []sim.FaultClass{sim.FaultPartition}, needsPartialPartitions: true, isLeaderless: true, votersMin: 3, weight: 2,
		draw: (*swarm).drawLastingPartition,
	},
	{
		name: "stranded-transaction", kinds: []sim.FaultClass{sim.FaultCrash}, needsLoad: true, needsShards: true, isLeaderless: true, votersMin: 2, weight: 2,
		draw: (*swarm).drawStrandedTransaction,
	},
	{
		name: "interrupted-commit", kinds: []sim.FaultClass{sim.FaultPartition}, needsShards: true, isLeaderless: true, votersMin: 2, weight: 4,
		draw: (*swarm).drawInterruptedCommit,
	},
	{name: Dense, kinds: []sim.FaultClass{sim.FaultPartition}, isLeaderless: true, votersMin: 3, draw: (*swarm).drawDense},
	{name: SelectiveRounds, kinds: []sim.FaultClass{sim.FaultPartition}, isLeaderless: true, votersMin: 3, draw: (*swarm).drawSelectiveRounds},
	{
		name: "isolated-commit", kinds: []sim.FaultClass{sim.FaultPartition}, isLeaderless: true, votersMin: 3, exploitWeight: 4,
		draw: (*swarm).drawIsolatedCommit,
	},
	{name: "short-terms", kinds: []sim.FaultClass{sim.FaultPartition}, votersMin: 3, exploitWeight: 4, draw: (*swarm).drawShortTerms},
	{
		name: "unreliable-links", kinds: []sim.FaultClass{sim.FaultLinks}, needsDatagrams: true, isLeaderless: true, votersMin: 2, exploitWeight: 1,
		draw: (*swarm).drawUnreliableLinks,
	},
	{
		name: "reelection", kinds: []sim.FaultClass{sim.FaultPartition, sim.FaultHold}, needsDatagrams: true, votersMin: 3, exploitWeight: 1,
		draw: (*swarm).drawReelection,
	},
	{name: "late-votes", kinds: []sim.FaultClass{sim.FaultPartition, sim.FaultHold}, votersMin: 3, exploitWeight: 1, draw: (*swarm).drawLateVotes},
	{name: "split-election", kinds: []sim.FaultClass{sim.FaultPartition, sim.FaultCrash}, votersMin: 3, exploitWeight: 1, draw: (*swarm).drawSplitElection},
	{
		name: "late-after-restart", kinds: []sim.FaultClass{sim.FaultPartition, sim.FaultHold, sim.FaultCrash}, needsDatagrams: true, votersMin: 3,
		exploitWeight: 1, draw: (*swarm).drawLateAfterRestart,
	},
	{
		name: GrayNode, kinds: []sim.FaultClass{sim.FaultDisk, sim.FaultLinks}, needsGrayFailures: true, isSole: true, isLeaderless: true, votersMin: 3,
		draw: (*swarm).drawGrayNode,
	},
	{name: CatchUp, kinds: []sim.FaultClass{sim.FaultCrash, sim.FaultLinks}, isSole: true, votersMin: 3, draw: (*swarm).drawCatchUp},
	{name: DistantNode, kinds: []sim.FaultClass{sim.FaultCrash, sim.FaultLinks}, isSole: true, votersMin: 3, draw: (*swarm).drawDistantNode},
	{name: LongFault, kinds: []sim.FaultClass{sim.FaultCrash, sim.FaultPartition}, isSole: true, isLeaderless: true, votersMin: 2, draw: (*swarm).drawLongFault},
	{
		name: Rollback, kinds: []sim.FaultClass{sim.FaultCrash, sim.FaultDisk}, needsDivergence: true, isSole: true, isLeaderless: true, votersMin: 3,
		draw: (*swarm).drawRollback,
	},
}

// PatternNames returns the names of all patterns.
func PatternNames() (names []string) {
	for _, p := range patterns {
		names = append(names, p.name)
	}
	return names
}

func patternNamed(name string) *pattern { return &patterns[slices.Index(PatternNames(), name)] }

// AddsLoad reports whether the named pattern adds clients and operations to a run, and may limit its bandwidth.
func AddsLoad(name string) bool { return patternNamed(name).needsLoad }

// CheckPattern returns an error if a run of protocol lacks something that the named pattern needs. The name
// must be one of PatternNames.
func CheckPattern(name string, run *spec.Run, protocol protocols.Protocol) error {
	p, guarantees := patternNamed(name), GuaranteesOf(run, protocol, run.Parameters)
	isAllowed := func(kind sim.FaultClass) bool { return slices.Contains(run.Swarm.Faults, kind) }
	missing := slices.IndexFunc(p.kinds, func(kind sim.FaultClass) bool { return !isAllowed(kind) })
	switch {
	case !p.isLeaderless && guest.LeaderNote(&protocol) == "":
		return fmt.Errorf("the pattern %s needs a protocol with a leader", name)
	case missing >= 0:
		return fmt.Errorf("the pattern %s needs %s among the `faults`", name, p.kinds[missing])
	case p.needsOutage && !slices.ContainsFunc(outageKinds, isAllowed):
		return fmt.Errorf("the pattern %s needs partition, crash or pause among the `faults`", name)
	case p.needsRepair && !slices.Contains(protocol.Notes(), protocols.VotesLost):
		return fmt.Errorf("the pattern %s needs a protocol that repairs lost disks", name)
	case p.needsDatagrams && run.Links.Kind != protocols.Datagram:
		return fmt.Errorf("the pattern %s needs links of the kind datagram", name)
	case p.needsLoad && (len(run.Random) == 0 || run.Capabilities().HasOwnWorkload || run.Service != nil || len(run.Applications) > 0):
		return fmt.Errorf("the pattern %s needs a `random` workload for the key-value store, without a program or applications", name)
	case p.needsLoad && !guarantees.ToleratesOverload:
		return fmt.Errorf("the pattern %s needs a protocol that declares Guarantees.ToleratesOverload", name)
	case p.needsShards && guarantees.Owner == nil:
		return fmt.Errorf("the pattern %s needs a protocol that stores each key at one node", name)
	case p.needsPartialPartitions && !guarantees.ToleratesPartialPartitions:
		return fmt.Errorf("the pattern %s needs a protocol and settings that tolerate partial partitions", name)
	case p.needsGrayFailures && !guarantees.ToleratesGrayFailures:
		return fmt.Errorf("the pattern %s needs a protocol and settings that tolerate gray failures", name)
	case p.needsGrayFailures && run.Liveness > 0 && run.Liveness < grayRecoveryTicks*run.Cluster.Tick:
		return fmt.Errorf("the pattern %s needs a `liveness` of at least %d ticks", name, grayRecoveryTicks)
	case p.needsDivergence && !guarantees.DetectsDivergence && !guarantees.HaltsOnDivergence:
		return fmt.Errorf("the pattern %s needs a protocol that notices diverged logs", name)
	case p.needsDivergence && run.Swarm.MaxDown < len(votersOf(run, protocol)):
		return fmt.Errorf("the pattern %s stops all voters, so it needs `down: %d`", name, len(votersOf(run, protocol)))
	case slices.Contains(p.kinds, sim.FaultCrash) && run.Swarm.MaxDown == 0:
		return fmt.Errorf("the pattern %s stops a node, so it needs `down: 1`", name)
	case len(votersOf(run, protocol)) < p.votersMin:
		return fmt.Errorf("the pattern %s needs at least %d voters", name, p.votersMin)
	}
	return nil
}

// fittingPatterns returns the names of the patterns whose needs a run of protocol meets.
func fittingPatterns(run *spec.Run, protocol protocols.Protocol) []string {
	return slices.DeleteFunc(PatternNames(), func(name string) bool { return CheckPattern(name, run, protocol) != nil })
}

// HasPatterns reports whether a run of protocol meets the needs of any pattern.
func HasPatterns(run *spec.Run, protocol protocols.Protocol) bool {
	return len(fittingPatterns(run, protocol)) > 0
}

// ChoosePatterns returns up to three of the fittingPatterns for a seed. Each pattern draws its own lots, and
// the lowest win, so a new pattern changes only the runs that get it (rendezvous hashing).
func ChoosePatterns(run *spec.Run, protocol protocols.Protocol, seed uint64) []string {
	return chooseByWeight(run, protocol, seed, func(p *pattern) int { return p.weight })
}

// ChooseExploits is ChoosePatterns for a protocol whose steps no rule checks. Its bug shows only if the run goes on until an
// entry is lost, so it gets the patterns that follow up on a commit or an election.
func ChooseExploits(run *spec.Run, protocol protocols.Protocol, seed uint64) []string {
	return chooseByWeight(run, protocol, seed, func(p *pattern) int { return p.exploitWeight })
}

func chooseByWeight(run *spec.Run, protocol protocols.Protocol, seed uint64, weightOf func(*pattern) int) []string {
	lots := map[string]uint64{}
	names := slices.DeleteFunc(fittingPatterns(run, protocol), func(name string) bool { return weightOf(patternNamed(name)) == 0 })
	for _, name := range names {
		random := StreamOf(run, seed, "lot of "+name)
		lots[name] = random.Uint64()
		for range weightOf(patternNamed(name)) - 1 {
			lots[name] = min(lots[name], random.Uint64())
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(lots[a], lots[b]) })
	random := StreamOf(run, seed, "number of patterns")
	count := random.Pick(1, 1, 2, 3)
	return names[:min(count, len(names))]
}

// drawPatterns fills the period of faults with the named patterns. Each draws from a stream of its own.
func (s *swarm) drawPatterns(names []string) {
	settings := &s.run.Swarm
	s.from, s.until, s.kinds = settings.From, settings.Until, settings.Faults
	isSole := func(name string) bool { return patternNamed(name).isSole }
	if slices.ContainsFunc(names, isSole) {
		if name := s.Pick(names...); isSole(name) {
			names = []string{name}
			s.hasLastingFault = true
		} else {
			names = slices.DeleteFunc(slices.Clone(names), isSole)
		}
	}
	streams := make([]sim.Random, len(names))
	for i, name := range names {
		streams[i] = StreamOf(s.run, s.seed, name)
	}
	for at := s.from; at < s.until; at += s.drawGap(1) {
		i := s.Below(len(names))
		shared := s.Random
		s.Random = streams[i]
		at = patternNamed(names[i]).draw(s, at)
		streams[i] = s.Random
		s.Random = shared
	}
}

// votersOf returns the servers that vote at first.
func votersOf(run *spec.Run, protocol protocols.Protocol) []protocols.NodeID {
	servers := len(run.Cluster.Nodes) - protocol.Lab.Applications
	return slices.DeleteFunc(slices.Clone(run.Cluster.Voters()), func(id protocols.NodeID) bool { return int(id) > servers })
}
