package sim

import "quorumlab/protocols"

// Types returns the simulator's own Go types, by name. A codec needs them, besides those of the
// protocol and the state machine, to copy, encode and print the state and the events of a
// simulation.
func Types() protocols.Types {
	return protocols.Types{"sim.State": State{}, "sim.Fault": Fault{}}
}
