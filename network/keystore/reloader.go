package keystore

import (
	"log/slog"
	"sync"
)

// A Reloader provides the current content of a key store and a trust store, so that a certificate
// is renewed by replacing its file. It is safe for concurrent use.
type Reloader struct {
	files Files
	log   *slog.Logger

	// mu guards the remaining fields.
	mu sync.Mutex
	// lastRead is what the files held at the last call of Current, even if it was unusable.
	lastRead contents
	// lastUsable is the last content in which both stores were usable.
	lastUsable contents
	// credentials is the last usable content of the stores.
	credentials *Credentials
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
	return &Reloader{files: files, log: log, lastRead: content, lastUsable: content, credentials: credentials}, nil
}

// Current returns the content of the stores. If they have become unusable, it logs that once and
// returns their last usable content.
//
// Anybody can start a handshake, and decrypting a store is slow by design, so the files are decoded
// only if their bytes have changed. Modification times would miss a change within one clock tick.
func (r *Reloader) Current() *Credentials {
	r.mu.Lock()
	defer r.mu.Unlock()
	content, err := r.files.read()
	if content == r.lastRead {
		return r.credentials
	}
	r.lastRead = content
	var credentials *Credentials
	if err == nil {
		credentials, err = r.files.decode(content)
	}
	if err == nil {
		r.credentials, r.lastUsable = credentials, content
		r.log.Info("the certificates were reloaded", "key_store", r.files.Certificate, "trust_store", r.files.Authority)
		return credentials
	}
	r.log.Error("the certificates cannot be reloaded; the former ones are used", "error", err)
	// An unusable key store must not keep an authority trusted that has been removed.
	withFormerKey := r.lastUsable
	withFormerKey.authority, withFormerKey.authorityPassword = content.authority, content.authorityPassword
	if credentials, err = r.files.decode(withFormerKey); err == nil && !credentials.Trusted.Equal(r.credentials.Trusted) {
		r.credentials = credentials
		r.log.Info("only the trust store was reloaded", "trust_store", r.files.Authority)
	}
	return r.credentials
}
