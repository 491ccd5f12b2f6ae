package command

import (
	"slices"

	"github.com/spf13/cobra"

	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/runner"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/clustercmd"
	"quorumlab/tui/command/internal/coursecmd"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/command/internal/labcmd"
	"quorumlab/tui/command/internal/programcmd"
)

// products lists what the lab works without. A product may use those before it.
func products() []labcli.Product {
	return []labcli.Product{
		programcmd.Product(),
		coursecmd.Product(),
	}
}

// newRoot returns the root command with all its subcommands. extraProtocols are added to the
// built-in ones; if the definition of one is invalid, it returns a usage error.
func newRoot(s cli.Streams, extraProtocols ...protocols.Protocol) (*cobra.Command, error) {
	plugged := products()
	lab, err := scenarios.New(append(builtin.Kits(extraProtocols...), cli.Map(plugged, func(p labcli.Product) runner.Kit { return p.Kit })...)...)
	if err != nil {
		return nil, cli.UsageError("see `go doc "+cli.ModulePath()+"/protocols.Protocol`", "%w", err)
	}
	env := &labcli.Env{Streams: s, WriteJSON: render.WriteJSON, Lab: lab, Lang: library.English, Hosting: labcli.NoHosting{}, Course: labcli.NoCourse{}}
	root := &cobra.Command{
		Short: "A lab for consensus protocols",
		Long: "Quorumlab runs consensus protocols on a simulated cluster, injects faults, and checks the\n" +
			"results. The same seed gives the same run on every machine. To begin, try\n" +
			"`quorumlab run cap-partition`, or `quorumlab step` for the lessons.\n\n" +
			"A mutant is a protocol with one bug planted on purpose, to show that the checks find it.\n\n" + cli.ExitCodesHelp,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) { env.Command = cmd },
	}
	cli.NewRoot(root, s, slices.Concat(labcmd.Commands(env), clustercmd.Commands(env))...)
	for _, product := range plugged {
		product.Plug(env, root)
	}
	groupCommands(root)
	return root, nil
}

// commandGroups lists the commands by the four uses that the README describes. Help shows the others after them.
var commandGroups = []struct {
	title string
	names []string
}{
	{"Step through a protocol:", []string{"step", "run", "ask", "challenge", "site", "export", "course", "grade"}},
	{"Compare CAP and BASE:", []string{"report", "linearize"}},
	{"Test a protocol:", []string{"sweep", "check", "shrink", "replay", "test", "build", "torture"}},
	{"Run a real cluster:", []string{"cluster", "serve", "kv", "recipe", "data", "bench"}},
}

// groupCommands makes the help of root list its commands by commandGroups.
func groupCommands(root *cobra.Command) {
	for _, group := range commandGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, cmd := range root.Commands() {
			if slices.Contains(group.names, cmd.Name()) {
				cmd.GroupID = group.title
			}
		}
	}
}
