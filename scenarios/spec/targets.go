package spec

import (
	"slices"
	"strings"

	"quorumlab/protocols"
)

// Target is a node of the timeline: known by id, or found at run time.
type Target struct {
	Node protocols.NodeID // 0: see Role
	Role Role
}

// Role is resolved to a node when its entry is due.
type Role string

// The roles of a Target.
const (
	// Leader is the node that last noted Leading in the highest term. If there is none, the
	// entry waits until there is.
	Leader Role = "leader"
	// Follower is a node that is up and neither the Leader nor an application, drawn by the seed.
	Follower Role = "a-follower"
	// AnyNode is a node that is up, drawn by the seed.
	AnyNode Role = "any"
	// Spare, valid only in the `add` of a Reconfigure, is a non-member that is up, drawn by
	// the seed.
	Spare Role = "a-spare"
	// Rest, in groups only, is all nodes that no other target there names.
	Rest Role = "rest"
)

// TargetPair is an ordered pair of nodes: messages From → To.
type TargetPair struct{ From, To Target }

// target reads a node's name or a role.
func (d *decoder) target(t *tree) Target { return d.targetNamed(t.place, d.text(t, asName)) }

func (d *decoder) targetNamed(where place, name string) Target {
	if slices.Contains(texts(Leader, Follower, AnyNode), name) {
		if name == string(Leader) && d.protocol.Name != "" && !d.protocol.HasLeader() {
			d.refuse(where, quote(name), "a node or `any`, for with "+d.protocol.Name+" no node leads", "")
		}
		return Target{Role: Role(name)}
	}
	if name == string(Rest) {
		d.refuse(where, "rest", "a node; only groups of a partition have a rest", "")
		return Target{}
	}
	return Target{Node: d.nodeNamed(where, name)}
}

// targets reads nodes, roles (where they make sense) and `all`. If several is set, a single
// target may stand for a one-element list.
func (d *decoder) targets(t *tree, several, roles bool) []Target {
	items := d.items(t, several)
	if len(items) == 1 && items[0].text == "all" && d.meaning {
		all := make([]Target, len(d.run.Cluster.Nodes))
		for i, node := range d.run.Cluster.Nodes {
			all[i] = Target{Node: node.ID}
		}
		return all
	}
	targets := make([]Target, len(items))
	named := map[protocols.NodeID]bool{}
	for i, item := range items {
		target := d.target(item)
		if target.Role != "" && !roles {
			d.refuse(item.place, string(target.Role), "a node by name, or `all`", "a node that is down has no role")
		}
		if named[target.Node] && target.Node != 0 {
			d.refuse(item.place, "the node "+quote(item.text)+" a second time", "each node once", "")
		}
		targets[i], named[target.Node] = target, true
	}
	return targets
}

func (t *Target) encode(e encoder) *tree {
	if t.Role != "" {
		return textual(string(t.Role))
	}
	return textual(e.run.Cluster.Nodes[t.Node-1].Name)
}

// pairs reads arrows, some of which stand for two pairs.
func (d *decoder) pairs(t *tree, several bool) []TargetPair {
	items := d.items(t, several)
	pairs := make([]TargetPair, 0, len(items))
	for _, item := range items {
		from, to, both, ok := cutArrow(item.text)
		if !ok || item.kind != kindText {
			d.fail(item.place, item.describe(), arrowExpected, "")
			continue
		}
		pair := TargetPair{d.targetNamed(item.place, from), d.targetNamed(item.place, to)}
		if pair.From == pair.To && pair.From.Node != 0 {
			d.fail(item.place, "a link of a node with itself", "two different nodes", "")
		}
		pairs = append(pairs, pair)
		if both {
			pairs = append(pairs, TargetPair{pair.To, pair.From})
		}
	}
	return pairs
}

const arrowExpected = "an ordered pair of nodes such as n1 -> n2"

// cutArrow splits a one-way or two-way arrow into its nodes.
func cutArrow(text string) (from, to string, both, ok bool) {
	for _, sign := range []string{"<->", "↔", "->", "→"} {
		if from, to, ok := strings.Cut(text, sign); ok {
			from, to = strings.TrimSpace(from), strings.TrimSpace(to)
			return from, to, sign == "<->" || sign == "↔", namePattern.MatchString(from) && namePattern.MatchString(to)
		}
	}
	return "", "", false, false
}

func (p *TargetPair) encode(e encoder) *tree {
	return textual(p.From.encode(e).text + " -> " + p.To.encode(e).text)
}
