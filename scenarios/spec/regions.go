package spec

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Region is a place with nodes or clients, such as a data centre or an availability zone.
type Region struct {
	// Name is the region's key in `regions`.
	Name string
	// Nodes names its nodes. It is empty if the region has only clients.
	Nodes []string
}

// Regions lists the regions of a run in file order.
type Regions []Region

// delayWithinRegion is the default of `links.delay` in a run with regions.
const delayWithinRegion = 250 * time.Microsecond

func (r *Regions) decode(d *decoder, t *tree) {
	if *r = nil; !d.requireMapping(t) {
		return
	}
	taken := reservedNames()
	for _, e := range t.entries {
		nodes, count := d.namesOrCount(e.value)
		if len(r.nodes())+count > maxNodes || count > maxNodes || len(*r) == maxNodes {
			d.report(e.position, "there may be at most "+strconv.Itoa(maxNodes)+" regions, and as many nodes in all", "")
			return
		}
		if nodes == nil && count > 0 {
			nodes = NumberedNames(e.key, count)
		}
		for _, name := range append([]string{e.key}, nodes...) {
			if !namePattern().MatchString(name) {
				d.fail(e.position, quote(name), nameRule, "")
				break
			} else if slices.Contains(taken, name) {
				d.fail(e.position, "the name "+quote(name), "a name that no other region, node or role has", "")
			}
			taken = append(taken, name)
		}
		*r = append(*r, Region{e.key, nodes})
	}
	if len(r.nodes()) == 0 {
		d.failIfResolving(t.position, "regions without any node", "at least one node", "")
	}
}

func (r *Regions) encode(encoder) *tree {
	t := newMapping()
	for _, region := range *r {
		t.put(region.Name, sequenceOf(region.Nodes, newText))
	}
	return t
}

func (r Regions) nodes() (names []string) {
	for _, region := range r {
		names = append(names, region.Nodes...)
	}
	return names
}

func (r Regions) names() []string {
	return namesOf(r, func(region Region) string { return region.Name })
}

// find returns the named region, or nil.
func (r Regions) find(name string) *Region {
	if i := slices.Index(r.names(), name); i >= 0 {
		return &r[i]
	}
	return nil
}

// nodesOf returns the nodes of the named region. Any other name stands for itself.
func (r Regions) nodesOf(name string) []string {
	if region := r.find(name); region != nil {
		return region.Nodes
	}
	return []string{name}
}

// expandRegions replaces each region in a list of nodes by its nodes.
func (d *decoder) expandRegions(items []*tree) (expanded []*tree) {
	if !d.resolving || d.run.Regions == nil {
		return items
	}
	for _, item := range items {
		for _, name := range d.run.Regions.nodesOf(item.text) {
			node := *item
			node.text = name
			expanded = append(expanded, &node)
		}
	}
	return expanded
}

// RegionOf returns the name of a node's region, or "" if the run has no regions.
func (r *Run) RegionOf(node protocols.NodeID) string {
	for _, region := range r.Regions {
		if slices.Contains(region.Nodes, r.Cluster.Nodes[node-1].Name) {
			return region.Name
		}
	}
	return ""
}

// supplyRegions passes the run's regions to a protocol that needs them. The run may repeat them in that parameter,
// as a rendered one does. It must not contradict them, or a local quorum would span the network's regions.
func (d *decoder) supplyRegions() {
	const name = protocols.RegionsParameter
	at := slices.IndexFunc(d.protocol.Parameters, func(p protocols.Parameter) bool { return p.Name == name })
	if at < 0 || d.run.Regions == nil {
		return
	}
	config := d.protocolConfig(map[string]string{name: d.protocol.Parameters[at].Default})
	if wrong, ok := errors.AsType[*protocols.ParameterError](d.tryConfig(d.protocol, config)); !ok || wrong.Name != name {
		return
	}
	regions := strings.Join(namesOf(config.Voters(), d.run.RegionOf), ",")
	if given := d.run.Parameters[name]; given != "" && given != regions {
		wrong := &protocols.ParameterError{Name: name, Value: given, Must: quote(regions) + ", which follows from `regions` and may be left out"}
		d.reportConfigError(d.protocol, wrong, child(d.document, "parameters"))
		return
	}
	d.run.Parameters[name] = regions
}

// RoundTrips holds the round-trip time between each two regions. The keys have the form "a <-> b", in alphabetical order.
type RoundTrips map[string]time.Duration

func regionPair(a, b string) string { return min(a, b) + " <-> " + max(a, b) }

// Delay returns the one-way delay between two regions. It is 0 if they are the same, or if one is "".
func (r RoundTrips) Delay(a, b string) time.Duration { return r[regionPair(a, b)] / 2 }

func (r *RoundTrips) decode(d *decoder, t *tree) {
	if *r = (RoundTrips{}); !d.requireMapping(t) {
		return
	}
	for _, e := range t.entries {
		a, b, isTwoWay, ok := cutArrow(e.key)
		if _, isRepeated := (*r)[regionPair(a, b)]; !ok || !isTwoWay || a == b || isRepeated {
			d.fail(e.position, quote(e.key), "each pair of regions once, such as east <-> west", "`links.delay` is the delay within a region")
			continue
		}
		d.validateRegion(a, e.position)
		d.validateRegion(b, e.position)
		(*r)[regionPair(a, b)] = time.Duration(d.number(e.value, "duration"))
	}
}

func (d *decoder) validateRegion(name string, where position) {
	if d.resolving && d.run.Regions == nil {
		d.report(where, "the run has no `regions`", "for example regions: {east: 2, west: 1}")
	} else if d.resolving && d.run.Regions.find(name) == nil {
		d.failUnknown(where, "region", name, d.run.Regions.names())
	}
}

// connectRegions gives the links between regions their delays, except those that the scenario lists itself.
func (d *decoder) connectRegions(l *Links, isListed map[network.Pair]bool) {
	run := d.run
	for i, a := range run.Regions {
		for _, b := range run.Regions[i+1:] {
			if _, isGiven := run.RoundTrips[regionPair(a.Name, b.Name)]; !isGiven && len(a.Nodes)+len(b.Nodes) > 0 {
				d.report(d.document.at("regions"), "`round-trips` lacks "+regionPair(a.Name, b.Name), "for example round-trips: {"+regionPair(a.Name, b.Name)+": 60ms}")
			}
		}
	}
	for _, from := range run.Servers() {
		for _, to := range run.Servers() {
			if pair := (network.Pair{From: from.ID, To: to.ID}); !isListed[pair] && run.RegionOf(from.ID) != run.RegionOf(to.ID) {
				l.Between = append(l.Between, LinkConditions{pair, run.defaultConditions(pair)})
			}
		}
	}
}

// defaultConditions returns the conditions of a link unless `links.between` changes them.
func (r *Run) defaultConditions(link network.Pair) network.Conditions {
	conditions := r.Links.Default
	if link.From != 0 && link.To != 0 && r.RegionOf(link.From) != r.RegionOf(link.To) {
		conditions.Delay = network.ConstantDelay(r.RoundTrips.Delay(r.RegionOf(link.From), r.RegionOf(link.To)))
	}
	return conditions
}

// sortByDistance puts the nodes that are nearest to a region first.
func (r *Run) sortByDistance(nodes []protocols.NodeID, region string) {
	slices.SortStableFunc(nodes, func(a, b protocols.NodeID) int {
		return cmp.Compare(r.RoundTrips.Delay(region, r.RegionOf(a)), r.RoundTrips.Delay(region, r.RegionOf(b)))
	})
}

// PlaceOf returns the node whose partitions a client shares, or 0 if there is none. A region without nodes belongs to the
// group `rest` of every partition.
func (r *Run) PlaceOf(c *Client) protocols.NodeID {
	if !c.Outside {
		return c.Nodes[0]
	}
	for _, node := range r.Servers() {
		leavesRest := func(e Entry) bool {
			partition, isPartition := e.Action.(Partition)
			return isPartition && !partition.keepsInRest(node.ID)
		}
		if c.Region != "" && !slices.ContainsFunc(r.Timeline, leavesRest) {
			return node.ID
		}
	}
	return 0
}

// keepsInRest reports whether a node is certain to be in the group `rest`.
func (p Cut) keepsInRest(node protocols.NodeID) bool {
	mayBeNode := func(t Target) bool { return t.Node == node || t.Node == 0 && t.Role != Rest }
	isEmpty := func(group []Target) bool { return len(group) == 0 }
	return p.Shape == ShapeGroups && !slices.ContainsFunc(slices.Concat(p.Groups...), mayBeNode) && !slices.ContainsFunc(p.Groups, isEmpty)
}

// validateRemoteClients refuses a partition of which it is not known how it affects the clients in a region without nodes.
func (d *decoder) validateRemoteClients() {
	for i := range d.run.Clients {
		if c := &d.run.Clients[i]; c.Outside && c.Region != "" && d.run.PlaceOf(c) == 0 {
			d.report(d.document.at("regions"), "the run "+d.run.Name+" has a partition that cannot be applied to the clients in "+c.Region+", which has no node",
				"such clients stay with the nodes that no partition names; crash a region instead, or add a learner to "+c.Region)
		}
	}
}
