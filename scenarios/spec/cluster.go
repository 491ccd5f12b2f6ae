package spec

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Cluster describes the machines in one run of a scenario: their names, which of them vote, and
// their disks and clocks.
type Cluster struct {
	// Nodes is the number of nodes (named n1, n2, …) or a list of their names. Default 3.
	Nodes []Node `yaml:"nodes,omitempty"`
	// Members selects the initial voters: a number of nodes, counted from the first, or a list of
	// names. The other nodes are learners until a `reconfigure` adds them. Default: all nodes.
	Members []protocols.NodeID `yaml:"members,omitempty"`
	// Tick is the unit of the protocol's timeouts. Default 200ms.
	Tick time.Duration `yaml:"tick" above0:"a tick"`
	// Disk describes the disks of all nodes.
	Disk Disk `yaml:"disk"`
	// Clocks sets the skew and drift of clocks, by node name. Default: all clocks are exact.
	Clocks map[string]Clock `yaml:"clocks"`
}

// Node identifies one machine of a Cluster.
type Node struct {
	// ID is the node's index in Cluster.Nodes plus 1.
	ID protocols.NodeID
	// Name is the node's name in the scenario, such as "n1".
	Name string
}

// Disk describes the performance of the nodes' disks.
type Disk struct {
	// Latency is the time that an fsync takes. Default {uniform: [200us, 2ms]}.
	Latency network.Distribution `yaml:"latency"`
}

// Clock describes the error of one node's clock. Drift is stored in parts per million.
type Clock struct {
	// Skew is the clock's offset from true time at the start.
	Skew time.Duration `yaml:"skew" as:"jump"`
	// Drift is the rate at which the clock runs fast, such as 100ppm, or slow, such as -1%.
	Drift int64 `yaml:"drift" as:"drift"`
}

// These constants limit the size of a cluster.
const (
	maxNodes        = 99        // the most nodes that run the protocol
	maxApplications = 2500      // the most nodes in all, including application nodes such as users of a lock
	maxTick         = time.Hour // the longest tick; it keeps timeouts, which are multiples of a tick, from overflowing
)

// decode reads the scenario's section `cluster` from the YAML node t, fills in defaults and adds
// the application nodes. It also checks that the protocol accepts this cluster.
func (c *Cluster) decode(d *decoder, t *tree) {
	*c = Cluster{
		Nodes: nodesNamed(NumberedNames("n", 3)), Tick: 200 * time.Millisecond,
		Disk: Disk{Latency: network.UniformDelay(200*time.Microsecond, 2*time.Millisecond)},
	}
	if d.run.Protocol == NoProtocol {
		c.Nodes = nil
	}
	placed := d.run.Regions.nodes()
	if placed != nil {
		c.Nodes = nodesNamed(placed)
	}
	if !d.decodeStructs(t, c) {
		return
	}
	if placed != nil && (!slices.Equal(c.Names(), placed) || len(d.run.Applications) > 0) {
		d.report(d.document.at("regions"), "`regions` must place all nodes", "leave out `cluster.nodes` and `applications`")
	}
	if d.run.Protocol == NoProtocol && c.Nodes != nil {
		d.report(t.at("nodes"), "`nodes` is not allowed with `protocol: none`, which runs only applications", "")
	}
	if len(d.run.Applications) > 0 {
		d.addApplicationNodes(c)
	}
	if c.Tick > maxTick {
		d.fail(t.at("tick"), c.Tick.String(), "a tick of at most "+maxTick.String(), "")
	}
	if clocks := t.entry("clocks"); clocks != nil {
		d.validateKeys(clocks.value, "node", c.Names())
	}
	d.validateProtocolConfig()
}

// encode returns the scenario's section `cluster` as a YAML node. It omits the nodes that run
// example applications, such as users of a lock, because decoding derives them from the key
// `applications`.
func (c *Cluster) encode(e encoder) *tree {
	written := *c
	if written.Nodes = e.run.Servers(); len(written.Nodes) == 0 {
		written.Nodes = nil
	}
	return e.encodeStructs(&written)
}

// addApplicationNodes appends to the cluster, as non-voters, the nodes that use the protocol as a
// service, such as the users of a distributed lock.
func (d *decoder) addApplicationNodes(c *Cluster) {
	c.Members = c.Voters()
	where := d.document.at("applications")
	names := append(c.Names(), d.run.Applications.names()...)
	if len(names) > maxApplications {
		d.fail(where, plural(len(names), "node")+" with the applications", "2500 at most", "")
	}
	for i, name := range names {
		if i >= len(c.Nodes) && (slices.Contains(names[:i], name) || slices.Contains(reservedNames(), name)) {
			d.fail(where, "the name "+quote(name), "a unique name that is not a role such as leader", "")
		}
	}
	c.Nodes = nodesNamed(names)
}

// IDs returns the IDs of all nodes in ascending order.
func (c *Cluster) IDs() (ids []protocols.NodeID) {
	for _, node := range c.Nodes {
		ids = append(ids, node.ID)
	}
	return ids
}

// Voters returns the IDs of the initial voting members.
func (c *Cluster) Voters() []protocols.NodeID {
	if c.Members == nil {
		return c.IDs()
	}
	return c.Members
}

// Names returns the names of all nodes in order of ID.
func (c *Cluster) Names() []string {
	return namesOf(c.Nodes, func(n Node) string { return n.Name })
}

// nodesNamed returns nodes with the given names and the IDs 1, 2, ….
func nodesNamed(names []string) []Node {
	nodes := make([]Node, len(names))
	for i, name := range names {
		nodes[i] = Node{protocols.NodeID(i + 1), name}
	}
	return nodes
}

// encode returns the node's name as a YAML string.
func (n *Node) encode(encoder) *tree { return newText(n.Name) }

// nodes decodes the cluster's nodes from the YAML value t, which is either their number or a list
// of their names. For an invalid number it reports an error and returns a single node, so that
// decoding can continue.
func (d *decoder) nodes(t *tree) []Node {
	names, count := d.namesOrCount(t)
	switch {
	case !d.resolving:
		return nil
	case count < 1 || count > maxNodes:
		d.fail(t.position, plural(count, "node"), "1 to 99 nodes", "")
		return nodesNamed(NumberedNames("n", 1))
	case t.kind == kindNumber:
		return nodesNamed(NumberedNames("n", count))
	}
	for i, name := range names {
		if slices.Contains(reservedNames(), name) {
			d.fail(t.items[i].position, "the node name "+quote(name), "a name that does not stand for a role", "")
		}
	}
	d.rejectDuplicates(t.items, "a second node %s", "each name once")
	return nodesNamed(names)
}

// namesOrCount decodes the YAML node t as either a list of names or a number. For a list it returns
// the names and their count. For a number it returns nil and that number.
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
	d.fail(t.position, t.describe(), "a number of nodes or a list of their names", "")
	return nil, 0
}

// rejectDuplicates reports an error for every item of a YAML list that repeats an earlier one. The
// error reads "found X, expected Y". X is fmt.Sprintf(foundFormat, the item's text), and Y is the
// argument expected.
func (d *decoder) rejectDuplicates(items []*tree, foundFormat, expected string) {
	seen := make(map[string]bool, len(items))
	for _, item := range items {
		if seen[item.text] {
			d.fail(item.position, fmt.Sprintf(foundFormat, quote(item.text)), expected, "")
		}
		seen[item.text] = true
	}
}

// node decodes the name of a cluster node from the YAML value t. It returns the node's ID, or 0 if
// the name is unknown.
func (d *decoder) node(t *tree) protocols.NodeID {
	return d.nodeNamed(t.position, d.text(t, asName))
}

// nodeNamed returns the ID of the node with the given name. For an unknown name it returns 0 and
// reports an error at the given position in the scenario file, unless the decoder is only checking
// syntax.
func (d *decoder) nodeNamed(where position, name string) protocols.NodeID {
	nodes := d.run.Cluster.Nodes
	i := slices.IndexFunc(nodes, func(n Node) bool { return n.Name == name })
	if i < 0 && d.resolving && d.run.Regions.find(name) != nil {
		d.fail(where, "the region "+quote(name), "a single node", "")
	} else if i < 0 && d.resolving {
		d.failUnknown(where, "node", name, append(d.run.Regions.names(), d.run.Cluster.Names()...))
	}
	return protocols.NodeID(i + 1)
}

// members decodes `cluster.members` and returns the sorted IDs of the initial voters.
func (d *decoder) members(t *tree) []protocols.NodeID {
	if t.kind == kindSequence {
		t = &tree{kind: kindSequence, position: t.position, items: d.expandRegions(t.items)}
	}
	_, count := d.namesOrCount(t)
	nodes := len(d.run.Cluster.Nodes)
	switch {
	case !d.resolving:
		return nil
	case d.protocol.Name != "" && !d.protocol.SupportsLearners:
		d.report(t.position, "`members` is not allowed with "+d.protocol.Name+", in which every node votes", "")
		return nil
	case t.kind == kindNumber && (count < 1 || count > nodes):
		d.fail(t.position, plural(count, "member"), "1 to "+strconv.Itoa(nodes)+", as many as there are nodes", "")
		return nil
	case count == 0:
		d.fail(t.position, "no members", "at least one", "")
	}
	members := make([]protocols.NodeID, count)
	for i := range members {
		members[i] = protocols.NodeID(i + 1)
		if t.kind == kindSequence {
			members[i] = d.node(t.items[i])
		}
	}
	d.rejectDuplicates(t.items, "the member %s a second time", "each node once")
	slices.Sort(members)
	return members
}

// reservedNames returns the words that cannot be node names, because scenarios use them to select
// nodes, such as "leader" and "all".
func reservedNames() []string {
	return append(toStrings(Leader, Follower, AnyNode, ThatNode, Spare, Rest), "all", outside)
}

// validateProtocolConfig reports an error if the run's protocol does not accept its cluster and its
// parameters.
func (d *decoder) validateProtocolConfig() {
	if len(d.problems) == 0 && d.run.Program != nil {
		if builtin := d.vocabulary.Programs.Builtin(d.run.Program.Path); builtin != nil {
			d.validateBuiltinSettings(builtin)
			return
		}
	}
	d.supplyRegions()
	d.validateConfig(d.protocol, d.protocolConfig(nil), child(d.document, "parameters"))
}

// protocolConfig returns the configuration of a node of the run that has the given parameters of its own.
func (d *decoder) protocolConfig(own map[string]string) protocols.Config {
	config := protocols.Config{
		Nodes: d.run.Cluster.IDs(), Members: d.run.Cluster.Members, Tick: d.run.Cluster.Tick, Parameters: map[string]string{},
	}
	for _, p := range d.protocol.Parameters {
		config.Parameters[p.Name] = p.Default
	}
	config.Parameters = Overlay(config.Parameters, d.run.Parameters, own)
	return config
}

// validateConfig constructs every node once and reports the first error that the protocol returns,
// such as a parameter that is out of range or conflicts with another. given is the YAML mapping with
// the parameters that the document sets, or nil.
func (d *decoder) validateConfig(protocol protocols.Protocol, config protocols.Config, given *tree) {
	if err := d.tryConfig(protocol, config); err != nil {
		d.reportConfigError(protocol, err, given)
	}
}

// tryConfig constructs every node once and returns the first error. It does nothing after an earlier problem.
func (d *decoder) tryConfig(protocol protocols.Protocol, config protocols.Config) error {
	if len(d.problems) > 0 || protocol.New == nil {
		return nil
	}
	for _, id := range config.Nodes {
		config.Self, config.Machine = id, kv.Factory(protocol, nil)()
		if _, err := protocol.New(config); err != nil {
			return err
		}
	}
	return nil
}

// reportConfigError reports an error from the protocol's constructor, at the position of the
// offending parameter if the YAML mapping given sets it.
func (d *decoder) reportConfigError(protocol protocols.Protocol, err error, given *tree) {
	wrong, ok := errors.AsType[*protocols.ParameterError](err)
	if !ok {
		d.report(d.clusterPosition(), protocol.Name+" does not accept this cluster with these parameters", err.Error())
		return
	}
	where := d.clusterPosition()
	for _, name := range append([]string{wrong.Name}, wrong.With...) {
		if given != nil && given.entry(name) != nil {
			where = given.at(name)
			break
		}
	}
	d.fail(where, "the parameter "+wrong.Name+" as "+quote(wrong.Value), wrong.Must, parameterHelp(protocol, wrong.Name))
}

// clusterPosition returns where a scenario file describes its cluster, for an error about the
// cluster as a whole. That is the first of these keys that the file has: `cluster.members`,
// `cluster.nodes`, `protocol`.
func (d *decoder) clusterPosition() position {
	if cluster := child(d.document, "cluster"); cluster != nil {
		for _, key := range []string{"members", "nodes"} {
			if value := child(cluster, key); value != nil {
				return value.position
			}
		}
	}
	return d.document.at("protocol")
}

// parameterHelp returns the help text and default of a protocol parameter, or "" for an unknown
// name.
func parameterHelp(protocol protocols.Protocol, name string) string {
	at := slices.IndexFunc(protocol.Parameters, func(p protocols.Parameter) bool { return p.Name == name })
	if at < 0 {
		return ""
	}
	p := protocol.Parameters[at]
	return name + ": " + p.Help + "; default " + quote(p.Default)
}
