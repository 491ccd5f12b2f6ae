// Package clustercmd holds the commands that run and use real clusters.
package clustercmd

import (
	"github.com/spf13/cobra"

	"quorumlab/tui/command/internal/cli"
)

// app holds the streams, protocols and common flags for the commands that work on real clusters.
type app struct{ *cli.Env }

// Commands returns the commands that run and use real clusters: serve, cluster, kv and recipe.
func Commands(e *cli.Env) []*cobra.Command {
	a := &app{e}
	return []*cobra.Command{newServe(a), newCluster(a), newKV(a), newRecipe(a)}
}
