package load

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols/zookeeper/tree"
)

// ZooKeeperWorkload describes reads and writes of the znodes below /bench, for any servers that
// speak ZooKeeper's protocol.
type ZooKeeperWorkload struct {
	// Servers returns the current client addresses of the servers, as host:port.
	Servers func() []string
	// Sessions is the number of ZooKeeper sessions.
	Sessions int
	// SessionTimeout is the timeout that each session requests.
	SessionTimeout time.Duration
	// Access holds the TLS configuration, the login and the ACL for new znodes.
	Access zkclient.Access
	// InFlight is how many requests of each session can be in flight at once.
	InFlight int
	// Keys is the number of znodes.
	Keys int
	// ValueBytes is the size of the value that each write stores.
	ValueBytes int
	// ReadPercent is the percentage of the requests that are reads.
	ReadPercent int
}

// setupTimeout is how long the load generator's ZooKeeper sessions may take to connect, before it
// starts to send requests.
const setupTimeout = 20 * time.Second

// RunZooKeeper runs a load test against ZooKeeper servers: it opens the sessions that w asks for,
// sends the requests and returns the measurements. It overwrites options.Clients and options.Do
// according to w. The error says why a session could not be opened.
func RunZooKeeper(ctx context.Context, options Options, w ZooKeeperWorkload) (*Result, error) {
	clients, errs := make([]*zkclient.Client, w.Sessions), make([]error, w.Sessions)
	sessionCtx, closeSessions := context.WithCancel(ctx)
	setupCtx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i := range clients {
		clients[i] = zkclient.Connect(sessionCtx, zkclient.Options{
			Servers: w.Servers, FirstServer: i, SessionTimeout: w.SessionTimeout, ReconnectDelay: 10 * time.Millisecond, Access: w.Access,
		})
		defer clients[i].Close()
		wg.Go(func() {
			_, errs[i] = clients[i].Call(setupCtx, tree.Operation{Op: tree.Create, Path: benchRoot, ACL: tree.OpenACL()})
		})
	}
	defer closeSessions() // This runs before the deferred calls of Close, so that the sessions close in parallel.
	wg.Wait()
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	keys := keySet{value: strings.Repeat("x", w.ValueBytes), exists: make([]atomic.Bool, w.Keys)}
	options.Clients = w.Sessions * w.InFlight
	options.Do = func(ctx context.Context, client int, n uint64) error {
		return keys.sendRequest(ctx, clients[client%len(clients)], int(n%uint64(w.Keys)), n*61%100 < uint64(w.ReadPercent))
	}
	return Run(ctx, options), nil
}

// keySet holds what the clients of a ZooKeeper load test share about the znodes that they read and
// write.
type keySet struct {
	// value is the data that each write stores.
	value string
	// exists records, for each key, whether its znode is known to exist.
	exists []atomic.Bool
}

// benchRoot is the parent znode of all keys that a ZooKeeperWorkload writes.
const benchRoot = "/bench"

// sendRequest sends one benchmark request for the key numbered keyIndex: a read if isRead is true,
// and otherwise a write. If the key is not known to exist, it creates the key instead.
func (k *keySet) sendRequest(ctx context.Context, client *zkclient.Client, keyIndex int, isRead bool) error {
	o := tree.Operation{Op: tree.SetData, Path: benchRoot + "/" + strconv.Itoa(keyIndex), Data: k.value, Version: -1}
	if !k.exists[keyIndex].Load() {
		o.Op, o.ACL = tree.Create, tree.OpenACL()
	} else if isRead {
		o.Op = tree.GetData
	}
	result, err := client.Call(ctx, o)
	switch {
	case err != nil:
		return err
	case result.Code == tree.NodeExists:
		k.exists[keyIndex].Store(true)
		return k.sendRequest(ctx, client, keyIndex, isRead)
	case result.Code != tree.OK:
		return fmt.Errorf("%s: ZooKeeper's error %d", o.Path, result.Code)
	case o.Op == tree.Create:
		k.exists[keyIndex].Store(true)
	}
	return nil
}
