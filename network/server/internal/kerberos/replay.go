package kerberos

import (
	"crypto/sha256"
	"errors"
	"sync"
	"time"
)

// A ReplayCache remembers the authenticators that a process has accepted, for as long as they are valid (RFC 4120,
// section 3.2.3). The zero value is empty. It is safe for concurrent use.
type ReplayCache struct {
	mu sync.Mutex
	// current holds the hashes of those since rotatedAt, and previous those of the period before.
	current, previous map[[sha256.Size]byte]bool
	// counts holds how many in current are from each client.
	counts    map[Principal]int
	rotatedAt time.Time
}

const (
	// replayPeriod is how long an authenticator is valid, if the client's clock is ahead.
	replayPeriod = 2 * clockSkewMax
	// loginsPerPeriodMax limits the memory that one principal can occupy, to about 30 MB.
	loginsPerPeriodMax = 200_000
)

// add records an encrypted authenticator, and returns an error if it must be refused.
func (c *ReplayCache) add(client Principal, authenticator []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.rotatedAt) > replayPeriod {
		c.previous, c.current, c.counts, c.rotatedAt = c.current, map[[sha256.Size]byte]bool{}, map[Principal]int{}, time.Now()
	}
	hash := sha256.Sum256(authenticator)
	if c.current[hash] || c.previous[hash] {
		return errors.New("the login is a replay")
	} else if c.counts[client] >= loginsPerPeriodMax {
		return errors.New("the principal has logged in too often in the last ten minutes")
	}
	c.current[hash] = true
	c.counts[client]++
	return nil
}
