package tcp_test

import (
	"crypto/tls"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/network/keystore"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// tlsFiles holds the paths of the files of one tcp.TLSIdentity.
type tlsFiles struct{ certificate, key, authority string }

// write fills the files with a certificate that the given authority issues for a node.
func (p tlsFiles) write(t *testing.T, by *tcp.Authority, id protocols.NodeID) {
	t.Helper()
	certificate, key, err := by.Issue(id)
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{p.certificate: certificate, p.key: key, p.authority: by.PEM()} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func newTLSFiles(t *testing.T) tlsFiles {
	dir := t.TempDir()
	return tlsFiles{filepath.Join(dir, "node.pem"), filepath.Join(dir, "node.key"), filepath.Join(dir, "ca.pem")}
}

func authority(t *testing.T, cluster string) *tcp.Authority {
	t.Helper()
	made, err := tcp.NewAuthority(cluster)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// newTLSCluster starts two nodes with certificates from the given authority, and also returns their
// files.
func newTLSCluster(t *testing.T, by *tcp.Authority) (*testCluster, map[protocols.NodeID]tlsFiles) {
	t.Helper()
	all := map[protocols.NodeID]tlsFiles{}
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		if _, known := all[c.Self]; !known {
			all[c.Self] = newTLSFiles(t)
			all[c.Self].write(t, by, c.Self)
		}
		p := all[c.Self]
		stores, err := keystore.NewReloader(keystore.Files{Certificate: p.certificate, Key: p.key, Authority: p.authority}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		c.TLS = &tcp.TLSIdentity{Stores: stores}
	})
	return l, all
}

func TestPeersShowCertificates(t *testing.T) {
	ours := authority(t, "test")
	l, _ := newTLSCluster(t, ours)
	l.expectReachable("secured")
	for name, test := range map[string]struct {
		by *tcp.Authority
		id protocols.NodeID
	}{
		"nobody":                    {},
		"one of another authority":  {authority(t, "test"), 1},
		"node 3":                    {ours, 3},
		"node 1 of another cluster": {authority(t, "other"), 1},
	} {
		t.Run(name, func(t *testing.T) {
			conn := l.dial(2)
			config := &tls.Config{InsecureSkipVerify: true}
			if test.by != nil {
				certificate, key, err := test.by.Issue(test.id)
				if err != nil {
					t.Fatal(err)
				}
				pair, err := tls.X509KeyPair(certificate, key)
				if err != nil {
					t.Fatal(err)
				}
				config.Certificates = []tls.Certificate{pair}
			}
			secret := tls.Client(conn, config)
			// It pretends to be node 1.
			secret.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
			answer, err := network.ReadFrame(secret, nil, 1000)
			if err == nil && string(answer[:5]) != "QLAB\x03" {
				t.Errorf("it is answered %q", answer)
			}
		})
	}
	plain := l.dial(2)
	plain.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
	readUntilClosed(t, plain)
	l.expectReachable("secured still")
}

func TestOnlyThePeersHandshakeIsLimited(t *testing.T) {
	ours := authority(t, "test")
	l, _ := newTLSCluster(t, ours)
	long := strings.Repeat("a", 2*tcp.MaxTLSHandshakeBytes)
	certificate, key, err := ours.Issue(1)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	pair.Certificate = append(pair.Certificate, certify(t, nil, nil, "padding", long, time.Hour).Raw)
	conn := tls.Client(l.dial(2), &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}})
	conn.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
	if answer, err := network.ReadFrame(conn, nil, 1000); err == nil {
		t.Fatalf("a long chain is answered %q", answer)
	}
	l.expectReachable(long)
}

// Certificates are renewed by replacing their files while the nodes run. Broken files are ignored.
func TestCertificatesAreReadAgain(t *testing.T) {
	first, second := authority(t, "test"), authority(t, "test")
	l, all := newTLSCluster(t, first)
	l.expectReachable("with the first")
	if err := os.WriteFile(all[1].certificate, []byte("half a file"), 0o600); err != nil {
		t.Fatal(err)
	}
	l.expectReachable("with a broken file")
	all[1].write(t, second, 1)
	all[2].write(t, second, 2)
	l.expectReachable("with the second")
	// A certificate from the first authority is no longer accepted.
	certificate, key, err := first.Issue(1)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	secret := tls.Client(l.dial(2), &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}})
	secret.Write(helloFrame(tcp.ProtocolVersion, tcp.ProtocolVersion, 1, 2, "test", "words"))
	if _, err := network.ReadFrame(secret, nil, 1000); err == nil {
		t.Error("the former authority is still believed")
	}
}

func TestUnusableTLSFilesAreRejected(t *testing.T) {
	p := newTLSFiles(t)
	load := func() error {
		_, err := keystore.NewReloader(keystore.Files{Certificate: p.certificate, Key: p.key, Authority: p.authority}, slog.New(slog.DiscardHandler))
		return err
	}
	if err := load(); err == nil {
		t.Error("files that are not there were read")
	}
	p.write(t, authority(t, "test"), 1)
	if err := load(); err != nil {
		t.Error(err)
	}
	os.WriteFile(p.authority, []byte("no certificate"), 0o600)
	if err := load(); err == nil {
		t.Error("an authority without a certificate was read")
	}
	p.write(t, authority(t, "test"), 1)
	other := newTLSFiles(t)
	other.write(t, authority(t, "test"), 1)
	p.key = other.key
	if err := load(); err == nil {
		t.Error("a key of another certificate was read")
	}
}

// A node sends nothing to a peer that has the certificate of another node or authority.
func TestDialerChecksTheCertificate(t *testing.T) {
	ours := authority(t, "test")
	for id, by := range map[protocols.NodeID]*tcp.Authority{3: ours, 2: authority(t, "test")} {
		l, files := newTLSCluster(t, ours)
		files[2].write(t, by, id)
		if err := os.WriteFile(files[2].authority, ours.PEM(), 0o600); err != nil {
			t.Fatal(err)
		}
		l.send(1, 2, "secret")
		l.expectEvents(1, "2:-")
		l.expectEvents(2)
	}
}

func TestReloadKeepsWhatPeersAccept(t *testing.T) {
	ours, files := authority(t, "test"), newTLSFiles(t)
	files.write(t, ours, 1)
	stores, err := keystore.NewReloader(keystore.Files{Certificate: files.certificate, Key: files.key, Authority: files.authority}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	(&tcp.TLSIdentity{Stores: stores}).GuardReloads(1, "test", "", nil)
	first, elsewhere := stores.Current(), newTLSFiles(t)
	for mistake, commit := range map[string]func(){
		"another node's certificate": func() { files.write(t, ours, 2) },
		"an unknown authority":       func() { tlsFiles{files.certificate, files.key, elsewhere.authority}.write(t, authority(t, "test"), 1) },
		"a wrong trust store": func() {
			tlsFiles{elsewhere.certificate, elsewhere.key, files.authority}.write(t, authority(t, "test"), 1)
		},
	} {
		files.write(t, ours, 1)
		if commit(); stores.Current() != first {
			t.Errorf("%s is accepted", mistake)
		}
	}
	if files.write(t, ours, 1); stores.Current() == first {
		t.Error("a renewal is refused")
	}
}
