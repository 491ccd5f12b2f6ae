package spec

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Partition is a scheduled network partition in a scenario. Links that are already cut stay cut.
type Partition struct {
	// Cut selects the links to cut: groups such as [[n1], [n2, n3]], or one of {isolate: n1},
	// {minority: n1}, {majority: n1}, {one-way: {from: n1, to: n2}}, {bridge: n3}, {cut: [n1 ->
	// n2]} and ring.
	Cut `yaml:"partition" jsonschema:"required"`
	// Every, if positive, makes the partition flap: the links are cut for Every, healed for Every,
	// and so on until For has passed. For is then positive.
	Every time.Duration
	// For is how long the partition lasts. Default: until a `heal`.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
}

// Hold is a scheduled fault that keeps messages in flight, and releases them later. Unlike a
// partition it loses nothing. On a stream all later messages wait behind a held one, and are lost
// with it if the connection breaks. A partition does not affect a held datagram, unless it still cuts
// the link at the release: the datagram is then lost.
//
//	{at: 2s, hold: {isolate: leader}, for: 5s}
type Hold struct {
	// Links selects the links whose messages are held; see `partition`.
	Links Cut `yaml:"hold" jsonschema:"required"`
	// Only is the one type of message to hold, such as Vote, or `that-type` for the type of the
	// message that the entry has waited for. Default: all types.
	Only string `yaml:"only,omitempty" as:"name"`
	// First is the number of datagrams to hold on each link. Later ones overtake them. Default: all.
	First int `yaml:"first,omitempty" above0:"a count"`
	// Copy lets each datagram pass, and holds a duplicate of it. Default false.
	Copy bool `yaml:"copy,omitempty"`
	// For is the time after which the messages are released, unless a `heal` releases them earlier.
	// Default: until a `heal`.
	For time.Duration `yaml:"for,omitempty" above0:"a length"`
	// Until releases the messages earlier, right after an event such as {note: leading, count: 2} or
	// {restart: n2}.
	Until *Event `yaml:"until,omitempty"`
}

// ThatType stands, in Hold.Only, for the type of the message that has triggered the hold.
const ThatType = "that-type"

// validate checks that the `hold` entry in the YAML node t names a type that the protocol has, and
// does not reorder or duplicate the messages of a stream.
func (h *Hold) validate(d *decoder, t *tree) {
	on := child(t, "on")
	awaitsMessage := on != nil && t.entry("within") != nil && (on.entry("send") != nil || on.entry("receive") != nil)
	if h.Only == ThatType && !awaitsMessage {
		d.report(t.at("only"), "`that-type` requires `within`, and `on` with `send` or `receive`", "")
	} else if h.Only != ThatType && h.Only != "" {
		d.validateMessage(child(t, "only").position, h.Only, nil)
	}
	if d.run.Links.Kind == protocols.Stream && (h.First > 0 || h.Copy) {
		d.report(t.position, "`first` and `copy` require datagram links", "a stream delivers its messages in order, and once")
	}
	if h.Until != nil && h.Until.Violation != "" {
		d.report(t.at("until"), "only narration can wait for a violation, which is known only after the run", "")
	}
}

// flap holds the YAML keys of a flapping partition, which cuts and restores the same links
// repeatedly. It must have the same fields as Partition, so that Go can convert one type to the
// other.
type flap struct {
	// Cut selects the links that are cut repeatedly; see `partition`.
	Cut `yaml:"flap" jsonschema:"required"`
	// Every is how long each cut lasts, and how long the links are healed in between.
	Every time.Duration `yaml:"every" jsonschema:"required" above0:"a length"`
	// For is how long the flapping lasts.
	For time.Duration `yaml:"for" jsonschema:"required" above0:"a length"`
}

// Cut selects the links that a partition cuts.
type Cut struct {
	// Shape says which of the other fields applies.
	Shape CutShape
	// Groups holds the two or more groups of ShapeGroups. Every node of the cluster is in one
	// group, by its ID, by a role or through Rest.
	Groups [][]Target
	// Node is the target of ShapeMinority, ShapeMajority and ShapeBridge.
	Node Target
	// Pairs holds the one-way links of ShapePairs.
	Pairs []TargetPair
}

// CutShape is the topology of a network partition, such as separate groups or a ring.
type CutShape string

// These are the shapes of a partition. Package network computes their links.
const (
	ShapeGroups   CutShape = "groups"   // nodes in different groups cannot communicate
	ShapeMinority CutShape = "minority" // a minority that includes Node is cut off
	ShapeMajority CutShape = "majority" // a minority that excludes Node is cut off
	ShapeBridge   CutShape = "bridge"   // only Node can communicate with both halves
	ShapeRing     CutShape = "ring"     // every node reaches only its two neighbours
	ShapePairs    CutShape = "cut"      // the links in Pairs are cut
)

// Heal is a scheduled action in a scenario that restores links which network partitions have cut.
// It also releases the messages that are held on these links.
type Heal struct {
	// All restores every link.
	All bool
	// Among restores all links between the listed nodes.
	Among []Target
	// Pairs restores the listed one-way links.
	Pairs []TargetPair
}

// cutForm holds the YAML keys that select the links of a network partition, as in {isolate: n1} or
// {bridge: n3}. A scenario gives exactly one of them.
type cutForm struct {
	// Groups lists groups of nodes that cannot reach each other. `rest` stands for all other nodes.
	Groups nodeGroups `yaml:"groups,omitempty"`
	// Isolate is a node, a region or a list of them, which is cut off from all other nodes.
	Isolate []Target `yaml:"isolate,omitempty" as:"several"`
	// Minority is a node that is cut off as part of a minority.
	Minority *Target `yaml:"minority,omitempty"`
	// Majority is a node that stays in the majority when a minority is cut off.
	Majority *Target `yaml:"majority,omitempty"`
	// Bridge is the only node that still reaches both halves of the cluster.
	Bridge *Target `yaml:"bridge,omitempty"`
	// OneWay drops the messages in one direction only.
	OneWay *oneWayForm `yaml:"one-way,omitempty"`
	// Cut lists one-way links such as n1 -> n2, or n1 <-> n2 for both directions.
	Cut []TargetPair `yaml:"cut,omitempty"`
}

// oneWayForm holds the YAML keys of a one-way partition, which drops the messages from some nodes
// to others but not those in the opposite direction.
type oneWayForm struct {
	// From selects the senders: a node or a list.
	From []Target `yaml:"from" jsonschema:"required" as:"several"`
	// To selects the receivers: a node or a list.
	To []Target `yaml:"to" jsonschema:"required" as:"several"`
}

// decode reads which links a partition cuts from the YAML node t: groups of nodes, the word ring,
// or a mapping with one key such as isolate or bridge.
func (p *Cut) decode(d *decoder, t *tree) {
	var form cutForm
	switch {
	case t.kind == kindSequence:
		form.Groups.decode(d, t)
	case t.kind == kindMapping && len(t.entries) == 1:
		d.decodeStructs(t, &form)
	case t.kind == kindText && t.text == "ring":
		p.Shape = ShapeRing
		return
	case t.kind == kindMapping && len(t.entries) > 1:
		d.fail(t.entries[1].position, "a second form of partition", "one form", "write a second timeline entry")
	default:
		d.fail(t.position, t.describe(), "groups of nodes [[n1], [n2, n3]], ring, or one of the keys isolate, minority, majority, bridge, one-way, cut", didYouMean(t.text, []string{"ring"}))
	}
	switch {
	case form.Isolate != nil:
		p.Shape, p.Groups = ShapeGroups, [][]Target{form.Isolate, {{Role: Rest}}}
	case form.Minority != nil:
		p.Shape, p.Node = ShapeMinority, *form.Minority
	case form.Majority != nil:
		p.Shape, p.Node = ShapeMajority, *form.Majority
	case form.Bridge != nil:
		p.Shape, p.Node = ShapeBridge, *form.Bridge
	case form.OneWay != nil:
		p.Shape, p.Pairs = ShapePairs, form.OneWay.pairs()
		if len(p.Pairs) == 0 {
			d.failIfResolving(t.position, "a partition that cuts nothing", "two different nodes", "")
		}
	case form.Cut != nil:
		p.Shape, p.Pairs = ShapePairs, form.Cut
	default:
		p.Shape, p.Groups = ShapeGroups, form.Groups
	}
}

// encode returns the links that a partition cuts as a YAML node, in the syntax of the scenario
// language.
func (p *Cut) encode(e encoder) *tree {
	var form cutForm
	switch p.Shape {
	case ShapeRing:
		return newText("ring")
	case ShapeGroups:
		return e.encodeCopy(p.Groups)
	case ShapePairs:
		form.Cut = p.Pairs
	case ShapeMinority:
		form.Minority = &p.Node
	case ShapeMajority:
		form.Majority = &p.Node
	case ShapeBridge:
		form.Bridge = &p.Node
	}
	return e.encodeStructs(&form)
}

// pairs returns the links that a one-way partition cuts: from every sender to every receiver,
// except from a named node to itself.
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

// nodeGroups holds the groups of nodes into which a partition splits the cluster. A member is a
// fixed node, or a role such as `leader` that is resolved during the run.
type nodeGroups [][]Target

// decode reads the groups of a partition from the YAML node t, a list of lists of nodes. There must
// be at least two groups, and every node must be in exactly one.
func (g *nodeGroups) decode(d *decoder, t *tree) {
	named := map[Target]bool{}
	roles := false
	for _, members := range d.items(t, false) {
		group := []Target{}
		for _, item := range d.expandRegions(d.items(members, false)) {
			target := Target{Role: Rest}
			if item.text != string(Rest) {
				target = d.target(item)
			}
			if named[target] && (target.Node != 0 || target.Role == Rest) {
				d.failIfResolving(item.position, quote(item.text)+" a second time", "every node in one group", "")
			}
			named[target] = true
			roles = roles || target.Role != ""
			group = append(group, target)
		}
		*g = append(*g, group)
	}
	if !d.resolving {
		return
	}
	if len(*g) < 2 {
		d.fail(t.position, plural(len(*g), "group"), "at least two groups", "[[n1], [rest]] cuts n1 from all others")
	}
	for _, node := range d.run.Cluster.Nodes {
		if !roles && !named[Target{Node: node.ID}] {
			d.fail(t.position, "no group for the node "+quote(node.Name), "every node in one group", "`rest` stands for all nodes that are not named")
		}
	}
}

// decode reads which links to restore after a partition from the YAML node t: `all`, a list of
// nodes or a list of links.
func (h *Heal) decode(d *decoder, t *tree) {
	items := d.expandRegions(d.items(t, true))
	if len(items) == 1 && items[0].text == "all" {
		h.All = true
		return
	}
	for _, item := range items {
		switch _, _, _, arrow := cutArrow(item.text); {
		case arrow:
			h.Pairs = append(h.Pairs, d.pairs(item, true)...)
		case strings.ContainsAny(item.text, "<>→↔"):
			d.fail(item.position, quote(item.text), arrowExpected, "")
		default:
			h.Among = append(h.Among, d.target(item))
		}
	}
	if len(h.Among) == 1 {
		d.failIfResolving(items[0].position, "one node", "`all`, two nodes or more, or ordered pairs such as n1 -> n2", "a list of nodes heals the links between them")
	}
}

// encode returns the links to restore after a partition as a YAML node: `all`, or a list of nodes
// and links.
func (h *Heal) encode(e encoder) *tree {
	if h.All {
		return newText("all")
	}
	t := e.encodeCopy(h.Among)
	t.items = append(t.items, e.encodeCopy(h.Pairs).items...)
	return t
}

// Cuts returns the sorted links that the partition cuts in a cluster of nodeCount nodes. The
// partition may refer to a node by its name or by a role such as `leader`. Cuts calls resolve for
// each such reference, in order, to get the node's ID, or 0 to ignore the reference. It does not
// call resolve for `rest`, which stands for all remaining nodes.
func (p Cut) Cuts(nodeCount int, resolve func(Target) protocols.NodeID) []network.Pair {
	switch p.Shape {
	case ShapeRing:
		return network.Ring(nodeCount)
	case ShapePairs:
		return ResolvePairs(p.Pairs, resolve)
	case ShapeGroups:
		return network.Split(p.resolveGroups(nodeCount, resolve)...)
	}
	node := resolve(p.Node)
	switch {
	case node == 0:
		return nil
	case p.Shape == ShapeBridge:
		return network.Bridge(nodeCount, node)
	case p.Shape == ShapeMinority:
		return network.Minority(nodeCount, node)
	case p.Shape == ShapeMajority:
		return network.Majority(nodeCount, node)
	}
	panic("spec: unknown partition shape " + string(p.Shape))
}

// resolveGroups returns the node IDs in each group of a partition, in a cluster of nodeCount nodes.
// resolve turns names and roles such as `leader` into IDs. A node that is selected more than once
// belongs to the first group that selects it.
func (p Cut) resolveGroups(nodeCount int, resolve func(Target) protocols.NodeID) [][]protocols.NodeID {
	taken := make([]bool, nodeCount+1)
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
	for id := 1; id <= nodeCount && rest >= 0; id++ {
		if !taken[id] {
			groups[rest] = append(groups[rest], protocols.NodeID(id))
		}
	}
	return groups
}

// ResolvePairs turns links whose ends are node names or roles, such as `leader`, into sorted,
// distinct pairs of node IDs. resolve returns the ID for one end. A link is skipped if either ID is
// 0, or if both are equal.
func ResolvePairs(pairs []TargetPair, resolve func(Target) protocols.NodeID) []network.Pair {
	out := make([]network.Pair, 0, len(pairs))
	for _, p := range pairs {
		pair := network.Pair{From: resolve(p.From), To: resolve(p.To)}
		if pair.From != pair.To && pair.From != 0 && pair.To != 0 {
			out = append(out, pair)
		}
	}
	slices.SortFunc(out, comparePairs)
	return slices.Compact(out)
}

// comparePairs orders links by sender and then by receiver.
func comparePairs(a, b network.Pair) int {
	return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
}
