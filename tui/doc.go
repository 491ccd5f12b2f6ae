// Package tui is the stepper's screen: it shows a timeline (scenarios/stepper), and has
// the keys with which people walk through it and intervene.
//
// The Model is a Bubble Tea model: Update turns keys into calls of the timeline, and View
// draws the result. Slow operations (executing, judging or searching a branch) are
// commands, with a context that ends them; the results of those that were ended
// are discarded. A screen is a frame of panels; the frame draws the borders and gives
// each panel its size, and a panel only fills it with lines.
//
// One list (keys.go) defines the keys, the footer, the help and the table of keys in the manual.
// One theme (theme.go) has all glyphs and colours: every meaning has a glyph and a word,
// and colour is added on top.
//
// Without a terminal, Text writes the same, one event per line.
package tui
