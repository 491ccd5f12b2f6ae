package supervisor

import (
	"errors"
	"testing"

	"quorumlab/sim"
)

func TestFaultWithoutAnInjectorIsRefused(t *testing.T) {
	for kind, isPossible := range map[sim.FaultKind]bool{sim.HangDisk: true, sim.PauseNode: true, sim.HoldLinks: false, "new": false} {
		if err := new(Supervisor).CheckPossible(sim.Fault{Kind: kind, Node: 1}); errors.Is(err, ErrImpossible) == isPossible {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
