package adminapi

import (
	"encoding/json"
	"regexp"
	"testing"
	"unicode/utf8"
)

// wellPaired matches a JSON text in which each half of a surrogate pair has its other half.
var wellPaired = regexp.MustCompile(`(?is)^([^\\]|\\[^u]|\\u([^d]...|d[0-7]..|d[89ab]..\\ud[c-f]..))*$`)

// A strictString decodes to exactly the text that was sent, or its decoding fails.
func FuzzStrictString(f *testing.F) {
	for _, text := range []string{
		`"plain"`, `"\n\u00e9é🙂"`, `"\ud83d\ude42"`, `"\uD83D"`, `"\ude42"`, `"\ud83d\n"`, `"\ud83dx"`, `"\ud83dé"`, `"\\ud83d"`,
		`"\ud83d\ud83d\ude42"`, "\"\xff\"", "\"a\xe2\x82\"", "\"\xef\xbf\xbd\\ufffd\"", `"\\ufffd\ud83d"`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var want string
		if json.Unmarshal([]byte(text), &want) != nil {
			return
		}
		var got strictString
		err := json.Unmarshal([]byte(text), &got)
		if same := utf8.ValidString(text) && wellPaired.MatchString(text); same != (err == nil) || same && string(got) != want {
			t.Fatalf("%q is decoded to %q; %v", text, got, err)
		}
	})
}
