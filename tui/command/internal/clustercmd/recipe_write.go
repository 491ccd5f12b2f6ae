package clustercmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"

	"quorumlab/tui/command/internal/cli"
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
		RunE: func(_ *cobra.Command, args []string) error {
			token, err := strconv.ParseUint(os.Getenv("QUORUMLAB_TOKEN"), 10, 64)
			if err != nil {
				return cli.UsageError("run it with `quorumlab recipe lock`", "QUORUMLAB_TOKEN is %q, and must be a number", os.Getenv("QUORUMLAB_TOKEN"))
			}
			content, err := io.ReadAll(a.In)
			if err != nil {
				return err
			}
			return replaceFenced(args[0], token, content)
		},
	}
}

// replaceFenced replaces a file's content, unless a writer with a higher fencing token has written
// it before. The highest token is kept in a file beside it, and is on disk before the write takes
// effect.
func replaceFenced(name string, token uint64, content []byte) error {
	file, err := os.OpenFile(name+".token", os.O_CREATE|os.O_RDWR, 0o600)
	if err == nil {
		defer file.Close()
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	}
	if err != nil {
		return cli.FileError(name+".token", err)
	}
	highest := uint64(0)
	if _, err := fmt.Fscan(file, &highest); err != nil && !errors.Is(err, io.EOF) {
		return cli.UsageError("", "%s does not hold a token: %v", file.Name(), err)
	}
	if highest > token {
		return &cli.ExitError{Code: cli.ExitViolated, Err: fmt.Errorf("%s refuses token %d: token %d has already written", name, token, highest)}
	}
	_, err = file.WriteAt(fmt.Appendf(nil, "%20d\n", token), 0) // A write of so few bytes is atomic.
	if err = errors.Join(err, file.Sync()); err != nil {
		return err
	}
	return cli.ReplaceFile(name, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}
