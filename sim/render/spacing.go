package render

import (
	"maps"
	"strings"

	"quorumlab/protocols/support/lazyregexp"
)

// seam marks a place in a Chinese text where the value of a placeholder begins or ends. It is a
// Unicode noncharacter, so no text contains it.
const seam = "\uFDD0"

// These patterns find wrong spacing where a value was inserted into a Chinese sentence. The
// constant seam marks the beginning and the end of such a value. Two Chinese characters must have
// no space between them, whereas a Chinese character and a Latin letter or digit must have one. A
// space before a value is left alone, because it separates a label from its text.
var (
	spaceBetweenHan = lazyregexp.New(`(\p{Han})` + seam + `+ (\p{Han})`)
	hanBeforeLatin  = lazyregexp.New(`(\p{Han})` + seam + `+([A-Za-z0-9])`)
	latinBeforeHan  = lazyregexp.New(`([A-Za-z0-9])` + seam + `+(\p{Han})`)
)

// markSeams prepares the values that will be inserted into a Chinese sentence. It returns a copy of
// values in which each non-empty string is enclosed in a marker character, so that spaceSeams can
// later correct the spacing around it.
func markSeams(values map[string]any) map[string]any {
	marked := maps.Clone(values)
	for name, value := range values {
		if text, ok := value.(string); ok && text != "" {
			marked[name] = seam + text + seam
		}
	}
	return marked
}

// spaceSeams corrects the spacing around the values that were inserted into a Chinese sentence, and
// removes the marker characters that enclose them. A translator cannot get that spacing right in
// advance, because it depends on whether a value is in Chinese or in Latin script.
func spaceSeams(text string) string {
	text = spaceBetweenHan().ReplaceAllString(text, "$1$2")
	text = hanBeforeLatin().ReplaceAllString(text, "$1 $2")
	text = latinBeforeHan().ReplaceAllString(text, "$1 $2")
	return strings.ReplaceAll(text, seam, "")
}
