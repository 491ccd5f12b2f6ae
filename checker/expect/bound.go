package expect

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols/i18n"
)

// Relation is a comparison operator, such as ">=", in a scenario's constraint on a measured number.
type Relation string

// These are the operators with which a scenario compares a measurement to a limit, as in ">= 99%".
const (
	Equal   Relation = "="
	AtLeast Relation = ">="
	AtMost  Relation = "<="
	Above   Relation = ">"
	Below   Relation = "<"
)

// Unit is the unit of a measured number that a scenario constrains: a count, a duration or a share.
type Unit uint8

// The units in which a bound on a measurement can be given.
const (
	// Times is the unit of a count.
	Times Unit = iota
	// Nanoseconds is the unit of a duration.
	Nanoseconds
	// Millionths is the unit of a share: FullShare is 100%.
	Millionths
)

// FullShare stands for 100% where a fraction is stored as an integer in parts per million.
const FullShare = 1_000_000

// Bound is a constraint on a measured number, such as ">= 4s" or "97% ± 0.5%".
type Bound struct {
	// Relation is the operator, such as ">=", by which the measured number is compared with the
	// bound's value.
	Relation Relation
	// Value is the threshold that the measured number is compared with.
	Value int64
	// Tolerance is how far the measured number may be from Value if Relation is Equal.
	Tolerance int64
	// Unit says whether the bound's value and tolerance are a count, a duration or a share.
	Unit Unit
}

// Allows reports whether a measured number satisfies the bound. It panics if the relation is unknown.
func (b Bound) Allows(measured int64) bool {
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
	panic(fmt.Sprintf("expect: unknown relation %q", b.Relation))
}

// Ideal returns the best possible value of the quantity that b limits: 100% for availability, and
// zero for a duration or a count.
func (b Bound) Ideal() int64 {
	if b.Unit == Millionths {
		return FullShare
	}
	return 0
}

// Expected restates the bound as the verdict that a scenario expects for a property such as "always
// available". It returns "holds" if the bound allows a perfect result (100% available, no waiting),
// and "violated" otherwise. For example, a scenario that expects an availability of "0%" is meant
// to show a violation.
func (b Bound) Expected() string {
	if b.Allows(b.Ideal()) {
		return Holds
	}
	return Violated
}

// String returns the bound as a scenario writes it, such as ">= 4s".
func (b Bound) String() string {
	if b.Relation == Equal {
		return b.formatValue()
	}
	return string(b.Relation) + " " + b.formatValue()
}

// Describe returns the bound in words, such as "at least 4s".
func (b Bound) Describe() i18n.Message {
	value := b.formatValue()
	switch b.Relation {
	case AtLeast:
		return i18n.New("expect.bound.at-least", "Value", value)
	case AtMost:
		return i18n.New("expect.bound.at-most", "Value", value)
	case Above:
		return i18n.New("expect.bound.above", "Value", value)
	case Below:
		return i18n.New("expect.bound.below", "Value", value)
	}
	return i18n.Plain(value)
}

// formatValue returns the bound's threshold as text, with its unit and its ± tolerance, and without
// rounding.
func (b Bound) formatValue() string {
	if b.Tolerance != 0 {
		return b.Unit.Format(b.Value) + " ± " + b.Unit.Format(b.Tolerance)
	}
	return b.Unit.Format(b.Value)
}

// Format returns a number in this unit as text, such as "3", "1.5s" or "99.9%".
func (u Unit) Format(value int64) string {
	switch u {
	case Millionths:
		text := fmt.Sprintf("%d.%04d", value/10_000, value%10_000)
		return strings.TrimSuffix(strings.TrimRight(text, "0"), ".") + "%"
	case Nanoseconds:
		return time.Duration(value).String()
	}
	return strconv.FormatInt(value, 10)
}
