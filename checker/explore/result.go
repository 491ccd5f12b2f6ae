package explore

import (
	"math"
	"slices"

	"quorumlab/checker/verdict"
)

// result returns the statistics of the search, and the verdicts and paths for the invariants and
// reachability goals. Liveness properties are checked afterwards.
func (s *search) result() *Result {
	distinct, bytes := s.size()
	r := &Result{
		Generated: s.generated, Distinct: distinct, Depth: s.depth, Bound: s.bound,
		Terminal: s.terminal, Bytes: max(bytes, s.peakBytes),
		StepsByKind: s.countStepsByKind(),
	}
	if s.bound != Unbounded {
		r.Frontier = s.frontier
	}
	r.CollisionBound = collisionBound(distinct, s.width)
	for i, p := range s.model.Properties() {
		finding := Finding{Property: p, Verdict: verdict.Unknown}
		switch at := slices.IndexFunc(s.discoveries, func(h discovery) bool { return h.properties>>i&1 != 0 }); {
		case at >= 0:
			finding.Verdict = p.Expectation.StatusOnMatch()
			finding.Path = s.pathTo(s.discoveries[at].state)
		case s.bound == Unbounded && p.Expectation == Always:
			finding.Verdict = verdict.Holds
			if reporter, ok := s.model.(VacuityReporter); ok && reporter.IsVacuous(p.Name) {
				finding.Verdict = verdict.Vacuous
			}
		case s.bound == Unbounded:
			finding.Verdict = verdict.Unreachable
		}
		r.Findings = append(r.Findings, finding)
	}
	return r
}

// collisionBound returns an upper bound on the probability that two of n states have the same hash:
// the number of pairs divided by the number of possible hashes. stateLen is the size of a state in
// 32-bit words; states of at most two words never collide.
func collisionBound(n uint64, stateLen int) float64 {
	if stateLen <= 2 || n < 2 {
		return 0 // the fingerprints are one to one
	}
	return min(1, float64(n)*float64(n-1)/2/math.Ldexp(1, 64))
}
