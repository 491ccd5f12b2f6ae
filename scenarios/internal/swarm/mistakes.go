package swarm

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// drawMistake may restart a node with one of the protocol's WrongValues, and after duration with its correct
// configuration. It reports whether it has done so.
func (s *swarm) drawMistake(correct spec.Edit, at, duration time.Duration) bool {
	parameters := slices.DeleteFunc(slices.Clone(s.protocol.Parameters), func(p protocols.Parameter) bool { return p.WrongValues == nil })
	if len(parameters) == 0 || s.OneIn(3) {
		return false
	}
	p := s.Pick(parameters...)
	wrong := correct
	wrong.Parameters = spec.Overlay(correct.Parameters)
	wrong.Parameters[p.Name] = s.Pick(p.WrongValues...)
	restartWith := func(at time.Duration, edit spec.Edit) {
		s.add(at, edit)
		s.add(at, spec.Crash{Node: edit.Node, Keep: spec.KeepAll})
		s.add(at, spec.Restart{Node: edit.Node})
	}
	restartWith(at, wrong)
	restartWith(at+duration, correct)
	return true
}
