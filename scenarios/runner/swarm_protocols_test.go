package runner

import (
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/spec"
)

// TestSwarmsCoverEveryProtocol checks that the built-in swarms of each protocol together draw every
// variant of fault that requiredVariants lists.
func TestSwarmsCoverEveryProtocol(t *testing.T) {
	lab := newTestLab(t)
	entries, err := lab.Library()
	if err != nil {
		t.Fatal(err)
	}
	drawn := map[string]map[string]bool{}
	missing := map[string][]string{} // the variants that have not been drawn yet, by protocol
	for _, protocol := range catalog.All().Protocols {
		drawn[protocol.Name], missing[protocol.Name] = map[string]bool{}, requiredVariants(protocol)
	}
	delete(missing, "zookeeper-primarybackup") // Its two parts have swarms of their own.
	for _, entry := range entries {
		scenario := loadBuiltin(t, entry.Name)
		for i := range scenario.Runs {
			run := scenario.Runs[i]
			if !run.HasSwarm() {
				continue
			}
			run.Script, run.Random = nil, nil // drawing them takes most of the time
			for seed := uint64(0); seed < 100 && len(missing[run.Protocol]) > 0; seed++ {
				for _, e := range lab.Swarm(run, seed).Timeline {
					drawn[run.Protocol][describeCoarseVariant(e.Action)] = true
				}
				missing[run.Protocol] = slices.DeleteFunc(missing[run.Protocol], func(kind string) bool { return drawn[run.Protocol][kind] })
			}
		}
	}
	for protocol, kinds := range missing {
		if len(kinds) > 0 {
			t.Errorf("%s: never drawn are %q", protocol, kinds)
		}
	}
}

// requiredVariants returns the variants of fault that the swarms of a protocol must draw.
func requiredVariants(protocol protocols.Protocol) []string {
	kinds := []string{
		"bridge", "groups", "cut one way", "cut both ways", "flap", "crash before fsync", "crash after fsync", "crash torn",
		"crash torn by a power loss", "pause", "slow", "clock back", "clock forward", "drift back", "drift forward",
		"disk slow", "disk full", "disk fsync fails", "disk rot", "disk lost", "disk older", "disks exchanged", "bandwidth", "corrupt",
		"hold", "edit", "edited peers", "newer version",
	}
	if protocol.SupportsReconfigure {
		kinds = append(kinds, "membership", "muted leader", "ring") // A ring needs more than three nodes.
	}
	if protocol.Name == "bootstrap" {
		// Swapping disks needs two nodes to be down, and then a rollback of a disk may go undetected.
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == "disks exchanged" })
	}
	return kinds
}

// describeCoarseVariant is like describeVariant, but ignores the sizes of the groups in a
// partition.
func describeCoarseVariant(action spec.Action) string {
	switch a := action.(type) {
	case spec.Reconfigure:
		return "membership"
	case spec.Partition:
		if a.Shape == spec.ShapeGroups && a.Every == 0 {
			return "groups"
		}
	}
	return describeVariant(action)
}
