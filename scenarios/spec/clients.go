package spec

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
)

// Client is one client session. It has at most one pending operation.
type Client struct {
	// ID is the client's index in Run.Clients plus 1.
	ID protocols.ClientID
	// Name is the client's name. Default c1, c2, … in order.
	Name string `yaml:"name" as:"name"`
	// Nodes lists the nodes that the client tries in order: its home node (`at`), then those in
	// `retry`. After a timeout or a refusal the client sends the same request to the next node, and
	// after the last node it records the outcome. The client is located at its home node, so a
	// partition affects both alike.
	Nodes []protocols.NodeID
	// Outside reports whether the client has no home node; see Run.PlaceOf.
	Outside bool
	// Region is the name of the client's region, or "".
	Region string
	// Side is the label under which the client's availability is measured. Default: the name of its
	// region or else of its home node.
	Side string `yaml:"side"`
	// Timeout is how long the client waits for one node's reply. Default 2s.
	Timeout time.Duration `yaml:"timeout" above0:"a timeout"`
	// SameAs names an earlier client that this one is, after a move to another node. Histories have both as one
	// session, so that read-your-writes and monotonic reads span the move.
	SameAs string `yaml:"same-as,omitempty" as:"name"`
	// Pool names a pool of connections. Its clients leave a node that has let one of them time out, and begin their
	// requests at the one that then answers. `report` gives each client a pool. Default: every request begins at the first node.
	Pool string `yaml:"pool,omitempty" as:"name"`
	// IsFinalReader marks a client that the lab has added to read all keys at the end; see the property final-reads. It repeats
	// each read until the time for recovery is up, and the run waits for it. Default false.
	IsFinalReader bool `yaml:"final-reader,omitempty"`
}

// clientForm holds the YAML keys that describe a client in a scenario file but are not fields of
// Client, such as `count`. The decoder derives fields of Client from them.
type clientForm struct {
	// Count creates several clients and appends 1, 2, … to their name.
	Count int `yaml:"count,omitempty"`
	// At is the client's home node, which it tries first and whose partitions it shares. With
	// `outside` the client has no home node and no partition affects it. It may be a region. Default: the
	// nodes in round-robin order.
	At string `yaml:"at" as:"name"`
	// Retry lists the nodes to try next, or `all`, the nearest first. Default: none, or the other nodes of the
	// region in `at`, or all for a client without a home node.
	Retry []string `yaml:"retry" as:"several name"`
}

// maxClients is the maximum number of clients in a run.
const maxClients = 2000

// clients decodes a scenario's section `clients` from the YAML node t. If the section is empty, it
// returns one client for each server.
func (d *decoder) clients(t *tree) []Client {
	items := d.items(t, false)
	if len(items) == 0 {
		items = slices.Repeat([]*tree{{kind: kindMapping, position: t.position}}, len(d.run.Servers()))
	}
	var clients []Client
	for _, item := range items {
		client, form := Client{Timeout: 2 * time.Second}, clientForm{Count: 1}
		if !d.decodeStructs(item, &client, &form) {
			continue
		}
		if form.Count < 1 || len(clients)+form.Count > maxClients {
			d.fail(item.at("count"), plural(form.Count, "client"), "1 to "+strconv.Itoa(maxClients)+" clients in all", "")
			break
		}
		for number := range form.Count {
			next := client
			next.ID = protocols.ClientID(len(clients) + 1)
			d.completeClient(&next, form, item, number+1)
			if slices.ContainsFunc(clients, func(other Client) bool { return other.Name == next.Name }) {
				d.fail(item.at("name"), "a second client "+quote(next.Name), "each name once", "`name` names a client")
			}
			d.validateSameAs(&next, clients, item)
			clients = append(clients, next)
		}
	}
	return clients
}

// validateSameAs checks that c.SameAs, if it is set, names one of the earlier clients that has no SameAs itself.
func (d *decoder) validateSameAs(c *Client, earlier []Client, t *tree) {
	if c.SameAs == "" {
		return
	}
	originals := slices.DeleteFunc(slices.Clone(earlier), func(other Client) bool { return other.SameAs != "" })
	d.requireKnown(t.at("same-as"), "earlier client", c.SameAs, clientNames(originals))
}

// completeClient fills in c.Name, c.Nodes (the nodes that the client may contact) and c.Side (its
// group in reports). t is the item of the scenario's YAML list of clients that declares c, and the
// argument `form` holds the decoded keys of t. One item may declare several clients; `number` is
// the position of c among them, starting at 1.
func (d *decoder) completeClient(c *Client, form clientForm, t *tree, number int) {
	switch {
	case c.Name == "":
		c.Name = "c" + strconv.Itoa(int(c.ID))
	case t.entry("count") != nil:
		c.Name += strconv.Itoa(number)
	}
	if !namePattern().MatchString(c.Name) {
		d.fail(t.at("name"), "the client name "+quote(c.Name), "a name of at most 40 characters", "")
	}
	if c.Name == Operator {
		d.fail(t.at("name"), "the client name "+quote(c.Name), "another name", "`operator` is the one that carries out `reconfigure`")
	}
	nodes := d.run.Cluster.Nodes
	home := d.placeClient(c, form.At, t.at("at"))
	switch all := len(form.Retry) == 1 && form.Retry[0] == "all" || c.Outside && len(form.Retry) == 0; {
	case home == 0 || home > len(nodes):
		return // The node is unknown.
	case all:
		first, count := d.run.peerGroup(home)
		for i := range count {
			c.Nodes = append(c.Nodes, protocols.NodeID(first+(home-first-1+i)%count+1))
		}
		d.run.sortByDistance(c.Nodes, c.Region)
	case !c.Outside:
		c.Nodes = append(c.Nodes, protocols.NodeID(home))
		for _, node := range nodes {
			if form.At != "" && t.entry("retry") == nil && d.run.RegionOf(node.ID) == form.At && int(node.ID) != home {
				c.Nodes = append(c.Nodes, node.ID)
			}
		}
	}
	if len(form.Retry) > 0 && form.Retry[0] != "all" {
		for _, item := range d.expandRegions(d.items(child(t, "retry"), true)) {
			c.Nodes = append(c.Nodes, d.node(item))
		}
	}
	if len(c.Nodes) == 0 {
		d.fail(t.at("retry"), "no node to try", "at least one", "")
	}
	switch {
	case t.entry("side") != nil:
	case c.Region != "":
		c.Side = c.Region
	case c.Outside:
		c.Side = outside
	default:
		c.Side = nodes[home-1].Name
	}
}

// placeClient sets c.Outside and c.Region from the key `at`. It returns the client's home node or, if it has none, the node
// that it prefers among those that are equally near. The result is 0 if the name is unknown.
func (d *decoder) placeClient(c *Client, at string, where position) (home int) {
	home = (int(c.ID)-1)%max(len(d.run.Servers()), 1) + 1
	candidates := d.run.Regions.nodesOf(at)
	switch {
	case at == outside:
		c.Outside = true
	case len(candidates) == 0:
		c.Outside = true
		c.Region = at
	case at != "":
		home = int(d.nodeNamed(where, candidates[(int(c.ID)-1)%len(candidates)]))
	}
	if !c.Outside && home != 0 && home <= len(d.run.Cluster.Nodes) {
		c.Region = d.run.RegionOf(protocols.NodeID(home))
	}
	return home
}

// outside is the word with which a scenario places a client at no node (`at: outside`), so that no
// network partition affects the client.
const outside = "outside"

// encode returns the client as an item of the scenario's section `clients`.
func (c *Client) encode(e encoder) *tree {
	form := clientForm{At: cmp.Or(c.Region, outside), Retry: []string{}}
	for _, node := range c.Nodes {
		form.Retry = append(form.Retry, e.run.Cluster.Nodes[node-1].Name)
	}
	if !c.Outside {
		form.At, form.Retry = form.Retry[0], form.Retry[1:]
	}
	return e.encodeStructs(c, &form)
}

// client decodes a client's name from the YAML node t and returns the client's ID, or 0 if the name
// is unknown.
func (d *decoder) client(t *tree) protocols.ClientID {
	name := d.text(t, asName)
	i := slices.IndexFunc(d.run.Clients, func(c Client) bool { return c.Name == name })
	if i < 0 && d.resolving {
		d.failUnknown(t.position, "client", name, clientNames(d.run.Clients))
	}
	return protocols.ClientID(i + 1)
}

// validateSide reports an error at where unless side is the name of a side, a group of clients
// whose availability is measured together.
func (d *decoder) validateSide(side string, where position) {
	var known []string
	for _, client := range d.run.Clients {
		if !slices.Contains(known, client.Side) {
			known = append(known, client.Side)
		}
	}
	d.requireKnown(where, "side", side, known)
}

func clientNames(clients []Client) []string {
	return namesOf(clients, func(c Client) string { return c.Name })
}
