package explain

import "quorumlab/checker/explore"

// BranchReporter is a model that reports which branches a search has taken, besides the kinds of
// step.
type BranchReporter interface {
	explore.Model
	// Coverage lists the known branches, including those not taken. Call it only while no
	// worker is running.
	Coverage() []Branch
}

// Branch is something that may happen in a model.
type Branch struct {
	// Category is the branch's category: "event", "note" …
	Category string `json:"of"`
	Name     string `json:"name"`
	// Taken counts the distinct situations in which it happened, 0 if none.
	Taken uint64 `json:"taken"`
}

// KindCount is how often steps of a kind were taken.
type KindCount struct {
	Kind  string `json:"kind"`
	Steps uint64 `json:"steps"`
}

// Coverage reports which parts of a model were exercised: each kind of step and, if the
// model knows them, each branch. never names the kinds and branches that were never taken.
func Coverage(r *explore.Result, m explore.Model) (kinds []KindCount, branches []Branch, never []string) {
	kinds, never = []KindCount{}, []string{}
	for kind, name := range m.Kinds() {
		kinds = append(kinds, KindCount{Kind: name, Steps: r.StepsByKind[kind]})
		if r.StepsByKind[kind] == 0 {
			never = append(never, "step "+name)
		}
	}
	if covering, ok := m.(BranchReporter); ok {
		branches = covering.Coverage()
	}
	for _, b := range branches {
		if b.Taken == 0 {
			never = append(never, b.Category+" "+b.Name)
		}
	}
	return kinds, branches, never
}
