package servercmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/server/offline"
	"quorumlab/tui/command/internal/cli"
)

// The table of `data writers` has the largest clients, each with its largest sessions. JSON has all.
const (
	listedWritersMax  = 10
	listedSessionsMax = 3
)

func newDataWriters(f *dataFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "writers FOLDER [PATH]", Short: "Show which clients have filled the tree", Args: sourceAndPath(1, "a server's folder, and perhaps a path"),
		Long: "Writers shows who has added the bytes that are now at and below PATH, by creating or enlarging znodes. It lists\n" +
			"the largest clients by their address and logins, each with its largest sessions and the subtree in which they\n" +
			"wrote. With --json it lists all. What is older than the server's history has no known writer.",
		Example: "  quorumlab data writers /var/lib/zookeeper",
		RunE: func(cmd *cobra.Command, args []string) error {
			if !isFolder(args[0]) {
				return cli.UsageError("name a server's dataDir, without a point; a backup has no history", "%s is not a folder", args[0])
			}
			folder, err := offline.OpenFolder(args[0], f.logs)
			if err != nil {
				return err
			}
			writers, unknown, err := folder.Writers(cmd.Context(), pathIn(args, 1))
			for _, damage := range folder.Damage {
				f.Hint("%s", damage)
			}
			if err != nil {
				return cli.WithFileName(args[0], err)
			}
			if unknown.Bytes > 0 { // As a row, it keeps a small writer from passing for the culprit.
				writers = append(writers, offline.Writer{Share: unknown})
				slices.SortStableFunc(writers, func(a, b offline.Writer) int { return cmp.Compare(b.Bytes, a.Bytes) })
			}
			if !f.JSON {
				writers = writers[:min(len(writers), listedWritersMax)]
			}
			printEach(f.App, slices.Values(writers), fmt.Sprintf("%13s  %s\n", "bytes", "client and path"), describeWriter)
			return nil
		},
	}
	return f.WithJSONFlag(cmd)
}

func describeWriter(w offline.Writer) string {
	row := func(share offline.Share, who string) string {
		return fmt.Sprintf("%13d  %s  %s", share.Bytes, who, quoteIfOdd(share.Path))
	}
	switch {
	case len(w.Sessions) == 0:
		return row(w.Share, "unknown: older than the history")
	case w.Sessions[0].Session == 0:
		return row(w.Share, "an undo")
	}
	rows := []string{row(w.Share, strings.Join(append(cli.Map(w.Who, quoteIfOdd), "in "+cli.Plural(len(w.Sessions), "session")), " "))}
	for _, s := range w.Sessions[:min(len(w.Sessions), listedSessionsMax)] {
		if s.Bytes >= w.Sessions[0].Bytes/100 {
			rows = append(rows, row(s.Share, fmt.Sprintf("  session %#x", s.Session)))
		}
	}
	return strings.Join(rows, "\n")
}
