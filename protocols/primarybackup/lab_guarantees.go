package primarybackup

import (
	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
)

// This file guides the runs that `sweep` generates: which configurations they have, what each of
// those promises, and which messages the runs should reach.

// sweepValues returns the values of the parameters that generated runs draw from.
func sweepValues() map[string]string {
	return map[string]string{
		"replication":    "sync sync sync sync sync sync async async none",
		"wait":           "all all all all alive alive 1 1 1 2 3",
		"reads":          "confirmed confirmed confirmed confirmed local",
		"takeover":       "off off off timeout timeout timeout timeout timeout promote",
		"takeover_after": "2 3 5",
		"snapshot_every": "0 1 2 3 20 1000",
	}
}

// neverGenerated says why generated runs lack some of what the protocol declares.
func neverGenerated() map[string]string {
	const needsTakeover = "a disk loses data only where the protocol promises to repair it, which needs a takeover"
	return map[string]string{
		"halted":                   needsTakeover,
		"role halted":              needsTakeover,
		"parameter empty_disk=new": "it is a mistake that loses acknowledged writes, and exists so that a scenario can show that",
	}
}

// guarantees returns what primary-backup promises with the given configuration. The package comment
// gives the reasons.
func guarantees(config protocols.Config) protocols.Guarantees {
	g := compaction.Guarantees(config, "Node.Log")
	g.Capacities = map[string]int{"Writes.Sent": serviceWritesMax}
	g.ToleratesOverload = true
	value := config.Parameters
	g.ForwardsRequests = value["replication"] != replicationNone
	s := readSettings(config.ReadParameters(nil))
	g.KeepsWrites = s.keepsWrites() && !s.IgnoreDiskLoss
	g.WaitsForAllNodes = g.KeepsWrites && s.waitsForAll()
	switch {
	case value["replication"] == replicationNone:
		g.Waived = []string{"linearizable", "strict-serializable", "convergence"}
		g.ServesOnlyAtLeader = true
	case value["reads"] == readsLocal, value["takeover"] == takeoverTimeout && !s.waitsForAll(), value["takeover"] == takeoverPromote, value["empty_disk"] == emptyNew:
		g.Waived = []string{"linearizable", "strict-serializable"}
	}
	return g
}

// messages returns a value of each type of message.
func messages() []protocols.Message {
	return []protocols.Message{
		Follow{},
		Sync{},
		SnapshotPart{},
		Append{},
		Heartbeat{},
		Ack{},
		NewerTerm{},
		Forward{},
		ReadIndexRequest{},
		ReadIndexReply{},
		IncompleteLog{},
		Recovery{},
		RecoveryResponse{},
		Claim{},
		Promise{},
	}
}
