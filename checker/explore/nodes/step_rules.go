package nodes

import (
	"fmt"
	"slices"

	"quorumlab/checker/explore/intern"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/steprule"
)

// With Config.CheckStepRules, what a node's observer remembers is part of the node's state. The rules
// are then checked once for each cached transition, and on every path. An observer mostly repeats what
// its node knows, so it adds states only where it remembers something that the node has forgotten.

// ruleState is what the check of the step rules remembers about one node.
type ruleState struct {
	// Observer checks the current incarnation. It is nil while the node is down.
	Observer steprule.Observer
	// Previous is the state in which the node crashed, and Serial the serial number of its disk then.
	Previous steprule.Observable
	Serial   uint64
}

// ruleBit returns the bit that stands for a step rule in sets of violated properties.
func ruleBit(rule steprule.Rule) uint64 { return bitFirstRule << rule }

// stepRuleBit returns the bit of the named invariant, or 0 unless it is a step rule that the search checks.
func (m *Model) stepRuleBit(name string) uint64 {
	invariants := m.config.Protocol.Lab.Invariants
	if at := protocols.IndexOfInvariant(invariants, name); at < 0 || !invariants[at].IsStepRule || !m.config.CheckStepRules {
		return 0
	}
	rule, _ := steprule.Lookup(name) // prepareInvariants has found it.
	return ruleBit(rule)
}

// prepareStepRules creates the codec for the observers, if the search checks step rules.
func (m *Model) prepareStepRules() (err error) {
	if !m.config.CheckStepRules {
		return nil
	}
	for _, i := range m.config.Protocol.Lab.Invariants {
		m.ruleBits |= m.stepRuleBit(i.Name)
	}
	node, isObservable := protocols.As[steprule.Observable](m.newNode(&nodeState{ID: 1}))
	if m.ruleBits == 0 || !isObservable {
		return &protocols.ParameterError{Name: "rules", Value: "on", Must: "off, because the nodes of " + m.config.Protocol.Name + " have no observer when they start"}
	}
	if m.ruleCodec, err = m.codec.WithUnexported(codec.ByGoName(&ruleState{}, node.NewObserver())); err != nil {
		return fmt.Errorf("the step rules cannot be model-checked, because the observer is not plain data: %w", err)
	}
	return nil
}

// loadRules returns a copy of the ruleState of the node c.
func (m *Model) loadRules(c *nodeState) *ruleState {
	if c.Rules == 0 {
		return &ruleState{}
	}
	state, err := m.ruleCodec.Decode([]byte(m.values.Key(c.Rules - 1)))
	if err != nil {
		panic(err)
	}
	return state.(*ruleState)
}

// storeRules makes state the ruleState of the node c.
func (m *Model) storeRules(c *nodeState, state *ruleState) {
	c.Rules = 1 + intern.Bytes(&m.values, m.ruleCodec.Canonical(state), 0, func() struct{} { return struct{}{} })
}

// checkStepRules shows a step that the node c has just taken to its observer, and records any broken
// rule in o.
func (m *Model) checkStepRules(c *nodeState, step *steprule.Step, o *transition) {
	if !m.config.CheckStepRules || int(c.ID) > m.setup.Servers() {
		return
	}
	node, _ := protocols.As[steprule.Observable](c.Node) // prepareStepRules has checked that.
	state := m.loadRules(c)
	if e, boots := step.Event.(protocols.Recovered); boots {
		step.Boot = &steprule.Boot{Disk: e.Disk}
		if e.Disk.Serial == state.Serial {
			step.Boot.Previous = state.Previous
		}
		state = &ruleState{Observer: node.NewObserver()}
	}
	if filter, ok := protocols.As[steprule.Filter](c.Node); ok {
		step.Withheld = filter.Withholds(step.Event)
		step.Effects = step.Effects.AsIssued()
	}
	step.Node, step.Synced = node, len(c.Disk.Pending) == 0
	step.Durable = func() protocols.Disk { return c.Disk.Durable }
	state.Observer.Observe(step)
	m.storeRules(c, state)
	for rule, count := range step.Exercised {
		if bit := ruleBit(steprule.Rule(rule)); count > 0 && m.exercised.Load()&bit == 0 {
			m.exercised.Or(bit)
		}
	}
	for _, v := range step.Violations {
		if bit := ruleBit(v.Rule) & m.ruleBits; bit != 0 {
			o.violation = i18n.Sentences(o.violation, i18n.New("steprule.broken", "Node", m.name(c.ID), "Detail", v.Detail))
			o.hits |= bit
		}
	}
}

// rememberCrashedNode replaces the observer of c, which is about to crash, by the node itself, if all
// its writes are durable. The rule Recovery compares it with the next incarnation.
func (m *Model) rememberCrashedNode(c *nodeState) {
	if c.Rules == 0 {
		return
	}
	c.Rules = 0
	if node, _ := protocols.As[steprule.Observable](c.Node); len(c.Disk.Pending) == 0 {
		m.storeRules(c, &ruleState{Previous: node, Serial: c.Disk.Durable.Serial})
	}
}

// forgetCrashedNode drops what rememberCrashedNode has kept of c, which is now down, unless some restart
// would break a rule. Otherwise crashes that leave the same disk would lead to different states.
func (m *Model) forgetCrashedNode(c *nodeState) {
	if c.Rules == 0 {
		return
	}
	b := &m.config.Budgets
	variants := appendRestarts(nil, c, allowedRestarts{isEdited: b.Edits > 0, isDamaged: b.DamagedRecords > 0})
	if m.config.Limits.NoRestarts || !slices.ContainsFunc(variants, func(variant int) bool {
		return m.computeTransition(c, inputEvent{Kind: inputRestart, Variant: variant}).hits&m.ruleBits != 0
	}) {
		c.Rules = 0
	}
}

// UncheckedStepRules returns the names of the protocol's step rules if the search does not check them.
func (m *Model) UncheckedStepRules() (names []string) {
	for _, i := range m.config.Protocol.Lab.Invariants {
		if i.IsStepRule && !m.config.CheckStepRules {
			names = append(names, i.Name)
		}
	}
	return names
}
