package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/unixprocess"
	"quorumlab/network/version"
)

// IsCommand reports whether a command line runs one of the named commands, whose flags may also precede it.
func IsCommand(args []string, names ...string) bool {
	root := &cobra.Command{}
	for _, name := range names {
		root.AddCommand(&cobra.Command{Use: name})
	}
	found, _, _ := root.Find(args)
	return found != root
}

// ReserveUsageExitCode keeps the Go runtime from exiting with code 2, which it does after a panic, for
// lack of memory and at SIGQUIT. That code tells a service manager that the configuration is wrong, and
// that a restart is useless. A fatal error raises SIGABRT instead. SIGQUIT prints the stacks of all
// goroutines and ends nothing, as operators expect from Java.
func ReserveUsageExitCode() {
	debug.SetTraceback("crash")
	quits := make(chan os.Signal, 1)
	signal.Notify(quits, syscall.SIGQUIT)
	go func() {
		const withStacksAsInAPanic = 2
		for range quits {
			pprof.Lookup("goroutine").WriteTo(os.Stderr, withStacksAsInAPanic)
		}
	}()
}

// cancelOnInterrupt returns a context that the first SIGINT or SIGTERM cancels. Half a second later
// it tells the user so and restores the default signal handling, so that the next signal kills the
// process.
func cancelOnInterrupt(ctx context.Context, s Streams) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		select {
		case <-signals:
			cancel()
			time.Sleep(duplicateSignalWindow)
			signal.Stop(signals)
			s.Hint("\ninterrupted: printing what is known; interrupt again to kill")
		case <-ctx.Done():
			signal.Stop(signals)
		}
	}()
	return ctx, cancel
}

// duplicateSignalWindow is the time after the first signal during which further signals are
// ignored. Launchers such as timeout(1) signal both a process and its group, so one interrupt can
// arrive twice.
const duplicateSignalWindow = 500 * time.Millisecond

// IsServe reports whether a command line runs the command serve.
func IsServe(args []string) bool { return IsCommand(args, "serve") }

// Start prepares the streams for the command line args. It returns a context that an interrupt cancels.
func Start(ctx context.Context, args []string, s *Streams) (context.Context, context.CancelFunc) {
	s.Progress = NewProgress(s.Err, s.ErrIsTerminal)
	s.Out = &ErrorTrackingWriter{W: s.Out}
	signalStreams := *s
	if IsServe(args) {
		signalStreams.Err = io.Discard // A server reports the shutdown in its own log.
	}
	return cancelOnInterrupt(ctx, signalStreams)
}

// NewRoot completes the root command of a program with the given subcommands and those that every program has.
func NewRoot(root *cobra.Command, s Streams, subcommands ...*cobra.Command) *cobra.Command {
	root.Use, root.Version = ProgramName, version.String()
	root.SilenceErrors, root.SilenceUsage, root.DisableAutoGenTag = true, true, true
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetFlagErrorFunc(FlagError)
	root.SetUsageFunc(withPlainBooleans(root.UsageFunc()))
	Group(root, "", append(subcommands, newMan(s))...)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

// Run runs the command line args, with streams that Start has prepared. It fails if the result could not be written.
func Run(ctx context.Context, root *cobra.Command, args []string, s Streams) error {
	if err := checkHelpTopic(root, args); err != nil {
		return err
	}
	root.SetArgs(args)
	err := root.ExecuteContext(ctx)
	s.Progress.Clear()
	if lost := s.Out.(*ErrorTrackingWriter).Err; lost != nil {
		return InternalError(fmt.Errorf("the result could not be written: %w", lost))
	}
	return err
}

// checkHelpTopic returns a usage error if args ask for the help of a command that does not exist. Cobra would print that of its parent.
func checkHelpTopic(root *cobra.Command, args []string) error {
	if len(args) < 2 || args[0] != "help" {
		return nil
	}
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	parent, rest, _ := root.Find(args[1:])
	if len(rest) == 0 || strings.HasPrefix(rest[0], "-") || !parent.HasSubCommands() {
		return nil
	}
	return UsageError(HelpHint(parent), "%s has no command %q", parent.CommandPath(), rest[0])
}

// NeedsUnix makes a command and its subcommands refuse to run on other systems, and returns it.
func NeedsUnix(cmd *cobra.Command) *cobra.Command {
	if !unixprocess.IsSupported {
		cmd.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
			return fmt.Errorf("%s: %w", cmd.CommandPath(), unixprocess.ErrUnsupported)
		}
	}
	return cmd
}
