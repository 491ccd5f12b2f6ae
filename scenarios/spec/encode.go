package spec

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Render writes a scenario as a document with nothing left to defaults, as JSON on one
// line. It is the equivalent of Canonical for scenarios that were changed (shrunk, say) or
// made by a program. Parse reads it back to an equal scenario, except for Text and
// Canonical.
func Render(s *Scenario) string {
	root := encoder{notation: notation{}}.structure(&s.Heading)
	runs, expect := object(), object()
	for i := range s.Runs {
		run := &s.Runs[i]
		e := encoder{notation{}, run}
		runs.put(run.Name, e.structure(run))
		expect.put(run.Name, run.Expect.encode(e))
	}
	root.put("runs", runs)
	root.put("expect", expect)
	return root.render()
}

// signs strips a file's punctuation that people can do without, and default values.
var signs = strings.NewReplacer(`, "keep": "random"`, "", `, "torn": false`, "", `, "power": false`, "", `"`, "", "{", "", "}", "", "], [", " | ", "[", "", "]", "", ",", "")

// Notation shows what an entry of a run's timeline does, as files write it: "partition: N1 | N2".
func (e *Entry) Notation(run *Run) string {
	return signs.Replace(encoder{notation{}, run}.structure(formOf(e.Action)).render())
}

// The functions below make trees.

func object() *tree { return &tree{kind: kindMapping} }

func textual(s string) *tree { return &tree{kind: kindText, text: s} }

func sequenceOf[T any](values []T, item func(T) *tree) *tree {
	t := &tree{kind: kindSequence, items: make([]*tree, len(values))}
	for i, v := range values {
		t.items[i] = item(v)
	}
	return t
}

func (t *tree) put(key string, value *tree) {
	t.entries = append(t.entries, &entry{key: key, value: value})
}

// encodable is a type that is more than its fields; decode reads what encode writes.
type encodable interface {
	encode(e encoder) *tree
}

// selective is a type whose keys do not all appear together.
type selective interface {
	has(key string) bool
}

// encoder writes what the decoder reads, for one run.
type encoder struct {
	notation
	run *Run
}

// structure writes structs, given as pointers, into one mapping.
func (e encoder) structure(parts ...any) *tree {
	t := object()
	for _, part := range parts {
		v := reflect.ValueOf(part).Elem()
		choosy, _ := part.(selective)
		for _, f := range e.fields(v.Type()) {
			value := v.FieldByIndex(f.index)
			if f.optional && value.IsZero() || choosy != nil && !choosy.has(f.key) {
				continue
			}
			t.put(f.key, e.value(value, f.syntax))
		}
	}
	return t
}

// value writes an addressable value. syntax is that of the tag `as`.
func (e encoder) value(v reflect.Value, syntax string) *tree {
	if syntax == asProtocol && e.run.Program != nil {
		return e.structure(e.run.Program)
	}
	switch value := v.Addr().Interface().(type) {
	case encodable:
		return value.encode(e)
	case *protocols.NodeID:
		return textual(e.run.Cluster.Nodes[*value-1].Name)
	case *protocols.ClientID:
		return textual(e.run.Clients[*value-1].Name)
	case *Bound:
		return value.encode(syntax)
	case *network.Distribution:
		return e.distribution(*value)
	}
	switch v.Kind() {
	case reflect.Pointer:
		return e.value(v.Elem(), syntax)
	case reflect.Slice:
		t := &tree{kind: kindSequence, items: make([]*tree, v.Len())}
		for i := range t.items {
			t.items[i] = e.value(v.Index(i), "")
		}
		return t
	case reflect.Map:
		return e.mapping(v)
	case reflect.Struct:
		return e.structure(v.Addr().Interface())
	}
	return e.scalar(v, syntax)
}

// mapping writes a map, ordered by key.
func (e encoder) mapping(v reflect.Value) *tree {
	values := map[string]*tree{}
	for key, value := range v.Seq2() {
		addressable := reflect.New(value.Type()).Elem()
		addressable.Set(value)
		values[key.String()] = e.value(addressable, "")
	}
	t := object()
	for _, key := range slices.Sorted(maps.Keys(values)) {
		t.put(key, values[key])
	}
	return t
}

func (e encoder) scalar(v reflect.Value, syntax string) *tree {
	switch {
	case v.Kind() == reflect.String:
		return textual(v.String())
	case v.Kind() == reflect.Bool:
		if words := wordsOf(v.Addr().Interface(), syntax); words != nil {
			return textual(words[map[bool]int{false: 0, true: 1}[v.Bool()]])
		}
		return &tree{kind: kindBool, text: strconv.FormatBool(v.Bool())}
	case v.CanInt():
		return numbers[cmp.Or(syntax, usualSyntax(v.Type()))].write(v.Int())
	}
	return numbers[cmp.Or(syntax, usualSyntax(v.Type()))].write(int64(v.Uint()))
}

// oneOf writes meant, a pointer to a struct, with its own keys and those of one form.
func (e encoder) oneOf(key string, forms []form, meant any) *tree {
	written := forms[slices.IndexFunc(forms, func(f form) bool { return f.key == key })].new()
	align(written, meant, func(written, meant reflect.Value) { written.Set(meant) })
	return e.structure(meant, written)
}

// render writes a tree as JSON on one line, in the order of the source. A
// blank follows every comma and colon, as YAML's flow style wants it.
func (t *tree) render() string {
	switch t.kind {
	case kindNull:
		return "null"
	case kindText:
		return renderText(t.text)
	case kindSequence:
		return "[" + strings.Join(namesOf(t.items, (*tree).render), ", ") + "]"
	case kindMapping:
		return "{" + strings.Join(namesOf(t.entries, func(e *entry) string { return renderText(e.key) + ": " + e.value.render() }), ", ") + "}"
	}
	return t.text
}

func renderText(text string) string {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(text); err != nil {
		panic("language: a text that JSON cannot hold: " + err.Error()) // none exists
	}
	return strings.TrimSuffix(quoted.String(), "\n")
}
