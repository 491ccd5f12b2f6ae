package programcmd

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/scenarios/assignment"
	"quorumlab/scenarios/programs/nodetemplate"
	"quorumlab/tui/command/internal/cli"
)

// newNodeTemplate returns the command `new node`, which writes a small working node in a language
// other than Go.
func newNodeTemplate(l *lab) *cobra.Command {
	var language string
	choices := strings.Join(nodetemplate.Languages(), " or ")
	cmd := &cobra.Command{
		Use:   "node FOLDER --language LANGUAGE",
		Short: "Write a small working node in Rust or C to start from",
		Long: "It writes a key-value store for Maelstrom's protocol that compiles to WASI, and a scenario\n" +
			"that it passes. The node waits for timers, retries requests and removes duplicates, but has\n" +
			"no replication. The guide is protocols/external/languages.md.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new node mine --language c && make -C mine && quorumlab sweep mine/scenario.yaml",
		Args:    cli.OneArg("a folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			if language == "" {
				return cli.UsageError("add --language "+choices, "the node needs a language")
			}
			return l.writeNodeTemplate(args[0], language)
		},
	}
	cmd.Flags().StringVar(&language, "language", "", "the programming `language` of the node: "+choices)
	cli.RestrictFlag(cmd, "language", "language", nodetemplate.Languages)
	return cmd
}

// writeNodeTemplate writes the template for a language into a new or empty folder, and lists its files.
func (l *lab) writeNodeTemplate(folder, language string) error {
	files, err := nodetemplate.Files(language)
	if err != nil {
		return err
	}
	if err := l.WriteNewFolder(folder, files); err != nil {
		return err
	}
	l.Hint("%s says how to build and test the node", filepath.Join(folder, "README.md"))
	return nil
}

// newAssignmentExample returns the command `new assignment`, which writes a programming assignment for a lecturer to change.
func newAssignmentExample(l *lab) *cobra.Command {
	return &cobra.Command{
		Use:   "assignment FOLDER",
		Short: "Write a programming assignment: a replicated key-value store",
		Long: "It writes a new folder with a handout, skeletons in Go and in Python, and the stages of the test.\n" +
			"Students run `quorumlab test` in it, and `quorumlab grade --assignment` marks what they hand in.\n" +
			"The guide is scenarios/assignment/README.md.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new assignment kv-store && quorumlab test kv-store/go",
		Args:    cli.OneArg("a folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			folder := args[0]
			if err := l.WriteNewFolder(folder, assignment.ExampleFiles()); err != nil {
				return err
			}
			l.Hint("%s is the handout; try one of:\n  %s\n  %s", filepath.Join(folder, "README.md"),
				cli.CommandLine("test", filepath.Join(folder, "go")), cli.CommandLine("test", filepath.Join(folder, "python")))
			return nil
		},
	}
}
