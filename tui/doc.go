// Package tui is the stepper's front end for terminals. It draws the view model of a
// stepper.Controller, and maps keys to that controller's commands. Its own state is only what
// concerns the screen: the size, the focus, scroll positions, menus and automatic playback.
//
// [Model] is a Bubble Tea model. Update passes commands to the controller and runs the
// controller's tasks as Bubble Tea commands, so slow work never delays a frame. View divides the
// screen into panels and lets each panel fill its box with lines.
//
// The list in keys.go defines the keys, the footer, the help screen and the table of keys in the
// command's help. All colours are in theme.go, and no colour carries a meaning without a glyph or
// a word. All text comes from the message catalogues, in the language of [Options].
//
// Without a terminal, [WriteText] prints a run with one line for each step.
package tui
