package explore

import (
	"quorumlab/protocols/i18n"
)

// DescribedStep describes, for people, one step of a counterexample or example that the model checker found.
type DescribedStep struct {
	// Description says what happened.
	Description i18n.Message `json:"step"`
	// Changes lists the parts of the state that the step changed.
	Changes []Change `json:"changes"`
}

// DescribePath describes, for people, each step of a counterexample or example. It also lists what each
// step changed, if the model can describe its states or the differences between them.
func DescribePath(m Model, path *Path) []DescribedStep {
	steps := []DescribedStep{}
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
		steps = append(steps, DescribedStep{m.DescribeStep(label), changes})
	}
	return steps
}

// Change describes one part of a state before and after a step.
type Change struct {
	// Before is the old value, or the zero Message if the step added the part.
	Before i18n.Message `json:"before"`
	// After is the new value, or the zero Message if the step removed the part.
	After i18n.Message `json:"after"`
}

// Differ is implemented by a model whose states are too big to print in full. For each step of a
// counterexample, the model lists only what changed.
type Differ interface {
	Model
	// Differences lists the parts that differ between two states.
	Differences(before, after []uint32) []Change
}

// StateDescriber is implemented by a model that can print its states in full, so that a
// counterexample can show what each step changed.
type StateDescriber interface {
	Model
	// Processes returns the names of the model's processes, such as its servers, indexed by process
	// number.
	Processes() []string
	// DescribeState renders a state as text, one line per part: "name: value". All states have the
	// same parts.
	DescribeState(state []uint32) []string
}
