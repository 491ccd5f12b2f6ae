package tcp

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"time"

	"quorumlab/protocols"
)

// Authority is a private certificate authority for the nodes of one cluster. It is a convenience
// for clusters that a single operator sets up: certificates from any other source work too, if they
// contain the PeerName of their node.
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

// sign fills in the name and the validity of the template c, signs it for the given key, and
// returns the certificate in PEM format.
func (a *Authority) sign(name string, c *x509.Certificate, key *ecdsa.PrivateKey) ([]byte, error) {
	c.Subject.CommonName, c.NotBefore, c.NotAfter = name, time.Now().Add(-time.Hour), time.Now().Add(certificateLifetime)
	der, err := x509.CreateCertificate(rand.Reader, c, a.certificate, &key.PublicKey, a.key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}
