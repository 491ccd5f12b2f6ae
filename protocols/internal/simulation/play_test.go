package simulation

import (
	"strings"
	"testing"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/record"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/sim/render"
)

var (
	consensusProtocols = []string{"raft", "paxos", "zab"}
	commitProtocols    = []string{"twopc", "threepc", "paxoscommit"}
	// timeoutsOfASecond holds parameters for ticks of 100 ms.
	timeoutsOfASecond = map[string]string{"raft": "{electionTimeout: 10}", "paxos": "{electionTimeout: 10}", "zab": "{syncLimit: 10}"}
)

// play runs a scenario, in which no property may be violated, and returns its history.
func play(t *testing.T, protocol, text string, seed uint64) history.History {
	t.Helper()
	return run(t, protocol, text, seed).History
}

// run is play for a test that needs more than the history.
func run(t *testing.T, protocol, text string, seed uint64) record.Recording {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	text = "name: test\nprotocol: " + protocol + "\nliveness: {within: 30s}\n" + text
	scenario, err := lab.Parse("test.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	report, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: seed, SkipHash: true, SkipEvents: true, MaxSearchSteps: 1000})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range report.Verdicts {
		if v.Fails() {
			t.Errorf("seed %d: %s\n%s", seed, render.English(v.Line()), text)
		}
	}
	return report.Runs[0].Recording
}

// completedIn counts the operations that have succeeded between two times.
func completedIn(operations history.History, from, until time.Duration) (count int) {
	for i := range operations {
		if op := &operations[i]; measure.IsServed(op) && int64(from) <= op.Return && op.Return < int64(until) {
			count++
		}
	}
	return count
}
