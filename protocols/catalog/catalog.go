// Package catalog is how the lab finds protocols by name. A Catalog is a list that the
// composition root makes, from All and whatever a program adds, and hands to the lab; there
// is no registry.
//
// Errors name what was found and the nearest name that exists.
package catalog

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/protocols/commit/threepc"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/primarybackup"
	"quorumlab/protocols/quorumstore"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
)

// Catalog is the protocols that a lab knows, in the order in which it lists them.
type Catalog []protocols.Protocol

// All returns the protocols that come with the lab, the simpler ones first.
func All() Catalog {
	return Catalog{
		primarybackup.Protocol(),
		quorumstore.Protocol(),
		twopc.Protocol(),
		threepc.Protocol(),
		paxoscommit.Protocol(),
		paxos.Protocol(),
		raft.Protocol(),
		zab.Protocol(),
		zookeeper.Protocol("zookeeper", zab.Protocol()),
		zookeeper.Protocol("zookeeper-paxos", paxos.Protocol()),
		zookeeper.Protocol("zookeeper-primarybackup", primarybackup.Protocol()),
	}
}

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]*$`)

// Validate reports the first thing that a protocol's description lacks, or a name that is
// used twice.
func (c Catalog) Validate() error {
	for i, p := range c {
		switch {
		case !validName.MatchString(p.Name):
			return fmt.Errorf("the protocol name %q must consist of lower-case letters, digits and hyphens", p.Name)
		case slices.Contains(c[:i].Names(), p.Name):
			return fmt.Errorf("two protocols are called %q; give yours another name", p.Name)
		case p.New == nil:
			return fmt.Errorf("protocol %s has no New, which makes its nodes", p.Name)
		case p.Links != protocols.Datagram && p.Links != protocols.Stream:
			return fmt.Errorf("protocol %s needs Links: protocols.Datagram or protocols.Stream", p.Name)
		}
	}
	seen := map[string]bool{}
	for _, m := range c.Mutants() {
		switch {
		case m.Wrap == nil:
			return fmt.Errorf("mutant %s has no Wrap; make the list with mutant.Of", m.Name)
		case seen[m.Name]:
			return fmt.Errorf("two mutants are called %q", m.Name)
		}
		seen[m.Name] = true
	}
	return nil
}

// Names returns the names of the protocols.
func (c Catalog) Names() []string {
	names := make([]string, len(c))
	for i := range c {
		names[i] = c[i].Name
	}
	return names
}

// Lookup returns the protocol with a given name.
func (c Catalog) Lookup(name string) (protocols.Protocol, error) {
	if at := slices.Index(c.Names(), name); at >= 0 {
		return c[at], nil
	}
	return protocols.Protocol{}, fmt.Errorf("no protocol %q; %s", name, hint.For(name, c.Names()))
}

// Mutants returns the mutants of each protocol, and then those that belong to none: bugs of
// applications, and bugs that any protocol may have.
func (c Catalog) Mutants() []protocols.Mutant {
	var all []protocols.Mutant
	for i := range c {
		for _, m := range c[i].Lab.Mutants {
			m.Protocol = c[i].Name
			all = append(all, m)
		}
	}
	return slices.Concat(all, recipes.Mutants(), mutant.Generic())
}

// Mutant returns the mutant with a given name.
func (c Catalog) Mutant(name string) (protocols.Mutant, error) {
	var names []string
	for _, m := range c.Mutants() {
		if m.Name == name {
			return m, nil
		}
		names = append(names, m.Name)
	}
	return protocols.Mutant{}, fmt.Errorf("no mutant %q; %s", name, hint.For(name, names))
}

// Types returns a zero value of every type that a protocol, a mutant, an application or the
// lab's state machine puts where the contract says Node, Message, Record, Command, Result or
// Note.Value, and of every Watcher. They are for state.NewCodec; a type may occur twice.
func (c Catalog) Types() []any {
	types := append(kv.Types(), recipes.Types()...)
	for _, protocol := range c {
		types = append(types, protocol.Types...)
		for _, i := range protocol.Lab.Invariants {
			if i.NewWatcher != nil {
				types = append(types, i.NewWatcher())
			}
		}
	}
	for _, m := range c.Mutants() {
		types = append(types, m.Wrap(nil))
	}
	return types
}

// Parameters returns a value for every parameter of a protocol: the one given,
// or the default. The error names the first parameter, in the order of names,
// that the protocol does not have or whose value is not among its choices, and
// proposes the nearest. Values that are not chosen from a list (numbers) are
// judged by the protocol's New.
func Parameters(protocol protocols.Protocol, given map[string]string) (map[string]string, error) {
	filled := map[string]string{}
	var names []string
	for _, parameter := range protocol.Parameters {
		filled[parameter.Name] = parameter.Default
		names = append(names, parameter.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		at := slices.Index(names, name)
		if at < 0 {
			return nil, fmt.Errorf("%s has no parameter %q; %s", protocol.Name, name, hint.For(name, names))
		}
		value, allowed := given[name], protocol.Parameters[at].Choices
		if allowed != nil && !slices.Contains(allowed, value) {
			return nil, fmt.Errorf("parameter %s of %s cannot be %q; %s", name, protocol.Name, value, hint.For(value, allowed))
		}
		filled[name] = value
	}
	return filled, nil
}
