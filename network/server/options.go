package server

import (
	"io"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
)

// An Option is an argument of the function Run. It changes how the node is operated, in a way that
// a configuration file cannot express.
type Option func(*server)

// WithLogOutput makes the node write its log to w instead of the standard error.
func WithLogOutput(w io.Writer) Option { return func(s *server) { s.logOutput = w } }

// WithPreparation makes a node that is to take over the data of Apache ZooKeeper wait while that still runs, instead
// of failing. Meanwhile it reads the data, and neither serves nor writes anything.
func WithPreparation() Option { return func(s *server) { s.prepares = true } }

// WithMemoryLimit sets the soft memory limit of the Go runtime to most of the memory of the cgroup or the machine,
// unless the variable GOMEMLIMIT is set. With GOGC alone, the garbage of a start would get the process killed.
func WithMemoryLimit() Option { return func(s *server) { s.limitsMemory = true } }

// WithMutant runs the node with a known bug, to test whether the bug is detected.
func WithMutant(mutant protocols.Mutant) Option { return func(s *server) { s.mutant = mutant } }

// WithRecorder records every event that the node handles, for a later replay. newRecorder is called
// each time the node starts or restarts, and its Recorder is used until the node next stops.
func WithRecorder(newRecorder func(Incarnation) (Recorder, error)) Option {
	return func(s *server) { s.startRecorder = newRecorder }
}

// WithFaultInjector lets the given injector disturb the node's clock, slow the node down, and make
// its disk fail.
func WithFaultInjector(injector FaultInjector) Option {
	return func(s *server) { s.injector = injector }
}

// WithSegmentBytes sets the size at which the node's log continues in a new file. A small size lets
// a short test reach the rotation and the removal of those files.
func WithSegmentBytes(size int) Option { return func(s *server) { s.segmentBytes = size } }

// An Incarnation describes one run of a node, from a start to the next stop. It holds everything that
// is needed to construct the same node again for a replay.
type Incarnation struct {
	// Self is the ID of the node.
	Self protocols.NodeID
	// Nodes holds the IDs of all nodes, including Self, in increasing order.
	Nodes []protocols.NodeID
	// Members holds the nodes that voted when the cluster was new.
	Members []protocols.NodeID
	// Machine names the replicated state machine: "journal" for kv.Journal, or "kv" for kv.KV. It has
	// no effect if the protocol brings its own state machine.
	Machine string
	// Parameters holds the value of every parameter of the protocol, including defaults.
	Parameters map[string]string
}

// A Recorder records the events that a node handles, and its responses, from one start to the next
// stop.
type Recorder interface {
	// Observe records one event and the node's effects in response, before they are carried out.
	// wallTime is the real time of the event, and nodeClock is the reading of the node's own clock.
	Observe(wallTime time.Time, nodeClock time.Duration, event protocols.Event, effects protocols.Effects)
	// Close is called when the node has stopped, after its last event.
	Close() error
}

// A FaultInjector lets a test inject those faults into a real server that cannot be caused from
// outside its process, such as a wrong clock or a failing fsync.
type FaultInjector interface {
	// Clock returns the time that the node's clock shows.
	Clock() time.Duration
	// AfterStep is called each time the node has handled an event. It may block to slow the node
	// down.
	AfterStep()
	// BeforeSync is called before each batch of writes is written and synced. An error fails the batch.
	// It is also called before a running node syncs a file outside its log, which it can only delay.
	BeforeSync() error
	// AfterSync is called after each successful fsync, before the node learns of it.
	AfterSync()
	// FS returns the file system on which the node keeps its data.
	FS() wal.FS
}

// installInjector lets a fault injector control the clock, the speed and the disk of a node that is
// about to start.
func installInjector(injector FaultInjector, driver *tcp.Config, disk *wal.Options) {
	driver.Clock = injector.Clock
	driver.Observers = append(driver.Observers, func(tcp.Step) { injector.AfterStep() })
	files := &delayedFS{FS: injector.FS(), injector: injector}
	driver.OnRecovered = func() { files.isRecovered.Store(true) }
	disk.BeforeSync, disk.FS = injector.BeforeSync, files
	observeSync := disk.OnSync
	disk.OnSync = func(duration time.Duration) {
		injector.AfterSync()
		observeSync(duration)
	}
}

// delayedFS makes an injected slow disk slow for the files that a running node creates beside its log, such as labels
// and snapshots. A write that waited for one of them would otherwise seem to cost nothing.
type delayedFS struct {
	wal.FS
	injector    FaultInjector
	isRecovered atomic.Bool
}

// Create implements wal.FS.
func (f *delayedFS) Create(name string) (wal.File, error) {
	file, err := f.FS.Create(name)
	if err != nil || !f.isRecovered.Load() || strings.HasPrefix(filepath.Base(name), "log-") {
		return file, err
	}
	return delayedFile{file, f.injector}, nil
}

type delayedFile struct {
	wal.File
	injector FaultInjector
}

// Sync implements wal.File.
func (f delayedFile) Sync() error {
	f.injector.BeforeSync() // An error is left to the next batch.
	return f.File.Sync()
}
