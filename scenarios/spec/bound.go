package spec

import (
	"iter"
	"reflect"
	"slices"
	"strings"

	"quorumlab/checker/expect"
)

// boundUnits gives the unit of a bound for each syntax in which its numbers can be written.
var boundUnits = map[string]expect.Unit{"share": expect.Millionths, "duration": expect.Nanoseconds, "whole": expect.Times}

// boundDescriptions holds the phrase with which an error message explains how to write a numeric
// bound, for each unit: a percentage, a duration or a whole number.
var boundDescriptions = map[string]string{
	"share":    `a bound such as 100%, ">= 99%" or "97% ± 0.5%"`,
	"duration": `a bound such as ">= 4s", "< 100ms" or "1s ± 200ms"`,
	"whole":    `a number, or a bound such as ">= 2" or "100 ± 5"`,
}

// bound decodes a limit on a measurement from the YAML node t, such as ">= 99%", "97% ± 0.5%" or
// "97% +- 0.5%". unit is "share" (a percentage), "duration" or "whole" (an integer).
func (d *decoder) bound(t *tree, unit string) expect.Bound {
	b, rest := expect.Bound{Relation: expect.Equal, Unit: boundUnits[unit]}, tree{kind: t.kind, text: t.text}
	for _, relation := range []expect.Relation{expect.AtLeast, expect.AtMost, expect.Above, expect.Below, expect.Equal} {
		if after, ok := strings.CutPrefix(t.text, string(relation)); ok {
			b.Relation, rest.text = relation, strings.TrimSpace(after)
			break
		}
	}
	if unit == "whole" {
		rest.kind = kindNumber // A relation such as ">= 2" needs quotes in YAML, so accept quoted numbers.
	}
	ok := true
	if value, tolerance, has := strings.Cut(strings.Replace(rest.text, "+-", "±", 1), "±"); has {
		rest.text = strings.TrimSpace(tolerance)
		b.Tolerance, ok = numberSyntaxes[unit].read(&rest)
		ok, rest.text = ok && b.Relation == expect.Equal, strings.TrimSpace(value)
	}
	var read bool
	if b.Value, read = numberSyntaxes[unit].read(&rest); !ok || !read {
		d.fail(t.position, t.describe(), boundDescriptions[unit], "")
	}
	return b
}

// encodeBound returns b as a YAML string, such as ">=4s" or "1s ± 200ms". unit is "share" (a
// percentage), "duration" or "whole" (an integer).
func encodeBound(b expect.Bound, unit string) *tree {
	relation := strings.TrimPrefix(string(b.Relation), string(expect.Equal))
	text := relation + numberSyntaxes[unit].write(b.Value).text
	if b.Tolerance != 0 {
		text += " ± " + numberSyntaxes[unit].write(b.Tolerance).text
	}
	return newText(text)
}

// decodeBounds reads the YAML mapping t into the struct that form points to, whose fields are
// optional bounds. It yields the key and the value of each bound that is given, in field order.
func (d *decoder) decodeBounds(t *tree, form any) iter.Seq2[string, expect.Bound] {
	d.decodeStructs(t, form)
	v := reflect.ValueOf(form).Elem()
	return func(yield func(string, expect.Bound) bool) {
		for _, f := range fieldsOf(v.Type()) {
			if b := v.FieldByIndex(f.index).Interface().(*expect.Bound); b != nil && !yield(f.key, *b) {
				return
			}
		}
	}
}

// putBound adds a key and its bound to the YAML mapping t. form points to the struct that declares
// the key.
func (t *tree) putBound(form any, key string, b expect.Bound) {
	f := fieldsOf(reflect.TypeOf(form).Elem())[slices.Index(keysOf(form), key)]
	t.put(key, encodeBound(b, f.syntax))
}

// mergeBounds returns the bounds of old and override in the order of keys. Where both have a bound
// with the same key, override wins.
func mergeBounds[B any](old, override []B, keys []string, keyOf func(B) string) (merged []B) {
	all := slices.Concat(override, old)
	for _, key := range keys {
		if i := slices.IndexFunc(all, func(b B) bool { return keyOf(b) == key }); i >= 0 {
			merged = append(merged, all[i])
		}
	}
	return merged
}
