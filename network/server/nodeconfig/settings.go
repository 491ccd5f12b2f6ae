package nodeconfig

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/lazyregexp"
)

// Support says how the server treats a setting in ZooKeeper's configuration file, zoo.cfg: for
// example, whether it applies or ignores the setting.
type Support string

// The ways in which the server treats a setting of a zoo.cfg.
const (
	// Honoured settings take effect.
	Honoured Support = "honoured"
	// Harmless marks a setting of a zoo.cfg that the server can safely ignore. Such a setting only
	// tunes ZooKeeper's Java implementation, or has a value that requests no special behavior.
	Harmless Support = "harmless"
	// Unsupported settings ask for something that the server does not do.
	Unsupported Support = "unsupported"
	// Unknown settings have a key that the server does not recognize.
	Unknown Support = "unknown"
)

// concern names what is at stake if a setting of a zoo.cfg does not take effect: security, quorums
// or the location of data. If a setting with such a concern is unsupported, misspelt or ambiguous,
// the server refuses to start.
type concern string

// These values say what could be harmed if the server ignored a setting in ZooKeeper's
// configuration file, zoo.cfg: nothing, security, the composition of quorums, or the location of
// the data.
const (
	noConcern    concern = ""
	security     concern = "security"
	quorums      concern = "quorums"
	dataLocation concern = "where data lives"
)

// settingGroup holds some keys of a zoo.cfg that the server treats alike. It is one row of
// settingsTable, the list of all known keys.
type settingGroup struct {
	// support says whether these settings take effect, can safely be ignored, or are unsupported.
	support Support
	// concern says what is at stake if these settings are ignored: security, quorums, the location
	// of data, or nothing.
	concern concern
	// keys are the keys of a zoo.cfg that the group covers, without the prefix "zookeeper.". A
	// final N stands for a number, and a final * for any text.
	keys []string
	// accepted lists the values with which an unsupported setting is allowed anyway, because the
	// server already behaves that way.
	accepted []string
	// note documents these zoo.cfg settings: it says what the server does with them, or what an
	// operator can do instead.
	note string
}

// Setting describes one line of a zoo.cfg, or one JVM flag (-Dkey=value), and says whether it takes
// effect in this server.
type Setting struct {
	// Text is key=value, without secrets.
	Text string
	// Place is file:line, or the name of an environment variable.
	Place string
	// Support says whether the setting takes effect.
	Support Support
	// Note is advice on a setting that is Unsupported or Unknown. It may be empty.
	Note string
}

// lookUpSetting returns the row of the table of known zoo.cfg settings that covers the given key,
// or nil if the key is unknown.
func lookUpSetting(key string) *settingGroup {
	for i := range settingsTable {
		if slices.ContainsFunc(settingsTable[i].keys, func(pattern string) bool { return matchesKey(pattern, key) }) {
			return &settingsTable[i]
		}
	}
	return nil
}

// matchesKey reports whether the key of a zoo.cfg setting matches a pattern, in which a final N
// stands for a number and a final * for any text.
func matchesKey(pattern, key string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(key, prefix)
	}
	if prefix, ok := strings.CutSuffix(pattern, ".N"); ok {
		number, ok := strings.CutPrefix(key, prefix+".")
		return ok && number != "" && strings.Trim(number, "0123456789") == ""
	}
	return key == pattern
}

// accepts reports whether a value is harmless for these zoo.cfg settings, which this server does
// not implement. It is harmless if it asks for what the server does anyway, such as turning off a
// feature that the server lacks.
func (g *settingGroup) accepts(value string) bool {
	value = strings.ReplaceAll(value, ", ", ",")
	return slices.ContainsFunc(g.accepted, func(accepted string) bool { return strings.EqualFold(accepted, value) })
}

// These variables recognize zoo.cfg keys that may concern security or quorums. The server refuses
// to start if it does not know such a key. A key is of that kind if it begins with one of
// guardedPrefixes or contains one of guardedWords, ignoring case. quorumKey matches the keys about
// quorums; ZooKeeper itself takes every key that begins with "group" or "weight" for a quorum
// setting.
var (
	guardedPrefixes = []string{
		"ssl", "sasl", "quorum.", "enforce", "auth", "kerberos", "secure", "admin.", "audit.", "client.", "superUser",
		"DigestAuth", "X509Auth", "IPAuth", "quorumlab.",
	}
	guardedWords = []string{"ssl", "tls", "sasl", "auth", "kerberos", "jaas", "secur", "x509", "keystore", "truststore"}
	quorumKey    = lazyregexp.New(`(?i)^(server\.|group|weight)`)
)

// hasGuardedPrefix reports whether a zoo.cfg key begins with a prefix such as "ssl" or "auth",
// ignoring case. These prefixes belong to security settings and to quorumlab's own settings. The
// server refuses to start if it does not know such a key, because ignoring it could be dangerous.
func hasGuardedPrefix(key string) bool {
	return slices.ContainsFunc(guardedPrefixes, func(prefix string) bool { return strings.HasPrefix(strings.ToLower(key), strings.ToLower(prefix)) })
}

// isForJVM reports whether a -D flag is meant for the JVM or a library, as -Dlog4j.configuration is.
func isForJVM(p property) bool {
	return p.line == 0 && !strings.HasPrefix(strings.ToLower(p.name), "zookeeper.") && lookUpSetting(p.key) == nil && !hasGuardedPrefix(p.key)
}

// classify determines whether a setting of a zoo.cfg takes effect, can safely be ignored, is
// unsupported, or is unknown. It returns a configuration error if the server must not start with
// that setting.
func classify(p property) (Setting, *Problem) {
	setting := Setting{Text: p.String(), Place: p.place()}
	switch group := lookUpSetting(p.key); {
	case group == nil:
		advice, guarded := describeUnknown(p.key)
		if guarded {
			return setting, p.problem(strings.TrimSpace(advice+" Correct the key or remove it; quorumlab serve --settings lists all keys."),
				"%s is unknown, and may concern security, quorums or where data lives", p.name)
		}
		setting.Support, setting.Note = Unknown, advice
	case group.support != Unsupported:
		setting.Support = group.support
	case group.accepts(p.value):
		setting.Support = Harmless
	case group.concern != noConcern:
		return setting, p.problem(group.note+" Remove this setting to start without it.", "%v is not supported, and concerns %s", p, group.concern)
	default:
		setting.Support, setting.Note = Unsupported, group.note
	}
	return setting, nil
}

// isUnsafeToIgnore reports whether ignoring p, a setting in ZooKeeper's configuration file zoo.cfg,
// could affect security, quorums or the location of data.
func isUnsafeToIgnore(p property) bool {
	setting, problem := classify(p)
	return problem != nil || setting.Support == Honoured && lookUpSetting(p.key).concern != noConcern && !leavesDefault(p)
}

// describeUnknown returns advice for an unknown key of a zoo.cfg, which names the key that was
// probably meant. guarded is true if the key may concern security, quorums or the location of data,
// so that ignoring it would be dangerous.
func describeUnknown(key string) (advice string, guarded bool) {
	lower := strings.TrimPrefix(strings.ToLower(key), "zookeeper.")
	guarded = hasGuardedPrefix(lower) || quorumKey().MatchString(lower) ||
		slices.ContainsFunc(guardedWords, func(word string) bool { return strings.Contains(lower, word) })
	var known []string
	for _, group := range settingsTable {
		for _, other := range group.keys {
			isTypo := isTypoOf(lower, strings.ToLower(other)) && !strings.HasSuffix(other, ".N")
			if isTypo && group.concern != noConcern || "quorumlab."+key == other {
				return fmt.Sprintf("Did you mean %s?", other), true
			}
		}
		known = append(known, group.keys...)
	}
	if nearest := hint.Nearest(key, known); nearest != "" {
		advice = fmt.Sprintf("Did you mean %s?", nearest)
	}
	return advice, guarded
}

// isTypoOf reports whether a could be a misspelling of b, where both are keys of a configuration
// file. That is so if, ignoring punctuation, they differ in at most two adjacent letters.
func isTypoOf(a, b string) bool {
	punctuation := strings.NewReplacer(".", "", "_", "", "-", "")
	a, b = punctuation.Replace(a), punctuation.Replace(b)
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return max(len(a), len(b)) <= 2
}

// referenceIntroduction is the format string for the introduction to the generated documentation of
// all zoo.cfg settings.
const referenceIntroduction = `# The settings of a zoo.cfg

This page is generated from the table that the server uses; "quorumlab serve --settings" prints it.
"quorumlab serve --check --config zoo.cfg" shows what the server will do with your file.

A protection that was asked for is enforced, or the server refuses to start: it exits with code 2, and
names each key that it cannot accept, with its place and what to do.

- The file has the syntax of Java properties. As in ZooKeeper, it is read as ISO 8859-1: write other
  characters as \uXXXX, and not in UTF-8. A key may have the prefix "zookeeper.". If a key is
  repeated, its last line counts. A boolean is true or false, in any case; other words are refused.
- Numbers are decimal. As in ZooKeeper, 0x10 and #10 are hexadecimal and 010 is octal only for
  %s.
- Flags of the form -Dkey=value count like lines of the file. They are taken from
  %s.
  A later flag overrides an earlier one, in that order of the variables, and the file overrides all
  flags, as in ZooKeeper. If the file and a flag disagree on a setting that concerns security, quorums
  or where data lives, the server refuses to start. Flags for the JVM itself are ignored.
- The scripts java.env, zookeeper-env.sh and environment beside the file are not run. If one has a flag for
  such a setting, and neither the file nor the environment has that key, the server refuses to start.
  It also refuses such a flag in the environment if its configuration is YAML.
- An unknown key is refused if it looks like a misspelling of such a setting, if it begins with
  server., group, weight, %s,
  or if it contains %s.
  Any other unknown key gets a warning.
- SIGHUP applies changes of the servers' lines only. If anything else that takes effect has changed,
  or a setting is refused, the server logs an error and keeps its running configuration.
`

// SettingsReference returns the documentation of all settings of a zoo.cfg, in Markdown.
func SettingsReference() string {
	var page strings.Builder
	fmt.Fprintf(&page, referenceIntroduction, strings.Join(decodedKeys, ", "), strings.Join(flagVariables, ", "), strings.Join(guardedPrefixes, ", "), strings.Join(guardedWords, ", "))
	for _, section := range []struct {
		title    string
		includes func(settingGroup) bool
	}{
		{"Honoured", func(g settingGroup) bool { return g.support == Honoured }},
		{"Unsupported: the server refuses to start", func(g settingGroup) bool { return g.support == Unsupported && g.concern != noConcern }},
		{"Unsupported: the server warns", func(g settingGroup) bool { return g.support == Unsupported && g.concern == noConcern }},
		{"Harmless: the server ignores them", func(g settingGroup) bool { return g.support == Harmless }},
	} {
		fmt.Fprintf(&page, "\n## %s\n\n| settings | notes |\n|---|---|\n", section.title)
		for _, group := range settingsTable {
			if section.includes(group) {
				fmt.Fprintf(&page, "| `%s` | %s |\n", strings.Join(group.keys, "`, `"), strings.ReplaceAll(group.documentation(), "|", `\|`))
			}
		}
	}
	return page.String()
}

// documentation returns the description of a group of zoo.cfg settings and the values that they may
// have, for one table cell of the generated documentation.
func (g *settingGroup) documentation() string {
	values := slices.DeleteFunc(slices.Clone(g.accepted), func(value string) bool { return value == "" })
	if len(values) == 0 {
		return g.note
	}
	return fmt.Sprintf("%s Accepted: `%s`.", g.note, strings.Join(values, "` or `"))
}
