package servercmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// undoHelp is the part of the help of `cluster restore` that describes --subtree.
const undoHelp = "With --subtree the cluster may be in use. Missing znodes are created with their former data, ACLs and\n" +
	"versions, and the others get their former data, ACL, kind and time to live. So do the subtree's quotas. None is\n" +
	"deleted, and watchers are notified. The changes are listed first. A large subtree takes several steps, between\n" +
	"which clients see a part of it. If this command is interrupted, the cluster completes it or changes nothing.\n" +
	"The admin address takes two requests: PUT /backup?subtree=PATH&prepare, and within 20 s POST /backup?commit=TOKEN."

// undoFlags are the flags with which `cluster restore` puts a subtree back.
type undoFlags struct {
	subtree  string
	isDryRun bool
}

func (f *undoFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.subtree, "subtree", "", "restore only the znodes at and below this `path`, into a cluster that may be in use")
	cmd.Flags().BoolVar(&f.isDryRun, "dry-run", false, "with --subtree: only list what would change")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if f.isDryRun && f.subtree == "" {
			return cli.UsageError("add --subtree PATH", "only the restore of a subtree has a dry run")
		}
		if cmd.Flags().Changed("subtree") && !tree.ValidPath(f.subtree) {
			return cli.UsageError("for example /app", "--subtree: %q is not the path of a znode", f.subtree)
		}
		return cli.RejectTogether(cmd, "subtree", "", "above-zxid")
	}
}

// restoreSubtree lists what the restore of the znodes at and below root would change, and then does it unless isDryRun is true.
func (a *App) restoreSubtree(ctx context.Context, c Cluster, backup io.ReaderAt, flags undoFlags) error {
	root, isDryRun := flags.subtree, flags.isDryRun
	result, err := adminapi.RestoreSubtree(ctx, c.AdminAddresses(), backup, root, true)
	if err != nil {
		return restoreError(err)
	}
	for _, change := range result.Changes {
		fmt.Fprintln(a.Out, strings.TrimSpace(fmt.Sprintf("%-6s  %s  %s", change.Action, quoteIfOdd(change.Path), strings.Join(change.Fields, ", "))))
	}
	if unlisted := result.Written + result.Skipped - len(result.Changes); unlisted > 0 {
		fmt.Fprintf(a.Out, "and %d more\n", unlisted)
	}
	a.Hint("the backup has %s for %s: %d to create, %d to revert, %d to skip", cli.Plural(result.Count, "znode"), root, result.Written-result.Changed, result.Changed, result.Skipped)
	if result.Kept > 0 {
		a.Hint("the backup lacks %s of this subtree, which will stay; quorumlab data diff lists them", cli.Plural(result.Kept, "znode"))
	}
	if isDryRun {
		a.Hint("nothing was changed")
		return nil
	}
	if result, err = adminapi.RestoreSubtree(ctx, c.AdminAddresses(), backup, root, false); err != nil {
		return restoreError(err)
	}
	a.Hint("%d created, %d reverted", result.Written-result.Changed, result.Changed)
	if result.Skipped > 0 {
		paths := cli.Map(result.Changes, func(change tree.GraftChange) string { return quoteIfOdd(change.Path) })
		return Failure(fmt.Errorf("%s could not be restored, because an ephemeral znode is in the way: %s\n"+
			"  hint: stop the client that owns it, and run this command again", cli.Plural(result.Skipped, "znode"), strings.Join(paths, " ")))
	}
	return nil
}
