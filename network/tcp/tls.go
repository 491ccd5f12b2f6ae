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

// TLSIdentity holds the certificate and key with which a node proves its ID to its peers, and the
// certificate authority against which it checks theirs. A node's certificate must contain its
// PeerName.
//
// The files are read again for every handshake, so a certificate is renewed by replacing them, and
// existing connections continue. If the new files are unusable, that is logged and the previous
// content stays in use.
type TLSIdentity struct {
	certificateFile, keyFile, authorityFile string
	log                                     *slog.Logger

	// mu guards the remaining fields, which hold the last usable content of the files.
	mu          sync.Mutex
	certificate *tls.Certificate
	authority   *x509.CertPool
}

// NewTLSIdentity reads a certificate, its key and the certificate authority from PEM files.
func NewTLSIdentity(certificateFile, keyFile, authorityFile string, log *slog.Logger) (*TLSIdentity, error) {
	i := &TLSIdentity{certificateFile: certificateFile, keyFile: keyFile, authorityFile: authorityFile, log: log}
	return i, i.load()
}

// load reads the three files. If any of them is unusable, it returns an error and changes nothing.
func (i *TLSIdentity) load() error {
	public, noPublic := ReadConfigFile(i.certificateFile)
	private, noPrivate := ReadConfigFile(i.keyFile)
	certificate, err := tls.X509KeyPair(public, private)
	if err = cmp.Or(noPublic, noPrivate, err); err != nil {
		return fmt.Errorf("certificate %s with key %s: %w", i.certificateFile, i.keyFile, err)
	}
	text, err := ReadConfigFile(i.authorityFile)
	if err != nil {
		return err
	}
	authority := x509.NewCertPool()
	if !authority.AppendCertsFromPEM(text) {
		return fmt.Errorf("%s contains no certificate in PEM format", i.authorityFile)
	}
	i.certificate, i.authority = &certificate, authority
	return nil
}

// reload reads the files again, and returns the certificate and authority from their last usable
// content.
func (i *TLSIdentity) reload() (*tls.Certificate, *x509.CertPool) {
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

// clientConfig returns the TLS configuration for dialing the given node of a cluster.
func (i *TLSIdentity) clientConfig(id protocols.NodeID, cluster string) *tls.Config {
	certificate, authority := i.reload()
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: PeerName(id, cluster),
		RootCAs: authority, Certificates: []tls.Certificate{*certificate},
	}
}

// ServerConfig returns the TLS configuration for incoming connections. It requires a certificate
// from the cluster's certificate authority. The name in that certificate is checked later, against
// the node ID that the peer claims in the handshake.
func (i *TLSIdentity) ServerConfig() *tls.Config {
	certificate, authority := i.reload()
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAndVerifyClientCert,
		ClientCAs: authority, Certificates: []tls.Certificate{*certificate},
	}
}
