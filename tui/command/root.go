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
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/clustercmd"
	"quorumlab/tui/command/internal/labcmd"
)

// newRoot builds the tree of verbs.
func newRoot(s cli.Streams, own ...protocols.Protocol) (*cobra.Command, error) {
	made, err := scenarios.NewLab(own...)
	if err != nil {
		return nil, cli.UsageError("see `go doc quorumlab/protocols.Protocol`", "%w", err)
	}
	l := &cli.Env{Streams: s, Lab: made, Lang: course.English}
	root := &cobra.Command{
		Use:   cli.ProgramName,
		Short: "A lab for consensus protocols",
		Long: "Quorumlab runs consensus protocols in a simulated world of nodes, disks, links and\n" +
			"clocks, injects faults, and judges what their clients saw. The same seed gives the same\n" +
			"run on every machine.\n\n" + cli.ExitCodesHelp,
		Version:       runner.CodeVersion(),
		SilenceErrors: true, SilenceUsage: true, DisableAutoGenTag: true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) { l.Command = cmd },
	}
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetFlagErrorFunc(cli.FlagError)
	cli.Group(root, "", slices.Concat(labcmd.Commands(l), clustercmd.Commands(l), []*cobra.Command{newMan(l)})...)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root, nil
}

// newMan makes `man`: the manual pages of all verbs.
func newMan(l *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "man FOLDER",
		Short:   "Write the manual pages of all verbs to a folder",
		Long:    "Man writes one page per verb. The pages are dated SOURCE_DATE_EPOCH, if it is set.",
		Example: "  quorumlab man ~/.local/share/man/man1 && man quorumlab-run",
		Args:    cli.OneArg("a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder := args[0]
			header := &doc.GenManHeader{Section: "1", Source: cli.ProgramName, Manual: cli.ProgramName}
			if err := cmp.Or(os.MkdirAll(folder, 0o777), doc.GenManTree(cmd.Root(), header, folder)); err != nil {
				return cli.FileError(folder, err)
			}
			l.Hint("man -l %s", cli.QuoteArgument(folder+"/"+cli.ProgramName+".1"))
			return nil
		},
	}
}
