package narrate

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
)

// jsonParts are the parts of a JSON view that are rewritten for readers: a value's type
// with what follows it, strings, punctuation, and null.
var jsonParts = regexp.MustCompile(`\{"type":"[^"]*"[,}]|"(?:[^"\\]|\\.)*"|[,:]|null`)

// bare matches strings that need no quotes.
var bare = regexp.MustCompile(`^[\pL\pN_.:+/-]+$`)

// Plain shows a value's JSON view, as the plain-data codec writes it, with only the punctuation needed to
// tell its parts apart: Vote{leader: 1} for {"type":"zab.Vote","leader":1}. Non-JSON text is unchanged.
func Plain(text string) string {
	if !json.Valid([]byte(text)) {
		return text
	}
	return jsonParts.ReplaceAllStringFunc(text, func(part string) string {
		if name, typed := strings.CutPrefix(part, `{"type":"`); typed {
			name = name[strings.LastIndexByte(name, '.')+1:]
			if alone, ok := strings.CutSuffix(name, `"}`); ok {
				return alone // a name says all
			}
			return strings.TrimSuffix(name, `",`) + "{"
		}
		switch part[0] {
		case '"':
			var words string
			if err := json.Unmarshal([]byte(part), &words); err == nil && !bare.MatchString(words) {
				return strconv.Quote(words)
			}
			return words
		case 'n':
			return "nothing"
		}
		return part + " "
	})
}
