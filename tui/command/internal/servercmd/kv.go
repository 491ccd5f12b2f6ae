package servercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/zkclient"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/tui/command/internal/cli"
)

// NewKV returns the command `kv`, whose subcommands read, write and watch the keys of a real
// cluster.
func NewKV(flags *Client) *cobra.Command {
	a := flags.app
	cmd := &cobra.Command{
		Use:   "kv",
		Short: "Read, write and watch the keys of a real cluster",
		Long: "Kv talks to a cluster as any ZooKeeper client does, and so works with ZooKeeper servers, too. A key\n" +
			"is a path: `a` means /a, and writing a/b creates /a if necessary. A cluster that was started with\n" +
			"another --protocol, such as raft, does not speak ZooKeeper's client protocol. Kv then uses HTTP,\n" +
			"with the login of http.login, and cannot watch. A write takes effect at most once, whatever\n" +
			"fails. The exit code is 1 if a key has no value or a condition did not hold, and 3 if nobody answers\n" +
			"in time; the message says whether a write may have taken effect.\n\n" + ClientHelp,
		Example: "  quorumlab kv put a 1\n  QUORUMLAB_LOGIN=ann:secret quorumlab kv get a --servers zk1:2281,zk2:2281/shop --cacert ca.pem",
	}
	f := flags.Register(cmd)
	f.DurationVar(&flags.Timeout, "timeout", DefaultClientTimeout, "how long to keep trying")
	f.BoolVar(&a.JSON, "json", false, "print one JSON object")
	return cli.Group(cmd, " of kv",
		newKVPut(a, flags), newKVGet(a, flags), newKVDelete(a, flags), newKVCAS(a, flags), newKVWatch(a, flags), newKVTxn(a, flags))
}

// ParseKey validates a key that the user gave, and returns it without a leading slash.
func ParseKey(key string) (string, error) {
	name := strings.TrimPrefix(key, "/")
	for part := range strings.SplitSeq(name, "/") {
		if key != "/" && (part == "" || part == "." || part == "..") || strings.ContainsFunc(part, unicode.IsControl) {
			return "", cli.UsageError("for example jobs/17", "%q is not a key: use names separated by /", key)
		}
	}
	return name, nil
}

// kvOutput is the JSON that the subcommands of `kv` print for one key.
type kvOutput struct {
	// Schema is the version of this JSON format.
	Schema int    `json:"schema"`
	Key    string `json:"key"`
	Found  bool   `json:"found"`
	// Done reports whether a write took effect. It is false if the write was conditional and its
	// condition did not hold.
	Done *bool `json:"done,omitempty"`
	// Version is how often the value was replaced since the key was made. Only `kv watch` sets it.
	Version *int32 `json:"version,omitempty"`
	adminapi.Value
}

// newKVOutput returns the JSON output for a key and the result of a command on it.
func newKVOutput(key string, r kv.Result) kvOutput {
	answer := kvOutput{Schema: 1, Key: "/" + key, Found: r.Found}
	if r.Found {
		answer.Value = adminapi.NewValue(r.Value)
	}
	return answer
}

// newKVPut returns the command `kv put`, which writes a key's value.
func newKVPut(a *App, flags *Client) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "put KEY VALUE", Short: "Write a value", Args: cli.MinArgs(1, "a key and a value"),
		Example: "  quorumlab kv put a 1\n  quorumlab kv put a --file picture.png",
		RunE: func(cmd *cobra.Command, args []string) error {
			value := args[len(args)-1]
			if file != "" {
				content, err := a.readValueFile(file)
				if err != nil {
					return err
				}
				value, args = string(content), append(args, "")
			}
			if len(args) != 2 {
				return cli.UsageError(cli.HelpHint(cmd), "put needs a key, and a value or --file")
			}
			return a.runKVCommand(cmd.Context(), flags, kv.Command{Op: kv.Put, Key: args[0], Value: value})
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "write the contents of a `file`, of any kind; - is the standard input")
	return cmd
}

// readValueFile reads a value from the named file, or from the standard input if the name is "-".
// It reads one byte more than MaxValueBytes at most, which is enough to detect a value that is too
// large.
func (a *App) readValueFile(name string) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(io.LimitReader(a.In, MaxValueBytes+1))
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, cli.FileError(name, err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, MaxValueBytes+1))
	if err != nil {
		return nil, cli.FileError(name, err)
	}
	return content, nil
}

// runKVCommand executes one key-value operation on a real cluster. It prints the key's value after
// a read, or after a conditional write whose condition did not hold. The error has the exit code 1
// if the key has no value or the condition did not hold.
func (a *App) runKVCommand(ctx context.Context, flags *Client, c kv.Command) (err error) {
	if c.Key, err = ParseKey(c.Key); err != nil {
		return err
	}
	if len(c.Value) > MaxValueBytes {
		return cli.UsageError("", "a value may have at most %d bytes", MaxValueBytes)
	}
	if err := flags.Read(); err != nil {
		return err
	}
	sent := c
	sent.Key = flags.UnderChroot(c.Key)
	result, err := Execute[kv.Result](ctx, flags, sent)
	if err != nil {
		return err
	}
	answer, reads := newKVOutput(c.Key, result), c.Op == kv.Get
	done := c.Op == kv.Put || result.Swapped || c.Op == kv.Delete && result.Found
	if done {
		answer.Found, answer.Value = c.Op != kv.Delete, adminapi.Value{}
	}
	if !reads {
		answer.Done = &done
	}
	a.PrintResult(answer, func() {
		switch {
		case done:
		case result.Found:
			fmt.Fprintln(a.Out, result.Value)
		default:
			a.Hint("the key has no value")
		}
	})
	return cli.ViolatedUnless(done || reads && result.Found)
}

// newKVGet returns the command `kv get`, which prints a key's value.
func newKVGet(a *App, flags *Client) *cobra.Command {
	return &cobra.Command{
		Use: "get KEY", Short: "Read a value", Args: cli.OneArg("a key"),
		Example: "  quorumlab kv get a",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.runKVCommand(cmd.Context(), flags, kv.Command{Op: kv.Get, Key: args[0]})
		},
	}
}

// newKVDelete returns the command `kv delete`, which deletes a key.
func newKVDelete(a *App, flags *Client) *cobra.Command {
	var isRecursive bool
	cmd := &cobra.Command{
		Use: "delete KEY", Short: "Delete a key", Args: cli.OneArg("a key"),
		Long: "Delete removes a key. With --recursive it removes a znode and all below it, however many, one by one.\n" +
			"--timeout is then the longest time without progress. If it is interrupted, run it again.",
		Example: "  quorumlab kv delete a\n  quorumlab kv delete --recursive /jobs",
		RunE: func(cmd *cobra.Command, args []string) error {
			if isRecursive {
				return a.deleteAll(cmd.Context(), flags, args[0])
			}
			return a.runKVCommand(cmd.Context(), flags, kv.Command{Op: kv.Delete, Key: args[0]})
		},
	}
	cmd.Flags().BoolVar(&isRecursive, "recursive", false, "also delete all znodes below the key")
	return cmd
}

// deleteAll deletes a subtree. The error has the exit code 1 if there is none.
func (a *App) deleteAll(ctx context.Context, flags *Client, name string) error {
	key, err := ParseKey(name)
	if err != nil {
		return err
	}
	if key == "" {
		return cli.UsageError("name a subtree, such as /jobs", "the root cannot be deleted")
	}
	if err := flags.Read(); err != nil {
		return err
	}
	servers, client, err := flags.connect(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(flags.Timeout, func() { cancel(context.DeadlineExceeded) })
	defer stalled.Stop()
	var count atomic.Int64
	err = client.DeleteAll(ctx, "/"+flags.UnderChroot(key), func() {
		count.Add(1)
		stalled.Reset(flags.Timeout)
	})
	a.Hint("deleted %s", cli.Plural(int(count.Load()), "znode"))
	if err != nil {
		return flags.Explain(ctx, servers, err)
	}
	done := count.Load() > 0
	a.PrintResult(kvOutput{Schema: 1, Key: "/" + key, Done: &done}, func() {})
	return cli.ViolatedUnless(done)
}

// newKVCAS returns the command `kv cas`, which writes a value if the key has the expected one.
func newKVCAS(a *App, flags *Client) *cobra.Command {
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
			return a.runKVCommand(cmd.Context(), flags, c)
		},
	}
	cmd.Flags().BoolVar(&absent, "absent", false, "write only if there is no such key")
	return cmd
}

// newKVWatch returns the command `kv watch`, which prints the changes of a key as they happen.
func newKVWatch(a *App, flags *Client) *cobra.Command {
	var count int
	cmd := &cobra.Command{
		Use: "watch KEY", Short: "Show the changes of a key as they happen", Args: cli.OneArg("a key"),
		Long: "Watch prints the value of a key, and then a line for each change, until it is interrupted. If the\n" +
			"node fails, it asks another one. Of changes in quick succession it may show only the last, as with\n" +
			"ZooKeeper.",
		Example: "  quorumlab kv watch a",
		RunE: func(cmd *cobra.Command, args []string) error {
			return flags.Watch(cmd.Context(), args[0], func(key string, now zkclient.Znode) bool {
				result := kv.Result{Found: now.Exists, Value: now.Data}
				answer, text := newKVOutput(key, result), describeValue(key, result)
				if now.Exists {
					answer.Version, text = &now.Version, fmt.Sprint(text, ", version ", now.Version)
				}
				if a.JSON { // Each change is one line.
					encoder := json.NewEncoder(a.Out)
					encoder.SetEscapeHTML(false)
					encoder.Encode(answer)
				} else {
					fmt.Fprintln(a.Out, text)
				}
				count--
				return count != 0
			})
		},
	}
	cmd.Flags().IntVar(&count, "count", 0, "stop after this number of lines")
	return cmd
}

// Watch calls onChange with a key's current value, and then with each new value, until onChange
// returns false or ctx is canceled.
func (f *Client) Watch(ctx context.Context, name string, onChange func(key string, now zkclient.Znode) bool) error {
	key, err := ParseKey(name)
	if err != nil {
		return err
	}
	if err := f.Read(); err != nil {
		return err
	}
	servers, z, err := f.connect(ctx)
	if err != nil {
		return err
	}
	defer z.Close()
	err = z.Watch(ctx, "/"+f.UnderChroot(key), func(now zkclient.Znode) bool { return onChange(key, now) })
	if ctx.Err() != nil {
		return nil // An interrupt is the normal end of a watch.
	}
	return f.Explain(ctx, servers, err)
}

// describeValue returns a phrase that states the value of a key, or that it has none.
func describeValue(key string, r kv.Result) string {
	if !r.Found {
		return "/" + key + " has no value"
	}
	return fmt.Sprintf("/%s = %q", key, r.Value)
}

// MaxValueBytes is the size of the largest value that the command-line client will store under a
// key. It is about what servers accept by default.
const MaxValueBytes = 1 << 20

// SessionTimeout is the ZooKeeper session timeout of the command-line clients, and so how long the
// servers keep the session of one that was killed.
const SessionTimeout = 10 * time.Second

// Execute sends a key-value operation or transaction to a real cluster, and waits at most --timeout
// for its result, which has the type R. It uses ZooKeeper's client protocol, unless the cluster runs
// another protocol.
func Execute[R any](ctx context.Context, f *Client, command protocols.Command) (result R, err error) {
	ctx, cancel := context.WithTimeout(ctx, f.Timeout)
	defer cancel()
	var untyped protocols.Result
	servers, client, err := f.connect(ctx)
	if errors.Is(err, ErrNoZnodes) {
		err = f.OverHTTP(ctx, func(ctx context.Context, servers []string) (err error) {
			untyped, err = adminapi.NewCommandClient(servers, adminapi.RetryOptions{}).Do(ctx, command)
			return err
		})
		result, _ = untyped.(R)
		return result, err
	}
	if err != nil {
		return result, err
	}
	defer client.Close()
	untyped, err = client.Do(ctx, command)
	result, _ = untyped.(R)
	return result, f.Explain(ctx, servers, err)
}
