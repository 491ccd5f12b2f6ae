package runner

import (
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/registry"
	"quorumlab/sim/watchdog"
)

// fickleNode chooses a peer by a global counter, which it reads once: at its creation,
// or in its first step.
type fickleNode struct{ Peer protocols.NodeID }

// fickleCounter is the state outside the node.
var fickleCounter atomic.Uint32

func (n *fickleNode) Step(_ time.Duration, _ protocols.Event, _ *protocols.Effects) {
	if n.Peer == 0 {
		n.Peer = protocols.NodeID(1 + fickleCounter.Add(1)%3)
	}
}

func TestNondeterminismOfAUsersProtocolIsFoundAtItsStep(t *testing.T) {
	for _, isInNew := range []bool{false, true} {
		p := protocols.Protocol{Name: "fickle", Links: protocols.Datagram, Types: protocols.Types{"fickle.Node": (*fickleNode)(nil)}}
		p.New = func(protocols.Config) (protocols.Node, error) {
			if isInNew {
				return &fickleNode{Peer: protocols.NodeID(1 + fickleCounter.Add(1)%3)}, nil
			}
			return &fickleNode{}, nil
		}
		r, err := New(Kit{Catalog: registry.Of(watchdog.Watched(p))})
		if err != nil {
			t.Fatal(err)
		}
		scenario := parseScenario(t, r, "{name: fickle, protocol: fickle, until: 1s}")
		result, err := r.Execute(t.Context(), scenario, &scenario.Runs[0], Options{Seed: 1})
		if err != nil || result.Failure == nil || result.Failure.Deterministic || result.Failure.Step != 1 {
			t.Errorf("in New: %v: the failure is %+v (%v), want nondeterminism at step 1", isInNew, result.Failure, err)
		}
	}
}
