package tui

import (
	"context"
	"errors"
	"fmt"
	"io"

	tea "charm.land/bubbletea/v2"

	"quorumlab/scenarios/stepper"
)

// Options says which scenario or trace the interactive debugger shows, and on which terminal.
type Options struct {
	// Config is that of the controller, except for Render and SkipsReactions, which NewModel sets. If Source.Scenario is nil,
	// the debugger starts at the table of contents. Leaving a run shows that table or, if there are no Lessons, quits the program.
	stepper.Config
	// Tree, if not nil, is shown at its position. Source must then be its source, and Run and Step are not used.
	Tree *stepper.Tree
	// Run is the index of the run to show first.
	Run int
	// Step is the number of the step to show first, or stepper.AtViolation for the first violation
	// of a property.
	Step int
	// Lang is the code of the user's language; "" means English.
	Lang string
	// Start, if not nil, opens an Overlay in place of a run.
	Start func(*Model) tea.Cmd
	// Contents, if not nil, returns the arguments of Model.ShowContents.
	Contents func(*Model) (entries []Entry, cursor int)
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
