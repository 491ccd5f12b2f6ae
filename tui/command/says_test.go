package command

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"
	"text/template/parse"
	"unicode"

	"github.com/goccy/go-yaml"
	"github.com/rogpeppe/go-internal/testscript"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// anyArgument matches the value of a placeholder that a script leaves free. The value may continue
// on two more indented lines. The expression has no literal space, which compileSays would replace
// in a nested reference.
const anyArgument = `.*?(?:\n\x20+.*?){0,2}?`

var (
	// messageReference matches a reference <ID Name=regexp ...> that contains no other reference.
	messageReference = regexp.MustCompile(`<([a-z]+\.[\w.-]+)( [^<>]*)?>`)
	// argumentName matches the start of an argument in a reference.
	argumentName = regexp.MustCompile(` ([A-Z]\w*)=`)
)

// says implements the script command `[!] says [-lang=CODE] [-count=N] PATTERN`. It is like stdout,
// but <ID Name=regexp ...> in PATTERN stands for the catalogue's message ID. See tui/README.md.
func says(ts *testscript.TestScript, neg bool, args []string) {
	flags := flag.NewFlagSet("says", flag.ContinueOnError)
	lang, count := flags.String("lang", "en", ""), flags.Int("count", 0, "")
	if flags.Parse(args) != nil || flags.NArg() != 1 || *count < 0 || neg && *count > 0 {
		ts.Fatalf("usage: [!] says [-lang=CODE] [-count=N] PATTERN")
	}
	pattern, err := compileSays(*lang, flags.Arg(0))
	ts.Check(err)
	found := pattern.FindAllString(ts.ReadFile("stdout"), -1)
	switch {
	case neg && len(found) > 0:
		ts.Fatalf("unexpected match in stdout: %s", found[0])
	case !neg && len(found) == 0:
		ts.Fatalf("no match in stdout for %#q", pattern)
	case *count > 0 && len(found) != *count:
		ts.Fatalf("%d matches in stdout for %#q, want %d", len(found), pattern, *count)
	}
}

// compileSays compiles the pattern of a says command. It replaces the references to messages, from
// the innermost outwards, with regular expressions for their text in the language lang.
func compileSays(lang, pattern string) (*regexp.Regexp, error) {
	if !messageReference.MatchString(pattern) {
		return nil, fmt.Errorf("%q names no message; write <ID>, or use stdout", pattern)
	}
	for messageReference.MatchString(pattern) {
		reference := messageReference.FindStringSubmatch(pattern)
		values := argumentName.Split(reference[2], -1)
		if values[0] != "" {
			return nil, fmt.Errorf("%s: arguments have the form Name=regexp", reference[0])
		}
		args := map[string]string{}
		for i, name := range argumentName.FindAllStringSubmatch(reference[2], -1) {
			args[name[1]] = strings.ReplaceAll(values[i+1], " ", `\s+`)
		}
		expanded, err := messagePattern(lang, reference[1], args)
		if err != nil {
			return nil, err
		}
		pattern = strings.Replace(pattern, reference[0], expanded, 1)
	}
	return regexp.Compile("(?m)" + pattern)
}

// messageForms returns the templates of the message id in the language lang, by plural form. A
// message without plural forms has the single form "".
func messageForms(lang, id string) (map[string]any, error) {
	file, _, _ := strings.Cut(id, ".")
	data, err := os.ReadFile(filepath.Join("../../sim/render", lang, file+".yaml"))
	if err != nil {
		return nil, fmt.Errorf("no message %s: %w", id, err)
	}
	var catalogue map[string]any
	if err := yaml.Unmarshal(data, &catalogue); err != nil {
		return nil, err
	}
	switch entry := catalogue[id].(type) {
	case string:
		return map[string]any{"": entry}, nil
	case map[string]any:
		return entry, nil
	}
	return nil, fmt.Errorf("no message %s in the catalogue %s", id, lang)
}

// messagePattern returns a regular expression for the message id in the language lang. args maps
// the names of placeholders to regular expressions for their values, and all of them must be used.
func messagePattern(lang, id string, args map[string]string) (string, error) {
	forms, err := messageForms(lang, id)
	if err != nil {
		return "", err
	}
	var alternatives []string
	for _, form := range slices.Sorted(maps.Keys(forms)) {
		unused := maps.Clone(args)
		if count, ok := args["Count"]; ok && len(forms) > 1 {
			if (form == "one") != (count == "1") {
				continue
			}
			delete(unused, "Count") // Count has selected the form, which need not show it.
		}
		parsed, err := template.New(id).Parse(fmt.Sprint(forms[form]))
		if err != nil {
			return "", err
		}
		if pattern := templatePattern(parsed.Root, args, unused); len(unused) == 0 {
			alternatives = append(alternatives, pattern)
		}
	}
	if len(alternatives) == 0 {
		return "", fmt.Errorf("message %s lacks one of the arguments %v", id, slices.Sorted(maps.Keys(args)))
	}
	return "(?:" + strings.Join(alternatives, "|") + ")", nil
}

// templatePattern returns a regular expression for a parsed template whose placeholders match args.
// It deletes from unused each argument that the template refers to.
func templatePattern(list *parse.ListNode, args, unused map[string]string) string {
	if list == nil {
		return ""
	}
	argument := func(pipe *parse.PipeNode) (string, bool) {
		name := strings.TrimPrefix(pipe.String(), ".")
		delete(unused, name)
		value, isGiven := args[name]
		return value, isGiven
	}
	var pattern strings.Builder
	for _, node := range list.Nodes {
		switch node := node.(type) {
		case *parse.TextNode:
			pattern.WriteString(literalPattern(string(node.Text)))
		case *parse.ActionNode:
			value, isGiven := argument(node.Pipe)
			if !isGiven {
				value = anyArgument
			}
			pattern.WriteString("(?:" + value + ")")
		case *parse.IfNode:
			branches := []string{templatePattern(node.List, args, unused), templatePattern(node.ElseList, args, unused)}
			if value, isGiven := argument(node.Pipe); isGiven && value == "" {
				branches = branches[1:]
			} else if isGiven {
				branches = branches[:1]
			}
			pattern.WriteString("(?:" + strings.Join(branches, "|") + ")")
		}
	}
	return pattern.String()
}

// literalPattern returns a regular expression for text, wherever its lines are wrapped.
func literalPattern(text string) string {
	var pattern strings.Builder
	for _, r := range text {
		switch {
		case unicode.IsSpace(r):
			pattern.WriteString(`\s+`)
		case r == '<' || r == '>': // These would be taken for the brackets of a reference.
			fmt.Fprintf(&pattern, `\x%x`, r)
		case unicode.Is(unicode.Han, r):
			pattern.WriteString(`(?:\n\x20*)?` + string(r))
		default:
			pattern.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return pattern.String()
}

// TestSays checks that a pattern matches a rendered message only if the named arguments agree.
func TestSays(t *testing.T) {
	message := i18n.New("command.replay.same", "Steps", i18n.New("command.count.steps", "Count", 7, "Number", 7))
	for _, lang := range render.Languages() {
		wrapped := strings.ReplaceAll(render.In(lang, message), " ", "\n    ")
		for pattern, want := range map[string]bool{
			"^<command.replay.same>$":                                    true,
			"<command.replay.same Steps=<command.count.steps Number=7>>": true,
			"<command.replay.same Steps=<command.count.steps Number=8>>": false,
			"<command.sweep.passed>":                                     false,
		} {
			if re, err := compileSays(lang, pattern); err != nil || re.MatchString(wrapped) != want {
				t.Errorf("%s on %q: want a match: %v; error: %v", pattern, wrapped, want, err)
			}
		}
	}
	for _, bad := range []string{"text", "<command.typo>", "<typo.none>", "<command.none Typo=1>", "<command.none 1>"} {
		if _, err := compileSays("en", bad); err == nil {
			t.Errorf("%s was accepted", bad)
		}
	}
}
