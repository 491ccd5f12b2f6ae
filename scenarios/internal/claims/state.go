package claims

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/internal/events"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// stateCheck records whether, at one simulator step, the nodes were in the state that the
// scenario's commentary claims. The result also holds for later steps, up to the next stateCheck of
// the same claim.
type stateCheck struct {
	step uint64
	// failure says how the state differs from the claim. It is zero if the claim is true.
	failure i18n.Message
}

// CheckState compares the nodes as they are now with what entry i of the timeline asserts about
// them under the YAML key `state`, such as their roles. It records the result, unless that equals
// the entry's previous result.
func (c *Checker) CheckState(i int) {
	check := stateCheck{c.LastStep(), c.compareState(c.run.Timeline[i].Claims.State)}
	if checks := c.stateChecks[i]; checks == nil || !checks[len(checks)-1].failure.Equal(check.failure) {
		c.stateChecks[i] = append(checks, check)
	}
}

// HasCheckedState reports whether CheckState has been called for entry i.
func (c *Checker) HasCheckedState(i int) bool { return c.stateChecks[i] != nil }

// compareState describes the first way in which the nodes now differ from the claimed states, which
// are given by node name. It returns the zero Message if they do not differ.
func (c *Checker) compareState(claimed map[string]spec.NodeState) i18n.Message {
	w := c.world
	for i := range w.Nodes {
		id := protocols.NodeID(i + 1)
		name := c.Narrator.NodeName(id)
		claim, isClaimed := claimed[name]
		if !isClaimed {
			continue
		}
		node := c.Narrator.DescribeNode(w, id)
		if key, want, got := compareNode(&claim, &node, statusOf(&w.Nodes[i])); key != "" {
			return i18n.New("timeline.difference", "Node", name, "Key", key, "Claimed", want, "Found", got)
		}
		for _, key := range slices.Sorted(maps.Keys(claim.Data)) {
			want, got := cmp.Or(claim.Data[key], narrate.None), c.Narrator.StoredValue(w.Nodes[i].Node, key)
			if got.Text != want && got.Text != strconv.Quote(want) {
				return i18n.New("timeline.difference", "Node", name, "Key", key, "Claimed", want, "Found", i18n.First(got, i18n.New("timeline.no-store")))
			}
		}
	}
	return i18n.Message{}
}

// statusOf returns whether a node is up, down or paused, in the words of spec.NodeState.
func statusOf(machine *sim.Machine) string {
	switch {
	case !machine.Up:
		return "down"
	case machine.Paused:
		return "paused"
	}
	return "up"
}

// compareNode checks a scenario's assertion about a node, claim, against the node's displayed role,
// term, log and other values, and against its status, such as being down. For the first mismatch it
// returns the assertion's YAML key, the asserted value and the actual value. key is "" if
// everything matches.
func compareNode(claim *spec.NodeState, node *display.Node, status string) (key, want string, got i18n.Message) {
	var texts, terms []string
	committed := 0
	for _, cell := range node.Log {
		texts, terms = append(texts, cell.Text), append(terms, display.Term(cell.Term))
		if cell.Committed {
			committed++
		}
	}
	list := func(items []string) string { return "[" + strings.Join(items, ", ") + "]" }
	differs := func(claimed, found string) bool { return claimed != "" && claimed != found }
	switch {
	case differs(claim.Status, status):
		return "status", claim.Status, i18n.Plain(status)
	case differs(claim.Role, node.Role):
		return "role", claim.Role, i18n.Plain(strconv.Quote(node.Role))
	case differs(claim.Term, display.Term(node.Term)):
		return "term", claim.Term, i18n.Plain(display.Term(node.Term))
	case differs(claim.State, node.State.Text):
		return "state", claim.State, node.State
	case claim.Log != nil && !slices.EqualFunc(texts, claim.Log, events.ContainsWords):
		return "log", list(claim.Log), i18n.Plain(list(texts))
	case claim.Terms != nil && !slices.Equal(terms, claim.Terms):
		return "terms", list(claim.Terms), i18n.Plain(list(terms))
	case claim.Committed != nil && *claim.Committed != committed:
		return "committed", strconv.Itoa(*claim.Committed), i18n.Plain(strconv.Itoa(committed))
	}
	for _, name := range slices.Sorted(maps.Keys(claim.Facts)) {
		value := claim.Facts[name]
		if !slices.ContainsFunc(node.Facts, func(f display.Fact) bool { return f.Name.Text == name && f.Value.Text == value }) {
			return "facts", fmt.Sprintf("{%s: %s}", name, value), describeFacts(node.Facts)
		}
	}
	return "", "", got
}

// describeFacts formats a list of names and values that are displayed for a node, such as its vote,
// as one message for the user.
func describeFacts(facts []display.Fact) i18n.Message {
	listed := make([]i18n.Message, len(facts))
	for i, f := range facts {
		listed[i] = i18n.New("timeline.fact", "Name", f.Name, "Value", f.Value)
	}
	return i18n.New("timeline.facts", "Facts", i18n.List(listed...))
}
