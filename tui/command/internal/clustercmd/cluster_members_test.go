package clustercmd

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/tui/command/internal/cli"
)

// TestMembersChangeOnce loses the response to a membership change, and makes a second change before
// the first is retried. The retry succeeds without undoing the second change.
func TestMembersChangeOnce(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zookeeper", "zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			client := c.status().Nodes[0].Admin
			node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: client})
			login, _ := os.ReadFile(filepath.Join(c.dir, "n1", "data", adminapi.OwnerFileName)) // A cluster of keys needs none.
			var lost atomic.Int32
			lossy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/members" {
					node.ServeHTTP(w, r)
					return
				}
				r.URL.Scheme, r.URL.Host, r.RequestURI = "http", client, ""
				r.Header.Set("Authorization", strings.TrimSpace(strings.TrimPrefix(string(login), "Authorization:")))
				answer, err := http.DefaultClient.Do(r)
				if err != nil || answer.StatusCode != http.StatusOK {
					t.Errorf("the first change: %v, %v", answer, err)
				}
				lost.Add(1)
				c.mustRun("cluster", "members", "1,2,3", "--dir", c.dir)
				panic(http.ErrAbortHandler)
			}))
			defer lossy.Close()

			admins := []string{strings.TrimPrefix(lossy.URL, "http://")}
			for _, other := range c.status().Nodes[1:] {
				admins = append(admins, other.Admin)
			}
			if err := adminapi.Reconfigure(t.Context(), admins, []protocols.NodeID{1, 2}, adminapi.RetryOptions{}); err != nil {
				t.Error(err)
			}
			if lost.Load() != 1 {
				t.Errorf("%d answers were lost", lost.Load())
			}
			if now := c.leader().Report.Members; !slices.Equal(now, []protocols.NodeID{1, 2, 3}) {
				t.Errorf("the change was made twice: the members are %v", now)
			}
			if code, _, errText := c.run("cluster", "lead", "9"); code != cli.ExitUsage || !strings.Contains(errText, "there is no node 9") {
				t.Errorf("a node that is not there is to lead: code %d, %s", code, errText)
			}
		})
	}
}

// TestTwoNodesAddedAtOnce: of two operators who each add a node, the second is refused or comes after
// the first. Neither undoes the other's change.
func TestTwoNodesAddedAtOnce(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "zab")
	var operators sync.WaitGroup
	var added atomic.Int32
	for range 2 {
		operators.Go(func() {
			if code, _, errText := c.run("cluster", "add"); code == cli.ExitOK {
				added.Add(1)
			} else if !strings.Contains(errText, "another command is changing the members") {
				t.Errorf("code %d, %s", code, errText)
			}
		})
	}
	operators.Wait()
	want := 3 + int(added.Load())
	if members, nodes := c.leader().Report.Members, c.status().Nodes; want == 3 || len(members) != want || len(nodes) != want {
		t.Errorf("%d nodes were added to three; there are %d, and the members are %v", added.Load(), len(nodes), members)
	}
}

// TestRefusedTwin: somebody starts a copy of a running node's folder. The copy does not take part, and no
// peer holds its start against the real node, whose disk knows nothing about that start.
func TestRefusedTwin(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "paxos", "--direct")
	c.awaitReady()
	c.mustRun("cluster", "lead", "3")
	c.mustRun("cluster", "stop", "1")
	c.mustRun("cluster", "restart", "1") // as a follower it needs no connection to node 2
	c.awaitReady()
	duplicateDir, data := t.TempDir(), filepath.Join(c.dir, "n2", "data")
	text, err := os.ReadFile(filepath.Join(c.dir, "n2", "node.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	text = regexp.MustCompile(`(?m)^data:.*`).ReplaceAllLiteral(text, []byte("data: "+filepath.Join(duplicateDir, "data")))
	text = regexp.MustCompile(`(?m)^(  (?:peers|clients|admin): ).*`).ReplaceAll(text, []byte("${1}127.0.0.1:0"))
	config := filepath.Join(duplicateDir, "node.yaml")
	c.copyWhilePaused("2", filepath.Join(duplicateDir, "data"), data)
	if err := os.WriteFile(config, text, 0o600); err != nil {
		t.Fatal(err)
	}
	serveUntil(t, config, "another process is connected as node 2")

	c.mustRun("cluster", "stop", "2")
	c.mustRun("cluster", "restart", "2")
	c.awaitReady()
	if log, err := os.ReadFile(filepath.Join(c.dir, "n2", "log")); err != nil || bytes.Contains(log, []byte("older copy")) {
		t.Errorf("the real node takes its disk for an older copy: %s, %v", log, err)
	}
}
