package servercmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/offline"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// sourceHelp is the paragraph of help that says what the subcommands of `data` read.
const sourceHelp = "A SOURCE is a stopped server's data folder, a backup, or - for a backup on the standard input. A server for\n" +
	"ZooKeeper's clients may be running, and its dataDir may be followed by a point in its history: @0x5a1 for a zxid,\n" +
	"@2026-12-31T08:15:00Z for a time, or @before:0x5a1 for the moment before either. @before:/app has all that a client\n" +
	"has removed when it last deleted /app with its children, and @before:0x5a1:/app all of the deletion that began at\n" +
	"that zxid. A folder is one server's view: that server may lag, and its last writes may not have been committed,\n" +
	"nor those before a gap in its history."

// gapWarning is shown where a folder's history is incomplete.
const gapWarning = "the history has a gap or is damaged, and the last writes before it may never have been committed: prefer the folder of another server"

// dataFlags holds the flags that all subcommands of `data` have.
type dataFlags struct {
	*App
	logs string
}

// NewData returns the command `data`, whose subcommands read a server's folder or a backup.
func (a *App) NewData() *cobra.Command {
	f := &dataFlags{App: a}
	cmd := &cobra.Command{
		Use: "data", Short: "Inspect a server's data folder or a backup, also as of an earlier moment",
		Long: "Data reads a server's files or a backup, and changes nothing. A server keeps old snapshots and logs as\n" +
			"autopurge.snapRetainCount and autopurge.purgeInterval say, so you can see who deleted a znode, and get it back.\n\n" + sourceHelp,
		Example: "  quorumlab data log /var/lib/zookeeper /app\n" +
			"  quorumlab data backup /var/lib/zookeeper@before:/app - | quorumlab cluster restore - --subtree /app --dry-run",
	}
	cmd.PersistentFlags().StringVar(&f.logs, "logs", "", "the server's dataLogDir, if the log has been moved or copied from where the `folder` says")
	return cli.Group(cmd, " of data", cli.Map([]*cobra.Command{
		newDataVerify(f), newDataList(f), newDataLog(f), newDataWriters(f), newDataDiff(f), newDataBackup(f), newDataExport(f),
	}, a.inFreeMemory)...)
}

// isFolder reports whether a name is that of a folder.
func isFolder(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// readState returns the state that an argument SOURCE names.
func (f *dataFlags) readState(ctx context.Context, source string) (offline.State, error) {
	name, point, err := parseSource(source)
	if err != nil {
		return offline.State{}, err
	}
	if !isFolder(name) {
		return f.readBackup(name)
	}
	if name == source {
		if state, err := f.readStopped(name); !errors.Is(err, wal.ErrInUse) {
			return state, err
		}
	}
	folder, err := offline.OpenFolder(name, f.logs)
	if err != nil {
		return offline.State{}, err
	}
	var state offline.State
	if parts := deletionSuffix.FindStringSubmatch(source[len(name):]); parts != nil {
		state, err = f.stateBeforeDeletion(ctx, folder, name, parts[1], parts[2])
	} else {
		state, err = folder.StateAt(point)
		err = cli.WithFileName(name, err)
	}
	for _, damage := range folder.Damage {
		f.Hint("%s", damage)
	}
	if state.IsBeforeGap {
		f.Hint("%s", gapWarning)
	}
	if errors.Is(err, offline.ErrDamaged) {
		return state, Failure(err)
	}
	return state, err
}

// readStopped returns all that is readable in the folder of a stopped server, and names the damaged files.
func (f *dataFlags) readStopped(name string) (offline.State, error) {
	state, err := offline.ReadStopped(name, f.logs, func(name string) (protocols.Protocol, error) {
		return f.Protocol(&nodeconfig.Config{Protocol: name})
	})
	for _, damage := range state.Damage {
		f.Hint("%s: %s", name, damage)
	}
	if errors.Is(err, wal.ErrNoFolder) || errors.Is(err, wal.ErrInUse) {
		return state, err
	}
	return state, Failure(err)
}

// readWhole is readState for a command that shows the state. It says what that is known to lack.
func (f *dataFlags) readWhole(ctx context.Context, source string) (offline.State, error) {
	state, err := f.readState(ctx, source)
	if !state.IsBackup {
		state.Header.LostShards = nil // A folder is one shard.
	}
	if warning := incompleteWarning(state.Header); err == nil && warning != "" {
		f.Hint("%s: %s", source, warning)
	}
	printInDoubt(f.Err, &state)
	return state, err
}

// describeState says in one line where a state is from, how recent it is, and how large.
func describeState(s *offline.State) string {
	h := &s.Header
	text := fmt.Sprintf("node %d of the %s cluster %s", h.Node, h.Protocol, strings.TrimSpace(h.Cluster+" "+h.Identity))
	if h.Epoch > 0 {
		text += ", epoch " + display.Term(h.Epoch)
	}
	if s.Tree != nil {
		text += fmt.Sprintf(", with %s at zxid %#x", cli.Plural(s.Tree.Nodes.Count, "znode"), h.Revision)
	} else if text += ", with " + cli.Plural(s.Keys.Values.Count, "key"); h.Revision > 0 {
		text += fmt.Sprint(" at revision ", h.Revision)
	}
	if isDamaged(h) {
		text += ", damaged"
	}
	return text
}

// readBackup returns the state of the named backup.
func (f *dataFlags) readBackup(name string) (state offline.State, err error) {
	if f.logs != "" {
		return state, cli.UsageError("", "--logs has no effect on the backup %s", name)
	}
	if name == standardStream {
		state, err = offline.ReadBackup(f.In)
	} else {
		state, err = cli.ReadFile(name, offline.ReadBackup)
	}
	if _, isBroken := errors.AsType[*adminapi.Error](err); isBroken {
		return state, Failure(err)
	}
	return state, err
}

// replayFolder executes the history of the named folder, and prints which parts of it there are.
func (f *dataFlags) replayFolder(ctx context.Context, name string, onChange func(offline.Change), printSpan func(offline.Span)) error {
	folder, err := offline.OpenFolder(name, f.logs)
	if err != nil {
		return err
	}
	spans, err := folder.Replay(ctx, onChange)
	for _, span := range spans {
		printSpan(span)
	}
	if len(spans) > 1 {
		f.Hint("%s", gapWarning)
	}
	if err == nil && len(folder.Damage) > 0 {
		return Failure(fmt.Errorf("%s\n  hint: files that end in .old are only history; for the others, see network/server/runbooks/damaged-log.md", strings.Join(folder.Damage, "\n")))
	}
	return err
}

// sourceAndPath returns a validator for the given number of sources, which the path of a znode may follow.
func sourceAndPath(sources int, description string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := cli.RangeArgs(sources, sources+1, description)(cmd, args); err != nil {
			return err
		}
		if path := pathIn(args, sources); !tree.ValidPath(path) {
			return cli.UsageError("for example /app/config", "%q is not the path of a znode", path)
		}
		return nil
	}
}

// pathIn returns the argument at the given index, or the root if there is none.
func pathIn(args []string, index int) string {
	if index < len(args) {
		return args[index]
	}
	return "/"
}

func newDataVerify(f *dataFlags) *cobra.Command {
	return &cobra.Command{
		Use: "verify SOURCE", Short: "Check a folder or a backup for damage, and show which history it has", Args: cli.OneArg("a folder or a backup"),
		Long: "Verify checks all checksums, and says what the source holds. In a folder with a history it also executes the log\n" +
			"from each snapshot to the next, and compares the result with that. The exit code is 1 if anything is damaged.",
		Example: "  quorumlab data verify /var/lib/zookeeper\n  quorumlab data verify monday.jsonl",
		RunE:    func(cmd *cobra.Command, args []string) error { return f.verify(cmd.Context(), args[0]) },
	}
}

func (f *dataFlags) verify(ctx context.Context, source string) error {
	if isFolder(source) && offline.HasHistory(source) {
		if err := f.replayFolder(ctx, source, nil, func(s offline.Span) { fmt.Fprintf(f.Out, "intact from %s to %s\n", s.From, s.To) }); err != nil {
			return err
		}
	}
	state, err := f.readWhole(ctx, source)
	if err != nil {
		return err
	}
	if logs := state.SeparateLogFolder(); logs != "" { // The copy of a folder still names the original's.
		fmt.Fprintln(f.Out, "the log is read from", logs)
	}
	if len(state.Damage) > 0 || !state.IsBackup && isDamaged(&state.Header) {
		fmt.Fprintln(f.Out, describeState(&state))
		return Failure(errors.New("the folder is damaged\n  hint: " + wal.Advice))
	}
	fmt.Fprintln(f.Out, "intact:", describeState(&state))
	if state.IsBackup {
		f.printBackupTime(state.Header)
	}
	return nil
}

func newDataList(f *dataFlags) *cobra.Command {
	var depth, largest int
	cmd := &cobra.Command{
		Use: "list SOURCE [PATH]", Short: "List the keys or znodes, or the largest subtrees", Args: sourceAndPath(1, "a folder or a backup, and perhaps a path"),
		Long:    "List shows each znode at and below PATH, with the number of znodes in its subtree, and the bytes of their\npaths, data and ACLs.\n\n" + sourceHelp,
		Example: "  quorumlab data list /var/lib/zookeeper --depth 2\n  quorumlab data list monday.jsonl /app --largest 10",
		RunE: func(cmd *cobra.Command, args []string) error {
			state, err := f.readWhole(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			heading := [2]string{"znodes", "path"}
			if state.Tree == nil {
				if heading = [2]string{"keys", "key"}; len(args) > 1 || cmd.Flags().Changed("depth") {
					return cli.UsageError("leave out the path and --depth", "the protocol %s has keys, which form no tree", state.Header.Protocol)
				}
			} else if _, exists := state.Tree.Stat(pathIn(args, 1)); !exists {
				return Failure(fmt.Errorf("there is no znode %s at zxid %#x", pathIn(args, 1), state.Header.Revision))
			}
			subtrees := state.Subtrees(pathIn(args, 1), depth)
			if largest > 0 {
				subtrees = largestOf(subtrees, largest)
			}
			printEach(f.App, subtrees, fmt.Sprintf("%10s %13s  %s\n", heading[0], "bytes", heading[1]), func(s offline.Subtree) string {
				return fmt.Sprintf("%10d %13d  %s", s.Znodes, s.Bytes, quoteIfOdd(s.Path))
			})
			return nil
		},
	}
	cli.CountFlag(cmd, &depth, "depth", math.MaxInt32, 0, math.MaxInt, "list only this many `levels` below PATH")
	cmd.Flag("depth").DefValue = "0"
	cli.CountFlag(cmd, &largest, "largest", 0, 1, math.MaxInt, "list only this `number` of subtrees, the largest first")
	return f.WithJSONFlag(cmd)
}

func newDataLog(f *dataFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "log FOLDER [PATH]", Short: "Show who has changed a znode or those below it, and when", Args: sourceAndPath(1, "a server's folder, and perhaps a path"),
		Long: "Log shows each change at and below PATH that the server's dataDir still has, the oldest first: its zxid and\n" +
			"time, what happened, and the session with its address and logins. With --json each change is one line.",
		Example: "  quorumlab data log /var/lib/zookeeper /app | grep deleted | tail",
		RunE: func(cmd *cobra.Command, args []string) error {
			if !isFolder(args[0]) {
				return cli.UsageError("name a server's dataDir, without a point; a backup has no history", "%s is not a folder", args[0])
			}
			out := bufio.NewWriter(f.Out)
			onChange := func(c offline.Change) {
				if !tree.IsInSubtree(c.Path, pathIn(args, 1)) {
					return
				} else if f.JSON {
					json.NewEncoder(out).Encode(c)
				} else {
					fmt.Fprintln(out, describeChange(&c))
				}
			}
			return f.replayFolder(cmd.Context(), args[0], onChange, func(s offline.Span) {
				out.Flush()
				f.Hint("the log has the changes after %s, up to %s", s.From, s.To)
			})
		},
	}
	return f.WithJSONFlag(cmd)
}

// describeChange returns a change as one line. A client has chosen its names, so they are quoted if they need it.
func describeChange(c *offline.Change) string {
	words := []string{fmt.Sprintf("%#x", c.Zxid), c.Time.Format(offline.TimeLayout), fmt.Sprintf("%-7s", c.Kind), quoteIfOdd(c.Path)}
	if c.Session != 0 {
		words = append(words, fmt.Sprintf("session %#x", c.Session))
	}
	words = append(words, cli.Map(c.Who, quoteIfOdd)...)
	if c.IsEphemeral {
		words = append(words, "(ephemeral)")
	}
	if c.Cause != "" {
		words = append(words, "("+c.Cause+")")
	}
	return strings.Join(words, "  ")
}

func quoteIfOdd(text string) string {
	if quoted := strconv.Quote(text); len(quoted) > len(text)+2 || strings.Contains(text, " ") {
		return quoted
	}
	return text
}

func newDataDiff(f *dataFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use: "diff SOURCE SOURCE [PATH]", Short: "Compare two folders, backups or moments", Args: sourceAndPath(2, "two folders or backups, and perhaps a path"),
		Long: "Diff lists the znodes at and below PATH that the second SOURCE lacks, adds or has otherwise. It leaves out\n" +
			"/zookeeper/config, and ephemeral znodes if either is a backup. The exit code is 1 if there are any.\n\n" + sourceHelp,
		Example: "  quorumlab data diff monday.jsonl /var/lib/zookeeper\n  quorumlab data diff /var/lib/zookeeper@before:0x5a1 /var/lib/zookeeper /app",
		RunE: func(cmd *cobra.Command, args []string) error {
			var both [2]offline.Fingerprints
			var hasKeys [2]bool
			for i := range both {
				state, err := f.readWhole(cmd.Context(), args[i])
				if err != nil {
					return err
				}
				both[i], hasKeys[i] = state.Fingerprints(pathIn(args, 2)), state.Tree == nil
			}
			if hasKeys[0] != hasKeys[1] || hasKeys[0] && len(args) > 2 {
				return cli.UsageError("", "keys can be compared only with keys, and have no path")
			}
			count := printEach(f.App, offline.Compare(both[0], both[1]), "", func(d offline.Difference) string {
				return strings.TrimSpace(fmt.Sprintf("%-7s  %s  %s", d.Kind, quoteIfOdd(d.Path), strings.Join(d.Fields, ", ")))
			})
			return cli.ViolatedUnless(count == 0)
		},
	}
	return f.WithJSONFlag(cmd)
}
