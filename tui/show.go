package tui

import (
	"context"
	"errors"
	"fmt"
	"io"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// Options says which scenario or trace the interactive debugger shows, and on which terminal.
type Options struct {
	// Source is the scenario or trace to open. If Source.Scenario is nil, the debugger starts at
	// the table of contents of the built-in lessons.
	Source *stepper.Source
	// Tree, if not nil, is shown at its position. Source must then be its source, and Run and Step are not used.
	Tree *stepper.Tree
	// Level is the level of detail to show first, or "" for that of the run.
	Level spec.Level
	// Run is the index of the run to show first.
	Run int
	// Step is the number of the step to show first, or stepper.AtViolation for the first violation
	// of a property.
	Step int
	// Lang is the code of the user's language; "" means English.
	Lang string
	// Game, if not nil, is a challenge to show in place of a run.
	Game *challenge.Game
	// Course holds the lessons, whose table of contents is shown when the user leaves a
	// lesson. If Course is empty, leaving quits the program.
	Course []course.Chapter
	// Challenges holds the challenges that the table of contents offers, or is nil.
	Challenges *challenge.Set
	// Student is the ID by which the challenges are varied, or "".
	Student string
	// CompletedLessons names the lessons that the user finished earlier.
	CompletedLessons []string
	// SaveProgress, if not nil, stores the names of all completed lessons.
	SaveProgress func(completed []string) error
	// Verify, if not nil, replays the trace that Source was read from and compares its hash. It
	// runs in the background.
	Verify func(context.Context) error
	// ReopenCommand, if not nil, returns the shell command that opens the run and the step being
	// viewed.
	ReopenCommand func(*stepper.Tree) string
	// In is the terminal's input.
	In io.Reader
	// Out is the terminal's output.
	Out io.Writer
}

// Show runs the interactive debugger on a terminal until the user quits. It then prints the shell
// command that reopens the last viewed step.
func Show(ctx context.Context, options Options) error {
	m := NewModel(ctx, options)
	program := tea.NewProgram(m, tea.WithContext(ctx), tea.WithInput(options.In), tea.WithOutput(options.Out))
	_, err := program.Run()
	m.controller.CancelTask()
	if err != nil && !errors.Is(err, tea.ErrInterrupted) {
		return err
	}
	if m.exitText != "" {
		fmt.Fprintln(options.Out, m.exitText)
	}
	return nil
}
