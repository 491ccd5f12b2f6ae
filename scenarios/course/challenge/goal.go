package challenge

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// reachGoal is the goal of a challenge that is to make a predicate true.
type reachGoal struct {
	predicate *predicate.Predicate
	driver    *nodes.Driver
	nodeCount int
}

// goalError says why the text of Challenge.Reach is invalid.
type goalError struct {
	challenge string
	problem   i18n.Message
}

// Error names the challenge. Describe gives the reason.
func (e *goalError) Error() string {
	return fmt.Sprintf("the challenge %s has an invalid `reach`", e.challenge)
}

// Describe returns the reason.
func (e *goalError) Describe() i18n.Message {
	return i18n.New("challenge.invalid-goal", "Name", e.challenge, "Problem", e.problem)
}

// newReachGoal parses the challenge's predicate. Conditions such as "is overwritten" refer to the state start.
func (m *model) newReachGoal(start []uint32) (*reachGoal, error) {
	c, protocol := m.challenge, m.protocol
	if protocol.Lab.Blackboard == nil {
		return nil, fmt.Errorf("the challenge %s has `reach`, but no questions can be asked about %s; use `violate`", c.Name, protocol.Name)
	}
	driver, err := m.nodes.NewDriver()
	if err != nil {
		return nil, err
	}
	goal := &reachGoal{driver: driver, nodeCount: len(m.setup.Names)}
	context := &predicate.Context{Board: protocol.Lab.Blackboard, Names: m.setup.Names, Properties: []string{predicate.Linearizable}}
	for _, invariant := range protocol.Lab.Invariants {
		context.Properties = append(context.Properties, invariant.Name)
	}
	for _, sketch := range goal.view(start).Nodes {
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
		return nil, &goalError{c.Name, problem}
	}
	goal.predicate = predicates[0]
	return goal, nil
}

// view returns what the predicate sees of a state.
func (g *reachGoal) view(state []uint32) *predicate.State {
	s := &predicate.State{IsViolated: func(property string) bool { return g.driver.Violates(state, property) }}
	s.History = g.driver.History(state)
	for i := range g.nodeCount {
		id := protocols.NodeID(i + 1)
		s.Nodes = append(s.Nodes, new(predicate.SketchOf(new(g.driver.DescribeNode(state, id)), g.driver.IsUp(state, id))))
	}
	return s
}

// holds reports whether the goal is reached in a state, and if so says how.
func (g *reachGoal) holds(state []uint32) (holds bool, how i18n.Message) {
	if holds, how = g.predicate.Holds(g.view(state)); !holds {
		return false, how
	}
	return true, i18n.Sentences(i18n.New("challenge.reached", "Goal", g.predicate.Text), how)
}
