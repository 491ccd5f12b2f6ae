package render

import (
	"maps"
	"regexp"
	"strings"
)

// seam marks a place in a Chinese text where the value of a placeholder begins or ends. It is a
// Unicode noncharacter, so no text contains it.
const seam = "\uFDD0"

// These patterns match the seams that are spaced wrongly. Chinese text has no space between two
// Chinese characters, and one space between a Chinese character and a Latin letter or a digit. A
// space before a value is kept, because it separates a label from its text.
var (
	spaceBetweenHan = regexp.MustCompile(`(\p{Han})` + seam + `+ (\p{Han})`)
	hanBeforeLatin  = regexp.MustCompile(`(\p{Han})` + seam + `+([A-Za-z0-9])`)
	latinBeforeHan  = regexp.MustCompile(`([A-Za-z0-9])` + seam + `+(\p{Han})`)
)

// markSeams returns a copy of values, the values of a message's placeholders, in which each
// non-empty string begins and ends with seam.
func markSeams(values map[string]any) map[string]any {
	marked := maps.Clone(values)
	for name, value := range values {
		if text, ok := value.(string); ok && text != "" {
			marked[name] = seam + text + seam
		}
	}
	return marked
}

// spaceSeams corrects the spacing at each seam of a Chinese text, and removes the marks. A
// translator cannot do that, because a value may begin or end in either script.
func spaceSeams(text string) string {
	text = spaceBetweenHan.ReplaceAllString(text, "$1$2")
	text = hanBeforeLatin.ReplaceAllString(text, "$1 $2")
	text = latinBeforeHan.ReplaceAllString(text, "$1 $2")
	return strings.ReplaceAll(text, seam, "")
}
