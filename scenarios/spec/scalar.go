package spec

import (
	"cmp"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network"
)

// syntax is how numbers of one kind are written.
type syntax struct {
	// expects says what they look like.
	expects string
	// parse reads a scalar; it returns false if that is not such a number.
	parse func(t *tree) (int64, bool)
	// least and most bound what is read.
	least, most int64
	// write writes a number so that parse gives it again.
	write func(n int64) *tree
	// hint suggests what a refused scalar often means; it may be nil.
	hint func(t *tree) string
}

// numbers holds the syntaxes of numbers by the value of the tag `as`.
var numbers = map[string]syntax{
	"whole":    {"a whole number", parseWhole, 0, math.MaxInt32, number, withoutQuotes},
	"duration": {durationExpected, parseDuration, 0, durationMax, timed, withUnit("ms", "s")},
	asInstant:  {durationExpected, parseDuration, 0, durationMax, timed, withUnit("ms", "s")},
	"jump":     {"a duration such as 3s or -200ms, up to 24h", parseDuration, -durationMax, durationMax, timed, withUnit("ms", "s")},
	"share":    {"a share from 0% to 100%", parseMillionths, 0, OneMillion, perMillion, withUnit("%")},
	"drift":    {"a drift such as 100ppm, -0.5% or 0, up to 50%", parseMillionths, -OneMillion / 2, OneMillion / 2, perMillion, withUnit("%")},
	"decimal":  {"a number from 0 to 10 with at most 3 decimals", parseThousandths, 0, network.MaxSigma, thousandths, nil},
	"rate":     {"a rate such as 20/s or 5/m, at most 1000/ms", parseRate, int64(time.Microsecond), durationMax, rate, nil},
	"speed":    {"a bandwidth such as 10MB/s or 512KiB/s, or 0 for no limit", parseSpeed, 0, math.MaxInt64, speed, nil},
}

const durationExpected = "a duration such as 5ms, 2s or 1m30s, from 0 to 24h"

// read reads a scalar; it returns false if that is not such a number.
func (s syntax) read(t *tree) (int64, bool) {
	if t.kind >= kindSequence {
		return 0, false
	}
	n, ok := s.parse(t)
	return n, ok && n >= s.least && n <= s.most
}

// usualSyntax is how a number of a Go type is written where no tag says otherwise.
func usualSyntax(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[time.Duration]():
		return "duration"
	case reflect.TypeFor[network.Probability]():
		return "share"
	}
	return "whole"
}

func withoutQuotes(t *tree) string {
	if t.kind == kindText && isNumber(t.text+"0") {
		return "write the number without quotes"
	}
	return ""
}

func withUnit(units ...string) func(*tree) string {
	return func(t *tree) string {
		if t.kind != kindNumber {
			return ""
		}
		return "add a unit: " + t.text + strings.Join(units, " or "+t.text)
	}
}

// durationMax bounds every time of a scenario, in nanoseconds, so that no sum overflows.
const durationMax = int64(24 * time.Hour)

var namePattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,39}$`)

func parseWhole(t *tree) (int64, bool) {
	n, err := strconv.ParseInt(t.text, 10, 64)
	return n, err == nil && t.kind == kindNumber
}

func number(n int64) *tree { return &tree{kind: kindNumber, text: strconv.FormatInt(n, 10)} }

// parseDuration reads a duration with a unit; 0 needs none.
func parseDuration(t *tree) (int64, bool) {
	if t.kind != kindText && t.text != "0" {
		return 0, false
	}
	d, err := time.ParseDuration(t.text)
	return int64(d), err == nil
}

func timed(n int64) *tree { return textual(time.Duration(n).String()) }

func parseThousandths(t *tree) (int64, bool) { return parseDecimal(t.text, 1000) }

func thousandths(n int64) *tree {
	return &tree{kind: kindNumber, text: strconv.FormatFloat(float64(n)/1000, 'f', 3, 64)}
}

// ParseShare reads a share from 0% to 100%, as scenarios write it, in parts per million.
func ParseShare(text string) (int64, bool) { return numbers["share"].read(textual(text)) }

// parseMillionths reads a percentage, parts per million, or 0.
func parseMillionths(t *tree) (int64, bool) {
	if percent, ok := strings.CutSuffix(t.text, "%"); ok {
		return parseDecimal(percent, OneMillion/100)
	}
	if millionths, ok := strings.CutSuffix(t.text, "ppm"); ok {
		return parseDecimal(millionths, 1)
	}
	return 0, t.text == "0"
}

func perMillion(n int64) *tree { return textual(strconv.FormatInt(n, 10) + "ppm") }

// parseDecimal reads a decimal fraction times unit (a power of ten), exactly:
// digits that unit cannot hold are an error, and so is more than a million.
func parseDecimal(text string, unit int64) (int64, bool) {
	text = strings.TrimSpace(text)
	digits, negative := strings.CutPrefix(text, "-")
	before, after, _ := strings.Cut(digits, ".")
	n, err := strconv.ParseUint(before, 10, 20)
	if err != nil {
		return 0, false
	}
	value := int64(n) * unit
	for _, digit := range after {
		if digit < '0' || digit > '9' || unit == 1 {
			return 0, false
		}
		unit /= 10
		value += int64(digit-'0') * unit
	}
	if negative {
		value = -value
	}
	return value, !strings.HasSuffix(digits, ".")
}

// parseRate reads a rate as the time between two events.
func parseRate(t *tree) (int64, bool) {
	count, per, ok := strings.Cut(t.text, "/")
	n, err := strconv.ParseUint(strings.TrimSpace(count), 10, 20)
	if !ok || err != nil || n == 0 {
		return 0, false
	}
	if !strings.ContainsAny(per, "0123456789") {
		per = "1" + strings.TrimSpace(per)
	}
	unit, err := time.ParseDuration(strings.TrimSpace(per))
	gap := unit / time.Duration(n)
	return int64(gap), err == nil && int64(unit) <= durationMax
}

func rate(gap int64) *tree { return textual("1/" + time.Duration(gap).String()) }

// parseSpeed reads bytes per second, 0 for no limit.
func parseSpeed(t *tree) (int64, bool) {
	if t.text == "0" {
		return 0, true
	}
	count := strings.TrimRight(t.text, "kKMGiB/s")
	unit := map[string]int64{
		"B/s": 1, "kB/s": 1e3, "KB/s": 1e3, "MB/s": 1e6, "GB/s": 1e9, "KiB/s": 1 << 10, "MiB/s": 1 << 20, "GiB/s": 1 << 30,
	}[t.text[len(count):]]
	n, err := strconv.ParseInt(strings.TrimSpace(count), 10, 64)
	return n * unit, err == nil && unit > 0 && n > 0 && n <= math.MaxInt64/unit
}

func speed(bytes int64) *tree {
	if bytes == 0 {
		return number(bytes)
	}
	return textual(strconv.FormatInt(bytes, 10) + "B/s")
}

// choice is a text that is one of a few words.
type choice interface{ choices() []string }

// wordsOf returns the words allowed for a value, given as a pointer, or nil if it is not a
// choice. For a bool they are false and true.
func wordsOf(target any, syntax string) []string {
	if c, ok := target.(choice); ok {
		return c.choices()
	}
	if strings.Contains(syntax, "|") {
		return strings.Split(syntax, "|")
	}
	return nil
}

func texts[T ~string](values ...T) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = string(v)
	}
	return out
}

// scalar fills a text, a bool or a number.
func (d *decoder) scalar(t *tree, v reflect.Value, syntax string) {
	words := wordsOf(v.Addr().Interface(), syntax)
	switch {
	case v.Kind() == reflect.String && words != nil:
		v.SetString(d.word(t, words))
	case v.Kind() == reflect.String:
		v.SetString(d.text(t, syntax))
	case v.Kind() == reflect.Bool && words != nil:
		v.SetBool(d.word(t, words) == words[1])
	case v.Kind() == reflect.Bool:
		if t.kind != kindBool {
			d.fail(t.place, t.describe(), "true or false", "")
		}
		v.SetBool(t.text == "true")
	case v.CanInt():
		v.SetInt(d.number(t, cmp.Or(syntax, usualSyntax(v.Type()))))
	default:
		v.SetUint(uint64(d.number(t, cmp.Or(syntax, usualSyntax(v.Type())))))
	}
}

// text reads a text; with asName it is the name of a node, a client, …
func (d *decoder) text(t *tree, syntax string) string {
	expected, ok := "a text", t.kind < kindSequence && t.kind != kindNull
	if syntax == asName {
		expected = "a name (letters, digits, - and _, a letter first)"
		ok = t.kind == kindText && namePattern.MatchString(t.text)
	}
	if ok {
		return t.text
	}
	hint := ""
	if t.kind == kindNull {
		hint = "write a value after the colon"
	}
	d.fail(t.place, t.describe(), expected, hint)
	return ""
}

// word reads one of a few words.
func (d *decoder) word(t *tree, known []string) string {
	if t.kind != kindText || !slices.Contains(known, t.text) {
		d.fail(t.place, t.describe(), "one of "+list(known), nearest(t.text, known))
		return ""
	}
	return t.text
}

// number reads a number in one of the syntaxes of numbers.
func (d *decoder) number(t *tree, as string) int64 {
	s := numbers[as]
	if n, ok := s.read(t); ok {
		return n
	}
	hint := ""
	if s.hint != nil {
		hint = s.hint(t)
	}
	d.fail(t.place, t.describe(), s.expects, hint)
	return 0
}
