package runner

import (
	"testing"

	"quorumlab/checker/expect"
	"quorumlab/scenarios/spec"
)

// A swarm waives a property exactly if it has drawn a fault that the protocol need not survive.
func TestSwarmWaivesWhatADataLossMayViolate(t *testing.T) {
	r := newTestLab(t)
	losesData := spec.DiskFault.LosesData
	rollsBack := func(f spec.DiskFault) bool { return f.Older > 0 }
	never := func(spec.DiskFault) bool { return false }
	for _, test := range []struct {
		protocol, property string
		excuses            func(spec.DiskFault) bool
	}{
		{"quorumstore\nparameters: {n: 3, r: 3, w: 1}", "linearizable", losesData},
		{"quorumstore\nparameters: {n: 3, r: 2, w: 2}", "linearizable", never},
		{"bootstrap", "leader-completeness", rollsBack},
		{"bootstrap", "rollback-detected", never},
		{"bootstrap-zookeeper\napplications: {operator: [o1]}", "procedure-atomic", rollsBack},
		{"bootstrap-zookeeper\napplications: {fuzzer: [f1]}", "zookeeper-model", rollsBack},
		{"zookeeper\napplications: {operator: [o1]}", "procedure-atomic", never},
		{"raft", "leader-completeness", never},
	} {
		text := "name: loss\nprotocol: " + test.protocol + "\nuntil: 20s\nswarm: {faults: [disk]}\nexpect: {all: {linearizable: holds}}\n"
		scenario := parseScenario(t, r, text)
		hasRollback := false
		for seed := range uint64(40) {
			run, isExcused := r.Swarm(scenario.Runs[0], seed), false
			for _, entry := range run.Timeline {
				fault, _ := entry.Action.(spec.DiskFault)
				isExcused = isExcused || test.excuses(fault)
				hasRollback = hasRollback || rollsBack(fault)
			}
			if isWaived := run.Expect.Properties[test.property] == expect.Any; isWaived != isExcused {
				t.Errorf("%q, seed %d: %s is waived: %v, want %v", test.protocol, seed, test.property, isWaived, isExcused)
			}
		}
		if !hasRollback {
			t.Errorf("%q: no disk is rolled back", test.protocol)
		}
	}
}
