package spec

import (
	"strings"
)

// Relation compares.
type Relation string

// The relations of a Bound.
const (
	Equal   Relation = "="
	AtLeast Relation = ">="
	AtMost  Relation = "<="
	Above   Relation = ">"
	Below   Relation = "<"
)

// Bound is a constraint on a number; the field that holds it gives the unit.
type Bound struct {
	Relation Relation
	Value    int64
	// Tolerance is how far a number may be from Value and still be Equal.
	Tolerance int64
}

// IsMetBy reports whether a measured value meets the bound.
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
	panic("language: a bound without a relation")
}

// bounds describes the bounds of each unit, by the value of the tag `as`.
var bounds = map[string]string{
	"share":    `a bound such as 100%, ">= 99%" or "97% ± 0.5%"`,
	"duration": `a bound such as ">= 4s", "< 100ms" or "1s ± 200ms"`,
	"whole":    `a number, or a bound such as ">= 2" or "100 ± 5"`,
}

// bound reads a relation (default: equal) and a number of a unit, or a number and its
// tolerance after ± or +-.
func (d *decoder) bound(t *tree, unit string) Bound {
	b, rest := Bound{Relation: Equal}, tree{kind: t.kind, text: t.text}
	for _, relation := range []Relation{AtLeast, AtMost, Above, Below, Equal} {
		if after, ok := strings.CutPrefix(t.text, string(relation)); ok {
			b.Relation, rest.text = relation, strings.TrimSpace(after)
			break
		}
	}
	if unit == "whole" {
		rest.kind = kindNumber // what stands in quotes for its relation, too
	}
	ok := true
	if value, tolerance, has := strings.Cut(strings.Replace(rest.text, "+-", "±", 1), "±"); has {
		rest.text = strings.TrimSpace(tolerance)
		b.Tolerance, ok = numbers[unit].read(&rest)
		ok, rest.text = ok && b.Relation == Equal, strings.TrimSpace(value)
	}
	var read bool
	if b.Value, read = numbers[unit].read(&rest); !ok || !read {
		d.fail(t.place, t.describe(), bounds[unit], "")
	}
	return b
}

func (b Bound) encode(unit string) *tree {
	relation := strings.TrimPrefix(string(b.Relation), string(Equal))
	text := relation + numbers[unit].write(b.Value).text
	if b.Tolerance != 0 {
		text += " ± " + numbers[unit].write(b.Tolerance).text
	}
	return textual(text)
}
