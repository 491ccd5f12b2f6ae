package twopc_test

import (
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/scenarios/labtest"
)

func TestMutantsAreFound(t *testing.T) {
	p := twopc.Protocol()
	p.Lab_Mutants = p.Lab_Mutants[:effort.Of(1, 3, len(p.Lab_Mutants))] // .ci/run hunts all
	labtest.Hunt(t, p)
}
