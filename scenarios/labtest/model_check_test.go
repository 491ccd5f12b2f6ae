package labtest

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/skeleton"
)

func TestModelCheckPassesOnlyIfThePropertiesHold(t *testing.T) {
	for _, test := range []struct {
		protocol  protocols.Protocol
		maxStates uint64
		want      string
	}{
		{skeleton.Protocol(), 2000, ""},
		{skeleton.Protocol(), 10, "the result is undecided"},
		{brokenSkeleton(), 500, "violated"},
	} {
		test.protocol.Lab.CheckBounds, test.protocol.Lab.CheckModels = nil, nil
		test.protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees {
			return protocols.Guarantees{ToleratedFaults: []string{"crash"}}
		}
		message := fatalMessage(t, func(t rapid.TB) { ModelCheck(t, test.protocol, test.maxStates) })
		if !strings.HasPrefix(message, test.want) || test.want == "" && message != "" {
			t.Errorf("with %d states it ended with %q, want %q", test.maxStates, message, test.want)
		}
	}
}
