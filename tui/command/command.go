package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/tui/command/internal/cli"
)

// Main runs the command line of the process and exits with its code. Every verb knows the
// protocols that come with the lab, and those given.
func Main(own ...protocols.Protocol) {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(garbagePercent)
		debug.SetMemoryLimit(memoryBytes)
	}
	if len(own) > 0 {
		cli.CalledAs = cli.QuoteArgument(os.Args[0])
		if strings.Contains(cli.CalledAs, "go-build") {
			cli.CalledAs = "go run ."
		}
	}
	os.Exit(execute(context.Background(), os.Args[1:], cli.ProcessStreams(), own...))
}

// garbagePercent lets the heap grow to 17 times the live data before it is collected: a run
// makes much garbage and keeps a few megabytes. Collecting at each doubling took a sixth of
// a sweep's time and kept two cores from being nearly twice as fast as one; this setting
// uses 120 megabytes instead of 20. Near memoryBytes the heap is collected as often as
// needed to stay below it.
const (
	garbagePercent = 1600
	memoryBytes    = 2 << 30
)

// execute runs one command line and returns the code to exit with.
func execute(ctx context.Context, args []string, s cli.Streams, own ...protocols.Protocol) int {
	s.Progress = cli.NewProgress(s.Err, s.ErrIsTerminal)
	told := s
	if len(args) > 0 && args[0] == "serve" {
		told.Err = io.Discard // its log says that it stops
	}
	ctx, stop := interruptible(ctx, told)
	defer stop()
	out := &cli.ErrorTrackingWriter{W: s.Out}
	s.Out = out
	return guard(s, args, func() int {
		root, err := newRoot(s, own...)
		if err == nil {
			root.SetArgs(args)
			err = root.ExecuteContext(ctx)
		}
		s.Progress.Clear()
		if out.Err != nil {
			err = cli.InternalError(fmt.Errorf("the result could not be written: %w", out.Err))
		}
		if err != nil {
			cli.PrintError(s, err)
		}
		return cli.ExitCode(err)
	})
}

// interruptible returns a context that the first signal cancels; once that is announced,
// the next signal kills the process as usual. timeout(1) and similar launchers signal both
// a process and its group, so it gets the same signal twice.
func interruptible(ctx context.Context, s cli.Streams) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		select {
		case <-signals:
			cancel()
			time.Sleep(signalledTwice)
			signal.Stop(signals)
			s.Hint("\ninterrupted: printing what is known; interrupt again to kill")
		case <-ctx.Done():
			signal.Stop(signals)
		}
	}()
	return ctx, cancel
}

// signalledTwice is how long after the first signal another counts as the same.
const signalledTwice = 500 * time.Millisecond

// guard turns a panic into the code of an internal error, unless a protocol is to blame.
func guard(s cli.Streams, args []string, work func() int) (code int) {
	defer func() {
		if r := recover(); runner.AsContractError(r) != nil {
			cli.PrintError(s, runner.AsContractError(r))
			code = cli.ExitUsage
		} else if r != nil {
			fmt.Fprintf(s.Err, "internal error: %v\n\n%s\nplease report this, with the command\n%s\n",
				r, debug.Stack(), cli.CommandLine(args...))
			code = cli.ExitInternal
		}
	}()
	return work()
}
