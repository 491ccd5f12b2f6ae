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

// Authority vouches for the nodes of one cluster: a private root, for clusters set up by a
// single operator. Certificates of any other origin also work, if they bear the nodes'
// names (PeerName).
type Authority struct {
	cluster     string
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	pem         []byte
}

// authorityLife is how long an Authority and what it issues are good for.
const authorityLife = 10 * 365 * 24 * time.Hour

// NewAuthority makes an authority with a new key.
func NewAuthority(cluster string) (*Authority, error) {
	a := &Authority{cluster: cluster, certificate: &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}}
	var err error
	if a.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err == nil {
		a.pem, err = a.sign("the authority of "+cluster, a.certificate, a.key)
	}
	return a, err
}

// PEM returns the authority's certificate.
func (a *Authority) PEM() []byte { return a.pem }

// Issue returns a certificate and a key for a node, in PEM.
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

// sign completes the certificate of a key, and returns it in PEM.
func (a *Authority) sign(name string, c *x509.Certificate, key *ecdsa.PrivateKey) ([]byte, error) {
	c.Subject.CommonName, c.NotBefore, c.NotAfter = name, time.Now().Add(-time.Hour), time.Now().Add(authorityLife)
	der, err := x509.CreateCertificate(rand.Reader, c, a.certificate, &key.PublicKey, a.key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}
