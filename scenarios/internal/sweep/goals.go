package sweep

import (
	"cmp"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
)

// GoalCount says how often the runs of a sweep have reached one of a protocol's goals.
type GoalCount struct {
	// Runs is the number of runs of the protocol.
	Runs uint64 `json:"runs"`
	// Reached is the number of those that have reached the goal.
	Reached uint64 `json:"reached"`
	// First is the one of them with the lowest seed, if there is any.
	First RunID `json:"first,omitzero"`
}

// RunID identifies one run of a sweep.
type RunID struct {
	// Scenario is the name of the scenario.
	Scenario string `json:"scenario"`
	// Run is the name of the run within the scenario.
	Run string `json:"run"`
	// Protocol is the protocol for which the run was generated, or "" if it comes from a scenario.
	Protocol string `json:"protocol,omitempty"`
	// Seed is the seed of the run.
	Seed uint64 `json:"seed"`
	// Mode is Scripted, Swarm, Slow or Generated.
	Mode Mode `json:"mode"`
}

// addGoals counts the goals of one run.
func (r *Report) addGoals(result *runner.Result, id RunID) {
	for _, v := range result.Goals {
		count := GoalCount{Runs: 1}
		if v.Status == verdict.Reachable {
			count.Reached, count.First = 1, id
		}
		r.addGoalCount(result.Run.Protocol+": "+v.Property, count)
	}
}

// addGoalCount adds to an entry of r.Goals. The result does not depend on the order of the calls.
func (r *Report) addGoalCount(key string, more GoalCount) {
	sum := r.Goals[key]
	a, b := more.First, sum.First
	isEarlier := cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Scenario, b.Scenario), cmp.Compare(a.Run, b.Run), cmp.Compare(a.Mode, b.Mode)) < 0
	if more.Reached > 0 && (sum.Reached == 0 || isEarlier) {
		sum.First = more.First
	}
	sum.Runs += more.Runs
	sum.Reached += more.Reached
	r.Goals[key] = sum
}
