package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/zkclient"
	"quorumlab/network/server/zkrecipe"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

// recipeFlags holds the flags of the `recipe` commands, which run a program under a ZooKeeper lock,
// as elected leader or on a schedule. The flags give the cluster, the name of the lock or job, and
// the session timeout.
type recipeFlags struct {
	*servercmd.Client
	app     *app
	name    string
	session time.Duration
}

// newRecipe returns the command `recipe`, whose subcommands run a program under a ZooKeeper lock,
// as the elected leader, on a schedule, or at each change of a key.
func newRecipe(a *app) *cobra.Command {
	flags := &recipeFlags{Client: a.server.NewClient(), app: a}
	cmd := &cobra.Command{
		Use:   "recipe",
		Short: "Run commands under a lock, as the leader, on a schedule or at each change",
		Long: "Recipe has only one process at a time run a command, on any number of machines. A cluster\n" +
			"coordinates them: one of the lab's, or ZooKeeper servers. It runs the same code that the scenarios\n" +
			"simulate. Once lock, elect or schedule has reached the cluster, it outlasts any outage. The command\n" +
			"that it runs inherits the environment, including a login.\n\n" + servercmd.ClientHelp,
	}
	flags.Register(cmd).DurationVar(&flags.Timeout, "timeout", servercmd.DefaultClientTimeout, "how long to keep trying to reach the cluster at the start")
	return cli.Group(cmd, " of recipe", newRecipeLock(a, flags), newRecipeWrite(a), newRecipeElect(a, flags), newRecipeWatch(a, flags),
		newRecipeSchedule(a, flags), newRecipeHistory(a, flags),
		newJobCommand(flags, "pause", "Pause a job on all machines"),
		newJobCommand(flags, "resume", "Resume a paused job"),
		newJobCommand(flags, "trigger", "Run a job again: for the last time at which it failed, or otherwise for the most recent one"))
}

// lostLockHelp is the paragraph of help that says what happens to the user's program when the
// ZooKeeper lock or leadership under which it runs is lost.
const lostLockHelp = "If the lock or the leadership is lost, for example because the cluster has been silent for two thirds of --session, the\n" +
	"command is told to end (SIGTERM), and is killed before another process can take over. That does not\n" +
	"help if the process itself is paused for longer: it does not know. So QUORUMLAB_TOKEN has a number\n" +
	"that grows from holder to holder, with which the resource that the command writes to can reject an earlier\n" +
	"holder (see `recipe write`).\n"

// newRecipeLock returns the command `recipe lock`, which runs a program while it holds a ZooKeeper
// lock.
func newRecipeLock(a *app, flags *recipeFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "lock --name NAME -- COMMAND [ARGUMENT]...", Short: "Run a command while no other process holds the same lock",
		Long: "Lock waits for a lock, runs a command, and releases the lock. The exit code is the command's, or 1 if the lock was lost.\n" +
			lostLockHelp + "The lock is the same as Apache Curator's InterProcessMutex at the path /NAME: the two exclude each other.\n" +
			"kazoo's Lock waits for it only with extra_lock_patterns=[\"-lock-\"].",
		Example: "  quorumlab recipe lock --name jobs -- make deploy",
		RunE: func(cmd *cobra.Command, args []string) error {
			return flags.withClient(cmd.Context(), func(ctx context.Context, client zkrecipe.Client) error {
				code, err := client.RunUnderLock(ctx, flags.UnderChroot(flags.name), a.program(args, a.In))
				if errors.Is(err, zkrecipe.ErrLockLost) {
					return servercmd.Failure(fmt.Errorf("the lock %s was lost while %s ran", flags.name, args[0]))
				}
				return cmp.Or(err, cli.ExitWith(code))
			})
		},
	}
	return flags.addNameFlags(cmd, "lock")
}

// newRecipeElect returns the command `recipe elect`, which runs a program whenever this process is
// the elected leader.
func newRecipeElect(a *app, flags *recipeFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "elect --name NAME -- COMMAND [ARGUMENT]...", Short: "Run a command whenever this process is the leader",
		Long: "Elect makes one of many processes the leader, which runs the command. When the command ends the\n" +
			"process resigns, and exits with the command's code. If it loses the leadership, it runs the command\n" +
			"again once it is re-elected.\n" +
			lostLockHelp + "The leader is the same as that of Apache Curator's LeaderLatch at the path /NAME.",
		Example: "  quorumlab recipe elect --name scheduler -- ./scheduler --port 80",
		RunE: func(cmd *cobra.Command, args []string) error {
			return flags.withClient(cmd.Context(), func(ctx context.Context, client zkrecipe.Client) error {
				code, err := client.RunAsLeader(ctx, flags.UnderChroot(flags.name), a.program(args, a.In))
				return cmp.Or(err, cli.ExitWith(code))
			})
		},
	}
	return flags.addNameFlags(cmd, "leadership")
}

// addNameFlags adds two flags to cmd: --name, the name of a lock, election or job, and --session,
// the ZooKeeper session timeout. noun, such as "lock", appears in the help of --name. addNameFlags
// also makes cmd validate these flags and its arguments, and returns cmd.
func (f *recipeFlags) addNameFlags(cmd *cobra.Command, noun string) *cobra.Command {
	cmd.Args = f.checkArgs
	cmd.Flags().StringVar(&f.name, "name", "", "the `name` of the "+noun+", such as jobs or shop/jobs")
	cmd.Flags().DurationVar(&f.session, "session", servercmd.SessionTimeout, "how long the servers wait for a process that has gone silent; they may impose limits of their own")
	return cmd
}

// checkArgs validates the flags --name and --session of a `recipe` command, and checks that the
// arguments begin with a program that can be run.
func (f *recipeFlags) checkArgs(cmd *cobra.Command, args []string) (err error) {
	switch {
	case f.name == "" || f.name == "/":
		return cli.UsageError(cli.HelpHint(cmd), "%s needs a --name", cmd.CommandPath())
	case f.session < time.Second || f.session > 24*time.Hour:
		return cli.UsageError("", "--session %v: use 1s to 24h", f.session)
	}
	if f.name, err = servercmd.ParseKey(f.name); err != nil {
		return err
	}
	return checkRunnable(cmd, args)
}

// checkRunnable returns a usage error unless args begins with a program that can be run.
func checkRunnable(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.UsageError(cli.HelpHint(cmd), "%s needs a command after --", cmd.CommandPath())
	}
	if _, err := exec.LookPath(args[0]); err != nil {
		return cli.UsageError("", "%s cannot be run: %v", args[0], errors.Unwrap(err))
	}
	return nil
}

// withClient calls the function `use` with a ZooKeeper client for the cluster that the flags
// select. The context that it passes is also canceled when the terminal hangs up.
func (f *recipeFlags) withClient(ctx context.Context, use func(context.Context, zkrecipe.Client) error) error {
	ctx, end := untilHangup(ctx)
	defer end()
	if err := f.Read(); err != nil {
		return err
	}
	servers, err := f.CheckServes(ctx)
	if err != nil {
		return err
	}
	return f.ExplainRejection(use(ctx, zkrecipe.Client{Servers: servers, Access: f.Access, SessionTimeout: f.session, Logf: f.app.Hint}))
}

// untilHangup returns a context that also ends when the terminal hangs up, unless nohup(1) prevents that.
func untilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

// program describes the child process that the user wants to run, for example while a lock is held.
// The argument `args` is its command line, and `in` is its standard input. It writes to the output
// streams of this command.
func (a *app) program(args []string, in io.Reader) zkrecipe.Program {
	program := zkrecipe.Program{Args: args, Stdin: in, Stdout: a.Out, Stderr: a.Err, AtTerminal: cli.IsTerminal(os.Stdin)}
	if to, ok := a.Out.(*cli.ErrorTrackingWriter); ok {
		program.Stdout = to.W // The program must see the terminal itself, if there is one.
	}
	return program
}

// newRecipeWatch returns the command `recipe watch`, which runs a program with each new value of a
// key.
func newRecipeWatch(a *app, flags *recipeFlags) *cobra.Command {
	return &cobra.Command{
		Use: "watch KEY -- COMMAND [ARGUMENT]...", Short: "Run a command with each new value of a key",
		Long: "Watch runs a command with the value that a key has, and then with each new one, on its standard\n" +
			"input. It waits until the command has ended. If several values arrive meanwhile it takes the latest,\n" +
			"which it never misses. If the command fails, watch ends with its exit code; started again, it runs\n" +
			"the command with the latest value.",
		Example: "  quorumlab recipe watch shop/settings -- sh -c 'cat > settings.json && systemctl reload shop'",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.UsageError(cli.HelpHint(cmd), "%s needs a key, and a command after --", cmd.CommandPath())
			}
			return checkRunnable(cmd, args[1:])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			var failed error
			err := flags.Watch(ctx, args[0], func(key string, now zkclient.Znode) bool {
				if !now.Exists {
					a.Hint("/%s has no value; waiting for one", key)
					return true
				}
				code, err := a.program(args[1:], strings.NewReader(now.Data)).Run(ctx, servercmd.SessionTimeout)
				failed = cmp.Or(err, cli.ExitWith(code))
				return failed == nil
			})
			return cmp.Or(failed, err)
		},
	}
}
