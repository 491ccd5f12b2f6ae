// Package admin implements the HTTP interface of a real node, which package adminapi defines: health,
// status, metrics, membership changes, backups, digests, and the endpoint for raw commands.
//
// A Service learns about its node in two ways. The node's event loop calls Observe after every step,
// which keeps the role, the metrics and the digests current. Handlers submit commands to the node's
// driver, or inspect the node between two steps.
package admin

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"sync/atomic"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/metric"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// Store says which kind of state machine a node replicates, and so which operations it supports.
type Store int

const (
	// OpaqueStore is for a protocol that exposes no single replicated log, such as two-phase
	// commit. Such a node executes commands, but cannot be compared with other
	// replicas, and can be backed up only if Config.Shards is set.
	OpaqueStore Store = iota
	// JournalStore means that the node holds a key-value store (kv.Journal), whose commands are
	// ordered by a replicated log.
	JournalStore
	// TreeStore means that the node holds ZooKeeper's tree of znodes.
	TreeStore
)

// Config describes the node whose HTTP API a Service provides.
type Config struct {
	// ID is the node's ID.
	ID protocols.NodeID
	// Cluster is the name of the node's cluster.
	Cluster string
	// Protocol is the name of the node's protocol.
	Protocol string
	// Store says whether the node replicates ZooKeeper's tree, a key-value store with a log, or
	// something that cannot be backed up.
	Store Store
	// SupportsReconfigure is true if the protocol can change its members and transfer leadership.
	SupportsReconfigure bool
	// Hosts lists the values of the HTTP Host header, besides localhost and IP addresses, that are
	// accepted in requests without a login.
	Hosts []string
	// Login is the NAME:PASSWORD that requests must carry, or "" if none is configured.
	Login string
	// ZooKeeperMetrics, if not nil, supplies further metrics for /metrics, under ZooKeeper's names.
	// They include digest_mismatches_count.
	ZooKeeperMetrics func() []metric.Metric
	// Counters, if not nil, supplies further Prometheus counters for /metrics. It calls report once
	// for each counter, optionally with a label's name and value.
	Counters func(report func(name, help string, value float64, label ...string))
	// CertificateGauges, if not nil, supplies the expiry times of certificates for /metrics, in the
	// same way as Counters.
	CertificateGauges func(report func(name, help string, value float64, label ...string))
	// Data is the node's data folder, whose size /metrics reports.
	Data string
	// DataLog is the folder of the node's log, or "" if that is in Data.
	DataLog string
	// Disk, if not nil, knows how long the current fsync has been outstanding.
	Disk *wal.Monitor
	// FailureTimeout is how long the other nodes wait for a sign of life before they take this node
	// for failed. It is 0 if the protocol does not say.
	FailureTimeout time.Duration
	// ReportedFile, if not "", is the file in which the Service remembers the last restore and the last
	// membership change that it has logged, so that a restart does not log them again.
	ReportedFile string
	// OnRestored, if not nil, is called by the node's event loop when a backup has been completely
	// restored into the tree of znodes.
	OnRestored func()
	// AwaitsRestore, if not nil, reports whether the node rejects clients until a backup is restored.
	AwaitsRestore func() bool
	// Exporter writes the tree for Apache ZooKeeper. It is set if Store is TreeStore.
	Exporter Exporter
	// MemoryBytes is the memory that the server's limits follow, or 0.
	MemoryBytes uint64
	// ZnodeBytesMax is the size of the largest znode that may be restored, or 0 for any.
	ZnodeBytesMax int
	// Reload, if not nil, makes the node read its configuration again.
	Reload func(context.Context) error
	// Log receives the Service's log. If it is nil, nothing is logged.
	Log *slog.Logger
	// Shards lists all nodes in increasing order if each owns some of the keys, and is otherwise nil.
	Shards []protocols.NodeID
}

// A Service serves the HTTP requests of one node: key-value commands, status, metrics, backups and
// membership changes. It observes every event that the node handles, and it outlives restarts of
// the node within one process.
type Service struct {
	config  Config
	metrics *metrics
	// node submits requests to the node, and knows its role.
	node *realnode.Client
	// transfers logs and counts the snapshots that the node sends and receives.
	transfers *transfers
	// doubts knows since when transactions have been in doubt.
	doubts doubtTracker
	// startDelay says why the node has not started yet. It is nil or "" if no reason is known.
	startDelay atomic.Pointer[string]
	// refusals and clientRefusals log the requests that are refused at the admin and the client address.
	refusals, clientRefusals *tcp.LimitedLog
	// probes lets concurrent requests for /readyz share one read, and rootProbes the logins that wait for the root's ACL.
	probes, rootProbes metric.Coalescer[tcp.Response]
	// largeSlots is a semaphore that bounds the requests with a large body or a large response.
	// operatorSlots is the same for an operator's requests.
	largeSlots, operatorSlots chan struct{}
	// digests holds the last two hashes of the node's data, the latest first. Replicas are compared
	// by them.
	digests atomic.Pointer[[2]*pendingDigest]
	// restoring is true while parts of a backup are staged.
	restoring atomic.Bool
	// procedure is the node's tree.Procedure, or nil.
	procedure atomic.Value
	// exportStage is the tree's tree.ExportStage.
	exportStage atomic.Uint32
	// isExportDue is true if the tree has been frozen since CompleteExports last wrote it.
	isExportDue atomic.Bool

	// Only the node's event loop uses the remaining fields.

	// lastMark identifies the latest request, replicated through the log, to hash the node's data
	// so that replicas can be compared.
	lastMark string
	// reported remembers the last backup restore and membership change that were written to the
	// server's log output, so that each is logged once.
	reported reportedEvents
	// restoreProgress is how far the restore of a backup had got after the node's previous event.
	restoreProgress restoreProgress
}

// New returns the HTTP service of a node. It answers requests that need the node with the error
// "stopped" until SetDriver connects it to the running node.
func New(config Config) *Service {
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	s := &Service{
		config: config, metrics: newMetrics(config.ID), transfers: newTransfers(config.ID, config.Log),
		largeSlots: make(chan struct{}, maxLargeRequests), operatorSlots: make(chan struct{}, maxLargeRequests),
		node:           realnode.NewClient(config.ID, realnode.ClientOptions{}),
		refusals:       tcp.NewLimitedLog(config.Log, slog.LevelWarn, "an admin request was refused", 10),
		clientRefusals: tcp.NewLimitedLog(config.Log, slog.LevelWarn, "a client's request was refused", 10),
	}
	s.digests.Store(new([2]*pendingDigest))
	s.loadReported()
	return s
}

// SetInitialMembers tells the admin API which nodes were the voting members when the cluster was
// first formed. It must be called before the node handles its first event.
func (s *Service) SetInitialMembers(members []protocols.NodeID) {
	s.node.SetInitialMembers(members)
}

// SetDriver directs all further requests to the given event loop. It must be called at each start
// or restart of the node.
func (s *Service) SetDriver(driver *tcp.Driver) {
	s.node.SetDriver(driver)
	s.startDelay.Store(nil)
}

// SetStartDelay makes /readyz report why the node cannot start yet, until SetDriver is called. A reason
// of "" withdraws the report.
func (s *Service) SetStartDelay(reason string) { s.startDelay.Store(&reason) }

// Observe updates the node's role, the metrics and the hashes of its data after the node has
// handled an event. The node's event loop must call it after every event.
func (s *Service) Observe(step tcp.Step) {
	s.transfers.observe(&step)
	s.doubts.observe(&step, s.config.Log)
	if persisted, ok := step.Event.(protocols.Persisted); ok {
		s.metrics.observePersisted(persisted.Mark)
	}
	if _, ok := step.Event.(protocols.Recovered); ok {
		s.metrics.pendingPersists = nil // The writes of an earlier incarnation never complete.
	}
	fromSnapshot := false
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Persist:
			s.metrics.pendingPersists = append(s.metrics.pendingPersists, pendingPersist{e.Mark, time.Now()})
		case protocols.Note:
			switch e.Kind {
			case protocols.Role:
				s.metrics.roleChanges.increment("role", e.Text)
			case protocols.Leading:
				s.metrics.electionsWon.increment()
			case protocols.Restored:
				fromSnapshot = true
			case protocols.MembershipChanged:
				s.reportMembers(e)
			}
			s.node.Observe(e)
		}
	}
	if s.config.Store != OpaqueStore {
		machine := stateMachineOf(step.Node)
		s.digestNewMark(machine)
		if znodes, isTree := machine.(*tree.Tree); isTree {
			s.reportExport(znodes.ExportStage)
		}
	}
	s.reportRestore(step.Node, fromSnapshot)
	if procedure := s.procedureOf(step.Node); s.procedure.Load() != procedure {
		s.procedure.Store(procedure)
	}
}

// ObserveFsync records the duration of one fsync in the metrics.
func (s *Service) ObserveFsync(duration time.Duration) {
	s.metrics.fsyncHistogram.Update(duration.Seconds())
}

// stateMachineOf returns the state machine that a node replicates, or nil if the node exposes none.
func stateMachineOf(node protocols.Node) protocols.StateMachine {
	if replica, ok := protocols.As[protocols.Replica](node); ok {
		return replica.StateMachine()
	}
	return nil
}

// ClientHandler returns the HTTP handler for the clients of a protocol other than ZooKeeper's. It
// does no access control, so it must be wrapped by GuardClients.
func (s *Service) ClientHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /v1/command", s.handle(s.serveCommand))
	mux.Handle("GET /v1/status", s.handle(s.serveStatus))
	mux.Handle("/", s.handle(func(r *request) (any, error) {
		return nil, adminapi.NewError(adminapi.NotFound, "no "+r.Method+" "+r.URL.Path, "use POST /v1/command or GET /v1/status")
	}))
	return mux
}

// AdminHandler returns the HTTP handler of the node's API for operators. It does no access control,
// so it must be wrapped by GuardAdmin.
func (s *Service) AdminHandler() http.Handler {
	mux := http.NewServeMux()
	hasLog, reconfigures := s.config.Store != OpaqueStore, s.config.SupportsReconfigure
	mux.Handle("GET /healthz", plainTextHandler(s.checkRunning, http.StatusServiceUnavailable))
	mux.Handle("GET /readyz", plainTextHandler(s.checkReady, http.StatusServiceUnavailable))
	mux.Handle("GET /v1/status", s.handle(s.serveStatus))
	mux.Handle("PUT /members", s.handle(s.ifSupported(reconfigures, "membership changes", s.serveMembers)))
	mux.Handle("PUT /leader", s.handle(s.ifSupported(reconfigures, "leadership transfer", s.serveLeader)))
	if s.config.Reload != nil {
		mux.Handle("POST /reload", plainTextHandler(s.config.Reload, http.StatusConflict))
	}
	mux.Handle("GET /backup", s.handle(s.ifSupported(hasLog || s.isSharded(), "backups", s.serveBackup)))
	mux.HandleFunc("PUT /backup", func(w http.ResponseWriter, r *http.Request) { // The body may have any length.
		s.respond(&request{Request: r, w: w}, s.ifSupported(hasLog || s.isSharded(), "backups", s.serveRestore))
	})
	mux.Handle("PUT /last-backup", s.handle(s.ifSupported(hasLog || s.isSharded(), "backups", s.serveLastBackup)))
	s.addTreeEndpoints(mux)
	mux.Handle("GET /in-doubt", s.handle(s.serveInDoubt))
	mux.Handle("POST /resolve", s.handle(s.serveResolve))
	mux.Handle("POST /mark", s.handle(s.ifSupported(hasLog, "log at which to compare replicas", s.serveMark)))
	mux.Handle("GET /digest", s.handle(s.ifSupported(hasLog, "log at which to compare replicas", s.serveDigest)))
	mux.Handle("GET /metrics", s.scrapeHandler(fmt.Sprintf(`node="%d"`, s.config.ID)))
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mux.ServeHTTP(w, r.WithContext(tcp.AsOperator(r.Context())))
	})
}

// ifSupported returns serve if supported is true. Otherwise it returns an endpoint that responds
// with an error saying that the protocol lacks the named feature.
func (s *Service) ifSupported(supported bool, feature string, serve endpoint) endpoint {
	if supported {
		return serve
	}
	return func(*request) (any, error) {
		return nil, adminapi.NewError(protocols.Unsupported, "the protocol "+s.config.Protocol+" has no "+feature, "")
	}
}
