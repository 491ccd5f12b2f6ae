package sim

import (
	"bytes"
	"fmt"

	"quorumlab/protocols"
)

// auditor checks that nodes are deterministic. It executes some steps a second time on a copy of
// the node, and compares the effects and the resulting states.
type auditor struct {
	count   uint64
	node    protocols.NodeID
	copy    protocols.Node
	failure error
}

// before prepares the determinism check for every n-th step: it copies the node that is about to
// handle the event c, so that the step can be repeated on the copy.
func (a *auditor) before(s *Simulator, c Choice) {
	a.copy = nil
	if s.config.AuditEvery == 0 {
		return
	}
	a.count++
	if a.count%s.config.AuditEvery != 0 {
		return
	}
	id := s.handler(c)
	if id == 0 || s.World.machine(id).Node == nil {
		return
	}
	a.node, a.copy = id, s.World.setup.Codec.Clone(s.World.machine(id).Node).(protocols.Node)
}

// after completes the determinism check of a step: it repeats the step on the copy of the node that
// was made before, and records a Failure if the effects or the resulting states differ.
func (a *auditor) after(s *Simulator) {
	if a.copy == nil || s.step.Node != a.node {
		return
	}
	codec := s.World.setup.Codec
	var again protocols.Effects
	a.copy.Step(s.step.Clock, s.step.Event, &again)
	what := ""
	if !bytes.Equal(codec.Canonical(s.step.Effects), codec.Canonical(again)) {
		what = fmt.Sprintf("effects %s and %s", codec.AppendJSON(nil, s.step.Effects), codec.AppendJSON(nil, again))
	} else if node := s.World.machine(a.node).Node; node != nil {
		if !bytes.Equal(codec.Canonical(node), codec.Canonical(a.copy)) {
			what = "equal effects, but different states"
		}
	}
	if what != "" {
		a.failure = &Failure{Step: s.step.Number, Time: s.step.Time, Node: s.World.setup.Name(a.node), What: what}
	}
	a.copy = nil
}
