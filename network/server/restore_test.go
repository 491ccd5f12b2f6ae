package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

func TestClientsAreRejectedUntilABackupIsRestored(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		c.createFile("1/version-2/log.1")
		s := c.add(1, "zookeeper", "awaitRestore: true")
		marker := s.data + "/awaiting-restore"
		synced := make(chan string, 100)
		s.onSync(func(name string) error { synced <- name; return nil })
		s.start().wantSession(false)
		if s.sync.Store(nil); <-synced != marker || <-synced != s.data {
			c.Error("the marker was not made durable before the log")
		}
		c.must(s.stop())
		s.edit("true", "false")
		s.start().wantSession(false)
		s.want("GET /readyz", "503")
		s.want("GET /backup", "409") // It would be empty, and might replace the backup that is awaited.
		s.want("GET /backup?local=yes", "409")
		var backup strings.Builder
		c.must(adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1}, tree.New()))
		c.wantText(s.call("PUT /backup", backup.String()), "200 OK")
		for range 2 {
			s.wantSession(true)
			s.want("GET /readyz", "200 OK")
			synctest.Wait()
			if _, err := os.Stat(marker); err == nil {
				c.Error("the marker is still there")
			}
			c.must(s.stop())
			c.createFile("1/awaiting-restore") // A crash may undo the removal.
			s.start().want("GET /metrics", `restores_total{node="1"} 0`)
		}
	})
}

func TestLoneCopyIsLoadedOnlyIfTheEnsembleWasFormedForIt(t *testing.T) {
	for name, test := range map[string]struct {
		settings         string
		isLate, isLoaded bool
	}{
		"at the start":       {isLoaded: true},
		"on a replaced disk": {isLate: true},
		"for a backup":       {settings: "awaitRestore: true"},
	} {
		withCluster(t, func(c *testCluster) {
			first := c.add(1, "zookeeper", test.settings, 2, 3).start()
			c.add(2, "zookeeper", "", 1, 3).start()
			third := c.add(3, "zookeeper", "", 1, 2)
			if test.isLate {
				c.must(third.start().stop())
				c.must(os.RemoveAll(third.data))
			}
			c.must(os.CopyFS(third.data+"/version-2", os.DirFS("../../protocols/zookeeper/datadir/testdata/3.9.5")))
			log, err := os.Create(c.dir + "/log")
			c.must(err)
			defer log.Close()
			third.start(WithLogOutput(log))
			virtualtime.Sleep(5 * time.Second)
			first.wantSession(test.settings == "")
			third.wantSession(test.isLoaded)
			if !test.isLoaded {
				c.wantText(third.read(log.Name()), "none is loaded", "node 1 has no copy, and awaits none")
			}
			if isLoaded := strings.Contains(third.read(log.Name()), "and loads it"); isLoaded != test.isLoaded {
				c.Errorf("%s: the copy is loaded: %t", name, isLoaded)
			}
			c.must(third.stop())
		})
	}
}

func TestLoneCopyDoesNotReplaceABackupWhoseSettingIsRemoved(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		first := c.add(1, "zookeeper", "awaitRestore: true", 2, 3).start()
		c.add(2, "zookeeper", "", 1, 3).start()
		third := c.add(3, "zookeeper", "", 1, 2)
		c.must(os.CopyFS(third.data+"/version-2", os.DirFS("../../protocols/zookeeper/datadir/testdata/3.9.5")))
		third.start()
		c.must(first.stop())
		first.edit("true", "false")
		first.start()
		virtualtime.Sleep(10 * time.Second)
		third.wantSession(false)
	})
}

// The operator gives up the restore, and follows the hint of the one server that was told to await it.
func TestWaitEndsIfTheEnsembleGetsOtherData(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		majority := []*testServer{c.add(1, "zookeeper", "", 2, 3).start(), c.add(2, "zookeeper", "", 1, 3).start()}
		third := c.add(3, "zookeeper", "awaitRestore: true", 1, 2).start()
		c.must(third.stop())
		c.must(os.Remove(third.data + "/awaiting-restore"))
		third.start()
		if _, err := os.Stat(third.data + "/awaiting-backup"); err == nil {
			c.Error("the second marker would block a later takeover")
		}
		virtualtime.Sleep(10 * time.Second)
		c.execute(third.wantSession(true), tree.Operation{Op: tree.Create, Path: "/a", ACL: tree.OpenACL()})
		virtualtime.Sleep(time.Second)
		for _, s := range majority {
			s.wantSession(true)
		}
	})
}

// No message but those of the bootstrap tells the majority of the wait.
func TestMajorityAwaitsTheDataOfAServerThatIsGone(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		majority := []*testServer{c.add(1, "zookeeper", "", 2, 3).start(), c.add(2, "zookeeper", "", 1, 3).start()}
		c.must(c.add(3, "zookeeper", "awaitRestore: true", 1, 2).start().stop())
		for _, s := range majority {
			c.must(s.stop())
			s.start()
		}
		for _, s := range majority {
			c.wantText(s.call("GET /readyz", ""), "503", "until a backup has been restored")
			s.wantSession(false)
		}
	})
}

func TestSecondProcessLeavesNoMarker(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "awaitRestore: true")
		lock, err := wal.LockFolder(wal.OS{}, s.data)
		c.must(err)
		s.start().wantFailure("the folder is in use")
		c.must(lock.Close())
		s.edit("true", "false")
		s.start().wantSession(true)
	})
}

func TestNodeWithDataAwaitsNoRestore(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "awaitRestore: false").start()
		c.must(s.stop())
		s.edit("false", "true")
		s.start().wantSession(true)
	})
}

func TestDataThatZooKeeperHasWrittenLaterIsNotIgnored(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "").start()
		c.must(s.stop())
		c.createFile("1/version-2/log.1")
		c.wantText(Check(io.Discard, s.protocol, s.config()), "since this server first started")
	})
}

func TestDivergedDataIsSavedBeforeItIsReplaced(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "").start()
		s.put()
		virtualtime.Sleep(time.Minute)
		s.server.driver.Inspect(c.Context(), func(node protocols.Node, _ time.Duration) {
			s.server.observeNotes(tcp.Step{Node: node, Effects: protocols.Effects{
				protocols.Persist{}, protocols.Note{Kind: protocols.VotesLost}, protocols.Note{Kind: protocols.Diverged},
			}})
			replica, _ := protocols.As[protocols.Replica](node)
			journal := replica.StateMachine().(*kv.Journal)
			if journal.Apply(kv.Command{Op: kv.Delete, Key: "a"}); journal.Marked.Name == "" {
				c.Error("the replicas were not compared within a minute")
			}
		})
		synctest.Wait()
		files, _ := filepath.Glob(s.data + "/diverged-*.jsonl")
		c.wantText(s.read(strings.Join(files, " ")), "kept", `"end":true`)
	})
}

func TestFileAppearsOnlyWhenCompleteAndSynced(t *testing.T) {
	steps := []string{"write", "sync before the rename", "sync after the rename"}
	for _, failing := range append(steps, "none") {
		withCluster(t, func(c *testCluster) {
			var got []string
			do := func(step string) error {
				if got = append(got, step); step == failing {
					return syscall.EIO
				}
				return nil
			}
			name, disk := c.dir+"/file", new(testDisk)
			disk.onSync(func(synced string) error {
				if info, err := os.Stat(name); err == nil && synced == c.dir && info.Mode().Perm() == 0o600 {
					return do(steps[2])
				}
				return do(steps[1])
			})
			err := wal.WriteFileAtomically(disk, name, func(io.Writer) error { return do(steps[0]) })
			if errors.Is(err, syscall.EIO) != (failing != "none") || err == nil && !slices.Equal(got, steps) {
				c.Errorf("failing step %q: got %q and %v", failing, got, err)
			}
			if left, _ := os.ReadDir(c.dir); len(left) > 0 && slices.Contains(steps[:2], failing) {
				c.Errorf("failing step %q: %v is left", failing, left)
			}
		})
	}
}

// backupOf returns a backup of the state that the command gives to an empty machine.
func (c *testCluster) backupOf(machine protocols.StateMachine, command protocols.Command) string {
	var backup strings.Builder
	machine.Apply(command)
	c.must(adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1}, machine))
	return backup.String()
}

// A paused server may execute any request of a restore at any later time.
func TestLateRequestsRestoreNoSubtree(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		servers := []*testServer{c.add(1, "zookeeper", "", 2, 3).start(), c.add(2, "zookeeper", "", 1, 3).start(), c.add(3, "zookeeper", "", 1, 2).start()}
		backupWith := func(data string) string {
			return c.backupOf(tree.New(), tree.Load{Part: 1, Last: true, Nodes: []tree.Znode{{Path: "/"}, {Path: "/a", Data: data}}})
		}
		prepare := func(data string) (commit string) {
			response := servers[0].call("PUT /backup?subtree=/a&prepare", backupWith(data))
			c.wantText(response, "200 OK", `"token":"`)
			_, token, _ := strings.Cut(response, `"token":"`)
			token, _, _ = strings.Cut(token, `"`)
			return "POST /backup?commit=" + token
		}
		superseded, repeated := prepare("old"), prepare("old")
		servers[1].want(superseded, "409")
		servers[1].want(repeated, "200 OK", `"written":1`)
		servers[2].want(repeated, "200 OK", `"written":1`)
		servers[2].want(prepare("new"), "200 OK", `"changed":1`)

		servers[1].want(repeated, "409", `"done":"unknown"`)
		c.wantText(servers[0].call("PUT /backup?subtree=/a", backupWith("old")), "400", "prepare")
		c.wantText(servers[0].call("PUT /backup?prepare", backupWith("old")), "400", "subtree")
		abandoned := prepare("old")
		for _, malformed := range []string{"POST /backup", abandoned + "x", abandoned + "&dry-run", "POST /backup?commit=1-1", "POST /backup?commit=0-2"} {
			servers[1].want(malformed, "400")
		}
		virtualtime.Sleep(zookeeper.OperatorTimeout + 5*time.Second)
		servers[1].want(abandoned, "409")
		servers[2].want("GET /backup", `"value":"new"`)

		newer := c.backupOf(tree.New(), tree.Load{Part: 1, Last: true, Zxid: 9, Nodes: []tree.Znode{{Path: "/"}, {Path: "/a", Data: "other", Czxid: 9}}})
		c.wantText(servers[0].call("PUT /backup?subtree=/a&prepare&after=5", newer), "another restore has begun")
		c.wantText(servers[0].call("PUT /backup?subtree=/a&dry-run", newer), "200 OK", `"conflicts":1`)
		c.wantText(servers[0].call("PUT /backup?subtree=/a&dry-run&overwrite=/a", newer), "200 OK", `"changed":1`)
		c.wantText(servers[0].call("PUT /backup?subtree=/a&dry-run&keep=/b", newer), "400")
	})
}

func TestLateRestoreBringsBackNoKey(t *testing.T) {
	var puts kv.Transaction
	for i := range 9 { // Each is a part of the backup.
		puts.Commands = append(puts.Commands, kv.Command{Op: kv.Put, Key: fmt.Sprint(i), Value: strings.Repeat("v", 128<<10)})
	}
	for protocol, copies := range map[string]int{"raft": 3, "twopc": 1, "threepc": 1, "paxoscommit": 1} {
		t.Run(protocol, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				var servers []*testServer
				for id := 1; id <= 3; id++ {
					s := c.add(id, protocol, "", 1, 2, 3)
					s.onSync(func(string) error { virtualtime.Sleep(time.Duration(id*id) * time.Millisecond); return nil })
					servers = append(servers, s.launch())
				}
				virtualtime.Sleep(5 * time.Second)
				backup := c.backupOf(kv.NewJournal(), puts)
				c.wantText(servers[0].call("PUT /backup", backup), "200 OK", `"written":9`)
				c.wantText(servers[1].call("PUT /backup", backup), "200 OK", `"written":0`)
				c.wantText(servers[1].call("POST /v1/command", `{"op":"delete","key":"8"}`), "200 OK")
				c.wantText(servers[2].call("PUT /backup", backup), "409", "have changed since")
				servers[0].want("GET /backup", `"count":8,"end":true`)
				virtualtime.Sleep(time.Second)
				keys := 0
				for _, s := range servers {
					var status adminapi.Status
					c.must(json.Unmarshal([]byte(strings.TrimPrefix(s.call("GET /v1/status", ""), "200 OK")), &status))
					keys += status.Keys
				}
				if keys != 8*copies {
					c.Errorf("the nodes count %d keys", keys)
				}
			})
		})
	}
}

// The operator has given up a restore, clients have used the cluster, and then a paused server resumes.
func TestAbandonedRestoreBringsBackNoKey(t *testing.T) {
	for _, protocol := range []string{"raft", "paxos", "zab", "twopc", "threepc", "paxoscommit"} {
		t.Run(protocol, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				servers := []*testServer{c.add(1, protocol, "", 2, 3).launch(), c.add(2, protocol, "", 1, 3).launch(), c.add(3, protocol, "", 1, 2).launch()}
				virtualtime.Sleep(5 * time.Second)
				c.wantText(servers[0].call("POST /v1/command", `{"op":"put","key":"a","value":"new"}`), "200 OK")
				c.wantText(servers[0].call("POST /v1/command", `{"op":"delete","key":"a"}`), "200 OK")
				backup := c.backupOf(kv.NewJournal(), kv.Command{Op: kv.Put, Key: "a", Value: "old"})
				c.wantText(servers[1].call("PUT /backup", backup), "409", "clients have written", `"done":"no"`)
				servers[0].want("GET /backup", `{"end":true`)
			})
		})
	}
}
