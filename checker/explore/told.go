package explore

// Told is a step of a run in words: what happened, and what it changed.
type Told struct {
	Step    string   `json:"step"`
	Changes []Change `json:"changes"`
}

// Tell describes a run of a model step by step.
func Tell(m Model, path *Path) []Told {
	steps := []Told{}
	for i, label := range path.Steps {
		changes := []Change{}
		switch m := m.(type) {
		case Differ:
			changes = append(changes, m.Differences(path.States[i], path.States[i+1])...)
		case Abstract:
			before := m.Describe(path.States[i])
			for part, after := range m.Describe(path.States[i+1]) {
				if after != before[part] {
					changes = append(changes, Change{before[part], after})
				}
			}
		}
		steps = append(steps, Told{m.Explain(label), changes})
	}
	return steps
}

// Taken is how often steps of a kind were taken.
type Taken struct {
	Kind  string `json:"kind"`
	Steps uint64 `json:"steps"`
}

// Coverage reports which parts of a model were exercised: each kind of step and, if the
// model knows them, each branch. never names the kinds and branches that were never taken.
func (r *Result) Coverage(m Model) (kinds []Taken, branches []Branch, never []string) {
	kinds, never = []Taken{}, []string{}
	for kind, name := range m.Kinds() {
		kinds = append(kinds, Taken{Kind: name, Steps: r.Kinds[kind]})
		if r.Kinds[kind] == 0 {
			never = append(never, "step "+name)
		}
	}
	if covering, ok := m.(Covering); ok {
		branches = covering.Coverage()
	}
	for _, b := range branches {
		if b.Taken == 0 {
			never = append(never, b.Of+" "+b.Name)
		}
	}
	return kinds, branches, never
}
