// Quorumlab-server is the server for ZooKeeper's clients with its operator's commands, and without the lab.
// Its commands are some of quorumlab's, and share their code. Build it with the tag nomutants, which also leaves
// out the code of the planted bugs. No command of this program could select one.
package main

import (
	"context"
	"encoding/json"
	"io"
	"os"

	"github.com/spf13/cobra"

	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

func main() {
	if cli.IsServe(os.Args[1:]) {
		cli.ReserveUsageExitCode()
	}
	os.Exit(execute(context.Background(), os.Args[1:], cli.ProcessStreams()))
}

// execute runs the command line args, and returns its exit code.
func execute(ctx context.Context, args []string, s cli.Streams) int {
	ctx, stop := cli.Start(ctx, args, &s)
	defer stop()
	err := cli.Run(ctx, newRoot(s), args, s)
	if err != nil {
		cli.PrintError(s, err)
	}
	return cli.ExitCode(err)
}

// exitCodesHelp gives the codes of cli.ExitCodesHelp in an operator's words.
const exitCodesHelp = `Exit codes:
    0  success
    1  the operation has failed, or has found damage or a difference
    2  usage error, or invalid input or configuration
    3  inconclusive: the servers did not answer, or the result is incomplete
    4  internal error
  130  interrupted`

func newRoot(s cli.Streams) *cobra.Command {
	a := &servercmd.App{Console: &cli.Console{Streams: s, WriteJSON: writeJSON}, Protocol: configuredProtocol}
	root := &cobra.Command{
		Short: "A server for ZooKeeper's clients",
		Long: "This program is quorumlab's server for ZooKeeper's clients, with the commands that operate it. It lacks\n" +
			"the lab: the simulator, the checkers, the lessons and clusters on one machine.\n\n" + exitCodesHelp,
	}
	cluster := cli.Group(&cobra.Command{Use: "cluster", Short: "Operate running servers through their admin ports"}, " of cluster", a.ClusterCommands()...)
	return cli.NewRoot(root, s, a.NewServe(server.Run), cluster, a.NewData(), servercmd.NewKV(a.NewClient()))
}

// configuredProtocol returns the only protocol of this program, if a configuration names that.
func configuredProtocol(config *nodeconfig.Config) (protocols.Protocol, error) {
	const name = "zookeeper"
	if config.Protocol != name {
		return protocols.Protocol{}, config.ErrorAt("$.protocol", "write "+name+", or use the program from the archive quorumlab, which has all protocols", "this program does not run the protocol %q", config.Protocol)
	}
	return zookeeper.Protocol(name, zab.Protocol()), nil
}

func writeJSON(w io.Writer, result any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}
