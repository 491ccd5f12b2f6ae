package explore

import (
	"runtime"
	"sync"
)

// Lock is a mutex for critical sections of about a microsecond: a waiter spins for a while,
// because waking up takes longer. Its zero value is unlocked.
type Lock struct{ mutex sync.Mutex }

// Lock locks it.
func (l *Lock) Lock() {
	for range patience {
		if l.mutex.TryLock() {
			return
		}
		runtime.Gosched()
	}
	l.mutex.Lock()
}

// Unlock unlocks it.
func (l *Lock) Unlock() { l.mutex.Unlock() }
