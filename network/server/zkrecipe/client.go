// Package zkrecipe runs programs under the ZooKeeper recipes of package recipes, against real
// servers: under a lock, as the elected leader, or on a schedule on one machine of many. The
// recipes are the same nodes that the simulator runs. This package adds the processes, the wall
// clock and the files.
package zkrecipe

import (
	"context"
	"iter"
	"sync"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// A Client runs a user's program under the control of a ZooKeeper ensemble: while holding a lock,
// as the elected leader, or on a schedule on one machine of many.
type Client struct {
	// Servers holds the client addresses of the ZooKeeper servers, as host:port.
	Servers []string
	// Access holds the TLS configuration, the login and the ACL for new znodes. If a server rejects the
	// login or denies a permission, the program is stopped, and the error is a zkclient.Error.
	Access zkclient.Access
	// SessionTimeout is how long the servers are asked to wait for this process if it goes silent.
	SessionTimeout time.Duration
	// Logf tells the user about a long wait, a lost leadership or an alert. It must not be nil.
	Logf func(format string, args ...any)
}

// newSession returns a ZooKeeper session for the client's servers.
func (c Client) newSession() zookeeper.Session {
	return zkclient.NewSession(len(c.Servers), c.SessionTimeout)
}

// turn is a period during which this process holds a lock or runs a scheduled job. Its number is
// the fencing token of the lock, or the time at which the job was due.
type turn struct {
	ctx    context.Context // ctx is canceled when the turn ends.
	end    context.CancelFunc
	number uint64
}

// turns runs client, a ZooKeeper client that competes for a lock or a scheduled job, and iterates
// over its turns. A turn is a period in which the client holds the lock or runs the job. Each
// iteration yields a context that is canceled when the turn ends, and the turn's number: the lock's
// fencing token or the job's due time. The session is closed when the loop ends.
//
// turnNumber must return the number of the current turn, or 0 between turns. waitMessage returns
// the text to show the user if no turn has begun after two seconds.
func (c Client) turns(ctx context.Context, client *zkclient.Application, session *zookeeper.Session, waitMessage func() string, turnNumber func() uint64) iter.Seq2[context.Context, uint64] {
	return func(yield func(context.Context, uint64) bool) {
		current, next := turn{end: func() {}}, make(chan turn, 1)
		client.AfterStep = func() {
			now := turnNumber()
			if now == current.number {
				return
			}
			current.end()
			select {
			case <-next: // That turn ended before it was yielded.
			default:
			}
			current = turn{number: now}
			current.ctx, current.end = context.WithCancel(ctx)
			if now != 0 {
				next <- current
			}
		}
		runCtx, end := context.WithCancel(context.WithoutCancel(ctx))
		var running sync.WaitGroup
		running.Go(func() { client.Run(runCtx) })
		defer running.Wait()
		defer end()
		slowStart := time.After(2 * time.Second)
		for {
			select {
			case t := <-next:
				if slowStart = nil; !yield(t.ctx, t.number) {
					return
				}
			case <-slowStart:
				client.Do(func(time.Duration, *protocols.Effects) {
					if session.Connected {
						c.Logf("%s", waitMessage())
					} else {
						c.Logf("no server answers yet; still trying")
					}
				})
			case <-ctx.Done():
				return
			}
		}
	}
}
