package labcli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
)

// A Product is a part of the program that the rest does not need.
type Product struct {
	Kit runner.Kit
	// Plug adds commands to root, and flags to those that root has. It sets the fields of the Env that stand for the product.
	Plug func(e *Env, root *cobra.Command)
}

// Hosting is what the lab's commands ask of the product that runs programs as nodes.
type Hosting interface {
	// Admit permits the programs of a scenario to run. It must be one that the user chose, and not from a trace.
	Admit(*spec.Scenario) error
	// LookIn names a further folder in which a program may lie.
	LookIn(folder string)
	// Echo makes a simulation print those logs of its nodes that the flags ask for.
	Echo(*Simulation) error
}

// NoHosting is the Hosting of a program without that product.
type NoHosting struct{}

func (NoHosting) Admit(*spec.Scenario) error { return nil }
func (NoHosting) LookIn(string)              {}
func (NoHosting) Echo(*Simulation) error     { return nil }

// Assignments is what a course needs for the programming assignments that it lists. The argument course is its folder, or "".
type Assignments interface {
	// Summarize returns a remark on a valid assignment.
	Summarize(course, name string) (i18n.Message, error)
	// ExtendGrade adds --assignment, its other flags and their help to the command `grade`.
	ExtendGrade(*cobra.Command)
	// Grade marks the submissions in a folder for the assignment that those flags name.
	Grade(ctx context.Context, course, folder string, asCSV bool) error
}

// Course is what the lab's commands ask of the product that teaches.
type Course interface {
	// Take reports whether an argument is the folder of a course, and then makes it the value of --course.
	Take(argument string) bool
	PrintContents() error
	// Lesson returns the lesson for which a name stands with the values of --set and --mode, or nil.
	Lesson(name string, sets []string, mode string) (*spec.Scenario, error)
	// Furnish adds the lessons, the table of contents and the user's progress to the options of the stepper.
	Furnish(*tui.Options) error
	// Overrides returns the values of --set that make a built-in scenario one of those lessons.
	Overrides(name string) []string
	Site() (site.Course, error)
	// IsAnswer reports whether a trace answers a question. Only then does ModelOfAnswer apply.
	IsAnswer(*explore.Trace) bool
	ModelOfAnswer(*explore.Trace) (explore.Model, error)
}

// NoCourse is the Course of a program without that product.
type NoCourse struct{}

func (NoCourse) Take(string) bool                                        { return false }
func (NoCourse) PrintContents() error                                    { return cli.UsageError("name a scenario", "there is no course") }
func (NoCourse) Lesson(string, []string, string) (*spec.Scenario, error) { return nil, nil }
func (NoCourse) Furnish(*tui.Options) error                              { return nil }
func (NoCourse) Overrides(string) []string                               { return nil }
func (NoCourse) Site() (site.Course, error)                              { return site.NoCourse{}, nil }
func (NoCourse) IsAnswer(*explore.Trace) bool                            { return false }
func (NoCourse) ModelOfAnswer(*explore.Trace) (explore.Model, error) {
	return nil, errors.ErrUnsupported
}
