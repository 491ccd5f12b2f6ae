package runner

import (
	"cmp"

	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// NewSimulator returns a simulator for one run of a scenario, with seed 1, booted nodes, no
// observers and no faults. It calls editClient for each client, which may change that client's list
// of operations.
func (r *Runner) NewSimulator(run *spec.Run, editClient func(*sim.Client)) (*sim.Simulator, error) {
	setup, err := r.newSetup(run)
	if err != nil {
		return nil, err
	}
	for i := range setup.Clients {
		editClient(&setup.Clients[i])
	}
	world, err := sim.NewWorld(setup)
	if err != nil {
		return nil, err
	}
	config := simulatorConfig(run, 1)
	config.AuditEvery = 0
	s := sim.NewSimulator(world, config)
	for _, node := range run.Cluster.Nodes {
		err = cmp.Or(err, s.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: node.ID}))
	}
	return s, err
}
