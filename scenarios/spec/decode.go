package spec

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// decodable is a type that is more than its fields: it has defaults, checks or a syntax
// of its own. Its decode reports what is wrong to the decoder.
type decodable interface {
	decode(d *decoder, t *tree)
}

// decoder fills structs from trees and collects what is wrong. It reads a document twice:
// first only its form, then run by run what it means.
type decoder struct {
	notation
	problems   Problems
	vocabulary Vocabulary

	// meaning is whether names are resolved and values compared. Then run is the run
	// that is read, and its sections are filled in the order of Run's fields.
	meaning  bool
	run      *Run
	document *tree // of the run
	protocol protocols.Protocol
}

// problemsKept bounds the problems that are recorded, and with them the time
// that a file full of nonsense takes.
const problemsKept = 100

// full reports whether the limit on recorded problems is reached.
func (d *decoder) full() bool { return len(d.problems) >= problemsKept }

// fail records a problem, once.
func (d *decoder) fail(where place, found, expected, hint string) {
	if d.full() {
		return
	}
	p := where.problem(found, expected, hint)
	same := func(other *Problem) bool { return *other == *p }
	if !slices.ContainsFunc(d.problems, same) {
		d.problems = append(d.problems, p)
	}
}

// unknown records that the document names something that does not exist.
func (d *decoder) unknown(where place, what, name string, known []string) {
	d.fail(where, "the unknown "+what+" "+quote(name), "one of "+list(known), nearest(name, known))
}

// refuse records a problem with the document's meaning.
func (d *decoder) refuse(where place, found, expected, hint string) {
	if d.meaning {
		d.fail(where, found, expected, hint)
	}
}

// structure fills structs, given as pointers, from one mapping: each takes the keys that
// its fields have. It reports whether to check what they mean.
func (d *decoder) structure(t *tree, parts ...any) bool {
	if t.kind != kindMapping {
		d.fail(t.place, t.describe(), "a mapping with "+list(d.keys(parts...)), "")
		return false
	}
	found, missing := 0, []string(nil)
	for _, part := range parts {
		v := reflect.ValueOf(part).Elem()
		for _, f := range d.fields(v.Type()) {
			if e := t.entry(f.key); e != nil {
				found++
				d.field(e.value, v.FieldByIndex(f.index), f)
			} else if f.required {
				missing = append(missing, f.key)
			}
		}
	}
	if found < len(t.entries) {
		d.unknownKeys(t, "key", d.keys(parts...))
	}
	for _, key := range missing {
		d.fail(t.place, "no `"+key+"`", "the key "+quote(key), "")
	}
	return d.meaning
}

func (d *decoder) field(t *tree, v reflect.Value, f field) {
	if f.syntax == asEach {
		return // see entries
	}
	d.value(t, v, f.syntax)
	if end := d.run.Until; d.meaning && f.syntax == asInstant && time.Duration(v.Int()) > end {
		d.fail(t.place, time.Duration(v.Int()).String(), "a time up to the end of the run, "+end.String(), "`until` sets the end")
	}
	if d.meaning && f.above0 != "" && v.IsZero() {
		d.fail(t.place, "0", f.above0+" above 0", "")
	}
	if v.Kind() == reflect.Slice && v.Len() == 0 && !f.optional {
		v.SetZero() // an empty list means the same as none
	}
}

// into fills target, a pointer, from a tree.
func (d *decoder) into(t *tree, target any) { d.value(t, reflect.ValueOf(target).Elem(), "") }

// value fills a value from a tree. syntax is that of the tag `as`.
func (d *decoder) value(t *tree, v reflect.Value, syntax string) {
	if d.special(t, v.Addr().Interface(), syntax) {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		d.value(t, v.Elem(), syntax)
	case reflect.Slice:
		each, several := strings.CutPrefix(syntax, asSeveral)
		items := d.items(t, several)
		v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
		for i, item := range items {
			d.value(item, v.Index(i), strings.TrimSpace(each))
		}
	case reflect.Map:
		d.mapping(t, v)
	case reflect.Struct:
		d.structure(t, v.Addr().Interface())
	default:
		d.scalar(t, v, syntax)
	}
}

// special fills a value whose type has its own syntax; it returns false if it has none.
func (d *decoder) special(t *tree, target any, syntax string) bool {
	if syntax == asProtocol && t.kind == kindMapping {
		d.structure(t, &Program{}) // its form; findProgram reads it
		return true
	}
	switch target := target.(type) {
	case decodable:
		target.decode(d, t)
	case *protocols.NodeID:
		*target = d.node(t)
	case *Target:
		*target = d.target(t)
	case *protocols.ClientID:
		*target = d.client(t)
	case *[]Node:
		*target = d.nodes(t)
	case *[]protocols.NodeID:
		*target = d.members(t)
	case *[]Client:
		*target = d.clients(t)
	case *[]Entry:
		*target = d.timeline(t)
	case *[]Target:
		*target = d.targets(t, syntax == asSeveral, syntax != asName)
	case *[]TargetPair:
		*target = d.pairs(t, false)
	case *Bound:
		*target = d.bound(t, syntax)
	case *network.Distribution:
		*target = d.distribution(t)
	default:
		return false
	}
	return true
}

// items returns the items of a list or, if several is true, the only one.
func (d *decoder) items(t *tree, several bool) []*tree {
	switch {
	case t.kind == kindSequence:
		return t.items
	case several:
		return []*tree{t}
	}
	d.fail(t.place, t.describe(), "a list", "write [a, b] or lines that start with `- `")
	return nil
}

// isMapping reports whether the tree is a mapping whose keys are free.
func (d *decoder) isMapping(t *tree) bool {
	if t.kind != kindMapping {
		d.fail(t.place, t.describe(), "a mapping", "write `key: value` lines, or {key: value}")
	}
	return t.kind == kindMapping
}

func (d *decoder) mapping(t *tree, v reflect.Value) {
	if !d.isMapping(t) {
		return
	}
	if v.IsNil() && len(t.entries) > 0 {
		v.Set(reflect.MakeMapWithSize(v.Type(), len(t.entries)))
	}
	for _, e := range t.entries {
		value := reflect.New(v.Type().Elem()).Elem()
		d.value(e.value, value, "")
		v.SetMapIndex(reflect.ValueOf(e.key), value)
	}
}

// checkKeys is unknownKeys for keys that depend on what the document means.
func (d *decoder) checkKeys(t *tree, what string, known []string) {
	if d.meaning {
		d.unknownKeys(t, what, known)
	}
}

// unknownKeys refuses keys of a mapping that are not known.
func (d *decoder) unknownKeys(t *tree, what string, known []string) {
	for _, e := range t.entries {
		if !d.full() && !slices.Contains(known, e.key) {
			d.unknown(e.place, what, e.key, known)
		}
	}
}

// choose returns the first form whose key a mapping has, and reports a problem if there is none.
func (d *decoder) choose(t *tree, forms []form) (form, bool) {
	for _, f := range forms {
		if t.kind == kindMapping && t.entry(f.key) != nil {
			return f, true
		}
	}
	keys := namesOf(forms, func(f form) string { return f.key })
	hint := ""
	for _, e := range t.entries {
		if hint = nearest(e.key, keys); hint != "" {
			break
		}
	}
	found := t.describe()
	if t.kind == kindMapping {
		found += " without any of these"
	}
	d.fail(t.place, found, "one of the keys "+strings.Join(keys, ", "), hint)
	return form{}, false
}

// oneOf fills meant, a pointer to a struct, from a mapping with its own keys and those of
// one of the forms. It returns that form's key, "" if there is none.
func (d *decoder) oneOf(t *tree, forms []form, meant any) string {
	f, ok := d.choose(t, forms)
	if !ok {
		return ""
	}
	written := f.new()
	align(written, meant, func(written, meant reflect.Value) { written.Set(meant) }) // defaults
	d.structure(t, meant, written)
	align(written, meant, func(written, meant reflect.Value) { meant.Set(written) })
	return f.key
}
