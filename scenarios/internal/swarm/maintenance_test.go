package swarm

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

func TestRandomEditsKeepANodesOwnParameters(t *testing.T) {
	protocol := withLeader
	protocol.Parameters = []protocols.Parameter{{Name: "batch", Default: "64", SwarmValues: []string{"1"}}}
	node, edits := spec.Target{Node: 2}, 0
	for seed := range uint64(40) {
		run := consensusRun(sim.FaultEdit, sim.FaultPartition)
		run.Subject = nil
		run.Timeline = []spec.Entry{{Action: spec.Edit{Node: node, Parameters: map[string]string{"batch": "7"}}}}
		for _, entry := range Draw(run, protocol, Style{}, Limits{}, seed, sim.Stream(seed, "", 0)).Timeline {
			if edit, ok := entry.Action.(spec.Edit); ok && edit.Node == node && entry.At > 0 {
				edits++
				if edit.Parameters["batch"] != "7" {
					t.Errorf("seed %d: the edit at %v sets %v", seed, entry.At, edit.Parameters)
				}
			}
		}
	}
	if edits == 0 {
		t.Error("no run edits the node's configuration")
	}
}

func TestRandomEditsGiveUpNoGuarantee(t *testing.T) {
	protocol := withLeader
	protocol.Parameters = []protocols.Parameter{{Name: "backoff", Default: "on", SwarmValues: []string{"off"}}}
	protocol.Lab.Guarantees = func(config protocols.Config) (g protocols.Guarantees) {
		if config.Parameters["backoff"] == "off" {
			g.Waived = []string{"liveness"}
		}
		return g
	}
	edits := 0
	for seed := range uint64(40) {
		run := consensusRun(sim.FaultEdit)
		run.Subject = nil
		for _, entry := range Draw(run, protocol, Style{}, Limits{}, seed, sim.Stream(seed, "", 0)).Timeline {
			if edit, ok := entry.Action.(spec.Edit); ok {
				edits++
				if edit.Parameters["backoff"] == "off" {
					t.Errorf("seed %d: the edit at %v gives up liveness", seed, entry.At)
				}
			}
		}
	}
	if edits == 0 {
		t.Error("no run edits a node's configuration")
	}
}
