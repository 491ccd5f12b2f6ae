package clustercmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/recorded"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zab"
	"quorumlab/tui/command/internal/cli"
)

// writes goes on writing one number to the keys a and b at once, until stop is called, which
// returns the last. Acknowledged returns one that was acknowledged just now.
func (c *town) writes() (acknowledged func() int, stop func() int) {
	c.t.Helper()
	client := c.gateway(adminapi.RetryOptions{})
	ctx, cancel := context.WithCancel(c.t.Context())
	done, last := make(chan int), 0
	go func() {
		defer close(done)
		for i := 1; ctx.Err() == nil; i++ {
			value := strconv.Itoa(i)
			_, err := client.Do(ctx, kv.Transaction{Commands: []kv.Command{{Op: kv.Put, Key: "a", Value: value}, {Op: kv.Put, Key: "b", Value: value}}})
			if err != nil {
				return
			}
			select {
			case done <- i:
			default:
			}
			last = i
		}
	}()
	return func() int { return <-done }, func() int {
		cancel()
		for range done {
		}
		return last
	}
}

// restored starts a new cluster with a backup, and returns what a and b are there.
func (c *town) restored(file string, arguments ...string) (a, b int) {
	c.t.Helper()
	c.must("cluster", "down")
	c.dir = c.t.TempDir()
	c.must(append([]string{"cluster", "up", "--dir", c.dir}, arguments...)...)
	c.must("cluster", "restore", file)
	c.must("cluster", "compare")
	for key, value := range map[string]*int{"a": &a, "b": &b} {
		var err error
		if *value, err = strconv.Atoi(c.get(key)); err != nil {
			c.t.Fatal(err)
		}
	}
	return a, b
}

// TestClusterBackup: a backup under load has one instant, and all that was acknowledged before. If
// most nodes are gone, what one of them has is enough for a new cluster, even when that one was
// killed as well and nobody tells it any more what was committed.
func TestClusterBackup(t *testing.T) {
	t.Parallel()
	for _, protocol := range tried("zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol)
			file := filepath.Join(t.TempDir(), "backup")
			acknowledged, stop := c.writes()
			least := acknowledged()
			c.must("cluster", "backup", file)
			c.must("cluster", "compare")
			last := stop()
			if a, b := c.restored(file, "--protocol", protocol); a != b || a < least || a > last {
				t.Errorf("restored are %d and %d, written were %d to %d", a, b, least, last)
			}

			c.put("a", "1000000")
			c.put("b", "1000000")
			for limit := time.Now().Add(20 * time.Second); ; {
				s := c.status()
				if slices.ContainsFunc(s.Nodes, func(n nodeStatus) bool { return n.Door == nil }) {
					continue // it is too busy to answer
				}
				if s.Nodes[2].Door.Revision == s.Nodes[0].Door.Revision && s.Nodes[2].Door.Revision == s.Nodes[1].Door.Revision {
					break
				} else if time.Now().After(limit) {
					t.Fatalf("%+v", s)
				}
			}
			for _, node := range []string{"1", "2", "3"} {
				c.must("cluster", "crash", node)
			}
			c.must("cluster", "restart", "3")
			if code, _, said := c.run("cluster", "backup", file); code != cli.ExitUsage || !strings.Contains(said, "--force") {
				t.Errorf("an existing backup: exit code %d, %s", code, said)
			}
			if code, _, said := c.run("cluster", "backup", "--force", file); code != cli.ExitInconclusive || !strings.Contains(said, "n1  does not answer") || !strings.Contains(said, "n3  epoch") {
				t.Errorf("without a quorum: code %d, %s", code, said)
			}
			c.must("cluster", "backup", "--force", "--local", "3", file)
			if a, b := c.restored(file, "--protocol", protocol); a != 1000000 || b != 1000000 {
				t.Errorf("of a node alone are restored %d and %d", a, b)
			}
		})
	}
}

// TestClusterCompare: if the disk of a node says something else than those of the others, though it is
// whole, that is found, and mended as the hint says.
func TestClusterCompare(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--protocol", "zab")
	c.put("k", "right")
	c.must("cluster", "compare")
	c.must("cluster", "stop", "3")
	if code, out, _ := c.run("cluster", "compare"); code != cli.ExitInconclusive || !strings.Contains(out, "n3  does not answer") {
		t.Errorf("without node 3: code %d, %s", code, out)
	}
	data := filepath.Join(c.dir, "n3", "data")
	falsify(t, data)
	c.must("cluster", "restart", "3")
	c.withoutDifference(t, false)
	c.must("cluster", "stop", "3")
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	c.must("cluster", "restart", "3")
	c.withoutDifference(t, true)
}

// withoutDifference waits until all nodes answer, and demands that node 3 is like the others, or
// that it alone is not.
func (c *town) withoutDifference(t *testing.T, alike bool) {
	t.Helper()
	for limit := time.Now().Add(30 * time.Second); ; {
		code, out, said := c.run("cluster", "compare")
		lines := strings.Split(out, "\n")
		switch {
		case code == cli.ExitInconclusive && time.Now().Before(limit): // node 3 is starting
		case alike && code != 0, !alike && (code != cli.ExitViolated || strings.Count(out, "differs") != 1 || !strings.HasSuffix(lines[2], "differs")):
			t.Fatalf("code %d, %s%s", code, out, said)
		default:
			return
		}
	}
}

// falsify writes another value to a node's disk than it was given, as a bug would: all
// checksums are right.
func falsify(t *testing.T, data string) {
	t.Helper()
	codec, err := recorded.NewCodec(catalog.All())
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

// TestClusterOfDamagedDisks: a record that no disk has whole any more stops the cluster, which says
// so; and an operator gets all the others out of it.
func TestClusterOfDamagedDisks(t *testing.T) {
	t.Parallel()
	for _, protocol := range tried("paxos", "zab") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol)
			c.put("a", "1")
			c.put("k", "what rots")
			c.put("b", "2")
			for _, node := range []string{"1", "2", "3"} {
				c.must("cluster", "stop", node)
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
				c.must("cluster", "restart", node)
			}
			file := filepath.Join(t.TempDir(), "backup")
			if code, _, said := c.run("cluster", "backup", "--local", "2", file); code != cli.ExitInconclusive || !strings.Contains(said, "at least 1 record cannot be read") {
				t.Errorf("code %d, %s", code, said)
			}
			if s := c.status(); !s.stuck() || !strings.Contains(s.noMajority(), "3 of them with a replaced or damaged disk") {
				t.Errorf("the status does not say why nobody serves: %+v", s)
			}
			if got, err := c.do(2*time.Second, kv.Command{Op: kv.Get, Key: "a"}); err == nil {
				t.Errorf("it serves all the same: %+v", got)
			}
			if a, b := c.restored(file, "--protocol", protocol); a != 1 || b != 2 {
				t.Errorf("restored are %d and %d", a, b)
			}
		})
	}
}

// TestUpWithoutOneFolder: a node's folder is a link to a disk that is not mounted. The others serve.
func TestUpWithoutOneFolder(t *testing.T) {
	t.Parallel()
	c := newTown(t, "--protocol", "zab")
	c.put("k", "1")
	c.must("cluster", "down")
	folder := filepath.Join(c.dir, "n1")
	if err := errors.Join(os.RemoveAll(folder), os.Symlink(filepath.Join(c.dir, "unmounted", "n1"), folder)); err != nil {
		t.Fatal(err)
	}
	if code, _, said := c.run("cluster", "up", "--dir", c.dir); code != cli.ExitOK || !strings.Contains(said, "the others serve, but node 1") {
		t.Fatalf("code %d, %s", code, said)
	}
	if got := c.get("k"); got != "1" {
		t.Errorf("k is %q", got)
	}
}
