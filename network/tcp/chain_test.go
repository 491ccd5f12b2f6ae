package tcp_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"quorumlab/network/tcp"
)

// certifiedKey is a key with a certificate that allows it to sign others.
type certifiedKey struct {
	*x509.Certificate
	key *ecdsa.PrivateKey
}

// certify makes a certificate for key, or for a new one if that is nil. Without an issuer it is self-signed.
func certify(t *testing.T, issuer *certifiedKey, key *ecdsa.PrivateKey, subject, host string, lifetime time.Duration) *certifiedKey {
	if key == nil {
		key, _ = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotAfter: time.Now().Add(lifetime), DNSNames: []string{host}}
	template.Subject.CommonName = subject
	if issuer == nil {
		issuer = &certifiedKey{template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Certificate, &key.PublicKey, issuer.key)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &certifiedKey{certificate, key}
}

func verify(root *certifiedKey, keys ...*certifiedKey) error {
	trusted := x509.NewCertPool()
	trusted.AddCert(root.Certificate)
	var chain []*x509.Certificate
	for _, k := range keys {
		chain = append(chain, k.Certificate)
	}
	_, err := tcp.VerifyCertificate(chain, trusted, x509.ExtKeyUsageClientAuth)
	return err
}

func TestIntermediatesMayHaveAnyOrder(t *testing.T) {
	root := certify(t, nil, nil, "root", "a", time.Hour)
	upper := certify(t, root, nil, "upper", "a", time.Hour)
	lower := certify(t, upper, nil, "lower", "a", time.Hour)
	leaf := certify(t, lower, nil, "leaf", "a", time.Hour)
	expired := certify(t, upper, lower.key, "lower", "a", -time.Hour)
	if err := errors.Join(verify(root, leaf, lower, upper, root), verify(root, leaf, upper, expired, lower)); err != nil {
		t.Error(err)
	}
	if verify(root, leaf, lower) == nil {
		t.Error("a chain with a gap is trusted")
	}
	if err := verify(root, leaf, expired, upper); !errors.As(err, new(x509.CertificateInvalidError)) {
		t.Errorf("the error does not name the expiry: %v", err)
	}
	if verify(root, slices.Repeat([]*certifiedKey{upper}, 11)...) == nil {
		t.Error("a chain of 11 certificates is accepted")
	}
}

// Certificates that all vouch for each other form a great many paths. Each check of a signature allocates.
func TestUntrustedKeysCheckNoSignature(t *testing.T) {
	root := certify(t, nil, nil, "root", "a", time.Hour)
	chain := []*certifiedKey{certify(t, nil, nil, "x", "a", time.Hour)}
	for i := range 6 {
		chain = append(chain, certify(t, nil, chain[0].key, "x", fmt.Sprint("host", i), time.Hour))
	}
	alone := testing.AllocsPerRun(1, func() { verify(root, chain[0]) })
	if together := testing.AllocsPerRun(1, func() { verify(root, chain...) }); together > alone*float64(len(chain)) {
		t.Errorf("the chain takes %v allocations, and one of its certificates %v", together, alone)
	}
}
