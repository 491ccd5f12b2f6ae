package rendertest

import (
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"text/template"
	"text/template/parse"
	"unicode"

	"github.com/goccy/go-yaml"

	"quorumlab/sim/render"
)

// parsedCatalogues maps the path of each catalogue file that has been read to its entries.
var parsedCatalogues sync.Map

// readCatalogue reads a file of translated message templates, such as "en/list.yaml", and returns
// the templates by message ID.
func readCatalogue(path string) (map[string]any, error) {
	if entries, ok := parsedCatalogues.Load(path); ok {
		return entries.(map[string]any), nil
	}
	data, err := fs.ReadFile(render.Catalogues(), path)
	if err != nil {
		return nil, err
	}
	var entries map[string]any
	if err := yaml.Unmarshal(data, &entries); err != nil {
		return nil, err
	}
	parsedCatalogues.Store(path, entries)
	return entries, nil
}

// messageForms returns the templates of the message id in the language lang, by plural form. A
// message without plural forms has the single form "".
func messageForms(lang, id string) (map[string]any, error) {
	file, _, _ := strings.Cut(id, ".")
	catalogue, err := readCatalogue(lang + "/" + file + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("no message %s: %w", id, err)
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

// templatePattern returns a regular expression that matches the text which a parsed message
// template produces. args gives the pattern for each placeholder, by name. Every placeholder that
// the template uses is deleted from the map unused.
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
