package clustercmd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// town is a real cluster, told what to do through the program's verbs. Its tests mostly wait,
// so they run in parallel, except those that measure how long something takes.
type town struct {
	t   *testing.T
	dir string
	// cache is where the program remembers its last cluster.
	cache string
}

func newTown(t *testing.T, arguments ...string) *town {
	t.Helper()
	c := &town{t: t, dir: t.TempDir(), cache: t.TempDir()}
	t.Cleanup(func() { c.run("cluster", "down", "--dir", c.dir) })
	c.must(append([]string{"cluster", "up", "--dir", c.dir}, arguments...)...)
	return c
}

// run runs the program, and returns its code and what it printed.
func (c *town) run(arguments ...string) (code int, out, said string) {
	c.t.Helper()
	command := exec.Command(cli.ProgramName, arguments...)
	command.Env = append(os.Environ(), "XDG_CACHE_HOME="+c.cache)
	var stdout, stderr bytes.Buffer
	command.Stdout, command.Stderr = &stdout, &stderr
	if err := command.Run(); err != nil {
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			c.t.Fatal(err)
		}
		code = exit.ExitCode()
	}
	return code, strings.TrimSpace(stdout.String()), stderr.String()
}

// must demands that a command succeeds, and returns what it printed.
func (c *town) must(arguments ...string) string {
	c.t.Helper()
	code, out, said := c.run(arguments...)
	if code != 0 {
		c.t.Fatalf("%v: code %d, %s%s", arguments, code, out, said)
	}
	return out
}

func (c *town) status() clusterStatus {
	c.t.Helper()
	var s clusterStatus
	if err := json.Unmarshal([]byte(c.must("cluster", "status", "--json")), &s); err != nil {
		c.t.Fatal(err)
	}
	return s
}

// leader waits until one node leads, and returns it.
func (c *town) leader() nodeStatus {
	c.t.Helper()
	for limit := time.Now().Add(30 * time.Second); time.Now().Before(limit); {
		for _, node := range c.status().Nodes {
			if node.Door != nil && node.Door.Leading {
				return node
			}
		}
	}
	c.t.Fatalf("nobody leads: %+v", c.status())
	return nodeStatus{}
}

// TestClusterLosesNothing goes through what `cluster up` proposes to try: the leader
// is killed, parted, restarted, and all together; what was written stays.
func TestClusterLosesNothing(t *testing.T) {
	t.Parallel()
	for name, arguments := range map[string][]string{"zookeeper": nil, "tls": {"--tls"}} {
		t.Run(name, func(t *testing.T) {
			c := newTown(t, arguments...)
			c.must("kv", "put", "a", "1")
			first := c.leader()
			c.must("cluster", "crash", fmt.Sprint(first.ID))
			if got := c.must("kv", "get", "a"); got != "1" {
				t.Errorf("after the kill a is %q", got)
			}
			c.must("kv", "cas", "a", "1", "2")
			c.must("cluster", "restart", fmt.Sprint(first.ID))

			second := c.leader()
			c.must("cluster", "partition", fmt.Sprint(second.ID))
			if code, _, said := c.run("kv", "get", "a", "--servers", second.Clients, "--timeout", "300ms"); code != cli.ExitInconclusive {
				t.Errorf("who is parted reads: code %d, %s", code, said)
			}
			if got := c.must("kv", "get", "a"); got != "2" {
				t.Errorf("in the majority a is %q", got)
			}
			c.must("kv", "txn", "cas a 2 3", "put b x")
			if len(c.status().Cuts) != 4 {
				t.Errorf("%+v", c.status().Cuts)
			}
			c.must("cluster", "heal")
			if got := c.must("kv", "get", "b", "--servers", second.Clients); got != "x" {
				t.Errorf("healed, b is %q there", got)
			}

			c.must("cluster", "down")
			// Another cluster may have its addresses now.
			for _, verb := range []string{"cluster crash 1", "cluster members 1", "cluster lead 2", "cluster compare", "cluster backup " + c.dir + "/b", "kv get a"} {
				if code, _, said := c.run(strings.Fields(verb)...); code != cli.ExitInconclusive || !strings.Contains(said, "the cluster is down") {
					t.Errorf("%s: code %d, %s", verb, code, said)
				}
			}
			c.must(append([]string{"cluster", "up", "--dir", c.dir}, arguments...)...)
			if got := c.must("kv", "get", "a"); got != "3" {
				t.Errorf("after a new start a is %q", got)
			}
		})
	}
}

func TestClusterUpIsIdempotent(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	if code, _, said := c.run("cluster", "up", "--dir", t.TempDir(), "--tick", "0s"); code != cli.ExitUsage || !strings.Contains(said, "use 1ms to 1m") {
		t.Errorf("no time between two ticks: code %d, %s", code, said)
	}
	before := c.status().Nodes[0].PID
	_, _, said := c.run("cluster", "up", "--dir", c.dir, "--nodes", "1")
	if after := c.status().Nodes[0].PID; after != before || !strings.Contains(said, "is already up") {
		t.Errorf("process %d became %d; it said %s", before, after, said)
	}
	c.must("kv", "put", "a", "1")
	other := t.TempDir()
	if err := os.CopyFS(other, os.DirFS(c.dir)); err != nil {
		t.Fatal(err)
	}
	c.run("cluster", "down", "--dir", other) // a copy of the folder says where this one takes orders
	if after := c.status().Nodes[0].PID; after != before {
		t.Errorf("process %d became %d when a copy of the folder was to stop", before, after)
	}
	bytes := filepath.Join(t.TempDir(), "bytes")
	if err := os.WriteFile(bytes, []byte{0, 0xff, '\n'}, 0o600); err != nil {
		t.Fatal(err)
	}
	c.must("kv", "put", "b", "--file", bytes)
	if got := c.must("kv", "get", "b", "--json"); !strings.Contains(got, `"base64": "AP8K"`) {
		t.Errorf("of bytes is told %s", got)
	}
	c.must("cluster", "stop", "1")
	if status := c.status().Nodes[0]; status.State != "exited" || status.ExitStatus != "exit status 0" {
		t.Errorf("stopped in good order, it is %+v", status)
	}
	c.must("cluster", "restart", "1")
	if got := c.must("kv", "get", "a"); got != "1" {
		t.Errorf("a is %q", got)
	}
	c.must("cluster", "down")
	c.must("cluster", "down")
	if code, _, said := c.run("cluster", "up", "--dir", c.dir, "--nodes", "3"); code == 0 || !strings.Contains(said, "holds a cluster of 1 nodes") {
		t.Errorf("code %d, %s", code, said)
	}
}

// What makes no sense is told, with a hint, and changes nothing.
func TestOrdersThatMakeNoSense(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	for _, test := range []struct{ order, want, hint string }{
		{"cluster partition 1|9", "no node 9", "there are 1 to 1"},
		{"cluster cut 1-9", "no node 9", "there are 1 to 1"},
		{"cluster cut 1", `"1" is not a direction`, "cluster cut 1-2"},
		{"cluster partition 1|1", "node 1 is named twice", "each node once"},
		{"cluster cut 1-1", "node 1 sends nothing to itself", "cluster cut 1-2"},
		{"kv get a --servers here", `"here" is not an address`, "--servers 127.0.0.1:4101"},
		{"kv put a b c", "put needs a key", "kv put --help"},
		{"kv txn \"put", "end with one", "put \"a key\""},
		{"cluster crash 9", "no node 9", "there are 1 to 1"},
		{"cluster lead 9", "no node 9", "there are 1 to 1"},
		{"cluster up --nodes 3 --dir " + c.dir, "has a cluster of 1 nodes of zookeeper, and it is up", "another folder"},
		{"cluster up --protocol paxos --dir " + c.dir, "has a cluster of 1 nodes of zookeeper, and it is up", "another folder"},
		{"cluster up --dir /dev/null/x", "/dev/null", "a folder that can be written to"},
		{"kv get a --servers 127.0.0.1:1 --timeout 100ms", "no node serves", "quorumlab cluster status"},
	} {
		code, _, said := c.run(strings.Fields(test.order)...)
		if code == 0 || !strings.Contains(said, test.want) || !strings.Contains(said, test.hint) {
			t.Errorf("%s: code %d, %s", test.order, code, said)
		}
	}
	c.must("cluster", "up", "--dir", c.dir) // is up already
	if cuts := c.status().Cuts; len(cuts) > 0 {
		t.Errorf("cut: %v", cuts)
	}
	c.must("cluster", "down")
	if err := os.Remove(filepath.Join(c.dir, "cluster.json")); err != nil {
		t.Fatal(err)
	}
	if code, _, said := c.run("kv", "get", "a"); code != cli.ExitUsage || !strings.Contains(said, "is gone; use --dir DIR") {
		t.Errorf("without a cluster: code %d, %s", code, said)
	}
}

// A hangup, which asks daemons to read their files again, does not end a node.
func TestANodePassesOverAHangup(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	pid := c.status().Nodes[0].PID
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	for limit := time.Now().Add(20 * time.Second); !strings.Contains(supervisor.LastLines(filepath.Join(c.dir, "n1", "log"), 10), "SIGHUP"); {
		if time.Now().After(limit) {
			t.Fatal("nothing is said of it")
		}
	}
	c.must("kv", "put", "a", "1")
	if now := c.status().Nodes[0].PID; now != pid {
		t.Errorf("node %d is now %d", pid, now)
	}
}

// Without a proxy between the nodes nothing can be cut, and whoever tries is told.
func TestDirectCluster(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--direct")
	c.must("kv", "put", "a", "1")
	for _, order := range [][]string{{"partition", "1"}, {"cut", "1-2"}, {"heal"}} {
		if code, _, said := c.run(append([]string{"cluster"}, order...)...); code == 0 || !strings.Contains(said, "without --direct") {
			t.Errorf("%v: code %d, %s", order, code, said)
		}
	}
	c.must("cluster", "crash", fmt.Sprint(c.leader().ID))
	if got := c.must("kv", "get", "a"); got != "1" {
		t.Errorf("a is %q", got)
	}
}

// The nodes do not outlive their supervisor, however it ends.
func TestNodesEndWithTheirSupervisor(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	node := c.status().Nodes[0].PID
	supervisor := parentOf(t, node)
	if err := syscall.Kill(supervisor, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for limit := time.Now().Add(20 * time.Second); syscall.Kill(node, 0) == nil; {
		if time.Now().After(limit) {
			t.Fatalf("node %d still runs", node)
		}
	}
	c.must("cluster", "up", "--dir", c.dir, "--nodes", "1")
}

func parentOf(t *testing.T, pid int) int {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		t.Skipf("no /proc: %v", err)
	}
	var parent int
	var state string
	rest := string(stat[bytes.LastIndexByte(stat, ')')+1:])
	if _, err := fmt.Sscan(rest, &state, &parent); err != nil {
		t.Fatal(err)
	}
	return parent
}

// A node whose disk belongs to somebody else says so and ends.
func TestServeRefusesTheDiskOfAnother(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "1")
	c.must("cluster", "down")
	config := filepath.Join(c.dir, "n1", "node.yaml")
	text, err := os.ReadFile(config)
	if err != nil {
		t.Fatal(err)
	}
	other := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(other, bytes.Replace(text, []byte("id: 1"), []byte("id: 2"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, said := c.run("serve", "--config", other); code != cli.ExitViolated || !strings.Contains(said, "the disk cannot be used") {
		t.Errorf("code %d, %s", code, said)
	}
}

// TestServeAlone: the last member of a cluster goes on without the others, and without a place where
// they would reach it.
func TestServeAlone(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--nodes", "2", "--protocol", "zookeeper")
	c.must("cluster", "members", "1")
	c.must("cluster", "down")
	config := filepath.Join(t.TempDir(), "node.yaml")
	text := "id: 1\ncluster: local\nprotocol: zookeeper\ndata: " + filepath.Join(c.dir, "n1", "data") + "\nlisten: {clients: \"127.0.0.1:0\"}\n"
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	serveUntil(t, config, "the node leads")
}

// serveUntil runs a node until it logs a text, and then kills it.
func serveUntil(t *testing.T, config, want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	node := exec.CommandContext(ctx, cli.ProgramName, "serve", "--config", config)
	said, err := node.StderrPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	for lines := bufio.NewScanner(said); lines.Scan() && !strings.Contains(lines.Text(), want); {
		log.WriteString(lines.Text() + "\n")
	}
	if ctx.Err() != nil || node.Process.Kill() != nil {
		t.Errorf("the node does not log %q:\n%s", want, log.String())
	}
	node.Wait()
}

// withoutNode1 waits until the two others of three are enough, and demands what k is.
func (c *town) withoutNode1(want string) {
	c.t.Helper()
	for limit := time.Now().Add(40 * time.Second); time.Now().Before(limit); {
		for i := range 20 { // it takes some heartbeats
			c.put("other", fmt.Sprint(i))
		}
		c.must("cluster", "stop", "1")
		got, err := c.do(2*time.Second, kv.Command{Op: kv.Get, Key: "k"})
		c.must("cluster", "restart", "1")
		if err == nil && got != (kv.Result{Found: true, Value: want}) {
			c.t.Fatalf("without node 1 k is %+v, not %s", got, want)
		} else if err == nil {
			return
		}
	}
	c.t.Fatal("nodes 2 and 3 never are enough")
}

// A node whose data were replaced, by nothing or by an older copy, votes again only when the
// others have agreed to it, and nothing that was acknowledged is lost.
func TestServeWithOtherData(t *testing.T) {
	t.Parallel()
	for _, protocol := range tried("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol)
			data, copied := filepath.Join(c.dir, "n2", "data"), filepath.Join(c.dir, "copy")
			c.put("k", "1")
			c.must("cluster", "stop", "2")
			if err := os.CopyFS(copied, os.DirFS(data)); err != nil {
				t.Fatal(err)
			}
			for i, back := range []func() error{
				func() error { return os.RemoveAll(data) },
				func() error { return errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(copied))) },
			} {
				c.must("cluster", "restart", "2")
				c.serves() // the others know of this life now
				value := fmt.Sprint(i + 2)
				c.put("k", value)
				c.must("cluster", "stop", "2")
				if err := back(); err != nil {
					t.Fatal(err)
				}
				c.must("cluster", "restart", "2")
				c.withoutNode1(value)
				c.must("cluster", "stop", "2")
			}
			if log, err := os.ReadFile(filepath.Join(c.dir, "n2", "log")); err != nil || !bytes.Contains(log, []byte("the data folder is an older copy")) {
				t.Errorf("it takes an older copy of its data for what it had: %s, %v", log, err)
			}
		})
	}
}

// TestReplacedFolder: a node whose whole folder is gone is restarted, and learns the data. Until then
// the status says why nobody serves.
func TestReplacedFolder(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--protocol", "zab")
	c.put("k", "1")
	c.must("cluster", "crash", "2")
	c.must("cluster", "crash", "3")
	if said := c.must("cluster", "status"); !strings.Contains(said, "no majority: 1 of the 3 members") {
		t.Errorf("status:\n%s", said)
	}
	if err := os.RemoveAll(filepath.Join(c.dir, "n2")); err != nil {
		t.Fatal(err)
	}
	c.must("cluster", "restart", "2")
	c.must("cluster", "restart", "3")
	c.serves()
	c.must("cluster", "compare")
}

// TestClusterMembers: a node that is no longer a member is not missed, and a new member counts.
func TestClusterMembers(t *testing.T) {
	t.Parallel()
	for _, protocol := range tried("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol, "--nodes", "4")
			c.put("k", "1")
			c.must("cluster", "members", "3,1,2")
			c.must("cluster", "stop", "4")
			c.must("cluster", "stop", "1") // two of four would be too few
			c.put("k", "2")
			c.must("cluster", "restart", "1")
			c.must("cluster", "restart", "4")
			if code, _, said := c.run("cluster", "members", "1,2,7"); code != cli.ExitInconclusive || !strings.Contains(said, "stay as they are") {
				t.Errorf("an unknown member: code %d, %s", code, said)
			}
			for limit := time.Now().Add(30 * time.Second); ; {
				code, _, said := c.run("cluster", "members", "2,3,4")
				if code == 0 {
					break
				} else if time.Now().After(limit) {
					t.Fatalf("code %d, %s", code, said)
				}
			}
			if now := c.leader().Door.Members; !slices.Equal(now, []protocols.NodeID{2, 3, 4}) {
				t.Errorf("the members are %v", now)
			}
			if got := c.get("k"); got != "2" {
				t.Errorf("k is %q", got)
			}
		})
	}
}

// TestServeWarns: a node that anybody can reach, and who needs no login, says so.
func TestServeWarns(t *testing.T) {
	for login, warns := range map[string]bool{"": true, `http: {login: "ops:secret"}`: false} {
		config := filepath.Join(t.TempDir(), "node.yaml")
		text := "id: 1\ncluster: a\nprotocol: zab\ndata: " + t.TempDir() + "\nlisten: {clients: \"0.0.0.0:0\", admin: \":0\"}\n" + login
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		node := exec.Command(cli.ProgramName, "serve", "--config", config)
		said, err := node.StderrPipe()
		if err == nil {
			err = node.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		warnings := 0
		for lines := bufio.NewScanner(said); lines.Scan() && !strings.Contains(lines.Text(), "msg=serving"); {
			warnings += strings.Count(lines.Text(), "anybody who reaches this address")
		}
		node.Process.Kill()
		node.Wait()
		if (warnings == 1) != warns {
			t.Errorf("with %q it warns %d times", login, warnings)
		}
	}
}

// TestBenchKV: the cluster bears a load that is measured, and answers again after it.
func TestBenchKV(t *testing.T) {
	t.Parallel()
	c := newTown(t)
	for _, arguments := range [][]string{{"--ahead", "4", "--reads", "50"}, {"--rate", "100"}, {"--requests", "50", "--servers", c.status().Nodes[1].Clients}} {
		out := c.must(append([]string{"bench", "kv", "--json", "--clients", "4", "--keys", "10", "--warmup", "0s", "--duration", "1s"}, arguments...)...)
		var report kvReport
		if err := json.Unmarshal([]byte(out), &report); err != nil || report.Runs[0].Done == 0 || report.Runs[0].Failed > 0 {
			t.Errorf("%v: %v, %s", arguments, err, out)
		}
	}
	if got := c.must("kv", "get", "bench/9"); len(got) != 100 {
		t.Errorf("a key has %q", got)
	}
}
