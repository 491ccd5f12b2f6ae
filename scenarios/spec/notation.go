package spec

import (
	"reflect"
	"slices"
	"strings"
)

// The exported types of this package are also the language: a field with the tag
// `yaml:"key"` is a key of the document, and its comment is the key's description in the
// JSON Schema, so it is written for scenario authors. The decoder reads such structs, and
// the encoder writes them. Tags say what the Go type does not:
//
//   - `yaml:"key,omitempty"`: the encoder leaves the key out if the field is zero.
//   - `jsonschema:"required"`: the document must have the key.
//   - `as:"…"`: the syntax of the value, one of numbers (scalar.go) or of the words below.
//   - `above0:"a tick"`: 0 is refused; the text says what it would be of.
//
// Where the document expresses something differently from the Go type, a form (a struct
// with the document's keys) sits between the two: see form and align.

// Values of the tag `as`, besides the keys of numbers and words joined by |. Without the
// tag a string is any scalar, a bool is true or false, and a number follows usualSyntax.
const (
	asName    = "name"    // of a node, client, key, …
	asInstant = "instant" // a duration that is not beyond the run's end
	asSeveral = "several" // a list, or one item of it
	asEach    = "each"    // a list or one item: the entry of the timeline stands for one entry each
)

// field is how a field of a struct is written.
type field struct {
	key      string
	index    []int
	syntax   string // of the tag `as`
	above0   string
	required bool
	optional bool // omitempty
}

// notation remembers the fields of each type, in their order.
type notation map[reflect.Type][]field

func (n notation) fields(t reflect.Type) []field {
	fields, known := n[t]
	if !known {
		fields = appendFields(nil, t, nil)
		n[t] = fields
	}
	return fields
}

// appendFields adds the fields of a struct that have keys. An embedded struct without a
// key lends its fields, unless their keys are taken.
func appendFields(fields []field, t reflect.Type, within []int) []field {
	for i := range t.NumField() {
		f, index := t.Field(i), append(slices.Clone(within), i)
		key, options, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case key == "" && f.Anonymous:
			fields = appendFields(fields, f.Type, index)
		case key != "" && !slices.ContainsFunc(fields, func(other field) bool { return other.key == key }):
			fields = append(fields, field{
				key: key, index: index, syntax: f.Tag.Get("as"), above0: f.Tag.Get("above0"),
				required: f.Tag.Get("jsonschema") == "required", optional: options == "omitempty",
			})
		}
	}
	return fields
}

// keys lists the keys of structs, given as pointers.
func (n notation) keys(parts ...any) []string {
	var keys []string
	for _, part := range parts {
		for _, f := range n.fields(reflect.TypeOf(part).Elem()) {
			keys = append(keys, f.key)
		}
	}
	return keys
}

// form is one of the ways to write something: a struct, identified by a key that only it has.
type form struct {
	key    string
	fields any // a struct of the form, with its defaults
}

// new returns a pointer to a new struct of the form.
func (f form) new() any { return pointerTo(f.fields) }

func pointerTo(value any) any {
	pointer := reflect.New(reflect.TypeOf(value))
	pointer.Elem().Set(reflect.ValueOf(value))
	return pointer.Interface()
}

// align calls do with each field of a form and the same-named field of the value that the
// form represents. Both are pointers to structs.
func align(written, meant any, do func(written, meant reflect.Value)) {
	alignFields(reflect.ValueOf(written).Elem(), reflect.ValueOf(meant).Elem(), do)
}

func alignFields(written, meant reflect.Value, do func(written, meant reflect.Value)) {
	for i := range written.NumField() {
		if f := meant.FieldByName(written.Type().Field(i).Name); f.IsValid() {
			do(written.Field(i), f)
		} else {
			alignFields(written.Field(i), meant, do) // a section of its own
		}
	}
}
