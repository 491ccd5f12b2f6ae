package servercmd

import (
	"context"
	"errors"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/tui/command/internal/cli"
)

// ErrNoZnodes is wrapped by the error for a ZooKeeper request to a server with another protocol. Client.OverHTTP reaches such a server.
var ErrNoZnodes = errors.New("takes commands over HTTP, and has no znodes")

// notZooKeeperError returns the error for a ZooKeeper request to a server with another protocol.
func notZooKeeperError(server endpoint) error {
	return cli.UsageError(`send it a raw command: curl `+server.url()+`/v1/command -d '{"op": "get", "key": "a"}'`+"\n"+
		"        or start a cluster for ZooKeeper's clients: quorumlab cluster up --dir /tmp/q (on Paxos: --protocol zookeeper-paxos)",
		"the node at %s %w", server.address, ErrNoZnodes)
}

// checkSpeaksZooKeeper returns a usage error if one of the servers is the client port of a protocol without znodes.
// Only such a port answers /readyz with an adminapi.Error, so no login is needed to tell it from an admin port.
func (f *Client) checkSpeaksZooKeeper(ctx context.Context, servers []string) error {
	ctx, cancel := context.WithTimeout(adminapi.WithTLS(ctx, f.Access.TLS), time.Second)
	defer cancel()
	found := make(chan error, len(servers))
	for _, address := range servers {
		go func() { // A server that hangs must not hide the others.
			server := endpoint{address, f.Access.TLS}
			if _, isCommandPort := errors.AsType[*adminapi.Error](adminapi.CheckReady(ctx, server.url())); isCommandPort {
				found <- notZooKeeperError(server)
			} else {
				found <- nil
			}
		}()
	}
	for range servers {
		if err := <-found; err != nil {
			return err
		}
	}
	return nil
}

// OverHTTP calls action with the client ports of a cluster without znodes, and with a context that has the login and
// the TLS settings. It prepares the error of action for the user.
func (f *Client) OverHTTP(ctx context.Context, action func(ctx context.Context, servers []string) error) error {
	for _, flag := range []string{"acl", "login-scheme"} {
		if f.set.Changed(flag) {
			return cli.UsageError("", "the cluster has no znodes, and takes no --%s", flag)
		}
	}
	servers := cli.Map(f.connection.servers, endpoint.url)
	if c := f.Local(); c != nil {
		if f.set.Changed("login") {
			return cli.UsageError("", "the cluster runs %s without a login, and takes no --login", c.ProtocolName())
		}
		if err := c.CheckUp(ctx); err != nil {
			return err
		}
		servers = c.ClientAddresses()
	}
	err := action(adminapi.WithTLS(adminapi.WithLogin(ctx, f.connection.login), f.Access.TLS), servers)
	_, isExplained := errors.AsType[*cli.ExitError](err)
	switch {
	case isExplained:
		return err
	case errors.Is(err, tcp.ErrUnknown):
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	case err != nil && ctx.Err() != nil:
		return noServerError(servers, err)
	}
	return f.connection.explainDenial(err)
}
