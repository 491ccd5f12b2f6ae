package record

import (
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// recordGoals adds to a recording what has become of the protocol's goals.
func (r *Recorder) recordGoals(recording *Recording) {
	if r.goals == nil {
		return
	}
	for _, v := range r.goals.Verdicts() {
		if v.Status == verdict.Violated { // The predicate has panicked.
			recording.Invariants = append(recording.Invariants, v)
			continue
		}
		if r.config.Real {
			v.Status, v.Detail = verdict.Unknown, i18n.New("state.not-on-real-nodes")
		}
		v.Run, v.AsExpected = r.config.Name, true
		recording.Goals = append(recording.Goals, v)
		recording.Milestones[v.Property] = v.Status == verdict.Reachable
	}
}

// CountGoal returns how often the predicate of the named goal has become true.
func (r *Recording) CountGoal(name string) int64 {
	at := slices.IndexFunc(r.Goals, func(v verdict.Verdict) bool { return v.Property == protocols.Goal{Name: name}.String() })
	if at < 0 {
		return 0
	}
	return int64(r.Goals[at].Exercised)
}
