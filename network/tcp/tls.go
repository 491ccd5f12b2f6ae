package tcp

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"quorumlab/protocols"
)

// TLSIdentity holds the certificate and key with which a node proves its ID to its peers, and the
// certificate authority against which it checks theirs. A node's certificate must contain the DNS
// name that the function PeerName returns for it. The files are read again for every handshake, so
// a certificate is renewed by replacing them, and existing connections continue. If the new files
// are unusable, that is logged and the previous content stays in use.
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

// load reads the files of the certificate, its key and the certificate authority. If any of them is
// unusable, it returns an error and changes nothing.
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

// reload reads the certificate files again, and returns the node's certificate and the certificate
// authority. If the files are unusable, it returns their last usable content.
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

// Authority is a private certificate authority for the nodes of one cluster. It is a convenience
// for clusters that a single operator sets up. Certificates from any other source work too, if they
// contain the DNS name that the function PeerName returns for their node.
type Authority struct {
	cluster     string
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	pem         []byte
}

// certificateLifetime is how long the certificate of an Authority, and those that it issues, are
// valid.
const certificateLifetime = 10 * 365 * 24 * time.Hour

// NewAuthority creates a certificate authority with a new key for the named cluster.
func NewAuthority(cluster string) (*Authority, error) {
	a := &Authority{cluster: cluster, certificate: &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}}
	var err error
	if a.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err == nil {
		a.pem, err = a.sign("the authority of "+cluster, a.certificate, a.key)
	}
	return a, err
}

// PEM returns the authority's certificate in PEM format.
func (a *Authority) PEM() []byte { return a.pem }

// Issue creates a certificate and a key for a node, both in PEM format.
func (a *Authority) Issue(id protocols.NodeID) (certificatePEM, keyPEM []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	name := PeerName(id, a.cluster)
	certificatePEM, unsigned := a.sign(name, &x509.Certificate{
		DNSNames: []string{name}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}, key)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	return certificatePEM, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), errors.Join(unsigned, err)
}

// sign issues a certificate for the public half of key, and returns it in PEM format. It first sets
// the common name (to name) and the validity period of template.
func (a *Authority) sign(name string, template *x509.Certificate, key *ecdsa.PrivateKey) ([]byte, error) {
	template.Subject.CommonName, template.NotBefore, template.NotAfter = name, time.Now().Add(-time.Hour), time.Now().Add(certificateLifetime)
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, &key.PublicKey, a.key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}
