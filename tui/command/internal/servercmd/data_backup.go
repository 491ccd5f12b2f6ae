package servercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/offline"
	"quorumlab/network/server/zkfolder"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/tui/command/internal/cli"
)

// choiceHelp is the paragraph of help that says what becomes of several sources.
const choiceHelp = "Name the folder of every server that is left, and the last backup, which may be from before a restore. Of replicas,\n" +
	"the log with the highest epoch and then the highest revision is taken. The other folders and the backup supply what it\n" +
	"has lost. Each key or znode that may still be wrong is named, as far as anything shows it."

// readBest returns the most complete state that the sources have. If there are several, it lists them.
func (f *dataFlags) readBest(ctx context.Context, sources []string, guess func(transaction uint64) string) (offline.State, error) {
	folders := slices.DeleteFunc(slices.Clone(sources), func(source string) bool { return !isFolder(source) && !hasPoint(source) })
	if f.logs != "" && len(folders) > 1 {
		return offline.State{}, cli.UsageError("copy the files of each dataLogDir into the copy of its data folder", "--logs can serve only one folder")
	}
	var states []offline.State
	for i, source := range sources {
		reader := *f
		if len(folders) > 0 && !slices.Contains(folders, source) {
			reader.logs = ""
		}
		state, err := reader.readState(ctx, source)
		if isLastHope := len(states) == 0 && i == len(sources)-1; errors.Is(err, wal.ErrNoData) && !isLastHope {
			f.Hint("%s: it has never had data, and is left out", source)
			continue
		} else if err != nil {
			return offline.State{}, err
		}
		if states = append(states, state); len(sources) > 1 {
			f.Hint("%s: %s", source, describeState(&state))
		}
	}
	state, err := offline.Combine(states, guess)
	for _, doubt := range state.Doubts {
		fmt.Fprintf(f.Err, "%s  %s\n", quoteIfOdd(doubt.Key), doubtTexts[doubt.Cause])
	}
	return state, Failure(err)
}

var doubtTexts = map[offline.Cause]string{
	offline.MayLackWrite:      "may lack a write, which is unreadable or depends on one that is",
	offline.FromBackup:        "is taken from the backup, and may be stale",
	offline.DiffersFromBackup: "may be wrong: the damaged source and the backup differ, and the former is taken",

	offline.DiffersInOtherCluster: "may lack a write of another cluster: its source differs, and is not taken",
	offline.WrittenAfterGap:       "was written after an unreadable record: a refused write may have succeeded, or an entry be renumbered or missing",
}

// hasPoint reports whether a source names a moment of a folder's history.
func hasPoint(source string) bool {
	_, err := os.Stat(source)
	return err != nil && source != standardStream
}

// guesses is the value of the flag --guess. The key 0 stands for all transactions that are not named.
type guesses map[adminapi.TransactionID]string

func (guesses) String() string { return "" }
func (guesses) Type() string   { return "decision" }

func (g guesses) Set(text string) error {
	var id adminapi.TransactionID
	if name, decision, isNamed := strings.Cut(text, "="); isNamed {
		if err := id.UnmarshalText([]byte(name)); err != nil {
			return err
		}
		text = decision
	}
	if text != protocols.Commit && text != protocols.Abort || g[id] != "" {
		return errors.New("write commit, abort or TRANSACTION=DECISION, once for each")
	}
	g[id] = text
	return nil
}

func newDataBackup(f *dataFlags) *cobra.Command {
	var allowsUncommitted bool
	guessed := guesses{}
	cmd := &cobra.Command{
		Use: "backup SOURCE... FILE", Short: "Write a backup of what folders hold, without a majority",
		Args: cli.RangeArgs(2, math.MaxInt, "folders or backups, and the file to write"),
		Long: "Backup writes a new FILE, or to the standard output for -. `cluster restore` puts all of it into a new\n" +
			"cluster, or with --subtree a part of it into one that is in use. A backup has no sessions, and ending\n" +
			"them may add 1 to its zxid. Of a damaged folder it has all that is readable. If anything is known to\n" +
			"be missing, the command says what, and exits with 3.\n\n" + choiceHelp + "\n\n" +
			"The shards of a commit protocol are joined. A transaction whose outcome no source shows is listed, and\n" +
			"nothing is written until you give --guess.\n\n" + sourceHelp,
		Example: "  quorumlab data backup /var/lib/zookeeper@2026-12-31T08:15:00Z morning.jsonl\n" +
			"  quorumlab data backup copy-of-1 copy-of-2 monday.jsonl rescued.jsonl",
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.backUp(cmd.Context(), args[:len(args)-1], args[len(args)-1], guessed, allowsUncommitted)
		},
	}
	cmd.Flags().BoolVar(&allowsUncommitted, "allow-uncommitted", false, "also accept a moment before a gap in the history, which may have writes that were never committed")
	cmd.Flags().Var(guessed, "guess", "commit or abort for all transactions in doubt, or for one as in 3.17=commit; it may be wrong")
	return cmd
}

// backUp writes the most complete state of the sources to a new file.
func (f *dataFlags) backUp(ctx context.Context, sources []string, name string, guessed guesses, allowsUncommitted bool) error {
	if holdsData(name) || isFolder(name) {
		return cli.UsageError("the last argument is the file to write; name another", "%s exists", name)
	}
	isUsed := map[adminapi.TransactionID]bool{}
	state, err := f.readBest(ctx, sources, func(transaction uint64) string {
		id := adminapi.TransactionID(transaction)
		if guessed[id] == "" {
			id = 0
		}
		isUsed[id] = true
		if guessed[id] != "" {
			f.Hint("%s: guessed %s", adminapi.TransactionID(transaction), guessed[id])
		}
		return guessed[id]
	})
	if err != nil {
		return err
	}
	for id := range guessed {
		if id != 0 && !isUsed[id] {
			return cli.UsageError("leave out its --guess", "transaction %s needs no guess: it is not in doubt, or a log or an earlier guess decides it", id)
		}
	}
	if len(state.InDoubt) > 0 {
		printInDoubt(f.Err, &state)
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: errors.New("no backup was written, because no folder shows the outcome of these writes, which may have been acknowledged\n" +
			"  hint: if quorumlab data backup has had all folders that are left, add --guess as network/server/runbooks/commit.md says")}
	}
	if state.IsBeforeGap && !allowsUncommitted {
		return Failure(errors.New("that moment is before the gap or the damage, so no backup was written\n  hint: if no other folder has it, add --allow-uncommitted"))
	}
	if state.Header.Local && state.Header.Epoch > 0 && !slices.ContainsFunc(sources, hasPoint) {
		f.Hint(unconfirmedWarning)
	}
	backup, w := io.Pipe()
	defer backup.Close()
	go func() { w.CloseWithError(state.WriteBackup(w)) }()
	if _, err = f.saveBackup(backup, name); err != nil || len(state.Doubts) == 0 {
		return err
	}
	return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("%s is written, but it may lack writes to what is listed above\n"+
		"  hint: keep all sources; quorumlab data diff compares the file with one of them", name)}
}

// printInDoubt lists the writes whose outcome is unknown.
func printInDoubt(w io.Writer, state *offline.State) {
	for _, part := range state.InDoubt {
		writes := cli.Map(part.Writes, func(c kv.Command) string {
			if c.Op == kv.Delete {
				return fmt.Sprintf("delete %q", c.Key)
			}
			return fmt.Sprintf("%q = %.60q", c.Key, c.Value)
		})
		fmt.Fprintf(w, "n%d  %s  in doubt%s  %s\n", part.Node, adminapi.TransactionID(part.Transaction), describeTentative(part.Tentative, false), strings.Join(writes, ", "))
	}
}

// newClusterSalvage returns the command `cluster salvage`, which is `data backup` for the folders that a configuration names.
func newClusterSalvage(a *App) *cobra.Command {
	var configFile string
	cmd := &cobra.Command{
		Use: "salvage [BACKUP] FILE --config CONFIG", Short: "Write what a stopped server's damaged log still holds to a backup",
		Args:    cli.RangeArgs(1, 2, "a file"),
		Long:    "Salvage is `quorumlab data backup` for the folders that a server's configuration names, and for\nthe last BACKUP. See network/server/runbooks/damaged-log.md.",
		Example: "  quorumlab cluster salvage rescued1.jsonl --config zoo1.cfg",
		RunE: func(cmd *cobra.Command, args []string) error {
			if configFile == "" {
				return cli.UsageError(cli.HelpHint(cmd), "salvage needs the server's configuration in --config")
			}
			config, _, err := a.readConfig(configFile)
			if err != nil {
				return err
			}
			f := &dataFlags{App: a, logs: config.DataLog}
			return f.backUp(cmd.Context(), append([]string{config.Data}, args[:len(args)-1]...), args[len(args)-1], nil, false)
		},
	}
	cmd.Flags().StringVar(&configFile, "config", "", "the server's configuration `file`")
	return cmd
}

func newDataExport(f *dataFlags) *cobra.Command {
	const defaultMaxBuffer = 0xfffff
	return &cobra.Command{
		Use: "export SOURCE... FOLDER", Short: "Write a folder or a backup for Apache ZooKeeper, without a running ensemble",
		Long: "Export writes the new subfolder version-2 of FOLDER. Copy it into the dataDir of every ZooKeeper server.\n" +
			"All sessions and their ephemeral znodes are lost, and so are the writes that SOURCE lacks. If a majority of\n" +
			"the ensemble runs, `cluster export` loses neither.\n\n" + choiceHelp + "\n\n" + sourceHelp,
		Example: "  quorumlab data export monday.jsonl for-zookeeper",
		Args:    cli.RangeArgs(2, math.MaxInt, "folders or backups, and the folder to write"),
		RunE: func(cmd *cobra.Command, args []string) error {
			state, err := f.readBest(cmd.Context(), args[:len(args)-1], func(uint64) string { return "" })
			if err != nil {
				return err
			} else if state.Tree == nil {
				return cli.UsageError("", "the protocol %s has no znodes", state.Header.Protocol)
			}
			if len(state.Doubts) > 0 || !state.IsBackup && (state.IsBeforeGap || incompleteWarning(state.Header) != "") {
				return Failure(errors.New("that state may be wrong or incomplete\n  hint: if there is no better one, save it with quorumlab data backup, and export that"))
			}
			if warning := incompleteWarning(state.Header); warning != "" {
				f.Hint("the backup is incomplete: %s", warning)
			}
			if newer := state.FindNewerZooKeeperFiles(); newer != "" && !slices.ContainsFunc(args[:len(args)-1], hasPoint) {
				return Failure(fmt.Errorf("ZooKeeper's own files in %s are newer than this server's\n"+
					"  hint: if ZooKeeper was started on an export, they are the current data, and it needs no other. If it was started by mistake, "+
					"they lack this server's writes, so move the folders version-2 aside; see network/server/runbooks/server-down.md", newer))
			}
			folder, err := zkfolder.ExportOffline(args[len(args)-1], state.Tree, int64(min(state.Header.Revision, math.MaxInt64)), state.Header.Time)
			if err != nil {
				return Failure(err)
			}
			f.Hint("%s: %s as of zxid %#x, without later writes, sessions or ephemeral znodes", folder, cli.Plural(state.Tree.Nodes.Count, "znode"), state.Header.Revision)
			if largest := state.Tree.LargestData(); largest > defaultMaxBuffer {
				f.Hint("a znode has %d bytes, so ZooKeeper does not start without -Djute.maxbuffer=%d", largest, 2*largest)
			}
			if state.Tree.HasTTLs() {
				f.Hint("ZooKeeper needs extendedTypesEnabled=true, or it deletes the znodes that have a time to live")
			}
			return nil
		},
	}
}
