package explore

// BranchReporter is a model that counts which cases of its logic a search exercised, such as a
// node's handling of each message type. This is finer coverage than the count of each kind of step.
type BranchReporter interface {
	Model
	// Coverage lists the known cases with their counts, including those that never occurred. Call
	// it only while no worker is running.
	Coverage() []Branch
}

// Branch is one line of the model checker's coverage report. It counts how often the search
// exercised one case of the nodes' behavior, such as handling a certain type of message.
type Branch struct {
	// Category groups related cases, for example "event" for the inputs that nodes handle, or
	// "note" for the actions that they report.
	Category string `json:"of"`
	// Name identifies the case within its category.
	Name string `json:"name"`
	// Taken is the number of distinct situations in which the case occurred.
	Taken uint64 `json:"taken"`
}

// KindCount says how many transitions of one kind (in TLA+, of one action) the model checker
// generated.
type KindCount struct {
	// Kind is a name from Model.Kinds.
	Kind string `json:"kind"`
	// Steps is the number of steps.
	Steps uint64 `json:"steps"`
}

// Coverage reports which parts of the model m a search exercised, given the search's result r.
// kinds counts the steps of each kind, such as deliveries or crashes. branches counts finer cases,
// such as each message type, if m is a BranchReporter. neverTaken names the kinds and cases that
// never occurred.
func Coverage(r *Result, m Model) (kinds []KindCount, branches []Branch, neverTaken []string) {
	kinds, neverTaken = []KindCount{}, []string{}
	for kind, name := range m.Kinds() {
		kinds = append(kinds, KindCount{Kind: name, Steps: r.StepsByKind[kind]})
		if r.StepsByKind[kind] == 0 {
			neverTaken = append(neverTaken, "step "+name)
		}
	}
	if covering, ok := m.(BranchReporter); ok {
		branches = covering.Coverage()
	}
	for _, b := range branches {
		if b.Taken == 0 {
			neverTaken = append(neverTaken, b.Category+" "+b.Name)
		}
	}
	return kinds, branches, neverTaken
}
