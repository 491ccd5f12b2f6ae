package simulation

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/scenarios/labtest"
)

func TestTwoPCMutantsAreFound(t *testing.T) {
	p := twopc.Protocol()
	p.Lab.Mutants = p.Lab.Mutants[:effort.Of(1, 1, len(p.Lab.Mutants))]
	labtest.Mutants(t, p)
}
