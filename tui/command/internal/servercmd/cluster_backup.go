package servercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// newClusterBackup returns the command `cluster backup`, which writes all keys or znodes of a
// running cluster to a file.
func newClusterBackup(a *App) *cobra.Command {
	var local int
	var force bool
	var patience time.Duration
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Write all keys or znodes to a file while the cluster runs", Args: cli.OneArg("a file"),
		Long: "Backup writes the data of the cluster as of one instant, including everything acknowledged before it\n" +
			"began. The file is text, one JSON object per line, and a reader can check that it is complete. For a\n" +
			"cluster with --protocol zookeeper it contains everything that clients can see of the znodes, except\n" +
			"ephemeral ones: they end with their sessions, which are not saved. The name - is the standard output.\n\n" +
			"If --force finds an earlier backup that may have data which the new one lacks, such as one from before\n" +
			"a restore, it keeps that as FILE.kept-N. Each complete backup resets the metric quorumlab_backup_age_seconds.\n\n" +
			"With twopc, threepc and paxoscommit, it needs all nodes and no transaction in doubt; otherwise see `data backup`.\n\n" +
			"If most nodes are gone for good, no node can tell what was acknowledged. With --local the file has\n" +
			"what one node has, including the end of its log, and the exit code is 3 if that is known to be\n" +
			"incomplete. `quorumlab data backup` chooses among such files; see network/server/runbooks/lost-majority.md.\n\n" +
			"With --servers, --local counts the given addresses from 1. The admin address serves the same as\n" +
			"GET /backup, or /backup?local=yes.",
		Example: "  quorumlab cluster backup monday.jsonl\n  quorumlab cluster backup rescued.jsonl --local 3\n" +
			"  (umask 077; curl -f --user ops http://10.0.0.1:4301/backup > monday.jsonl)",
	}
	cmd.Flags().IntVar(&local, "local", 0, "write what this `node` has, even if it is incomplete")
	cmd.Flags().BoolVar(&force, "force", false, "replace the file if it exists, unless the new backup is incomplete, empty, or of an unrelated cluster")
	cmd.Flags().DurationVar(&patience, "wait", 30*time.Second, "how long to wait for a leader, or for a node that is down")
	return a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, args []string) error {
		if holdsData(args[0]) && !force {
			return cli.UsageError("name another file, or replace this one with --force", "%s exists", args[0])
		}
		admins := c.AdminAddresses()
		sources := admins
		if cmd.Flags().Changed("local") {
			if local < 1 || local > len(admins) {
				return cli.UsageError("", "no node %d: there are 1 to %d", local, len(admins))
			}
			sources = admins[local-1 : local]
		}
		return a.downloadBackup(ctx, sources, adminapi.DownloadOptions{IsLocal: local != 0, Patience: patience, CanRestart: cli.IsRegularFile(args[0]) && args[0] != standardStream}, args[0])
	})
}

// downloadBackup saves a backup from any of the nodes to the named file, and then tells them so.
func (a *App) downloadBackup(ctx context.Context, admins []string, options adminapi.DownloadOptions, name string) error {
	var header adminapi.BackupHeader
	err := adminapi.DownloadBackup(ctx, admins, options, func(body io.Reader) (err error) {
		if options.IsLocal {
			a.Hint(unconfirmedWarning)
		}
		header, err = a.saveBackup(body, name)
		return err
	})
	if failure, isMissing := errors.AsType[*adminapi.NoBackupError](err); isMissing {
		if apiError, ok := errors.AsType[*adminapi.Error](err); ok && apiError.Kind == protocols.Unsupported {
			return cli.UsageError(apiError.Hint, "%s", apiError.Message)
		} else if ok && isDenial(apiError) {
			return failure.Unwrap()
		}
		a.Hint("if most nodes are gone for good, see network/server/runbooks/lost-majority.md")
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	}
	if err != nil || options.IsLocal || name == os.DevNull {
		return err
	}
	if err := adminapi.ReportBackup(ctx, admins, &header); err != nil {
		a.Hint("the backup is saved, but no node has recorded that for the alert BackupTooOld: %v", err)
	}
	return nil
}

// unconfirmedWarning is shown for a backup of what some replicas have.
const unconfirmedWarning = "no majority confirms this backup: it lacks the writes that only other nodes had, and may have some that were never acknowledged"

// standardStream stands for the standard input or output, in place of the name of a backup.
const standardStream = "-"

// holdsData reports whether the named file exists, and would lose something if it were replaced.
func holdsData(name string) bool {
	info, err := os.Stat(name)
	return err == nil && name != standardStream && info.Mode().IsRegular() && info.Size() > 0
}

// saveBackup verifies a backup while it copies it to the named file, and prints a summary. The
// error has the exit code 3 if the backup may be incomplete. Such a backup is saved, but replaces no other.
func (a *App) saveBackup(from io.Reader, name string) (header adminapi.BackupHeader, _ error) {
	var count, clientsCount int
	isReplacement := holdsData(name)
	replace := cli.ReplacePrivateFile
	if name == standardStream {
		name, replace = "the standard output", func(_ string, write func(io.Writer) error) error { return write(a.Out) }
	}
	if err := replace(name, func(w io.Writer) (err error) {
		header, count, err = adminapi.ReadBackup(io.TeeReader(from, w), countClientsData(&clientsCount))
		if err != nil || !isReplacement {
			return err
		}
		refusal, mayHaveMore := compareWithFile(name, header, clientsCount)
		if refusal = cmp.Or(incompleteWarning(header), refusal); refusal != "" {
			return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("the file is not replaced, because %s\n  hint: name another file", refusal)}
		} else if mayHaveMore {
			return a.keepCopy(name)
		}
		return nil
	}); err != nil {
		return header, err
	}
	if nodeconfig.IsZooKeeper(header.Protocol) {
		a.Hint("%s: %d znodes at zxid 0x%x, from node %d; without sessions and their ephemeral nodes", name, count, header.Revision, header.Node)
	} else if header.Revision == 0 && count > 0 { // Without a common log there are no revisions.
		a.Hint("%s: %s", name, cli.Plural(count, "key"))
	} else {
		a.Hint("%s: %d keys at revision %d, from node %d", name, count, header.Revision, header.Node)
	}
	if warning := incompleteWarning(header); warning != "" {
		return header, &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("%s is written, but %s\n  hint: keep the folders of all nodes; quorumlab data backup saves most from all of them together with the last backup", name, warning)}
	}
	return header, nil
}

// countClientsData returns a function that adds to count the keys in a part of a backup, and its znodes except for the root
// and /zookeeper.
func countClientsData(count *int) func(adminapi.BackupHeader, adminapi.BackupPart) error {
	return func(_ adminapi.BackupHeader, part adminapi.BackupPart) error {
		*count += len(part.Puts)
		for _, z := range part.Znodes {
			if z.Path != "/" && !tree.IsInSubtree(z.Path, "/zookeeper") {
				*count++
			}
		}
		return nil
	}
}

// unknownAncestorHint is for a cluster that was restored in format 7, which has no record of that.
const unknownAncestorHint = "\n  hint: if an earlier version has restored this cluster from it, move the file away once, and keep it"

// compareWithFile says why a backup with the given header and count of clients' data must not replace the named file, or else
// whether that may have data which is lost to the cluster. A scheduled job goes on after a cluster has been formed anew.
func compareWithFile(name string, header adminapi.BackupHeader, count int) (refusal string, mayHaveMore bool) {
	file, err := os.Open(name)
	if err != nil {
		return fmt.Sprint("it cannot be read: ", err), false
	}
	defer file.Close()
	formerCount := 0
	former, _, err := adminapi.ReadBackup(file, countClientsData(&formerCount)) // A damaged backup may still be the only one.
	isSameCluster := former.Cluster == header.Cluster && former.Identity == header.Identity
	wasRestored := slices.ContainsFunc(header.Ancestors, func(a adminapi.Ancestor) bool { return a.Describes(&former) })
	// The file may also be from an earlier restore of one of the ancestors, which was given up.
	isRelated := wasRestored || header.DescendsFrom(former.Identity) ||
		slices.ContainsFunc(former.Ancestors, func(a adminapi.Ancestor) bool { return header.DescendsFrom(a.Identity) })
	switch {
	case former.Schema == 0: // It is no backup.
		return "", false
	case !isRelated && former.Identity == "" && header.Identity != "":
		return "it was not taken from a running ensemble, and may be of another one" + unknownAncestorHint, false
	case !isRelated && !isSameCluster:
		return "it is a backup of another ensemble" + unknownAncestorHint, false
	case count == 0 && (formerCount > 0 || err != nil):
		return "it has data, and the ensemble is empty", false
	case isSameCluster:
		return "", former.Revision > header.Revision
	}
	// A later restore may have gone back behind the file, and nothing else tells two salvages of the same folders apart.
	return "", !wasRestored || !header.Ancestors[len(header.Ancestors)-1].Describes(&former) || former.Time.IsZero()
}

// keepCopy copies a backup that is about to be replaced to a name that is free.
func (a *App) keepCopy(name string) error {
	var kept string
	for n, err := 1, error(nil); err == nil; n++ {
		kept = fmt.Sprint(name, ".kept-", n)
		_, err = os.Lstat(kept)
	}
	if _, err := cli.ReadFile(name, func(r io.Reader) (any, error) {
		return nil, cli.ReplacePrivateFile(kept, cli.CopyFrom(r))
	}); err != nil {
		return err
	}
	a.Hint("the former %s is kept as %s, because it may have writes that the cluster lacks", name, kept)
	return nil
}

// isDamaged reports whether the node that a backup is from had lost a part of its own data, or could not verify it.
func isDamaged(b *adminapi.BackupHeader) bool { return b.Damaged || b.Missing > 0 || b.Unverified }

// incompleteWarning says what a backup is known to lack, or returns "".
func incompleteWarning(b adminapi.BackupHeader) string {
	var problems []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			problems = append(problems, fmt.Sprintf(format, args...))
		}
	}
	lost := ensemble.FormatNodes(b.LostShards)
	add(b.PartlyRestored, "it may lack much of the data: node %d had only a part of a restore or a migration", b.Node)
	add(b.Damaged && !b.PartlyRestored, "it may lack much of the data: the disk of node %d was replaced or damaged, or is an older copy", b.Node)
	add(b.Missing > 0, "it lacks at least %s of the log of node %d", cli.Plural(b.Missing, "unreadable record"), b.Node)
	add(b.LeftOut > 0, "it lacks %s that failed, perhaps only for lack of what is missing", cli.Plural(b.LeftOut, "later write"))
	add(b.Unverified, "it may have wrong values, because a snapshot has no checksum or does not match it")
	add(len(b.LostShards) > 0 && b.LostShardsTime.IsZero(), "it lacks keys of the lost nodes (%s), and so may have half of a transaction", lost)
	add(len(b.LostShards) > 0 && !b.LostShardsTime.IsZero(),
		"it has the keys of the lost nodes (%s) as of %s, so it lacks those created since, which cannot be listed, and may have half of a transaction",
		lost, b.LostShardsTime.Format(time.RFC3339))
	add(b.HasGuesses, "it rests on a guess of a transaction's outcome, which may be wrong")
	return strings.Join(problems, "; ")
}

// newClusterRestore returns the command `cluster restore`, which writes a backup into a new
// cluster.
func newClusterRestore(a *App) *cobra.Command {
	var aboveZxid int64
	var undo undoFlags
	cmd := &cobra.Command{
		Use: "restore FILE", Short: "Write a backup into a new cluster, or a subtree of it into one in use", Args: cli.OneArg("a file"),
		Long: "Restore makes the data of a new cluster equal to a backup, in one step. Until then clients see none of\n" +
			"it, so if it is interrupted, run it again. Let clients in only when it has succeeded. A restore never\n" +
			"undoes what they have written or deleted: it fails instead, and you need another new cluster.\n" +
			"The revisions of keys start again.\n\n" +
			"Znodes are restored into a new cluster with --protocol zookeeper, whose setting awaitRestore keeps\n" +
			"clients out. All ACLs become those of the backup. The clients of the old cluster can continue: they are told\n" +
			"that their sessions have expired, and see the znodes with the same versions and zxids. New zxids\n" +
			"and session IDs start at the server's clock, in nanoseconds since 1970. They are therefore above all that\n" +
			"the old cluster assigned, or one into which the backup was restored before. If a clock is or was\n" +
			"wrong, or an earlier restore used --above-zxid, use that flag with a zxid that no client has seen.\n\n" +
			"The name - is the standard input. The admin address does the same for PUT /backup.\n\n" + undoHelp,
		Example: "  quorumlab cluster restore monday.jsonl --servers zk1:8080\n" +
			"  quorumlab cluster restore monday.jsonl --subtree /app\n  curl -f --user ops -T monday.jsonl http://10.0.1.1:4301/backup",
	}
	cmd.Flags().Int64Var(&aboveZxid, "above-zxid", 0, "assign only zxids above this `zxid`, whatever the clock says")
	undo.addTo(cmd)
	return a.onRunningCluster(cmd, func(ctx context.Context, c Cluster, args []string) error {
		file, header, err := a.openVerifiedBackup(args[0])
		if err != nil {
			return err
		}
		defer file.Close()
		a.printBackupTime(header)
		if undo.subtree != "" {
			return a.restoreSubtree(ctx, c, file, undo)
		}
		restored, err := adminapi.Restore(ctx, c.AdminAddresses(), file, aboveZxid)
		if err != nil && errors.Is(ctx.Err(), context.Canceled) {
			a.Hint("the restore was interrupted, and has happened wholly or not at all: keep clients away, and run this command again")
			return ctx.Err()
		} else if err != nil {
			return restoreError(err)
		}
		a.Hint("the cluster has all %d entries of the backup; %d were written now", restored.Count, restored.Written)
		if nodeconfig.IsZooKeeper(header.Protocol) {
			a.Hint("revisions (zxids) continue at the clock or above --above-zxid, whichever is higher, so that earlier clients are accepted")
		}
		return nil
	})
}

// printBackupTime lets an operator notice a file that is left from an earlier incident.
func (a *App) printBackupTime(header adminapi.BackupHeader) {
	if header.Time.Unix() > 0 {
		a.Hint("the backup has the data as of %s", header.Time.UTC().Format(time.RFC3339))
	}
}

// restoreError gives the error of a restore its exit code.
func restoreError(err error) error {
	apiError, ok := errors.AsType[*adminapi.Error](err)
	if errors.Is(err, tcp.ErrUnknown) || ok && slices.Contains([]string{protocols.NoQuorum, protocols.NotLeader, adminapi.Timeout}, apiError.Kind) {
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	}
	return Failure(err)
}

// openVerifiedBackup opens the named backup, and verifies all of it, so that nothing is written from a damaged one.
// A pipe can be read only once, so it is copied to a temporary file.
func (a *App) openVerifiedBackup(name string) (file *os.File, header adminapi.BackupHeader, err error) {
	source := a.In
	if name != standardStream {
		if file, err = privatefile.Open(name, os.O_RDONLY); err != nil { // A backup says who may do what.
			return nil, header, cli.FileError(name, err)
		}
		source = file
	}
	if _, seekErr := file.Seek(0, io.SeekCurrent); seekErr != nil { // That includes a nil file.
		defer file.Close()
		if file, err = os.CreateTemp("", "quorumlab-backup-"); err != nil {
			return nil, header, cli.UsageError("set TMPDIR to a folder with room for it", "the backup cannot be copied: %w", err)
		}
		os.Remove(file.Name()) // It lasts while it is open.
		source = io.TeeReader(source, file)
	}
	if header, _, err = adminapi.ReadBackup(source, nil); err != nil {
		file.Close()
		return nil, header, cli.FileError(name, err)
	}
	if warning := incompleteWarning(header); warning != "" {
		a.Hint("%s: %s", name, warning)
	}
	return file, header, nil
}
