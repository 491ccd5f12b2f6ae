package programs

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file draws the runs of the real server, which runs as a program (package realserver). Such a
// run costs about a hundred times as much as one of a protocol, so it is short and dense. Its
// invariants check each node by itself, so what counts is the number of crashes and broken
// connections at awkward moments, rather than a rare order of them.

// These constants set the periods of a run of the real server.
const (
	// serverTick is the cluster's tick, which here only sets how long the invariant "rejoins" waits
	// after the last fault: 50 ticks. The server's slowest recovery has a dial that times out (2 s),
	// a wait for its peers at boot (4 s), an election, and the expiry of old sessions (3 s).
	serverTick = 300 * time.Millisecond
	// serverQuiet is the time from the end of the faults to the end of the run.
	serverQuiet = serverQuietTicks * serverTick
	// serverQuietTicks is serverQuiet in ticks.
	serverQuietTicks = 52
	// serverLiveness is the time after the faults within which clients must be served again.
	serverLiveness = 12 * time.Second
	// serverEarlyTick replaces serverTick in a sweep's first attempt at a run, which ends after
	// the time that a recovery usually takes.
	serverEarlyTick = 90 * time.Millisecond
)

// serverShape is the outline of a run of the real server.
type serverShape struct {
	nodes int
	// hasQuietEnd is true if the run has the long end without faults in which liveness is checked.
	hasQuietEnd bool
	// changesMembers is true if operators change the members and the leader.
	changesMembers bool
	// replacesDisk is true if one node gets an empty disk, or in every second such run an older copy.
	replacesDisk bool
}

// serverShapes and serverValueBytes are used in turn rather than drawn, because a short sweep has only
// a few dozen runs. Their lengths are coprime, so all combinations occur.
var (
	// serverShapes has many runs with one node, which cost a fifth of the others, and reach most of
	// the log and of the ZooKeeper port.
	serverShapes = []serverShape{
		{nodes: 3},
		{nodes: 1, hasQuietEnd: true},
		{nodes: 3, changesMembers: true},
		{nodes: 1},
		{nodes: 3, hasQuietEnd: true, replacesDisk: true},
		{nodes: 1},
		{nodes: 2},
		{nodes: 1, hasQuietEnd: true},
		{nodes: 3, hasQuietEnd: true},
		{nodes: 1},
		{nodes: 2, hasQuietEnd: true, changesMembers: true},
		{nodes: 1},
	}
	// serverValueBytes holds the sizes of the largest values. They lie on both sides of the sizes at
	// which the ZooKeeper port and the driver handle a message differently.
	serverValueBytes = []int{700, 140_000, 100, 20_000, 3000}
)

// serverDraft holds the choices for one run.
type serverDraft struct {
	*plan.Draft
	faultsEnd time.Duration
}

func (d *serverDraft) drawOutline() (*plan.Outline, error) {
	shape := serverShapes[(d.Seed+uint64(d.Attempt-1))%uint64(len(serverShapes))]
	d.faultsEnd = time.Second * d.Pick[time.Duration](4, 6)
	if until, err := time.ParseDuration(d.Values["swarm.until"]); err == nil {
		d.faultsEnd = until
	}
	if most, _ := strconv.Atoi(d.Values["swarm.nodes"]); most > shape.nodes {
		shape.nodes += d.Below(most - shape.nodes + 1)
	}
	d.writeServerCluster(shape)
	d.writeServerWorkload(shape.nodes)
	if shape.hasQuietEnd && !d.IsSafetyOnly {
		d.Set("until", d.faultsEnd+serverQuiet, "liveness", spec.Mapping{"within", serverLiveness})
	} else {
		d.Set("until", d.faultsEnd+time.Second)
	}
	d.Set("swarm", spec.Mapping{
		"faults",
		[]string{"partition", "crash", "pause", "slow", "clock", "disk", "links"},
		"from", 700 * time.Millisecond, "until", d.faultsEnd, "fixed-timing", true, // The probes' time limits assume the drawn latencies.
		"every",
		[]time.Duration{500 * time.Millisecond, 4 * time.Second},
		"last",
		[]time.Duration{50 * time.Millisecond, 1200 * time.Millisecond},
	})
	o, err := d.Build()
	if err != nil {
		return nil, err
	}
	run := &o.Run
	run.Swarm.MaxNodes = 0 // The size has been drawn.
	replacesDisk := shape.replacesDisk && len(run.Cluster.Nodes) >= 3 && !d.IsFixed("swarm")
	if replacesDisk && d.Seed/uint64(len(serverShapes))%2 == 0 {
		d.drawOlderDisk(run)
	} else {
		if slices.Contains(run.Swarm.Faults, sim.FaultCrash) {
			d.drawCrashLoops(run, run.Swarm.Until)
		}
		if slices.Contains(run.Swarm.Faults, sim.FaultPartition) && len(run.Cluster.Nodes) > 1 {
			d.drawIsolations(run, run.Swarm.Until)
		}
		if replacesDisk {
			d.drawEmptyDisk(run)
		}
	}
	waiveServerProperties(run)
	o.StepsPerSecond = serverStepsPerSecond
	if shape.hasQuietEnd && !d.IsFixed("until", "liveness", "swarm.until", "cluster.tick", "workload", "expect") {
		o.EarlyTick, o.EarlyLiveness, o.EarlyEnd = serverEarlyTick, 50*serverEarlyTick, d.faultsEnd+serverQuietTicks*serverEarlyTick
	}
	return o, nil
}

// serverStepsPerSecond is the number of steps that each node may take in a simulated second. In a correct run a node takes at most
// a few hundred. The server ignores the run's tick, and has clients of its own.
const serverStepsPerSecond = 2000

// writeServerCluster writes the nodes, their settings and the latencies of links and disks.
func (d *serverDraft) writeServerCluster(shape serverShape) {
	settings := spec.Mapping{
		"protocol", d.Pick(serverProtocols(d.Fixed)...),
		"segmentBytes", d.Pick(500, 2000, 2000, 8000, 100_000),
		"snapshotEvery", d.Pick(4, 10, 10, 30, 200),
		"valueBytes", serverValueBytes[d.Seed%uint64(len(serverValueBytes))],
		"separateLog", d.OneIn(2),
		"tightLimits", d.OneIn(3),
		"restarts", d.OneIn(2) && !shape.replacesDisk,
		"changesMembers", shape.changesMembers,
		"fuzzes", !d.OneIn(3),
		"busySeconds", int(max(1, d.faultsEnd/time.Second)),
	}
	d.Set("name", "generated-"+realserver.Name)
	d.Set("protocol", spec.Mapping{"program", realserver.Program, "disk", true, "streams", true, "settings", settings})
	latency := func() spec.Mapping { return d.DrawLatency(time.Millisecond * d.Pick[time.Duration](1, 4, 10)) }
	d.Set("cluster", spec.Mapping{"nodes", shape.nodes, "tick", serverTick, "disk", spec.Mapping{"latency", latency()}})
	d.Set("links", spec.Mapping{"delay", latency(), "stream-timeout", time.Millisecond * d.Pick[time.Duration](30, 30, 300, 10_000)})
}

// writeServerWorkload writes the clients. They are busy while the faults last, and afterwards only
// show that the cluster serves, and that it has kept their writes.
func (d *serverDraft) writeServerWorkload(nodes int) {
	keys := d.Pick(2, 4)
	rate := fmt.Sprintf("%d/s", d.Pick(6, 12)/min(nodes, 2))
	d.Set("clients", []spec.Mapping{{"count", 3, "timeout", time.Second}})
	d.Set("workload", spec.Mapping{"random", []spec.Mapping{
		{"until", d.faultsEnd, "rate", rate, "keys", keys, "mix", spec.Mapping{"read", 1, "write", 3, "cas", 1}},
		{"from", d.faultsEnd, "rate", "40/m", "keys", keys, "mix", spec.Mapping{"read", 2, "write", 1}},
	}})
}

// drawIsolations adds partitions to a run that cut one node off, all before the given time. A short
// one breaks connections while messages are queued. A long one leaves a leader with records that it
// must truncate, or a follower that needs a snapshot.
func (d *serverDraft) drawIsolations(run *spec.Run, until time.Duration) {
	for at := d.Between(time.Second, 2*time.Second); ; at += d.Between(200*time.Millisecond, 1500*time.Millisecond) {
		length := d.Pick(d.Between(30*time.Millisecond, 100*time.Millisecond), d.Between(30*time.Millisecond, 1500*time.Millisecond))
		if at+length >= until {
			return
		}
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: spec.Partition{Cut: swarm.Isolate(d.drawServerTarget(run)), For: length}})
		at += length
	}
}

// drawServerTarget returns a random node of a run.
func (d *serverDraft) drawServerTarget(run *spec.Run) spec.Target {
	return spec.Target{Node: protocols.NodeID(1 + d.Below(len(run.Cluster.Nodes)))}
}

// drawEmptyDisk adds the loss of one node's disk to the faults of a run.
func (d *serverDraft) drawEmptyDisk(run *spec.Run) {
	node, at := d.drawServerTarget(run), d.Between(0, d.faultsEnd-time.Second)
	run.Timeline = append(run.Timeline,
		spec.Entry{At: at, Action: spec.DiskFault{Node: node, Lost: true}},
		spec.Entry{At: at + d.Between(10*time.Millisecond, 500*time.Millisecond), Action: spec.Restart{Node: node}})
}

// drawOlderDisk makes the rollback of one node's disk the only fault of a run. The other nodes
// stay healthy, because a rollback that no reachable peer can notice may lose acknowledged writes.
// The node may be cut off at first, so that it learns of the rollback only when it is running.
func (d *serverDraft) drawOlderDisk(run *spec.Run) {
	node, age := d.drawServerTarget(run), d.Between(600*time.Millisecond, time.Second)
	at := age + d.Between(time.Second, 1500*time.Millisecond)
	run.Swarm.Faults = nil
	run.Timeline = []spec.Entry{
		{At: at, Action: spec.DiskFault{Node: node, Older: age}},
		{At: at + d.Between(10*time.Millisecond, 200*time.Millisecond), Action: spec.Restart{Node: node}},
		{At: d.faultsEnd, Action: spec.Heal{All: true}},
	}
	if d.OneIn(2) {
		partition := spec.Partition{Cut: swarm.Isolate(node), For: d.Between(500*time.Millisecond, d.faultsEnd-at)}
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: partition})
	}
}

// drawCrashLoops adds a few series of crashes to a run, all before the given time. In each series
// one node crashes at an fsync, or a moment after it has started, and is restarted at once. The
// next crash then often hits its recovery, and a power failure shows what the last process that was
// merely killed has left unsynced.
func (d *serverDraft) drawCrashLoops(run *spec.Run, until time.Duration) {
	gapMax := time.Duration(len(run.Cluster.Nodes)) * 1200 * time.Millisecond // A cluster needs time for its elections.
	const longestCrash = 800 * time.Millisecond
	for at := d.Between(0, gapMax); at+longestCrash < until; at += d.Between(gapMax/4, gapMax) {
		node := d.drawServerTarget(run)
		for crashes := 1 + d.Below(3); crashes > 0 && at+longestCrash < until; crashes-- {
			crash := spec.Crash{Node: node, Power: !d.OneIn(4), Keep: d.Pick(spec.KeepNone, spec.KeepNone, spec.KeepRandom)}
			crash.Torn = crash.Power && !d.OneIn(3)
			downtime := d.Between(10*time.Millisecond, 100*time.Millisecond)
			if !d.OneIn(4) {
				crash.OnFsync, crash.AfterFsync = 1+d.Below(12), d.OneIn(3)
				downtime = d.Between(200*time.Millisecond, 600*time.Millisecond) // The restart cancels a crash that has not happened yet.
			}
			run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: run.Program.EffectiveCrash(crash)}, spec.Entry{At: at + downtime, Action: spec.Restart{Node: node}})
			at += downtime + d.Pick(time.Microsecond, d.Between(time.Millisecond, longestCrash-downtime))
		}
	}
}
