package servercmd

import (
	"cmp"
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
const undoHelp = "With --subtree the cluster may be in use. Missing znodes return with their former data, ACLs and versions, and\n" +
	"those that still exist get their former data and ACL. So do the subtree's quotas. None is deleted, and watchers\n" +
	"are notified. The changes are listed first. A newer znode that has only the name of an old one keeps its data:\n" +
	"a queue's old entries return under free numbers, and a parent with equal data takes the old children.\n" +
	"Any other is a conflict, and so is an ACL that would grant more than it does now. The command then changes\n" +
	"nothing until --overwrite or --keep decides each. A large subtree takes several steps, between which clients\n" +
	"see a part of it. If this command is interrupted, the cluster completes it or changes nothing. The admin address\n" +
	"takes two requests: PUT /backup?subtree=PATH&prepare, and within 20 s POST /backup?commit=TOKEN."

// undoFlags are the flags with which `cluster restore` puts a subtree back.
type undoFlags struct {
	subtree  string
	isDryRun bool
	choices  tree.Choices
}

func (f *undoFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.subtree, "subtree", "", "restore only the znodes at and below this `path`, into a cluster that may be in use")
	cmd.Flags().BoolVar(&f.isDryRun, "dry-run", false, "with --subtree: only list what would change")
	cmd.Flags().StringArrayVar(&f.choices.Overwrite, "overwrite", nil, "with --subtree: let the backup win the conflicts at and below this `path`; repeatable")
	cmd.Flags().StringArrayVar(&f.choices.Keep, "keep", nil, "with --subtree: leave the conflicting znodes at and below this `path` as they are; repeatable")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if f.isDryRun && f.subtree == "" {
			return cli.UsageError("add --subtree PATH", "only the restore of a subtree has a dry run")
		}
		if len(f.choices.Overwrite)+len(f.choices.Keep) > 0 && f.subtree == "" {
			return cli.UsageError("add --subtree PATH", "only the restore of a subtree has conflicts to overwrite or keep")
		}
		if cmd.Flags().Changed("subtree") && !tree.ValidPath(f.subtree) {
			return cli.UsageError("for example /app", "--subtree: %q is not the path of a znode", f.subtree)
		}
		return cli.RejectTogether(cmd, "subtree", "", "above-zxid")
	}
}

// restoreSubtree lists what the restore of a subtree would change, and then does it, unless that is a dry run or has conflicts.
func (a *App) restoreSubtree(ctx context.Context, c Cluster, backup io.ReaderAt, flags undoFlags) error {
	result, err := adminapi.RestoreSubtree(ctx, c.AdminAddresses(), backup, flags.subtree, flags.choices, true)
	if err != nil {
		return restoreError(err)
	}
	unlisted := result.Written + result.Renumbered + result.Skipped + result.Conflicts
	for _, change := range result.Changes {
		details := cmp.Or(strings.Join(change.Fields, ", "), quoteIfOdd(change.NewPath))
		fmt.Fprintln(a.Out, strings.TrimSpace(fmt.Sprintf("%-6s  %s  %s", change.Action, quoteIfOdd(change.Path), details)))
		if change.Action != tree.GraftKeeps {
			unlisted--
		}
	}
	if unlisted > 0 {
		fmt.Fprintf(a.Out, "and %d more\n", unlisted)
	}
	if result.Conflicts > 0 {
		return Failure(fmt.Errorf("nothing was changed, because of %s with what clients have written since the backup\n"+
			"  hint: decide with --overwrite PATH or --keep PATH, which cover all below PATH; an ephemeral znode can only be kept, or its client stopped",
			cli.Plural(result.Conflicts, "conflict")))
	}
	a.Hint("the backup has %s for %s: %d to create, %d to revert, %d to skip", cli.Plural(result.Count, "znode"), flags.subtree, result.Written-result.Changed, result.Changed, result.Skipped)
	if result.Kept > 0 {
		a.Hint("the backup lacks %s of this subtree, which will stay; quorumlab data diff lists them", cli.Plural(result.Kept, "znode"))
	}
	if flags.isDryRun {
		a.Hint("nothing was changed")
		return nil
	}
	if result, err = adminapi.RestoreSubtree(ctx, c.AdminAddresses(), backup, flags.subtree, flags.choices, false); err != nil {
		return restoreError(err)
	}
	a.Hint("%d created, %d reverted", result.Written-result.Changed, result.Changed)
	if result.Renumbered > 0 {
		a.Hint("%s got new sequence numbers, in the old order, because newer entries have taken some of the old numbers", cli.Plural(result.Renumbered, "znode"))
	}
	if result.Skipped > 0 {
		paths := cli.Map(result.Changes, func(change tree.GraftChange) string { return quoteIfOdd(change.Path) })
		return Failure(fmt.Errorf("%s of the backup could not be restored, being invalid or without a parent: %s", cli.Plural(result.Skipped, "znode"), strings.Join(paths, " ")))
	}
	return nil
}
