package spec

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Cluster is the machines.
type Cluster struct {
	// How many nodes (named n1, n2, …), or a list of their names. Default 3.
	Nodes []Node `yaml:"nodes,omitempty"`
	// Who votes at the start: how many of the first nodes, or a list of names. The others
	// follow without a vote, until a reconfigure makes them members. Default: all.
	Members []protocols.NodeID `yaml:"members,omitempty"`
	// Unit of the protocol's timeouts. Default 200ms.
	Tick time.Duration `yaml:"tick" above0:"a tick"`
	// The disks.
	Disk Disk `yaml:"disk"`
	// Clocks that are wrong, by node.
	Clocks map[string]Clock `yaml:"clocks"`
}

// Node is one machine; Cluster.Nodes[i].ID == i+1.
type Node struct {
	ID   protocols.NodeID
	Name string
}

// Disk is how the disks behave.
type Disk struct {
	// How long a force (fsync) takes. Default {uniform: [200us, 2ms]}.
	Latency network.Distribution `yaml:"latency"`
}

// Clock is how wrong a clock is; Drift is in parts per million.
type Clock struct {
	// What the clock shows at the start.
	Skew time.Duration `yaml:"skew" as:"jump"`
	// By how much it runs too fast, such as 100ppm or -1%.
	Drift int64 `yaml:"drift" as:"drift"`
}

const (
	nodesMax        = 99        // that replicate something
	applicationsMax = 2500      // with the nodes that they use
	tickMax         = time.Hour // its multiples stay below durationMax
)

func (c *Cluster) decode(d *decoder, t *tree) {
	*c = Cluster{
		Nodes: nodesNamed(numbered("n", 3)), Tick: 200 * time.Millisecond,
		Disk: Disk{Latency: network.UniformDelay(200*time.Microsecond, 2*time.Millisecond)},
	}
	if d.run.Protocol == NoProtocol {
		c.Nodes = nil
	}
	if !d.structure(t, c) {
		return
	}
	if d.run.Protocol == NoProtocol && c.Nodes != nil {
		d.fail(t.at("nodes"), "nodes without a task", "no `nodes`: without a protocol there are only the applications", "")
	}
	if len(d.run.Applications) > 0 {
		d.lodge(c)
	}
	if c.Tick > tickMax {
		d.fail(t.at("tick"), c.Tick.String(), "a tick of at most "+tickMax.String(), "")
	}
	if clocks := t.entry("clocks"); clocks != nil {
		d.checkKeys(clocks.value, "node", c.Names())
	}
	d.tryProtocol()
}

// encode leaves out the applications, which are added when it is read.
func (c *Cluster) encode(e encoder) *tree {
	written := *c
	if written.Nodes = e.run.Servers(); len(written.Nodes) == 0 {
		written.Nodes = nil
	}
	return e.structure(&written)
}

// lodge adds the applications to the nodes. They do not vote.
func (d *decoder) lodge(c *Cluster) {
	c.Members = c.Voters()
	where := d.document.at("applications")
	names := append(c.Names(), d.run.Applications.names()...)
	if len(names) > applicationsMax {
		d.fail(where, plural(len(names), "node")+" with the applications", "2500 at most", "")
	}
	for i, name := range names {
		if i >= len(c.Nodes) && (slices.Contains(names[:i], name) || slices.Contains(reserved(), name)) {
			d.fail(where, "the name "+quote(name), "a name that no other node has, and that does not stand for a role", "")
		}
	}
	c.Nodes = nodesNamed(names)
}

// IDs lists the nodes.
func (c *Cluster) IDs() (ids []protocols.NodeID) {
	for _, node := range c.Nodes {
		ids = append(ids, node.ID)
	}
	return ids
}

// Voters returns who votes at the start.
func (c *Cluster) Voters() []protocols.NodeID {
	if c.Members == nil {
		return c.IDs()
	}
	return c.Members
}

// Names lists the names of the nodes.
func (c *Cluster) Names() []string {
	return namesOf(c.Nodes, func(n Node) string { return n.Name })
}

func nodesNamed(names []string) []Node {
	nodes := make([]Node, len(names))
	for i, name := range names {
		nodes[i] = Node{protocols.NodeID(i + 1), name}
	}
	return nodes
}

func (n *Node) encode(encoder) *tree { return textual(n.Name) }

// nodes reads a number of nodes or their names; for an invalid number it returns one node.
func (d *decoder) nodes(t *tree) []Node {
	names, count := d.namesOrCount(t)
	switch {
	case !d.meaning:
		return nil
	case count < 1 || count > nodesMax:
		d.fail(t.place, plural(count, "node"), "1 to 99 nodes", "")
		return nodesNamed(numbered("n", 1))
	case t.kind == kindNumber:
		return nodesNamed(numbered("n", count))
	}
	for i, name := range names {
		if slices.Contains(reserved(), name) {
			d.fail(t.items[i].place, "the node name "+quote(name), "a name that does not stand for a role", "")
		}
	}
	d.once(t.items, "a second node %s", "each name once")
	return nodesNamed(names)
}

// namesOrCount reads a number of nodes, or a list of names and how many they are.
func (d *decoder) namesOrCount(t *tree) (names []string, count int) {
	switch t.kind {
	case kindSequence:
		for _, item := range t.items {
			names = append(names, d.text(item, asName))
		}
		return names, len(names)
	case kindNumber:
		return nil, int(d.number(t, "whole"))
	}
	d.fail(t.place, t.describe(), "a number of nodes or a list of their names", "")
	return nil, 0
}

// once refuses duplicates in a list; again is the message, with %s for the text.
func (d *decoder) once(items []*tree, again, expected string) {
	seen := make(map[string]bool, len(items))
	for _, item := range items {
		if seen[item.text] {
			d.fail(item.place, fmt.Sprintf(again, quote(item.text)), expected, "")
		}
		seen[item.text] = true
	}
}

// node reads the name of a node; 0 if there is none.
func (d *decoder) node(t *tree) protocols.NodeID {
	return d.nodeNamed(t.place, d.text(t, asName))
}

func (d *decoder) nodeNamed(where place, name string) protocols.NodeID {
	nodes := d.run.Cluster.Nodes
	i := slices.IndexFunc(nodes, func(n Node) bool { return n.Name == name })
	if i < 0 && d.meaning {
		d.unknown(where, "node", name, d.run.Cluster.Names())
	}
	return protocols.NodeID(i + 1)
}

// members reads who votes at the start.
func (d *decoder) members(t *tree) []protocols.NodeID {
	_, count := d.namesOrCount(t)
	nodes := len(d.run.Cluster.Nodes)
	switch {
	case !d.meaning:
		return nil
	case d.protocol.Name != "" && !d.protocol.SupportsLearners:
		d.fail(t.place, "members among the nodes", "no `members`, for with "+d.protocol.Name+" every node votes", "")
		return nil
	case t.kind == kindNumber && (count < 1 || count > nodes):
		d.fail(t.place, plural(count, "member"), "1 to "+strconv.Itoa(nodes)+", as many as there are nodes", "")
		return nil
	case count == 0:
		d.fail(t.place, "no members", "at least one", "")
	}
	members := make([]protocols.NodeID, count)
	for i := range members {
		members[i] = protocols.NodeID(i + 1)
		if t.kind == kindSequence {
			members[i] = d.node(t.items[i])
		}
	}
	d.once(t.items, "the member %s a second time", "each node once")
	slices.Sort(members)
	return members
}

// reserved lists the words that stand for nodes to be found at run time.
func reserved() []string {
	return append(texts(Leader, Follower, AnyNode, Spare, Rest), "all", outside)
}
