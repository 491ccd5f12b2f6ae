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

// ServiceDiscovery wraps a node that is in a service registry, or that finds others there. Each instance of the
// service has an ephemeral node below registryPath, so it is listed as long as its session lives. A
// balancer watches these (Dubbo on ZooKeeper; today Nacos or Consul, and in Kubernetes the endpoints of a
// service). So the list is a configuration that the instances publish, and a zxid is its version.
type ServiceDiscovery struct {
	Node    protocols.Node
	Session zookeeper.Session
	// KeepLastList makes a balancer use the last non-empty list.
	KeepLastList bool

	// RootExists: there is a node at registryPath. UpToDate: it is registered, or watches. Xid is the call that it waits for, 0 for none.
	RootExists, UpToDate bool
	Xid                  int32
}

const registryPath = "/services"

// Discovered notes that a balancer knows of as many instances as Slot says.
const Discovered protocols.NoteKind = "discovered"

// Step implements protocols.Node.
func (l *ServiceDiscovery) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	relay, finds := l.Node.(*Proxy)
	told, mine := l.Session.Step(now, event, out)
	for _, what := range told {
		switch t := what.(type) {
		case zookeeper.Response:
			if t.Xid != l.Xid {
				continue
			}
			switch l.Xid, l.UpToDate, l.RootExists = 0, l.RootExists, true; {
			case l.UpToDate && !finds:
				if t.Result.Code == tree.OK { // else the node was there already, and nothing has changed
					out.Note(protocols.Note{Kind: notes.ConfigPublished, Slot: uint64(t.Zxid)})
				}
			case l.UpToDate:
				instances := parseInstances(t.Result.Children)
				out.Note(protocols.Note{Kind: notes.ConfigLearned, Slot: uint64(t.Zxid)})
				out.Note(protocols.Note{Kind: Discovered, Slot: uint64(len(instances)), Text: fmt.Sprint(len(instances))})
				if len(instances) > 0 || !l.KeepLastList {
					relay.Backends = instances
				}
			}
		case zookeeper.WatchEvent:
			l.UpToDate = false
		case zookeeper.ConnectionLoss:
			l.Xid = 0
		case zookeeper.SessionExpiry:
			l.Xid, l.UpToDate = 0, false
		}
	}
	if !l.UpToDate && l.Xid == 0 {
		operation := tree.Operation{Op: tree.Create, Path: registryPath, ACL: tree.OpenACL()}
		switch {
		case l.RootExists && finds:
			operation = tree.Operation{Op: tree.GetChildren, Path: registryPath}
		case l.RootExists: // one node a session: that of an earlier one is about to go
			operation.Path += fmt.Sprintf("/%d-%016x", l.Session.Self, l.Session.ID)
			operation.Flags = tree.Ephemeral
		}
		l.Xid, _ = l.Session.Submit(now, operation, operation.Op == tree.GetChildren, out)
	}
	if !mine {
		l.Node.Step(now, event, out)
	}
}

// parseInstances returns the nodes of the names in a registry.
func parseInstances(names []string) (instances []protocols.NodeID) {
	for _, name := range names {
		var id protocols.NodeID
		_, _ = fmt.Sscan(name[:max(strings.IndexByte(name, '-'), 0)], &id)
		instances = append(instances, id)
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// withDiscovery returns a node unchanged or, if the parameters say so, listed in the registry or using it.
func (p *Environment) withDiscovery(node protocols.Node) protocols.Node {
	registry := p.Parameters["registry"]
	if registry == "off" {
		return node
	}
	if !p.IsZooKeeper || p.Parameters["sessions"] == "central" {
		p.Fail("registry", "off: it is for the protocol zookeeper, and for web servers with sessions=sticky or replicated")
	}
	return &ServiceDiscovery{Node: node, Session: p.newSession(20 * p.Tick), KeepLastList: registry == "keep-last"}
}

// registryParameter is a parameter of web servers and balancers.
var registryParameter = protocols.Parameter{
	Name: "registry", Default: "off", Choices: []string{"off", "on", "keep-last"},
	Help: "whether a balancer finds the web servers in a registry, and if so, whether it obeys an empty list or keeps the last one",
}
