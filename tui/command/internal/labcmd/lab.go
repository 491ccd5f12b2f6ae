// Package labcmd holds the commands that work on simulations, models and traces.
package labcmd

import (
	"github.com/spf13/cobra"

	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// lab is the receiver shared by the subcommands that work on simulations, models and traces.
type lab struct{ *labcli.Env }

// Commands returns the commands that work on simulations, models and traces.
func Commands(e *labcli.Env) []*cobra.Command {
	l := &lab{e}
	return []*cobra.Command{
		newList(l), newRun(l), newStep(l), newSweep(l), newCheck(l), newReplay(l), newShrink(l), newLinearize(l),
		newReport(l), newExport(l), newSite(l), cli.NeedsUnix(newTorture(l)), newNew(l),
	}
}
