// Package render turns messages (package protocols/i18n) into English or Chinese. It is the only
// place where that happens, and only code that shows text to people calls it.
//
// The catalogues are the YAML files in the folders en and zh, in the format of
// github.com/nicksnyder/go-i18n. A file holds the messages whose IDs begin with its name:
//
//	# en/verdict.yaml
//	verdict.at-step: "{{.Text}} (step {{.Step}})"
//	verdict.checks:
//	  one: "1 check"
//	  other: "{{.Count}} checks"
//
// A test fails if the code uses an ID that a catalogue lacks, if a catalogue has an ID that no
// code uses, or if the placeholders differ from the arguments. Only statement.yaml has no English
// version, because each invariant and property has its English statement in its definition.
package render

import (
	"embed"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"time"

	"github.com/goccy/go-yaml"
	goi18n "github.com/nicksnyder/go-i18n/v2/i18n"
	"golang.org/x/text/language"

	"quorumlab/protocols/i18n"
)

// files holds the embedded translation files, with one folder for each language.
//
//go:embed en/*.yaml zh/*.yaml
var files embed.FS

// Catalogues returns the files with the translations of all user-facing texts. They have paths such
// as "en/verdict.yaml".
func Catalogues() fs.FS { return files }

// Languages returns the codes of the languages in which output is available. The first is the
// default.
func Languages() []string { return []string{"en", "zh"} }

// localizers maps the path of each embedded translation file to a function that returns the file's
// go-i18n localizer. A file is parsed at its first use, because most commands need only a few of
// them.
var localizers = sync.OnceValue(func() map[string]func() *goi18n.Localizer {
	byPath := map[string]func() *goi18n.Localizer{}
	for _, lang := range Languages() {
		paths, _ := fs.Glob(files, lang+"/*.yaml") // The pattern is well-formed.
		for _, path := range paths {
			byPath[path] = sync.OnceValue(func() *goi18n.Localizer { return load(lang, path) })
		}
	}
	return byPath
})

// load parses one translation file. It panics on an error, because the files are embedded and a
// test parses all of them.
func load(lang, path string) *goi18n.Localizer {
	data, err := files.ReadFile(path)
	if err != nil {
		panic(err)
	}
	bundle := goi18n.NewBundle(language.MustParse(lang))
	bundle.RegisterUnmarshalFunc("yaml", yaml.Unmarshal)
	if _, err := bundle.ParseMessageFileBytes(data, lang+".yaml"); err != nil {
		panic(fmt.Errorf("catalogue %s: %w", path, err))
	}
	return goi18n.NewLocalizer(bundle, lang)
}

// English returns the English text of a message.
func English(m i18n.Message) string { return In("en", m) }

// In returns the text of m in the language lang, such as "en". It falls back to English if there is
// no translation, and to m.String() if m.ID is unknown. Very long values are abbreviated.
func In(lang string, m i18n.Message) string {
	switch {
	case m.ID == "":
		return abbreviate(lang, m.Text)
	case m.IsList():
		return list(lang, m)
	}
	values := make(map[string]any, len(m.Args))
	for _, arg := range m.Args {
		switch arg.Kind {
		case i18n.MessageArg:
			values[arg.Name] = In(lang, arg.Message)
		case i18n.DurationArg:
			values[arg.Name] = Duration(time.Duration(arg.Number))
		default:
			values[arg.Name] = arg.Number
		}
	}
	if text, ok := fill(lang, m.ID, values); ok {
		return text
	}
	return m.String()
}

// fill returns the text with the given ID in the language lang, or else in English, with values put
// into its placeholders. It reports false if neither language has the text.
func fill(lang, id string, values map[string]any) (string, bool) {
	config := &goi18n.LocalizeConfig{MessageID: id}
	if count, ok := values["Count"].(int64); ok {
		config.PluralCount = count
	}
	file, _, _ := strings.Cut(id, ".")
	for _, code := range []string{lang, "en"} {
		localizer := localizers()[code+"/"+file+".yaml"]
		if localizer == nil {
			continue
		}
		// For an entry without plural forms, Localize returns its text together with an error.
		if code == "zh" {
			config.TemplateData = markSeams(values)
		} else {
			config.TemplateData = values
		}
		if text, err := localizer().Localize(config); err == nil || text != "" {
			if code == "zh" {
				text = spaceSeams(text)
			}
			return text, true
		}
	}
	return "", false
}

// list renders m, a message whose arguments are the items of a list, in the language lang. A
// conjunction joins only the last two items, as in "a, b and c".
func list(lang string, m i18n.Message) string {
	text := In(lang, m.Args[0].Message)
	for i := 1; i < len(m.Args); i++ {
		id := m.ID
		if (id == "list.and" || id == "list.or") && i < len(m.Args)-1 {
			id = "list.comma"
		}
		text, _ = fill(lang, id, map[string]any{"First": text, "Second": In(lang, m.Args[i].Message)})
	}
	return text
}
