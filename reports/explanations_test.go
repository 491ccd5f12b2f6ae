package reports

import (
	"strings"
	"testing"
	"time"

	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
)

// The caption of the plot says why a protocol such as Paxos Commit can be in doubt for longer than two-phase commit in a partition.
// In this run the coordinator n1 and the participant n2 are in the minority, and n3 takes part too.
func TestCauseOfDoubtInPartition(t *testing.T) {
	const text = `{name: minority, parameters: {ranges: "b,c,d,e"}, cluster: {nodes: 5, tick: 100ms}, initial: {b: 9, c: 9}, until: 15s,
clients: [{name: a, at: n1}], workload: {script: [{at: 2s, client: a, transfer: {from: b, to: c, amount: 1}}]},
timeline: [{at: 1s, partition: {groups: [[n1, n2], [n3, n4, n5]]}, for: 10s}], runs: {alone: {protocol: twopc}, 
majority: {protocol: paxoscommit, parameters: {faults: 2}}}}`
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Parse("minority", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	report, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if alone, majority := report.InDoubt[0].Longest(), report.InDoubt[1].Longest(); alone > 2*time.Second || majority < 8*time.Second {
		t.Errorf("n2 is in doubt for %v in two-phase commit, and for %v in Paxos Commit", alone, majority)
	}
}
