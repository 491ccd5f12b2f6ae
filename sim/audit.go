package sim

import (
	"cmp"
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// auditor checks that nodes are deterministic. For a sample of the events that nodes handle, it
// lets a copy of the node handle the same event, and compares the outputs and the resulting states.
type auditor struct {
	// count is the number of events since the last one that was sampled.
	count uint64
	// nextOpaqueStep is the first step in which a protocols.OpaqueNode is checked again.
	nextOpaqueStep uint64
	// node is the ID of the node that is being checked.
	node protocols.NodeID
	// copy is a copy of the checked node from before the current event, or nil if the event is not
	// sampled.
	copy protocols.Node
	// disk is what a node that starts finds on its disk. The node may change its own copy.
	disk protocols.Disk
	// failure is a *Failure once a node has been found not to be deterministic.
	failure error
}

// before prepares a check that the node which is about to handle the event c is deterministic. It
// copies the node, so that the copy can later handle the same event. Only the first events and every n-th
// are checked (Config.AuditFirst and Config.AuditEvery).
func (a *auditor) before(s *Simulator, c *Choice) {
	a.copy = nil
	if a.count++; a.count == s.config.AuditEvery || s.Steps < s.config.AuditFirst {
		a.sample(s, c)
	}
}

// sample copies the node that is about to handle the event c, if there is one.
func (a *auditor) sample(s *Simulator, c *Choice) {
	a.count = 0
	if c.Kind == Restart && s.Steps < s.config.AuditFirst {
		a.sampleStart(s, c.Node)
	}
	id := s.handler(*c)
	if id == 0 || s.World.machine(id).Node == nil {
		return
	}
	// The copy of an opaque node replays all its inputs, so regular checks would take quadratic time.
	if _, isOpaque := protocols.As[protocols.OpaqueNode](s.World.machine(id).Node); isOpaque {
		if s.Steps < a.nextOpaqueStep {
			return
		}
		a.nextOpaqueStep = 4 * s.Steps
	}
	a.node, a.copy = id, s.World.setup.Codec.Clone(s.World.machine(id).Node).(protocols.Node)
}

// sampleStart creates the node that is about to start once more. An opaque node is left out, since it compares itself
// with its replays.
func (a *auditor) sampleStart(s *Simulator, id protocols.NodeID) {
	node, err := s.World.setup.NewNode(id, s.World.edits[id])
	if _, isOpaque := protocols.As[protocols.OpaqueNode](node); err == nil && !isOpaque {
		a.node, a.copy, a.disk = id, node, s.World.machine(id).Disk.Image()
	}
}

// after completes a check that a node is deterministic. It passes the event that the node has just
// handled to a copy of the node made beforehand, and records a failure if the outputs or the
// resulting states differ.
func (a *auditor) after(s *Simulator) {
	if s.step.Node != a.node {
		return
	}
	var again protocols.Effects
	event := s.step.Event
	if _, isStart := event.(protocols.Recovered); isStart {
		event = protocols.Recovered{Disk: a.disk}
	}
	s.World.setup.Protocol.Lab.Step(a.node, a.copy, s.step.Clock, event, &again)
	s.inCallback = true // The codec refuses a type that the protocol has not declared, which is no failure of the node.
	if what := s.World.setup.CompareSteps(s.World.machine(a.node).Node, a.copy, s.step.Effects, again); what != "" {
		a.failure = &Failure{Step: s.step.Number, Time: s.step.Time, Node: s.World.setup.Name(a.node), What: what}
	}
	a.copy = nil
}

// CompareSteps describes the difference between two executions of one step, or returns "" if there is none. node has
// produced effects, and its earlier clone has produced cloneEffects. node is nil if it has stopped.
func (s *Setup) CompareSteps(node, clone protocols.Node, effects, cloneEffects protocols.Effects) string {
	isSameState := node == nil || s.Codec.Equal(node, clone)
	what := "equal effects, but different states"
	if !s.Codec.Equal(effects, cloneEffects) {
		what = fmt.Sprintf("effects %s and %s", s.Codec.AppendJSON(nil, effects), s.Codec.AppendJSON(nil, cloneEffects))
	} else if isSameState {
		return ""
	}
	if isSameState {
		return what
	}
	changes := codec.Diff(node, clone)
	for _, change := range changes {
		if first, second, found := codec.FindSharing(node, change.Path); found {
			return what + fmt.Sprintf("; the fields %s and %s share memory, which they do not in a copy of the node, so clone one of them", first, second)
		}
	}
	if len(changes) > 0 {
		what += fmt.Sprintf("; the field %s is %s and %s", changes[0].Path, cmp.Or(changes[0].Before, "missing"), cmp.Or(changes[0].After, "missing"))
	}
	return what
}
