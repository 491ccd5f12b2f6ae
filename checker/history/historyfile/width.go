package historyfile

import "golang.org/x/text/width"

// columnsOf returns the width of a text, counted in Latin letters. A Chinese character counts as two.
func columnsOf(text string) (count int) {
	for _, r := range text {
		count++
		if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			count++
		}
	}
	return count
}
