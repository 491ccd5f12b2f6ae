// Package textwidth measures a text as a terminal or a monospaced font shows it.
package textwidth

import "golang.org/x/text/width"

// Columns returns the width of a text, counted in Latin letters. A Chinese character counts as two.
func Columns(text string) (count int) {
	for _, r := range text {
		count++
		if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			count++
		}
	}
	return count
}
