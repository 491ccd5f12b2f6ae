package spec

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
)

// Applications holds the names of nodes that use the others, by the recipe that they follow.
type Applications map[string][]string

func (a *Applications) decode(d *decoder, t *tree) {
	*a = Applications{}
	if !d.isMapping(t) {
		return
	}
	d.checkKeys(t, "application", d.vocabulary.Applications)
	for _, e := range t.entries {
		var names []string
		switch e.value.kind {
		case kindText:
			names = []string{d.text(e.value, asName)}
		case kindNumber:
			count := int(d.number(e.value, "whole"))
			if count < 1 || count > applicationsMax {
				d.fail(e.value.place, plural(count, e.key), "1 to 2500", "")
				continue
			}
			names = numbered(e.key, count)
		default:
			names, _ = d.namesOrCount(e.value)
		}
		(*a)[e.key] = names
	}
}

// names lists all applications, in the order of their nodes: that of the recipes' names.
func (a Applications) names() (all []string) {
	for _, recipe := range slices.Sorted(maps.Keys(a)) {
		all = append(all, a[recipe]...)
	}
	return all
}

// NoProtocol stands for a protocol where there are only applications.
const NoProtocol = "none"

// Protocol returns what the nodes of a run do: its protocol and, around that, the applications.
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
		protocol = protocols.Protocol{Name: NoProtocol, Links: protocols.Datagram, Sharded: len(run.Applications["bank"]) > 0} // each account is at one bank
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

// alike returns the number of nodes before the group that does the same as a node, and the group's size.
func (r *Run) alike(node int) (first, count int) {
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

// Servers are the nodes that are not applications; they come first.
func (r *Run) Servers() []Node {
	return r.Cluster.Nodes[:len(r.Cluster.Nodes)-len(r.Applications.names())]
}
