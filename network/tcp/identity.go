package tcp

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"sync"

	"quorumlab/protocols"
)

// Identity is who a node is to its peers: a certificate with its key, and the
// authority that vouches for all of them. Each end shows its certificate, which has
// to be of that authority and bear the node's PeerName.
//
// The files are read again at each handshake: a certificate is renewed by replacing its
// files, and existing connections continue. Unusable files are logged and otherwise
// ignored.
type Identity struct {
	certificateFile, keyFile, authorityFile string
	log                                     *slog.Logger

	mu          sync.Mutex
	certificate *tls.Certificate
	authority   *x509.CertPool
}

// NewIdentity reads the files, which are in PEM.
func NewIdentity(certificateFile, keyFile, authorityFile string, log *slog.Logger) (*Identity, error) {
	i := &Identity{certificateFile: certificateFile, keyFile: keyFile, authorityFile: authorityFile, log: log}
	return i, i.load()
}

func (i *Identity) load() error {
	public, noPublic := ReadSettings(i.certificateFile)
	private, noPrivate := ReadSettings(i.keyFile)
	certificate, err := tls.X509KeyPair(public, private)
	if err = cmp.Or(noPublic, noPrivate, err); err != nil {
		return fmt.Errorf("certificate %s with key %s: %w", i.certificateFile, i.keyFile, err)
	}
	text, err := ReadSettings(i.authorityFile)
	if err != nil {
		return err
	}
	authority := x509.NewCertPool()
	if !authority.AppendCertsFromPEM(text) {
		return fmt.Errorf("%s: holds no certificate in PEM", i.authorityFile)
	}
	i.certificate, i.authority = &certificate, authority
	return nil
}

// current returns what the files hold, or held when they could last be used.
func (i *Identity) current() (*tls.Certificate, *x509.CertPool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	former := i.certificate.Certificate[0]
	if err := i.load(); err != nil {
		i.log.Error("the certificate cannot be read again; the former one is used", "error", err)
	} else if !bytes.Equal(former, i.certificate.Certificate[0]) {
		i.log.Info("the certificate was read again", "file", i.certificateFile)
	}
	return i.certificate, i.authority
}

// client returns the configuration for a connection to a peer.
func (i *Identity) client(id protocols.NodeID, cluster string) *tls.Config {
	certificate, authority := i.current()
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: PeerName(id, cluster),
		RootCAs: authority, Certificates: []tls.Certificate{*certificate},
	}
}

// Server returns the configuration for incoming clients and peers. A peer's name is checked
// once it has identified itself.
func (i *Identity) Server() *tls.Config {
	certificate, authority := i.current()
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert,
		ClientCAs: authority, Certificates: []tls.Certificate{*certificate},
	}
}
