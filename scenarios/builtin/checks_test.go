package builtin_test

import (
	"testing"

	"quorumlab/checker/property"
	"quorumlab/scenarios/builtin"
)

func TestWhereAPropertyIsChecked(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name                      string
		modelChecker, realCluster bool
	}{
		{"prefix", true, true},
		{"commit-quorum", false, false}, // This is a step rule.
		{property.Liveness, false, true},
		{property.SessionExpiry, false, false},
		{property.ZooKeeperModel, false, false},
		{property.Workload, false, true},
	} {
		why := builtin.WhyUnchecked(lab.Runner, test.name)
		if !why.Simulator.IsZero() || why.ModelChecker.IsZero() != test.modelChecker || why.RealCluster.IsZero() != test.realCluster {
			t.Errorf("%s: found the reasons %+v", test.name, why)
		}
	}
}
