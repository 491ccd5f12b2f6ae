package scenarios

import (
	"cmp"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"quorumlab/scenarios/spec"
)

//go:embed phrases-zh.yaml
var chinesePhrases []byte

// Phrasebook translates what the program itself says: verdicts, steps, keys, reports and pages.
// It works on finished English text, just before that is shown, so judges and narrator know
// nothing of languages, and traces and JSON are the same for everybody. The head of
// phrases-zh.yaml explains the entries. A nil Phrasebook leaves text in English.
type Phrasebook struct {
	// Exact maps whole texts to their translations.
	Exact   map[string]string
	phrases []phrase // the longest first
}

type phrase struct {
	literal string // its longest part without a gap, to skip most phrases cheaply
	length  int
	pattern func() *regexp.Regexp
	becomes string
}

// Phrases returns the phrasebook of a language: nil for English and for unknown ones.
func Phrases(lang string) *Phrasebook {
	if lang != "zh" {
		return nil
	}
	return chinese()
}

var chinese = sync.OnceValue(func() *Phrasebook {
	entries, err := spec.Decode[spec.Translation]("phrases-zh.yaml", chinesePhrases)
	if err != nil {
		panic(err) // the file is embedded, and a test reads it
	}
	// A gap for one word ends at punctuation, and at text that is already translated.
	gaps := strings.NewReplacer(`\{\}`, `("[^"]*"|[^\s,;:()\p{Han}\x{3000}-\x{303f}\x{ff00}-\x{ffef}]+)`, `\{#\}`, `([0-9]+)`, `\{\*\}`, `(.+?)`)
	gap, edge := regexp.MustCompile(`\{[*#]?\}`), regexp.MustCompile(`^\w|\w$`)
	book := &Phrasebook{Exact: entries}
	for english, other := range entries {
		if !strings.Contains(english, " ") {
			continue // a single word may be the name of a node or a key
		}
		parts := gap.Split(english, -1)
		pattern := gaps.Replace(regexp.QuoteMeta(english))
		if edge.MatchString(english[:1]) {
			pattern = `\b` + pattern
		}
		if edge.MatchString(english[len(english)-1:]) {
			pattern += `\b`
		}
		for i := 1; i < len(parts); i++ {
			other = strings.ReplaceAll(strings.Replace(other, "{}", fmt.Sprintf("{%d}", i), 1), fmt.Sprintf("{%d}", i), fmt.Sprintf("${%d}", i))
		}
		book.phrases = append(book.phrases, phrase{
			slices.MaxFunc(parts, func(a, b string) int { return len(a) - len(b) }), len(strings.Join(parts, "")),
			sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) }), other,
		})
	}
	slices.SortFunc(book.phrases, func(a, b phrase) int {
		return cmp.Or(b.length-a.length, strings.Compare(a.literal, b.literal), strings.Compare(a.becomes, b.becomes))
	})
	return book
})

// Say translates the phrases in a text, and leaves the rest as it is.
func (b *Phrasebook) Say(text string) string {
	if b == nil {
		return text
	}
	if whole, known := b.Exact[text]; known {
		return whole
	}
	for i := range b.phrases {
		if p := &b.phrases[i]; strings.Contains(text, p.literal) {
			text = p.pattern().ReplaceAllString(text, p.becomes)
		}
	}
	return tight.Replace(label.ReplaceAllStringFunc(text, func(marked string) string {
		word := strings.Trim(marked, "«»")
		return cmp.Or(b.Exact[word], word)
	}))
}

var (
	label = regexp.MustCompile(`«[^»]*»`)
	// Chinese punctuation brings its own space.
	tight = strings.NewReplacer("： ", "：", "， ", "，", "。 ", "。", " （", "（")
)
