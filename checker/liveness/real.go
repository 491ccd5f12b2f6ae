package liveness

import (
	"maps"
	"slices"
	"time"

	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// A real cluster reports its faults as they happen, but its nodes' traces and then its clients' requests only after
// the run. The monitor therefore keeps the state of each period, and checks each request against that of its time.

// pastPeriod is a period of a real run.
type pastPeriod struct {
	start time.Duration
	state *record.Recording
}

// checkRealStep is CheckStep for a real cluster.
func (m *monitor) checkRealStep(step *sim.Step) {
	client := int(step.Client.Client)
	isClient := 0 < client && client <= len(m.attempts)
	if isClient && m.run.Setup.Clients[client-1].IsFinalReader {
		return // The other clients have been stopped, so their open requests must not grow older.
	}
	if isClient && (step.Client.Invoked || m.attempts[client-1].isOpen) {
		m.advanceTo(step)
		m.observeClient(&step.Client, step.Time)
		if step.Time-m.sampledAt >= m.timing.timeout {
			m.sample(step.Time)
		}
		m.violate(step, m.describeOverdueDebt(step.Time, false))
		return
	}
	m.rememberPeriod(step)
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok {
			m.checkCause(step, &note)
		}
	}
}

// rememberPeriod saves the state of the cluster if a fault has begun or ended.
func (m *monitor) rememberPeriod(step *sim.Step) {
	start, last := m.run.Faults.ChangedAt(), len(m.past)-1
	isNew := last < 0 || start > m.past[last].start
	if !isNew && start != step.Time { // Several faults may share an instant.
		return
	}
	state := m.run.State()
	world := *state.World
	world.Nodes = slices.Clone(world.Nodes)
	world.Network.Severed = slices.Clone(world.Network.Severed)
	state.World = &world
	state.Health.FaultyMTUs = maps.Clone(state.Health.FaultyMTUs)
	if !isNew {
		m.past[last].state = state
		return
	}
	if last >= 0 { // An operator's request has no step, so it may have been made in the period before.
		members := &m.past[last].state.Membership
		members.Possible = slices.Concat(members.Possible, state.Membership.Requested)
	}
	m.past = append(m.past, pastPeriod{start, state})
}

// advanceTo begins the periods of a real run up to the time of a step.
func (m *monitor) advanceTo(step *sim.Step) {
	for len(m.past) > 1 && m.past[1].start <= step.Time {
		m.beginPeriod(step, m.past[1].start)
		m.past = m.past[1:]
	}
}

// stateOfPeriod returns the state of the cluster in the period that is being checked.
func (m *monitor) stateOfPeriod() *record.Recording {
	if len(m.past) < 2 {
		return m.run.State()
	}
	state := m.past[0].state
	state.Health.DiskLosses = m.run.Faults.DiskLossesAt(m.start) // The traces have since told when the disks were repaired.
	return state
}

// obligationOf returns the obligation to serve an attempt. A real client with a session may change its server without
// telling, so what it gets settles no other client's debt.
func (m *monitor) obligationOf(a *attempt) obligation {
	o := obligation{duty: m.dutyOf(a.command), node: a.node}
	if m.run.Real && len(m.run.Setup.Clients[a.client-1].Contacts) > 1 {
		o.subject = uint64(a.client)
	}
	return o
}
