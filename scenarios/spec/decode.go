package spec

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/network"
	"quorumlab/protocols"
)

// decodable is implemented by the types of a scenario that have their own defaults, validation or
// YAML syntax. The method decode fills the value from the YAML node t and reports errors to d.
type decodable interface {
	decode(d *decoder, t *tree)
}

// decoder fills Go structs from the parsed YAML of a scenario file, and collects the errors in it.
// It makes two passes over the file. The first checks only the syntax. The second decodes each run,
// resolves names and validates values.
type decoder struct {
	// problems holds the errors found so far.
	problems   Problems
	vocabulary Vocabulary

	// resolving is false in the decoder's first pass, which checks only syntax. It is true in the
	// second, which resolves names and validates values.
	resolving bool
	// run is the run being decoded. Its sections are filled in the order of Run's fields.
	run      *Run
	document *tree              // the YAML of run: the file's top level, merged with the run's own section
	protocol protocols.Protocol // the protocol that run uses; zero if it is unknown
	// hasThatNode is true while an entry of the timeline is decoded that may refer to `that-node`.
	hasThatNode bool
}

// maxProblemsRecorded limits the number of errors that are collected from one scenario file, and
// thereby the time spent on a file full of errors.
const maxProblemsRecorded = 100

// hasMaxProblems reports whether the decoder has found so many errors in the scenario file that it
// has stopped recording them.
func (d *decoder) hasMaxProblems() bool { return len(d.problems) >= maxProblemsRecorded }

// fail records an error of the form "found …, expected …" at a position in the scenario file. The
// hint, which suggests a correction, may be empty.
func (d *decoder) fail(where position, found, expected, hint string) {
	d.report(where, mismatch(found, expected), hint)
}

// report records an error at a position in the scenario file, unless an equal one has been
// recorded. The hint, which suggests a correction, may be empty.
func (d *decoder) report(where position, message, hint string) {
	if d.hasMaxProblems() {
		return
	}
	p := where.newProblem(message, hint)
	same := func(other *Problem) bool { return *other == *p }
	if !slices.ContainsFunc(d.problems, same) {
		d.problems = append(d.problems, p)
	}
}

// failUnknown records an error for a name in the scenario file that is not among knownNames, and
// suggests the closest match. The argument `where` is the name's position in the file, and `noun`
// says what kind of thing was expected, such as "node".
func (d *decoder) failUnknown(where position, noun, name string, knownNames []string) {
	d.fail(where, "the unknown "+noun+" "+quote(name), "one of "+joinNames(knownNames), didYouMean(name, knownNames))
}

// requireKnown calls failUnknown unless name is among knownNames.
func (d *decoder) requireKnown(where position, noun, name string, knownNames []string) {
	if !slices.Contains(knownNames, name) {
		d.failUnknown(where, noun, name, knownNames)
	}
}

// failIfResolving records an error in a scenario file, of the form "found …, expected …". It does
// nothing during the decoder's first pass over the file, which checks only syntax and does not yet
// know the names of nodes and clients.
func (d *decoder) failIfResolving(where position, found, expected, hint string) {
	if d.resolving {
		d.fail(where, found, expected, hint)
	}
}

// decodeStructs fills the structs that structPointers point to from the YAML mapping t, and reports
// missing and unknown keys. It returns true if the caller should go on to validate the values. That
// is the case if t is a mapping and the decoder is past its first pass, which checks only syntax.
func (d *decoder) decodeStructs(t *tree, structPointers ...any) bool {
	if t.kind != kindMapping {
		d.fail(t.position, t.describe(), "a mapping with "+joinNames(keysOf(structPointers...)), "")
		return false
	}
	found, missing := 0, []string(nil)
	for _, part := range structPointers {
		v := reflect.ValueOf(part).Elem()
		for _, f := range fieldsOf(v.Type()) {
			if e := t.entry(f.key); e != nil {
				found++
				d.decodeField(e.value, v.FieldByIndex(f.index), f)
			} else if f.required {
				missing = append(missing, f.key)
			}
		}
	}
	if found < len(t.entries) {
		d.rejectUnknownKeys(t, "key", keysOf(structPointers...))
	}
	for _, key := range missing {
		d.fail(t.position, "no `"+key+"`", "the key "+quote(key), "")
	}
	return d.resolving
}

// decodeField fills the struct field v from the YAML node t, and applies the checks that the
// field's struct tags ask for.
func (d *decoder) decodeField(t *tree, v reflect.Value, f field) {
	if f.syntax == asEach {
		return // decodeEntries expands the list into one timeline entry per item.
	}
	d.decodeValue(t, v, f.syntax)
	if end := d.run.Until; d.resolving && f.syntax == asInstant && time.Duration(v.Int()) > end {
		d.fail(t.position, time.Duration(v.Int()).String(), "a time up to the end of the run, "+end.String(), "`until` sets the end")
	}
	if d.resolving && f.above0 != "" && v.IsZero() {
		d.fail(t.position, "0", f.above0+" above 0", "")
	}
	if v.Kind() == reflect.Slice && v.Len() == 0 && !f.optional {
		v.SetZero() // an empty list means the same as none
	}
}

// decodeInto fills the Go value that target points to from the YAML node t.
func (d *decoder) decodeInto(t *tree, target any) {
	d.decodeValue(t, reflect.ValueOf(target).Elem(), "")
}

// decodeValue fills the addressable value v from the YAML node t. syntax is the struct tag `as` of
// v's field, which says how the value is written, such as "name" or "duration".
func (d *decoder) decodeValue(t *tree, v reflect.Value, syntax string) {
	if d.decodeCustom(t, v.Addr().Interface(), syntax) {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		d.decodeValue(t, v.Elem(), syntax)
	case reflect.Slice:
		each, several := strings.CutPrefix(syntax, asSeveral)
		items := d.items(t, several)
		v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
		for i, item := range items {
			d.decodeValue(item, v.Index(i), strings.TrimSpace(each))
		}
	case reflect.Map:
		d.decodeMap(t, v)
	case reflect.Struct:
		d.decodeStructs(t, v.Addr().Interface())
	default:
		d.decodeScalar(t, v, syntax)
	}
}

// decodeCustom fills the value that target points to from the YAML node t, if its type needs
// special decoding, as node names and delay distributions do. It reports whether it did. syntax is
// the field's struct tag `as`, which says how the value is written, such as "duration".
func (d *decoder) decodeCustom(t *tree, target any, syntax string) bool {
	if syntax == asProtocol && t.kind == kindMapping {
		d.decodeStructs(t, &Program{}) // This checks only the syntax. decodeProgram stores the values.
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
	case *expect.Bound:
		*target = d.bound(t, syntax)
	case *[]expect.Availability:
		*target = d.availability(t)
	case *expect.Wait:
		*target = d.wait(t)
	case *[]expect.InDoubt:
		*target = d.inDoubt(t)
	case *[]expect.Stat:
		*target = d.stats(t)
	case *expect.Condition:
		*target = d.condition(t)
	case *network.Distribution:
		*target = d.distribution(t)
	default:
		return false
	}
	return true
}

// items returns the items of the YAML list t. If t is not a list, it returns t as the only item if
// allowSingle is true, and otherwise reports an error.
func (d *decoder) items(t *tree, allowSingle bool) []*tree {
	switch {
	case t.kind == kindSequence:
		return t.items
	case allowSingle:
		return []*tree{t}
	}
	d.fail(t.position, t.describe(), "a list", "write [a, b] or lines that start with `- `")
	return nil
}

// requireMapping reports whether t is a YAML mapping, and records an error if it is not.
func (d *decoder) requireMapping(t *tree) bool {
	if t.kind != kindMapping {
		d.fail(t.position, t.describe(), "a mapping", "write `key: value` lines, or {key: value}")
	}
	return t.kind == kindMapping
}

// decodeMap fills the Go map v from the YAML mapping t.
func (d *decoder) decodeMap(t *tree, v reflect.Value) {
	if !d.requireMapping(t) {
		return
	}
	if v.IsNil() && len(t.entries) > 0 {
		v.Set(reflect.MakeMapWithSize(v.Type(), len(t.entries)))
	}
	for _, e := range t.entries {
		value := reflect.New(v.Type().Elem()).Elem()
		d.decodeValue(e.value, value, "")
		v.SetMapIndex(reflect.ValueOf(e.key), value)
	}
}

// validateKeys records an error for each key of the YAML mapping t that is not in knownKeys. noun
// is what the error calls such a key, such as "node". It does nothing in the decoder's first,
// syntax-only pass, because the valid keys depend on the rest of the scenario.
func (d *decoder) validateKeys(t *tree, noun string, knownKeys []string) {
	if d.resolving {
		d.rejectUnknownKeys(t, noun, knownKeys)
	}
}

// rejectUnknownKeys records an error for each key of the YAML mapping t that is not in knownKeys.
// noun is what the error calls such a key, such as "parameter".
func (d *decoder) rejectUnknownKeys(t *tree, noun string, knownKeys []string) {
	for _, e := range t.entries {
		if !d.hasMaxProblems() && !slices.Contains(knownKeys, e.key) {
			d.failUnknown(e.position, noun, e.key, knownKeys)
		}
	}
}

// chooseForm determines which of several shapes the YAML mapping t has, for example which kind of
// fault it describes. Each element of forms is a shape with a key that identifies it. chooseForm
// returns the first whose key occurs in t. If there is none, it reports an error and returns false.
func (d *decoder) chooseForm(t *tree, forms []form) (form, bool) {
	for _, f := range forms {
		if t.kind == kindMapping && t.entry(f.key) != nil {
			return f, true
		}
	}
	keys := namesOf(forms, func(f form) string { return f.key })
	hint := ""
	for _, e := range t.entries {
		if hint = didYouMean(e.key, keys); hint != "" {
			break
		}
	}
	found := t.describe()
	if t.kind == kindMapping {
		found += " that does not say what it describes"
	}
	d.fail(t.position, found, "one of the keys "+strings.Join(keys, ", "), hint)
	return form{}, false
}

// decodeVariant fills the struct that target points to from the YAML mapping t, which can take
// several shapes, such as a read or a write operation. forms lists the shapes, each identified by a
// key. It returns the key of the matching shape, or "" if none matches.
func (d *decoder) decodeVariant(t *tree, forms []form, target any) string {
	f, ok := d.chooseForm(t, forms)
	if !ok {
		return ""
	}
	d.decodeForm(t, f.new(), target)
	return f.key
}

// decodeForm fills the struct that target points to from the YAML mapping t, whose keys are those of
// target and of the struct that form points to. Its result is that of decodeStructs.
func (d *decoder) decodeForm(t *tree, form, target any) bool {
	formValue, targetValue := reflect.ValueOf(form).Elem(), reflect.ValueOf(target).Elem()
	forEachFormField(formValue, targetValue, assign) // Copy the defaults.
	goesOn := d.decodeStructs(t, target, form)
	forEachFormField(formValue, targetValue, func(inForm, inTarget reflect.Value) { assign(inTarget, inForm) })
	return goesOn
}
