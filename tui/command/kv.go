package command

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

	"quorumlab/network/tcp/cluster"
	"quorumlab/network/tcp/door"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/scenarios/real"
)

// kvFlags say which cluster is asked, and for how long.
type kvFlags struct {
	dir     string
	servers []string
	timeout time.Duration
	asJSON  bool
}

// newKV makes `kv` with its verbs: a client of a real cluster.
func newKV(l *lab) *cobra.Command {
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
	f := cmd.PersistentFlags()
	f.StringVar(&flags.dir, "dir", "", "the cluster's `folder`")
	f.StringSliceVar(&flags.servers, "servers", nil, "`addresses` of servers, host:port,…")
	f.DurationVar(&flags.timeout, "timeout", 15*time.Second, "how long to keep trying")
	f.BoolVar(&flags.asJSON, "json", false, "print one JSON object")
	return family(cmd, " of kv",
		newKVPut(l, flags), newKVGet(l, flags), newKVDelete(l, flags), newKVCAS(l, flags), newKVWatch(l, flags), newKVTxn(l, flags), newKVLock(l, flags))
}

// serversOf returns the servers that are given, or those of a cluster that runs on this machine.
func serversOf(ctx context.Context, given []string, dir string) ([]string, error) {
	for _, server := range given {
		if _, _, err := net.SplitHostPort(server); err != nil {
			return nil, usage("for example --servers 127.0.0.1:4101", "%q is not an address: use host:port", server)
		}
	}
	if len(given) > 0 {
		return given, nil
	}
	c, err := locate(dir)
	if err != nil {
		return nil, err
	}
	if !cluster.Znodes(c.Protocol) {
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

// ask runs a request against the cluster, within the time limit.
func (f *kvFlags) ask(ctx context.Context, ask func(context.Context, real.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	if c, err := locate(f.dir); len(f.servers) == 0 && err == nil && !cluster.Znodes(c.Protocol) {
		if err := c.runs(ctx); err != nil {
			return err
		}
		return kvError(ctx, c.Doors(), ask(ctx, door.NewClient(c.Doors(), door.ClientOptions{})))
	}
	servers, z, err := f.connect(ctx)
	if err != nil {
		return err
	}
	defer z.close()
	return kvError(ctx, servers, ask(ctx, z))
}

// kvError adds an exit code and a hint to a client error.
func kvError(ctx context.Context, servers []string, err error) error {
	_, unknown := errors.AsType[*door.UnknownError](err)
	switch {
	case err == nil:
		return nil
	case unknown:
		return &exit{code: exitInconclusive, err: err}
	case ctx.Err() != nil:
		return unanswered(servers, err)
	case errors.Is(err, zk.ErrNotEmpty):
		return usage("delete those first", "there are other keys below this one")
	case errors.Is(err, zk.ErrNoAuth):
		return usage("", "the znode's access rules forbid it")
	case errors.Is(err, zk.ErrNoChildrenForEphemerals):
		return usage("", "the parent znode ends with its client's session, and can have no children")
	}
	return &exit{code: exitUsage, err: err}
}

// keyOf returns the key for a name, which may begin with a slash like a path.
func keyOf(key string) (string, error) {
	name := strings.TrimPrefix(key, "/")
	for part := range strings.SplitSeq(name, "/") {
		if key != "/" && (part == "" || part == "." || part == "..") || strings.ContainsFunc(part, unicode.IsControl) {
			return "", usage("for example jobs/17", "%q is not a key: use names separated by /", key)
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
	// Version is how often the value was replaced since the key was made.
	Version *int32 `json:"version,omitempty"`
	door.Value
}

// answerOf tells what a key has.
func answerOf(key string, now znode) kvAnswer {
	answer := kvAnswer{Schema: 1, Key: "/" + key, Found: now.found}
	if now.found {
		answer.Value = door.ValueOf(now.value)
		if now.version != unversioned {
			answer.Version = &now.version
		}
	}
	return answer
}

// unversioned is the version of a value that was reported without one.
const unversioned = -1

// seen returns what a result says about its key.
func seen(r machine.Result) znode { return znode{found: r.Found, value: r.Value, version: unversioned} }

// printValue prints the value that a key has.
func (l *lab) printValue(now znode) {
	if now.found {
		fmt.Fprintln(l.out, now.value)
	} else {
		l.hint("the key has no value")
	}
}

func newKVPut(l *lab, flags *kvFlags) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "put KEY VALUE", Short: "Write a value", Args: atLeast(1, "a key and a value"),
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
				return usage(helpHint(cmd), "put needs a key, and a value or --file")
			}
			return l.change(cmd.Context(), flags, machine.Command{Op: machine.Put, Key: args[0], Value: value}, nil)
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "write the contents of a `file`, of any kind; - is the standard input")
	return cmd
}

// content returns the beginning of a file to be used as a value: enough to detect that it
// is too large.
func (l *lab) content(name string) ([]byte, error) {
	if name == "-" {
		return io.ReadAll(io.LimitReader(l.in, valueMost+1))
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, fileError(name, err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, valueMost+1))
	if err != nil {
		return nil, fileError(name, err)
	}
	return content, nil
}

// change applies a command to a key, provided the key has the given version (unless that is
// nil), and reports what the key held if the condition failed.
func (l *lab) change(ctx context.Context, flags *kvFlags, c machine.Command, version *int32) error {
	var err error
	if c.Key, err = keyOf(c.Key); err != nil {
		return err
	}
	if len(c.Value) > valueMost {
		return usage("", "a value may have at most %d bytes", valueMost)
	}
	var now znode
	var done bool
	err = flags.ask(ctx, func(ctx context.Context, client real.Client) error {
		if version != nil {
			done, now, err = replaceVersion(ctx, client, c, *version)
			return err
		}
		got, err := client.Do(ctx, c)
		if err != nil {
			return err
		}
		result := got.(machine.Result)
		done, now = c.Op == machine.Put || result.Swapped || c.Op == machine.Delete && result.Found, seen(result)
		return nil
	})
	if err != nil {
		return err
	}
	answer := kvAnswer{Schema: 1, Key: "/" + c.Key, Found: c.Op != machine.Delete}
	if !done {
		answer = answerOf(c.Key, now)
	}
	answer.Done = &done
	l.show(flags.asJSON, answer, func() {
		if !done {
			l.printValue(now)
		}
	})
	return heldIf(done)
}

// replaceVersion replaces a value that has the given version, or returns what the key holds.
func replaceVersion(ctx context.Context, client real.Client, c machine.Command, version int32) (done bool, now znode, err error) {
	z, versioned := client.(*znodes)
	if !versioned {
		return false, now, usage("compare the value instead", "the lab's protocols have no versions")
	}
	refused, err := z.write(ctx, tree.Operation{Parts: []tree.Operation{{Op: tree.SetData, Path: "/" + c.Key, Data: c.Value, Version: version}}})
	if refused {
		now, err = look(ctx, client, c.Key)
	}
	return !refused, now, err
}

// look returns what a key has.
func look(ctx context.Context, client real.Client, key string) (now znode, err error) {
	if z, versioned := client.(*znodes); versioned {
		err = z.follow(ctx, "/"+key, func(first znode) bool {
			now = first
			return false
		})
		return now, err
	}
	got, err := client.Do(ctx, machine.Command{Op: machine.Get, Key: key})
	if err != nil {
		return now, err
	}
	return seen(got.(machine.Result)), nil
}

func newKVGet(l *lab, flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use: "get KEY", Short: "Read a value", Args: exactlyOne("a key"),
		Example: "  quorumlab kv get a",
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := keyOf(args[0])
			if err != nil {
				return err
			}
			var now znode
			err = flags.ask(cmd.Context(), func(ctx context.Context, client real.Client) (err error) {
				now, err = look(ctx, client, key)
				return err
			})
			if err != nil {
				return err
			}
			l.show(flags.asJSON, answerOf(key, now), func() { l.printValue(now) })
			return heldIf(now.found)
		},
	}
}

func newKVDelete(l *lab, flags *kvFlags) *cobra.Command {
	return &cobra.Command{
		Use: "delete KEY", Short: "Delete a key", Args: exactlyOne("a key"),
		Example: "  quorumlab kv delete a",
		RunE: func(cmd *cobra.Command, args []string) error {
			return l.change(cmd.Context(), flags, machine.Command{Op: machine.Delete, Key: args[0]}, nil)
		},
	}
}

func newKVCAS(l *lab, flags *kvFlags) *cobra.Command {
	var absent bool
	var version int32
	cmd := &cobra.Command{
		Use: "cas KEY EXPECT VALUE", Short: "Write a value if the key has the expected one", Args: atLeast(2, "a key, the expected value and a new one"),
		Long: "Cas writes a value if the key has the value EXPECT; with --version (and without EXPECT) if its value\n" +
			"has that version, which `get --json` prints; with --absent if there is no such key. Otherwise it\n" +
			"prints the value that the key has, and the exit code is 1.",
		Example: "  quorumlab kv cas a 1 2\n  quorumlab kv cas --version 3 a 2\n  quorumlab kv cas --absent lock me",
		RunE: func(cmd *cobra.Command, args []string) error {
			c := machine.Command{Op: machine.CAS, Key: args[0], Value: args[len(args)-1], Absent: absent}
			versioned := cmd.Flags().Changed("version")
			switch {
			case absent && versioned:
				return usage(helpHint(cmd), "an absent key has no version")
			case (absent || versioned) && len(args) != 2:
				return usage(helpHint(cmd), "cas --absent, or --version, needs a key and a value")
			case versioned:
				return l.change(cmd.Context(), flags, c, &version)
			case absent:
			case len(args) != 3:
				return usage(helpHint(cmd), "cas needs a key, the expected value and a new one")
			default:
				c.Expect = args[1]
			}
			return l.change(cmd.Context(), flags, c, nil)
		},
	}
	cmd.Flags().BoolVar(&absent, "absent", false, "write only if there is no such key")
	cmd.Flags().Int32Var(&version, "version", 0, "the `version` that the key must have")
	return cmd
}

func newKVWatch(l *lab, flags *kvFlags) *cobra.Command {
	var count int
	cmd := &cobra.Command{
		Use: "watch KEY", Short: "Show the changes of a key as they happen", Args: exactlyOne("a key"),
		Long: "Watch prints the value of a key, and then a line for each change, until it is interrupted. If the\n" +
			"node fails, it asks another one. Of changes in quick succession it may show only the last, as with\n" +
			"ZooKeeper.",
		Example: "  quorumlab kv watch a",
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := keyOf(args[0])
			if err != nil {
				return err
			}
			left := count
			return flags.follow(cmd.Context(), key, func(now znode) bool {
				l.tellChange(flags, key, now)
				left--
				return left != 0
			})
		},
	}
	cmd.Flags().IntVar(&count, "count", 0, "end after so many lines")
	return cmd
}

// connect opens a session with the cluster, and returns its servers. The caller must close the session.
func (f *kvFlags) connect(ctx context.Context) (servers []string, z *znodes, err error) {
	if servers, err = serversOf(ctx, f.servers, f.dir); err == nil {
		z, err = openZnodes(ctx, servers, f.timeout, requestMost, net.DialTimeout)
	}
	return servers, z, err
}

// follow reports a key's value, and then each change to it, until tell returns false or it is interrupted.
func (f *kvFlags) follow(ctx context.Context, key string, tell func(znode) bool) error {
	servers, z, err := f.connect(ctx)
	if err != nil {
		return err
	}
	defer z.close()
	err = z.follow(ctx, "/"+key, tell)
	if ctx.Err() != nil {
		return nil // as it has to be
	}
	return kvError(ctx, servers, err)
}

func (l *lab) tellChange(flags *kvFlags, key string, now znode) {
	switch {
	case flags.asJSON:
		encoder := json.NewEncoder(l.out)
		encoder.SetEscapeHTML(false)
		encoder.Encode(answerOf(key, now))
	case !now.found:
		fmt.Fprintf(l.out, "/%s has no value\n", key)
	case now.version == unversioned:
		fmt.Fprintf(l.out, "/%s = %q\n", key, now.value)
	default:
		fmt.Fprintf(l.out, "/%s = %q, version %d\n", key, now.value, now.version)
	}
}
