package cli

import (
	"reflect"
	"regexp"
	"strconv"
	"strings"
)

// CommandLine returns a command line that runs this program with the given arguments, quoted for a
// POSIX shell.
func CommandLine(args ...string) string {
	return CalledAs + " " + strings.Join(Map(args, QuoteArgument), " ")
}

// ProgramName is the name of the program.
const ProgramName = "quorumlab"

// ModulePath returns the path of quorumlab's Go module. It is derived from this package's import
// path, so that renaming the module changes only go.mod and the imports.
func ModulePath() string {
	return strings.TrimSuffix(reflect.TypeFor[Console]().PkgPath(), "/tui/command/internal/cli")
}

// CalledAs is the program name in the command lines that are printed for the user to repeat. A
// program that extends quorumlab with its own protocols sets it to its own name.
var CalledAs = ProgramName

// plainArgument matches an argument that a shell reads unchanged without quotes.
var plainArgument = regexp.MustCompile(`^[-\w./:=,@%+]+$`)

// QuoteArgument quotes an argument for a POSIX shell, unless it needs no quotes.
func QuoteArgument(arg string) string {
	if plainArgument.MatchString(arg) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}

// Map returns convert(item) for each of items.
func Map[T, U any](items []T, convert func(T) U) []U {
	results := make([]U, len(items))
	for i, item := range items {
		results[i] = convert(item)
	}
	return results
}

// Plural returns a number and an English noun, as in "1 seed" or "2,000 seeds". It is for hints and
// errors, which are not translated.
func Plural[N int | uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return GroupDigits(uint64(n)) + " " + noun + "s"
}

// GroupDigits formats a number with commas between groups of three digits.
func GroupDigits(n uint64) string {
	digits := strconv.FormatUint(n, 10)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}
