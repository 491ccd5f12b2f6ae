package servercmd

import (
	"bytes"
	"errors"

	"github.com/spf13/cobra"

	"quorumlab/network/server"
	"quorumlab/tui/command/internal/cli"
)

// newClusterSalvage returns the command `cluster salvage`, which turns the damaged log of a stopped
// server into a backup.
func newClusterSalvage(a *App) *cobra.Command {
	var configFile string
	cmd := &cobra.Command{
		Use: "salvage FILE --config CONFIG", Short: "Write what a stopped server's damaged log still holds to a backup", Args: cli.OneArg("a file"),
		Long: "Salvage reads the folders of a stopped server, including the files named *.damaged, and writes all\n" +
			"that is readable to a new backup. It changes no data in those folders.\n\n" +
			"You need it only if most servers cannot start. Otherwise move the damaged folder away, and the server\n" +
			"gets all data from the others. A folder with damaged metadata cannot get its vote back, because it may\n" +
			"have lost promises.\n\n" +
			"Salvage every server. Take the file with the highest epoch, and among several the one with the\n" +
			"highest revision: both are printed. Restore it into a new cluster, and never start the old folders\n" +
			"again. As with `cluster backup --local`, the file may have writes that were still in progress. The\n" +
			"exit code is 3 if it lacks records, or if the end of the log or the snapshot's checksum is lost.\n" +
			"The writes that follow missing records are executed without them, so they may have another outcome\n" +
			"than their clients saw. Writes to znodes that fail then are counted, such as those that needed a\n" +
			"login which is lost.",
		Example: "  quorumlab cluster salvage rescued1.jsonl --config zoo1.cfg",
		RunE: func(cmd *cobra.Command, args []string) error {
			if configFile == "" {
				return cli.UsageError(cli.HelpHint(cmd), "salvage needs the server's configuration in --config")
			}
			return a.salvage(configFile, args[0])
		},
	}
	cmd.Flags().StringVar(&configFile, "config", "", "the server's configuration `file`")
	return cmd
}

// salvage writes a backup of the folders that a configuration names to a new file, and prints a summary.
func (a *App) salvage(configFile, name string) error {
	if holdsData(name) {
		return cli.UsageError("name another file", "%s exists", name)
	}
	config, protocol, err := a.readConfig(configFile)
	if err != nil {
		return err
	}
	var backup bytes.Buffer
	err = server.Salvage(&backup, protocol, config, func(file, problem string) { a.Hint("%s %s", file, problem) })
	if _, failed := errors.AsType[*server.FailureError](err); failed {
		return Failure(err)
	} else if err != nil {
		return err
	}
	return a.saveBackup(&backup, name)
}
