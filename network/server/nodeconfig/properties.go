package nodeconfig

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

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
}

// newProperty returns the setting name=value. source is the file or environment variable in which
// it was written, and line is its line number in a file, or 0.
func newProperty(name, value, source string, line int) property {
	name = strings.TrimSpace(name)
	return property{name: name, key: strings.TrimPrefix(name, "zookeeper."), value: strings.TrimSpace(value), source: source, line: line}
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
	return &Problem{File: p.source, Line: p.line, Column: 1, Message: fmt.Sprintf(format, args...), Hint: hint}
}

// These patterns parse a Java properties file, which is the format of ZooKeeper's zoo.cfg.
var (
	// lineEnd matches the end of a line in a Java properties file.
	lineEnd = lazyregexp.New(`\r\n|\r|\n`)
	// keyAndValue splits a logical line at the first =, : or blank that is not escaped.
	keyAndValue = lazyregexp.New(`^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?(.*)`)
	// escape matches a backslash escape in a Java properties file, such as \n or \u00e9.
	escape = lazyregexp.New(`\\(u[0-9a-fA-F]{4}|.)`)
)

// parseProperties reads a file by the rules of java.util.Properties.load. It keeps duplicate keys.
func parseProperties(file string, text []byte) []property {
	var all []property
	lines := lineEnd().Split(strings.TrimPrefix(string(text), "\ufeff"), -1)
	for i := 0; i < len(lines); i++ {
		first, line := i+1, strings.TrimLeft(lines[i], " \t\f")
		if line == "" || line[0] == '#' || line[0] == '!' {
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
		if code, err := strconv.ParseUint(strings.TrimPrefix(match, `\u`), 16, 16); err == nil {
			return string(rune(code))
		}
		if i := strings.Index("tnrf", match[1:]); i >= 0 {
			return "\t\n\r\f"[i : i+1]
		}
		return match[1:]
	})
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
