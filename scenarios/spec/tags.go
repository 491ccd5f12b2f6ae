package spec

import (
	"reflect"
	"slices"
	"strings"
	"sync"
)

// The exported types of this package define the scenario language. A field with the tag
// `yaml:"key"` is a key of the document. Its comment becomes the key's description in the JSON
// Schema, with the key in place of the leading field name, so it is written for scenario authors.
// The decoder and the encoder also follow these tags:
//
//   - `yaml:"key,omitempty"` makes the encoder omit the key if the field is zero.
//   - `jsonschema:"required"` makes the key mandatory.
//   - `as:"…"` selects the syntax of the value.
//   - `above0:"a tick"` rejects zero. The text names the value in the error message.
//
// Where the keys of the document differ from the fields of the Go type, a separate struct, called
// a form, declares the keys. See form and forEachFormField.

// These are values of the struct tag `as`, which says how a field is written in a scenario file.
// The tag may also name a kind of number, such as "duration", or list the allowed words joined by
// |. Without the tag, a string is any scalar, a bool is true or false, and a number is written
// according to its Go type.
const (
	asName    = "name"    // a string that matches namePattern
	asInstant = "instant" // a time no later than the end of the run
	asSeveral = "several" // a list, or a single item in place of the list
	// asEach accepts a list or a single item, like asSeveral, but each item becomes a separate
	// scheduled fault.
	asEach = "each"
)

// field holds the parsed tags of a struct field that corresponds to a YAML key of a scenario file.
type field struct {
	key string
	// index is the field's index path, for reflect.Value.FieldByIndex.
	index    []int
	syntax   string // the tag `as`, which says how the value is written, such as "duration"
	above0   string // if not "", the value must not be zero, and this names it in the error message
	required bool
	optional bool // the tag has omitempty, so the encoder omits a zero value
}

// fieldCache maps a reflect.Type to the result of fieldsOf. All scenarios share it, because a sweep
// parses one for each run.
var fieldCache sync.Map

// fieldsOf returns the fields of the struct type t that have a `yaml` tag, in declaration order.
// The caller must not modify them.
func fieldsOf(t reflect.Type) []field {
	fields, known := fieldCache.Load(t)
	if !known {
		fields, _ = fieldCache.LoadOrStore(t, appendFields(nil, t, nil))
	}
	return fields.([]field)
}

// appendFields appends to fields the fields of the struct type t that have a `yaml` tag. It
// includes the fields of untagged embedded structs, except those whose key is already present.
// indexPath is the reflect index path of t within the outermost struct.
func appendFields(fields []field, t reflect.Type, indexPath []int) []field {
	for i := range t.NumField() {
		f, index := t.Field(i), append(slices.Clone(indexPath), i)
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

// keysOf returns the YAML keys of the fields of the structs that structPointers point to.
func keysOf(structPointers ...any) []string {
	var keys []string
	for _, part := range structPointers {
		for _, f := range fieldsOf(reflect.TypeOf(part).Elem()) {
			keys = append(keys, f.key)
		}
	}
	return keys
}

// form is one of the shapes that a YAML mapping in a scenario can take, such as a crash as opposed
// to a partition. A mapping has this shape if it contains the form's identifying key.
type form struct {
	key    string
	fields any // a struct value that declares the variant's keys and holds their defaults
}

// new returns a pointer to a new struct of the type that f describes, filled with its default
// values, so that a YAML mapping can be decoded into it.
func (f form) new() any { return pointerTo(f.fields) }

// pointerTo returns a pointer to a copy of value.
func pointerTo(value any) any {
	pointer := reflect.New(reflect.TypeOf(value))
	pointer.Elem().Set(reflect.ValueOf(value))
	return pointer.Interface()
}

// forEachFormField pairs up the fields of two structs by name, and calls visit with each pair.
// formStruct mirrors the keys of a YAML mapping, and target holds the same data as the program uses
// it. A field of formStruct without a counterpart in target must be a nested struct, whose own
// fields are then paired with those of target.
func forEachFormField(formStruct, target reflect.Value, visit func(inForm, inTarget reflect.Value)) {
	for i := range formStruct.NumField() {
		if f := target.FieldByName(formStruct.Type().Field(i).Name); f.IsValid() {
			visit(formStruct.Field(i), f)
		} else {
			forEachFormField(formStruct.Field(i), target, visit)
		}
	}
}

// assign sets to to the value of from. Two strings may differ in type, because the type of a form's
// field says which words a file may give.
func assign(to, from reflect.Value) {
	if to.Kind() == reflect.String {
		to.SetString(from.String())
	} else {
		to.Set(from)
	}
}
