package spec

import (
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Applications maps each kind of application in a scenario, such as "lock" or "bank", to the names
// of the nodes that run it. These nodes are clients of the nodes that run the protocol.
type Applications map[string][]string

// decode reads the scenario's section `applications` from the YAML node t. For each kind of
// application, such as "lock", the section gives the nodes that run it: one name, a list of names
// or a count.
func (a *Applications) decode(d *decoder, t *tree) {
	*a = Applications{}
	if !d.requireMapping(t) {
		return
	}
	d.validateKeys(t, "application", d.vocabulary.Applications)
	for _, e := range t.entries {
		var names []string
		switch e.value.kind {
		case kindText:
			names = []string{d.text(e.value, asName)}
		case kindNumber:
			count := int(d.number(e.value, "whole"))
			if count < 1 || count > maxApplications {
				d.fail(e.value.position, plural(count, e.key), "1 to 2500", "")
				continue
			}
			names = NumberedNames(e.key, count)
		default:
			names, _ = d.namesOrCount(e.value)
		}
		(*a)[e.key] = names
	}
}

// names returns the names of the nodes that run applications, sorted by kind of application. That
// is also the order of their node IDs.
func (a Applications) names() (all []string) {
	for _, kind := range slices.Sorted(maps.Keys(a)) {
		all = append(all, a[kind]...)
	}
	return all
}

// NoProtocol is the value of a scenario's key `protocol` for a run that has no servers, only nodes
// of the example applications.
const NoProtocol = "none"

// Protocol looks up the protocol that run names. If run also has application nodes, such as users
// of a lock, the result includes their code. known is false if there is no such protocol.
func (v *Vocabulary) Protocol(run *Run) (protocol protocols.Protocol, known bool) {
	protocol, known = protocols.Find(v.Protocols, run.Protocol)
	switch {
	case run.Program != nil:
		return v.Programs.Describe(run.Program, &run.Cluster), true
	case known:
	case run.Protocol != NoProtocol || len(run.Applications) == 0:
		return protocol, false
	default:
		protocol = protocols.Protocol{Name: NoProtocol, Links: protocols.Datagram}
	}
	if len(run.Applications) == 0 {
		return protocol, true
	}
	counts := map[string]int{}
	for kind, names := range run.Applications {
		counts[kind] = len(names)
	}
	return v.WithApplications(protocol, counts), true
}

// peerGroup finds the nodes that run the same code as the given node, and returns them as the range
// r.Cluster.Nodes[first:first+count]. For a server, these are all servers. For a node that runs a
// client application, such as a user of a lock, they are all nodes with that application.
func (r *Run) peerGroup(node int) (first, count int) {
	if first = len(r.Servers()); node <= first {
		return 0, first
	}
	for _, kind := range slices.Sorted(maps.Keys(r.Applications)) {
		if count = len(r.Applications[kind]); node <= first+count {
			break
		}
		first += count
	}
	return first, count
}

// Servers returns the nodes that run the replication protocol. They come first in Cluster.Nodes.
// Any further nodes there simulate applications, such as lock clients, that use the servers.
func (r *Run) Servers() []Node {
	return r.Cluster.Nodes[:max(0, len(r.Cluster.Nodes)-len(r.Applications.names()))] // While a file is decoded, nodes may be still to come.
}
