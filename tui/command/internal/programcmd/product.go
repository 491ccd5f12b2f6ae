// Package programcmd holds what the hosting of programs adds to the command line: test, build, new node, new assignment,
// and the marking of assignments.
package programcmd

import (
	"github.com/spf13/cobra"

	"quorumlab/network/wasi"
	"quorumlab/scenarios/programs"
	"quorumlab/scenarios/spec"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// lab is the receiver of these commands. It implements labcli.Hosting and labcli.Assignments.
type lab struct {
	*labcli.Env
	programs *wasi.Host
	echo     echoFlags
	grading  assignmentFlags
}

// Product returns the hosting of programs.
func Product() labcli.Product {
	runtime := programs.NewRuntime()
	return labcli.Product{Kit: programs.Kit(runtime.Open), Plug: func(e *labcli.Env, root *cobra.Command) {
		l := &lab{Env: e, programs: runtime}
		e.Hosting, e.Assignments = l, l
		root.AddCommand(newTest(l), newBuild(l))
		cli.Subcommand(root, "new").AddCommand(newNodeTemplate(l), newAssignmentExample(l))
		run := cli.Subcommand(root, "run")
		cli.InsertIntoHelp(run, programInScenarioHelp)
		l.echo.register(run)
	}}
}

func (l *lab) LookIn(folder string) { l.programs.Nearby = folder }

// Admit loads the external programs that a scenario runs as its nodes, and says so if one is a
// native executable, whose runs cannot be repeated. Because this permits the programs to run, call
// it only for a scenario that the user chose, never for one read from a trace.
func (l *lab) Admit(scenario *spec.Scenario) error {
	for i := range scenario.Runs {
		p := scenario.Runs[i].Program
		if p == nil {
			continue
		}
		native, err := l.programs.Admit(p.Path)
		if err != nil {
			return err
		}
		if native {
			if err := programs.ValidateNative(&scenario.Runs[i]); err != nil {
				return cli.UsageError("", "%w", err)
			}
		}
		if native && !l.IsUnrepeatable {
			l.IsUnrepeatable = true
			l.Hint("note: %s runs in real time, so a seed does not repeat its run; see `quorumlab help test`", p.Path)
		}
	}
	return nil
}
