package servercmd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkclient"
	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/tui/command/internal/cli"
)

// Client holds the flags that select the cluster which a client command talks to, and limit how long
// it waits.
type Client struct {
	// Timeout is the value of --timeout.
	Timeout time.Duration
	// Access says how to log in. Read sets it.
	Access zkclient.Access

	app *App
	set *pflag.FlagSet
	dir string

	// The method Read sets the remaining fields.
	connection connection
	// isRemote is true if the servers were named, and false for a cluster of `cluster up`.
	isRemote bool
}

// NewClient returns a client whose flags have yet to be registered.
func (a *App) NewClient() *Client { return &Client{app: a, Timeout: DefaultClientTimeout} }

// ClientHelp is the part of the help of `kv` and `recipe` that is about reaching a cluster.
const ClientHelp = "The cluster is the one given by --servers or --dir, or the last one started with `cluster up`. A path\n" +
	"after the last server, as in zk1:2181,zk2:2181/shop, is a chroot: all keys and names are below it.\n" +
	connectionHelp + "\n\n" +
	"The login is ZooKeeper's scheme digest, or SASL with DIGEST-MD5 for --login-scheme sasl.\n" +
	"The znodes that a user creates after a login, including their parents,\n" +
	"are for that user alone; without a login they are open to everybody. --acl chooses otherwise,\n" +
	"as in ZooKeeper's shell: world:anyone:cdrwa is open, and auth::cdrwa,world:anyone:r lets others read.\n\n" +
	"The exit code is 2 for an unknown host, a failed TLS handshake, or a missing login or permission. It is\n" +
	"3 if the servers are down or have no quorum. The command waits for a quorum until --timeout; for\n" +
	"--servers that are all down it waits only if that flag is given."

// DefaultClientTimeout is the default of --timeout.
const DefaultClientTimeout = 15 * time.Second

// Register adds the flags that select a cluster to cmd and its subcommands, and returns the flag set
// that holds them.
func (f *Client) Register(cmd *cobra.Command) *pflag.FlagSet {
	f.set = cmd.PersistentFlags()
	f.app.addDirFlag(f.set, &f.dir)
	addConnectionFlags(f.set, clientPort)
	f.set.String("login-scheme", "", "the `scheme` of the login: digest (the default) or sasl ($"+variableOf("login-scheme")+")")
	f.set.String("acl", "", "the `ACL` of new znodes, SCHEME:ID:PERMISSIONS,… ($"+variableOf("acl")+")")
	return f.set
}

// Read validates the flags and the environment, and reads the files that they name. Each command
// calls it once, before it uses the cluster.
func (f *Client) Read() (err error) {
	if f.connection, err = readConnection(f.set, clientPort); err != nil {
		return err
	}
	f.Access = zkclient.Access{Login: f.connection.login}
	if f.isRemote = len(f.connection.servers) > 0; f.isRemote {
		f.Access.TLS = f.connection.servers[0].tls
	}
	switch scheme := readOption(f.set, "login-scheme"); {
	case scheme.value != "" && scheme.value != "digest" && scheme.value != "sasl":
		return cli.UsageError("write digest or sasl", "%s cannot be %q", scheme.source, scheme.value)
	case scheme.value != "" && f.Access.Login == "":
		return cli.UsageError("set "+adminapi.LoginVariable+"=NAME:PASSWORD", "%s needs a login", scheme.source)
	default:
		f.Access.SASL = scheme.value == "sasl"
	}
	if acl := readOption(f.set, "acl"); acl.value != "" {
		if f.Access.ACL, err = zkclient.ParseACL(acl.value); err != nil {
			return cli.UsageError("for example --acl auth::cdrwa,world:anyone:r", "%s: %w", acl.source, err)
		}
	} else if user, _, _ := strings.Cut(f.Access.Login, ":"); f.Access.SASL {
		f.Access.ACL = []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "sasl", ID: user}}}
	} else if f.Access.Login != "" {
		f.Access.ACL = zkclient.UserACL(f.Access.Login)
	}
	return nil
}

// UnderChroot returns the key that the servers know for one that the user has named.
func (f *Client) UnderChroot(key string) string { return path.Join(f.connection.chroot, key) }

// Addresses returns the addresses of --servers, or else the client addresses of the selected local
// cluster, which must be up and speak ZooKeeper's protocol.
func (f *Client) Addresses(ctx context.Context) ([]string, error) {
	if f.isRemote {
		return f.connection.addresses(), nil
	}
	c, err := f.app.openLocal(f.dir, clientPort)
	if err != nil {
		return nil, err
	}
	if !nodeconfig.IsZooKeeper(c.ProtocolName()) {
		return nil, notZooKeeperError(endpoint{address: c.ClientAddresses()[0]})
	}
	return c.ClientAddresses(), c.CheckUp(ctx)
}

// Local returns the selected cluster if that is a local one, and otherwise nil.
func (f *Client) Local() LocalCluster {
	if f.isRemote {
		return nil
	}
	c, _ := f.app.openLocal(f.dir, clientPort) // Addresses reports the error.
	return c
}

// diagnoseAll probes the client ports at the given addresses.
func (f *Client) diagnoseAll(ctx context.Context, servers []string, timeout time.Duration) diagnoses {
	endpoints := cli.Map(servers, func(address string) endpoint { return endpoint{address, f.Access.TLS} })
	return connection{kind: clientPort, servers: endpoints}.diagnoseAll(ctx, timeout)
}

// diagnosisDelay is how long a client waits for its session before it looks for a reason.
const diagnosisDelay = 200 * time.Millisecond

// connect opens a ZooKeeper session with the cluster within --timeout, and returns the cluster's
// Addresses and the client. The caller must close the client.
func (f *Client) connect(ctx context.Context) ([]string, *zkclient.Client, error) {
	servers, err := f.Addresses(ctx)
	if err != nil {
		return nil, nil, err
	}
	client := zkclient.Connect(ctx, zkclient.Options{
		Servers: func() []string { return servers }, FirstServer: rand.IntN(len(servers)), SessionTimeout: SessionTimeout, Access: f.Access,
	})
	connectCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer time.AfterFunc(f.Timeout, func() { cancel(context.DeadlineExceeded) }).Stop()
	defer time.AfterFunc(diagnosisDelay, func() {
		if err := f.checkWorthWaiting(connectCtx, servers); err != nil {
			cancel(err)
		}
	}).Stop()
	if err = client.AwaitSession(connectCtx); err == nil {
		return servers, client, nil
	}
	client.Close()
	if _, isExplained := errors.AsType[*cli.ExitError](err); !isExplained {
		err = f.Explain(connectCtx, servers, err)
	}
	return nil, nil, err
}

// checkWorthWaiting probes the servers, and returns an error if none of them will grant a session.
func (f *Client) checkWorthWaiting(ctx context.Context, servers []string) error {
	all := f.diagnoseAll(ctx, servers, probeTimeout)
	if all.has(func(c condition) bool { return c == speaksHTTP }) {
		if err := f.checkSpeaksZooKeeper(ctx, servers); err != nil {
			return err
		}
	}
	if all.isHopeless(!f.isRemote || f.set.Changed("timeout")) {
		return all.toError()
	}
	if f.isRemote && ctx.Err() == nil && all.has(func(c condition) bool { return c == noQuorum }) {
		f.app.Hint("no server has a quorum; waiting for up to %v", f.Timeout)
	}
	return nil
}

// CheckServes returns the cluster's addresses once one of its servers has granted a session. Commands
// whose own clients retry forever call it first.
func (f *Client) CheckServes(ctx context.Context) ([]string, error) {
	servers, client, err := f.connect(ctx)
	if err == nil {
		client.Close()
	}
	return servers, err
}

// noServerError returns the error for a request over HTTP that none of the nodes answered in time.
func noServerError(servers []string, cause error) error {
	const hint = "`quorumlab cluster status` shows which nodes run. Without a majority none serves"
	return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("no node serves at %s: %w\n  hint: %s", strings.Join(servers, ", "), cause, hint)}
}

// Explain prepares the error of a request to the given client ports for the user. If the time ran
// out, it probes them for the reason. It returns nil if err is nil.
func (f *Client) Explain(ctx context.Context, servers []string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, tcp.ErrUnknown):
		return &cli.ExitError{Code: cli.ExitInconclusive, Err: err}
	case errors.Is(err, context.DeadlineExceeded):
		return f.diagnoseAll(context.WithoutCancel(ctx), servers, time.Second).toError()
	}
	return f.ExplainRejection(err)
}

// ExplainRejection puts a zkclient.Error into words. It returns any other error unchanged.
func (f *Client) ExplainRejection(err error) error {
	const loginHint = "log in with " + adminapi.LoginVariable + "=NAME:PASSWORD"
	rejection, _ := errors.AsType[zkclient.Error](err)
	user, _, hasLogin := strings.Cut(f.Access.Login, ":")
	switch code := rejection.Code; {
	case code == tree.NotEmpty:
		return cli.UsageError("delete those first, or all with kv delete --recursive", "there are other keys below this one")
	case code == tree.NoChildrenForEphemerals:
		return cli.UsageError("", "the parent znode is ephemeral, and cannot have children")
	case code == tree.QuotaExceeded:
		return cli.UsageError("see network/server/runbooks/tree-quota.md, unless the path has a quota of its own", "a quota forbids this")
	case code == tree.InvalidACL:
		return cli.UsageError("check --acl; the scheme auth needs a login or a client certificate", "the server rejected the ACL for new znodes")
	case code == tree.NoAuth && f.Access.SASL:
		return cli.UsageError("", "permission denied: an ACL forbids this for the SASL user %s", user)
	case code == tree.AuthFailed && f.Access.SASL:
		return cli.UsageError("compare the name and the password with the server's JAAS file", "the server rejected the SASL login of %s", user)
	case code == tree.NoAuth && hasLogin:
		return cli.UsageError("check the password too: servers accept any password, and take a wrong one for another user",
			"permission denied: an ACL forbids this for the user %s", user)
	case code == tree.NoAuth:
		return cli.UsageError(loginHint, "permission denied: an ACL forbids this without a login")
	case code == tree.AuthRequired && hasLogin:
		return cli.UsageError("see enforce.auth.schemes in its zoo.cfg, and --login-scheme", "the server requires a login by another scheme")
	case code == tree.AuthRequired:
		return cli.UsageError(loginHint, "the server requires a login")
	case code == tree.AuthFailed:
		return cli.UsageError("it may have turned the scheme digest off", "the server rejected the login of %s", user)
	}
	return err
}
