package invariant

import (
	"fmt"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// AppendNodeState appends the state of the next node to cluster. node is nil if that node is down.
func AppendNodeState(cluster protocols.Cluster, setup *sim.Setup, node protocols.Node, durable protocols.Disk) protocols.Cluster {
	if mutant, ok := node.(interface{ Unwrap() protocols.Node }); ok && setup.Wrap != nil {
		node = mutant.Unwrap()
	}
	return append(cluster, protocols.NodeState{Name: setup.Names[len(cluster)], Node: node, Disk: durable})
}

// Evaluate returns the results of a predicate. If it panics, holds is false, and failure says why and where.
func Evaluate(predicate protocols.Predicate, cluster protocols.Cluster) (holds bool, explanation string, failure i18n.Message) {
	defer func() {
		if r := recover(); r != nil {
			panicked := sim.Failure{What: fmt.Sprint(r), Stack: sim.PanicStack(r)}
			failure = i18n.New("state.predicate-panics", "Value", panicked.WithLocation())
		}
	}()
	holds, explanation = predicate(cluster)
	return holds, explanation, failure
}

// NewGoalSet returns a Set with a verdict for each goal: Reachable, with the first step that reached it,
// Unreachable, or Violated if its predicate has panicked. Exercised counts how often the goal has become true.
func NewGoalSet(goals ...protocols.Goal) *Set {
	definitions := make([]definition, len(goals))
	for i, g := range goals {
		definitions[i] = definition{
			name: g.String(), topics: []topic{topicStates}, evidence: []Evidence{States},
			newMonitor: func() monitor { return &goalMonitor{predicate: g.Sometimes} },
		}
	}
	return newSet(definitions)
}

// predicateDefinition builds the definition of an invariant that has the field Always.
func predicateDefinition(i protocols.Invariant) definition {
	return definition{
		name: i.Name, statement: i.Statement, source: i.Source, topics: []topic{topicStates}, evidence: []Evidence{States},
		newMonitor: func() monitor { return &predicateMonitor{predicate: i.Always} },
	}
}

// checkState passes the state of the cluster after the current step to the predicates.
func (s *Set) checkState() {
	setup := s.view.Setup()
	// The nodes boot one after another at time 0. That a later one is still down then is no state of the protocol.
	if s.step.Time == 0 && s.step.Choice.Kind == sim.Restart && int(s.step.Node) < len(setup.Names) {
		return
	}
	s.cluster = s.cluster[:0]
	for i := range setup.Names {
		id := protocols.NodeID(i + 1)
		s.cluster = AppendNodeState(s.cluster, setup, s.view.Node(id), s.view.Durable(id))
	}
	for _, m := range s.subscribers[topicStates] {
		if m.base().result.Status != verdict.Violated {
			m.onState(s)
		}
	}
}

// predicateMonitor checks that a predicate is always true.
type predicateMonitor struct {
	baseMonitor
	predicate protocols.Predicate
}

func (m *predicateMonitor) onState(s *Set) {
	m.result.Exercised++
	if holds, explanation, failure := Evaluate(m.predicate, s.cluster); !holds {
		m.violate(s, i18n.First(failure, i18n.Plain(explanation)))
	}
}

// goalMonitor finds out whether a predicate is sometimes true.
type goalMonitor struct {
	baseMonitor
	predicate protocols.Predicate
	// held is true if the predicate was true after the previous step.
	held bool
}

func (m *goalMonitor) onState(s *Set) {
	holds, explanation, failure := Evaluate(m.predicate, s.cluster)
	if !failure.IsZero() {
		m.result.Exercised++
		m.violate(s, failure)
	}
	if holds && !m.held {
		m.result.Exercised++
	}
	if holds && m.result.Status != verdict.Reachable {
		m.result.Status, m.result.Step = verdict.Reachable, s.step.Number
		m.result.Detail = i18n.New("state.goal-reached", "Time", s.step.Time, "Step", i18n.Step(s.step.Number), "Explanation", explanation)
	}
	m.held = holds
}

func (m *goalMonitor) finalVerdict(*Set) verdict.Verdict {
	v := m.result
	if v.Status == verdict.Holds {
		v.Status, v.Detail = verdict.Unreachable, i18n.New("state.goal-not-reached")
	}
	return v
}
