package cli

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"quorumlab/tui"
)

// commandLine returns a command of this program that can be copied into a
// POSIX shell.
func CommandLine(args ...string) string {
	return CalledAs + " " + strings.Join(Map(args, QuoteArgument), " ")
}

const ProgramName = "quorumlab"

// calledAs begins the commands that repeat a run. A program with protocols of its own must name itself.
var CalledAs = ProgramName

var plainArgument = regexp.MustCompile(`^[-\w./:=,@%+]+$`)

// quoteArgument quotes an argument that a shell would split.
func QuoteArgument(arg string) string {
	if plainArgument.MatchString(arg) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}

// Map applies a function to each element, to get its name, say.
func Map[T, U any](all []T, of func(T) U) []U {
	made := make([]U, len(all))
	for i, one := range all {
		made[i] = of(one)
	}
	return made
}

func Plural[N int | uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return GroupDigits(uint64(n)) + " " + noun + "s"
}

// GroupDigits shows a number with its digits in groups of three.
func GroupDigits(n uint64) string {
	digits := strconv.FormatUint(n, 10)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits
}

// textWidth is the width at which text for people is wrapped, in characters.
const textWidth = 92

// PrintParagraph prints a text wrapped, with a first line that begins with a lead,
// and the others indented.
func PrintParagraph(w io.Writer, lead, indent, text string) {
	margin := utf8.RuneCountInString(indent)
	for i, line := range tui.Wrap(text, textWidth-margin, tui.Columns(lead)-margin) {
		if i > 0 {
			lead = indent
		}
		fmt.Fprintln(w, lead+line)
	}
}

// FormatFloat shows a figure with only its significant digits.
func FormatFloat(x float64) string {
	if x >= 100 {
		return GroupDigits(uint64(x))
	}
	return fmt.Sprintf("%.2f", x)
}
