package reference

import "quorumlab/checker/explore"

// The actors are the resource managers and, last, the transaction manager
// (explore.Divided). Their steps depend on each other only through messages: Prepared
// enables the transaction manager, Commit and Abort enable the resource managers.

// Actors implements explore.Divided.
func (m *TwoPhase) Actors() int { return m.managers + 1 }

// owned says whose a step is.
func (m *TwoPhase) owned(b *explore.Batch, kind, argument int) {
	coordinator, all := m.managers, uint32(1)<<m.managers-1
	switch kind {
	case tmCommit, tmAbort:
		b.By(coordinator, all)
	case tmRcvPrepared:
		b.By(coordinator, 0)
	case rmPrepare:
		b.By(argument, 1<<coordinator)
	default:
		b.By(argument, 0)
	}
}

// Pending implements explore.Divided. An actor that can only receive a message again must
// not be explored on its own.
func (m *TwoPhase) Pending(state []uint32, actor int, b *explore.Batch) bool {
	before := b.Len()
	if actor == m.managers {
		m.expandCoordinator(state, b)
	} else {
		m.expandManager(state, actor, b)
	}
	return b.Changes(before, state)
}

// Meanwhile implements explore.Divided. Nothing needs to be followed: a resource
// manager that has not prepared may do so, whatever others do, and a transaction
// manager that has not decided may decide.
func (m *TwoPhase) Meanwhile(state []uint32, actor int, _ *explore.Batch) (touched bool) {
	if actor < m.managers {
		return state[1]>>tmState&3 == 0
	}
	for i := range m.managers {
		if state[0]>>(rmStates+2*i)&3 == working {
			return true
		}
	}
	return false
}
