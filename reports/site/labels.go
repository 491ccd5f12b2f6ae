package site

import (
	"cmp"
	"regexp"
	"strings"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/library/glossary"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// Labels holds the fixed texts of the debugger's web page, such as button labels and the glossary,
// in the reader's language.
type Labels struct {
	// Text maps the ID of each message that the page's script and HTML use to its text.
	Text map[string]string
	// Terms is the glossary.
	Terms []Term
	// Legend explains the glyphs of the space-time diagram.
	Legend []Symbol
}

// Term is an entry of the glossary that the web version of the debugger shows.
type Term struct {
	// Names lists the synonyms of the term.
	Names []string `json:"names"`
	// Meaning is the definition of the term, in the reader's language.
	Meaning string `json:"meaning"`
}

// labelPrefix begins the ID of every translatable text that the web page's scripts and HTML use.
const labelPrefix = "page."

// quotedLabelID matches the ID of one of the web page's translatable texts, in quotes.
var quotedLabelID = regexp.MustCompile(`"` + regexp.QuoteMeta(labelPrefix) + `[a-z.-]+"`)

// labelIDs returns the IDs of the translatable texts that the web page's scripts and HTML use. It finds
// them as the string literals and attribute values that begin with labelPrefix.
func labelIDs() (ids []string) {
	for _, match := range quotedLabelID.FindAllString(joinAssets(".js")+joinAssets(".html"), -1) {
		ids = append(ids, strings.Trim(match, `"`))
	}
	return ids
}

// newLabels returns the fixed texts of the debugger's web page, such as button labels, in the given
// language; "" means English.
func newLabels(lab *scenarios.Lab, lang string) Labels {
	labels := Labels{Text: map[string]string{}}
	terms, _ := glossary.Terms(lab, cmp.Or(lang, library.English)) // Every language has an embedded glossary.
	for _, term := range terms {
		labels.Terms = append(labels.Terms, Term{term.Names, render.In(lang, term.Meaning)})
	}
	for _, id := range labelIDs() {
		labels.Text[id] = render.In(lang, i18n.New(id))
	}
	for _, kind := range stepper.StepKinds() {
		labels.Legend = append(labels.Legend, Symbol{Glyph: string(kind.Glyph()), Text: render.In(lang, kind.Describe())})
	}
	return labels
}
