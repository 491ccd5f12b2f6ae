package command

import (
	"cmp"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/challengecmd"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/clustercmd"
	"quorumlab/tui/command/internal/labcmd"
)

// newRoot returns the root command with all its subcommands. extraProtocols are added to the
// built-in ones; if the definition of one is invalid, it returns a usage error.
func newRoot(s cli.Streams, extraProtocols ...protocols.Protocol) (*cobra.Command, error) {
	lab, err := scenarios.NewLab(extraProtocols...)
	if err != nil {
		return nil, cli.UsageError("see `go doc "+cli.ModulePath()+"/protocols.Protocol`", "%w", err)
	}
	env := &cli.Env{Streams: s, Lab: lab, Lang: course.English}
	root := &cobra.Command{
		Use:   cli.ProgramName,
		Short: "A lab for consensus protocols",
		Long: "Quorumlab runs consensus protocols on a simulated cluster, injects faults, and checks the\n" +
			"results. The same seed gives the same run on every machine. To begin, try\n" +
			"`quorumlab run cap-partition`, or `quorumlab step` for the lessons.\n\n" +
			"A mutant is a protocol with one bug planted on purpose, to show that the checks find it.\n\n" + cli.ExitCodesHelp,
		Version:       runner.CodeVersion(),
		SilenceErrors: true, SilenceUsage: true, DisableAutoGenTag: true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) { env.Command = cmd },
	}
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetFlagErrorFunc(cli.FlagError)
	cli.Group(root, "", slices.Concat(labcmd.Commands(env), challengecmd.Commands(env), clustercmd.Commands(env), []*cobra.Command{newMan(env)})...)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root, nil
}

// newMan returns the command `man`, which writes a manual page for each command.
func newMan(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "man FOLDER",
		Short:   "Write the manual pages of all commands to a folder",
		Long:    "Man writes one page per command. The pages are dated SOURCE_DATE_EPOCH, if it is set.",
		Example: "  quorumlab man ~/.local/share/man/man1 && man quorumlab-run",
		Args:    cli.OneArg("a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder := args[0]
			header := &doc.GenManHeader{Section: "1", Source: cli.ProgramName, Manual: cli.ProgramName}
			if err := cmp.Or(os.MkdirAll(folder, 0o777), doc.GenManTree(cmd.Root(), header, folder)); err != nil {
				return cli.FileError(folder, err)
			}
			env.Hint("man -l %s", cli.QuoteArgument(folder+"/"+cli.ProgramName+".1"))
			return nil
		},
	}
}
