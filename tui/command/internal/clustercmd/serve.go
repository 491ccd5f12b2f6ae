package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/admin"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkport"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/display"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/zab"
	"quorumlab/tui/command/internal/cli"
)

// newServe makes `serve`: one real node.
func newServe(l *app) *cobra.Command {
	var file string
	var check, settings bool
	var options serveOptions
	cmd := &cobra.Command{
		Use:   "serve --config FILE",
		Short: "Run one node of a real cluster, on TCP and with a disk",
		Long: "Serve runs one node until SIGTERM or SIGINT, and then shuts it down cleanly; it reloads its\n" +
			"configuration on SIGHUP. If its disk fails, or the node halts because of what it finds there, it\n" +
			"exits and says why. With protocol zookeeper it serves ZooKeeper's clients, and accepts ZooKeeper's\n" +
			"own configuration file. With the others it speaks HTTP and JSON (`go doc ./network/server/admin`). At\n" +
			"the admin address are /healthz, /readyz, /metrics for Prometheus and /debug/pprof.\n\n" +
			serveZooCfgHelp + "\n\n" + serveAdminHelp + "\n\n" + serveEventsHelp + "\n\n" +
			"A new cluster begins to serve only when all its members have been up at the same time. From then\n" +
			"on a majority is enough.\n\n" +
			"To upgrade a running cluster, stop one node, start it with the new program, and continue with the\n" +
			"next when its /readyz says that it serves.\n\n" +
			"Settings may be edited node by node, except those on which safety depends, such as the sizes of\n" +
			"quorums and the length of leases (\"fixed\" and \"timed\" in `quorumlab list protocols --json`): a node\n" +
			"refuses to run with other values than its cluster began with. Editing `peers` or `members` never\n" +
			"changes who votes; see `quorumlab help cluster add`. A replica with an empty or outdated data\n" +
			"folder catches up from the others, and votes again once they have agreed to that.\n\n" +
			"The limit on open files (ulimit -n) bounds the connections at every address, so that descriptors\n" +
			"remain for the disk and the peers. The log shows these bounds at the start.\n\n" +
			"With protocol zookeeper the admin address also answers GET /commands/monitor and other commands of\n" +
			"ZooKeeper's admin server, and reads and writes znodes at /v1/kv/KEY. The client port speaks no HTTP.\n\n" +
			"The configuration file:\n\n" + serveExample,
		Example: "  quorumlab serve --config node1.yaml\n  quorumlab serve --config zoo.cfg\n  quorumlab serve --config zoo.cfg --check",
		Args:    cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if settings {
				_, err := io.WriteString(l.Out, nodeconfig.SettingsReference())
				return err
			}
			if file == "" {
				return cli.UsageError(cli.HelpHint(cmd), "serve needs --config FILE")
			}
			config, err := nodeconfig.Read(file)
			if _, placed := errors.AsType[*nodeconfig.Problem](err); err != nil && !placed {
				return cli.FileError(file, err)
			} else if err != nil {
				return err
			}
			if check {
				return l.checkOnly(config, options)
			}
			ctx := cmd.Context()
			if options.follow {
				ctx = options.following(ctx, l.In)
			}
			return l.serve(ctx, config, options)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "the node's configuration `file`")
	cmd.Flags().BoolVar(&check, "check", false, "validate the configuration and print what the node would do, without starting it or changing a file")
	cmd.Flags().BoolVar(&settings, "settings", false, "print which settings of a zoo.cfg are honoured, harmless or unsupported")
	options.add(cmd)
	return cmd
}

const serveZooCfgHelp = `Each setting of a zoo.cfg is honoured, harmless or unsupported; --settings lists them all. If an
unsupported or unknown one concerns security, quorums or where data lives, serve exits with code 2
and names it. The -D flags in SERVER_JVMFLAGS, JVMFLAGS and KAFKA_OPTS count like lines of a
zoo.cfg. What ZooKeeper has no setting for is written with a prefix: quorumlab.http.login=ops:secret
or quorumlab.parameters.reads=local. A dataDir with only ZooKeeper's data is refused; see
"quorumlab help cluster import".`

const serveAdminHelp = `At the admin address, health and metrics are answered under any host name. Everything that reveals
data or changes the cluster needs a login, unless the address is on loopback, and is logged and
audited with the caller's address. The login is http.login or the superuser of superDigest. Send it
with curl --user NAME:PASSWORD, or as the header "Authorization: digest NAME:PASSWORD".`

const serveExample = `  id: 1
  cluster: my-cluster          # the same at all nodes
  protocol: zookeeper          # or any other of quorumlab list protocols
  parameters: {syncLimit: 20}  # see quorumlab list protocols --json
  tick: 100ms                  # the unit of timeouts
  data: /var/lib/quorumlab
  dataLog: /mnt/log/quorumlab  # optional: a folder of its own for the log
  awaitRestore: false          # true: a new node accepts no clients until a backup is restored
  peers: {2: "10.0.0.2:4201", 3: "10.0.0.3:4201"}
  listen: {peers: "10.0.0.1:4201", clients: ":4101", admin: "127.0.0.1:4301"}
  tls: {certificate: node.pem, key: node.key, authority: ca.pem}   # between nodes; read
                               # again when they change; the DNS name is node-1.my-cluster
  zookeeper: {words: [srvr, ruok], perAddress: 60, packet: 1048575, requests: 1000,   # four-letter
                               # words that are answered; connections from one address; bytes of a
                               # request; requests under way; also: connections, superDigest; audit, a
                               # file that is told who changes what; clients, where they reach the peers
              requireAuth: [digest],   # clients must log in by one of digest, x509 and ip
              tls: {certificate: node.pem, key: node.key, authority: ca.pem}}   # with clients;
                               # also: unified: true admits those without TLS, too; secure, a second
                               # address for TLS; clientAuth: need, want or none (a certificate)
  http: {login: "ops:secret", hosts: [node1.example.com]}   # at the admin address (and at that of
                               # clients that talk HTTP), which is on this machine only if it has no
                               # host; without a login, requests for any other host name are rejected;
                               # also: rootACL, disableMembers, disableBackup, disableRestore
  log: {level: info, format: json, fsyncWarning: 1s}   # an fsync that takes so long is logged;
                               # after syncLimit (or electionTimeout) the node is not ready
  limits: {frame: 16MiB, queue: 64MiB, mailbox: 16MiB,   # of bytes between nodes: in a
                               # message, waiting for a peer, waiting for the node
           requests: 4096, requestBytes: 64MiB, strangers: 64}   # of clients under way, and
                               # their bytes; connections that have yet to say who they are`

// serve runs a node until the context ends or the node does.
func (l *app) serve(ctx context.Context, config *nodeconfig.Config, options serveOptions) error {
	paceCollector()
	log := newLog(l.Err, config.Log).With("node", config.ID)
	s := &server{app: l, config: config, options: options, log: log, disk: wal.NewMonitor(config.Log.FsyncWarning, log)}
	return s.runUnlessDiskHangs(ctx, s.runNode)
}

// runNode opens the node, handles signals and reloads, and closes the node again.
func (s *server) runNode(ctx context.Context) error {
	config, log := s.config, s.log
	defer s.close()
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	if err := s.open(ctx); ctx.Err() != nil {
		log.Info("stopped before the cluster was ready")
		return nil
	} else if err != nil {
		return err
	}
	log.Info("serving", "protocol", config.Protocol, "clients", s.clients.Addr().String(), "peers", config.Listen.Peers, "data", config.Data)
	go s.door.CompareCopies(ctx, time.Minute)
	for {
		select {
		case <-hangups: // whoever tends daemons sends it to have files read again
			log.Info("hangup: reloading the configuration")
			if err := s.reload(ctx); err != nil {
				log.Error("the reload failed, and the node keeps its running configuration", "error", err)
			}
		case told := <-s.reloads:
			told <- s.reload(ctx)
		case <-ctx.Done():
			log.Info("stopping")
			s.handOver()
			s.drain()
			err := s.driver.Close()
			log.Info("stopped", "error", err)
			return failure(err)
		case <-s.driver.Done():
			err := s.driver.Close()
			if errors.Is(err, tcp.ErrOlderCopy) || errors.Is(err, tcp.ErrTwin) {
				log.Warn("the node restarts", "reason", err)
				closeAll(s.life)
				if err := s.live(ctx); ctx.Err() != nil {
					return nil // stopped while it waited for a twin to end
				} else if err != nil {
					return err
				}
				continue
			}
			log.Error("the node has stopped", "error", err)
			return failure(s.advised(err))
		case err := <-s.failed:
			log.Error("a listener has closed", "error", err)
			return failure(err)
		}
	}
}

// failure is the error of a node that had to stop: nothing is wrong with the program,
// nor with how it was called.
func failure(err error) error {
	if err == nil {
		return nil
	}
	return &cli.ExitError{Code: cli.ExitViolated, Err: err}
}

// newLog returns a logger as configured.
func newLog(w io.Writer, config nodeconfig.Log) *slog.Logger {
	var level slog.Level
	level.UnmarshalText([]byte(cmp.Or(config.Level, "info"))) // it was checked
	options := &slog.HandlerOptions{Level: level}
	if config.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// server is a node with all its doors.
type server struct {
	app     *app
	config  *nodeconfig.Config
	options serveOptions
	log     *slog.Logger
	machine string // the state machine, as a trace names it
	disk    *wal.Monitor
	door    *admin.Door
	port    *zkport.Port // of the clients, if they are ZooKeeper's
	clients net.Listener
	// connections are the limits of the listeners.
	connections tcp.ConnectionLimits
	// portListeners lead to the port.
	portListeners []io.Closer
	servers       []*http.Server
	closers       []io.Closer
	// awaitsRestore says that clients are not accepted until a backup has been restored.
	awaitsRestore atomic.Bool
	failed        chan error
	// reloads are requested at the admin address.
	reloads chan chan<- error
	// driver runs the current incarnation, whose other parts must be closed with it.
	driver *tcp.Driver
	life   []io.Closer
}

// open opens the node's doors, finds out how its cluster began, and starts the node.
func (s *server) open(ctx context.Context) error {
	c := s.config
	s.failed, s.reloads = make(chan error, 3), make(chan chan<- error)
	plan, err := s.plan()
	if err != nil {
		return err
	}
	s.logSettings()
	s.logConnectionLimits()
	if plan.awaitsRestore {
		if err := s.awaitRestore(); err != nil {
			return err
		}
	}
	protocol, parameters := plan.protocol, plan.parameters
	doors := admin.Config{ID: c.ID, Cluster: c.Cluster, Protocol: c.Protocol, Hosts: c.HTTP.Hosts, Login: c.HTTP.Login, Log: s.log, Reload: s.askReload}
	doors.Disk = s.disk
	doors.FailureTimeout, _ = protocol.Timeouts.Durations(parameters, c.Tick)
	doors.Fixed = !protocol.SupportsReconfigure
	doors.ReportedFile, doors.AwaitsRestore, doors.OnRestored = filepath.Join(c.Data, "reported"), s.awaitsRestore.Load, s.onRestored
	doors.Bare = s.machine == "kv"
	if nodeconfig.Znodes(c.Protocol) {
		if s.port, err = s.newPort(parameters); err != nil {
			return err
		}
		doors.Figures, doors.Counters, doors.Execute = s.port.Figures, s.port.Counters, s.execute
	}
	s.door = admin.New(doors)
	listenClients := s.listenGateway
	if s.port != nil {
		listenClients = s.listenZooKeeper
	}
	if err := listenClients(); err != nil {
		return err
	}
	if err := s.listenAdmin(); err != nil {
		return err
	}
	return s.live(ctx)
}

// serveProtocol returns the protocol that a configuration names, with all parameters.
func (l *app) serveProtocol(c *nodeconfig.Config) (protocols.Protocol, map[string]string, error) {
	protocol, err := l.Catalog.Lookup(c.Protocol)
	if err != nil {
		return protocol, nil, c.Wrong("$.protocol", hint.For(c.Protocol, l.ServableProtocols()), "there is no protocol %q", c.Protocol)
	}
	if protocol.LabOnly != "" {
		return protocol, nil, c.Wrong("$.protocol", "", "the protocol %q cannot be served: %s", c.Protocol, protocol.LabOnly)
	}
	given := map[string]string{}
	maps.Copy(given, protocol.ServerDefaults)
	if nodeconfig.Znodes(c.Protocol) {
		given["servers"] = c.Servers()
	}
	maps.Copy(given, c.Parameters)
	parameters, err := catalog.Parameters(protocol, given)
	if err != nil {
		return protocol, nil, c.Wrong(parameterPath(c, err), "", "%v", err)
	}
	return protocol, parameters, nil
}

// parameterPath returns the path of the parameter that an error names.
func parameterPath(c *nodeconfig.Config, err error) string {
	for _, name := range slices.Sorted(maps.Keys(c.Parameters)) {
		if strings.Contains(err.Error(), name) {
			return "$.parameters." + name
		}
	}
	return "$.parameters"
}

// listen opens a port, to be closed with others. Its address may be in use for just a moment:
// starting a cluster on this machine probes for free ports.
func (s *server) listen(path, address string, with *[]io.Closer) (net.Listener, error) {
	for end := time.Now().Add(300 * time.Millisecond); ; time.Sleep(10 * time.Millisecond) {
		listener, err := net.Listen("tcp", address)
		if err == nil {
			*with = append(*with, listener)
			return listener, nil
		}
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(end) {
			_, port, _ := net.SplitHostPort(address)
			return nil, s.config.Wrong(path, "ss -ltnp 'sport = :"+port+"' tells who listens there", "%v", err)
		}
	}
}

// The limits of an HTTP connection: for a request's headers, its body, and idle time.
const (
	headerWithin = 5 * time.Second
	bodyWithin   = 30 * time.Second
	idleWithin   = 2 * time.Minute
	drainWithin  = 3 * time.Second
)

// run serves a door.
func (s *server) run(listener net.Listener, handler http.Handler) {
	server := &http.Server{
		Handler: handler, ReadHeaderTimeout: headerWithin, ReadTimeout: bodyWithin, IdleTimeout: idleWithin,
		MaxHeaderBytes: 16 << 10, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	s.servers = append(s.servers, server)
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			s.failed <- err
		}
	}()
}

// drain gives pending requests some time to finish, and accepts no new ones.
func (s *server) drain() {
	ctx, cancel := context.WithTimeout(context.Background(), drainWithin)
	defer cancel()
	var all sync.WaitGroup
	for _, server := range s.servers {
		all.Go(func() { server.Shutdown(ctx) })
	}
	if s.port != nil {
		closeAll(s.portListeners)
		all.Go(func() { s.port.Close(ctx) })
	}
	all.Wait()
}

// close closes everything that is open.
func (s *server) close() {
	for _, server := range s.servers {
		server.Close()
	}
	closeAll(slices.Concat(s.closers, s.portListeners, s.life))
}

// closeAll closes what is open, in reverse order.
func closeAll(all []io.Closer) {
	for _, one := range slices.Backward(all) {
		one.Close()
	}
}

// tellRole logs what a step says about the node's role, and why it gave one up: the first
// thing an operator looks for.
func (s *server) tellRole(step tcp.Step) {
	for _, effect := range step.Effects {
		note, ok := effect.(protocols.Note)
		if !ok {
			continue
		}
		switch note.Kind {
		case protocols.Role:
			s.log.Info("the node has a new role", "role", note.Text)
		case protocols.Leading:
			s.log.Info("the node leads", "epoch", display.Term(note.Term))
		case zab.Left:
			s.log.Info("the node is looking for a leader", "reason", note.Text)
		case grayfailure.DiskStalled:
			s.log.Error("the node neither leads nor votes until its stalled fsync returns")
		case grayfailure.DiskRecovered:
			s.log.Info("the node rejoins the cluster, because its fsync has returned")
		case grayfailure.GivingWay:
			s.log.Warn("the node gives way to other candidates", "reason", note.Text,
				"hint", "check whether large packets get through between the servers (ping -M do -s 1472), and the disks")
		case protocols.Diverged:
			if s.machine == "journal" {
				s.setAside(step.Node)
			}
		case protocols.VotesLost:
			if note.Value == nil {
				s.log.Warn("the node joins with an empty or replaced disk", "reason", note.Text)
				continue
			}
			s.log.Error(note.Text, "nodes", note.Value, "hint", "start these nodes with the disks that they had. If those are lost for good, "+
				"GET /backup?local=yes from the node that has most, and restore that into a new cluster (see quorumlab cluster backup --help)")
		}
	}
}

// setAside saves a node's data before it adopts another history: some of it may have been
// acknowledged and exist nowhere else.
func (s *server) setAside(node protocols.Node) {
	write := s.door.Keep(node)
	go func() {
		file := filepath.Join(s.config.Data, time.Now().UTC().Format("diverged-20060102T150405.jsonl"))
		s.log.Error("this node's history diverges from the cluster's, because a node continued with an older copy of its disk: it takes over the history of the others, and acknowledged writes may be lost")
		if err := cli.ReplaceFile(file, write); err != nil {
			s.log.Error("this node's old data cannot be kept", "error", err)
			return
		}
		s.log.Warn("a backup of this node's old data is kept", "file", file)
	}()
}

// advised adds advice to the error of a node that halted because of its disk.
func (s *server) advised(err error) error {
	halted, ok := errors.AsType[*tcp.HaltedError](err)
	if !ok || strings.Contains(halted.Why, "peers") {
		return err
	}
	advice := wal.Advice
	if len(s.config.Peers) < 2 {
		advice = "no majority of other nodes has its data: put back a copy of the folder, or restore a backup into a new cluster"
	}
	folder := s.config.Data
	if s.config.DataLog != "" {
		folder += ", together with " + s.config.DataLog
	}
	return fmt.Errorf("%w\n  hint: the folder is %s; %s", err, folder, advice)
}
