package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/sim"
)

// sessionTimeout is the session timeout of a scenario's ZooKeeper clients. It is so short that they leave
// a partitioned or paused server while the fault lasts.
const sessionTimeout = 2 * time.Second

// connectZooKeeper returns a ZooKeeper client of servers (host:port), which closes when ctx is
// canceled. reads says how it reads a key, as the setting of that name in a foreign.Server does.
func connectZooKeeper(ctx context.Context, servers []string, reads string) *zkclient.Client {
	return zkclient.Connect(ctx, zkclient.Options{
		Servers: func() []string { return servers }, FirstServer: rand.IntN(len(servers)), SessionTimeout: sessionTimeout,
		LocalReads: reads == foreign.LocalReads, ConfirmsReads: reads == foreign.ConfirmedReads,
	})
}

// timeoutClient is a Client that gives each command a time limit.
type timeoutClient struct {
	Client
	timeout time.Duration
}

// Do executes a command, and gives up after the client's timeout.
func (c timeoutClient) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	return c.Client.Do(ctx, command)
}

// These constants name what the client processes use in a scenario that tests a ZooKeeper lock.
const (
	// lockPath is the znode of the lock for which a scenario's client processes compete.
	lockPath = "/lock"
	// fencedKey is the key that a scenario's lock clients write while they hold their lock. Its
	// value begins with the last writer's fencing token.
	fencedKey = "fenced"
)

// lockApplicationArguments returns the command-line arguments for a process that repeatedly takes a
// lock at the given ZooKeeper servers. The scenario's parameters say how long it holds the lock,
// and how long it pauses afterwards.
func lockApplicationArguments(setup *sim.Setup, servers []string) []string {
	duration := func(parameter string) string {
		ticks, _ := strconv.Atoi(setup.Parameters[parameter]) // The protocol has validated the number.
		return (time.Duration(ticks) * setup.Tick).String()
	}
	return []string{"kv", "lock", "--servers", strings.Join(servers, ","), "--hold", duration("hold"), "--rest", duration("rest")}
}

// RunLockApplication is the main function of a scenario's lock client process. Until ctx is
// canceled, it repeatedly acquires a lock at the ZooKeeper servers (host:port), keeps it for
// holdTime, and pauses for restTime. While it holds the lock, it writes to a resource with its
// fencing token.
//
// It prints each acquisition, release and write to out as a line of JSON, for the process that runs
// the scenario to check.
func RunLockApplication(ctx context.Context, servers []string, holdTime, restTime time.Duration, out io.Writer) {
	a := &lockApplication{out: out, resource: connectZooKeeper(ctx, servers, foreign.SyncReads)}
	lock := &recipes.ZnodeLock{Session: zkclient.NewSession(len(servers), sessionTimeout), Path: lockPath, Kind: "lock"}
	app, stopWriting := zkclient.NewApplication(&recipes.LockClient{Lock: lock, HoldTime: holdTime, RestTime: restTime}, servers), func() {}
	app.OnNote = func(note protocols.Note) {
		if note.Kind != protocols.LockAcquired && note.Kind != protocols.LockReleased {
			return
		}
		stopWriting()
		a.report(note.Kind, lockPath, note.Term, 0)
		if note.Kind == protocols.LockAcquired {
			var holdCtx context.Context
			holdCtx, stopWriting = context.WithCancel(ctx)
			go func() {
				for holdCtx.Err() == nil && a.writeFenced(note.Term) == nil {
					tcp.Sleep(holdCtx, restTime)
				}
			}()
		}
	}
	app.Run(ctx)
}

// lockApplication is the state of a client process that repeatedly takes a lock and writes to a
// resource with its fencing token.
type lockApplication struct {
	out io.Writer
	// resource is a second ZooKeeper session, through which the process writes the data that the
	// lock protects. It outlives the lock's session, as a connection to a database would, so only
	// the fencing token protects that data from a paused lock holder.
	resource *zkclient.Client
}

// report prints an event of this user of a distributed lock as one line of JSON, with the current
// time. path is the znode concerned, and token is the fencing token. After a write to the resource
// that the lock protects, version is that resource's new version; otherwise it is 0.
func (a *lockApplication) report(kind protocols.NoteKind, path string, token, version uint64) {
	json.NewEncoder(a.out).Encode(applicationNote{At: time.Now(), Kind: kind, Text: path, Term: token, Slot: version})
}

// writeFenced writes a lock holder's fencing token to the znode that stands for the resource
// protected by the lock. It then reports that the token was accepted, along with the znode's new
// version. It returns an error if a higher token has been written before.
func (a *lockApplication) writeFenced(token uint64) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*sessionTimeout)
	defer cancel()
	put := kv.Command{Op: kv.Put, Key: fencedKey, Value: fmt.Sprint(token, time.Now().UnixNano())}
	for {
		current, err := a.resource.ReadAll(ctx, zookeeper.ReadOperation(put))
		if err != nil {
			return err
		}
		var lastToken uint64
		resource := current[1] // The first result is that of the guard znode.
		if fmt.Sscan(resource.Data, &lastToken); lastToken > token {
			return fmt.Errorf("token %d is stale: token %d has already written", token, lastToken)
		}
		write, _, _ := zookeeper.WriteOperation(put, current)
		if conflict, err := a.resource.WriteAll(ctx, write); err != nil {
			return err
		} else if !conflict {
			version := uint64(0)
			if resource.Code == tree.OK {
				version = uint64(resource.Stat.Version) + 1
			}
			a.report(protocols.TokenAccepted, "/"+fencedKey, token, version)
			return nil
		}
	}
}
