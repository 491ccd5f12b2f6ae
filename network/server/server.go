package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/keystore"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/server/internal/auditfile"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/version"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/datadir"
)

// Run runs one node of a cluster until ctx is canceled, and then shuts the node down cleanly: a leader
// transfers its leadership first, and requests in flight get a few seconds to finish.
//
// Run returns nil after a clean shutdown, and a *FailureError if the node could not start or continue
// for a reason that may pass, such as a name that does not resolve or a port that is in use. Any other
// error means that the configuration is wrong, and Check returns it too. A *nodeconfig.Problem says
// which line of the configuration file is concerned.
//
// Run is meant to be the main work of its process. It reloads the list of peers from the configuration
// file on SIGHUP. Without WithMemoryLimit, it changes no setting of the Go runtime or of the kernel.
func Run(ctx context.Context, protocol protocols.Protocol, config *nodeconfig.Config, options ...Option) error {
	s := newServer(protocol, config, options)
	s.diskMonitor = wal.NewMonitor(config.Log.FsyncWarning, s.log)
	s.limitMemory()
	return s.runUnlessDiskHangs(ctx)
}

// A FailureError reports that a node with a valid configuration had to stop, for example because its
// disk failed or belongs to another node.
type FailureError struct {
	// Err is the cause of the failure.
	Err error
}

// Error returns the message of the underlying error that made the server fail.
func (e *FailureError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *FailureError) Unwrap() error { return e.Err }

// failure wraps err in a FailureError. It returns nil if err is nil.
func failure(err error) error {
	if err == nil {
		return nil
	}
	return &FailureError{Err: err}
}

// server holds a running consensus node and the resources that are kept when that node restarts
// within the process: the configuration, the listeners and the logger.
type server struct {
	protocol protocols.Protocol
	config   *nodeconfig.Config
	log      *slog.Logger

	// The next five fields are set by WithLogOutput, WithMutant, WithRecorder, WithFaultInjector
	// and WithSegmentBytes.
	logOutput     io.Writer
	mutant        protocols.Mutant
	startRecorder func(Incarnation) (Recorder, error)
	injector      FaultInjector
	segmentBytes  int

	// machine names the replicated key-value state machine: "journal" or "kv".
	machine string
	// files is the file system for the files that the server itself puts into the data folder.
	files wal.FS
	// diskMonitor watches for slow or hung fsyncs.
	diskMonitor *wal.Monitor
	// stores holds the key store and trust store of each port that uses TLS, by the port's name.
	stores map[string]*keystore.Reloader
	// admin serves the node's HTTP requests.
	admin *admin.Service
	// port serves ZooKeeper's clients. It is nil for other protocols.
	port *zkport.Port
	// audit is the audit log, or nil.
	audit *auditfile.File
	// clientListener listens at the node's main address for clients.
	clientListener net.Listener
	// commandListener holds the connections of the clients' port, if that speaks HTTP.
	commandListener *tcp.LimitedListener
	// connectionLimits divides the process's file descriptors among the listeners.
	connectionLimits tcp.ConnectionLimits
	// portListeners are the listeners for ZooKeeper's clients.
	portListeners []io.Closer
	httpServers   []*http.Server
	// adminListener and metricsListener are those of their ports, below TLS, or nil.
	adminListener, metricsListener *tcp.LimitedListener
	// ownerLogin is the login of the admin port if that needs one and the configuration has none, and otherwise "".
	ownerLogin adminapi.OwnerLogin
	// closers holds the HTTP listeners and the audit log file, which are closed when the server
	// shuts down.
	closers []io.Closer
	// isDrained is true once a clean shutdown has closed the connections of clients.
	isDrained bool
	// awaitsRestore is true while clients are rejected because no backup has been restored yet.
	awaitsRestore atomic.Bool
	// prepares is set by WithPreparation, and preparation holds what has been read while ZooKeeper was running.
	prepares bool
	// limitsMemory is set by WithMemoryLimit.
	limitsMemory bool
	preparation  *datadir.Preparation
	// unusedFiles is startPlan.foundFiles, until the node has joined an ensemble.
	unusedFiles *foundFiles
	// takeover is the node's copy of ZooKeeper's data, until a copy has been loaded.
	takeover atomic.Pointer[takeover]
	// takeoverChosen receives a value when the nodes have decided that this node loads its copy.
	takeoverChosen chan struct{}
	// isCopyChosen is true while that choice stands.
	isCopyChosen atomic.Bool
	// savedPeers holds the addresses that are in the data folder.
	savedPeers map[protocols.NodeID]string
	// peerChanges holds the latest change of the members, until the main goroutine has saved it.
	peerChanges chan peerChange
	// configChanges holds the latest content of /zookeeper/config, until the main goroutine has saved it. configVersion
	// is its version, and belongs to the node's event loop.
	configChanges chan publishedConfig
	configVersion int64
	// kerberos is set by the preflight.
	kerberos kerberosLogins
	// exportMu is held while ZooKeeper's folders are being replaced.
	exportMu sync.Mutex
	// exportedZxid is the zxid of the export that is in those folders, or 0.
	exportedZxid atomic.Int64
	// fatalErrors receives the errors of listeners and of failed restarts, each of which shuts the
	// server down.
	fatalErrors chan error
	// reloadRequests receives an operator's requests to read the configuration file again (POST
	// /reload). Each request is the channel on which its result is expected.
	reloadRequests chan chan<- error

	// driver is the event loop that runs the consensus node. It is replaced at each restart of the
	// node.
	driver *tcp.Driver
	// incarnationClosers are the resources that are closed, in reverse order, whenever the node
	// stops or restarts.
	incarnationClosers []io.Closer
}

// newServer returns a server that has opened nothing yet.
func newServer(protocol protocols.Protocol, config *nodeconfig.Config, options []Option) *server {
	s := &server{
		protocol: protocol, config: config, logOutput: os.Stderr, files: wal.OS{},
		fatalErrors: make(chan error, 3), reloadRequests: make(chan chan<- error),
		takeoverChosen: make(chan struct{}, 1), peerChanges: make(chan peerChange, 1), configChanges: make(chan publishedConfig, 1),
	}
	for _, option := range options {
		option(s)
	}
	s.log = newLogger(s.logOutput, config.Log).With("node", config.ID)
	return s
}

// maxShutdownStall is how long a node that is shutting down waits for one fsync.
const maxShutdownStall = 3 * time.Second

// runUnlessDiskHangs runs the server until ctx is canceled or the node fails. If the shutdown that
// follows is blocked by a hung fsync, runUnlessDiskHangs stops waiting and returns an error, so
// that the process can exit. Such an exit is equivalent to a crash, which the protocol tolerates.
func (s *server) runUnlessDiskHangs(ctx context.Context) error {
	monitorCtx, stop := context.WithCancel(context.Background())
	defer stop()
	go s.diskMonitor.Run(monitorCtx)

	result := make(chan error, 2)
	go func() { result <- s.run(ctx) }()
	defer context.AfterFunc(ctx, func() {
		for tcp.Sleep(monitorCtx, maxShutdownStall/10) {
			if stats := s.diskMonitor.Stats(); stats.Outstanding >= maxShutdownStall {
				s.log.Error("the node exits without waiting for its fsync", "file", stats.File)
				result <- failure(errors.New(stats.Describe() + "\n  hint: no acknowledged write is lost; repair the disk, then start the node again"))
				return
			}
		}
	})()
	return <-result
}

// run starts the node and serves until ctx is canceled or the node fails, and then closes
// everything. Meanwhile it rereads the configuration file when asked to, as by SIGHUP, and restarts
// the node if necessary.
func (s *server) run(ctx context.Context) error {
	config, log := s.config, s.log
	defer s.close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hangups := make(chan os.Signal, 1)
	defer handleSignals(hangups)()
	plan, err := s.planStart(ctx)
	if errors.Is(err, context.Canceled) {
		log.Info("stopped while ZooKeeper was running")
		return nil
	} else if err != nil {
		return err
	}
	if err := s.start(ctx, plan); ctx.Err() != nil {
		log.Info("stopped before the cluster was ready")
		return nil
	} else if err != nil {
		return failure(err)
	}
	log.Info("serving", "protocol", config.Protocol, "clients", s.clientListener.Addr().String(), "peers", config.Listen.Peers, "data", config.Data)
	go s.admin.CompareReplicas(ctx, time.Minute)
	go s.admin.CompleteExports(ctx)
	go s.watchStores(ctx)
	go s.admin.LimitSessions(ctx, config.ZooKeeper.Sessions)
	for {
		select {
		case <-hangups:
			log.Info("SIGHUP: reloading the configuration")
			s.reopenAuditLog()
			if err := s.reload(ctx); err != nil {
				log.Error("the reload failed, and the node keeps its running configuration", "error", err)
			}
		case result := <-s.reloadRequests:
			result <- s.reload(ctx)
		case change := <-s.peerChanges:
			s.savePeers(change.peers)
			s.saveReconfiguredVoters(change.voters)
		case published := <-s.configChanges:
			s.rewriteConfig(published)
		case <-s.takeoverChosen:
			go s.loadTakeover(ctx)
		case <-ctx.Done():
			log.Info("stopping")
			s.notifySystemd("STOPPING=1")
			s.admin.TransferLeadership()
			s.drain()
			err := s.driver.Close()
			log.Info("stopped", "error", err)
			return failure(err)
		case <-s.driver.Done():
			if isRunning, err := s.onNodeStopped(ctx); !isRunning {
				return err
			}
		case err := <-s.fatalErrors:
			log.Error("the node cannot continue", "error", err)
			return failure(err)
		}
	}
}

// onNodeStopped restarts a node that has stopped by itself, if that can help. Otherwise it returns the result of Run.
func (s *server) onNodeStopped(ctx context.Context) (isRunning bool, err error) {
	if err = s.driver.Close(); err == nil && len(s.fatalErrors) > 0 { // A reload has stopped the node, and could not restart it.
		err = <-s.fatalErrors
	}
	if !realnode.NeedsRestart(err) {
		s.log.Error("the node has stopped", "error", err)
		return false, failure(s.withDiskAdvice(err))
	}
	s.log.Warn("the node restarts", "reason", err)
	closeAll(s.incarnationClosers)
	if err = s.startIncarnation(ctx); ctx.Err() != nil {
		return false, nil // The node was stopped while it waited for a process with the same ID to end.
	}
	return err == nil, failure(err)
}

// start opens the client and admin listeners, and starts the node.
func (s *server) start(ctx context.Context, plan startPlan) (err error) {
	c := s.config
	s.log.Info("starting", "version", version.String())
	s.logIgnoredSettings()
	s.kerberos.start(ctx)
	s.log.Info("the limit on open files bounds the connections", "open_files", tcp.MaxOpenFiles(), "clients", s.connectionLimits.Clients, "admin", s.connectionLimits.Admin)
	s.restrictFolderAccess(c.Data)
	s.restrictFolderAccess(c.DataLog)
	s.closeZooKeeperFolders()
	if err := s.awaitData(plan); err != nil {
		return err
	}
	adminConfig := admin.Config{
		ID: c.ID, Cluster: c.Cluster, Protocol: c.Protocol, Hosts: c.HTTP.Hosts, Login: c.HTTP.Login, Log: s.log,
		SupportsReconfigure: s.protocol.SupportsReconfigure, Disk: s.diskMonitor, Reload: s.requestReload,
		ReportedFile: filepath.Join(c.Data, "reported"), AwaitsRestore: s.awaitsRestore.Load, OnRestored: s.onRestored,
	}
	adminConfig.CertificateGauges = s.reportCertificateExpiry
	adminConfig.FailureTimeout, _ = s.protocol.Timeouts.Durations(plan.parameters, c.Tick)
	adminConfig.Data, adminConfig.DataLog = c.Data, c.DataLog
	if s.machine == machineJournal {
		adminConfig.Store = admin.JournalStore
	}
	if s.protocol.Sharded {
		adminConfig.Shards = c.Nodes()
	}
	listenForClients := s.listenForCommands
	if nodeconfig.IsZooKeeper(c.Protocol) {
		if s.port, err = s.newPort(plan.parameters); err != nil {
			return err
		}
		adminConfig.Store, adminConfig.ZooKeeperMetrics, adminConfig.Counters = admin.TreeStore, s.port.Metrics, s.port.Counters
		adminConfig.Exporter, adminConfig.MemoryBytes = s.newExporter(), availableMemory()
		adminConfig.ZnodeBytesMax = s.treeLimits(plan.parameters).ZnodeBytes
		listenForClients = s.listenForZooKeeperClients
	}
	s.admin = admin.New(adminConfig)
	if err := listenForClients(); err != nil {
		return err
	}
	if err := s.listenForScrapes(); err != nil {
		return err
	}
	if err := s.listenForAdmins(); err != nil {
		return err
	}
	return s.startGuarded(ctx)
}

// drainTimeout is how long requests in flight may delay a shutdown.
const drainTimeout = 3 * time.Second

// drain stops accepting requests, and waits up to drainTimeout for the requests in flight.
func (s *server) drain() {
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	for _, listener := range []*tcp.LimitedListener{s.adminListener, s.metricsListener, s.commandListener} {
		if listener != nil {
			context.AfterFunc(ctx, listener.CloseConnections)
		}
	}
	var wg sync.WaitGroup
	for _, httpServer := range s.httpServers {
		wg.Go(func() { httpServer.Shutdown(ctx) })
	}
	if s.port != nil {
		closeAll(s.portListeners)
		wg.Go(func() { s.port.Close(ctx) })
	}
	wg.Wait()
	s.isDrained = true
}

// close closes all listeners and files of the server, and stops the node.
func (s *server) close() {
	for _, listener := range []*tcp.LimitedListener{s.adminListener, s.metricsListener} {
		if listener != nil {
			listener.CloseConnections()
		}
	}
	for _, httpServer := range s.httpServers {
		httpServer.Close()
	}
	if s.port != nil && !s.isDrained {
		ctx, cancel := context.WithCancel(context.Background())
		cancel() // No request in flight can be answered any more.
		s.port.Close(ctx)
	}
	closeAll(slices.Concat(s.closers, s.portListeners, s.incarnationClosers))
}

// closeAll closes each of the closers, in reverse order, and ignores their errors.
func closeAll(closers []io.Closer) {
	for _, closer := range slices.Backward(closers) {
		closer.Close()
	}
}

// withDiskAdvice adds a hint on the data folder to err, if err says that the node stopped
// because it could not safely continue. It returns any other error unchanged.
func (s *server) withDiskAdvice(err error) error {
	if _, halted := errors.AsType[*tcp.HaltedError](err); !halted {
		return err
	}
	folder := s.config.Data
	if s.config.DataLog != "" {
		folder += ", together with " + s.config.DataLog
	}
	return fmt.Errorf("%w\n  hint: the data folder is %s. If its contents are the cause: %s", err, folder, wal.Advice)
}
