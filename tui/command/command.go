package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
)

// Main runs the command line of the process and exits with its code. Every verb knows the
// protocols that come with the lab, and those given.
func Main(own ...protocols.Protocol) {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(garbagePercent)
		debug.SetMemoryLimit(memoryBytes)
	}
	if len(own) > 0 {
		calledAs = quoteArgument(os.Args[0])
		if strings.Contains(calledAs, "go-build") {
			calledAs = "go run ."
		}
	}
	os.Exit(execute(context.Background(), os.Args[1:], processStreams(), own...))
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
func execute(ctx context.Context, args []string, s streams, own ...protocols.Protocol) int {
	s.line = newProgress(s.err, s.live)
	told := s
	if len(args) > 0 && args[0] == "serve" {
		told.err = io.Discard // its log says that it stops
	}
	ctx, stop := interruptible(ctx, told)
	defer stop()
	out := &sink{w: s.out}
	s.out = out
	return guard(s, args, func() int {
		root, err := newRoot(s, own...)
		if err == nil {
			root.SetArgs(args)
			err = root.ExecuteContext(ctx)
		}
		s.line.clear()
		if out.err != nil {
			err = internal(fmt.Errorf("the result could not be written: %w", out.err))
		}
		if err != nil {
			tellError(s, err)
		}
		return codeOf(err)
	})
}

// interruptible returns a context that the first signal cancels; once that is announced,
// the next signal kills the process as usual. timeout(1) and similar launchers signal both
// a process and its group, so it gets the same signal twice.
func interruptible(ctx context.Context, s streams) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		select {
		case <-signals:
			cancel()
			time.Sleep(signalledTwice)
			signal.Stop(signals)
			s.hint("\ninterrupted: printing what is known; interrupt again to kill")
		case <-ctx.Done():
			signal.Stop(signals)
		}
	}()
	return ctx, cancel
}

// signalledTwice is how long after the first signal another counts as the same.
const signalledTwice = 500 * time.Millisecond

// tellError prints an error, unless it was already reported.
func tellError(s streams, err error) {
	if e, ok := errors.AsType[*exit](err); ok && e.err == nil || codeOf(err) == exitInterrupted {
		return
	}
	s.hint("%s %v", s.errPaint.violated("error:"), err)
}

// guard turns a panic into the code of an internal error, unless a protocol is to blame.
func guard(s streams, args []string, work func() int) (code int) {
	defer func() {
		if r := recover(); runner.Breached(r) != nil {
			tellError(s, runner.Breached(r))
			code = exitUsage
		} else if r != nil {
			fmt.Fprintf(s.err, "internal error: %v\n\n%s\nplease report this, with the command\n%s\n",
				r, debug.Stack(), commandLine(args...))
			code = exitInternal
		}
	}()
	return work()
}

// commandLine returns a command of this program that can be copied into a
// POSIX shell.
func commandLine(args ...string) string {
	return calledAs + " " + strings.Join(mapped(args, quoteArgument), " ")
}

const programName = "quorumlab"

// calledAs begins the commands that repeat a run. A program with protocols of its own must name itself.
var calledAs = programName

var plainArgument = regexp.MustCompile(`^[-\w./:=,@%+]+$`)

// quoteArgument quotes an argument that a shell would split.
func quoteArgument(arg string) string {
	if plainArgument.MatchString(arg) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}
