package labcmd

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/reports"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/command/internal/scaffold"
)

// newNew returns the command `new`. Its subcommand `protocol` writes a Go module with a small
// working protocol, as a starting point for the user's own.
func newNew(l *lab) *cobra.Command {
	var dir, checkout string
	protocol := &cobra.Command{
		Use:   "protocol NAME",
		Short: "Write a Go module with a small working protocol to start from",
		Long: "It writes a module with a node, its messages, an invariant, a mutant, a scenario and tests,\n" +
			"all of which pass. Its main.go is this program with your protocol added, so every command\n" +
			"works on it. Start by reading NAME/node.go, or follow the tutorial in protocols/tutorial.\n" +
			"Name the protocol's package to go test: with ./... it also compiles main.go, and so the whole lab.\n\n" +
			"The module has a copy of quorumlab's code, without its tests and documents, in\n" +
			scaffold.LabFolder + ". Commit that too, and the module builds on any machine with Go.\n" +
			"To upgrade, replace that folder with the one of a new module, and run go mod tidy.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new protocol mine && cd mine && go test ./mine && go run . step mine",
		Args:    cli.OneArg("a name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			source, err := labcli.FindSource(cmd.Context(), checkout)
			if err != nil {
				return err
			}
			return l.writeProtocolModule(scaffold.Module{
				Name: args[0], Dir: cmp.Or(dir, args[0]), LabPath: cli.ModulePath(), LabDir: source,
				TakenNames: slices.Concat(l.BuiltinNames(), reports.ConfigurationNames(l.Lab), l.modelNames()),
			})
		},
	}
	protocol.Flags().StringVar(&dir, "dir", "", "the new or empty `folder` of the module (default: NAME)")
	labcli.AddSourceFlag(protocol, &checkout)
	return cli.Group(&cobra.Command{Use: "new", Short: "Start a protocol, a node, a course or an assignment of your own"}, " of new",
		protocol)
}

// writeProtocolModule writes the Go module of a new protocol into the folder module.Dir, and lists
// its files.
func (l *lab) writeProtocolModule(module scaffold.Module) error {
	files, err := module.Files()
	if err != nil {
		return err
	}
	if err := l.WriteNewFolder(module.Dir, files); err != nil {
		return err
	}
	l.Hint("try:\n  cd %s\n  go test ./%s\n  go run . step %s\nthen read %s",
		cli.QuoteArgument(module.Dir), module.Package(), module.Name, filepath.Join(module.Package(), "node.go"))
	return nil
}
