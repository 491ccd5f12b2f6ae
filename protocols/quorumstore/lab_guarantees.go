package quorumstore

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
)

// This file guides the runs that `sweep` generates: which configurations they have, what each of
// those promises, and which messages the runs should reach.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return map[string]string{
		"n":              "1 2 2 3 3 3 3 3 3 3 3 4 4 5 5 a:2,b:1 a:3,b:2 a:3,b:2 a:3,b:2 a:1,b:1,c:1",
		"r":              "1 2 2 2 3 local_quorum local_quorum each_quorum each_quorum",
		"w":              "1 2 2 2 3 local_quorum local_quorum each_quorum each_quorum",
		"conflicts":      "logical logical logical logical logical logical lww siblings",
		"writeback":      "on on on on on on on off",
		"read_repair":    "on off",
		"sloppy":         "off off off off off on",
		"handoff_after":  "1 1 3 5",
		"handoff_every":  "1 3 10",
		"timeout":        "4 6 10",
		"sync_every":     "2 5 20",
		"snapshot_every": "0 1 3 20 1000",
	}
}

// guarantees returns what the quorum store promises with the given configuration. It is
// linearizable only if it is the ABD register.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := compaction.Guarantees(config)
	g.ToleratesOverload = true
	g.Extra = append(g.Extra, "convergence")
	s := readSettings(config.ReadParameters(nil), config.Voters())
	g.CopiesMin = s.N
	for _, coordinator := range s.Members {
		g.CopiesMin = min(g.CopiesMin, s.writeQuorum(coordinator).Size)
	}
	overlap := !s.Sloppy && s.quorumsOverlap()
	g.KeepsWrites = s.Conflicts != conflictsLWW && overlap
	g.TombstoneAge = max(time.Nanosecond, s.TombstoneAge)
	if s.Conflicts != conflictsLogical || !s.WriteBack || !overlap {
		g.Waived = append(g.Waived, "linearizable")
	}
	if s.Sloppy {
		g.ServingTicks = int(s.Timeout) // The fallback nodes are asked only once an owner has been silent.
	}
	if s.SyncEvery == 0 {
		g.Waived = append(g.Waived, "convergence")
	}
	if nodes := len(config.Voters()); s.Sloppy && s.N < nodes && s.Timeout < sloppyWriteTicks(s.HandoffAfter, (nodes-1)/2) {
		g.Waived = append(g.Waived, "liveness")
	}
	return g
}

// sloppyWriteTicks returns the timeout that lets a write reach a sloppy quorum although the given number
// of nodes have failed, including an owner. After handoffAfter ticks the coordinator fetches from the
// fallback nodes, and at a later tick it sends them hints. Each of these phases may take two ticks,
// and each failed fallback node may be tried twice.
func sloppyWriteTicks(handoffAfter uint64, failed int) uint64 {
	const phaseTicks = 2
	return handoffAfter + 2*phaseTicks + 1 + 2*uint64(max(0, failed-1))
}

// messages returns a value of each type of message.
func messages() []protocols.Message {
	return []protocols.Message{
		Fetch{}, FetchReply{}, Store{}, StoreReply{}, Digest{}, TreesEqual{}, LeafContents{}, LeafRange{},
	}
}
