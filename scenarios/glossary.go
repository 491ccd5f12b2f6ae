package scenarios

import (
	"embed"
	"maps"
	"regexp"
	"slices"
	"strings"

	"quorumlab/checker"
	"quorumlab/scenarios/language"
)

//go:embed glossary.yaml glossary-zh.yaml
var glossary embed.FS

// Term is a word of the field, or the name of a property.
type Term struct {
	Names   []string `json:"names"` // all that mean the same
	Meaning string   `json:"meaning"`
}

// Glossary returns the terms that the lessons use, sorted, and explained in a language. The
// properties are explained in English.
func (l *Lab) Glossary(lang string) ([]Term, error) {
	file := "glossary.yaml"
	if lang != English {
		file = "glossary-" + lang + ".yaml"
	}
	data, err := glossary.ReadFile(file)
	if err != nil {
		return nil, err
	}
	meanings, err := language.Decode[language.Translation](file, data)
	if err != nil {
		return nil, err
	}
	for _, d := range append(checker.All(l.Catalog...), Properties()...) {
		if _, told := meanings[d.Name]; !told {
			meanings[d.Name] = Phrases(lang).Say(d.Sentence)
		}
	}
	var terms []Term
	for _, names := range slices.Sorted(maps.Keys(meanings)) {
		terms = append(terms, Term{strings.Split(names, ", "), meanings[names]})
	}
	return terms, nil
}

// In reports whether a text uses the term: one of its names appears as a word. The text is in lower case.
func (t *Term) In(text string) bool {
	if own, _, chinese := strings.Cut(t.Meaning, "："); chinese && strings.Contains(text, own) { // a Chinese meaning begins with the Chinese term
		return true
	}
	return slices.ContainsFunc(t.Names, func(name string) bool {
		name = strings.ToLower(name)
		return strings.Contains(text, name) && regexp.MustCompile(`(^|[^a-z-])`+regexp.QuoteMeta(name)+`($|[^a-z-])`).MatchString(text)
	})
}
