package clustercmd

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/nodetrace"
	"quorumlab/network/server/ensemble"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zab"
	"quorumlab/tui/command/internal/cli"
)

// restoreIntoNewCluster replaces the cluster by a new one, restores a backup into that, and returns
// the numbers in the keys a and b.
func (c *testCluster) restoreIntoNewCluster(file string, arguments ...string) (a, b int) {
	c.t.Helper()
	c.mustRun("cluster", "down")
	c.dir = c.t.TempDir()
	c.mustRun(append([]string{"cluster", "up", "--dir", c.dir}, arguments...)...)
	c.mustRun("cluster", "restore", file)
	c.mustRun("cluster", "compare")
	for key, value := range map[string]*int{"a": &a, "b": &b} {
		var err error
		if *value, err = strconv.Atoi(c.get(key)); err != nil {
			c.t.Fatal(err)
		}
	}
	return a, b
}

// TestClusterBackup checks that one node's local backup suffices for a new cluster, even if that node never
// learned what was committed.
func TestClusterBackup(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			file := filepath.Join(t.TempDir(), "backup")
			c.mustRun("cluster", "backup", file)
			c.put("a", "1000000")
			c.put("b", "1000000")
			for limit := time.Now().Add(20 * time.Second); ; {
				s := c.status()
				if slices.ContainsFunc(s.Nodes, func(n ensemble.NodeStatus) bool { return n.Report == nil }) {
					continue // it is too busy to answer
				}
				if s.Nodes[2].Report.Revision == s.Nodes[0].Report.Revision && s.Nodes[2].Report.Revision == s.Nodes[1].Report.Revision {
					break
				} else if time.Now().After(limit) {
					t.Fatalf("%+v", s)
				}
			}
			for _, node := range []string{"1", "2", "3"} {
				c.mustRun("cluster", "crash", node)
			}
			c.mustRun("cluster", "restart", "3")
			if code, _, errText := c.run("cluster", "backup", file); code != cli.ExitUsage || !strings.Contains(errText, "--force") {
				t.Errorf("an existing backup: exit code %d, %s", code, errText)
			}
			if code, _, errText := c.run("cluster", "backup", "--force", "--wait", "1s", file); code != cli.ExitInconclusive || !strings.Contains(errText, "lost-majority.md") {
				t.Errorf("without a quorum: code %d, %s", code, errText)
			}
			file += "-local"
			c.mustRun("cluster", "backup", "--local", "3", file)
			if a, b := c.restoreIntoNewCluster(file, "--protocol", protocol); a != 1000000 || b != 1000000 {
				t.Errorf("of a node alone are restored %d and %d", a, b)
			}
			if os.Chmod(filepath.Dir(file), os.ModeSticky|0o777) == nil && os.Chown(file, 65534, 65534) == nil && os.Geteuid() == 0 {
				if code, _, errText := c.run("cluster", "restore", file); code == 0 || !strings.Contains(errText, "belongs to another user") {
					t.Errorf("a backup that another user has planted: exit code %d, %s", code, errText)
				}
			}
		})
	}
}

// TestClusterCompare checks that `cluster compare` finds a node whose intact disk holds different
// data, and that its hint repairs the node.
func TestClusterCompare(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "zab")
	c.put("k", "right")
	c.mustRun("cluster", "compare")
	c.mustRun("cluster", "stop", "3")
	if code, out, _ := c.run("cluster", "compare"); code != cli.ExitInconclusive || !strings.Contains(out, "n3  does not answer") {
		t.Errorf("without node 3: code %d, %s", code, out)
	}
	data := filepath.Join(c.dir, "n3", "data")
	falsifyDisk(t, data)
	c.mustRun("cluster", "restart", "3")
	c.checkComparison(t, false)
	c.mustRun("cluster", "stop", "3")
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	c.mustRun("cluster", "restart", "3")
	c.checkComparison(t, true)
}

// checkComparison waits until all nodes take part in `cluster compare`. It then checks that all
// replicas are equal if alike is true, and that only node 3 differs otherwise.
func (c *testCluster) checkComparison(t *testing.T, alike bool) {
	t.Helper()
	for limit := time.Now().Add(30 * time.Second); ; {
		code, out, errText := c.run("cluster", "compare")
		lines := strings.Split(out, "\n")
		switch {
		case code == cli.ExitInconclusive && time.Now().Before(limit): // node 3 is starting
		case alike && code != 0, !alike && (code != cli.ExitViolated || strings.Count(out, "differs") != 1 || !strings.HasSuffix(lines[2], "differs")):
			t.Fatalf("code %d, %s%s", code, out, errText)
		default:
			return
		}
	}
}

// falsifyDisk changes the value of the key k in a node's log, as a bug might, and keeps all
// checksums valid.
func falsifyDisk(t *testing.T, data string) {
	t.Helper()
	codec, err := nodetrace.NewCodec(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	store := wal.New(data, wal.Options{Codec: codec, Identity: "local node 3, zab"})
	stable := make(chan error, 1)
	disk, err := store.Recover(func(_ uint64, err error) { stable <- err })
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(disk.Log, func(record protocols.Record) bool {
		command, _ := record.(zab.Transaction).Command.(kv.Command)
		return command.Key == "k"
	})
	writes := []protocols.Write{protocols.Truncate{From: disk.First + uint64(at)}}
	for i, record := range disk.Log[at:] {
		transaction := record.(zab.Transaction)
		if i == 0 {
			transaction.Command = kv.Command{Op: kv.Put, Key: "k", Value: "wrong"}
		}
		writes = append(writes, protocols.Append{Record: transaction})
	}
	store.Persist(protocols.Persist{Mark: 1, Writes: writes})
	if err := errors.Join(<-stable, store.Close()); err != nil {
		t.Fatal(fmt.Errorf("the disk of node 3: %w", err))
	}
}

// TestClusterOfDamagedDisks checks that a record which is damaged on every disk stops the cluster,
// that the status says why, and that a local backup rescues the other records.
func TestClusterOfDamagedDisks(t *testing.T) {
	t.Parallel()
	for _, protocol := range protocolsToTest("paxos", "zab") {
		t.Run(protocol, func(t *testing.T) {
			c := startCluster(t, "--protocol", protocol)
			c.put("a", "1")
			c.put("k", "what rots")
			c.put("b", "2")
			for _, node := range []string{"1", "2", "3"} {
				c.mustRun("cluster", "stop", node)
			}
			for _, node := range []string{"n1", "n2", "n3"} {
				name := filepath.Join(c.dir, node, "data", "log-0000000000000001")
				log, err := os.ReadFile(name)
				if err != nil || !bytes.Contains(log, []byte("what rots")) {
					t.Fatalf("%s has no such record: %v", name, err)
				}
				if err := os.WriteFile(name, bytes.ReplaceAll(log, []byte("what rots"), []byte("what rotS")), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			for _, node := range []string{"1", "2", "3"} {
				c.mustRun("cluster", "restart", node)
			}
			file := filepath.Join(t.TempDir(), "backup")
			if code, _, errText := c.run("cluster", "backup", "--local", "2", file); code != cli.ExitInconclusive || !strings.Contains(errText, "at least 1 unreadable record") {
				t.Errorf("code %d, %s", code, errText)
			}
			if s := c.status(); !s.IsStuck() || !strings.Contains(s.CheckMajority().Error(), "3 of them with a replaced or damaged disk") {
				t.Errorf("the status does not say why nobody serves: %+v", s)
			}
			if got, err := c.do(2*time.Second, kv.Command{Op: kv.Get, Key: "a"}); err == nil {
				t.Errorf("it serves all the same: %+v", got)
			}
			if a, b := c.restoreIntoNewCluster(file, "--protocol", protocol); a != 1 || b != 2 {
				t.Errorf("restored are %d and %d", a, b)
			}
		})
	}
}

// TestUpWithoutOneFolder: a node's folder is a link to a disk that is not mounted. The others serve.
func TestUpWithoutOneFolder(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "--protocol", "zab")
	c.put("k", "1")
	c.mustRun("cluster", "down")
	folder := filepath.Join(c.dir, "n1")
	if err := errors.Join(os.RemoveAll(folder), os.Symlink(filepath.Join(c.dir, "unmounted", "n1"), folder)); err != nil {
		t.Fatal(err)
	}
	if code, _, errText := c.run("cluster", "up", "--dir", c.dir); code != cli.ExitOK || !strings.Contains(errText, "the others serve, but node 1") {
		t.Fatalf("code %d, %s", code, errText)
	}
	if got := c.get("k"); got != "1" {
		t.Errorf("k is %q", got)
	}
}
