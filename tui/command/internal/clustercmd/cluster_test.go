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

	"quorumlab/network/server/ensemble"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/tui/command/internal/cli"
)

// testCluster is a real cluster that a test controls through the program's commands. Its tests
// mostly wait, so they run in parallel, except those that measure time.
type testCluster struct {
	t   *testing.T
	dir string
	// cache is where the program remembers its last cluster.
	cache string
}

// startCluster starts a cluster with the given flags of `cluster up`, and shuts it down when the
// test ends.
func startCluster(t *testing.T, arguments ...string) *testCluster {
	t.Helper()
	c := &testCluster{t: t, dir: t.TempDir(), cache: t.TempDir()}
	t.Cleanup(func() { c.run("cluster", "down", "--dir", c.dir) })
	c.mustRun(append([]string{"cluster", "up", "--dir", c.dir}, arguments...)...)
	return c
}

// run runs the program, and returns its exit code, standard output and standard error.
func (c *testCluster) run(arguments ...string) (code int, out, errText string) {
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

// mustRun runs the program, fails the test unless it succeeds, and returns its standard output.
func (c *testCluster) mustRun(arguments ...string) string {
	c.t.Helper()
	code, out, errText := c.run(arguments...)
	if code != 0 {
		c.t.Fatalf("%v: code %d, %s%s", arguments, code, out, errText)
	}
	return out
}

// status returns the result of `cluster status --json`.
func (c *testCluster) status() ensemble.Status {
	c.t.Helper()
	var s ensemble.Status
	if err := json.Unmarshal([]byte(c.mustRun("cluster", "status", "--json")), &s); err != nil {
		c.t.Fatal(err)
	}
	return s
}

// pollInterval paces the loops that wait for a condition, so that they leave the cores to the nodes.
const pollInterval = 20 * time.Millisecond

// leader waits until one node leads, and returns it.
func (c *testCluster) leader() ensemble.NodeStatus {
	c.t.Helper()
	for limit := time.Now().Add(30 * time.Second); time.Now().Before(limit); {
		for _, node := range c.status().Nodes {
			if node.Report != nil && node.Report.Leading {
				return node
			}
		}
	}
	c.t.Fatalf("nobody leads: %+v", c.status())
	return ensemble.NodeStatus{}
}

// TestClusterLosesNothing crashes, partitions and restarts the leader, and then restarts the whole
// cluster. No acknowledged write is lost.
func TestClusterLosesNothing(t *testing.T) {
	t.Parallel()
	for name, arguments := range map[string][]string{"zookeeper": nil, "tls": {"--tls"}} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, arguments...)
			c.mustRun("kv", "put", "a", "1")
			first := c.leader()
			c.mustRun("cluster", "crash", fmt.Sprint(first.ID))
			if got := c.mustRun("kv", "get", "a"); got != "1" {
				t.Errorf("after the kill a is %q", got)
			}
			c.mustRun("kv", "cas", "a", "1", "2")
			c.mustRun("cluster", "restart", fmt.Sprint(first.ID))

			second := c.leader()
			c.mustRun("cluster", "partition", fmt.Sprint(second.ID))
			if code, _, errText := c.run("kv", "get", "a", "--servers", second.Clients, "--timeout", "300ms"); code != cli.ExitInconclusive {
				t.Errorf("who is parted reads: code %d, %s", code, errText)
			}
			if got := c.mustRun("kv", "get", "a"); got != "2" {
				t.Errorf("in the majority a is %q", got)
			}
			c.mustRun("kv", "txn", "cas a 2 3", "put b x")
			if len(c.status().Cuts) != 4 {
				t.Errorf("%+v", c.status().Cuts)
			}
			c.mustRun("cluster", "heal")
			if got := c.mustRun("kv", "get", "b", "--servers", second.Clients); got != "x" {
				t.Errorf("healed, b is %q there", got)
			}

			c.mustRun("cluster", "down")
			// Another cluster may have its addresses now.
			for _, commandLine := range []string{"cluster crash 1", "cluster members 1", "cluster lead 2", "cluster compare", "cluster backup " + c.dir + "/b", "kv get a"} {
				if code, _, errText := c.run(strings.Fields(commandLine)...); code != cli.ExitInconclusive || !strings.Contains(errText, "the cluster is down") {
					t.Errorf("%s: code %d, %s", commandLine, code, errText)
				}
			}
			c.mustRun(append([]string{"cluster", "up", "--dir", c.dir}, arguments...)...)
			if got := c.mustRun("kv", "get", "a"); got != "3" {
				t.Errorf("after a new start a is %q", got)
			}
		})
	}
}

// copyWhilePaused copies a folder of a running node, which might otherwise rename a file meanwhile.
func (c *testCluster) copyWhilePaused(node, to, from string) {
	c.t.Helper()
	c.mustRun("cluster", "pause", node)
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		c.t.Fatal(err)
	}
	c.mustRun("cluster", "resume", node)
	c.awaitReady()
}

func TestClusterUpIsIdempotent(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	if code, _, errText := c.run("cluster", "up", "--dir", t.TempDir(), "--tick", "0s"); code != cli.ExitUsage || !strings.Contains(errText, "use 1ms to 1m") {
		t.Errorf("no time between two ticks: code %d, %s", code, errText)
	}
	before := c.status().Nodes[0].PID
	_, _, errText := c.run("cluster", "up", "--dir", c.dir, "--nodes", "1")
	if after := c.status().Nodes[0].PID; after != before || !strings.Contains(errText, "is already up") {
		t.Errorf("process %d became %d; it said %s", before, after, errText)
	}
	c.mustRun("kv", "put", "a", "1")
	other := t.TempDir()
	c.copyWhilePaused("1", other, c.dir)
	c.run("cluster", "down", "--dir", other) // a copy of the folder says where this one takes orders
	if after := c.status().Nodes[0].PID; after != before {
		t.Errorf("process %d became %d when a copy of the folder was to stop", before, after)
	}
	bytes := filepath.Join(t.TempDir(), "bytes")
	if err := os.WriteFile(bytes, []byte{0, 0xff, '\n'}, 0o600); err != nil {
		t.Fatal(err)
	}
	c.mustRun("kv", "put", "b", "--file", bytes)
	if got := c.mustRun("kv", "get", "b", "--json"); !strings.Contains(got, `"base64": "AP8K"`) {
		t.Errorf("the output for binary data is %s", got)
	}
	c.mustRun("cluster", "stop", "1")
	if status := c.status().Nodes[0]; status.State != "exited" || status.ExitStatus != "exit status 0" {
		t.Errorf("stopped in good order, it is %+v", status)
	}
	c.mustRun("cluster", "restart", "1")
	if got := c.mustRun("kv", "get", "a"); got != "1" {
		t.Errorf("a is %q", got)
	}
	c.mustRun("cluster", "down")
	c.mustRun("cluster", "down")
	if code, _, errText := c.run("cluster", "up", "--dir", c.dir, "--nodes", "3"); code == 0 || !strings.Contains(errText, "holds a cluster of 1 nodes") {
		t.Errorf("code %d, %s", code, errText)
	}
}

// TestInvalidCommands checks that an invalid command fails with a hint, and changes nothing.
func TestInvalidCommands(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	for _, test := range []struct{ order, want, hint string }{
		{"cluster partition 1|9", "no node 9", "there are 1 to 1"},
		{"cluster cut 1-9", "no node 9", "there are 1 to 1"},
		{"cluster cut 1", `"1" is not a direction`, "cluster cut 1-2"},
		{"cluster partition 1|1", "node 1 is named twice", "each node once"},
		{"cluster cut 1-1", "node 1 sends nothing to itself", "cluster cut 1-2"},
		{"kv get a --servers here", `"here" is not an address`, "--servers zk1:2181"},
		{"kv put a b c", "put needs a key", "kv put --help"},
		{"kv txn \"put", "end with one", "put \"a key\""},
		{"cluster crash 9", "no node 9", "there are 1 to 1"},
		{"cluster lead 9", "no node 9", "there are 1 to 1"},
		{"cluster up --nodes 3 --dir " + c.dir, "has a cluster of 1 nodes of zookeeper, and it is up", "another folder"},
		{"cluster up --protocol paxos --dir " + c.dir, "has a cluster of 1 nodes of zookeeper, and it is up", "another folder"},
		{"cluster up --dir /dev/null/x", "/dev/null", "a folder that can be written to"},
		{"kv get a --servers 127.0.0.1:1 --timeout 100ms", "connection refused", "quorumlab cluster status"},
	} {
		code, _, errText := c.run(strings.Fields(test.order)...)
		if code == 0 || !strings.Contains(errText, test.want) || !strings.Contains(errText, test.hint) {
			t.Errorf("%s: code %d, %s", test.order, code, errText)
		}
	}
	c.mustRun("cluster", "up", "--dir", c.dir) // is up already
	if cuts := c.status().Cuts; len(cuts) > 0 {
		t.Errorf("cut: %v", cuts)
	}
	c.mustRun("cluster", "down")
	if err := os.Remove(filepath.Join(c.dir, "cluster.json")); err != nil {
		t.Fatal(err)
	}
	if code, _, errText := c.run("kv", "get", "a"); code != cli.ExitUsage || !strings.Contains(errText, "is gone; use --dir DIR") {
		t.Errorf("without a cluster: code %d, %s", code, errText)
	}
}

// TestNodeSurvivesSIGHUP checks that SIGHUP makes a node reload its configuration instead of ending
// it.
func TestNodeSurvivesSIGHUP(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	pid := c.status().Nodes[0].PID
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	for limit, tick := time.Now().Add(20*time.Second), time.Tick(pollInterval); !strings.Contains(supervisor.LastLines(filepath.Join(c.dir, "n1", "log"), 10), "SIGHUP"); <-tick {
		if time.Now().After(limit) {
			t.Fatal("nothing is said of it")
		}
	}
	c.mustRun("kv", "put", "a", "1")
	if now := c.status().Nodes[0].PID; now != pid {
		t.Errorf("node %d is now %d", pid, now)
	}
}

// TestDirectCluster checks that a cluster without a proxy serves, and explains why its links cannot
// be cut.
func TestDirectCluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--direct")
	c.mustRun("kv", "put", "a", "1")
	for _, order := range [][]string{{"partition", "1"}, {"cut", "1-2"}, {"heal"}} {
		if code, _, errText := c.run(append([]string{"cluster"}, order...)...); code == 0 || !strings.Contains(errText, "without --direct") {
			t.Errorf("%v: code %d, %s", order, code, errText)
		}
	}
	c.mustRun("cluster", "crash", fmt.Sprint(c.leader().ID))
	if got := c.mustRun("kv", "get", "a"); got != "1" {
		t.Errorf("a is %q", got)
	}
}

// The nodes do not outlive their supervisor, however it ends.
func TestNodesEndWithTheirSupervisor(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	node := c.status().Nodes[0].PID
	supervisor := parentOf(t, node)
	if err := syscall.Kill(supervisor, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for limit, tick := time.Now().Add(20*time.Second), time.Tick(pollInterval); syscall.Kill(node, 0) == nil; <-tick {
		if time.Now().After(limit) {
			t.Fatalf("node %d still runs", node)
		}
	}
	c.mustRun("cluster", "up", "--dir", c.dir, "--nodes", "1")
}

// parentOf returns the process ID of a process's parent.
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

// TestServeRejectsAnotherNodesDisk checks that a node exits with an explanation if its data folder
// belongs to another node.
func TestServeRejectsAnotherNodesDisk(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "1")
	c.mustRun("cluster", "down")
	config := filepath.Join(c.dir, "n1", "node.yaml")
	text, err := os.ReadFile(config)
	if err != nil {
		t.Fatal(err)
	}
	other := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(other, bytes.Replace(text, []byte("id: 1"), []byte("id: 2"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, errText := c.run("serve", "--config", other); code != cli.ExitViolated || !strings.Contains(errText, "the disk cannot be used") {
		t.Errorf("code %d, %s", code, errText)
	}
}

// TestServeAlone checks that the last member of a cluster serves without peers and without a peer
// address.
func TestServeAlone(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--nodes", "2", "--protocol", "zookeeper")
	c.mustRun("cluster", "members", "1")
	c.mustRun("cluster", "down")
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
	errText, err := node.StderrPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	for lines := bufio.NewScanner(errText); lines.Scan() && !strings.Contains(lines.Text(), want); {
		log.WriteString(lines.Text() + "\n")
	}
	if ctx.Err() != nil || node.Process.Kill() != nil {
		t.Errorf("the node does not log %q:\n%s", want, log.String())
	}
	node.Wait()
}

// awaitQuorumWithoutNode1 waits until nodes 2 and 3 can serve a read without node 1, and checks
// that the key k then has the value want.
func (c *testCluster) awaitQuorumWithoutNode1(want string) {
	c.t.Helper()
	for limit := time.Now().Add(40 * time.Second); time.Now().Before(limit); {
		for i := range 20 { // it takes some heartbeats
			c.put("other", fmt.Sprint(i))
		}
		c.mustRun("cluster", "stop", "1")
		got, err := c.do(2*time.Second, kv.Command{Op: kv.Get, Key: "k"})
		c.mustRun("cluster", "restart", "1")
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
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			data, copied := filepath.Join(c.dir, "n2", "data"), filepath.Join(c.dir, "copy")
			c.put("k", "1")
			c.mustRun("cluster", "stop", "2")
			if err := os.CopyFS(copied, os.DirFS(data)); err != nil {
				t.Fatal(err)
			}
			for i, back := range []func() error{
				func() error { return os.RemoveAll(data) },
				func() error { return errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(copied))) },
			} {
				c.mustRun("cluster", "restart", "2")
				c.awaitReady() // the others know of this incarnation now
				value := fmt.Sprint(i + 2)
				c.put("k", value)
				c.mustRun("cluster", "stop", "2")
				if err := back(); err != nil {
					t.Fatal(err)
				}
				c.mustRun("cluster", "restart", "2")
				c.awaitQuorumWithoutNode1(value)
				c.mustRun("cluster", "stop", "2")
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
	c := startCluster(t, "--protocol", "zab")
	c.put("k", "1")
	c.mustRun("cluster", "crash", "2")
	c.mustRun("cluster", "crash", "3")
	if errText := c.mustRun("cluster", "status"); !strings.Contains(errText, "no majority: 1 of the 3 members") {
		t.Errorf("status:\n%s", errText)
	}
	if err := os.RemoveAll(filepath.Join(c.dir, "n2")); err != nil {
		t.Fatal(err)
	}
	c.mustRun("cluster", "restart", "2")
	c.mustRun("cluster", "restart", "3")
	c.awaitReady()
	c.mustRun("cluster", "compare")
}

// TestClusterMembers: a node that is no longer a member is not missed, and a new member counts.
func TestClusterMembers(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol, "--nodes", "4")
			c.put("k", "1")
			c.mustRun("cluster", "members", "3,1,2")
			c.mustRun("cluster", "stop", "4")
			c.mustRun("cluster", "stop", "1") // two of four would be too few
			c.put("k", "2")
			c.mustRun("cluster", "restart", "1")
			c.mustRun("cluster", "restart", "4")
			if code, _, errText := c.run("cluster", "members", "1,2,7"); code != cli.ExitInconclusive || !strings.Contains(errText, "stay as they are") {
				t.Errorf("an unknown member: code %d, %s", code, errText)
			}
			for limit := time.Now().Add(30 * time.Second); ; {
				code, _, errText := c.run("cluster", "members", "2,3,4")
				if code == 0 {
					break
				} else if time.Now().After(limit) {
					t.Fatalf("code %d, %s", code, errText)
				}
			}
			if now := c.leader().Report.Members; !slices.Equal(now, []protocols.NodeID{2, 3, 4}) {
				t.Errorf("the members are %v", now)
			}
			if got := c.get("k"); got != "2" {
				t.Errorf("k is %q", got)
			}
		})
	}
}

// TestServeWarns checks that a node warns if its client address is open to the network and needs no
// login.
func TestServeWarns(t *testing.T) {
	for login, warns := range map[string]bool{"": true, `http: {login: "ops:secret"}`: false} {
		config := filepath.Join(t.TempDir(), "node.yaml")
		text := "id: 1\ncluster: a\nprotocol: zab\ndata: " + t.TempDir() + "\nlisten: {clients: \"0.0.0.0:0\", admin: \":0\"}\n" + login
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		node := exec.Command(cli.ProgramName, "serve", "--config", config)
		errText, err := node.StderrPipe()
		if err == nil {
			err = node.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		warnings := 0
		for lines := bufio.NewScanner(errText); lines.Scan() && !strings.Contains(lines.Text(), "msg=serving"); {
			warnings += strings.Count(lines.Text(), "anybody who reaches this address")
		}
		node.Process.Kill()
		node.Wait()
		if (warnings == 1) != warns {
			t.Errorf("with %q it warns %d times", login, warnings)
		}
	}
}

// TestBenchKV checks that `bench kv` measures a cluster without failed requests, and leaves its
// keys there.
func TestBenchKV(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	for _, arguments := range [][]string{{"--ahead", "4", "--reads", "50"}, {"--rate", "100"}, {"--requests", "50", "--servers", c.status().Nodes[1].Clients}} {
		out := c.mustRun(append([]string{"bench", "kv", "--json", "--clients", "4", "--keys", "10", "--warmup", "0s", "--duration", "1s"}, arguments...)...)
		var report kvReport
		if err := json.Unmarshal([]byte(out), &report); err != nil || report.Runs[0].Done == 0 || report.Runs[0].Failed > 0 {
			t.Errorf("%v: %v, %s", arguments, err, out)
		}
	}
	if got := c.mustRun("kv", "get", "bench/9"); len(got) != 100 {
		t.Errorf("a key has %q", got)
	}
}
