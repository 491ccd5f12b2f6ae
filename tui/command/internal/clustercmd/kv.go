package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/network/server/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster"
	"quorumlab/tui/command/internal/cli"
)

// kvFlags say which cluster is asked, and for how long.
type kvFlags struct {
	dir     string
	servers []string
	timeout time.Duration
}

// newKV makes `kv` with its verbs: a client of a real cluster.
func newKV(l *app) *cobra.Command {
	flags := &kvFlags{}
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Read, write and watch the keys of a real cluster",
		Long: "Kv talks to a cluster as any ZooKeeper client does, and so works with ZooKeeper servers, too. A key\n" +
			"is a path: `a` means /a, and writing a/b creates /a if necessary. Clusters of the lab's protocols\n" +
			"have no znodes, and are reached through their gateway. A write takes effect only once, whatever\n" +
			"fails. The cluster is the one given by --servers or --dir, or the last one started with `cluster\n" +
			"up`. The exit code is 1 if a key has no value or a condition did not hold, and 3 if nobody answers\n" +
			"in time; the message says whether a write may have taken effect.",
	}
	f := flags.locating(cmd)
	f.DurationVar(&flags.timeout, "timeout", 15*time.Second, "how long to keep trying")
	f.BoolVar(&l.JSON, "json", false, "print one JSON object")
	return cli.Group(cmd, " of kv",
		newKVPut(l, flags), newKVGet(l, flags), newKVDelete(l, flags), newKVCAS(l, flags), newKVWatch(l, flags), newKVTxn(l, flags), newKVLock(l, flags))
}

// locating gives a verb, and those below it, the flags that say where the cluster is.
func (f *kvFlags) locating(cmd *cobra.Command) *pflag.FlagSet {
	set := cmd.PersistentFlags()
	set.StringVar(&f.dir, "dir", "", "the cluster's `folder` (default: that of the last `cluster up`)")
	set.StringSliceVar(&f.servers, "servers", nil, "`addresses` of servers, host:port,…")
	return set
}

// addresses returns the servers that are given, or those of a cluster that runs on this machine.
func (f *kvFlags) addresses(ctx context.Context) ([]string, error) {
	for _, server := range f.servers {
		if _, _, err := net.SplitHostPort(server); err != nil {
			return nil, cli.UsageError("for example --servers 127.0.0.1:4101", "%q is not an address: use host:port", server)
		}
	}
	if len(f.servers) > 0 {
		return f.servers, nil
	}
	c, err := locate(f.dir)
	if err != nil {
		return nil, err
	}
	if !nodeconfig.Znodes(c.Protocol) {
		return nil, otherProtocol(c.Nodes[0].Clients, c.Protocol)
	}
	return c.Doors(), c.runs(ctx)
}

// requestMost is the maximum size of a request in bytes, valueMost that of a value: by
// default, servers accept a little more than 1 MiB.
const (
	requestMost = valueMost + 64<<10
	valueMost   = 1 << 20
)

// do has the cluster execute a kv.Command or a kv.Transaction, within the time limit.
func do[R any](ctx context.Context, f *kvFlags, command protocols.Command) (result R, err error) {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	var client cluster.Client
	var servers []string
	if c, missing := locate(f.dir); len(f.servers) == 0 && missing == nil && !nodeconfig.Znodes(c.Protocol) {
		servers, client, err = c.Doors(), admin.NewClient(c.Doors(), admin.ClientOptions{}), c.runs(ctx)
	} else if servers, client, err = f.connect(ctx); err == nil {
		defer client.(*znodes).close()
	}
	if err != nil {
		return result, err
	}
	got, err := client.Do(ctx, command)
	result, _ = got.(R)
	return result, kvError(ctx, servers, err)
}

// kvError adds an exit code and a hint to a client error.
func kvError(ctx context.Context, servers []string, err error) error {
	_, unknown := errors.AsType[*admin.UnknownError](err)
	switch {
	case err == nil:
		return nil
	case unknown:
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	case ctx.Err() != nil:
		return unanswered(servers, err)
	case errors.Is(err, zk.ErrNotEmpty):
		return cli.UsageError("delete those first", "there are other keys below this one")
	case errors.Is(err, zk.ErrNoAuth):
		return cli.UsageError("", "the znode's access rules forbid it")
	case errors.Is(err, zk.ErrNoChildrenForEphemerals):
		return cli.UsageError("", "the parent znode ends with its client's session, and can have no children")
	}
	return &cli.ExitError{Code: cli.ExitUsage, Err: err}
}

// keyOf returns the key for a name, which may begin with a slash like a path.
func keyOf(key string) (string, error) {
	name := strings.TrimPrefix(key, "/")
	for part := range strings.SplitSeq(name, "/") {
		if key != "/" && (part == "" || part == "." || part == "..") || strings.ContainsFunc(part, unicode.IsControl) {
			return "", cli.UsageError("for example jobs/17", "%q is not a key: use names separated by /", key)
		}
	}
	return name, nil
}

// kvAnswer is what a verb of kv prints as JSON.
type kvAnswer struct {
	Schema int    `json:"schema"`
	Key    string `json:"key"`
	Found  bool   `json:"found"`
	// Done reports whether a write was made: its condition held.
	Done *bool `json:"done,omitempty"`
	// Version is how often the value was replaced since the key was made; only `watch` tells.
	Version *int32 `json:"version,omitempty"`
	admin.Value
}

// answerOf tells what a result says about its key.
func answerOf(key string, r kv.Result) kvAnswer {
	answer := kvAnswer{Schema: 1, Key: "/" + key, Found: r.Found}
	if r.Found {
		answer.Value = admin.ValueOf(r.Value)
	}
	return answer
}

func newKVPut(l *app, flags *kvFlags) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "put KEY VALUE", Short: "Write a value", Args: cli.MinArgs(1, "a key and a value"),
		Example: "  quorumlab kv put a 1\n  quorumlab kv put a --file picture.png",
		RunE: func(cmd *cobra.Command, args []string) error {
			value := args[len(args)-1]
			if file != "" {
				content, err := l.content(file)
				if err != nil {
					return err
				}
				value, args = string(content), append(args, "")
			}
			if len(args) != 2 {
				return cli.UsageError(cli.HelpHint(cmd), "put needs a key, and a value or --file")
			}
			return l.kv(cmd.Context(), flags, kv.Command{Op: kv.Put, Key: args[0], Value: value})
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "write the contents of a `file`, of any kind; - is the standard input")
	return cmd
}

// content returns the beginning of a file to be used as a value: enough to detect that it
// is too large.
func (l *app) content(name string) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(io.LimitReader(l.In, valueMost+1))
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, cli.FileError(name, err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, valueMost+1))
	if err != nil {
		return nil, cli.FileError(name, err)
	}
	return content, nil
}

// kv executes a command. It prints what the key holds if that was asked for, or if a condition did not hold.
func (l *app) kv(ctx context.Context, flags *kvFlags, c kv.Command) (err error) {
	if c.Key, err = keyOf(c.Key); err != nil {
		return err
	}
	if len(c.Value) > valueMost {
		return cli.UsageError("", "a value may have at most %d bytes", valueMost)
	}
	result, err := do[kv.Result](ctx, flags, c)
	if err != nil {
		return err
	}
	answer, reads := answerOf(c.Key, result), c.Op == kv.Get
	done := c.Op == kv.Put || result.Swapped || c.Op == kv.Delete && result.Found
	if done {
		answer.Found, answer.Value = c.Op != kv.Delete, admin.Value{}
	}
	if !reads {
		answer.Done = &done
	}
	l.PrintResult(answer, func() {
		switch {
		case done:
		case result.Found:
			fmt.Fprintln(l.Out, result.Value)
		default:
			l.Hint("the key has no value")
		}
	})
	return cli.ViolatedUnless(done || reads && result.Found)
}

func newKVGet(l *app, flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use: "get KEY", Short: "Read a value", Args: cli.OneArg("a key"),
		Example: "  quorumlab kv get a",
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.kv(cmd.Context(), flags, kv.Command{Op: kv.Get, Key: args[0]})
		},
	}
}

func newKVDelete(l *app, flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use: "delete KEY", Short: "Delete a key", Args: cli.OneArg("a key"),
		Example: "  quorumlab kv delete a",
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.kv(cmd.Context(), flags, kv.Command{Op: kv.Delete, Key: args[0]})
		},
	}
}

func newKVCAS(l *app, flags *kvFlags) *cobra.Command {
	var absent bool
	cmd := &cobra.Command{
		Use: "cas KEY EXPECT VALUE", Short: "Write a value if the key has the expected one", Args: cli.MinArgs(2, "a key, the expected value and a new one"),
		Long: "Cas writes a value if the key has the value EXPECT; with --absent (and without EXPECT) if there is no\n" +
			"such key. Otherwise it prints the value that the key has, and the exit code is 1.",
		Example: "  quorumlab kv cas a 1 2\n  quorumlab kv cas --absent lock me",
		RunE: func(cmd *cobra.Command, args []string) error {
			c := kv.Command{Op: kv.CAS, Key: args[0], Value: args[len(args)-1], Absent: absent}
			switch {
			case absent && len(args) != 2:
				return cli.UsageError(cli.HelpHint(cmd), "cas --absent needs a key and a value")
			case absent:
			case len(args) != 3:
				return cli.UsageError(cli.HelpHint(cmd), "cas needs a key, the expected value and a new one")
			default:
				c.Expect = args[1]
			}
			return l.kv(cmd.Context(), flags, c)
		},
	}
	cmd.Flags().BoolVar(&absent, "absent", false, "write only if there is no such key")
	return cmd
}

func newKVWatch(l *app, flags *kvFlags) *cobra.Command {
	var count int
	cmd := &cobra.Command{
		Use: "watch KEY", Short: "Show the changes of a key as they happen", Args: cli.OneArg("a key"),
		Long: "Watch prints the value of a key, and then a line for each change, until it is interrupted. If the\n" +
			"node fails, it asks another one. Of changes in quick succession it may show only the last, as with\n" +
			"ZooKeeper.",
		Example: "  quorumlab kv watch a",
		RunE: func(cmd *cobra.Command, args []string) error {
			return flags.follow(cmd.Context(), args[0], func(key string, now znode) bool {
				answer, text := answerOf(key, now.Result), holding(key, now.Result)
				if now.Found {
					answer.Version, text = &now.version, fmt.Sprint(text, ", version ", now.version)
				}
				if l.JSON { // one line each
					encoder := json.NewEncoder(l.Out)
					encoder.SetEscapeHTML(false)
					encoder.Encode(answer)
				} else {
					fmt.Fprintln(l.Out, text)
				}
				count--
				return count != 0
			})
		},
	}
	cmd.Flags().IntVar(&count, "count", 0, "end after so many lines")
	return cmd
}

// connect opens a session with the cluster, and returns its servers. The caller must close the session.
func (f *kvFlags) connect(ctx context.Context) (servers []string, z *znodes, err error) {
	if servers, err = f.addresses(ctx); err == nil {
		z, err = openZnodes(ctx, servers, f.timeout, net.DialTimeout)
	}
	return servers, z, err
}

// follow reports a key's value, and then each change to it, until tell returns false or it is interrupted.
func (f *kvFlags) follow(ctx context.Context, name string, tell func(key string, now znode) bool) error {
	key, err := keyOf(name)
	if err != nil {
		return err
	}
	servers, z, err := f.connect(ctx)
	if err != nil {
		return err
	}
	defer z.close()
	err = z.follow(ctx, "/"+key, func(now znode) bool { return tell(key, now) })
	if ctx.Err() != nil {
		return nil // as it has to be
	}
	return kvError(ctx, servers, err)
}

// holding says what a key holds.
func holding(key string, r kv.Result) string {
	if !r.Found {
		return "/" + key + " has no value"
	}
	return fmt.Sprintf("/%s = %q", key, r.Value)
}
