package explain

import (
	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// Step is a step of a run in words: what happened, and what it changed.
type Step struct {
	Description i18n.Message `json:"step"`
	Changes     []Change     `json:"changes"`
}

// Path describes a run of a model step by step.
func Path(m explore.Model, path *explore.Path) []Step {
	steps := []Step{}
	for i, label := range path.Steps {
		changes := []Change{}
		switch m := m.(type) {
		case Differ:
			changes = append(changes, m.Differences(path.States[i], path.States[i+1])...)
		case StateDescriber:
			before := m.DescribeState(path.States[i])
			for part, after := range m.DescribeState(path.States[i+1]) {
				if after != before[part] {
					changes = append(changes, Change{i18n.Plain(before[part]), i18n.Plain(after)})
				}
			}
		}
		steps = append(steps, Step{m.DescribeStep(label), changes})
	}
	return steps
}

// Change describes a part of a state that a step changes; one side is "" if there was
// nothing before or nothing is left.
type Change struct {
	Before i18n.Message `json:"before"`
	After  i18n.Message `json:"after"`
}

// Differ is a model that reports a step's changes itself, because its states are too big to
// describe in full.
type Differ interface {
	explore.Model
	Differences(before, after []uint32) []Change
}

// StateDescriber is a model of processes whose states are small enough to describe in full.
type StateDescriber interface {
	explore.Model
	// Processes names the actors, in the order of their numbers.
	Processes() []string
	// DescribeState renders a state as text, one line per part: "name: value". All states have the
	// same parts.
	DescribeState(state []uint32) []string
}
