package servercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/spf13/cobra"

	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/tui/command/internal/cli"
)

// A Runner runs a node as server.Run does, possibly with further options.
type Runner func(context.Context, protocols.Protocol, *nodeconfig.Config, ...server.Option) error

// NewServe returns the command `serve`, which runs one real node with run.
func (a *App) NewServe(run Runner) *cobra.Command {
	var configFile string
	var checkOnly, prepares, printSettings bool
	cmd := &cobra.Command{
		Use:   "serve --config FILE",
		Short: "Run one node of a real cluster, on TCP and with a disk",
		Long: "Serve runs one node until SIGTERM or SIGINT, and then shuts it down cleanly; it reloads its\n" +
			"configuration on SIGHUP, and prints its stacks on SIGQUIT. It exits with code 2 only if the\n" +
			"configuration is wrong. If its disk fails, or the node halts because of what it finds there, it\n" +
			"exits with code 1 and says why. With protocol zookeeper it serves ZooKeeper's clients, and accepts ZooKeeper's\n" +
			"own configuration file. The others accept commands as JSON (`go doc ./network/server/adminapi`). At\n" +
			"the admin address are /healthz, /readyz, /metrics for Prometheus and /debug/pprof.\n\n" +
			serveZooCfgHelp + "\n\n" + serveAdminHelp + "\n\n" + serveEventsHelp + "\n\n" +
			"A new cluster begins to serve only when all its servers have been up at the same time. From then\n" +
			"on a majority is enough.\n\n" +
			"To upgrade a running cluster, stop one node, start it with the new program, and continue with the\n" +
			"next when its /readyz says that it serves. Run --check first: it says if all must stop together.\n\n" +
			"Settings may be edited node by node, except those on which safety depends, such as the sizes of\n" +
			"quorums and the length of leases (\"fixed\" and \"timed\" in the lab's `list protocols --json`): a node\n" +
			"refuses to run with other values than its cluster began with. Editing `peers` or `members` never\n" +
			"changes who votes; see `quorumlab help cluster members`. Editing the server.N lines of a zoo.cfg does,\n" +
			"once enough servers agree. A replica with an empty or outdated data folder\n" +
			"catches up from the others, and votes again once they have agreed to that.\n\n" +
			"The limit on open files (ulimit -n) bounds the connections at every address, so that descriptors\n" +
			"remain for the disk and the peers. The log shows these bounds at the start.\n\n" +
			"With protocol zookeeper the admin address also answers GET /commands/monitor and other commands of\n" +
			"ZooKeeper's admin server. The client port speaks no HTTP.\n\n" +
			"The configuration file:\n\n" + serveExample,
		Example: "  quorumlab serve --config node1.yaml\n  quorumlab serve --config zoo.cfg\n  quorumlab serve --config zoo.cfg --check\n  quorumlab serve --config zoo.cfg --prepare",
		Args:    cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if printSettings {
				_, err := io.WriteString(a.Out, nodeconfig.SettingsReference())
				return err
			}
			if configFile == "" {
				return cli.UsageError(cli.HelpHint(cmd), "serve needs --config FILE")
			}
			if err := cli.RejectTogether(cmd, "check", "", "prepare"); err != nil {
				return err
			}
			options := []server.Option{server.WithLogOutput(a.Err), server.WithMemoryLimit()}
			if prepares {
				options = append(options, server.WithPreparation())
			}
			err := a.serve(cmd.Context(), configFile, checkOnly, run, options)
			if err != nil {
				err = fmt.Errorf("%w\n  runbook: network/server/runbooks/%s", err, runbookFor(err))
			}
			_, hasExitCode := errors.AsType[*cli.ExitError](err)
			if _, failed := errors.AsType[*server.FailureError](err); failed && !hasExitCode {
				return Failure(err)
			}
			return err
		},
	}
	f := cmd.Flags()
	f.StringVar(&configFile, "config", "", "the node's configuration `file`")
	f.BoolVar(&checkOnly, "check", false, "validate the configuration and print what the node would do, without starting it or changing a file")
	f.BoolVar(&prepares, "prepare", false, "while Apache ZooKeeper still runs on the folders, read its data, and take over when it stops")
	f.BoolVar(&printSettings, "settings", false, "print which settings of a zoo.cfg are honoured, harmless or unsupported")
	return cmd
}

// runbookFor returns the page for the error with which a server has ended.
func runbookFor(err error) string {
	_, hasHalted := errors.AsType[*tcp.HaltedError](err)
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return "full-disk.md"
	case errors.Is(err, server.ErrEarlierVersion):
		return "upgrade.md"
	case hasHalted:
		return "damaged-log.md"
	}
	return "server-down.md"
}

// serve reads a node's configuration file and runs that node. If checkOnly is true, it only
// checks the configuration.
func (a *App) serve(ctx context.Context, configFile string, checkOnly bool, run Runner, options []server.Option) error {
	config, protocol, err := a.readConfig(configFile)
	if err != nil {
		return err
	}
	if checkOnly {
		defer a.useFreeMemory()() // The check reads the tree, perhaps beside the running server.
		if err = server.Check(a.Out, protocol, config); err == nil {
			a.Hint("The configuration is valid. No port was opened, and no file was changed.")
		}
		return err
	}
	return run(ctx, protocol, config, options...)
}

// readConfig returns a node's configuration, and the protocol that it names.
func (a *App) readConfig(name string) (*nodeconfig.Config, protocols.Protocol, error) {
	config, err := nodeconfig.Read(name)
	if _, hasPosition := errors.AsType[*nodeconfig.Problem](err); hasPosition {
		return nil, protocols.Protocol{}, err
	} else if err != nil {
		return nil, protocols.Protocol{}, cli.FileError(name, err)
	}
	protocol, err := a.Protocol(config)
	return config, protocol, err
}

// Failure gives err the exit code 1, for an operation that failed although the command line was valid.
// It returns nil if err is nil.
func Failure(err error) error {
	if err == nil {
		return nil
	}
	return &cli.ExitError{Code: cli.ExitViolated, Err: err}
}

// serveEventsHelp is the paragraph of the help of `serve` that lists the events and metrics that an
// operator can monitor. TestDocumentedMetricsExist checks the metrics' names.
const serveEventsHelp = `These events have a line in the log, and metrics at /metrics:

  a session expired            quorumlab_sessions_expired_total; at the leader only
  the server dropped a client  quorumlab_clients_dropped_total, by the reason in the log
  an fsync is stalled          quorumlab_fsync_outstanding_seconds, quorumlab_fsync_slow_total;
                               quorumlab_fsync_stalled is 1 once the node is not ready
  a snapshot transfer started  quorumlab_snapshot_transfers_started_total, and likewise completed
                               and aborted; a node that lags only a little needs no snapshot
  a restore is complete        quorumlab_restores_total, quorumlab_restore_in_progress
  the members have changed     quorumlab_member_changes_total, quorumlab_members

ZooKeeper's metrics are there too, under ZooKeeper's names. With listen.metrics, or with
metricsProvider.className in a zoo.cfg, /metrics is also served at a port of its own.`

// serveZooCfgHelp is the paragraph of the help of `serve` on ZooKeeper's configuration file.
const serveZooCfgHelp = `Each setting of a zoo.cfg is honoured, harmless or unsupported; --settings lists them all. If an
unsupported or unknown one concerns security, quorums or where data lives, serve exits with code 2
and names it. The -D flags in SERVER_JVMFLAGS, KAFKA_OPTS and the like count like lines of a
zoo.cfg. What ZooKeeper has no setting for is written with a prefix: quorumlab.http.login=ops:secret
or quorumlab.parameters.reads=local. A new ensemble takes over the data that ZooKeeper has left in
its folders, with the sessions, and leaves ZooKeeper's files as they are. With --prepare it reads them
while ZooKeeper still serves, so that clients wait only for the rest.`

// serveAdminHelp is the paragraph of the help of `serve` on access to the admin address.
const serveAdminHelp = `At the admin address, health and metrics are answered under any host name. Everything that reveals
data or changes the cluster is logged and audited with the caller's address. It needs a login, except
at a cluster of keys on loopback that has no logins of any kind. The login is http.login or the
superuser of superDigest. Send it with curl --user NAME, or as the header
"Authorization: digest NAME:PASSWORD". If neither is set, the node keeps a login in the file admin-login
of its data folder. The cluster commands find that by themselves, and curl takes it as -H @FILE.`

// serveExample is the annotated configuration file in the help of `serve`.
const serveExample = `  id: 1
  cluster: my-cluster          # the same at all nodes
  protocol: zookeeper          # the lab's program also runs the others of list protocols
  parameters: {syncLimit: 20}  # see the lab's list protocols --json
  tick: 100ms                  # the unit of timeouts
  data: /var/lib/quorumlab
  dataLog: /mnt/log/quorumlab  # optional: a folder of its own for the log
  awaitRestore: false          # true: a new node accepts no clients until a backup is restored
  autopurge: {snapRetainCount: 3, purgeInterval: 1}   # old snapshots and logs, for quorumlab data
  peers: {2: "10.0.0.2:4201", 3: "10.0.0.3:4201"}
  listen: {peers: "10.0.0.1:4201", clients: ":4101", admin: "127.0.0.1:4301"}
  tls: {certificate: node.pem, key: node.key, authority: ca.pem}   # between nodes; read
                               # again when they change; the DNS name is node-1.my-cluster;
                               # certificate and authority may be stores in PKCS12 or JKS, with
                               # keyPassword and authorityPassword, or keyPasswordPath and so on
  peerTLS: {name: node}        # what a peer's certificate names: node, host, dialedHost or any;
                               # also: noReverseLookup, serverUsageSuffices; for a rolling upgrade
                               # to TLS, unified (accept peers without it) and dialPlain
  admin: {tls: {certificate: node.pem, key: node.key, authority: ca.pem},   # HTTPS at the admin
          needClientAuth: true}   # address; also: unified: true admits plain HTTP, too
  zookeeper: {words: [srvr, ruok], perAddress: 60, packet: 1048575, requests: 1000,   # four-letter
                               # words that are answered; connections from one address; bytes of a
                               # request; requests in flight; also: connections, sessions, superDigest; audit, a
                               # file that records who changes what; clients, the peers' client addresses
              requireAuth: [digest],   # clients must log in by one of digest, sasl, x509 and ip
              sasl: {jaas: jaas.conf},   # users for DIGEST-MD5, in the file's section Server; also:
                               # section; superUsers, who pass all ACLs; allowFailedClients
              skipACL: false,  # if true, every client of this node passes all ACLs
              tls: {certificate: node.pem, key: node.key, authority: ca.pem}}   # with clients;
                               # also: unified: true admits those without TLS, too; secure, a second
                               # address for TLS; clientAuth: need, want or none (a certificate).
                               # Other protocols take only tls, clientAuth, unified and connections
  http: {login: "ops:secret", hosts: [node1.example.com]}   # at the admin address (and at that of
                               # clients that talk HTTP), which is on this machine only if it has no
                               # host; without a login, requests for any other host name are rejected;
                               # also: rootACL, disableMembers, disableBackup, disableRestore
  log: {level: info, format: json, fsyncWarning: 1s}   # an fsync that takes so long is logged;
                               # after syncLimit (or electionTimeout) the node is not ready
  limits: {frame: 16MiB, queue: 64MiB, mailbox: 16MiB, backlog: 32MiB,   # of bytes between nodes: in
                               # a message, waiting for a peer, for the node, and for one fsync
           requests: 4096, requestBytes: 64MiB, unauthenticated: 64}   # client requests in flight,
                               # their bytes; connections at the peer port before their handshake`
