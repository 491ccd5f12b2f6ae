package intern

import (
	"runtime"
	"sync"
)

// SpinLock is a mutex for critical sections of about a microsecond: a waiter spins for a while,
// because waking up takes longer. Its zero value is unlocked.
type SpinLock struct{ mutex sync.Mutex }

// Lock acquires the lock. It spins for a while before it blocks.
func (l *SpinLock) Lock() {
	for range spinYields {
		if l.mutex.TryLock() {
			return
		}
		runtime.Gosched()
	}
	l.mutex.Lock()
}

// Unlock releases the lock.
func (l *SpinLock) Unlock() { l.mutex.Unlock() }

// CacheLinePad is padding that keeps frequently written fields out of the cache line of their
// neighbors.
type CacheLinePad [64]byte

// spinYields is how often a goroutine that waits for a SpinLock yields the processor before it
// blocks.
const spinYields = 200
