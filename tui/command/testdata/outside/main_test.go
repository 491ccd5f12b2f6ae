package main

import (
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
	"testing"
)

func TestSolo(t *testing.T) {
	labtest.Check(t, labtest.Space{Protocol: Solo, Nodes: []int{1, 3}, Faults: []sim.FaultClass{sim.FaultCrash, sim.FaultPartition}})
	labtest.Explore(t, Solo, "operations=2", "crashes=1")
}
