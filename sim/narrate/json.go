package narrate

import (
	"encoding/json"
	"strconv"
	"strings"

	"quorumlab/protocols/support/lazyregexp"
)

// jsonTokens matches the parts of the codec's JSON that FormatJSON rewrites: the opening of an
// object with its "type" member, strings, commas, colons and null.
var jsonTokens = lazyregexp.New(`\{"type":"[^"]*"[,}]|"(?:[^"\\]|\\.)*"|[,:]|null`)

// unquotedString matches the JSON strings that FormatJSON shows without quotes.
var unquotedString = lazyregexp.New(`^[\pL\pN_.:+/-]+$`)

// FormatJSON rewrites the JSON that package codec produces for a value with less punctuation:
// {"type":"zab.Vote","leader":1} becomes Vote{leader: 1}. Text that is not JSON is returned
// unchanged.
func FormatJSON(text string) string {
	if !json.Valid([]byte(text)) {
		return text
	}
	return jsonTokens().ReplaceAllStringFunc(text, func(part string) string {
		if name, typed := strings.CutPrefix(part, `{"type":"`); typed {
			name = name[strings.LastIndexByte(name, '.')+1:]
			if alone, ok := strings.CutSuffix(name, `"}`); ok {
				return alone // The value has no fields.
			}
			return strings.TrimSuffix(name, `",`) + "{"
		}
		switch part[0] {
		case '"':
			var words string
			if err := json.Unmarshal([]byte(part), &words); err == nil && !unquotedString().MatchString(words) {
				return strconv.Quote(words)
			}
			return words
		case 'n':
			return "nothing"
		}
		return part + " "
	})
}
