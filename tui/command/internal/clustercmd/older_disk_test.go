package clustercmd

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
	"quorumlab/tui/command/internal/cli"
)

// replaceFolder makes the folder to a copy of from.
func replaceFolder(t *testing.T, to, from string) {
	t.Helper()
	if err := errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(from))); err != nil {
		t.Fatal(err)
	}
}

// TestOlderDisk: a node comes back with the disk that it had before its last start, beside
// one that missed what was written since. The two are most of three, and must not go on: the
// third has the writes.
func TestOlderDisk(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			disk, older := filepath.Join(c.dir, "n1", "data"), t.TempDir()
			c.mustRun("cluster", "stop", "1")
			replaceFolder(t, older, disk)
			c.mustRun("cluster", "restart", "1")
			c.awaitReady() // the others have heard of it
			c.mustRun("cluster", "stop", "2")
			c.put("x", "precious")
			c.mustRun("cluster", "stop", "1")
			c.mustRun("cluster", "stop", "3")
			replaceFolder(t, disk, older)
			c.mustRun("cluster", "restart", "1")
			c.mustRun("cluster", "restart", "2")
			if got, err := c.do(1500*time.Millisecond, kv.Command{Op: kv.Get, Key: "x"}); err == nil {
				t.Errorf("without the node that has it x is %+v", got)
			}
			c.mustRun("cluster", "restart", "3")
			if got := c.get("x"); got != "precious" {
				t.Errorf("x is %q", got)
			}
			c.mustRun("cluster", "compare")
		})
	}
}

// TestCopyOfARunningDisk: a node comes back with the disk as it was while it ran, as a virtual
// machine does that is set back.
func TestCopyOfARunningDisk(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("paxos", "zab") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			c.put("y", "1")
			c.mustRun("cluster", "stop", "2")
			disk, older := filepath.Join(c.dir, "n1", "data"), t.TempDir()
			replaceFolder(t, older, disk)
			c.put("x", "precious") // by nodes 1 and 3
			c.mustRun("cluster", "crash", "1")
			replaceFolder(t, disk, older)
			c.mustRun("cluster", "restart", "1")
			c.mustRun("cluster", "restart", "2")
			if got := c.get("x"); got != "precious" {
				t.Errorf("x is %q", got)
			}
			c.mustRun("cluster", "compare")
			log, err := os.ReadFile(filepath.Join(c.dir, "n1", "log"))
			if err != nil || !strings.Contains(string(log), tcp.ErrRolledBack.Error()) {
				t.Errorf("node 1 does not say that its disk is an older copy: %v\n%s", err, log)
			}
		})
	}
}

// TestOlderDiskIsNoticedLate: beside a node that has been away the older copy is as good as any, and the
// two go on. When the third comes back, which knows better, it must not be passed over: one
// history gives way to the other, and what is given up is kept aside.
func TestOlderDiskIsNoticedLate(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("paxos", "zookeeper") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			c.mustRun("kv", "put", "x", "old")
			c.mustRun("cluster", "stop", "1")
			c.mustRun("cluster", "stop", "2")
			disk, older := filepath.Join(c.dir, "n2", "data"), t.TempDir()
			replaceFolder(t, older, disk)
			c.mustRun("cluster", "restart", "2")
			for range 3 { // Nodes 2 and 3 accept these. The later writes record on disk that the first is committed.
				c.mustRun("kv", "put", "x", "precious")
			}
			c.mustRun("cluster", "crash", "2")
			c.mustRun("cluster", "crash", "3")
			replaceFolder(t, disk, older)
			c.mustRun("cluster", "restart", "2")
			c.mustRun("cluster", "restart", "1")
			c.mustRun("kv", "put", "y", "1")
			c.mustRun("cluster", "restart", "3")
			c.run("kv", "get", "x", "--servers", c.status().Nodes[2].Clients) // whatever has become of it: the node is back then
			log, err := os.ReadFile(filepath.Join(c.dir, "n2", "log"))
			if err != nil || !strings.Contains(string(log), "acknowledged writes may be lost") {
				t.Errorf("node 2 does not say what its older disk may have cost: %v\n%s", err, log)
			}
			c.mustRun("cluster", "compare")
			kept, err := filepath.Glob(filepath.Join(c.dir, "n*", "data", "diverged-*.jsonl"))
			if err != nil || len(kept) == 0 {
				t.Errorf("nothing of the history that was given up is kept: %v", err)
			}
		})
	}
}

// TestOlderDiskOfTheSameLife: nothing was written after the older copy came back, so the logs do not
// diverge. The leader must not wait for ever when the third node returns with more than it has.
func TestOlderDiskOfTheSameLife(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "paxos")
	c.put("x", "old")
	c.mustRun("cluster", "compare")
	disk, older := filepath.Join(c.dir, "n2", "data"), t.TempDir()
	c.mustRun("cluster", "pause", "2")
	replaceFolder(t, older, disk)
	c.mustRun("cluster", "resume", "2")
	c.mustRun("cluster", "crash", "3")
	for range 3 { // the later ones tell node 1's disk that the first is chosen
		c.put("x", "new")
	}
	c.mustRun("cluster", "crash", "1")
	c.mustRun("cluster", "crash", "2")
	replaceFolder(t, disk, older)
	c.mustRun("cluster", "restart", "3")
	c.mustRun("cluster", "restart", "2")
	c.leader()
	c.mustRun("cluster", "restart", "1")
	c.awaitReady()
	c.put("y", "1")
	c.mustRun("cluster", "compare")
}

// TestDamagedMajority: where two of three nodes refuse their damaged disks the third runs on, so that
// what it knows can be read.
func TestDamagedMajority(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.mustRun("kv", "put", "a", "1")
	c.mustRun("cluster", "down")
	for _, node := range []string{"n1", "n2"} {
		logs, err := filepath.Glob(filepath.Join(c.dir, node, "data", "log*"))
		if err != nil || len(logs) == 0 {
			t.Fatalf("%s has no log: %v", node, err)
		}
		for _, log := range logs {
			if err := os.Remove(log); err != nil {
				t.Fatal(err)
			}
		}
	}
	if code, _, said := c.run("cluster", "up", "--dir", c.dir); code != cli.ExitViolated || !strings.Contains(said, "--local N") {
		t.Errorf("code %d, %s", code, said)
	}
	saved := filepath.Join(t.TempDir(), "saved.jsonl")
	c.mustRun("cluster", "backup", "--local", "3", saved)
	if text, err := os.ReadFile(saved); err != nil || !strings.Contains(string(text), `"path":"/a",`) {
		t.Errorf("%v:\n%s", err, text)
	}
}

// TestMostDisksLost checks that the cluster waits when two of three disks are lost, and that an
// operator can save the survivor's data with a local backup.
func TestMostDisksLost(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.mustRun("kv", "put", "a", "kept")
	c.mustRun("cluster", "compare") // all nodes have it
	for _, node := range []string{"1", "2"} {
		c.mustRun("cluster", "crash", node)
	}
	for _, node := range []string{"1", "2"} {
		if err := os.RemoveAll(filepath.Join(c.dir, "n"+node, "data")); err != nil {
			t.Fatal(err)
		}
		c.mustRun("cluster", "restart", node)
	}
	if code, value, _ := c.run("kv", "get", "a", "--timeout", "2s"); code == cli.ExitOK {
		t.Fatalf("the cluster answered without a quorum of disks: a is %q", value)
	}
	saved := filepath.Join(t.TempDir(), "saved.jsonl")
	c.mustRun("cluster", "backup", "--local", "3", saved)
	if text, err := os.ReadFile(saved); err != nil || !strings.Contains(string(text), `"path":"/a",`) {
		t.Errorf("%v:\n%s", err, text)
	}
}
