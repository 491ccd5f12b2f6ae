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

// ServiceDiscovery wraps a web server or a load balancer to add ZooKeeper-based service discovery,
// as in Dubbo and Curator. A web server is registered under an ephemeral znode, so that it is
// listed as long as its session lasts. A load balancer watches the list of registered servers and
// uses them as its backends.
//
// The invariant checkers treat that list as a shared configuration whose version is a zxid.
type ServiceDiscovery struct {
	// Node is the wrapped node.
	Node protocols.Node
	// Session is the node's session with the coordination service.
	Session zookeeper.Session
	// KeepLastList is true if a proxy ignores an empty list and keeps its previous backends.
	KeepLastList bool

	// RootExists is true once the znode registryPath is known to exist.
	RootExists bool
	// UpToDate is true if the instance is registered, or the proxy has read and watches the list.
	UpToDate bool
	// Xid identifies the request in flight, and is 0 if there is none.
	Xid int32
}

// registryPath is the znode below which web servers register for service discovery, each with an
// ephemeral znode.
const registryPath = "/services"

// Discovered is the kind of event by which a load balancer reports how many web servers it found in
// the registry. The event's Slot field holds the number.
const Discovered protocols.NoteKind = "discovered"

// Step handles one event. It keeps a web server registered in ZooKeeper, or keeps a load balancer's
// backends equal to the registered servers. Events that do not concern the ZooKeeper session go to
// the wrapped node.
func (l *ServiceDiscovery) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	proxy, isProxy := l.Node.(*Proxy)
	events, consumed := l.Session.Step(now, event, out)
	for _, what := range events {
		switch t := what.(type) {
		case zookeeper.Response:
			if t.Xid != l.Xid {
				continue
			}
			switch l.Xid, l.UpToDate, l.RootExists = 0, l.RootExists, true; {
			case l.UpToDate && !isProxy:
				if t.Result.Code == tree.OK { // Otherwise the znode already existed.
					out.Note(protocols.Note{Kind: notes.ConfigPublished, Slot: uint64(t.Zxid)})
				}
			case l.UpToDate:
				instances := parseInstances(t.Result.Children)
				out.Note(protocols.Note{Kind: notes.ConfigLearned, Slot: uint64(t.Zxid)})
				out.Note(protocols.Note{Kind: Discovered, Slot: uint64(len(instances)), Text: fmt.Sprint(len(instances))})
				if len(instances) > 0 || !l.KeepLastList {
					proxy.Backends = instances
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
		case l.RootExists && isProxy:
			operation = tree.Operation{Op: tree.GetChildren, Path: registryPath}
		case l.RootExists: // The name includes the session, because an older session's znode may still exist.
			operation.Path += fmt.Sprintf("/%d-%016x", l.Session.Self, l.Session.ID)
			operation.Flags = tree.Ephemeral
		}
		l.Xid, _ = l.Session.Submit(now, operation, operation.Op == tree.GetChildren, out)
	}
	if !consumed {
		l.Node.Step(now, event, out)
	}
}

// parseInstances returns the sorted, distinct node IDs of the web servers that are registered for
// service discovery, given the names of their znodes.
func parseInstances(names []string) (instances []protocols.NodeID) {
	for _, name := range names {
		var id protocols.NodeID
		_, _ = fmt.Sscan(name[:max(strings.IndexByte(name, '-'), 0)], &id)
		instances = append(instances, id)
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// withDiscovery wraps a web server or a load balancer so that it registers itself, or finds its
// backends, in ZooKeeper. It returns the node unchanged if the parameter "registry" is off.
func (p *Environment) withDiscovery(node protocols.Node) protocols.Node {
	registry := p.Parameters["registry"]
	if registry == "off" {
		return node
	}
	if !p.IsZooKeeper || p.Parameters["sessions"] == "central" {
		p.Fail("registry", "off, because a registry needs the protocol zookeeper and sessions=sticky or sessions=replicated")
	}
	return &ServiceDiscovery{Node: node, Session: p.newSession(20 * p.Tick), KeepLastList: registry == "keep-last"}
}

// registryParameter is the setting that says whether web servers register in ZooKeeper and load
// balancers look them up there.
var registryParameter = protocols.Parameter{
	Name: "registry", Default: "off", Choices: []string{"off", "on", "keep-last"},
	Help: "whether a balancer finds the web servers in a registry; with keep-last it ignores an empty list and keeps the previous one",
}
