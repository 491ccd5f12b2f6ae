package predicate

import (
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file holds the conditions on the values of Paxos and on the outcome of a transaction.

// ValuesAtStart returns the values that acceptors hold at the start, without repetitions.
func (c *Context) ValuesAtStart() []string { return valuesOf(c.Start) }

// valuesOf returns the values that the given acceptors hold, without repetitions.
func valuesOf(nodes []protocols.Sketch) (values []string) {
	for i := range nodes {
		for _, e := range nodes[i].Log {
			if e.Value != "" && !slices.Contains(values, e.Value) {
				values = append(values, e.Value)
			}
		}
	}
	return values
}

// NewValues returns count values that differ from the taken ones: A to Z, then A2 to Z2, and so on.
func NewValues(taken []string, count int) (values []string) {
	for i := 0; len(values) < count; i++ {
		value := string(rune('A' + i%26))
		if i >= 26 {
			value += strconv.Itoa(i/26 + 1)
		}
		if !slices.ContainsFunc(taken, func(other string) bool { return strings.EqualFold(other, value) }) {
			values = append(values, value)
		}
	}
	return values
}

// useValue returns the value of the start that differs from the given one at most in case, or else that one. It
// records that p names the value.
func (c *Context) useValue(p *Predicate, value string) string {
	known := c.ValuesAtStart()
	if at := slices.IndexFunc(known, func(other string) bool { return strings.EqualFold(other, value) }); at >= 0 && !slices.Contains(known, value) {
		value = known[at]
	}
	if !slices.Contains(p.Values, value) {
		p.Values = append(p.Values, value)
	}
	return value
}

// eventsToPropose returns how many events may be needed before a proposer has a ballot above all promises.
func (c *Context) eventsToPropose() int {
	if slices.ContainsFunc(c.Start, func(s protocols.Sketch) bool { return s.Term != c.Start[0].Term }) {
		return 2
	}
	return 1
}

// addChosenIf adds the condition that a value which satisfies test is chosen in the first slot: a majority has
// accepted it in one ballot, or a node has learned it.
func (c *Context) addChosenIf(p *Predicate, test func(value string) bool) {
	p.EventsMin = max(p.EventsMin, c.eventsToPropose())
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		for _, node := range s.Nodes {
			if node.Log == nil || node.Log[0].Index != 1 || !test(node.Log[0].Value) {
				continue
			}
			var acceptors []string
			for i, other := range s.Nodes {
				if other.Log != nil && other.Log[0] == node.Log[0] {
					acceptors = append(acceptors, c.Names[i])
				}
			}
			if e := node.Log[0]; len(acceptors) >= c.majority() {
				return true, i18n.New("predicate.detail.chosen", "Nodes", i18n.And(acceptors...), "Value", e.Value, "Ballot", termText(e.Term))
			} else if node.Committed > 0 {
				return true, i18n.Message{}
			}
		}
		return false, i18n.Message{}
	})
}

// addChosen adds the condition that a given value is chosen.
func (c *Context) addChosen(p *Predicate, match []string) (text, problem i18n.Message) {
	wanted := c.useValue(p, match[0])
	c.addChosenIf(p, func(value string) bool { return value == wanted })
	if !slices.Contains(c.ValuesAtStart(), wanted) {
		return i18n.New("predicate.goal.new-value-chosen", "Value", wanted), problem
	}
	return i18n.New("predicate.goal.chosen", "Value", wanted), problem
}

// addOtherChosen adds the condition that a value other than a given one is chosen.
func (c *Context) addOtherChosen(p *Predicate, match []string) (text, problem i18n.Message) {
	unwanted := c.useValue(p, match[0])
	c.addChosenIf(p, func(value string) bool { return value != unwanted })
	return i18n.New("predicate.goal.other-chosen", "Value", unwanted), problem
}

// addTwoValues adds the condition that two values are chosen for one slot, or that two nodes learn different ones.
func (c *Context) addTwoValues(p *Predicate, _ []string) (text, problem i18n.Message) {
	p.Properties, p.Invariant = append(p.Properties, Agreement), i18n.New("predicate.invariant.agreement")
	if p.EventsMin = max(p.EventsMin, c.eventsToPropose()); c.ValuesAtStart() == nil {
		p.EventsMin = max(p.EventsMin, 2)
	}
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		for i, a := range s.Nodes {
			for j, b := range s.Nodes[:i] {
				if a.Committed > 0 && b.Committed > 0 && a.Log[0].Index == b.Log[0].Index && a.Log[0].Value != b.Log[0].Value {
					return true, i18n.New("predicate.detail.two-learned", "Node", c.Names[j], "Value", b.Log[0].Value, "Other", c.Names[i], "OtherValue", a.Log[0].Value)
				}
			}
		}
		return s.IsViolated(Agreement), i18n.Message{}
	})
	p.estimate = c.distanceToTwoValues
	return i18n.New("predicate.goal.two-values"), problem
}

// addAccepts adds the condition that an acceptor holds a given value.
func (c *Context) addAccepts(p *Predicate, match []string) (text, problem i18n.Message) {
	node, problem := c.node(match[0])
	value := c.useValue(p, match[1])
	p.EventsMin = max(p.EventsMin, c.eventsToPropose())
	p.add(func(s *State) bool { return s.Nodes[node].Log != nil && s.Nodes[node].Log[0].Value == value })
	return i18n.New("predicate.goal.accepts", "Node", c.Names[node], "Value", value), problem
}

// addDecides adds the condition that a node commits, aborts, or does either.
func (c *Context) addDecides(p *Predicate, match []string) (text, problem i18n.Message) {
	node, problem := c.node(match[0])
	command, outcomes := strings.ToLower(match[1]), []string{display.Committed, display.Aborted}
	switch command {
	case "commits":
		outcomes = outcomes[:1]
	case "aborts":
		outcomes = outcomes[1:]
	default:
		command = "decides"
	}
	p.EventsMin = max(p.EventsMin, 3)
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		if state := s.Nodes[node].State; slices.Contains(outcomes, state) {
			return true, i18n.New("predicate.detail.outcome."+state, "Node", c.Names[node])
		}
		return false, i18n.Message{}
	})
	return i18n.New("predicate.goal.outcome."+command, "Node", c.Names[node]), problem
}

// addDisagreement adds the condition that one node has committed the transaction and another has aborted it.
func (c *Context) addDisagreement(p *Predicate, _ []string) (text, problem i18n.Message) {
	p.EventsMin = max(p.EventsMin, 3)
	p.conditions = append(p.conditions, func(s *State) (bool, i18n.Message) {
		committed := slices.IndexFunc(s.Nodes, func(n *protocols.Sketch) bool { return n.State == display.Committed })
		aborted := slices.IndexFunc(s.Nodes, func(n *protocols.Sketch) bool { return n.State == display.Aborted })
		if committed < 0 || aborted < 0 {
			return false, i18n.Message{}
		}
		return true, i18n.New("predicate.detail.disagreement", "Node", c.Names[committed], "Other", c.Names[aborted])
	})
	return i18n.New("predicate.goal.disagreement"), problem
}
