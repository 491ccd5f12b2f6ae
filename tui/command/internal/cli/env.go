package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/protocols"
	"quorumlab/reports"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
)

// env is the state that all commands of one command line share.
type Env struct {
	Streams
	// Lab knows the protocols and the shipped scenarios.
	*scenarios.Lab
	// Command is the command that is running.
	Command *cobra.Command
	// JSON is the value of --json.
	JSON bool
	// Lang is the value of --lang.
	Lang string
}

// ChangedFlags returns the arguments that set some flags of the verb as they are now. Flags that it
// does not have, or that have their default, are left out.
func (l *Env) ChangedFlags(names ...string) (args []string) {
	for _, name := range names {
		switch f := l.Command.Flag(name); {
		case f == nil || f.Value.String() == f.DefValue:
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

// WithJSONFlag gives a verb the flag --json: see show.
func (l *Env) WithJSONFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&l.JSON, "json", false, "print one JSON object")
	return cmd
}

// AddLanguageFlag adds the flag that says in which language a scenario tells its story.
func (l *Env) AddLanguageFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.Lang, "lang", course.English,
		"the `language` of narration, titles, verdicts and keys: "+strings.Join(course.Languages(), " or ")+"; what is not translated appears in English")
	RestrictFlag(cmd, "lang", "language", course.Languages)
}

// say translates the program's own words into that language.
func (l *Env) Say(text string) string { return text }

// PrintResult writes a result: with --json as one JSON object, else for people using print. Callers
// need not check for write errors: see sink.
func (l *Env) PrintResult(result any, print func()) {
	if l.Progress.Clear(); l.JSON {
		_ = reports.WriteJSON(l.Out, result)
	} else {
		print()
	}
}

// PrintRepeatCommand ends the output with a command that shows the result again. With --json it is a hint.
func (l *Env) PrintRepeatCommand(command string) {
	if l.JSON {
		l.Hint("%s", command)
	} else {
		fmt.Fprintln(l.Out, command)
	}
}

// ServableProtocols returns the names of the protocols that can run on a real cluster.
func (l *Env) ServableProtocols() []string {
	return slices.DeleteFunc(slices.Clone(l.Catalog), func(p protocols.Protocol) bool { return p.LabOnly != "" }).Names()
}
