package glossary

import (
	"slices"
	"strings"
	"testing"
	"unicode"

	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
	"quorumlab/sim/render"
)

// TestEveryTermIsDefined checks that no definition is empty, and that the Chinese ones are in Chinese.
func TestEveryTermIsDefined(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, lang := range library.Languages() {
		terms, err := Terms(lab, lang)
		if at := slices.IndexFunc(terms, func(term Term) bool {
			meaning := render.In(lang, term.Meaning)
			return meaning == "" || lang == "zh" && !strings.ContainsFunc(meaning, func(r rune) bool { return unicode.Is(unicode.Han, r) })
		}); at >= 0 {
			t.Errorf("%s: %v has no definition", lang, terms[at].Names)
		} else if err != nil {
			t.Error(err)
		}
	}
}

// The statement of every built-in invariant and property has a Chinese translation.
func TestEveryStatementIsTranslated(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range append(invariant.All(lab.Catalog.Protocols...), property.All()...) {
		if english := render.English(d.Describe()); english != d.Statement {
			t.Errorf("%s: the English statement is %q, want %q", d.Name, english, d.Statement)
		}
		if render.In("zh", d.Describe()) == d.Statement {
			t.Errorf("sim/render/zh/statement.yaml lacks statement.%s", d.Name)
		}
	}
}
