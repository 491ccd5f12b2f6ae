package tui

import (
	"charm.land/lipgloss/v2"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/support/display"
)

// The symbols for a property that holds or is violated.
const (
	glyphHolds    = verdict.SymbolHolds
	glyphViolated = verdict.SymbolViolated
)

// theme holds every style of the screen. The hues are from Okabe and Ito's palette, which people
// with red-green colour blindness can tell apart. No colour carries a meaning without a glyph or a word.
type theme struct {
	faint, strong, selected, key    lipgloss.Style
	holds, violated, fault, changed lipgloss.Style
	removed                         lipgloss.Style                  // removed is for a cell that a log has lost.
	terms                           [display.Colours]lipgloss.Style // terms colours the cells of a log by their term.
}

// newTheme returns the theme for a dark or a light terminal background.
func newTheme(dark bool) theme {
	pick := lipgloss.LightDark(dark)
	ink := func(light, dark string) lipgloss.Style {
		return lipgloss.NewStyle().Foreground(pick(lipgloss.Color(light), lipgloss.Color(dark)))
	}
	blue, orange, purple := ink("#0072B2", "#56B4E9"), ink("#9A5B00", "#E69F00"), ink("#8F3F71", "#CC79A7")
	return theme{
		faint: ink("#6c6c6c", "#8a8a8a"), strong: lipgloss.NewStyle().Bold(true), selected: lipgloss.NewStyle().Reverse(true), key: blue.Bold(true),
		holds: blue, violated: orange.Bold(true), fault: orange, changed: purple, removed: orange.Strikethrough(true),
		terms: [...]lipgloss.Style{blue, ink("#007A5A", "#2FBF94"), purple, ink("#7A7000", "#F0E442"), ink("#B34700", "#F0803C"), ink("#5A4FCF", "#A99CFF")},
	}
}
