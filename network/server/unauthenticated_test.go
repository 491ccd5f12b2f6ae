package server

import (
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

var digestLogin = tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "digest", ID: "ann:pw"}}}

// requestSession opens or resumes a session.
func (s *testServer) requestSession(earlier zookeeper.ConnectResponse) (net.Conn, zookeeper.ConnectResponse) {
	s.Helper()
	conn := s.connect(clientPort)
	conn.Write(jute.AppendConnectRequest(nil, zookeeper.ConnectRequest{Timeout: 30_000, Session: earlier.Session, Password: earlier.Password}))
	welcome, err := jute.DecodeConnectResponse(readPacket(conn))
	s.must(err)
	return conn, welcome
}

// ask executes an operation, which must succeed.
func (c *testCluster) ask(conn net.Conn, o tree.Operation) zookeeper.Response {
	c.Helper()
	conn.Write(jute.AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: o}))
	response, err := jute.DecodeResponse(readPacket(conn), o.Op)
	if err != nil || response.Result.Code != tree.OK {
		c.Fatalf("operation %d gets the code %d: %v", o.Op, response.Result.Code, err)
	}
	return response
}

func TestOnlyALoginOpensASessionInTheEnsemble(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		var servers []*testServer
		for id := 1; id <= 3; id++ {
			servers = append(servers, c.add(id, "zookeeper", "zookeeper: {requireAuth: [digest]}", 1, 2, 3).start())
		}
		conn, session := servers[0].requestSession(zookeeper.ConnectResponse{})
		c.ask(conn, digestLogin)
		before := c.ask(conn, tree.Operation{Op: tree.Create, Path: "/e", Flags: tree.Ephemeral, ACL: tree.OpenACL()}).Zxid
		for i, s := range servers {
			_, promised := s.requestSession(zookeeper.ConnectResponse{})
			caller, got := servers[(i+1)%3].requestSession(promised)
			io.Copy(io.Discard, caller)
			if promised.Session == 0 || got.Session != 0 {
				c.Errorf("an unauthenticated client is promised %+v, and resumes it as %+v", promised, got)
			}
		}
		if got := c.ask(conn, tree.Operation{Op: tree.Sync, Path: "/"}).Zxid; got != before+1 {
			c.Errorf("unauthenticated clients have moved the zxid from %d to %d", before, got-1)
		}

		c.must(servers[0].stop())
		servers[0].start() // It reads the session from its log.
		for _, s := range servers {
			conn, _ = s.requestSession(session)
			c.ask(conn, digestLogin)
			if got := c.ask(conn, tree.Operation{Op: tree.Exists, Path: "/e"}).Result.Stat.EphemeralOwner; got != session.Session {
				c.Errorf("the owner is %#x, want %#x", got, session.Session)
			}
		}
	})
}

func TestAnyLoginClosesTheAdminPortOfKeysOnLoopback(t *testing.T) {
	const stores = "tls: {certificate: DIR/key, authority: DIR/key}"
	for settings, want := range map[string]string{
		"":                                "200 OK",
		stores + "\npeerTLS: {name: any}": "401",
		"zookeeper: {" + stores + "}":     "401",
		"zookeeper: {clientAuth: none, " + stores + "}": "200 OK",
	} {
		withCluster(t, func(c *testCluster) {
			c.issue("key", nil, "127.0.0.1", 1)
			s := c.add(1, "zab", settings).start()
			s.login = noLogin
			s.want("GET /backup", want)
			s.want("GET /readyz", "200 OK")
			s.want("GET /metrics", "200 OK")
		})
	}
}

func TestFailedLoginsOfPeersAreLogged(t *testing.T) {
	for _, settings := range []string{
		"tls: {certificate: DIR/key, authority: DIR/key}\npeerTLS: {name: any}",
		"zookeeper: {sasl: {jaas: DIR/jaas, peers: {logsIn: true, requiresLogin: true}}}",
	} {
		withCluster(t, func(c *testCluster) {
			c.issue("key", nil, "127.0.0.1", 1)
			const module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
			c.must(os.WriteFile(c.dir+"/jaas", []byte(`QuorumServer { `+module+` user_a="b"; }; QuorumLearner { `+module+` username="a" password="b"; };`), 0o600))
			log, err := os.Create(c.dir + "/log")
			c.must(err)
			defer log.Close()
			s := c.add(1, "zookeeper", settings, 1, 2).start(WithLogOutput(log))
			for range 8 {
				conn := s.connect(peerPort)
				go io.WriteString(conn, "no login at all")
				io.Copy(io.Discard, conn)
			}
			virtualtime.Sleep(6 * time.Second)
			c.wantText(s.read(log.Name()), `level=WARN msg="a peer's login failed"`, "address=", "suppressed=3")
		})
	}
}

func TestOpenPortsAreWarnedOf(t *testing.T) {
	const eavesdropper, client, peer = "anybody on the way to the clients' port", "anybody who reaches the clients' port", "anybody on the way between the servers"
	for _, test := range []struct {
		host, settings string
		want           []string
	}{
		{"127.0.0.1", "", nil},
		{"0.0.0.0", "", []string{eavesdropper, client, peer}},
		{"0.0.0.0", "zookeeper: {requireAuth: [sasl], sasl: {jaas: DIR/jaas}}", []string{eavesdropper, peer}},
		{"0.0.0.0", "tls: {certificate: DIR/key, authority: DIR/key}\npeerTLS: {name: any}\nzookeeper: {tls: {certificate: DIR/key, authority: DIR/key}}", nil},
	} {
		withCluster(t, func(c *testCluster) {
			c.issue("key", nil, "127.0.0.1", 1)
			c.must(os.WriteFile(c.dir+"/jaas", []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };`), 0o600))
			log, err := os.Create(c.dir + "/log")
			c.must(err)
			c.Cleanup(func() { log.Close() })
			s := c.add(1, "zookeeper", test.settings, 1, 2)
			s.edit(s.host, test.host)
			text := s.start(WithLogOutput(log)).read(log.Name())
			for _, warning := range []string{eavesdropper, client, peer} {
				if strings.Contains(text, warning) != slices.Contains(test.want, warning) {
					c.Errorf("%s with %q: want the warnings %q:\n%s", test.host, test.settings, test.want, text)
				}
			}
		})
	}
}
