package course

import (
	"cmp"
	"embed"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// glossary holds the files that map terms and properties to their definitions.
//
//go:embed glossary.yaml glossary-zh.yaml properties-zh.yaml
var glossary embed.FS

// Term is an entry of the glossary: a technical term or the name of a property.
type Term struct {
	// Names lists the synonyms of the term.
	Names []string `json:"names"`
	// Meaning is the definition of the term.
	Meaning string `json:"meaning"`
}

// Glossary returns the terms that the lessons use, followed by all invariants and properties,
// defined in the given language. If a term has a name in that language, that name comes first.
func Glossary(l *scenarios.Lab, lang string) ([]Term, error) {
	file := "glossary.yaml"
	if lang != English {
		file = "glossary-" + lang + ".yaml"
	}
	meanings, err := readDefinitions(file)
	if err != nil {
		return nil, err
	}
	var terms []Term
	for _, names := range slices.Sorted(maps.Keys(meanings)) {
		term := Term{strings.Split(names, ", "), meanings[names]}
		if own, meaning, chinese := strings.Cut(term.Meaning, "："); chinese { // A Chinese definition begins with the Chinese names.
			term = Term{slices.Compact(append(strings.Split(own, "、"), term.Names...)), meaning}
		}
		terms = append(terms, term)
	}
	statements, err := TranslatedStatements(lang)
	if err != nil {
		return nil, err
	}
	for _, d := range append(invariant.All(l.Catalog...), property.All()...) {
		if !slices.ContainsFunc(terms, func(t Term) bool { return slices.Contains(t.Names, d.Name) }) {
			terms = append(terms, Term{[]string{d.Name}, cmp.Or(statements[d.Name], d.Statement)})
		}
	}
	return terms, nil
}

// TranslatedStatements returns the statements of the invariants and properties in the given
// language, by name. It returns nil for English, because those statements are in the definitions.
func TranslatedStatements(lang string) (spec.Translation, error) {
	if lang == English {
		return nil, nil
	}
	return readDefinitions("properties-" + lang + ".yaml")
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

// readDefinitions reads one of the embedded files that map terms to their definitions.
func readDefinitions(file string) (spec.Translation, error) {
	data, err := glossary.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return spec.Decode[spec.Translation](file, data)
}
