package labcmd

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/reports"
	"quorumlab/scenarios/assignment"
	"quorumlab/scenarios/course/coursebuild"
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
			"works on it. Start by reading NAME/node.go, or follow the tutorial in protocols/tutorial.\n\n" +
			"The module has a copy of quorumlab's code, without its tests and documents, in\n" +
			scaffold.LabFolder + ". Commit that too, and the module builds on any machine with Go.\n" +
			"To upgrade, replace that folder with the one of a new module, and run go mod tidy.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new protocol mine && cd mine && go test ./... && go run . step mine",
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
		protocol, newNodeTemplate(l), newCourseExample(l), newAssignmentExample(l))
}

// newCourseExample returns the command `new course`, which writes a small course for a lecturer to change.
func newCourseExample(l *lab) *cobra.Command {
	return &cobra.Command{
		Use:   "course FOLDER",
		Short: "Write a course with one lesson, question and challenge of its own",
		Long: "It writes a new folder with a course.yaml, which chooses built-in lessons, questions and\n" +
			"challenges and adds one of each. The comments in the files explain them.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab new course raft-week && quorumlab course raft-week && quorumlab step raft-week",
		Args:    cli.OneArg("a folder"),
		RunE: func(_ *cobra.Command, args []string) error {
			folder := args[0]
			if err := l.writeNewFolder(folder, coursebuild.ExampleFiles()); err != nil {
				return err
			}
			l.Hint("try:\n  %s\n  %s\n  %s", cli.CommandLine("course", folder), cli.CommandLine("step", folder), cli.CommandLine("site", "--course", folder, "--open"))
			return nil
		},
	}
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
			if err := l.writeNewFolder(folder, assignment.ExampleFiles()); err != nil {
				return err
			}
			l.Hint("%s is the handout; try one of:\n  %s\n  %s", filepath.Join(folder, "README.md"),
				cli.CommandLine("test", filepath.Join(folder, "go")), cli.CommandLine("test", filepath.Join(folder, "python")))
			return nil
		},
	}
}

// writeNewFolder writes files into a new or empty folder, and lists them. A copy of quorumlab takes one line.
func (l *lab) writeNewFolder(folder string, files map[string][]byte) error {
	if entries, _ := os.ReadDir(folder); len(entries) > 0 {
		return cli.UsageError("name a new or empty folder", "%s is not empty", folder)
	}
	if err := cli.WriteFiles(folder, files); err != nil {
		return err
	}
	names := slices.Sorted(maps.Keys(files))
	for i, name := range names {
		if strings.HasPrefix(filepath.ToSlash(name), scaffold.LabFolder) {
			names[i] = scaffold.LabFolder
		}
	}
	for _, name := range slices.Compact(names) {
		fmt.Fprintln(l.Out, filepath.Join(folder, name))
	}
	return nil
}

// writeProtocolModule writes the Go module of a new protocol into the folder module.Dir, and lists
// its files.
func (l *lab) writeProtocolModule(module scaffold.Module) error {
	files, err := module.Files()
	if err != nil {
		return err
	}
	if err := l.writeNewFolder(module.Dir, files); err != nil {
		return err
	}
	l.Hint("try:\n  cd %s\n  go test ./...\n  go run . step %s\nthen read %s",
		cli.QuoteArgument(module.Dir), module.Name, filepath.Join(module.Package(), "node.go"))
	return nil
}
