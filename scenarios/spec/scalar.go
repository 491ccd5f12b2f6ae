package spec

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/network"
	"quorumlab/protocols/support/lazyregexp"
	"quorumlab/sim"
)

// numberSyntax describes how one kind of number, such as a duration or a percentage, is written in
// a file.
type numberSyntax struct {
	// expects describes the syntax in error messages.
	expects string
	// parse converts a scalar to a number. It returns false if the scalar has another syntax.
	parse func(t *tree) (int64, bool)
	// lowest and highest are the inclusive limits of the number.
	lowest, highest int64
	// write is the inverse of parse.
	write func(n int64) *tree
	// hint suggests a correction for a rejected scalar. The field may be nil.
	hint func(t *tree) string
}

// numberSyntaxes says how each kind of number in a scenario, such as a duration or a percentage, is
// parsed, limited and written. A field selects its kind with the struct tag `as`.
var numberSyntaxes = map[string]numberSyntax{
	"whole":    {"a whole number", parseInteger, 0, math.MaxInt32, newInteger, hintRemoveQuotes},
	"duration": {durationExpected, parseDuration, 0, maxDuration, newDuration, hintAddUnit("ms", "s")},
	asInstant:  {durationExpected, parseDuration, 0, maxDuration, newDuration, hintAddUnit("ms", "s")},
	"jump":     {"a duration such as 3s or -200ms, up to 24h", parseDuration, -maxDuration, maxDuration, newDuration, hintAddUnit("ms", "s")},
	"share":    {"a share from 0% to 100%", parseMillionths, 0, OneMillion, newMillionths, hintAddUnit("%")},
	"drift":    {"a drift such as 100ppm, -0.5% or 0, up to 50%", parseMillionths, -OneMillion / 2, OneMillion / 2, newMillionths, hintAddUnit("%")},
	"decimal":  {"a number from 0 to 10 with at most 3 decimals", parseThousandths, 0, network.MaxSigma, newThousandths, nil},
	"rate":     {"a rate such as 20/s or 5/m, at most 1000/ms", parseRate, int64(time.Microsecond), maxDuration, newRate, nil},
	"speed":    {"a bandwidth such as 10MB/s or 512KiB/s, or 0 for no limit", parseBandwidth, 0, math.MaxInt64, newBandwidth, nil},
}

// durationExpected describes the syntax of a duration in error messages.
const durationExpected = "a duration such as 5ms, 2s or 1m30s, from 0 to 24h"

// read parses the YAML scalar t as this kind of number, such as a duration or a percentage. It
// reports whether the text is valid and the number is within the limits.
func (s numberSyntax) read(t *tree) (int64, bool) {
	if t.kind >= kindSequence {
		return 0, false
	}
	n, ok := s.parse(t)
	return n, ok && n >= s.lowest && n <= s.highest
}

// defaultSyntax returns how a numeric field of type t is written in a scenario unless its struct
// tag says otherwise: as a "duration", a "share" (a percentage) or a "whole" number.
func defaultSyntax(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[time.Duration]():
		return "duration"
	case reflect.TypeFor[network.Probability]():
		return "share"
	}
	return "whole"
}

// hintRemoveQuotes returns the advice to remove the quotes if the YAML scalar t is a quoted number,
// and "" otherwise.
func hintRemoveQuotes(t *tree) string {
	if t.kind == kindText && strings.ContainsAny(t.text, "0123456789") && isNumber(t.text+"0") {
		return "write the number without quotes"
	}
	return ""
}

// hintAddUnit returns a function that gives advice on a number that lacks its unit, such as "add a
// unit: 5ms or 5s". The function returns "" for a YAML node that is not a number.
func hintAddUnit(units ...string) func(*tree) string {
	return func(t *tree) string {
		if t.kind != kindNumber {
			return ""
		}
		return "add a unit: " + t.text + strings.Join(units, " or "+t.text)
	}
}

// maxDuration is the maximum of every time in a scenario, in nanoseconds. It keeps sums of times
// from overflowing.
const maxDuration = int64(24 * time.Hour)

// namePattern matches the valid names of nodes, of clients, and of the kinds of note (the
// milestones that nodes report). The letters may be of any script.
var namePattern = lazyregexp.New(`^\pL[\pL\pM\p{Nd}_-]{0,39}$`)

// nameRule says in an error what namePattern matches.
const nameRule = "a name (at most 40 letters, digits, - and _, a letter first)"

// parseInteger parses an unquoted decimal integer.
func parseInteger(t *tree) (int64, bool) {
	n, err := strconv.ParseInt(t.text, 10, 64)
	return n, err == nil && t.kind == kindNumber
}

// newInteger returns a YAML scalar that holds n.
func newInteger(n int64) *tree { return &tree{kind: kindNumber, text: strconv.FormatInt(n, 10)} }

// parseDuration parses a duration such as 5ms and returns nanoseconds. Only 0 may lack a unit.
func parseDuration(t *tree) (int64, bool) {
	if t.kind != kindText && t.text != "0" {
		return 0, false
	}
	d, err := time.ParseDuration(t.text)
	return int64(d), err == nil
}

// newDuration returns a YAML scalar for a duration of n nanoseconds.
func newDuration(n int64) *tree { return newText(time.Duration(n).String()) }

// parseThousandths parses a decimal number and returns it multiplied by 1000.
func parseThousandths(t *tree) (int64, bool) { return parseDecimal(t.text, 1000) }

// newThousandths returns a YAML scalar for the decimal number n/1000.
func newThousandths(n int64) *tree {
	return &tree{kind: kindNumber, text: strconv.FormatFloat(float64(n)/1000, 'f', 3, 64)}
}

// ParseShare parses a share from 0% to 100%, such as "2.5%" or "100ppm", and returns it in parts
// per million.
func ParseShare(text string) (int64, bool) { return numberSyntaxes["share"].read(newText(text)) }

// parseMillionths parses a percentage, a number with the suffix ppm, or 0, and returns parts per
// million.
func parseMillionths(t *tree) (int64, bool) {
	if percent, ok := strings.CutSuffix(t.text, "%"); ok {
		return parseDecimal(percent, OneMillion/100)
	}
	if millionths, ok := strings.CutSuffix(t.text, "ppm"); ok {
		return parseDecimal(millionths, 1)
	}
	return 0, t.text == "0"
}

// newMillionths returns a YAML scalar for n parts per million.
func newMillionths(n int64) *tree { return newText(strconv.FormatInt(n, 10) + "ppm") }

// parseDecimal parses text as a decimal number and returns it multiplied by scale, which must be a
// power of ten. It returns false if the result would need rounding or if the integer part exceeds
// 20 bits.
func parseDecimal(text string, scale int64) (int64, bool) {
	text = strings.TrimSpace(text)
	digits, negative := strings.CutPrefix(text, "-")
	before, after, _ := strings.Cut(digits, ".")
	n, err := strconv.ParseUint(before, 10, 20)
	if err != nil {
		return 0, false
	}
	value := int64(n) * scale
	for _, digit := range after {
		if digit < '0' || digit > '9' || scale == 1 {
			return 0, false
		}
		scale /= 10
		value += int64(digit-'0') * scale
	}
	if negative {
		value = -value
	}
	return value, !strings.HasSuffix(digits, ".")
}

// parseRate parses a rate such as 20/s and returns the time between two events in nanoseconds.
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
	return int64(gap), err == nil && int64(unit) <= maxDuration
}

// newRate returns the YAML scalar for a rate of one event every `gap` nanoseconds, such as
// "1/50ms".
func newRate(gap int64) *tree { return newText("1/" + time.Duration(gap).String()) }

// parseBandwidth parses a bandwidth such as 10MB/s and returns bytes per second. 0 means no limit.
func parseBandwidth(t *tree) (int64, bool) {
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

// newBandwidth returns a YAML scalar for a bandwidth in bytes per second.
func newBandwidth(bytes int64) *tree {
	if bytes == 0 {
		return newInteger(bytes)
	}
	return newText(strconv.FormatInt(bytes, 10) + "B/s")
}

// enumeration is implemented by string types that allow only a fixed set of values.
type enumeration interface{ choices() []string }

// allowedWords returns the words that a scenario file may give for a field, or nil if there is no
// fixed set. target points to the field. The words come from the field's type if it is an
// enumeration. Otherwise they come from the argument `syntax`, a struct tag such as "before|after".
// For a bool, the first word means false and the second true.
func allowedWords(target any, syntax string) []string {
	switch target := target.(type) {
	case enumeration:
		return target.choices()
	case *sim.FaultClass:
		return toStrings(append(sim.FaultClasses(), sim.FaultPreempt)...)
	case *expect.Phase:
		return phaseWords
	}
	if strings.Contains(syntax, "|") {
		return strings.Split(syntax, "|")
	}
	return nil
}

// toStrings converts values of a string type to plain strings.
func toStrings[T ~string](values ...T) []string {
	return namesOf(values, func(v T) string { return string(v) })
}

// decodeScalar fills the string, bool or integer v from the YAML node t. syntax is the struct tag
// `as` of v's field, which says how the value is written, such as "duration" or "before|after".
func (d *decoder) decodeScalar(t *tree, v reflect.Value, syntax string) {
	words := allowedWords(v.Addr().Interface(), syntax)
	switch {
	case v.Kind() == reflect.String && words != nil:
		v.SetString(d.word(t, words))
	case v.Kind() == reflect.String:
		v.SetString(d.text(t, syntax))
	case v.Kind() == reflect.Bool && words != nil:
		v.SetBool(d.word(t, words) == words[1])
	case v.Kind() == reflect.Bool:
		if t.kind != kindBool {
			d.fail(t.position, t.describe(), "true or false", "")
		}
		v.SetBool(t.text == "true")
	case v.CanInt():
		v.SetInt(d.number(t, cmp.Or(syntax, defaultSyntax(v.Type()))))
	default:
		v.SetUint(uint64(d.number(t, cmp.Or(syntax, defaultSyntax(v.Type())))))
	}
}

// text decodes a string from the YAML node t. If syntax is "name", the string must be a letter
// followed by letters, digits, hyphens and underscores.
func (d *decoder) text(t *tree, syntax string) string {
	expected, ok := "a text", t.kind < kindSequence && t.kind != kindNull
	if syntax == asName {
		expected = nameRule
		ok = t.kind == kindText && namePattern().MatchString(t.text)
	}
	if ok {
		return t.text
	}
	hint := ""
	if t.kind == kindNull {
		hint = "write a value after the colon"
	}
	d.fail(t.position, t.describe(), expected, hint)
	return ""
}

// word decodes a string from the YAML node t, which must be one of choices. For any other value it
// reports an error and returns "".
func (d *decoder) word(t *tree, choices []string) string {
	if t.kind != kindText || !slices.Contains(choices, t.text) {
		d.fail(t.position, t.describe(), "one of "+joinNames(choices), didYouMean(t.text, choices))
		return ""
	}
	return t.text
}

// number decodes a number from the YAML node t, or reports an error and returns 0. syntax names the
// kind of number, such as "duration" or "whole" (an integer).
func (d *decoder) number(t *tree, syntax string) int64 {
	s := numberSyntaxes[syntax]
	if n, ok := s.read(t); ok {
		return n
	}
	hint := ""
	if s.hint != nil {
		hint = s.hint(t)
	}
	d.fail(t.position, t.describe(), s.expects, hint)
	return 0
}
