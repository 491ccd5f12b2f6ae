package render

import (
	"strings"
	"unicode/utf8"

	"quorumlab/protocols/i18n"
)

// A client's value or a node's state may have hundreds of kilobytes, and any message may quote one.
// Such values are therefore abbreviated here, and not where messages are made.

// These are the lengths, in bytes, above which text is abbreviated.
const (
	// wordMax is the limit for printable ASCII without a space. It leaves paths and addresses intact.
	wordMax = 300
	// lineMax is the limit for any line. It leaves paragraphs intact, also in Chinese.
	lineMax = 4000
)

// abbreviate returns text without the middle of its overlong words and lines.
func abbreviate(lang, text string) string {
	if len(text) <= wordMax {
		return text
	}
	text = abbreviateParts(lang, text, wordMax, func(r rune) bool { return r <= ' ' || r > '~' })
	return abbreviateParts(lang, text, lineMax, func(r rune) bool { return r == '\n' })
}

// abbreviateParts splits text at the separators. Of each part that is longer than limit, it keeps an
// eighth of limit at either end, and says how much it has left out between them.
func abbreviateParts(lang, text string, limit int, isSeparator func(rune) bool) string {
	var result strings.Builder
	for text != "" {
		length := strings.IndexFunc(text, isSeparator)
		if length < 0 {
			length = len(text)
		}
		part := text[:length]
		if length > limit {
			start, end := runeStart(part, limit/8), runeStart(part, length-limit/8)
			part = part[:start] + In(lang, i18n.New("list.omitted-bytes", "Bytes", end-start)) + part[end:]
		}
		_, separator := utf8.DecodeRuneInString(text[length:])
		result.WriteString(part + text[length:length+separator])
		text = text[length+separator:]
	}
	return result.String()
}

// runeStart returns the offset at which the character that includes text[offset] starts.
func runeStart(text string, offset int) int {
	for back := range utf8.UTFMax {
		if utf8.RuneStart(text[offset-back]) {
			return offset - back
		}
	}
	return offset // The text is not UTF-8.
}
