package registry

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// validatePredicates returns an error for the first invariant with a predicate, or goal, that is ill-defined.
func validatePredicates(lab *protocols.Lab) error {
	for at, i := range lab.Invariants {
		hasSameName := func(other protocols.Invariant) bool { return other.Name == i.Name }
		switch {
		case i.Always == nil:
		case !validName.MatchString(i.Name):
			return fmt.Errorf("the invariant name %q must consist of lower-case letters, digits and hyphens", i.Name)
		case slices.ContainsFunc(slices.Concat(lab.Invariants[:at], lab.Invariants[at+1:]), hasSameName):
			return fmt.Errorf("two invariants are called %q", i.Name)
		case i.NewWatcher != nil || i.Notes != nil || i.Timed || i.IsStepRule:
			return fmt.Errorf("the invariant %s has Always, so it cannot have NewWatcher, Notes, Timed or IsStepRule", i.Name)
		}
	}
	for at, g := range lab.Goals {
		switch {
		case !validName.MatchString(g.Name):
			return fmt.Errorf("the goal name %q must consist of lower-case letters, digits and hyphens", g.Name)
		case slices.ContainsFunc(lab.Goals[:at], func(other protocols.Goal) bool { return other.Name == g.Name }):
			return fmt.Errorf("two goals are called %q", g.Name)
		case g.Sometimes == nil:
			return fmt.Errorf("the goal %s has no Sometimes, which says when it is reached", g.Name)
		}
	}
	return nil
}

// validateService returns an error if s, which may be nil, is incomplete or has a request that the lab cannot handle.
func validateService(s *protocols.Service, types protocols.Types) error {
	if s == nil {
		return nil
	}
	if len(s.Requests) == 0 || slices.Contains(s.Requests, nil) || s.Draw == nil || s.NewModel == nil {
		return errors.New("its Service needs Requests, none of which is nil, Draw and NewModel")
	}
	for _, request := range s.Requests {
		hasSameType := func(value any) bool { return reflect.TypeOf(value) == reflect.TypeOf(request) }
		if slices.ContainsFunc(kv.Types().Values(), hasSameType) {
			return fmt.Errorf("%T belongs to the key-value store; a Service needs types of its own", request)
		}
		if !slices.ContainsFunc(types.Values(), hasSameType) {
			return fmt.Errorf("its Types do not name the request %T", request)
		}
		if _, err := s.FormatRequest(request); err != nil {
			return err
		}
	}
	return nil
}
