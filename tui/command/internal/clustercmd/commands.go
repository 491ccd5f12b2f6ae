// Package clustercmd adds what the lab needs to the commands of package servercmd: clusters on this machine, with faults,
// traces and mutants, a benchmark, and the recipes.
package clustercmd

import (
	"github.com/spf13/cobra"

	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/command/internal/servercmd"
)

// app holds the streams, protocols and common flags for the commands that work on real clusters.
type app struct {
	*labcli.Env
	server *servercmd.App
}

// Commands returns the commands that run and use real clusters: serve, cluster, data, kv and recipe.
func Commands(e *labcli.Env) []*cobra.Command {
	a := &app{Env: e}
	a.server = &servercmd.App{Console: &e.Console, Protocol: a.configuredProtocol, OpenLocal: a.openCluster}
	client := a.server.NewClient()
	kv := servercmd.NewKV(client)
	kv.AddCommand(cli.NeedsUnix(newKVLock(a, client)))
	bench := cli.Group(&cobra.Command{Use: "bench", Short: "Measure the speed of a real cluster"}, "", newBenchKV(a))
	return []*cobra.Command{cli.NeedsUnix(newServe(a)), cli.NeedsUnix(newCluster(a)), a.server.NewData(), kv, cli.NeedsUnix(newRecipe(a)), bench}
}
