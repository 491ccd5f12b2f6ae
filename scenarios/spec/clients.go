package spec

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
)

// Client is one session. It has one operation open at a time.
type Client struct {
	ID protocols.ClientID // Clients[i].ID == i+1
	// Its name. Default c1, c2, … in order.
	Name string `yaml:"name" as:"name"`
	// Nodes are asked in turn: the home node (`at`) first, then those of `retry`. After a
	// time-out or a refusal the same request goes to the next; after the last the outcome
	// is recorded. The client is next to the home node: anything cut off from that node is
	// cut off from the client.
	Nodes []protocols.NodeID
	// Outside: it is next to none of them, and no cut separates it from any.
	Outside bool
	// A label for the availability figures. Default: the name of the node.
	Side string `yaml:"side"`
	// How long it waits for one node's answer. Default 2s.
	Timeout time.Duration `yaml:"timeout" above0:"a time-out"`
}

// clientForm holds the keys of a `clients` entry beyond the fields of Client.
type clientForm struct {
	// Creates several clients, with 1, 2, … after the name.
	Count int `yaml:"count,omitempty"`
	// The node next to it, which it asks first, or `outside`: next to none, so that no
	// partition separates it with one. Default: the nodes in turn.
	At string `yaml:"at" as:"name"`
	// Nodes to ask next, in turn, or `all`. Default: none; outside, all.
	Retry []string `yaml:"retry" as:"several name"`
}

const clientsMax = 2000

// clients reads the client sessions: by default one beside each node.
func (d *decoder) clients(t *tree) []Client {
	items := d.items(t, false)
	if len(items) == 0 {
		items = slices.Repeat([]*tree{{kind: kindMapping, place: t.place}}, len(d.run.Servers()))
	}
	var clients []Client
	for _, item := range items {
		client, form := Client{Timeout: 2 * time.Second}, clientForm{Count: 1}
		if !d.structure(item, &client, &form) {
			continue
		}
		if form.Count < 1 || len(clients)+form.Count > clientsMax {
			d.fail(item.at("count"), plural(form.Count, "client"), "1 to "+strconv.Itoa(clientsMax)+" clients in all", "")
			break
		}
		for number := range form.Count {
			next := client
			next.ID = protocols.ClientID(len(clients) + 1)
			d.complete(&next, form, item, number+1)
			if slices.ContainsFunc(clients, func(other Client) bool { return other.Name == next.Name }) {
				d.fail(item.at("name"), "a second client "+quote(next.Name), "each name once", "`name` names a client")
			}
			clients = append(clients, next)
		}
	}
	return clients
}

// complete gives a client, the number'th of its entry, its name, nodes and side.
func (d *decoder) complete(c *Client, form clientForm, t *tree, number int) {
	switch {
	case c.Name == "":
		c.Name = "c" + strconv.Itoa(int(c.ID))
	case t.entry("count") != nil:
		c.Name += strconv.Itoa(number)
	}
	if !namePattern.MatchString(c.Name) {
		d.fail(t.at("name"), "the client name "+quote(c.Name), "a name of at most 40 characters", "")
	}
	if c.Name == Operator {
		d.fail(t.at("name"), "the client name "+quote(c.Name), "another name", "`operator` is the one that carries out `reconfigure`")
	}
	nodes := d.run.Cluster.Nodes
	home := (int(c.ID)-1)%max(len(d.run.Servers()), 1) + 1
	if c.Outside = form.At == outside; form.At != "" && !c.Outside {
		home = int(d.nodeNamed(t.at("at"), form.At))
	}
	switch all := len(form.Retry) == 1 && form.Retry[0] == "all" || c.Outside && len(form.Retry) == 0; {
	case home == 0 || home > len(nodes):
		return // there is no such node
	case all:
		first, count := d.run.alike(home)
		for i := range count {
			c.Nodes = append(c.Nodes, protocols.NodeID(first+(home-first-1+i)%count+1))
		}
	case !c.Outside:
		c.Nodes = append(c.Nodes, protocols.NodeID(home))
	}
	if len(form.Retry) > 0 && form.Retry[0] != "all" {
		for _, item := range d.items(child(t, "retry"), true) {
			c.Nodes = append(c.Nodes, d.node(item))
		}
	}
	switch {
	case t.entry("side") != nil:
	case c.Outside:
		c.Side = outside
	default:
		c.Side = nodes[home-1].Name
	}
}

// outside is the location of clients that are next to no node.
const outside = "outside"

func (c *Client) encode(e encoder) *tree {
	form := clientForm{At: outside, Retry: []string{}}
	for _, node := range c.Nodes {
		form.Retry = append(form.Retry, e.run.Cluster.Nodes[node-1].Name)
	}
	if !c.Outside {
		form.At, form.Retry = form.Retry[0], form.Retry[1:]
	}
	return e.structure(c, &form)
}

// client reads the name of a client; 0 if there is none.
func (d *decoder) client(t *tree) protocols.ClientID {
	name := d.text(t, asName)
	i := slices.IndexFunc(d.run.Clients, func(c Client) bool { return c.Name == name })
	if i < 0 && d.meaning {
		d.unknown(t.place, "client", name, namesOf(d.run.Clients, func(c Client) string { return c.Name }))
	}
	return protocols.ClientID(i + 1)
}

// side checks that some client has a side.
func (d *decoder) side(side string, where place) {
	var known []string
	for _, client := range d.run.Clients {
		if !slices.Contains(known, client.Side) {
			known = append(known, client.Side)
		}
	}
	if !slices.Contains(known, side) {
		d.unknown(where, "side", side, known)
	}
}
