package protocols

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Types gives names to the Go types that occur in interfaces: nodes, messages, records, commands,
// results and the values of notes. It maps each name to a zero value of its type:
//
//	protocols.Types{"raft.Node": (*Node)(nil), "raft.RequestVote": RequestVote{}}
//
// The name identifies the type on the wire, on disk and in traces, so the Go type can be renamed
// or moved without changing those formats. A name must be unique among all protocols of a
// program, and must not change once data has been written with it.
type Types map[string]any

// With returns a new Types that holds the entries of t and of others. It panics with a
// ContractError if one name is used for two types.
func (t Types) With(others ...Types) Types {
	size := len(t)
	for _, types := range others {
		size += len(types)
	}
	all := make(Types, size)
	maps.Copy(all, t)
	for _, types := range others {
		for _, name := range slices.Sorted(maps.Keys(types)) {
			if known, ok := all[name]; ok && reflect.TypeOf(known) != reflect.TypeOf(types[name]) {
				panic(ContractError(fmt.Sprintf("types %T and %T are both named %q: rename one", known, types[name], name)))
			}
			all[name] = types[name]
		}
	}
	return all
}

// TypeName returns the name of a type without its package, and without the arguments of a generic type.
func TypeName(t reflect.Type) string {
	name, _, _ := strings.Cut(t.Name(), "[")
	return name
}

// Values returns the zero value of each registered type, ordered by the types' names.
func (t Types) Values() []any {
	var values []any
	for _, name := range slices.Sorted(maps.Keys(t)) {
		values = append(values, t[name])
	}
	return values
}
