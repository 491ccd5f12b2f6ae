// Package catalog finds protocols by name. A program builds a Catalog from All and its own
// protocols, and passes it to the lab; there is no global registry.
//
// An error about an unknown name suggests the most similar name that exists.
package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/protocols/commit/threepc"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/primarybackup"
	"quorumlab/protocols/quorumstore"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
)

// Catalog is the list of protocols that the program knows, in the order in which it shows them.
type Catalog []protocols.Protocol

// All returns the built-in protocols, the simpler ones first.
func All() Catalog {
	servable := Catalog{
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
	others := slices.DeleteFunc(slices.Clone(servable), func(p protocols.Protocol) bool { return p.Name == "raft" })
	return append(servable, bootstrap.Protocol(raft.Protocol(), others...))
}

// validName matches the names that a protocol may have: lower-case letters, digits and hyphens, not
// beginning with a hyphen.
var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]*$`)

// Validate returns an error for the first protocol that lacks a required field. It also returns one
// if two protocols, two deliberate bugs (mutants) or two registered Go types have the same name.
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
		if err := cmp.Or(validatePredicates(&p.Lab), validateService(p.Lab.Service, p.Types)); err != nil {
			return fmt.Errorf("protocol %s: %w", p.Name, err)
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
	return c.validateTypeNames()
}

// validateTypeNames returns an error if two protocols use one name for different types.
func (c Catalog) validateTypeNames() error {
	known := kv.Types().With(recipes.Types())
	for _, p := range c {
		for _, name := range slices.Sorted(maps.Keys(p.Types)) {
			if other, ok := known[name]; ok && reflect.TypeOf(other) != reflect.TypeOf(p.Types[name]) {
				return fmt.Errorf("protocol %s names its type %T %q, but %T already has that name; begin the name with %q",
					p.Name, p.Types[name], name, other, p.Name+".")
			}
			known[name] = p.Types[name]
		}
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

// ServableNames returns the names of the protocols that can run on a real cluster.
func (c Catalog) ServableNames() []string {
	return slices.DeleteFunc(slices.Clone(c), func(p protocols.Protocol) bool { return p.LabOnly != "" }).Names()
}

// Lookup returns the protocol with a given name.
func (c Catalog) Lookup(name string) (protocols.Protocol, error) {
	if protocol, ok := protocols.Find(c, name); ok {
		return protocol, nil
	}
	return protocols.Protocol{}, fmt.Errorf("no protocol %q; %s", name, hint.For(name, c.Names()))
}

// Mutants returns all deliberate bugs for mutation testing: those of each protocol, then those of
// the example programs that use ZooKeeper, such as a lock client, and then those that apply to any
// protocol.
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

// Mutant returns the deliberate bug for mutation testing that has the given name, or an error that
// suggests similar names.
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

// Types returns all Go types that a codec must know in order to run the catalog's protocols. These
// are the types of their nodes, messages, disk records, planted bugs and invariant checkers, and
// those of the ZooKeeper applications and the key-value store. It is the argument for
// codec.NewCodec.
func (c Catalog) Types() protocols.Types {
	sets := []protocols.Types{recipes.Types(), bootstrap.Types()}
	var inMemory []any
	for _, protocol := range c {
		sets = append(sets, protocol.Types)
		for _, i := range protocol.Lab.Invariants {
			if i.NewWatcher != nil {
				inMemory = append(inMemory, i.NewWatcher())
			}
		}
	}
	for _, m := range c.Mutants() {
		inMemory = append(inMemory, m.Wrap(nil))
	}
	types := kv.Types().With(sets...)
	// Watchers and the wrappers of mutants are never sent or stored, so they need no stable name.
	named := map[reflect.Type]bool{}
	for _, value := range types.Values() {
		named[reflect.TypeOf(value)] = true
	}
	inMemory = slices.DeleteFunc(inMemory, func(value any) bool { return named[reflect.TypeOf(value)] })
	return types.With(codec.ByGoName(inMemory...))
}
