package clustercmd

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/scenarios/cluster"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// newKVLock returns the hidden command `kv lock`, which repeatedly takes a lock and prints what
// happens. The fault-injection command `torture` runs it as a client process.
func newKVLock(a *app, flags *servercmd.Client) *cobra.Command {
	var hold, rest time.Duration
	cmd := &cobra.Command{
		Use: "lock", Short: "Take turns with a lock until the standard input ends, and print what happens", Hidden: true, Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := untilReturns(cmd.Context(), func() { io.Copy(io.Discard, a.In) })
			if err := flags.Read(); err != nil {
				return err
			}
			servers, err := flags.Addresses(ctx)
			if err == nil {
				cluster.RunLockApplication(ctx, servers, hold, rest, a.Out)
			}
			return err
		},
	}
	cmd.Flags().DurationVar(&hold, "hold", time.Second, "how long to hold the lock")
	cmd.Flags().DurationVar(&rest, "rest", time.Second, "how long to wait before the next turn")
	return cmd
}
