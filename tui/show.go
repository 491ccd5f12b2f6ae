package tui

import (
	"context"
	"errors"
	"fmt"
	"io"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/course"
	"quorumlab/scenarios/stepper"
)

// Options is what the stepper is to show, and where.
type Options struct {
	// Source has no scenario if the contents are shown first.
	Source *stepper.Source
	Run    int // the run shown first
	// At is the initial step, or AtViolation; "": the start.
	At string
	// Course is shown, in Lang, when the user leaves a lesson; without one, leaving quits.
	// Done are the lessons that the user has finished, and Keep saves them.
	Course           []course.Chapter
	Lang             string
	CompletedLessons []string
	SaveProgress     func(done []string) error
	// Verify checks a trace, in the background; nil if there is none.
	Verify func(context.Context) error
	// ReopenCommand returns the command line that opens the current position.
	ReopenCommand func(*stepper.Tree) string
	// In and Out are the terminal.
	In  io.Reader
	Out io.Writer
}

// AtViolation stands for the step of the first violation.
const AtViolation = "violation"

// Show runs the stepper on a terminal until the user quits, and then prints how to come
// back.
func Show(ctx context.Context, options Options) error {
	m := NewModel(ctx, options)
	program := tea.NewProgram(m, tea.WithContext(ctx), tea.WithInput(options.In), tea.WithOutput(options.Out))
	_, err := program.Run()
	m.stop()
	if err != nil && !errors.Is(err, tea.ErrInterrupted) {
		return err
	}
	if m.ended != "" {
		fmt.Fprintln(options.Out, m.ended)
	}
	return nil
}
