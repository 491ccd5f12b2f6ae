package spec

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
)

// Applications maps each kind of application in a scenario, such as "lock" or "bank", to the names
// of the nodes that run it. These nodes are clients of the nodes that run the protocol.
type Applications map[string][]string

// decode reads the scenario's section `applications` from the YAML node t. Each kind of application
// is given a node name, a list of names or a number of nodes.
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
			names = numberedNames(e.key, count)
		default:
			names, _ = d.namesOrCount(e.value)
		}
		(*a)[e.key] = names
	}
}

// names returns the names of all application nodes in order of node ID, which sorts them by kind of
// application.
func (a Applications) names() (all []string) {
	for _, recipe := range slices.Sorted(maps.Keys(a)) {
		all = append(all, a[recipe]...)
	}
	return all
}

// NoProtocol is the value of a scenario's key `protocol` for a run that has no servers, only nodes
// of the example applications.
const NoProtocol = "none"

// Protocol returns the protocol that a run's nodes execute. If the run also has application nodes,
// such as users of a lock, the result includes their code. It returns false if no protocol has the
// name that the run gives.
func (v *Vocabulary) Protocol(run *Run) (protocol protocols.Protocol, known bool) {
	at := slices.IndexFunc(v.Protocols, func(p protocols.Protocol) bool { return p.Name == run.Protocol })
	switch {
	case run.Program != nil:
		return external.Description(), true
	case at >= 0:
		protocol = v.Protocols[at]
	case run.Protocol != NoProtocol || len(run.Applications) == 0:
		return protocol, false
	default:
		protocol = protocols.Protocol{Name: NoProtocol, Links: protocols.Datagram, Sharded: len(run.Applications["bank"]) > 0} // Each account is stored at one bank.
	}
	if len(run.Applications) == 0 {
		return protocol, true
	}
	counts := map[string]int{}
	for recipe, names := range run.Applications {
		counts[recipe] = len(names)
	}
	return v.WithApplications(protocol, counts), true
}

// peerGroup returns the range of nodes that run the same code as the given node ID: either all
// servers, or all applications of one kind. The range is Cluster.Nodes[first:first+count].
func (r *Run) peerGroup(node int) (first, count int) {
	if first = len(r.Servers()); node <= first {
		return 0, first
	}
	for _, recipe := range slices.Sorted(maps.Keys(r.Applications)) {
		if count = len(r.Applications[recipe]); node <= first+count {
			break
		}
		first += count
	}
	return first, count
}

// Servers returns the nodes that run the protocol. In Cluster.Nodes they precede the application
// nodes, which only use the protocol as a service.
func (r *Run) Servers() []Node {
	return r.Cluster.Nodes[:len(r.Cluster.Nodes)-len(r.Applications.names())]
}
