// Package clustercmd holds the commands that run and use real clusters.
package clustercmd

import (
	"github.com/spf13/cobra"

	"quorumlab/tui/command/internal/cli"
)

// app is the state of the commands that work on real clusters.
type app struct{ *cli.Env }

// clusterCommands returns the commands that run and use real clusters.
func Commands(e *cli.Env) []*cobra.Command {
	l := &app{e}
	return []*cobra.Command{newServe(l), newCluster(l), newKV(l), newRecipe(l)}
}
