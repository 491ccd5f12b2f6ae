package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/watchdog"
	"quorumlab/tui/command/internal/cli"
)

// Main runs the quorumlab command line with the arguments of the process, and exits with the
// command's exit code. extraProtocols are offered in addition to the built-in ones.
func Main(extraProtocols ...protocols.Protocol) {
	if isServe(os.Args[1:]) {
		reserveUsageExitCode()
	} else {
		tuneForSimulation()
	}
	if len(extraProtocols) > 0 {
		cli.CalledAs = cli.QuoteArgument(os.Args[0])
		if strings.Contains(cli.CalledAs, "go-build") {
			cli.CalledAs = "go run ."
		}
	}
	os.Exit(execute(context.Background(), os.Args[1:], cli.ProcessStreams(), extraProtocols...))
}

// isServe reports whether a command line runs the command serve.
func isServe(args []string) bool { return isCommand(args, "serve") }

// isCommand reports whether a command line runs one of the named commands, whose flags may also precede it.
func isCommand(args []string, names ...string) bool {
	root := &cobra.Command{}
	for _, name := range names {
		root.AddCommand(&cobra.Command{Use: name})
	}
	found, _, _ := root.Find(args)
	return found != root
}

// reserveUsageExitCode keeps the Go runtime from exiting with code 2, which it does after a panic, for
// lack of memory and at SIGQUIT. That code tells a service manager that the configuration is wrong, and
// that a restart is useless. A fatal error raises SIGABRT instead. SIGQUIT prints the stacks of all
// goroutines and ends nothing, as operators expect from Java.
func reserveUsageExitCode() {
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

// tuneForSimulation adapts the Go runtime to work that makes much garbage and keeps little. A server is
// the opposite, and gets the runtime as its environment sets it.
func tuneForSimulation() {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(gcPercent)
		debug.SetMemoryLimit(softMemoryLimit)
	}
	runtime.MemProfileRate = 0 // Only a server offers its heap profile, and sampling costs a sweep 2%.
}

// gcPercent is the program's GOGC setting. It lets the heap grow to 17 times the live data, because
// a simulation makes much garbage and keeps only a few megabytes. With Go's default, collection
// took a sixth of the time when simulating many seeds, and limited the speedup on two cores. This
// setting uses 120 MB instead of 20 MB.
const gcPercent = 1600

// softMemoryLimit is the heap size in bytes near which garbage is collected regardless of
// gcPercent.
const softMemoryLimit = 2 << 30

// execute runs the command line args with the standard streams s, and returns its exit code.
// extraProtocols are offered in addition to the built-in ones.
func execute(ctx context.Context, args []string, s cli.Streams, extraProtocols ...protocols.Protocol) int {
	s.Progress = cli.NewProgress(s.Err, s.ErrIsTerminal)
	signalStreams := s
	if isServe(args) {
		signalStreams.Err = io.Discard // A server reports the shutdown in its own log.
	}
	ctx, stop := cancelOnInterrupt(ctx, signalStreams)
	defer stop()
	if !isServe(args) {
		extraProtocols = cli.Map(extraProtocols, watchdog.Watched)
	}
	mayExit := len(extraProtocols) > 0 && isCommand(args, "run", "sweep", "check", "step", "shrink", "replay", "report")
	finishWatching := watchUserCode(ctx, stop, s, extraProtocols, mayExit)
	out := &cli.ErrorTrackingWriter{W: s.Out}
	s.Out = out
	return finishWatching(runRecovering(s, args, func() int {
		root, err := newRoot(s, extraProtocols...)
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
	}))
}

// cancelOnInterrupt returns a context that the first SIGINT or SIGTERM cancels. Half a second later
// it tells the user so and restores the default signal handling, so that the next signal kills the
// process.
func cancelOnInterrupt(ctx context.Context, s cli.Streams) (context.Context, context.CancelFunc) {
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

// runRecovering calls runCommand and returns its exit code. If runCommand panics because a protocol
// implementation misused the node API, it explains the misuse and returns ExitUsage. For any other
// panic, it prints the stack and the command line args, and returns ExitInternal.
func runRecovering(s cli.Streams, args []string, runCommand func() int) (code int) {
	hasReturned := false
	defer func() {
		if r := recover(); runner.AsContractError(r) != nil {
			cli.PrintError(s, runner.AsContractError(r))
			code = cli.ExitUsage
		} else if r != nil {
			fmt.Fprintf(s.Err, "internal error: %v\n\n%s\nplease report this, with the command\n%s\n",
				r, debug.Stack(), cli.CommandLine(args...))
			code = cli.ExitInternal
		} else if !hasReturned { // Nothing can return any more, and the other goroutines would wait forever.
			cli.PrintError(s, runner.GoexitError())
			os.Exit(cli.ExitUsage)
		}
	}()
	code, hasReturned = runCommand(), true
	return code
}
