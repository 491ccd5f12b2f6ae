package challenge

import (
	"fmt"
	"strings"

	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
)

// newReachGoal parses the challenge's predicate. Conditions such as "is overwritten" refer to the state start.
func (m *model) newReachGoal(start []uint32) (*predicate.Predicate, error) {
	c, protocol := m.challenge, m.protocol
	if protocol.Lab.Blackboard == nil {
		return nil, fmt.Errorf("the challenge %s has `reach`, but no questions can be asked about %s; use `violate`", c.Name, protocol.Name)
	}
	context := &predicate.Context{Board: protocol.Lab.Blackboard, Names: m.setup.Names, Properties: []string{predicate.Linearizable}}
	for _, invariant := range protocol.Lab.Invariants {
		context.Properties = append(context.Properties, invariant.Name)
	}
	for _, sketch := range m.view(start).Nodes {
		context.Start = append(context.Start, *sketch)
	}
	text := c.Reach
	if strings.HasSuffix(text, " leads") { // A student may elect others first.
		text += " later"
	}
	predicates, problem := context.Parse(text)
	if problem.IsZero() && predicates[0].Subject != "" {
		problem = i18n.New("challenge.open-goal")
	}
	if !problem.IsZero() {
		return nil, &course.Mistake{
			Text:    fmt.Sprintf("the challenge %s has an invalid `reach`", c.Name),
			Message: i18n.New("challenge.invalid-goal", "Name", c.Name, "Problem", problem),
		}
	}
	return predicates[0], nil
}

// view returns what the predicate sees of a state.
func (m *model) view(state []uint32) *predicate.State {
	s := &predicate.State{IsViolated: func(property string) bool { return m.driver.Violates(state, property) }}
	s.History = m.driver.History(state)
	for i := range m.setup.Names {
		id := protocols.NodeID(i + 1)
		s.Nodes = append(s.Nodes, new(predicate.SketchOf(new(m.driver.DescribeNode(state, id)), m.driver.IsUp(state, id))))
	}
	return s
}

// reaches reports whether the goal is reached in a state, and if so says how.
func (m *model) reaches(state []uint32) (holds bool, how i18n.Message) {
	if holds, how = m.reach.Holds(m.view(state)); !holds {
		return false, how
	}
	return true, i18n.Sentences(i18n.New("challenge.reached", "Goal", m.reach.Text), how)
}
