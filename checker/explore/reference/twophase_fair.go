package reference

import "quorumlab/checker/explore"

// fairTwoPhase is TwoPhase plus the property that all eventually decide. The published
// specification has no such property: it allows stopping anywhere. Here every action that
// stays enabled is eventually taken, separately for each resource manager.
type fairTwoPhase struct {
	*TwoPhase
	fair bool
}

func newFairTwoPhase(p explore.Values) (explore.Model, error) {
	return &fairTwoPhase{&TwoPhase{specification{2, twoPhaseKinds}, p.Number("rms")}, p["fairness"] == "weak"}, nil
}

// Expander implements explore.Model.
func (m *fairTwoPhase) Expander() explore.Expander { return m }

// Properties implements explore.Model.
func (m *fairTwoPhase) Properties() []explore.Property {
	return []explore.Property{
		m.TwoPhase.Properties()[0],
		{
			Name: "decided", Sentence: "All resource managers commit or abort at last.",
			Expectation: explore.Eventually,
		},
	}
}

// Hits implements explore.Expander.
func (m *fairTwoPhase) Hits(state []uint32) uint64 {
	hits := m.TwoPhase.Hits(state) & 1
	if of := countManagers(state, m.managers); of[working]+of[prepared] == 0 {
		hits |= 2
	}
	return hits
}

// Fairness implements explore.Fair: each action of each resource manager.
func (m *fairTwoPhase) Fairness(label explore.Label) int {
	if !m.fair {
		return -1
	}
	switch kind := label.Kind(); kind {
	case tmCommit, tmAbort:
		return kind
	default:
		return tmRcvPrepared + (kind-tmRcvPrepared)*managersMax + int(label>>8)
	}
}
