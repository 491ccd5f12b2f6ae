package supervisor

import (
	"encoding/json"
	"io"
	"slices"
	"sync"
	"syscall"
	"time"

	"quorumlab/sim"
)

// Injector injects the faults inside a node's own process that nobody can inject from
// outside: those of its clock, its disk and its pace. Its methods are for the node's
// driver and its store.
//
// A kill loses a store's unforced writes only while they are in the process's memory: a
// slow disk holds them there.
type Injector struct {
	began time.Time

	mu            sync.Mutex
	clock         sim.Clock
	slow, force   time.Duration // that a step, and a force, take longer
	full, failing bool
	traps         []sim.Fault // crashes at a force to come: Count forces to go
	// hung is true while no fsync returns.
	hung bool
	// resumed is signaled when hung changes.
	resumed sync.Cond
}

// NewInjector returns an Injector that does nothing yet.
func NewInjector() *Injector {
	i := &Injector{began: time.Now()}
	i.resumed.L = &i.mu
	return i
}

// Follow reads faults, one JSON object each, until there are no more.
func (i *Injector) Follow(r io.Reader) {
	decoder := json.NewDecoder(r)
	for f := new(sim.Fault); decoder.Decode(f) == nil; f = new(sim.Fault) {
		i.injectFault(*f)
	}
	io.Copy(io.Discard, r)
}

func (i *Injector) injectFault(f sim.Fault) {
	i.mu.Lock()
	defer i.mu.Unlock()
	switch f.Kind {
	case sim.JumpClock:
		i.clock.Jump(time.Since(i.began), f.By)
	case sim.DriftClock:
		i.clock.SetDrift(time.Since(i.began), f.Drift)
	case sim.SlowNode:
		i.slow = f.By
	case sim.SlowDisk:
		i.force = f.By
	case sim.HangDisk:
		i.hung = f.On
		i.resumed.Broadcast()
	case sim.FillDisk:
		i.full = f.On
	case sim.FailFsync:
		i.failing = true
	case sim.CrashAtSync:
		i.traps = append(i.traps, f)
	case sim.RestartNode: // of a node that is up: what waits for a force is called off
		i.traps, i.failing = nil, false
	}
}

// Clock is the node's clock.
func (i *Injector) Clock() time.Duration {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.clock.Read(time.Since(i.began))
}

// AfterStep waits for the extra time that a slow node's step takes.
func (i *Injector) AfterStep() {
	i.mu.Lock()
	slow := i.slow
	i.mu.Unlock()
	time.Sleep(slow)
}

// BeforeSync is called when the store is about to write and force what it holds.
func (i *Injector) BeforeSync() error {
	i.mu.Lock()
	force := i.force
	i.mu.Unlock()
	time.Sleep(force)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.spring(true, 1)
	switch {
	case i.full:
		return syscall.ENOSPC
	case i.failing:
		return syscall.EIO
	}
	return nil
}

// AfterSync is called when all that was written is forced, before the node learns of it.
func (i *Injector) AfterSync() {
	i.mu.Lock()
	defer i.mu.Unlock()
	for at := range i.traps {
		i.traps[at].Count--
	}
	i.spring(false, 0)
}

// spring kills the process, as kill -9 does, if it is to die here: before a force is
// done, or right after it, with so many forces left.
func (i *Injector) spring(before bool, left uint64) {
	if slices.ContainsFunc(i.traps, func(f sim.Fault) bool { return f.Before == before && f.Count == left }) {
		syscall.Kill(syscall.Getpid(), syscall.SIGKILL)
		select {}
	}
}
