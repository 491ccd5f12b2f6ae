package replica_test

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"quorumlab/network/replica"
)

// newAuthority returns a function that issues the certificate of a replica.
func (c *cluster) newAuthority() func(replica.ID) *replica.TLS {
	dir := c.t.TempDir()
	write := func(name, kind string, der []byte, err error) string {
		c.must(errors.Join(err, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)))
		return filepath.Join(dir, name)
	}
	tomorrow := time.Now().Add(24 * time.Hour)
	public, signer, _ := ed25519.GenerateKey(nil)
	root := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: tomorrow, IsCA: true, BasicConstraintsValid: true}
	root.Subject.CommonName = "authority"
	der, err := x509.CreateCertificate(nil, root, root, public, signer)
	authority := write("ca", "CERTIFICATE", der, err)
	return func(id replica.ID) *replica.TLS {
		name := fmt.Sprintf("node-%d.notes", id)
		public, private, _ := ed25519.GenerateKey(nil)
		der, err := x509.CreateCertificate(nil, &x509.Certificate{SerialNumber: big.NewInt(2), NotAfter: tomorrow, DNSNames: []string{name}}, root, public, signer)
		files := &replica.TLS{Authority: authority, Certificate: write(name, "CERTIFICATE", der, err)}
		der, err = x509.MarshalPKCS8PrivateKey(private)
		files.Key = write(name+".key", "PRIVATE KEY", der, err)
		return files
	}
}

func TestOnlyAPeerWithItsOwnCertificateJoins(t *testing.T) {
	t.Parallel()
	c := newCluster(t, replica.Raft, 3)
	issue := c.newAuthority()
	openWith := func(id replica.ID, files *replica.TLS) {
		c.template.TLS = files
		c.open(id)
	}
	for id := range c.template.Peers {
		openWith(id, issue(id))
	}
	c.submit(1, Append{Text: "x"})
	foreign := c.newAuthority()(3)
	foreign.Authority = issue(3).Authority
	for name, files := range map[string]*replica.TLS{"no certificate": nil, "another node's": issue(2), "another authority's": foreign} {
		c.close(3)
		openWith(3, files)
		ctx, cancel := context.WithTimeout(c.ctx, time.Second)
		if _, err := c.replicas[3].Submit(ctx, Append{Text: "y"}); !errors.Is(err, replica.ErrNotDone) {
			t.Errorf("with %s: %v", name, err)
		}
		cancel()
	}
	c.close(3)
	if openWith(3, issue(3)); c.read(3)[""] != "x" {
		t.Errorf("the notes are %v", c.read(3))
	}
}
