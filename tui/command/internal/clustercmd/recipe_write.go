package clustercmd

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"quorumlab/network/server/zkrecipe"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// newRecipeWrite returns the command `recipe write`, which replaces a file unless a lock holder
// with a higher fencing token has written it.
func newRecipeWrite(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "write FILE", Short: "Replace a file, unless a later holder of the lock has already done so", Args: cli.OneArg("a file"),
		Long: "Write replaces a file with the standard input, for a command that runs under `recipe lock` or\n" +
			"`elect`. It refuses a QUORUMLAB_TOKEN lower than one that has already written: that process held the\n" +
			"lock, but was paused for so long that another one has it now. Then the exit code is 1. The highest\n" +
			"token is kept next to the file, in FILE.token.",
		Example: "  quorumlab recipe lock --name account -- sh -c 'date | quorumlab recipe write account'",
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().NFlag() > 0 {
				return cli.UsageError("give the flags to `quorumlab recipe lock`", "recipe write does not connect to a cluster, and takes no flags")
			}
			token, err := strconv.ParseUint(os.Getenv(zkrecipe.TokenVariable), 10, 64)
			if err != nil {
				return cli.UsageError("run it with `quorumlab recipe lock`", "QUORUMLAB_TOKEN is %q, and must be a number", os.Getenv(zkrecipe.TokenVariable))
			}
			content, err := io.ReadAll(a.In)
			if err != nil {
				return err
			}
			err = zkrecipe.WriteFenced(args[0], token, func() error {
				return cli.ReplaceFile(args[0], cli.CopyFrom(bytes.NewReader(content)))
			})
			if _, isStale := errors.AsType[*zkrecipe.StaleTokenError](err); isStale {
				return servercmd.Failure(err)
			}
			return err
		},
	}
}
