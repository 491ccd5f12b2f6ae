package runner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/refine"
	"quorumlab/scenarios/spec"
)

// This file checks runs against a specification of their protocol (package checker/refine),
// on request.

// RequireSpec returns an error if no run of a scenario can be checked against a
// specification.
func RequireSpec(s *spec.Scenario) error {
	if slices.ContainsFunc(s.Runs, func(r spec.Run) bool { return refine.HasSpec(r.Protocol) && len(r.Applications) == 0 }) {
		return nil
	}
	protocols := map[string]bool{}
	for i := range s.Runs {
		protocols[s.Runs[i].Protocol] = true
	}
	return fmt.Errorf("%s has runs of %s alone, and there is a specification (zab-spec) of zab only\n  hint: zab-leader-crash is a scenario of zab",
		s.Name, strings.Join(slices.Sorted(maps.Keys(protocols)), ", "))
}
