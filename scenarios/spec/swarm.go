package spec

import (
	"slices"
	"strconv"
	"time"
)

// Swarm is what a sweep may add to the timeline: a random subset per seed.
type Swarm struct {
	// Kinds of fault that may occur; each seed uses a random subset of them. With crash, a quarter of the seeds add edit, and a quarter add handover if the protocol has it.
	Faults []FaultKind `yaml:"faults"`
	// Gray failures that may occur too, each on a minority of the servers: hung-disk, and mtu (links lose messages above 1500 bytes). If `liveness` allows at least 60 ticks, then for most seeds one of them lasts to the end of the run, and the other servers must make progress meanwhile. Default: none.
	Gray []GrayFailure `yaml:"gray,omitempty"`
	// When the faults begin; for half of the seeds, at the very start. Default 1s.
	From time.Duration `yaml:"from" as:"instant"`
	// When the faults end: from then on a majority is healthy. Default: two thirds of the
	// run.
	Until time.Duration `yaml:"until" as:"instant"`
	// Time between two faults: a duration or [shortest, longest]; for some seeds it is up to 8 times shorter, and some faults follow at once. Default [200ms, 3s].
	Every Span `yaml:"every"`
	// How long one lasts: a duration or [shortest, longest]; some are much shorter, or twice as long. Default [200ms, 3s].
	Length Span `yaml:"last"`
	// How many nodes may be down at a time. Default: a minority.
	MaxDown int `yaml:"down"`
	// Maximum number of nodes that the seed may give the cluster. Default: as many as it
	// has.
	MaxNodes int `yaml:"nodes"`
}

// GrayFailure names a fault that leaves a node running and reachable.
type GrayFailure string

// The gray failures.
const (
	GrayHungDisk GrayFailure = "hung-disk"
	GrayMTU      GrayFailure = "mtu"
)

func (GrayFailure) choices() []string { return texts(GrayHungDisk, GrayMTU) }

func (s *Swarm) decode(d *decoder, t *tree) {
	nodes := len(d.run.Cluster.Nodes)
	span := Span{200 * time.Millisecond, 3 * time.Second}
	*s = Swarm{From: time.Second, Until: min(d.run.Until*2/3, d.busyUntil()), Every: span, Length: span, MaxDown: (nodes - 1) / 2, MaxNodes: nodes}
	if !d.structure(t, s) {
		return
	}
	if len(s.Faults) == 0 {
		d.fail(t.place, "no `faults`", "a list of kinds of fault: "+list(texts(FaultKinds()...)), "")
	} else {
		items := child(t, "faults").items
		d.once(items, "%s a second time", "each kind once")
		if at := slices.Index(s.Faults, FaultMembership); at >= 0 {
			d.changeable(items[at].place, "changes of the members")
		}
		if at := slices.Index(s.Faults, FaultHandover); at >= 0 {
			d.changeable(items[at].place, "handovers")
		}
	}
	if len(s.Gray) > 0 {
		d.once(child(t, "gray").items, "%s a second time", "each gray failure once")
	}
	if s.From >= s.Until {
		d.fail(t.place, "faults from "+s.From.String()+" until "+s.Until.String(), "`from` before `until`", "")
	}
	s.Every.check(d, t.at("every"))
	s.Length.check(d, t.at("last"))
	if s.MaxNodes < nodes || s.MaxNodes > nodesMax {
		d.fail(t.at("nodes"), "up to "+plural(s.MaxNodes, "node"), strconv.Itoa(nodes)+" to "+strconv.Itoa(nodesMax)+", at least as many as the cluster has", "")
	}
	if s.MaxDown > nodes {
		d.fail(t.at("down"), plural(s.MaxDown, "node")+" down", "at most "+strconv.Itoa(nodes), "")
	}
}

func (s Span) check(d *decoder, where place) {
	if s.Min < time.Millisecond {
		d.fail(where, s.Min.String(), "at least 1ms", "")
	}
}
