package main

import (
	"testing"

	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
)

func TestSolo(t *testing.T) {
	labtest.Check(t, labtest.Space{Protocol: Solo, Nodes: []int{1, 3}, Faults: []spec.FaultKind{spec.FaultCrash, spec.FaultPartition}})
	labtest.Explore(t, Solo, "operations=2", "crashes=1")
}
