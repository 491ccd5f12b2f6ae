package recipes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Listed wraps a node that is in a service registry, or that finds others there. Each instance of the
// service has an ephemeral node below registryPath, so it is listed as long as its session lives. A
// balancer watches these (Dubbo on ZooKeeper; today Nacos or Consul, and in Kubernetes the endpoints of a
// service). So the list is a configuration that the instances publish, and a zxid is its version.
type Listed struct {
	Node    protocols.Node
	Session zookeeper.Session
	// Keeps makes a balancer use the last non-empty list.
	Keeps bool

	// Rooted: there is a node at registryPath. Done: it is registered, or watches. Xid is the call that it waits for, 0 for none.
	Rooted, Done bool
	Xid          int32
}

const registryPath = "/services"

// Discovered notes that a balancer knows of as many instances as Slot says.
const Discovered protocols.NoteKind = "discovered"

// Step implements protocols.Node.
func (l *Listed) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	relay, finds := l.Node.(*Relay)
	told, mine := l.Session.Step(now, event, out)
	for _, what := range told {
		switch t := what.(type) {
		case zookeeper.Answer:
			if t.Xid != l.Xid {
				continue
			}
			switch l.Xid, l.Done, l.Rooted = 0, l.Rooted, true; {
			case l.Done && !finds:
				if t.Result.Code == tree.OK { // else the node was there already, and nothing has changed
					out.Note(protocols.Note{Kind: notes.ConfigPublished, Slot: uint64(t.Zxid)})
				}
			case l.Done:
				instances := listed(t.Result.Children)
				out.Note(protocols.Note{Kind: notes.ConfigLearned, Slot: uint64(t.Zxid)})
				out.Note(protocols.Note{Kind: Discovered, Slot: uint64(len(instances)), Text: fmt.Sprint(len(instances))})
				if len(instances) > 0 || !l.Keeps {
					relay.Behind = instances
				}
			}
		case zookeeper.Event:
			l.Done = false
		case zookeeper.Lost:
			l.Xid = 0
		case zookeeper.Expired:
			l.Xid, l.Done = 0, false
		}
	}
	if !l.Done && l.Xid == 0 {
		operation := tree.Operation{Op: tree.Create, Path: registryPath, ACL: tree.Open()}
		switch {
		case l.Rooted && finds:
			operation = tree.Operation{Op: tree.GetChildren, Path: registryPath}
		case l.Rooted: // one node a session: that of an earlier one is about to go
			operation.Path += fmt.Sprintf("/%d-%016x", l.Session.Self, l.Session.ID)
			operation.Flags = tree.Ephemeral
		}
		l.Xid, _ = l.Session.Call(now, operation, operation.Op == tree.GetChildren, out)
	}
	if !mine {
		l.Node.Step(now, event, out)
	}
}

// listed returns the nodes of the names in a registry.
func listed(names []string) (instances []protocols.NodeID) {
	for _, name := range names {
		var id protocols.NodeID
		_, _ = fmt.Sscan(name[:max(strings.IndexByte(name, '-'), 0)], &id)
		instances = append(instances, id)
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// registered returns a node unchanged or, if the parameters say so, listed in the registry or using it.
func (p *Place) registered(node protocols.Node) protocols.Node {
	registry := p.Parameters["registry"]
	if registry == "off" {
		return node
	}
	if !p.Znodes || p.Parameters["sessions"] == "central" {
		p.Fail("registry", "off: it is for the protocol zookeeper, and for web servers with sessions=sticky or replicated")
	}
	return &Listed{Node: node, Session: p.session(20 * p.Tick), Keeps: registry == "kept"}
}

// registryParameter is a parameter of web servers and balancers.
var registryParameter = protocols.Parameter{
	Name: "registry", Default: "off", Choices: []string{"off", "obeyed", "kept"},
	Help: "whether a balancer finds the web servers in a registry, and if so, whether it obeys an empty list or keeps the last one",
}
