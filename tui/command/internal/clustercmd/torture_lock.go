package clustercmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/cobra"

	"quorumlab/network/server/zkport"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/scenarios/cluster"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// zookeeperClients are a scenario's clients of the coordination service, on real servers.
type ZookeeperClients struct{}

// briefSession is how long their sessions last without a sign of life: short enough that
// they leave a cut-off or paused server while the fault lasts.
const briefSession = 2 * time.Second

// Open implements real.Service.
func (ZookeeperClients) Open(ctx context.Context, setup *sim.Setup, servers []string, patience time.Duration) (cluster.Client, error) {
	z, err := connectZnodes(ctx, servers, briefSession, net.DialTimeout)
	if err != nil {
		return nil, err
	}
	z.stale, z.patience = setup.Parameters["reads"] == "local", patience
	return z, nil
}

const (
	lockPath = "/lock"
	// fencedKey is what the lock protects: it holds the last writer's fencing token.
	fencedKey = "fenced"
)

// Application implements real.Service: one that takes locks is `kv lock`, and all others only do what they are asked.
func (ZookeeperClients) Application(recipe string, setup *sim.Setup, servers []string) []string {
	if recipe != "lock" {
		return nil
	}
	ticks := func(parameter string) string {
		count, _ := strconv.Atoi(setup.Parameters[parameter]) // a node was made of it
		return (time.Duration(count) * setup.Tick).String()
	}
	return []string{"kv", "lock", "--servers", strings.Join(servers, ","), "--hold", ticks("hold"), "--rest", ticks("rest")}
}

// lockUser is a scenario application that takes a lock in turn with others, and writes while holding it.
type lockUser struct {
	hold, rest time.Duration
	out        io.Writer
	// store is a session for what the lock protects. It outlives the lock's session, as a
	// database would: only the token protects it from a holder that was paused.
	store *znodes
}

// newKVLock makes `kv lock`, for `torture`.
func newKVLock(l *app, flags *kvFlags) *cobra.Command {
	user := lockUser{out: l.Out}
	cmd := &cobra.Command{
		Use: "lock", Short: "Take turns with a lock until the standard input ends, and print what happens", Hidden: true, Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			ctx, end := context.WithCancel(cmd.Context())
			defer end()
			go func() {
				io.Copy(io.Discard, l.In)
				end()
			}()
			if user.store, err = connectZnodes(ctx, flags.servers, briefSession, net.DialTimeout); err != nil {
				return err
			}
			return user.live(ctx, &recipeFlags{kvFlags: *flags, session: briefSession})
		},
	}
	cmd.Flags().DurationVar(&user.hold, "hold", time.Second, "how long to hold it")
	cmd.Flags().DurationVar(&user.rest, "rest", time.Second, "how long to wait before the next turn")
	return cmd
}

func (u *lockUser) note(kind protocols.NoteKind, text string, term, slot uint64) {
	json.NewEncoder(u.out).Encode(cluster.Noted{At: time.Now(), Kind: kind, Text: text, Term: term, Slot: slot})
}

// live runs the application, which works whenever it holds the lock.
func (u *lockUser) live(ctx context.Context, flags *recipeFlags) error {
	servers, session, err := flags.open(ctx)
	if err != nil {
		return err
	}
	lock := &recipes.ZnodeLock{Session: session, Path: lockPath, Kind: "lock"}
	app, stop := zkport.NewApplication(&recipes.Holder{Lock: lock, Hold: u.hold, Rest: u.rest}, servers), func() {}
	app.Noted = func(n protocols.Note) {
		if n.Kind != notes.LockAcquired && n.Kind != notes.LockReleased {
			return
		}
		stop()
		u.note(n.Kind, lockPath, n.Term, 0)
		if n.Kind == notes.LockAcquired {
			var working context.Context
			working, stop = context.WithCancel(ctx)
			go u.work(working, n.Term)
		}
	}
	app.Run(ctx)
	return nil
}

// work writes to what the lock protects, until the context ends or a later token has been written.
func (u *lockUser) work(ctx context.Context, token uint64) {
	for ctx.Err() == nil && u.admit(token) == nil {
		tcp.Rest(ctx, u.rest)
	}
}

// admit writes a token to what the lock protects, unless it has seen a later one.
func (u *lockUser) admit(token uint64) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*briefSession)
	defer cancel()
	put := kv.Command{Op: kv.Put, Key: fencedKey, Value: fmt.Sprint(token, time.Now().UnixNano())}
	for {
		was, err := u.store.read(ctx, zookeeper.Reading(put))
		if err != nil {
			return err
		}
		var last uint64
		fenced := was[1] // after the guard
		if fmt.Sscan(fenced.Data, &last); last > token {
			return fmt.Errorf("token %d is too late: token %d has already written", token, last)
		}
		write, _, _ := zookeeper.Writing(put, was)
		if overtaken, err := u.store.write(ctx, write); err != nil {
			return err
		} else if !overtaken {
			version := uint64(0)
			if fenced.Code == tree.OK {
				version = uint64(fenced.Stat.Version) + 1
			}
			u.note(notes.TokenAccepted, "/"+fencedKey, token, version)
			return nil
		}
	}
}

// Silence implements real.Service.
func (ZookeeperClients) Silence() time.Duration { return briefSession }

// Left implements real.Service.
func (ZookeeperClients) Left(ctx context.Context, servers []string) (names []string, err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	z, err := connectZnodes(ctx, servers, briefSession, net.DialTimeout)
	if err != nil {
		return nil, err
	}
	_, err = z.ask(ctx, func() error {
		if _, err := z.Sync(lockPath); err != nil {
			return err
		}
		names, _, err = z.Children(lockPath)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		err = nil
	}
	return names, err
}
