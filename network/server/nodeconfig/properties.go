package nodeconfig

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"quorumlab/protocols/support/lazyregexp"
)

// property is one key and its value, from a Java properties file or a -D flag.
type property struct {
	// name is the key as it was written, and key is the same without the prefix "zookeeper.".
	name, key string
	// value has no blanks at either end, because ZooKeeper trims them.
	value string
	// source is the name of the file or environment variable in which the setting was written.
	source string
	// line is the number of the setting's line in its file, from 1. It is 0 if the setting comes
	// from an environment variable.
	line int
	// continuations is the number of further lines that the setting takes in its file.
	continuations int
	// hasBadEscape is true if the setting has a \u with which Java refuses the file.
	hasBadEscape bool
}

// newProperty returns the setting name=value. source is the file or environment variable in which
// it was written, and line is its line number in a file, or 0.
func newProperty(name, value, source string, line int) property {
	name = trim(name)
	return property{name: name, key: strings.TrimPrefix(name, "zookeeper."), value: trim(value), source: source, line: line}
}

// trim is Java's String.trim, which removes control characters, but no space outside ASCII.
func trim(text string) string { return strings.TrimFunc(text, func(c rune) bool { return c <= ' ' }) }

// valueInUTF8 returns what the value says if its file was meant to be UTF-8, or "" if that is the same or impossible.
func (p property) valueInUTF8() string {
	meant, err := charmap.ISO8859_1.NewEncoder().String(p.value)
	if err != nil || p.line == 0 || meant == p.value || !utf8.ValidString(meant) {
		return ""
	}
	return meant
}

// place returns where the property was written: file:line, or the name of an environment variable.
func (p property) place() string {
	if p.line == 0 {
		return p.source
	}
	return fmt.Sprintf("%s:%d", p.source, p.line)
}

// secretKey matches the keys whose values must not appear in a log.
var secretKey = lazyregexp.New(`(?i)passw|secret|credential|token$|superDigest|http\.login`)

// String returns key=value, but hides a value that may be a secret.
func (p property) String() string {
	if secretKey().MatchString(p.key) {
		return p.name + "=(hidden)"
	}
	return p.name + "=" + p.value
}

// problem returns a configuration error that points to the file and line, or the environment
// variable, where the property was written.
func (p property) problem(hint, format string, args ...any) *Problem {
	if p.valueInUTF8() != "" {
		hint += `; as in ZooKeeper, the file is read as ISO 8859-1 and not as UTF-8, so write other characters as \uXXXX`
	}
	return &Problem{File: p.source, Line: p.line, Column: 1, Message: fmt.Sprintf(format, args...), Hint: hint}
}

// These patterns parse a Java properties file, which is the format of ZooKeeper's zoo.cfg.
var (
	// lineEnd matches the end of a line in a Java properties file.
	lineEnd = lazyregexp.New(`\r\n|\r|\n`)
	// keyAndValue splits a logical line at the first =, : or blank that is not escaped.
	keyAndValue = lazyregexp.New(`^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?(.*)`)
	// escape matches a backslash escape such as \n, or a series of UTF-16 code units such as \ud83d\ude00.
	escape = lazyregexp.New(`(\\u[0-9a-fA-F]{4})+|\\.`)
)

// parseProperties reads a file as java.util.Properties.load reads a stream, which is in ISO 8859-1. It keeps duplicate keys.
func parseProperties(file string, text []byte) []property {
	var all []property
	// For Java, a byte order mark would hide the first setting. The decoder accepts all bytes.
	decoded, _ := charmap.ISO8859_1.NewDecoder().String(strings.TrimPrefix(string(text), "\ufeff"))
	lines := lineEnd().Split(decoded, -1)
	for i := 0; i < len(lines); i++ {
		first, line := i+1, strings.TrimLeft(lines[i], " \t\f")
		if line == "" || line == `\` || line[0] == '#' || line[0] == '!' {
			continue
		}
		var logical strings.Builder
		for isContinued(line) {
			logical.WriteString(line[:len(line)-1])
			if i, line = i+1, ""; i < len(lines) {
				line = strings.TrimLeft(lines[i], " \t\f")
			}
		}
		parts := keyAndValue().FindStringSubmatch(logical.String() + line)
		if p := newProperty(unescape(parts[1]), unescape(parts[2]), file, first); p.name != "" {
			p.continuations = min(i+1, len(lines)) - first
			p.hasBadEscape = slices.Contains(escape().FindAllString(parts[0], -1), `\u`)
			all = append(all, p)
		}
	}
	return all
}

// isContinued reports whether a line ends with a backslash that is not itself escaped.
func isContinued(line string) bool { return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1 }

// unescape replaces the backslash escapes of a Java properties file by the characters that they
// stand for.
func unescape(text string) string {
	return escape().ReplaceAllStringFunc(text, func(match string) string {
		var units []uint16
		for digits := range strings.SplitSeq(match, `\u`) {
			if unit, err := strconv.ParseUint(digits, 16, 16); err == nil {
				units = append(units, uint16(unit))
			}
		}
		if len(units) > 0 {
			return string(utf16.Decode(units))
		}
		if i := strings.Index("tnrf", match[1:]); i >= 0 {
			return "\t\n\r\f"[i : i+1]
		}
		return match[1:]
	})
}

// escapeValue makes a text the value of one property, in printable ASCII.
func escapeValue(text string) string {
	var escaped []byte
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(text, `\`, `\\`))) {
		if unit < ' ' || unit > '~' {
			escaped = fmt.Appendf(escaped, `\u%04x`, unit)
		} else {
			escaped = append(escaped, byte(unit))
		}
	}
	return string(escaped)
}

// flagVariables lists the environment variables from which the JVM itself, or the start scripts of
// ZooKeeper, Debian, Kafka, Pulsar and HBase, take JVM flags. They are in the order in which they are
// applied, so a flag in a later variable overrides one in an earlier variable.
var flagVariables = []string{
	"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "JAVA_OPTS", serverFlagVariable, "JVMFLAGS", "KAFKA_OPTS", "EXTRA_ARGS",
	"PULSAR_EXTRA_OPTS", "HBASE_ZOOKEEPER_OPTS", "_JAVA_OPTIONS",
}

// serverFlagVariable is the one of flagVariables that hints recommend.
const serverFlagVariable = "SERVER_JVMFLAGS"

// jvmFlag matches one command-line flag of the JVM. Quotes count only around a whole flag or a
// whole value, so that an apostrophe in one value cannot hide the flags that follow it.
var jvmFlag = lazyregexp.New(`"([^"]*)"|'([^']*)'|([^\s=]*=)(?:"([^"]*)"|'([^']*)')|(\S+)`)

var (
	// furtherFlag matches " -D", which shows that a quoted string holds several JVM flags and not
	// just one.
	furtherFlag = lazyregexp.New(`\s-D`)
	// quotesToBlanks replaces quotes by spaces, so that a quoted list of JVM flags can be split.
	quotesToBlanks = strings.NewReplacer(`"`, " ", `'`, " ")
)

// parseFlags returns the -D flags in the value of an environment variable, and the names of the
// argument files (@FILE) from which the JVM would read more flags.
func parseFlags(variable, text string) (all []property, argumentFiles []string) {
	for _, match := range jvmFlag().FindAllStringSubmatch(text, -1) {
		if furtherFlag().MatchString(match[0]) {
			// Docker's env files keep the quotes around a whole list of flags, and zkServer.sh splits
			// the list at blanks even inside quotes.
			more, files := parseFlags(variable, quotesToBlanks.Replace(match[0]))
			all, argumentFiles = append(all, more...), append(argumentFiles, files...)
			continue
		}
		flag := strings.TrimLeft(strings.Join(match[1:], ""), `"'`)
		if definition, ok := strings.CutPrefix(flag, "-D"); ok {
			name, value, _ := strings.Cut(definition, "=")
			all = append(all, newProperty(strings.Trim(name, `"'`), value, variable, 0))
		} else if strings.HasPrefix(flag, "@") || strings.HasPrefix(flag, "-XX:VMOptionsFile=") {
			argumentFiles = append(argumentFiles, flag)
		}
	}
	return all, argumentFiles
}

// flagAssignment matches the end of the name of a variable for JVM flags, where a script assigns it.
var flagAssignment = lazyregexp.New(`(FLAGS|OPTS|OPTIONS|ARGS)=`)

// flagsInScript returns the JVM flags of the form -Dkey=value that a shell script such as java.env
// sets for a ZooKeeper server, with their line numbers. It does not run the script, so a value may
// still contain shell variables.
func flagsInScript(file string, text []byte) (all []property) {
	for i, line := range lineEnd().Split(string(text), -1) {
		if line, _, _ = strings.Cut(" "+strings.TrimSpace(line), " #"); strings.Contains(line, "CLIENT_JVMFLAGS=") {
			continue
		}
		flags, _ := parseFlags(file, quotesToBlanks.Replace(flagAssignment().ReplaceAllString(line, " ")))
		for _, p := range slices.DeleteFunc(flags, isForJVM) {
			p.line = i + 1
			all = append(all, p)
		}
	}
	return all
}
