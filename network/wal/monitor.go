package wal

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// DefaultFsyncWarning is how long an fsync may take by default before a warning is logged. It is
// the default of ZooKeeper's fsync.warningthresholdms.
const DefaultFsyncWarning = time.Second

// warningInterval is the minimum time between two warnings about a slow disk.
const warningInterval = 10 * time.Second

// Monitor measures how long a Store, a node's write-ahead log on disk, has been waiting for the
// file system, and logs when that is too long. It times every fsync, and every write that leads up
// to one, because a disk that hangs may block either. Its methods never wait for the disk. Stores
// that are opened one after another may share a Monitor.
type Monitor struct {
	threshold time.Duration
	log       *slog.Logger

	mu       sync.Mutex
	inFlight []*fileCall
	// slowCalls counts the file system calls that have taken long enough for a warning.
	slowCalls uint64
	// lastWarning is when a slow call was last logged.
	lastWarning time.Time
}

// fileCall is a call to the file system that has not returned.
type fileCall struct {
	// file is the path of the file or folder that the call concerns.
	file  string
	start time.Time
	// counted is true if the monitor has already counted this call as slow.
	counted bool
	// logged is true if a warning has reported this call as stalled, so its end must be logged too.
	logged bool
}

// DiskStats describes, at one instant, how long a store has been waiting for the file system.
type DiskStats struct {
	// Outstanding is the age of the oldest file system call that has not returned, or 0 if there is
	// none.
	Outstanding time.Duration
	// File is the path of the file or folder that the oldest outstanding call concerns.
	File string
	// Stalled is true if a file system call has been in progress for long enough to deserve a
	// warning.
	Stalled bool
	// SlowCalls counts the file system calls that have reached the warning threshold so far.
	SlowCalls uint64
}

// Describe returns a sentence that says that the disk is stalled, which file is waiting for an
// fsync, and for how long.
func (s DiskStats) Describe() string {
	return fmt.Sprintf("the disk is stalled: an fsync of %s has been outstanding for %v", s.File, s.Outstanding.Round(100*time.Millisecond))
}

// NewMonitor returns a Monitor that warns about file system calls that take threshold or longer. A
// threshold of 0 stands for DefaultFsyncWarning.
func NewMonitor(threshold time.Duration, log *slog.Logger) *Monitor {
	return &Monitor{threshold: cmp.Or(threshold, DefaultFsyncWarning), log: log}
}

// Run periodically logs a warning while a file system call hangs. It returns when ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	ticker := time.NewTicker(max(m.threshold/4, 10*time.Millisecond))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			m.warnIfStalled()
		}
	}
}

// Stats returns the current measurements of how long writes and fsyncs are waiting for the disk. A
// nil Monitor reports an idle disk.
func (m *Monitor) Stats() DiskStats {
	if m == nil {
		return DiskStats{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	_, stats := m.oldestCall()
	return stats
}

// oldestCall returns the file system call that has been in progress longest, or nil, together with
// the current statistics of the disk. The caller holds the monitor's mutex.
func (m *Monitor) oldestCall() (oldest *fileCall, stats DiskStats) {
	for _, call := range m.inFlight {
		age := time.Since(call.start)
		slow := m.countIfSlow(call, age)
		if oldest == nil || age > stats.Outstanding {
			oldest, stats = call, DiskStats{Outstanding: age, File: call.file, Stalled: slow}
		}
	}
	stats.SlowCalls = m.slowCalls
	return oldest, stats
}

// countIfSlow reports whether a file system call of the given age has reached the warning
// threshold, and counts each such call once. The caller holds the lock.
func (m *Monitor) countIfSlow(call *fileCall, age time.Duration) bool {
	if age >= m.threshold && !call.counted {
		call.counted = true
		m.slowCalls++
	}
	return call.counted
}

// takeWarning limits the rate of warnings about a slow disk. It reports whether one may be logged
// now, and if so records the time. The caller holds the lock.
func (m *Monitor) takeWarning() bool {
	if time.Since(m.lastWarning) < warningInterval {
		return false
	}
	m.lastWarning = time.Now()
	return true
}

// warnIfStalled logs a warning if a file system call has been in progress for too long. It logs at
// most once per warningInterval.
func (m *Monitor) warnIfStalled() {
	m.mu.Lock()
	call, stats := m.oldestCall()
	warn := stats.Stalled && m.takeWarning()
	if warn {
		call.logged = true
	}
	m.mu.Unlock()
	if warn { // The log may be on the disk that hangs, so it is written without the lock.
		m.log.Warn("an fsync is stalled: the node cannot acknowledge writes until it returns",
			"file", stats.File, "outstanding", stats.Outstanding.Round(time.Millisecond), "slow_fsyncs", stats.SlowCalls,
			"hint", "check the device (dmesg, iostat -x), and give the log a disk of its own")
	}
}

// measure runs the function operation and records how long it takes, so that a slow disk is
// noticed. The function makes one file system call, and the parameter file names the file
// concerned. A nil Monitor only runs the function.
func (m *Monitor) measure(file string, operation func() error) error {
	if m == nil {
		return operation()
	}
	call := &fileCall{file: file, start: time.Now()}
	m.mu.Lock()
	m.inFlight = append(m.inFlight, call)
	m.mu.Unlock()

	err := operation()

	took := time.Since(call.start)
	m.mu.Lock()
	m.inFlight = slices.DeleteFunc(m.inFlight, func(other *fileCall) bool { return other == call })
	warn := m.countIfSlow(call, took) && (call.logged || m.takeWarning())
	slowCalls := m.slowCalls
	m.mu.Unlock()
	if warn {
		m.log.Warn("a slow fsync has returned", "file", file, "took", took.Round(time.Millisecond), "slow_fsyncs", slowCalls)
	}
	return err
}

// monitoredFS wraps a file system and times its writes, so that a slow disk is noticed.
type monitoredFS struct {
	FS
	monitor *Monitor
}

// Create makes an empty file. It times that call and the later writes to the file.
func (f monitoredFS) Create(name string) (File, error) { return f.openWith(f.FS.Create, name) }

// Open opens an existing file. It times that call and the later writes to the file.
func (f monitoredFS) Open(name string) (File, error) { return f.openWith(f.FS.Open, name) }

// openWith returns open(name). It times that call and the later writes to the file.
func (f monitoredFS) openWith(open func(string) (File, error), name string) (File, error) {
	var file File
	err := f.monitor.measure(name, func() (err error) {
		file, err = open(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	return monitoredFile{File: file, name: name, monitor: f.monitor}, nil
}

// Rename renames a file and times the call.
func (f monitoredFS) Rename(oldPath, newPath string) error {
	return f.monitor.measure(newPath, func() error { return f.FS.Rename(oldPath, newPath) })
}

// SyncFolder fsyncs a folder and times the call.
func (f monitoredFS) SyncFolder(name string) error {
	return f.monitor.measure(name, func() error { return f.FS.SyncFolder(name) })
}

// monitoredFile wraps a file and times its writes and fsyncs, so that a slow disk is noticed.
type monitoredFile struct {
	File
	name    string
	monitor *Monitor
}

// WriteAt writes to the file and times the call.
func (f monitoredFile) WriteAt(b []byte, offset int64) (n int, err error) {
	err = f.monitor.measure(f.name, func() (err error) {
		n, err = f.File.WriteAt(b, offset)
		return err
	})
	return n, err
}

// Sync fsyncs the file and times the call.
func (f monitoredFile) Sync() error { return f.monitor.measure(f.name, f.File.Sync) }

// Claim times the call, which may have to copy the file.
func (f monitoredFile) Claim() error { return f.monitor.measure(f.name, f.File.Claim) }
