package render

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"io"
	"slices"

	"quorumlab/protocols/i18n"
)

// WriteJSON writes a value, such as a command's output, as indented JSON. Every translatable
// i18n.Message in it is written with its English text beside its ID and arguments, so that readers
// need no translation files. The value itself is not changed.
func WriteJSON(w io.Writer, result any) error {
	english := json.MarshalFunc(func(m i18n.Message) ([]byte, error) { return withEnglish(m).MarshalJSON() })
	data, err := json.Marshal(result, jsonv1.DefaultOptionsV1(), jsontext.EscapeForHTML(false), jsontext.WithIndent("  "), json.WithMarshalers(english))
	if err != nil {
		return err
	}
	_, err = w.Write(append(data, '\n'))
	return err
}

func withEnglish(m i18n.Message) i18n.Message {
	m.Text = English(m)
	m.Args = slices.Clone(m.Args)
	for i := range m.Args {
		m.Args[i].Message = withEnglish(m.Args[i].Message)
	}
	return m
}
