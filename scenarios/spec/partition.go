package spec

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Partition cuts links, in addition to those already cut. Cuts says which.
type Partition struct {
	// Who is cut off from whom: groups [[n1], [n2, n3]], or one of {isolate: n1},
	// {minority: n1}, {majority: n1}, {one-way: {from: n1, to: n2}}, {bridge: n3}, {cut:
	// [n1 -> n2]}, ring.
	Cut `yaml:"partition" jsonschema:"required"`
	// Every, above 0, makes it flap: the cut is there for Every, gone for
	// Every and so on, until For is over; For is then above 0.
	Every time.Duration
	// How long. Default: until a `heal`.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
	// Wait for the next message of this type, such as NewLeader, and cut right after a node has
	// handled it. `for` still counts from `at`.
	After string `yaml:"after,omitempty"`
}

func (p *Partition) check(d *decoder, t *tree) {
	if names := MessageNames(d.protocol); p.After != "" && !slices.Contains(names, p.After) {
		d.fail(child(t, "after").place, quote(p.After), "a type of message of "+d.protocol.Name, nearest(p.After, names))
	}
}

// MessageNames returns the names of the types that a protocol's messages may have.
func MessageNames(protocol protocols.Protocol) (names []string) {
	for _, value := range protocol.Types.Values() {
		if of := reflect.TypeOf(value); of.Kind() == reflect.Struct {
			names = append(names, of.Name())
		}
	}
	return names
}

// flap is a Partition with Every.
type flap struct {
	// Who is cut off from whom, repeatedly; see `partition`.
	Cut `yaml:"flap" jsonschema:"required"`
	// How long the cut lasts each time, and how long it is healed in between.
	Every time.Duration `yaml:"every" jsonschema:"required" above0:"a length"`
	// How long it flaps.
	For time.Duration `yaml:"for" jsonschema:"required" above0:"a length"`
	// After is unused: it is here so that a flap converts to a Partition.
	After string
}

// Cut is which links a partition cuts.
type Cut struct {
	Shape CutShape
	// Groups are those of ShapeGroups, at least two. Each node of the cluster
	// is in one of them, by its id, its role or Rest.
	Groups [][]Target
	// Node is the node of ShapeMinority, ShapeMajority and ShapeBridge.
	Node  Target
	Pairs []TargetPair // ShapePairs
}

// CutShape tells the kinds of Partition apart.
type CutShape string

// The forms of a partition; see the presets of package network.
const (
	ShapeGroups   CutShape = "groups"   // nodes of different groups do not reach each other
	ShapeMinority CutShape = "minority" // Node and what fills a minority are cut off
	ShapeMajority CutShape = "majority" // likewise, but Node is in the majority
	ShapeBridge   CutShape = "bridge"   // two halves, which meet only in Node
	ShapeRing     CutShape = "ring"     // every node reaches only its two neighbours
	ShapePairs    CutShape = "cut"      // the ordered pairs of Pairs
)

// Heal ends partitions.
type Heal struct {
	// All heals everything; else Among heals all links between the nodes
	// listed and Pairs the ordered pairs listed.
	All   bool
	Among []Target
	Pairs []TargetPair
}

// cutForm is the long form of a Cut; it has one key.
type cutForm struct {
	// Groups that cannot reach each other; `rest` stands for all other nodes.
	Groups groups `yaml:"groups,omitempty"`
	// A node that is cut off from all others.
	Isolate *Target `yaml:"isolate,omitempty"`
	// A node that is cut off together with other nodes, as a minority.
	Minority *Target `yaml:"minority,omitempty"`
	// A node that stays in the majority, from which a minority is cut off.
	Majority *Target `yaml:"majority,omitempty"`
	// A node that still reaches both halves of the others.
	Bridge *Target `yaml:"bridge,omitempty"`
	// Messages in one direction are lost.
	OneWay *oneWayForm `yaml:"one-way,omitempty"`
	// Ordered pairs such as n1 -> n2, or n1 <-> n2 for both ways.
	Cut []TargetPair `yaml:"cut,omitempty"`
}

type oneWayForm struct {
	// The senders: a node or a list.
	From []Target `yaml:"from" jsonschema:"required" as:"several"`
	// The receivers: a node or a list.
	To []Target `yaml:"to" jsonschema:"required" as:"several"`
}

func (p *Cut) decode(d *decoder, t *tree) {
	var form cutForm
	switch {
	case t.kind == kindSequence:
		form.Groups.decode(d, t)
	case t.kind == kindMapping && len(t.entries) == 1:
		d.structure(t, &form)
	case t.kind == kindText && t.text == "ring":
		p.Shape = ShapeRing
		return
	case t.kind == kindMapping && len(t.entries) > 1:
		d.fail(t.entries[1].place, "a second form of partition", "one form", "write a second timeline entry")
	default:
		d.fail(t.place, t.describe(), "groups of nodes [[n1], [n2, n3]], ring, or one of the keys isolate, minority, majority, bridge, one-way, cut", nearest(t.text, []string{"ring"}))
	}
	switch {
	case form.Isolate != nil:
		p.Shape, p.Groups = ShapeGroups, [][]Target{{*form.Isolate}, {{Role: Rest}}}
	case form.Minority != nil:
		p.Shape, p.Node = ShapeMinority, *form.Minority
	case form.Majority != nil:
		p.Shape, p.Node = ShapeMajority, *form.Majority
	case form.Bridge != nil:
		p.Shape, p.Node = ShapeBridge, *form.Bridge
	case form.OneWay != nil:
		p.Shape, p.Pairs = ShapePairs, form.OneWay.pairs()
		if len(p.Pairs) == 0 {
			d.refuse(t.place, "a partition that cuts nothing", "two different nodes", "")
		}
	case form.Cut != nil:
		p.Shape, p.Pairs = ShapePairs, form.Cut
	default:
		p.Shape, p.Groups = ShapeGroups, form.Groups
	}
}

func (p *Cut) encode(e encoder) *tree {
	var form cutForm
	switch p.Shape {
	case ShapeRing:
		return textual("ring")
	case ShapeGroups:
		groups := groups(p.Groups)
		return e.value(reflect.ValueOf(&groups).Elem(), "")
	case ShapePairs:
		form.Cut = p.Pairs
	case ShapeMinority:
		form.Minority = &p.Node
	case ShapeMajority:
		form.Majority = &p.Node
	case ShapeBridge:
		form.Bridge = &p.Node
	}
	return e.structure(&form)
}

func (o *oneWayForm) pairs() []TargetPair {
	var pairs []TargetPair
	for _, from := range o.From {
		for _, to := range o.To {
			if from != to || from.Node == 0 {
				pairs = append(pairs, TargetPair{from, to})
			}
		}
	}
	return pairs
}

// groups are those of a partition: every node is in exactly one, unless roles or `rest`
// make that unknown before the run.
type groups [][]Target

func (g *groups) decode(d *decoder, t *tree) {
	named := map[Target]bool{}
	roles := false
	for _, members := range d.items(t, false) {
		group := []Target{}
		for _, item := range d.items(members, false) {
			target := Target{Role: Rest}
			if item.text != string(Rest) {
				target = d.target(item)
			}
			if named[target] && (target.Node != 0 || target.Role == Rest) {
				d.refuse(item.place, quote(item.text)+" a second time", "every node in one group", "")
			}
			named[target] = true
			roles = roles || target.Role != ""
			group = append(group, target)
		}
		*g = append(*g, group)
	}
	if !d.meaning {
		return
	}
	if len(*g) < 2 {
		d.fail(t.place, plural(len(*g), "group"), "at least two groups", "[[n1], [rest]] cuts n1 from all others")
	}
	for _, node := range d.run.Cluster.Nodes {
		if !roles && !named[Target{Node: node.ID}] {
			d.fail(t.place, "no group for the node "+quote(node.Name), "every node in one group", "`rest` stands for all nodes that are not named")
		}
	}
}

// decode reads `all`, nodes or ordered pairs.
func (h *Heal) decode(d *decoder, t *tree) {
	items := d.items(t, true)
	if len(items) == 1 && items[0].text == "all" {
		h.All = true
		return
	}
	for _, item := range items {
		switch _, _, _, arrow := cutArrow(item.text); {
		case arrow:
			h.Pairs = append(h.Pairs, d.pairs(item, true)...)
		case strings.ContainsAny(item.text, "<>→↔"):
			d.fail(item.place, quote(item.text), arrowExpected, "")
		default:
			h.Among = append(h.Among, d.target(item))
		}
	}
	if len(h.Among) == 1 {
		d.refuse(items[0].place, "one node", "`all`, two nodes or more, or ordered pairs such as n1 -> n2", "a list of nodes heals the links between them")
	}
}

func (h *Heal) encode(e encoder) *tree {
	if h.All {
		return textual("all")
	}
	t := sequenceOf(h.Among, func(t Target) *tree { return t.encode(e) })
	t.items = append(t.items, sequenceOf(h.Pairs, func(p TargetPair) *tree { return p.encode(e) }).items...)
	return t
}

// Cuts returns, in increasing order, the links that the partition cuts in a network of the
// given size. resolve finds the node of a target whose role is not Rest, or returns 0,
// which leaves that target out. It is called once per mention, in the order of the fields.
func (p Cut) Cuts(nodes int, resolve func(Target) protocols.NodeID) []network.Pair {
	switch p.Shape {
	case ShapeRing:
		return network.Ring(nodes)
	case ShapePairs:
		return ResolvePairs(p.Pairs, resolve)
	case ShapeGroups:
		return network.Split(p.members(nodes, resolve)...)
	}
	node := resolve(p.Node)
	switch {
	case node == 0:
		return nil
	case p.Shape == ShapeBridge:
		return network.Bridge(nodes, node)
	case p.Shape == ShapeMinority:
		return network.Minority(nodes, node)
	case p.Shape == ShapeMajority:
		return network.Majority(nodes, node)
	}
	panic("language: no partition of form " + string(p.Shape))
}

// members returns the groups as nodes, each node in the first group that it
// is found in.
func (p Cut) members(nodes int, resolve func(Target) protocols.NodeID) [][]protocols.NodeID {
	taken := make([]bool, nodes+1)
	taken[0] = true
	groups := make([][]protocols.NodeID, len(p.Groups))
	rest := -1
	for i, group := range p.Groups {
		for _, target := range group {
			if target.Role == Rest {
				rest = i
				continue
			}
			if id := resolve(target); !taken[id] {
				taken[id] = true
				groups[i] = append(groups[i], id)
			}
		}
	}
	for id := 1; id <= nodes && rest >= 0; id++ {
		if !taken[id] {
			groups[rest] = append(groups[rest], protocols.NodeID(id))
		}
	}
	return groups
}

// ResolvePairs returns the ordered pairs, sorted and deduplicated, without those whose two
// targets resolve to the same node.
func ResolvePairs(pairs []TargetPair, resolve func(Target) protocols.NodeID) []network.Pair {
	out := make([]network.Pair, 0, len(pairs))
	for _, p := range pairs {
		pair := network.Pair{From: resolve(p.From), To: resolve(p.To)}
		if pair.From != pair.To && pair.From != 0 && pair.To != 0 {
			out = append(out, pair)
		}
	}
	slices.SortFunc(out, byEnds)
	return slices.Compact(out)
}

func byEnds(a, b network.Pair) int {
	return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
}
