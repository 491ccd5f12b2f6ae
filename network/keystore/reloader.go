package keystore

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// A Reloader provides the current content of a key store and a trust store, so that a certificate
// is renewed by replacing its file. It is safe for concurrent use.
type Reloader struct {
	files Files
	log   *slog.Logger

	// credentials is the last usable content of the stores. It is replaced with mu held.
	credentials atomic.Pointer[Credentials]
	// callers is the number of calls of Current in progress.
	callers atomic.Int64
	// isChecking is true while check runs. It may need handshakes, which must not wait for it.
	isChecking atomic.Bool

	// mu guards the remaining fields.
	mu sync.Mutex
	// lastRead is what the files held at the last call of Current, even if it was unusable.
	lastRead contents
	// lastUsable is the last content in which both stores were usable.
	lastUsable contents
	// check is the argument of SetCheck, or nil.
	check func(present, next *Credentials) error
	// refusedAt is when it refused lastRead, or zero.
	refusedAt time.Time
}

// NewReloader loads the stores. Its error is an *Error. Later changes are reported to log.
func NewReloader(files Files, log *slog.Logger) (*Reloader, error) {
	content, err := files.read()
	if err != nil {
		return nil, err
	}
	credentials, err := files.decode(content)
	if err != nil {
		return nil, err
	}
	r := &Reloader{files: files, log: log, lastRead: content, lastUsable: content}
	r.credentials.Store(credentials)
	return r, nil
}

// SetCheck makes new content unusable while check returns an error for it.
func (r *Reloader) SetCheck(check func(present, next *Credentials) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.check = check
}

// recheckInterval is the time after which refused content is checked again. A certificate may have become valid.
const recheckInterval = time.Minute

// decode returns the credentials in content, if they pass the check.
func (r *Reloader) decode(content contents) (*Credentials, error) {
	credentials, err := r.files.decode(content)
	if err != nil || r.check == nil {
		return credentials, err
	}
	r.isChecking.Store(true)
	defer r.isChecking.Store(false)
	if err = r.check(r.credentials.Load(), credentials); err != nil {
		r.refusedAt = time.Now()
	}
	return credentials, err
}

// maxWaitingCallers is how many calls of Current may wait for the files. A flood of handshakes would otherwise
// pile up here, and then take all processors at once.
const maxWaitingCallers = 8

// Current returns the content of the stores. If they have become unusable, it logs that once and
// returns their last usable content.
//
// Anybody can start a handshake, and decrypting a store is slow by design, so the files are decoded
// only if their bytes have changed. Modification times would miss a change within one clock tick.
// Beyond maxWaitingCallers, a caller gets the result of the last reading that has ended.
func (r *Reloader) Current() *Credentials {
	defer r.callers.Add(-1)
	if r.callers.Add(1) <= maxWaitingCallers && !r.isChecking.Load() {
		r.reload()
	}
	return r.credentials.Load()
}

// reload reads the files, and updates the credentials if they have changed.
func (r *Reloader) reload() {
	r.mu.Lock()
	defer r.mu.Unlock()
	content, err := r.files.read()
	if content == r.lastRead && (r.refusedAt.IsZero() || time.Since(r.refusedAt) < recheckInterval) {
		return
	}
	r.lastRead = content
	r.refusedAt = time.Time{}
	var credentials *Credentials
	if err == nil {
		credentials, err = r.decode(content)
	}
	if err == nil {
		r.credentials.Store(credentials)
		r.lastUsable = content
		r.log.Info("the certificates were reloaded", "key_store", r.files.Certificate, "trust_store", r.files.Authority)
		return
	}
	r.log.Error("the certificates cannot be reloaded; the former ones are used", "error", err)
	// An unusable key store must not keep an authority trusted that has been removed.
	withFormerKey := r.lastUsable
	withFormerKey.authority, withFormerKey.authorityPassword = content.authority, content.authorityPassword
	if credentials, err = r.decode(withFormerKey); err == nil && !credentials.Trusted.Equal(r.credentials.Load().Trusted) {
		r.credentials.Store(credentials)
		r.log.Info("only the trust store was reloaded", "trust_store", r.files.Authority)
	}
}
