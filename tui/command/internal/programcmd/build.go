package programcmd

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/wasi/gobuild"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/assignment/raftlab"
	"quorumlab/tui/command/internal/cli"
)

// newBuild returns the command `build`, which compiles a Go program with pause points.
func newBuild(l *lab) *cobra.Command {
	var output, tags string
	cmd := &cobra.Command{
		Use:   "build [FOLDER]",
		Short: "Compile a Go program so that the lab can preempt its goroutines",
		Long: "Under WASI a goroutine runs until it blocks, so a race between two critical sections never shows.\n" +
			"Build compiles the main package in a folder for WASI, with a pause point at each lock, channel\n" +
			"operation and `go` statement of the program and of its libraries. It changes none of their files.\n" +
			"A folder with a Raft for MIT's 6.5840 is compiled as `quorumlab test` does it.\n\n" +
			"In `test` such a program gets the fault preempt, unless --nemesis is none. A scenario lists\n" +
			"preempt in `swarm.faults`. A shrunk failure names the lines at which goroutines had to pause.\n" +
			"Only quorumlab can run the result. The first build also compiles Go's standard library.\n\n" + cli.ExitCodesHelp,
		Example: "  quorumlab build -o node.wasm . && quorumlab test -w lin-kv --bin node.wasm --test-count 20",
		Args:    cli.RangeArgs(0, 1, "a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder := cmp.Or(strings.Join(args, ""), ".")
			l.ShowProgress(i18n.New("assignment.building"))
			err := buildFolder(cmd.Context(), folder, gobuild.Options{Dir: folder, Output: output, Tags: tags})
			if l.Progress.Clear(); err != nil {
				return cmp.Or(cmd.Context().Err(), cli.UsageError("", "%s cannot be built for WASI:\n%w", folder, err))
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "node.wasm", "the `file` to write")
	cmd.Flags().StringVar(&tags, "tags", "", "the build `tags`, as for go build")
	return cmd
}

// buildFolder builds the main package in a folder, or else the solution of the Raft lab.
func buildFolder(ctx context.Context, folder string, options gobuild.Options) error {
	root, name, err := openAround(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	isMain, err := gobuild.IsMain(ctx, options)
	if isMain {
		return gobuild.Build(ctx, options)
	}
	if solution, err := raftlab.Find(root.FS(), name); err == nil {
		return solution.Build(ctx, options)
	} else if !errors.Is(err, raftlab.ErrNotFound) {
		return err
	}
	return cmp.Or(err, errors.New("it holds neither a main package nor a Raft for 6.5840"))
}
