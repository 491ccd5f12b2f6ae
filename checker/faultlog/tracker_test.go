package faultlog

import (
	"testing"
	"time"

	"quorumlab/network"
)

// TestLogNormalDelaysDegradeOnlyIfWorse checks which changes of a link's delay count as a fault.
func TestLogNormalDelaysDegradeOnlyIfWorse(t *testing.T) {
	const ms = time.Millisecond
	logNormal := network.LogNormalDelay
	for _, test := range []struct {
		current, normal network.Distribution
		want            bool
	}{
		{logNormal(5*ms, 500), logNormal(10*ms, 500), false},
		{logNormal(20*ms, 500), logNormal(10*ms, 500), true},
		{logNormal(10*ms, 900), logNormal(10*ms, 500), true},
		{logNormal(ms, 500), network.ConstantDelay(50 * ms), false},
		{logNormal(40*ms, 500), network.ConstantDelay(50 * ms), true},
	} {
		if got := isDegraded(network.Conditions{Delay: test.current}, network.Conditions{Delay: test.normal}); got != test.want {
			t.Errorf("%+v in place of %+v: degraded is %t", test.current, test.normal, got)
		}
	}
}
