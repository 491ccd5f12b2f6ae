package runner

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// hashedStates is the number of steps at the start of a run whose hash covers the node's state as well as its
// effects. A state is expensive to encode, and usually grows.
const hashedStates = 2000

// stepHasher computes Result.StepHashes, and compares them with Options.Repeats.
type stepHasher struct {
	hashes []uint32
	// earlier holds the hashes of an earlier execution, or is nil.
	earlier []uint32
	// difference describes the first step that differs from the earlier execution, or is nil.
	difference *sim.Failure
}

// Observe implements sim.Observer.
func (h *stepHasher) Observe(w *sim.World, step *sim.Step) {
	if step.Node == 0 || h.difference != nil {
		return
	}
	setup, at := w.Setup(), len(h.hashes)
	hash := setup.Codec.UpdateChecksum(0, step.Effects)
	if node := w.Nodes[step.Node-1].Node; node != nil && at < hashedStates {
		if _, isOpaque := protocols.As[protocols.OpaqueNode](node); !isOpaque {
			hash = setup.Codec.UpdateChecksum(hash, node)
		}
	}
	h.hashes = append(h.hashes, hash)
	if h.earlier != nil && (at >= len(h.earlier) || h.earlier[at] != hash) {
		h.difference = &sim.Failure{
			Step: step.Number, Time: step.Time, Node: setup.Name(step.Node),
			What: fmt.Sprintf("it handles %s differently than in an earlier run with the same seed; "+
				"does it read the real clock, or a variable outside the node?", narrate.Of(setup).Value(step.Event)),
		}
	}
}

// failureOf returns the failure with which the run counts as ended. actual, which may be nil, is the one with which
// it has ended.
func (h *stepHasher) failureOf(actual *sim.Failure) *sim.Failure {
	switch {
	case h.difference != nil:
		return h.difference
	case actual != nil && actual.Deterministic && len(h.hashes) < len(h.earlier):
		differing := *actual
		differing.Deterministic, differing.What = false, "it did not fail in an earlier run with the same seed, but now does: "+actual.What
		return &differing
	}
	return actual
}
