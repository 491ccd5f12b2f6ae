// Package glossary defines the terms that the stepper and the narration of scenarios use.
package glossary

import (
	"embed"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// files holds the files that map terms to their definitions.
//
//go:embed glossary.yaml glossary-zh.yaml
var files embed.FS

// Term is an entry of the glossary: a technical term or the name of a property.
type Term struct {
	// Names lists the synonyms of the term.
	Names []string
	// Meaning is the definition of the term.
	Meaning i18n.Message
}

// Terms returns the technical terms that the built-in scenarios use, followed by all invariants
// and properties. lang is a language code such as "en", and the caller must render the definitions
// in the same language. If a term has a name in that language, that name comes first.
func Terms(l *scenarios.Lab, lang string) ([]Term, error) {
	file := "glossary.yaml"
	if lang != library.English {
		file = "glossary-" + lang + ".yaml"
	}
	data, err := files.ReadFile(file)
	if err != nil {
		return nil, err
	}
	meanings, err := spec.Decode[spec.Translation](file, data)
	if err != nil {
		return nil, err
	}
	var terms []Term
	for _, names := range slices.Sorted(maps.Keys(meanings)) {
		term := Term{strings.Split(names, ", "), i18n.Plain(meanings[names])}
		if own, meaning, chinese := strings.Cut(meanings[names], "："); chinese { // A Chinese definition begins with the Chinese names.
			term = Term{slices.Compact(append(strings.Split(own, "、"), term.Names...)), i18n.Plain(meaning)}
		}
		terms = append(terms, term)
	}
	for _, d := range append(invariant.All(l.Catalog.Protocols...), property.All()...) {
		if !slices.ContainsFunc(terms, func(t Term) bool { return slices.Contains(t.Names, d.Name) }) {
			terms = append(terms, Term{[]string{d.Name}, d.Describe()})
		}
	}
	return terms, nil
}

// OccursIn reports whether a lower-case text contains one of the term's names, other than as part
// of a longer English word.
func (t *Term) OccursIn(text string) bool {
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
