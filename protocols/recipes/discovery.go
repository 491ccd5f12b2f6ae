package recipes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// ServiceDiscovery wraps a web server or a load balancer to add service discovery through
// ZooKeeper, as in Dubbo and Curator. A web server registers itself with an ephemeral znode, and so
// stays listed as long as its session lasts. A load balancer watches the list of registered servers
// and uses them as its backends.
type ServiceDiscovery struct {
	// Node is the wrapped node.
	Node protocols.Node
	// Session is the node's session with the coordination service.
	Session zookeeper.Session
	// KeepLastList is true if a load balancer keeps its previous backends when no web server is
	// registered.
	KeepLastList bool

	// RootExists is true once the znode registryPath is known to exist.
	RootExists bool
	// UpToDate is true if the web server is registered, or if the load balancer has read the list
	// of web servers and is watching it.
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
func (d *ServiceDiscovery) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	proxy, isProxy := d.Node.(*Proxy)
	events, consumed := d.Session.Step(now, event, out)
	for _, what := range events {
		switch t := what.(type) {
		case zookeeper.Response:
			if t.Xid != d.Xid {
				continue
			}
			d.Xid = 0
			d.UpToDate = d.RootExists
			d.RootExists = true
			switch {
			case d.UpToDate && !isProxy:
				if t.Result.Code == tree.OK { // Otherwise the znode already existed.
					out.Note(protocols.Note{Kind: protocols.ConfigPublished, Slot: uint64(t.Zxid)})
				}
			case d.UpToDate:
				instances := parseInstances(t.Result.Children)
				out.Note(protocols.Note{Kind: protocols.ConfigLearned, Slot: uint64(t.Zxid)})
				out.Note(protocols.Note{Kind: Discovered, Slot: uint64(len(instances)), Text: fmt.Sprint(len(instances))})
				if len(instances) > 0 || !d.KeepLastList {
					proxy.Backends = instances
				}
			}
		case zookeeper.WatchEvent:
			d.UpToDate = false
		case zookeeper.ConnectionLoss:
			d.Xid = 0
		case zookeeper.SessionExpiry:
			d.Xid = 0
			d.UpToDate = false
		}
	}
	if !d.UpToDate && d.Xid == 0 {
		operation := tree.Operation{Op: tree.Create, Path: registryPath, ACL: tree.OpenACL()}
		switch {
		case d.RootExists && isProxy:
			operation = tree.Operation{Op: tree.GetChildren, Path: registryPath}
		case d.RootExists: // The name includes the session, because an older session's znode may still exist.
			operation.Path += fmt.Sprintf("/%d-%016x", d.Session.Self, d.Session.ID)
			operation.Flags = tree.Ephemeral
		}
		d.Xid, _ = d.Session.Submit(now, operation, operation.Op == tree.GetChildren, out)
	}
	if !consumed {
		d.Node.Step(now, event, out)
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
func (env *Environment) withDiscovery(node protocols.Node) protocols.Node {
	registry := env.Parameters["registry"]
	if registry == "off" {
		return node
	}
	if !env.IsZooKeeper || env.Parameters["sessions"] == "central" {
		env.Fail("registry", "off, because a registry needs the protocol zookeeper and sessions=sticky or sessions=replicated")
	}
	return &ServiceDiscovery{Node: node, Session: env.newSession(20 * env.Tick), KeepLastList: registry == "keep-last"}
}

// registryParameter is the setting that says whether web servers register in ZooKeeper and load
// balancers look them up there.
var registryParameter = protocols.Parameter{
	Name: "registry", Default: "off", Choices: []string{"off", "on", "keep-last"},
	Help: "whether a balancer finds the web servers in a registry; with keep-last it ignores an empty list and keeps the previous one",
}
