package spec

import (
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
)

// Target is the node to which a scheduled fault applies. It is either a fixed node, or a role such
// as `leader` that is resolved to a node when the fault is due.
type Target struct {
	// Node is the ID of the fixed node, or 0 if Role is set.
	Node protocols.NodeID
	// Role selects the node during the run. It is "" if Node is set.
	Role Role
}

// Role selects the node for a scheduled fault by its state at the time when the fault is due, as in
// `leader` or `a-follower`.
type Role string

// These are the roles by which a scenario can select nodes during a run, instead of naming them.
const (
	// Leader is the node that most recently reported leadership in the highest term. If there is no
	// leader, the entry is delayed until there is one.
	Leader Role = "leader"
	// Follower is a random running node that is neither the leader nor an application.
	Follower Role = "a-follower"
	// AnyNode is a random running node.
	AnyNode Role = "any"
	// ThatNode is the node at which the event has happened that an entry with `on` and `within` has
	// waited for.
	ThatNode Role = "that-node"
	// Spare is a random running node that is not a member. It is valid only among the nodes that a
	// membership change adds.
	Spare Role = "a-spare"
	// Rest stands for all nodes that are in no other group of a partition. It is valid only in such
	// a group.
	Rest Role = "rest"
)

// TargetPair is a one-way link to which a scheduled fault applies. Each end is a fixed node or a
// role such as `leader`.
type TargetPair struct {
	// From is the sender.
	From Target
	// To is the receiver.
	To Target
}

// target decodes a reference to a node from the YAML node t: the node's name, or a role such as
// `leader` that is resolved during the run.
func (d *decoder) target(t *tree) Target { return d.targetNamed(t.position, d.text(t, asName)) }

// targetNamed turns a node's name, or a role such as `leader`, into a reference to a node. It
// reports an error for an unknown name, for `leader` in a protocol without one, and for `rest`,
// which is valid only in the groups of a partition.
func (d *decoder) targetNamed(where position, name string) Target {
	if slices.Contains(toStrings(Leader, Follower, AnyNode), name) {
		if name == string(Leader) && d.protocol.Name != "" && guest.LeaderNote(&d.protocol) == "" {
			d.failIfResolving(where, quote(name), "a node or `any`, because "+d.protocol.Name+" has no leader", "")
		}
		return Target{Role: Role(name)}
	}
	if name == string(ThatNode) {
		if !d.hasThatNode {
			d.failIfResolving(where, quote(name), "a node", "`that-node` requires an entry with `on` and `within`")
		}
		return Target{Role: ThatNode}
	}
	if name == string(Rest) {
		d.failIfResolving(where, "rest", "a node", "`rest` is allowed only in the groups of a partition")
		return Target{}
	}
	return Target{Node: d.nodeNamed(where, name)}
}

// targets decodes a list of node names, or `all`, from the YAML node t. If allowSingle is true, a
// single name may stand in place of the list. If allowRoles is true, the list may contain roles
// such as `leader`.
func (d *decoder) targets(t *tree, allowSingle, allowRoles bool) []Target {
	items := d.expandRegions(d.items(t, allowSingle))
	if len(items) == 1 && items[0].text == "all" && d.resolving {
		return Targets(d.run.Cluster.IDs())
	}
	targets := make([]Target, len(items))
	named := map[protocols.NodeID]bool{}
	for i, item := range items {
		target := d.target(item)
		if target.Role != "" && !allowRoles {
			d.failIfResolving(item.position, string(target.Role), "a node by name, or `all`", "a node that is down has no role")
		}
		if named[target.Node] && target.Node != 0 {
			d.failIfResolving(item.position, "the node "+quote(item.text)+" a second time", "each node once", "")
		}
		targets[i], named[target.Node] = target, true
	}
	return targets
}

// encode returns the node's name, or the role that selects it, as a YAML string.
func (t *Target) encode(e encoder) *tree {
	if t.Role != "" {
		return newText(string(t.Role))
	}
	return newText(e.run.Cluster.Nodes[t.Node-1].Name)
}

// pairs decodes a list of links such as "n1 -> n2" from the YAML node t. A two-way arrow yields two
// pairs. If allowSingle is true, a single link may stand in place of the list.
func (d *decoder) pairs(t *tree, allowSingle bool) []TargetPair {
	items := d.items(t, allowSingle)
	pairs := make([]TargetPair, 0, len(items))
	for _, item := range items {
		from, to, both, ok := cutArrow(item.text)
		if !ok || item.kind != kindText {
			d.fail(item.position, item.describe(), arrowExpected, "")
			continue
		}
		for _, from := range d.run.Regions.nodesOf(from) {
			for _, to := range d.run.Regions.nodesOf(to) {
				pair := TargetPair{d.targetNamed(item.position, from), d.targetNamed(item.position, to)}
				if pair.From == pair.To && pair.From.Node != 0 {
					d.fail(item.position, "a link of a node with itself", "two different nodes", "")
				}
				pairs = append(pairs, pair)
				if both {
					pairs = append(pairs, TargetPair{pair.To, pair.From})
				}
			}
		}
	}
	return pairs
}

// arrowExpected describes the syntax of a link in error messages.
const arrowExpected = "an ordered pair of nodes such as n1 -> n2"

// cutArrow splits "a -> b" or "a <-> b" into its two names. isTwoWay is true for "<->", and ok is
// false if text has neither form.
func cutArrow(text string) (from, to string, isTwoWay, ok bool) {
	for _, sign := range []string{"<->", "↔", "->", "→"} {
		if from, to, ok := strings.Cut(text, sign); ok {
			from, to = strings.TrimSpace(from), strings.TrimSpace(to)
			return from, to, sign == "<->" || sign == "↔", namePattern().MatchString(from) && namePattern().MatchString(to)
		}
	}
	return "", "", false, false
}

// encode returns the one-way link as a YAML string such as "n1 -> n2".
func (p *TargetPair) encode(e encoder) *tree {
	return newText(p.From.encode(e).text + " -> " + p.To.encode(e).text)
}

// Targets returns a target for each of the given nodes.
func Targets(nodes []protocols.NodeID) []Target {
	var all []Target
	for _, id := range nodes {
		all = append(all, Target{Node: id})
	}
	return all
}
