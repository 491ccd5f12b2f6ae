// Package labcli holds what the lab's commands share beyond package cli: the protocols and scenarios, products,
// languages, limits, and the report on a run. The program that is only a server does not import it.
package labcli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/library"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
)

// Env holds what every subcommand needs: the standard streams, the known protocols and scenarios,
// and the values of the common flags.
type Env struct {
	cli.Console
	// Lab holds the protocols and the built-in scenarios.
	*scenarios.Lab
	Hosting Hosting
	Course  Course
	// Assignments is nil unless programs are hosted.
	Assignments Assignments
	// IsUnrepeatable is true once a scenario has been loaded whose nodes run in real time.
	IsUnrepeatable bool
	// Command is the command that is running.
	Command *cobra.Command
	// Lang is the value of --lang.
	Lang string
	// Verbose is the value of --verbose.
	Verbose bool
}

// ChangedFlags returns command-line arguments that reproduce the current values of the named flags.
// It leaves out flags that have their default value or that the running command lacks.
func (e *Env) ChangedFlags(names ...string) (args []string) {
	for _, name := range names {
		switch f := e.Command.Flag(name); {
		case f == nil || f.Value.String() == f.DefValue:
		case f.Value.Type() == "bool" && f.DefValue == "true":
			args = append(args, "--"+name+"=false")
		case f.Value.Type() == "bool":
			args = append(args, "--"+name)
		case f.Value.Type() == "stringArray":
			for _, value := range f.Value.(pflag.SliceValue).GetSlice() {
				args = append(args, "--"+name, value)
			}
		case f.Value.Type() == "stringSlice":
			args = append(args, "--"+name, strings.Trim(f.Value.String(), "[]"))
		default:
			args = append(args, "--"+name, f.Value.String())
		}
	}
	return args
}

// AddLanguageFlag adds to a command the flag --lang, which selects the language of its output.
func (e *Env) AddLanguageFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&e.Lang, "lang", library.English,
		"the `language` of events and verdicts: "+strings.Join(library.Languages(), " or ")+"; untranslated text appears in English")
	cli.RestrictFlag(cmd, "lang", "language", library.Languages)
}

// AddVerboseFlag adds the flag --verbose to cmd. Its help text is "also show " followed by
// extraOutput.
func (e *Env) AddVerboseFlag(cmd *cobra.Command, extraOutput string) {
	cmd.Flags().BoolVarP(&e.Verbose, "verbose", "v", false, "also show "+extraOutput)
}

// Text returns the text of a message in the language of --lang.
func (e *Env) Text(m i18n.Message) string { return render.In(e.Lang, m) }

// PrintRepeatCommand prints a shell command line with which the user can reproduce the result just
// shown. With --json it goes to the standard error, so that the standard output stays valid JSON.
func (e *Env) PrintRepeatCommand(command string) {
	if e.JSON {
		e.Hint("%s", command)
	} else {
		fmt.Fprintln(e.Out, command)
	}
}

// Explain returns err as a usage error in the user's language, if it is a mistake in a text that the user wrote and
// can describe itself. place names that text. Any other error is returned with the place before it.
func (e *Env) Explain(place string, err error) error {
	var mistake interface{ Describe() i18n.Message }
	if errors.As(err, &mistake) {
		return cli.UsageError("", "%s: %s", place, e.Text(mistake.Describe()))
	}
	return cli.WithFileName(place, err)
}
