// Package registry finds protocols and mutants by name. An error about an unknown name suggests the most similar one.
package registry

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/support/hint"
)

// Catalog holds the protocols that a program knows, in the order in which it shows them.
type Catalog struct {
	Protocols []protocols.Protocol
	// OtherMutants and OtherTypes belong to no single protocol.
	OtherMutants []protocols.Mutant
	OtherTypes   protocols.Types
}

// Of returns a catalog of nothing but the given protocols.
func Of(all ...protocols.Protocol) Catalog { return Catalog{Protocols: all} }

// With returns a catalog that has the contents of both.
func (c Catalog) With(other Catalog) Catalog {
	return Catalog{slices.Concat(c.Protocols, other.Protocols), slices.Concat(c.OtherMutants, other.OtherMutants), c.OtherTypes.With(other.OtherTypes)}
}

// validName matches the names that a protocol may have: lower-case letters, digits and hyphens, not
// beginning with a hyphen.
var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]*$`)

// Validate returns an error for the first protocol that lacks a required field. It also returns one
// if two protocols, two deliberate bugs (mutants) or two registered Go types have the same name.
func (c Catalog) Validate() error {
	for i, p := range c.Protocols {
		switch {
		case !validName.MatchString(p.Name):
			return fmt.Errorf("the protocol name %q must consist of lower-case letters, digits and hyphens", p.Name)
		case slices.Contains(c.Names()[:i], p.Name):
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
	known := kv.Types().With(c.OtherTypes)
	for _, p := range c.Protocols {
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
	names := make([]string, len(c.Protocols))
	for i := range c.Protocols {
		names[i] = c.Protocols[i].Name
	}
	return names
}

// ServableNames returns the names of the protocols that can run on a real cluster.
func (c Catalog) ServableNames() []string {
	c.Protocols = slices.DeleteFunc(slices.Clone(c.Protocols), func(p protocols.Protocol) bool { return p.LabOnly != "" })
	return c.Names()
}

// Lookup returns the protocol with a given name.
func (c Catalog) Lookup(name string) (protocols.Protocol, error) {
	if protocol, ok := protocols.Find(c.Protocols, name); ok {
		return protocol, nil
	}
	return protocols.Protocol{}, fmt.Errorf("no protocol %q; %s", name, hint.For(name, c.Names()))
}

// Mutants returns those of each protocol, then the others, and then those that apply to any protocol.
func (c Catalog) Mutants() []protocols.Mutant {
	var all []protocols.Mutant
	for i := range c.Protocols {
		for _, m := range c.Protocols[i].Lab.Mutants {
			m.Protocol = c.Protocols[i].Name
			all = append(all, m)
		}
	}
	return slices.Concat(all, c.OtherMutants, mutant.Generic())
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

// Types returns the argument for codec.NewCodec: the types of all nodes, messages, records, mutants and watchers.
func (c Catalog) Types() protocols.Types {
	sets := []protocols.Types{c.OtherTypes}
	var inMemory []any
	for _, protocol := range c.Protocols {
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
