package txnmanager

import (
	"maps"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/internal/compaction"
)

// SweepValues returns the values that generated runs draw from, for a protocol's own parameters and for Parameters.
func SweepValues(own map[string]string) map[string]string {
	values := map[string]string{
		"snapshot_every": "0 1 2 5 20 1000",
		"lock_queue":     "1 8 8",
		"window":         "512 2048 2048",
		"resolve":        "off off off off off off ask ask commit abort",
	}
	maps.Copy(values, own)
	return values
}

// Guarantees returns what every commit protocol promises with the given configuration.
func Guarantees(config protocols.Config) protocols.Guarantees {
	g := compaction.Guarantees(config)
	g.IsSilentWhenIdle = true
	g.ToleratesOverload = true
	g.ToleratesPartialPartitions = true
	g.Owner = resource.ReadOwnership(config.ReadParameters(nil)).Owner
	if resource.Decision(config.Parameters["resolve"]).IsFinal() {
		g.Waived = WaivedByGuesses()
	}
	return g
}

// WaivedByGuesses lists the properties that a wrong guess breaks.
func WaivedByGuesses() []string {
	return []string{"linearizable", "strict-serializable", "ac1", "ac2", "ac3", "conservation"}
}
