package server

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// roundTrip sends a ZooKeeper packet of 32-bit words, and returns the reply, or nil if there is none.
func roundTrip(conn net.Conn, words ...uint32) []byte {
	binary.Write(conn, binary.BigEndian, append([]uint32{uint32(4 * len(words))}, words...))
	return readPacket(conn)
}

func readPacket(conn net.Conn) []byte {
	var length uint32
	if binary.Read(conn, binary.BigEndian, &length) != nil || length > 1<<10 {
		return nil
	}
	reply := make([]byte, length)
	io.ReadFull(conn, reply)
	return reply
}

// openSession reports whether the server answers a request for a new session.
func openSession(conn net.Conn) bool {
	return roundTrip(conn, 0, 0, 0, 30_000, 0, 0, 16, 0, 0, 0, 0) != nil
}

// setData writes to the znode /abc. The server logs the request whether or not that znode exists.
func setData(conn net.Conn) []byte {
	return roundTrip(conn, 1, uint32(tree.SetData), 4, binary.BigEndian.Uint32([]byte("/abc")), 0, 0)
}

func (s *testServer) wantSession(want bool) net.Conn {
	s.Helper()
	conn := s.connect(clientPort)
	if got := openSession(conn); got != want {
		s.Errorf("a session was opened: %v, want %v", got, want)
	}
	return conn
}

// writeTLSFiles issues a certificate for a node, and returns the setting that names its files.
func (c *testCluster) writeTLSFiles(id protocols.NodeID) string {
	authority, err := tcp.NewAuthority("test")
	c.must(err)
	certificate, key, err := authority.Issue(id)
	c.must(errors.Join(err, os.WriteFile(c.dir+"/cert", certificate, 0o600), os.WriteFile(c.dir+"/key", key, 0o600), os.WriteFile(c.dir+"/ca", authority.PEM(), 0o600)))
	return "tls: {certificate: DIR/cert, key: DIR/key, authority: DIR/ca}"
}

func TestZooKeeperClientsAreServedAfterAReloadAndDuringAShutdown(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "zookeeper: {audit: DIR/logs/audit}").start()
		s.wantSession(true)
		s.addPeer()
		s.want("POST /reload", "200 OK")
		virtualtime.Sleep(5 * time.Second)
		conn := s.wantSession(true)
		synctest.Wait()
		s.onSync(func(string) error {
			s.sync.Store(nil)
			s.cancel()
			virtualtime.Sleep(200 * time.Millisecond)
			if _, isOpen := c.listeners.Load(s.address(clientPort)); isOpen {
				c.Error("the server accepts clients during its shutdown")
			}
			return nil
		})
		if setData(conn) == nil {
			c.Error("the write in flight was not answered")
		}
		c.must(s.wait())
		c.must(s.start().stop())
		audit := s.read(c.dir + "/logs/audit")
		if c.wantText(audit, "/reload", "setData"); strings.Count(audit, "serverStop") != 2 {
			c.Errorf("want two stops in the audit log:\n%s", audit)
		}
	})
}

func TestClientPortFollowsTheConfiguration(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		for _, limit := range []string{"connections", "perAddress"} {
			s := c.add(1, "zookeeper", "zookeeper: {requireAuth: [digest], "+limit+": 1}").start()
			conn := s.wantSession(true)
			const authenticationRequired = -124
			if reply := setData(conn); len(reply) < 16 || int32(binary.BigEndian.Uint32(reply[12:])) != authenticationRequired {
				c.Errorf("a client without a login got %x", reply)
			}
			c.ask(s.wantSession(true), digestLogin)
			s.wantSession(false)
			c.must(s.stop())
		}
	})
}

func TestClientTLSFollowsTheConfiguration(t *testing.T) {
	for _, test := range []struct {
		settings string
		port     int
		// accepts is for a plain client, a TLS client without a certificate, and one with a certificate.
		accepts [3]bool
	}{
		{"unified: false", clientPort, [3]bool{false, false, true}},
		{"clientAuth: want", clientPort, [3]bool{false, true, true}},
		{"clientAuth: none, unified: true", clientPort, [3]bool{true, true, true}},
		{`secure: "127.0.0.1:4"`, clientPort, [3]bool{true, false, false}},
		{`secure: "127.0.0.1:4"`, securePort, [3]bool{false, false, true}},
	} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, "zookeeper", "zookeeper: {"+c.writeTLSFiles(1)+", "+test.settings+"}").start()
			connect := func(certificate tls.Certificate, err error) bool {
				c.must(err)
				conn := s.connect(test.port)
				defer conn.Close()
				return openSession(tls.Client(conn, &tls.Config{
					InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12,
					GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil },
				}))
			}
			plain := s.connect(test.port)
			defer plain.Close()
			got := [3]bool{openSession(plain), connect(tls.Certificate{}, nil), connect(tls.LoadX509KeyPair(c.dir+"/cert", c.dir+"/key"))}
			if got != test.accepts {
				c.Errorf("%+v: got %v", test, got)
			}
			otherCluster := &testCluster{T: c.T, dir: c.TempDir()}
			otherCluster.writeTLSFiles(1)
			if connect(tls.LoadX509KeyPair(otherCluster.dir+"/cert", otherCluster.dir+"/key")) && !strings.Contains(test.settings, "none") {
				c.Errorf("%+v: a certificate from another authority was accepted", test)
			}
		})
	}
}

func TestEphemeralZnodeFiresAWatchAndIsNotBackedUp(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "").start()
		watcher, owner := s.wantSession(true), s.wantSession(true)
		const zero, path = "\x00\x00\x00", "\x00\x00\x00\x04/abc"
		const openACL = zero + "\x01" + zero + "\x1f" + zero + "\x05world" + zero + "\x06anyone"
		send := func(conn net.Conn, op tree.Op, body string) []byte {
			binary.Write(conn, binary.BigEndian, []uint32{uint32(8 + len(body)), 1, uint32(op)})
			io.WriteString(conn, body)
			return readPacket(conn)
		}
		send(watcher, tree.Exists, path+"\x01")
		send(owner, tree.Create, path+zero+"\x00"+openACL+zero+"\x01")
		c.wantText(string(readPacket(watcher)), "/abc")
		const ctimeOffset = 32
		if stat := send(owner, tree.Exists, path+"\x00"); time.Since(time.UnixMilli(int64(binary.BigEndian.Uint64(stat[ctimeOffset:])))).Abs() > time.Second {
			c.Errorf("the creation time in %x is not the wall-clock time", stat)
		}
		backup := s.call("GET /backup", "")
		if c.wantText(backup, "200 OK"); strings.Contains(backup, "/abc") || strings.Contains(backup, `"revision":0`) {
			c.Errorf("want a revision and no ephemeral znode in %s", backup)
		}
		virtualtime.Sleep(time.Minute)
		s.want("GET /metrics", `sessions_expired_total{node="1"} 2`)
	})
}

func TestOnlySrvrIsEnabledByDefault(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "").start()
		for word, want := range map[string]string{"srvr": "Mode:", "dump": "not executed"} {
			conn := s.connect(clientPort)
			io.WriteString(conn, word)
			answer, _ := io.ReadAll(conn)
			c.wantText(string(answer), want)
		}
	})
}

func TestLimitOnSessionsNeedsOnlyAMajority(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		var servers []*testServer
		for id := 1; id <= 3; id++ {
			servers = append(servers, c.add(id, "zookeeper", "", 1, 2, 3).start())
		}
		for _, s := range servers {
			c.must(s.stop())
			s.edit("cluster: test", "cluster: test\nzookeeper: {sessions: 7}")
		}
		servers[0].start()
		servers[1].start().want("GET /commands/mntr", `"global_sessions_limit":7,`)
		servers[2].start().want("GET /commands/mntr", `"global_sessions_limit":7,`)
	})
}
