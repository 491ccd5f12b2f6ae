package course

import (
	"embed"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

//go:embed glossary.yaml glossary-zh.yaml
var glossary embed.FS

// Term is a word of the field, or the name of a property.
type Term struct {
	Names   []string `json:"names"` // all that mean the same
	Meaning string   `json:"meaning"`
}

// Glossary returns the terms that the lessons use, and then the properties, explained in a language.
// A term's first name is in that language, if it has one there.
func Glossary(l *scenarios.Lab, lang string) ([]Term, error) {
	file := "glossary.yaml"
	if lang != English {
		file = "glossary-" + lang + ".yaml"
	}
	data, err := glossary.ReadFile(file)
	if err != nil {
		return nil, err
	}
	meanings, err := spec.Decode[spec.Translation](file, data)
	if err != nil {
		return nil, err
	}
	var terms []Term
	for _, names := range slices.Sorted(maps.Keys(meanings)) {
		term := Term{strings.Split(names, ", "), meanings[names]}
		if own, meaning, chinese := strings.Cut(term.Meaning, "："); chinese { // a Chinese meaning begins with the Chinese term
			term = Term{slices.Compact(append(strings.Split(own, "、"), term.Names...)), meaning}
		}
		terms = append(terms, term)
	}
	say := scenarios.Phrases(lang).Say
	for _, d := range append(invariant.All(l.Catalog...), property.All()...) {
		if !slices.ContainsFunc(terms, func(t Term) bool { return slices.Contains(t.Names, d.Name) }) {
			terms = append(terms, Term{slices.Compact([]string{say(d.Name), d.Name}), say(d.Statement)})
		}
	}
	return terms, nil
}

// In reports whether a text uses the term: one of its names appears, and not as part of a longer
// English word. The text is in lower case.
func (t *Term) In(text string) bool {
	const letters = "abcdefghijklmnopqrstuvwxyz-"
	joined := func(a, b string) bool {
		return a != "" && b != "" && strings.Contains(letters, a[len(a)-1:]) && strings.Contains(letters, b[:1])
	}
	return slices.ContainsFunc(t.Names, func(name string) bool {
		name = strings.ToLower(name)
		around := strings.Split(text, name)
		for i := range around[1:] {
			if !joined(around[i], name) && !joined(name, around[i+1]) {
				return true
			}
		}
		return false
	})
}
