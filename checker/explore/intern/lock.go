package intern

import (
	"runtime"
	"sync"
)

// SpinLock is a mutex for critical sections of about a microsecond: a waiter spins for a while,
// because waking up takes longer. Its zero value is unlocked.
type SpinLock struct{ mutex sync.Mutex }

// Lock locks it.
func (l *SpinLock) Lock() {
	for range spinYields {
		if l.mutex.TryLock() {
			return
		}
		runtime.Gosched()
	}
	l.mutex.Lock()
}

// Unlock unlocks it.
func (l *SpinLock) Unlock() { l.mutex.Unlock() }

// CacheLinePad keeps often-written data out of the cache line of often-read data.
type CacheLinePad [64]byte

// spinYields is how often Lock yields the processor before it blocks.
const spinYields = 200
