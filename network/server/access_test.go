package server

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// execute sends an operation on a connection that has a session, and returns its result.
func (c *testCluster) execute(conn net.Conn, o tree.Operation) tree.Result {
	c.Helper()
	conn.Write(jute.AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: o}))
	response, err := jute.DecodeResponse(readPacket(conn), o.Op)
	c.must(err)
	return response.Result
}

// Only a superuser may write /zookeeper/config.
func TestAccessFollowsTheConfiguration(t *testing.T) {
	for _, test := range []struct {
		settings, password, report string
		want                       tree.Code
	}{
		{"sasl: {jaas: DIR/jaas}", "hunter2", "SASL users", tree.NoAuth},
		{"sasl: {jaas: DIR/jaas, superUsers: [ann]}", "hunter2", "SASL users", tree.OK},
		{"sasl: {jaas: DIR/jaas, superUsers: [ann], allowFailedClients: true}", "wrong", "SASL users", tree.NoAuth},
		{"sasl: {jaas: DIR/jaas}, skipACL: true", "hunter2", "skipACL", tree.OK},
	} {
		withCluster(t, func(c *testCluster) {
			c.must(os.WriteFile(c.dir+"/jaas", []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="hunter2"; };`), 0o600))
			s := c.add(1, "zookeeper", "zookeeper: {"+test.settings+"}")
			var report strings.Builder
			c.must(Check(&report, s.protocol, s.config()))
			if c.wantText(report.String(), test.report); strings.Contains(report.String(), "hunter2") {
				c.Errorf("the report has a password:\n%s", &report)
			}
			conn := s.start().wantSession(true)
			response, _, err := digestmd5.Respond(c.execute(conn, tree.Operation{Op: jute.SASL}).Data, "ann", test.password, "cnonce")
			c.must(err)
			c.execute(conn, tree.Operation{Op: jute.SASL, Data: response})
			if got := c.execute(conn, tree.Operation{Op: tree.SetData, Path: "/zookeeper/config", Version: -1}).Code; got != test.want {
				c.Errorf("%s: got the code %d, want %d", test.settings, got, test.want)
			}
		})
	}
}

// A restarted server begins with its last snapshot, whose root may belong to somebody else by now.
func TestRootACLCountsOnlyOnceTheServerHasCaughtUp(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "http: {rootACL: true}", 2)
		peer := c.add(2, "zookeeper", "", 1).start()
		s.start()
		virtualtime.Sleep(10 * time.Second)
		s.login = "super:test"
		grantRoot := func() {
			s.server.driver.Inspect(c.Context(), func(node protocols.Node, _ time.Duration) {
				replica, _ := protocols.As[protocols.Replica](node)
				owner := tree.ACL{Permissions: tree.All, Identity: tree.Identity{Scheme: "digest", ID: "super:D/InIHSb7yEEbrWz8b9l71RjZJU="}}
				replica.StateMachine().Apply(tree.Load{Backup: "b", Part: 1, Last: true, Nodes: []tree.Znode{{Path: "/", ACL: []tree.ACL{owner}}}})
			})
		}
		grantRoot()
		c.must(peer.stop())
		s.want("GET /backup?local=yes", "200 OK")
		c.must(s.stop())
		s.start()
		virtualtime.Sleep(10 * time.Second)
		grantRoot()
		s.want("GET /backup?local=yes", "503", "needs a quorum")
	})
}

func TestRootACLCountsAsSoonAsTheServerIsReady(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "http: {rootACL: true}\ntick: 1s").start()
		owner := s.wantSession(true)
		c.ask(owner, digestLogin)
		c.ask(owner, tree.Operation{Op: tree.SetACL, Path: "/", Version: -1, ACL: []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "auth"}}}})
		c.must(s.stop())
		s.login = "ann:pw"
		for s.launch(); !strings.HasPrefix(s.call("GET /readyz", ""), "200") && time.Since(s.started) < time.Minute; {
			virtualtime.Sleep(time.Millisecond)
		}
		s.want("GET /backup", "200 OK")
		s.login = "ann:guess"
		s.want("GET /backup", "401")
	})
}
