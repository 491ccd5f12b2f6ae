package spec

import (
	"strings"
)

// Relation is the comparison operator, such as ">=", in a limit that a scenario puts on a
// measurement.
type Relation string

// The comparison operators that a scenario's limit on a measurement may use.
const (
	Equal   Relation = "="
	AtLeast Relation = ">="
	AtMost  Relation = "<="
	Above   Relation = ">"
	Below   Relation = "<"
)

// Bound is a limit that a scenario puts on a measured number, such as ">= 99%" or "1s ± 200ms". The
// unit depends on what is measured.
type Bound struct {
	// Relation compares the measured number, on the left, with Value.
	Relation Relation
	// Value is the limit, in nanoseconds, parts per million or as a plain count.
	Value int64
	// Tolerance is how far a number may be from Value and still be Equal.
	Tolerance int64
}

// IsMetBy reports whether a measured value satisfies the bound.
func (b Bound) IsMetBy(measured int64) bool {
	switch b.Relation {
	case Equal:
		return max(measured-b.Value, b.Value-measured) <= b.Tolerance
	case AtLeast:
		return measured >= b.Value
	case AtMost:
		return measured <= b.Value
	case Above:
		return measured > b.Value
	case Below:
		return measured < b.Value
	}
	panic("spec: the bound has no relation")
}

// boundDescriptions holds the phrase with which an error message explains how to write a numeric
// bound, for each unit: a percentage, a duration or a whole number.
var boundDescriptions = map[string]string{
	"share":    `a bound such as 100%, ">= 99%" or "97% ± 0.5%"`,
	"duration": `a bound such as ">= 4s", "< 100ms" or "1s ± 200ms"`,
	"whole":    `a number, or a bound such as ">= 2" or "100 ± 5"`,
}

// bound decodes a limit on a measurement from the YAML node t, such as ">= 99%", "97% ± 0.5%" or
// "97% +- 0.5%". unit is "share" (a percentage), "duration" or "whole" (an integer).
func (d *decoder) bound(t *tree, unit string) Bound {
	b, rest := Bound{Relation: Equal}, tree{kind: t.kind, text: t.text}
	for _, relation := range []Relation{AtLeast, AtMost, Above, Below, Equal} {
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
		ok, rest.text = ok && b.Relation == Equal, strings.TrimSpace(value)
	}
	var read bool
	if b.Value, read = numberSyntaxes[unit].read(&rest); !ok || !read {
		d.fail(t.position, t.describe(), boundDescriptions[unit], "")
	}
	return b
}

// encode returns b as a YAML string, such as ">=4s" or "1s ± 200ms". unit is "share" (a
// percentage), "duration" or "whole" (an integer).
func (b Bound) encode(unit string) *tree {
	relation := strings.TrimPrefix(string(b.Relation), string(Equal))
	text := relation + numberSyntaxes[unit].write(b.Value).text
	if b.Tolerance != 0 {
		text += " ± " + numberSyntaxes[unit].write(b.Tolerance).text
	}
	return newText(text)
}
