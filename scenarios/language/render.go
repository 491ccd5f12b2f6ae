package language

import (
	"encoding/json"
	"strings"
)

// render writes a tree as JSON on one line, in the order of the source. A
// blank follows every comma and colon, as YAML's flow style wants it.
func (t *tree) render() string {
	switch t.kind {
	case kindNull:
		return "null"
	case kindText:
		return renderText(t.text)
	case kindSequence:
		return "[" + strings.Join(namesOf(t.items, (*tree).render), ", ") + "]"
	case kindMapping:
		return "{" + strings.Join(namesOf(t.entries, func(e *entry) string { return renderText(e.key) + ": " + e.value.render() }), ", ") + "}"
	}
	return t.text
}

func renderText(text string) string {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(text); err != nil {
		panic("language: a text that JSON cannot hold: " + err.Error()) // none exists
	}
	return strings.TrimSuffix(quoted.String(), "\n")
}
