package supervisor

import (
	"encoding/json"
	"io"
	"slices"
	"sync"
	"syscall"
	"time"

	"quorumlab/network/unixprocess"
	"quorumlab/sim"
)

// An Injector runs inside a node's process, and applies the faults that cannot be caused from
// outside: those of the node's clock, disk and speed. It implements server.FaultInjector.
//
// It imitates a slow disk by delaying writes before they reach the operating system. If the process
// is killed meanwhile, those writes are lost, as unsynced writes are in a power failure.
type Injector struct {
	// startTime is when the node's clock showed 0.
	startTime time.Time

	mu    sync.Mutex
	clock sim.Clock
	// stepDelay is added to the time that the node takes to handle each event.
	stepDelay time.Duration
	// syncDelay is added to the duration of each fsync.
	syncDelay time.Duration
	// diskFull makes every fsync fail with ENOSPC.
	diskFull bool
	// syncFails makes every fsync fail with EIO.
	syncFails bool
	// pendingCrashes holds the crashes that are scheduled for a later fsync. The Count of each is
	// the number of fsyncs until the crash.
	pendingCrashes []sim.Fault
	// hung is true while an injected fault makes every fsync block.
	hung bool
	// resumed wakes the blocked fsyncs when the disk starts or stops hanging.
	resumed sync.Cond
}

// NewInjector returns a fault injector for use inside a node's process. No fault is active yet.
func NewInjector() *Injector {
	i := &Injector{startTime: time.Now()}
	i.resumed.L = &i.mu
	return i
}

// Follow reads faults from r, one JSON object each, and applies them. It returns when r ends.
func (i *Injector) Follow(r io.Reader) {
	decoder := json.NewDecoder(r)
	for f := new(sim.Fault); decoder.Decode(f) == nil; f = new(sim.Fault) {
		i.injectFault(*f)
	}
	io.Copy(io.Discard, r)
}

// injectFault starts or ends one fault.
func (i *Injector) injectFault(f sim.Fault) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if inject := insideNode[f.Kind]; inject != nil {
		inject(i, f)
	}
}

// insideNode holds the kinds of fault that a node's process injects into itself. The caller holds Injector.mu.
var insideNode = map[sim.FaultKind]func(i *Injector, f sim.Fault){
	sim.JumpClock:  func(i *Injector, f sim.Fault) { i.clock.Jump(time.Since(i.startTime), f.By) },
	sim.DriftClock: func(i *Injector, f sim.Fault) { i.clock.SetDrift(time.Since(i.startTime), f.Drift) },
	sim.SlowNode:   func(i *Injector, f sim.Fault) { i.stepDelay = f.By },
	sim.SlowDisk:   func(i *Injector, f sim.Fault) { i.syncDelay = f.By },
	sim.HangDisk: func(i *Injector, f sim.Fault) {
		i.hung = f.On
		i.resumed.Broadcast()
	},
	sim.FillDisk:    func(i *Injector, f sim.Fault) { i.diskFull = f.On },
	sim.FailFsync:   func(i *Injector, _ sim.Fault) { i.syncFails = true },
	sim.CrashAtSync: func(i *Injector, f sim.Fault) { i.pendingCrashes = append(i.pendingCrashes, f) },
	sim.RestartNode: func(i *Injector, _ sim.Fault) { // For a running node this cancels the faults that wait for an fsync.
		i.pendingCrashes = nil
		i.syncFails = false
	},
}

// Clock returns the time that the node's clock shows, including jumps and drift.
func (i *Injector) Clock() time.Duration {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.clock.Read(time.Since(i.startTime))
}

// AfterStep slows the node down: it sleeps for the injected delay, if any, after the node has
// handled an event.
func (i *Injector) AfterStep() {
	i.mu.Lock()
	slow := i.stepDelay
	i.mu.Unlock()
	time.Sleep(slow)
}

// BeforeSync injects disk faults into a real node. The write-ahead log calls it before writing and
// fsyncing a batch. Depending on the active faults, it sleeps to imitate a slow disk, returns the
// error of a full or failing disk, or kills the process because a crash is scheduled before this
// fsync.
func (i *Injector) BeforeSync() error {
	i.mu.Lock()
	delay := i.syncDelay
	i.mu.Unlock()
	time.Sleep(delay)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.crashIfDue(true, 1)
	switch {
	case i.diskFull:
		return syscall.ENOSPC
	case i.syncFails:
		return syscall.EIO
	}
	return nil
}

// AfterSync is called after an fsync, before the node learns that it has completed. It kills the
// process if a fault has scheduled a crash for just after this fsync.
func (i *Injector) AfterSync() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for at := range i.pendingCrashes {
		i.pendingCrashes[at].Count--
	}
	i.crashIfDue(false, 0)
}

// crashIfDue kills this process with SIGKILL if a test has asked for a crash at this point. A test
// asks for a crash just before or just after the n-th fsync from now, and the injector counts n
// down as fsyncs complete. The crash is due if beforeFsync matches the requested side of the fsync,
// and the countdown equals the parameter remaining.
func (i *Injector) crashIfDue(beforeFsync bool, remaining uint64) {
	if slices.ContainsFunc(i.pendingCrashes, func(f sim.Fault) bool { return f.Before == beforeFsync && f.Count == remaining }) {
		unixprocess.Kill(syscall.Getpid(), syscall.SIGKILL)
		select {}
	}
}
