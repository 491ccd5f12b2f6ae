package kerberos

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"quorumlab/network/privatefile"
)

// A ReplayCache remembers the authenticators that a server has accepted, for as long as they are valid (RFC 4120,
// section 3.2.3). It is safe for concurrent use.
type ReplayCache struct {
	// File, and the same name with ".previous", keep the cache across restarts. As in MIT's Kerberos, they are not synced, so a
	// power failure loses the last seconds. If File is "", the cache is only in memory.
	File string

	mu sync.Mutex
	// current holds the hashes of those since rotatedAt, and previous those of the period before.
	current, previous map[authenticatorHash]bool
	// counts holds how many in current are from each client.
	counts    map[Principal]int
	rotatedAt time.Time
}

type authenticatorHash [sha256.Size]byte

const (
	// replayPeriod is how long an authenticator is valid, if the client's clock is ahead.
	replayPeriod = 2 * clockSkewMax
	// loginsPerPeriodMax limits what one principal can occupy, to about 30 MB of memory and as much disk.
	loginsPerPeriodMax = 200_000
	previousSuffix     = ".previous"
)

// add records an encrypted authenticator, and returns an error if it must be refused.
func (c *ReplayCache) add(client Principal, authenticator []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.rotatedAt) > replayPeriod {
		if err := c.rotate(); err != nil {
			return fmt.Errorf("earlier logins cannot be looked up: %w", err)
		}
	}
	hash := authenticatorHash(sha256.Sum256(authenticator))
	if c.current[hash] || c.previous[hash] {
		return errors.New("the login is a replay")
	} else if c.counts[client] >= loginsPerPeriodMax {
		return errors.New("the principal has logged in too often in the last ten minutes")
	} else if err := c.save(hash); err != nil {
		return fmt.Errorf("the login cannot be recorded: %w", err)
	}
	c.current[hash] = true
	c.counts[client]++
	return nil
}

// rotate begins a new period. Before the first, it reads what earlier processes have accepted.
func (c *ReplayCache) rotate() (err error) {
	previous := c.current
	switch {
	case c.File == "":
	case c.rotatedAt.IsZero():
		previous = map[authenticatorHash]bool{}
		err = errors.Join(readHashes(c.File, previous), readHashes(c.File+previousSuffix, previous))
	default:
		if err = os.Rename(c.File, c.File+previousSuffix); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	if err == nil {
		c.previous, c.current, c.counts, c.rotatedAt = previous, map[authenticatorHash]bool{}, map[Principal]int{}, time.Now()
	}
	return err
}

// save appends a hash to the file. The line break comes first, so that a torn write spoils no later one.
func (c *ReplayCache) save(hash authenticatorHash) error {
	if c.File == "" {
		return nil
	}
	file, err := privatefile.Open(c.File, os.O_WRONLY|os.O_CREATE|os.O_APPEND)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "\n%x", hash)
	return errors.Join(err, file.Close())
}

// readHashes adds the hashes in a file to a set. The file may be missing.
func readHashes(name string, set map[authenticatorHash]bool) error {
	text, err := os.ReadFile(name)
	for line := range strings.FieldsSeq(string(text)) {
		if hash, err := hex.DecodeString(line); err == nil && len(hash) == sha256.Size {
			set[authenticatorHash(hash)] = true
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
