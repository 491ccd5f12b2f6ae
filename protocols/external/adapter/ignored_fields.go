package adapter

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
)

// This file finds mistakes in Library.IgnoredFields.

// ignoredFieldForm matches "Type.field". The name of a generic type includes its arguments.
var ignoredFieldForm = regexp.MustCompile(`^([\pL\pN_]+(?:\[.+\])?)\.([\pL\pN_]+)$`)

// checkIgnoredFields returns an error if an entry of Library.IgnoredFields is wrong. It looks at a
// Server that has started, because most create their library in Start.
func (o *origin) checkIgnoredFields() error {
	library := o.library
	if len(library.IgnoredFields) == 0 || library.hasValidIgnoredFields.Load() {
		return nil
	}
	r := o.newReplay()
	func() {
		defer func() { _ = recover() }() // The node's own start reports the panic, with its stack.
		r.step(&input{event: protocols.Recovered{}})
	}()
	reachable := findReachableTypes(r.env.server, library.IgnoredFields)
	for _, entry := range library.IgnoredFields {
		if err := reachable.checkEntry(entry, library.IgnoredFields); err != nil {
			return fmt.Errorf("adapter: Library.IgnoredFields lists %q, but %w", entry, err)
		}
	}
	library.hasValidIgnoredFields.Store(true)
	return nil
}

// reachableTypes describes the types that a Server holds, or is declared to hold.
type reachableTypes struct {
	// fields holds the names of the fields of each struct type, by its name without the package.
	fields map[string][]string
	// hasInterface is true if the Server may later hold further types, in an interface.
	hasInterface bool
	visited      map[reflect.Type]bool
}

// findReachableTypes returns the types of a Server. It does not read the ignored fields, which may lead
// to memory that others change.
func findReachableTypes(server Server, ignored []string) *reachableTypes {
	r := &reachableTypes{fields: map[string][]string{}, visited: map[reflect.Type]bool{}}
	hasher := memoryHasher{ignored: ignored}
	hasher.hashOf(server) // This caches every struct type that it meets, also behind interfaces.
	r.add(reflect.TypeOf(server))
	hasher.fields.Range(func(t, _ any) bool {
		r.add(t.(reflect.Type))
		return true
	})
	return r
}

// add adds t and the types in its declaration.
func (r *reachableTypes) add(t reflect.Type) {
	if r.visited[t] || slices.Contains(sharedTypes, t) {
		return
	}
	r.visited[t] = true
	switch t.Kind() {
	case reflect.Interface:
		r.hasInterface = true
	case reflect.Map:
		r.add(t.Key())
		r.add(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		r.add(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if t.Name() != "" {
				r.fields[t.Name()] = append(r.fields[t.Name()], field.Name)
			}
			r.add(field.Type)
		}
	}
}

// checkEntry returns an error if entry, which is one of all, names no field. It accepts an unknown type
// that an interface may hold later, unless the entry looks like a misspelling of a known field.
func (r *reachableTypes) checkEntry(entry string, all []string) error {
	parts := ignoredFieldForm.FindStringSubmatch(entry)
	if parts == nil {
		return errors.New("the form is Type.field, with the struct type that declares the field and without its package")
	}
	typeName, field := parts[1], parts[2]
	if fields, isKnown := r.fields[typeName]; slices.Contains(fields, field) {
		return nil
	} else if isKnown {
		return fmt.Errorf("%s has no field %s; %s", typeName, field, hint.For(field, slices.Compact(slices.Sorted(slices.Values(fields)))))
	}
	names := slices.Sorted(maps.Keys(r.fields))
	owners := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !slices.Contains(r.fields[name], field) || slices.Contains(all, name+"."+field)
	})
	if nearest := hint.Nearest(typeName, owners); nearest != "" {
		return fmt.Errorf("the Server holds no type %s; did you mean %q?", typeName, nearest+"."+field)
	}
	if !r.hasInterface {
		return fmt.Errorf("the Server holds no type %s; %s", typeName, hint.For(typeName, names))
	}
	return nil
}
