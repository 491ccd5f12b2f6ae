package server

import (
	"crypto/tls"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/nodeconfig"
)

// servesOverTLS reports whether the client port answers a caller with the given certificate.
func (s *testServer) servesOverTLS(certificate *tls.Certificate) bool {
	conn := tls.Client(s.connect(clientPort), &tls.Config{
		InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
	})
	defer conn.NetConn().Close()
	io.WriteString(conn, "GET /v1/status HTTP/1.0\r\nHost: localhost\r\n\r\n")
	response, _ := io.ReadAll(conn)
	return strings.Contains(string(response), "200 OK")
}

func TestCommandPortTLSFollowsTheConfiguration(t *testing.T) {
	// The results are for plain HTTP, and for HTTPS with no, an untrusted and a trusted certificate.
	for options, want := range map[string][4]bool{
		"":                 {false, false, false, true},
		"clientAuth: want": {false, true, false, true},
		"clientAuth: none": {false, true, true, true},
		"unified: true":    {true, false, false, true},
	} {
		withCluster(t, func(c *testCluster) {
			trusted := c.issue("key", c.issue("ca", nil, "127.0.0.9", 9), "127.0.0.1", 1)
			s := c.add(1, "twopc", "zookeeper:\n  tls: {certificate: DIR/key, authority: DIR/ca}\n  "+options).start()
			got := [4]bool{
				strings.HasPrefix(s.put(), "200"), s.servesOverTLS(&tls.Certificate{}),
				s.servesOverTLS(c.issue("other", nil, "127.0.0.1", 1)), s.servesOverTLS(trusted),
			}
			if got != want {
				c.Errorf("%q: got %v, want %v", options, got, want)
			}
		})
	}
}

func TestCommandPortLimitsItsConnections(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "twopc", "zookeeper: {connections: 1}").start()
		silent := s.connect(clientPort)
		defer silent.Close()
		synctest.Wait()
		c.wantText(s.put(), "200 OK")
		silent.SetDeadline(time.Now().Add(readHeaderTimeout / 2))
		if _, err := silent.Read(make([]byte, 1)); err != io.EOF {
			c.Errorf("the silent connection is still open: %v", err)
		}
	})
}

func TestCommandPortIgnoresNoSetting(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		for _, setting := range []string{"perAddress: 5", "packet: 1000", "requests: 5", "words: [ruok]", "auditFiles: 2"} {
			_, err := nodeconfig.Read(c.add(1, "twopc", "zookeeper: {"+setting+"}").file)
			key, _, _ := strings.Cut(setting, ":")
			c.wantText(err, "zookeeper."+key+" needs the protocol zookeeper")
		}
	})
}

func TestOneCommandRewritesABoundedAmount(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "twopc", "").start()
		appendTo := func(value string) string { return `{"op":"append","key":"a","value":"` + value + `"}` }
		c.wantText(s.call("POST /v1/command", appendTo(strings.Repeat("v", 1<<20))), "200 OK")
		many := func(command string) string { return `{"commands":[` + strings.Repeat(command+",", 8) + command + `]}` }
		c.wantText(s.call("POST /v1/command", many(appendTo("v"))), "501", "so much data")
		c.wantText(s.call("POST /v1/command", many(`{"op":"get","key":"a"}`)), "501", "so much data")
		c.wantText(s.call("POST /v1/command", appendTo("v")), "200 OK")
	})
}

// Node 1 coordinates a transfer between the others, which hear of no decision while its disk hangs.
func TestBackupFailsWhileATransactionIsInDoubt(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		var servers []*testServer
		for id := 1; id <= 3; id++ {
			servers = append(servers, c.add(id, "twopc", `parameters: {ranges: "b,c"}`, 1, 2, 3).launch())
		}
		virtualtime.Sleep(5 * time.Second)
		resumed := make(chan struct{})
		servers[0].onSync(func(string) error { <-resumed; return nil })
		servers[0].call("POST /v1/command", `{"commands":[{"op":"put","key":"b","value":"1"},{"op":"put","key":"c","value":"1"}]}`)
		servers[1].want("GET /backup", "409", "in doubt")
		close(resumed)
		servers[1].want("GET /backup", "200 OK", `"key":"b"`, `"key":"c"`)
		servers[1].want("GET /backup?local=yes", "501")
		c.must(servers[2].stop())
		servers[1].want("GET /backup", "503", "node 3 does not answer")
	})
}

// Node 1 coordinates a transaction with node 3, while the disks of the other two acceptors hang.
func TestGuessFreesTheKeysAtASurvivingCoordinator(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		var servers []*testServer
		for id := 1; id <= 3; id++ {
			servers = append(servers, c.add(id, "paxoscommit", `parameters: {ranges: "b,c"}`, 1, 2, 3).launch())
		}
		virtualtime.Sleep(5 * time.Second)
		resumed := make(chan struct{})
		defer close(resumed)
		for _, s := range servers[1:] {
			s.onSync(func(string) error { <-resumed; return nil })
		}
		servers[0].call("POST /v1/command", `{"commands":[{"op":"put","key":"a","value":"1"},{"op":"put","key":"c","value":"1"}]}`)
		_, id, _ := strings.Cut(servers[0].call("GET /in-doubt", ""), `"transaction":`)
		id, _, _ = strings.Cut(id, ",")
		c.wantText(servers[0].call("POST /resolve?timeout=1m", `{"guess":"abort","transaction":`+id+`}`), "guessed")
		servers[0].call("POST /v1/command", `{"commands":[{"op":"put","key":"a","value":"2"},{"op":"put","key":"b","value":"2"}]}`)
		c.wantText(servers[0].call("GET /metrics", ""), `in_doubt_transactions{node="1"} 1`) // The second transaction has begun.
	})
}
