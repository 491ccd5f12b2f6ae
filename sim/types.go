package sim

import "quorumlab/protocols"

// Types returns the types that a codec must know, besides those of the protocol and the state
// machine, to copy, encode and show the simulator's states and steps.
func Types() protocols.Types {
	return protocols.Types{"sim.State": State{}, "sim.Fault": Fault{}}
}
