package clustercmd

import (
	"io"
	"log"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/tui/command/internal/cli"
)

// TestKVWithoutZnodes checks that `kv` works with raw commands on a cluster whose protocol is not
// ZooKeeper.
func TestKVWithoutZnodes(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1", "--protocol", "paxos")
	for _, test := range []struct {
		arguments    string
		code         int
		out, errText string
	}{
		{"get a", cli.ExitViolated, "", "the key has no value"},
		{"put a/b 1", 0, "", ""},
		{"get a/b", 0, "1", ""},
		{"cas a/b 0 2", cli.ExitViolated, "1", ""},
		{"cas a/b 1 2", 0, "", ""},
		{"cas --absent a/b 3", cli.ExitViolated, "2", ""},
		{"delete c", cli.ExitViolated, "", "the key has no value"},
		{"delete a/b", 0, "", ""},
		{"get a/b --json", cli.ExitViolated, `"found": false`, ""},
	} {
		code, out, errText := c.run(append([]string{"kv"}, strings.Fields(test.arguments)...)...)
		if code != test.code || !strings.Contains(out, test.out) || !strings.Contains(errText, test.errText) {
			t.Errorf("%s: code %d, %q, %s", test.arguments, code, out, errText)
		}
	}
	c.put("a", "1")
	if code, out, _ := c.run("kv", "txn", "put b 2", "check a 0"); code != cli.ExitViolated || !strings.Contains(out, "check a 0: the condition does not hold: /a = \"1\"") {
		t.Errorf("a transaction whose condition does not hold: code %d, %s", code, out)
	}
	c.mustRun("kv", "txn", "check a 1", "put b 2", "absent c 3")
	if got := c.get("b") + c.get("c"); got != "23" {
		t.Errorf("b and c are %q", got)
	}
	address := c.status().Nodes[0].Clients
	if got := c.mustRun("kv", "get", "a", "--servers", address); got != "1" {
		t.Errorf("a is %q at %s", got, address)
	}
	if code, _, errText := c.run("kv", "watch", "a", "--servers", address); code != cli.ExitUsage || !strings.Contains(errText, "curl http://"+address+"/v1/command") {
		t.Errorf("a Paxos node among ZooKeeper's servers: code %d, %s", code, errText)
	}
}

// The client port of a ZooKeeper server speaks no HTTP, and `kv` obeys the ACLs of znodes.
func TestKVObeysACLs(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	node := c.status().Nodes[0]
	if response, err := http.Get("http://" + node.Clients + "/v1/status"); err == nil {
		response.Body.Close()
		t.Errorf("the client port answers HTTP with %s", response.Status)
	}
	conn, _, err := zk.Connect([]string{node.Clients}, 10*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Create("/secret", []byte("42"), 0, zk.DigestACL(zk.PermAll, "ann", "pw")); err != nil {
		t.Fatal(err)
	}
	c.mustRun("kv", "put", "a/b", "1")
	for command, want := range map[string]string{"get secret": "ACL forbids", "delete a": "other keys below", "put a//b 2": "is not a key"} {
		if code, _, errText := c.run(append([]string{"kv"}, strings.Fields(command)...)...); code != cli.ExitUsage || !strings.Contains(errText, want) {
			t.Errorf("%s: code %d, %s", command, code, errText)
		}
	}
}
