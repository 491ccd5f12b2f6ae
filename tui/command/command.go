package command

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/watchdog"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// Main runs the quorumlab command line with the arguments of the process, and exits with the
// command's exit code. extraProtocols are offered in addition to the built-in ones. `quorumlab new protocol NAME`
// writes a module whose main function is just that:
//
//	func main() { command.Main(myprotocol.Protocol()) }
func Main(extraProtocols ...protocols.Protocol) {
	if cli.IsServe(os.Args[1:]) {
		cli.ReserveUsageExitCode()
	} else {
		tuneForSimulation()
	}
	if len(extraProtocols) > 0 {
		cli.CalledAs = cli.QuoteArgument(os.Args[0])
		if strings.Contains(cli.CalledAs, "go-build") {
			cli.CalledAs = "go run ."
		}
	}
	os.Exit(Run(context.Background(), os.Args[1:], extraProtocols...))
}

// Run is like Main for the given arguments. It returns the exit code, and changes no setting of the process.
func Run(ctx context.Context, args []string, extraProtocols ...protocols.Protocol) int {
	return execute(ctx, args, cli.ProcessStreams(), extraProtocols...)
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
	ctx, stop := cli.Start(ctx, args, &s)
	defer stop()
	if !cli.IsServe(args) {
		extraProtocols = cli.Map(extraProtocols, watchdog.Watched)
	}
	mayExit := len(extraProtocols) > 0 && cli.IsCommand(args, "run", "sweep", "check", "step", "shrink", "replay", "report")
	finishWatching := watchUserCode(ctx, stop, s, extraProtocols, mayExit)
	return finishWatching(runRecovering(s, args, func() int {
		root, err := newRoot(s, extraProtocols...)
		if err == nil {
			err = cli.Run(ctx, root, args, s)
		}
		if err != nil {
			labcli.PrintError(s, err)
		}
		return labcli.ExitCode(err)
	}))
}

// runRecovering calls runCommand and returns its exit code. If runCommand panics because a protocol
// implementation misused the node API, it explains the misuse and returns ExitUsage. For any other
// panic, it prints the stack and the command line args, and returns ExitInternal.
func runRecovering(s cli.Streams, args []string, runCommand func() int) (code int) {
	hasReturned := false
	defer func() {
		if r := recover(); runner.AsContractError(r) != nil {
			labcli.PrintError(s, runner.AsContractError(r))
			code = cli.ExitUsage
		} else if r != nil {
			fmt.Fprintf(s.Err, "internal error: %v\n\n%s\nplease report this, with the command\n%s\n",
				r, debug.Stack(), cli.CommandLine(args...))
			code = cli.ExitInternal
		} else if !hasReturned { // Nothing can return any more, and the other goroutines would wait forever.
			labcli.PrintError(s, runner.GoexitError())
			os.Exit(cli.ExitUsage)
		}
	}()
	code, hasReturned = runCommand(), true
	return code
}
