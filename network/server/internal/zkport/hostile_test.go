package zkport_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/tcp"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// A client that shows a certificate has an identity by it; who shows none is turned away.
func TestCertificate(t *testing.T) {
	authority, err := tcp.NewAuthority("test")
	if err != nil {
		t.Fatal(err)
	}
	certificate, key, err := authority.Issue(1)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	known := x509.NewCertPool()
	known.AppendCertsFromPEM(authority.PEM())
	s := newFixture(t, zkport.Config{TLS: &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: known}})
	plain := s.dial()
	plain.write(jute.AppendConnectRequest(nil, service.ConnectRequest{}))
	if _, err := jute.ReadPacket(plain.in, 1<<20); err == nil {
		t.Error("a client without TLS is welcome")
	}
	for _, shown := range [][]tls.Certificate{nil, {pair}} {
		c := s.dial()
		c.conn = tls.Client(c.conn, &tls.Config{RootCAs: known, ServerName: tcp.PeerName(1, "test"), Certificates: shown})
		c.in = bufio.NewReader(c.conn)
		c.conn.Write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 5000})) // it may fail
		if _, err := jute.ReadPacket(c.in, 1<<20); (err == nil) != (shown != nil) {
			t.Errorf("with %d certificates: %v", len(shown), err)
		}
	}
	if who := s.node.hellos[0].Identities; len(who) != 2 || who[1] != (tree.Identity{Scheme: "x509", ID: "CN=node-1.test"}) {
		t.Errorf("the client is %v", who)
	}
	// A unified port takes both kinds, and only a certificate proves an identity of its scheme.
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go s.port.Serve(listener, zkport.Unified)
	s.address = listener.Addr().String()
	for identities := range 2 {
		c := s.dial()
		if identities == 1 {
			c.conn = tls.Client(c.conn, &tls.Config{RootCAs: known, ServerName: tcp.PeerName(1, "test"), Certificates: []tls.Certificate{pair}})
			c.in = bufio.NewReader(c.conn)
		}
		c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 5000}))
		c.read()
		c.ask(tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "x509", ID: "CN=other"}}})
		if who := s.node.calls[identities].Operation.Identities; len(who) != identities || identities == 1 && who[0].ID != "CN=node-1.test" {
			t.Errorf("with %d certificates the client is %v", identities, who)
		}
	}
}

// FuzzPort: whatever requests a client sends to the real service, the next client is served.
func FuzzPort(f *testing.F) {
	create := tree.Operation{Op: tree.Create, Path: "/a", ACL: tree.OpenACL(), Flags: tree.Ephemeral}
	for _, o := range []tree.Operation{create, {Op: tree.Multi, Parts: []tree.Operation{create, {Op: tree.Check, Path: "/a"}}}} {
		f.Add(jute.AppendRequest(nil, &service.Request{Operation: o}), call(1, tree.GetData))
	}
	for op := range tree.WhoAmI + 1 {
		if op <= tree.MultiRead || op >= tree.Authenticate {
			f.Add(call(1, op), call(2, tree.SetData))
		}
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		s := newService(t, zkport.Config{})
		c := s.session()
		go func() {
			for _, packet := range [][]byte{first, second, first, call(3, tree.CloseSession)} {
				packet = packet[min(4, len(packet)):] // the length is right, or little would be read
				c.conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(packet))), packet...))
			}
		}()
		if _, err := io.Copy(io.Discard, c.in); err != nil {
			t.Fatalf("the connection does not end: %v", err)
		}
		if got := s.session().ask(tree.Operation{Op: tree.Sync, Path: "/"}); got.Code != tree.OK {
			t.Fatalf("the next client gets %+v", got)
		}
	})
}

// session returns a client of this process, as soon as the service gives it a session.
func (s *fixture) session() *client {
	s.t.Helper()
	for limit := time.Now().Add(waitTimeout); time.Now().Before(limit); {
		conn, err := s.port.Dial()
		if err != nil {
			s.t.Fatal(err)
		}
		s.t.Cleanup(func() { conn.Close() })
		conn.SetDeadline(limit)
		c := &client{s.t, conn, bufio.NewReader(conn)}
		c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 30_000}))
		if _, err := jute.ReadPacket(c.in, jute.DefaultMaxPacketBytes); err == nil {
			return c
		}
	}
	s.t.Fatal("the service does not begin")
	return nil
}
