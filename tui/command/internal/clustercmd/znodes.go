package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/network/server/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// sessionTimeout is how long servers keep the session of a program that was killed.
const sessionTimeout = 10 * time.Second

// znodes is a session with servers that speak ZooKeeper's protocol, until its context ends.
type znodes struct {
	*zk.Conn
	release  func() bool
	opened   <-chan struct{} // closed when there is a session
	stale    bool            // it reads what its server has, which may be old
	patience time.Duration   // bounds each command, unless it is 0
}

// mute drops the client library's logs: failures are reported as errors.
type mute struct{}

func (mute) Printf(string, ...any) {}

// connectZnodes starts opening a session with one of the servers (host:port), which drop it
// after some time without a sign of life.
func connectZnodes(ctx context.Context, servers []string, silence time.Duration, dial zk.Dialer) (*znodes, error) {
	opened := make(chan struct{})
	open := sync.OnceFunc(func() { close(opened) })
	conn, _, err := zk.Connect(servers, silence, zk.WithDialer(func(network, address string, timeout time.Duration) (net.Conn, error) {
		conn, err := dial(network, address, timeout)
		return &greeted{conn, silence / 2}, err
	}), zk.WithLogger(mute{}), zk.WithLogInfo(false), zk.WithMaxBufferSize(16*requestMost), zk.WithMaxConnBufferSize(requestMost),
		zk.WithEventCallback(func(event zk.Event) {
			if event.State == zk.StateHasSession {
				open()
			}
		}))
	if err != nil {
		return nil, err
	}
	return &znodes{Conn: conn, release: context.AfterFunc(ctx, conn.Close), opened: opened}, nil
}

// greeted is a connection whose server must greet within a time limit: the library would
// wait for a paused or cut-off server until the session is over.
type greeted struct {
	net.Conn
	within time.Duration
}

// SetReadDeadline implements net.Conn. The first one is for the greeting.
func (g *greeted) SetReadDeadline(t time.Time) error {
	if g.within > 0 {
		t, g.within = time.Now().Add(g.within), 0
	}
	return g.Conn.SetReadDeadline(t)
}

// openZnodes opens a session with one of the servers (host:port) within a time limit.
func openZnodes(ctx context.Context, servers []string, within time.Duration, dial zk.Dialer) (*znodes, error) {
	z, err := connectZnodes(ctx, servers, sessionTimeout, dial)
	if err != nil {
		return nil, err
	}
	soon, late := time.After(time.Second), time.After(within)
	for {
		select {
		case <-z.opened:
			return z, nil
		case <-soon: // servers that have no leader yet, or none that speak ZooKeeper
			if err = notZooKeeper(ctx, servers); err == nil {
				continue
			}
		case <-late:
			err = unanswered(servers, context.DeadlineExceeded)
		case <-ctx.Done():
			err = unanswered(servers, context.Cause(ctx))
		}
		z.close()
		return nil, err
	}
}

// close ends the session.
func (z *znodes) close() {
	if z.release() {
		z.Close()
	}
}

// unanswered is the error for a request not answered in time.
func unanswered(servers []string, why error) error {
	return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("no node serves at %s: %w\n  hint: `quorumlab cluster status` shows which nodes run. Without a majority none serves; a node also rejects connections above its limit per client address (maxClientCnxns)", strings.Join(servers, ", "), why)}
}

// notZooKeeper checks whether the server asked is another protocol's gateway.
func notZooKeeper(ctx context.Context, servers []string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, server := range servers {
		// The admin address of a zookeeper node answers this too.
		if status, err := admin.AskStatus(ctx, server); err == nil && !nodeconfig.Znodes(status.Protocol) {
			return otherProtocol(server, status.Protocol)
		}
	}
	return nil
}

// otherProtocol is the error for asking a gateway for znodes.
func otherProtocol(server, protocol string) error {
	return cli.UsageError(fmt.Sprintf("ask its gateway: curl http://%s/v1/kv/a\n"+
		"        or start a cluster for ZooKeeper's clients: quorumlab cluster up --dir /tmp/q (on Paxos: --protocol zookeeper-paxos)", server),
		"the node at %s runs %s for the lab, and has no znodes", server, protocol)
}

// ask retries until it gets an answer, possibly from another server. Lost means that an earlier
// attempt may have been executed. The error is then nil, the servers' error, or the context's.
func (z *znodes) ask(ctx context.Context, request func() error) (lost bool, err error) {
	for {
		err := request()
		_, broken := errors.AsType[net.Error](err)
		switch {
		case err == nil:
			return lost, nil
		case ctx.Err() != nil:
			return true, context.Cause(ctx)
		case errors.Is(err, zk.ErrNoServer): // it was not sent
		case broken, errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrSessionExpired), errors.Is(err, zk.ErrSessionMoved):
			lost = true
		default:
			return lost, err
		}
	}
}

// Do implements real.Client: it keeps keys in znodes. A command takes effect once, whatever
// fails, because every write carries the version that was read.
func (z *znodes) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(z.patience, math.MaxInt64))
	defer cancel()
	for {
		read, err := z.read(ctx, zookeeper.Reading(command))
		if err != nil {
			return nil, err
		}
		write, result, changes := zookeeper.Writing(command, read)
		if _, one := command.(kv.Command); one && !changes {
			return result, nil
		}
		if overtaken, err := z.write(ctx, write); !overtaken {
			return result, err
		}
	}
}

// read answers the parts of a MultiRead in order, from the latest state unless z is stale.
func (z *znodes) read(ctx context.Context, read tree.Operation) ([]tree.Result, error) {
	answers := make([]tree.Result, len(read.Parts))
	for i, part := range read.Parts {
		_, err := z.ask(ctx, func() error {
			if i == 0 && !z.stale {
				if _, err := z.Sync(part.Path); err != nil {
					return err
				}
			}
			answers[i] = tree.Result{}
			if part.Op != tree.GetData { // who may not read it can still write below it
				there, _, err := z.Exists(part.Path)
				if !there {
					answers[i].Code = tree.NoNode
				}
				return err
			}
			value, stat, err := z.Get(part.Path)
			if err == nil {
				answers[i].Data, answers[i].Stat.Version = string(value), stat.Version
			} else if errors.Is(err, zk.ErrNoNode) {
				answers[i].Code, err = tree.NoNode, nil
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// write applies the parts of a Multi atomically, at most once: each depends on what was read. Overtaken:
// none was applied, because something has changed since. A door.UnknownError means that they may have been.
func (z *znodes) write(ctx context.Context, write tree.Operation) (overtaken bool, err error) {
	var requests []any
	for _, part := range write.Parts {
		switch part.Op {
		case tree.Create:
			requests = append(requests, &zk.CreateRequest{Path: part.Path, Data: []byte(part.Data), Acl: zk.WorldACL(zk.PermAll)})
		case tree.SetData:
			requests = append(requests, &zk.SetDataRequest{Path: part.Path, Data: []byte(part.Data), Version: part.Version})
		case tree.Delete:
			requests = append(requests, &zk.DeleteRequest{Path: part.Path, Version: part.Version})
		default:
			requests = append(requests, &zk.CheckVersionRequest{Path: part.Path, Version: part.Version})
		}
	}
	lost, err := z.ask(ctx, func() error {
		_, err := z.Multi(requests...)
		return err
	})
	// These are the library's equivalents of zookeeper.Overtaken.
	overtaken = errors.Is(err, zk.ErrBadVersion) || errors.Is(err, zk.ErrNodeExists) || errors.Is(err, zk.ErrNoNode)
	switch {
	case lost && overtaken:
		return false, &admin.UnknownError{Why: errors.New("the connection broke, and the znode was changed by this write or another")}
	case lost && err != nil:
		return false, &admin.UnknownError{Why: err}
	case overtaken:
		return true, nil
	}
	return false, err
}

// znode is what a path has.
type znode struct {
	kv.Result       // Found and Value
	version   int32 // how often the value was replaced
	zxid      int64 // of the last change
}

// follow reports a path's value, and then each change to it, until tell returns false or
// the context ends.
func (z *znodes) follow(ctx context.Context, path string, tell func(znode) bool) error {
	for last, first := (znode{}), true; ; first = false {
		var now znode
		var news <-chan zk.Event
		_, err := z.ask(ctx, func() error {
			if first {
				if _, err := z.Sync(path); err != nil {
					return err
				}
			}
			value, stat, changed, err := z.GetW(path)
			if now, news = (znode{}), changed; err == nil {
				now = znode{Result: kv.Result{Found: true, Value: string(value)}, version: stat.Version, zxid: stat.Mzxid}
			} else if errors.Is(err, zk.ErrNoNode) {
				var found bool
				if found, _, news, err = z.ExistsW(path); found {
					return zk.ErrNoServer // it was made between the two: look again
				}
			}
			return err
		})
		if err != nil {
			return err
		}
		if (first || now.Found != last.Found || now.zxid != last.zxid) && !tell(now) {
			return nil
		}
		last = now
		select {
		case <-news:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
