package spec

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/sim"
)

// Swarm describes the random faults that may be injected when a scenario is repeated with many
// seeds. Each seed enables a random subset of the kinds of fault, as in swarm testing (Groce et
// al., 2012).
type Swarm struct {
	// Faults lists the kinds of fault that may occur. Each seed uses a random subset. If the list
	// has crash, a quarter of the seeds add edit, and a quarter add handover if the protocol
	// supports it. If it has partition or links, half of the seeds add hold. Four in five seeds have preempt,
	// which needs a program from `quorumlab build`.
	Faults []sim.FaultClass `yaml:"faults"`
	// Patterns replaces independent faults by sequences in which each builds on the one before:
	// disturbed-election, absence, unnoticed-transfer, interrupted-change, membership-churn, late-messages,
	// lost-writes, rolling-replacement, damaged-log, late-request, early-request, crash-loop, overload, lasting-partition, stranded-transaction,
	// interrupted-commit, dense, selective-rounds, isolated-commit, short-terms, unreliable-links, reelection, late-votes, split-election or
	// late-after-restart.
	// They use the kinds in `faults`, and take the longest fault in `last` for the time of an election. A seed that draws gray-node, catch-up, distant-node,
	// long-fault or unnoticed-rollback has no other fault; the last of these waives safety. Default: none, but three in four seeds of a program with
	// `consensus` draw some that suit it.
	Patterns []string `yaml:"patterns,omitempty"`
	// Gray lists the gray failures that may affect a minority of the servers: hung-disk, and mtu
	// (links lose messages above 1500 bytes). If `liveness` allows at least 60 ticks, most seeds
	// let one gray failure last until the run ends, and the other servers must make progress
	// meanwhile. Default: none.
	Gray []GrayFailure `yaml:"gray,omitempty"`
	// From is the time at which faults begin. Half of the seeds begin at time 0 instead. Default
	// 1s.
	From time.Duration `yaml:"from" as:"instant"`
	// Until is the time at which faults end. From then on a majority is healthy. Default: two
	// thirds of the run.
	Until time.Duration `yaml:"until" as:"instant"`
	// Every is the time between two faults: a duration or [shortest, longest]. Some seeds make it
	// up to 8 times shorter, and some faults follow each other at once. Default [200ms, 3s].
	Every Span `yaml:"every"`
	// Length is the length of a fault: a duration or [shortest, longest]. Some faults are much
	// shorter, or twice as long. Default [200ms, 3s].
	Length Span `yaml:"last"`
	// Interval replaces the swarm's faults by those of Maelstrom's nemesis: a partition begins or
	// heals after this time on average. `faults` must be [partition], perhaps with preempt. Default: none.
	Interval time.Duration `yaml:"interval,omitempty"`
	// FixedTiming keeps the scenario's delays of links and disks. Default: half of the seeds draw others.
	FixedTiming bool `yaml:"fixed-timing,omitempty"`
	// MaxDown is the maximum number of nodes that are down at the same time. Default: a minority.
	MaxDown int `yaml:"down"`
	// MaxNodes is the maximum size to which a seed may grow the cluster. Default: the cluster's
	// size.
	MaxNodes int `yaml:"nodes"`
}

// GrayFailure names a fault that leaves a node running and reachable.
type GrayFailure string

// These are the gray failures that random testing can inject: a disk whose fsyncs never return, and
// links that lose messages above their MTU.
const (
	GrayHungDisk GrayFailure = "hung-disk"
	GrayMTU      GrayFailure = "mtu"
)

// choices returns the names of the gray failures that a scenario file may list.
func (GrayFailure) choices() []string { return toStrings(GrayHungDisk, GrayMTU) }

// decode reads the scenario's section `swarm`, which says which random faults may be added to a
// run, from the YAML node t. It fills in defaults and validates the limits.
func (s *Swarm) decode(d *decoder, t *tree) {
	nodes := len(d.run.Cluster.Nodes)
	span := Span{200 * time.Millisecond, 3 * time.Second}
	*s = Swarm{From: time.Second, Until: min(d.run.Until*2/3, d.defaultWorkloadEnd()), Every: span, Length: span, MaxDown: (nodes - 1) / 2, MaxNodes: nodes}
	if !d.decodeStructs(t, s) {
		return
	}
	if len(s.Faults) == 0 {
		d.fail(t.position, "no `faults`", "a list of kinds of fault: "+joinNames(toStrings(sim.FaultClasses()...)), "")
	} else {
		items := child(t, "faults").items
		d.rejectDuplicates(items, "%s a second time", "each kind once")
		if at := slices.Index(s.Faults, sim.FaultDisk); at >= 0 && d.run.Capabilities().LacksDisk {
			d.report(items[at].position, "the program has no disk", needsDisk)
		}
		if at := slices.Index(s.Faults, sim.FaultPreempt); at >= 0 && !d.run.Capabilities().IsPreemptible {
			d.report(items[at].position, onlyProgramsArePreempted, "")
		}
		if at := slices.Index(s.Faults, sim.FaultMembership); at >= 0 {
			d.requireReconfigure(items[at].position, "membership changes")
		}
		if at := slices.Index(s.Faults, sim.FaultHandover); at >= 0 {
			d.requireReconfigure(items[at].position, "leadership transfers")
		}
	}
	others := slices.DeleteFunc(slices.Clone(s.Faults), func(kind sim.FaultClass) bool { return kind == sim.FaultPreempt })
	if s.Interval > 0 && (s.Interval < time.Millisecond || !slices.Equal(others, []sim.FaultClass{sim.FaultPartition})) {
		d.report(t.at("interval"), "`interval` must be at least 1ms, and needs `faults: [partition]`", "other faults take `every` and `last`")
	}
	s.validatePatterns(d, t)
	if len(s.Gray) > 0 {
		d.rejectDuplicates(child(t, "gray").items, "%s a second time", "each gray failure once")
	}
	if s.From >= s.Until {
		d.fail(t.position, "faults from "+s.From.String()+" until "+s.Until.String(), "`from` before `until`", "")
	}
	s.Every.validate(d, t.at("every"))
	s.Length.validate(d, t.at("last"))
	if s.MaxNodes < nodes || s.MaxNodes > maxNodes {
		d.fail(t.at("nodes"), "up to "+plural(s.MaxNodes, "node"), strconv.Itoa(nodes)+" to "+strconv.Itoa(maxNodes)+", at least as many as the cluster has", "")
	}
	if s.MaxDown > nodes {
		d.fail(t.at("down"), plural(s.MaxDown, "node")+" down", "at most "+strconv.Itoa(nodes), "")
	}
}

// validatePatterns reports the patterns in the section t that are unknown, or that the run cannot have.
func (s *Swarm) validatePatterns(d *decoder, t *tree) {
	if len(s.Patterns) > 0 && (s.Interval > 0 || len(s.Gray) > 0) {
		d.report(t.at("patterns"), "`patterns` cannot be combined with `interval` or `gray`", "")
	}
	run := *d.run
	run.Swarm = *s
	for _, name := range s.Patterns {
		if !slices.Contains(d.vocabulary.Patterns, name) {
			d.failUnknown(t.at("patterns"), "pattern", name, d.vocabulary.Patterns)
		} else if err := d.vocabulary.CheckPattern(name, &run, d.protocol); err != nil {
			d.report(t.at("patterns"), err.Error(), "")
		}
	}
}

// validate reports an error if the range of durations s starts below one millisecond. where is the
// place of s in the scenario file.
func (s Span) validate(d *decoder, where position) {
	if s.Min < time.Millisecond {
		d.fail(where, s.Min.String(), "at least 1ms", "")
	}
}
