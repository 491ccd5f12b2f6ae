package nodes

import (
	"quorumlab/protocols"
	"quorumlab/sim"
)

// The model caches the result of each step, so it would never notice that another execution gives another result.
// It therefore executes the first auditFirst steps of a user's protocol twice, and then every auditEvery-th.
const auditFirst, auditEvery = 20_000, 61

// callStep lets the node c handle an event. It returns a failure if the node panics, or if a copy of it handles the
// event differently.
func (m *Model) callStep(c *nodeState, event protocols.Event, out *protocols.Effects) *sim.Failure {
	lab := &m.setup.Protocol.Lab
	if !m.auditsNextStep(c.Node) {
		return catchPanic(func() { lab.Step(c.ID, c.Node, m.clock(c), event, out) })
	}
	clone, cloneEvent := m.codec.Clone(c.Node).(protocols.Node), event
	if _, isStart := event.(protocols.Recovered); isStart { // New must be deterministic too, and a node may change the disk that it gets.
		clone, cloneEvent = m.newNode(c), protocols.Recovered{Disk: c.Disk.Image()}
	}
	var again protocols.Effects
	if failure := catchPanic(func() { lab.Step(c.ID, c.Node, m.clock(c), event, out) }); failure != nil {
		return failure
	}
	if failure := catchPanic(func() { lab.Step(c.ID, clone, m.clock(c), cloneEvent, &again) }); failure != nil {
		return &sim.Failure{What: "only a copy of the node panics: " + failure.WithLocation()}
	}
	if difference := m.setup.CompareSteps(c.Node, clone, *out, again); difference != "" {
		return &sim.Failure{What: difference}
	}
	return nil
}

// auditsNextStep counts a step of a node, and reports whether it is to be executed twice. An opaque node compares
// itself with its replays.
func (m *Model) auditsNextStep(node protocols.Node) bool {
	if m.setup.Protocol.Lab.RunStep == nil {
		return false
	}
	_, isOpaque := protocols.As[protocols.OpaqueNode](node)
	count := m.stepCount.Add(1)
	return !isOpaque && (count <= auditFirst || count%auditEvery == 0)
}
