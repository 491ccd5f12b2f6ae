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
)

// Labels holds the fixed texts of the debugger's web page, such as button labels and the glossary,
// in the reader's language.
type Labels struct {
	// Text maps the ID of each message that the page's script and HTML use to its text.
	Text map[string]i18n.Message
	// Terms is the glossary.
	Terms []glossary.Term
	// Legend explains the glyphs of the space-time diagram.
	Legend []stepper.Symbol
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
	labels := Labels{Text: map[string]i18n.Message{}}
	labels.Terms, _ = glossary.Terms(lab, cmp.Or(lang, library.English)) // Every language has an embedded glossary.
	for _, id := range labelIDs() {
		labels.Text[id] = i18n.New(id)
	}
	for _, kind := range stepper.StepKinds() {
		labels.Legend = append(labels.Legend, stepper.Symbol{Glyph: string(kind.Glyph()), Text: kind.Describe()})
	}
	return labels
}
