package keystore_test

import (
	"crypto/tls"
	"errors"
	"net"
	"testing"

	"quorumlab/network/keystore"
)

// handshake returns the version of TLS on which two ends agree, or 0 if the server refuses.
func handshake(server, client *tls.Config) uint16 {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	dialed := must(net.Dial("tcp", listener.Addr().String()))
	defer dialed.Close()
	go tls.Client(dialed, client).Handshake()
	conn := tls.Server(must(listener.Accept()), server)
	defer conn.Close()
	if conn.Handshake() != nil {
		return 0
	}
	return conn.ConnectionState().Version
}

func TestOnlyListedAlgorithmsAreUsed(t *testing.T) {
	t.Chdir(t.TempDir())
	writeStores(t)
	const (
		aes256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"
		modern = "TLS_AES_128_GCM_SHA256, TLS_CHACHA20_POLY1305_SHA256"
	)
	oldClient := &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}}
	for _, test := range []struct {
		protocols, suites string
		withNew, withOld  uint16
	}{
		{"", "", tls.VersionTLS13, tls.VersionTLS12},
		{"TLSv1.3", "", tls.VersionTLS13, 0},
		{"TLSv1,TLSv1.1,TLSv1.2", "", tls.VersionTLS12, tls.VersionTLS12},
		{"", aes256 + ",TLS_DHE_RSA_WITH_AES_128_GCM_SHA256", tls.VersionTLS12, 0},
		{"", aes256 + ",TLS_AES_256_GCM_SHA384", tls.VersionTLS12, 0},
		{"TLSv1.3,TLSv1.2", modern, tls.VersionTLS13, 0},
	} {
		credentials := must(keystore.Load(keystore.Files{Certificate: "key.pem", Protocols: test.protocols, CipherSuites: test.suites}))
		server := credentials.Restrict(&tls.Config{Certificates: []tls.Certificate{credentials.Certificate}})
		if withNew, withOld := handshake(server, &tls.Config{InsecureSkipVerify: true}), handshake(server, oldClient); withNew != test.withNew || withOld != test.withOld {
			t.Errorf("%+v: got the versions %d and %d", test, withNew, withOld)
		}
	}
}

func TestRestrictAddsToTheChecksOfAConnection(t *testing.T) {
	errOwn := errors.New("the caller's check fails")
	config := must(keystore.Load(keystore.Files{CipherSuites: "TLS_AES_128_GCM_SHA256"})).Restrict(&tls.Config{
		VerifyConnection: func(tls.ConnectionState) error { return errOwn },
	})
	if err := config.VerifyConnection(tls.ConnectionState{CipherSuite: tls.TLS_AES_128_GCM_SHA256}); err != errOwn {
		t.Errorf("with a listed suite: %v", err)
	}
	if err := config.VerifyConnection(tls.ConnectionState{CipherSuite: tls.TLS_CHACHA20_POLY1305_SHA256}); err == nil || err == errOwn {
		t.Errorf("with another suite: %v", err)
	}
}
