// Package labcmd holds the commands that work on simulations, models and traces.
package labcmd

import (
	"github.com/spf13/cobra"

	"quorumlab/network/wasi"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// lab is the receiver shared by the subcommands that work on simulations, models and traces. It
// holds the streams, the common flags, and the runtime for nodes that are external programs.
type lab struct {
	*labcli.Env
	// programs executes the external programs that the flag --bin or a scenario names as nodes.
	programs *wasi.Host
	// hasNativeProgram is true if an external program that runs as a node is a native executable
	// rather than WebAssembly. Its runs cannot be repeated.
	hasNativeProgram bool
}

// Commands returns the commands that work on simulations, models and traces.
func Commands(e *labcli.Env, programs *wasi.Host) []*cobra.Command {
	l := &lab{Env: e, programs: programs}
	return []*cobra.Command{
		newList(l), newRun(l), newTest(l), newBuild(l), newStep(l), newSweep(l), newCheck(l), newReplay(l), newShrink(l), newLinearize(l),
		newReport(l), newExport(l), newSite(l), cli.NeedsUnix(newTorture(l)), newNew(l),
	}
}
