package invariant

import (
	"fmt"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/steprule"
)

// stepRuleMonitor holds the verdict on one rule of package steprule. The protocol's observers do the
// checking, and a stepRuleChecker passes their results on.
type stepRuleMonitor struct {
	baseMonitor
	rule steprule.Rule
}

// stepRuleDefinition returns the definition of an invariant that is a step rule.
func stepRuleDefinition(i protocols.Invariant) (definition, error) {
	rule, known := steprule.Lookup(i.Name)
	if !known {
		return definition{}, fmt.Errorf("no step rule %q; use steprule.Invariants", i.Name)
	}
	return definition{
		name: i.Name, statement: i.Statement, source: i.Source, topics: []topic{topicStepRules}, evidence: []Evidence{History},
		newMonitor: func() monitor { return &stepRuleMonitor{rule: rule} },
	}, nil
}

// finalVerdict returns the verdict so far, with the number of times that the rule was exercised.
func (m *stepRuleMonitor) finalVerdict(s *Set) verdict.Verdict {
	v := m.result
	if v.Exercised = s.stepRules.step.Exercised[m.rule]; v.Status == verdict.Violated {
		v.Exercised = max(v.Exercised, 1)
	}
	return v
}

// stepRuleChecker shows each step of a node to the observer that the node's protocol supplies.
type stepRuleChecker struct {
	// step is reused for all steps, and so accumulates how often each rule was exercised.
	step steprule.Step
	// nodes holds what is known about node i at index i-1.
	nodes []observedNode
}

// observedNode is what a stepRuleChecker knows about one node.
type observedNode struct {
	// boot describes the latest start until the observer has seen it. A wrapper may start the
	// observed node some steps later.
	boot *steprule.Boot
	// observer checks the current incarnation. It is nil until that has taken a step.
	observer steprule.Observer
	// hasFilter is true if the node is wrapped in a steprule.Filter.
	hasFilter bool
	// issued and durable are the marks of the last write that was issued, and that was synced.
	issued, durable uint64
	// serial is the serial number of the disk with which the node last started.
	serial uint64
	// synced is the node's state after its last step, or nil if some write was not durable then.
	synced steprule.Observable
}

// newStepRuleChecker returns a checker for the run that s checks.
func newStepRuleChecker(s *Set, v View) *stepRuleChecker {
	c := &stepRuleChecker{nodes: make([]observedNode, v.Setup().Servers())}
	c.step.Durable = func() protocols.Disk { return s.view.Durable(s.step.Node) }
	return c
}

// checkStep checks the current step of s, which the given node has taken.
func (c *stepRuleChecker) checkStep(s *Set, id protocols.NodeID) {
	if int(id) > len(c.nodes) {
		return // The node runs an application.
	}
	n, outer := &c.nodes[id-1], s.view.Node(id)
	n.trackDisk(s, outer)
	node, ok := outer.(steprule.Observable) // This is several times faster than As.
	if !ok {
		node, ok = protocols.As[steprule.Observable](outer)
	}
	if !ok || n.observer == nil && n.boot == nil {
		return
	}
	step := &c.step
	step.Node, step.Clock, step.Event, step.Effects = node, s.step.Clock, s.step.Event, s.step.Effects
	step.Synced, step.Boot, step.Withheld = n.issued == n.durable, n.boot, false
	if n.boot != nil {
		if previous, ok := n.boot.Previous.(steprule.Voter); ok && previous.VotingIdentity() != node.(steprule.Voter).VotingIdentity() {
			n.boot.Previous = nil
		}
		n.observer, n.boot = node.NewObserver(), nil
		_, n.hasFilter = protocols.As[steprule.Filter](outer)
	}
	if n.hasFilter {
		filter, _ := protocols.As[steprule.Filter](outer)
		step.Withheld = filter.Withholds(step.Event)
		step.Effects = step.Effects.AsIssued()
	}
	n.observer.Observe(step)
	if n.synced = nil; step.Synced {
		n.synced = node
	}
	for _, v := range step.Violations {
		for _, m := range s.subscribers[topicStepRules] {
			if m := m.(*stepRuleMonitor); m.rule == v.Rule {
				m.violate(s, i18n.New("steprule.broken", "Node", s.nodeName(id), "Detail", v.Detail))
			}
		}
	}
	step.Violations = step.Violations[:0]
}

// trackDisk records the starts of the node, and which of its writes are durable. outer is the node with its wrappers.
func (n *observedNode) trackDisk(s *Set, outer protocols.Node) {
	switch e := s.step.Event.(type) {
	case protocols.Recovered:
		_, isVoter := n.synced.(steprule.Voter)
		_, hasFilter := protocols.As[steprule.Filter](outer) // A filter may choose the identity, and has invariants for that.
		if e.Disk.Serial != n.serial && (!isVoter || hasFilter) {
			n.synced = nil
		}
		*n = observedNode{boot: &steprule.Boot{Disk: e.Disk, Previous: n.synced}, serial: e.Disk.Serial, synced: n.synced}
	case protocols.Persisted:
		n.durable = e.Mark
	}
	for _, effect := range s.step.Effects {
		if persist, ok := effect.(protocols.Persist); ok {
			n.issued = persist.Mark
		}
	}
}
