package twopc_test

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/scenarios/labtest"
)

func TestMutantsAreFound(t *testing.T) {
	p := twopc.Protocol()
	p.Mutants = p.Mutants[:effort.Of(1, 3, len(p.Mutants))] // .ci/run hunts all
	labtest.Hunt(t, p)
}
