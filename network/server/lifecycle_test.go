package server

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/protocols"
	"quorumlab/protocols/raft"
)

func (s *testServer) wantFailure(texts ...string) {
	s.Helper()
	if _, ok := errors.AsType[*FailureError](s.wait()); !ok {
		s.Errorf("Run returned %v, want a FailureError", s.err)
	}
	s.wantText(s.err, texts...)
}

func (c *testCluster) startThree() (servers []*testServer) {
	for id := range 3 {
		servers = append(servers, c.add(id+1, "raft", "", 1, 2, 3).start())
	}
	virtualtime.Sleep(10 * time.Second)
	return servers
}

func (c *testCluster) leaderOf(servers []*testServer) *testServer {
	c.Helper()
	synctest.Wait()
	for _, s := range servers {
		if strings.Contains(s.call("GET /v1/status", ""), `"leading":true`) {
			return s
		}
	}
	c.Fatal("no node leads")
	return nil
}

func TestLeaderHandsOverBeforeItRestartsOrStops(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		servers := c.startThree()
		servers[0].want("GET /v1/status", `"connected":[2,3]`)
		c.wantText(servers[0].call("PUT /members", `{"members":[3,1,2,3]}`), "200 OK", "[1,2,3]")
		first := c.leaderOf(servers)
		first.edit("peers: {", `peers: {9: "127.0.0.9:1", `)
		reloaded := make(chan string, 1)
		go func() { reloaded <- first.call("POST /reload", "") }()
		if c.leaderOf(servers) == first { // No time has passed, so no election timeout has either.
			c.Error("the leader has not handed over")
		}
		c.wantText(<-reloaded, "200 OK")
		virtualtime.Sleep(5 * time.Second)
		c.wantText(first.put(), "200 OK")
		second := c.leaderOf(servers)
		second.cancel()
		c.wantText(c.leaderOf(servers).put(), "200 OK")
		c.must(second.wait())
	})
}

func TestReloadRestartsTheNodeOnlyForOtherPeers(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "tick: 100ms").start()
		s.put()
		resources := len(s.server.incarnationClosers)
		for _, step := range []struct {
			from, to, want string
			incarnations   int32
		}{
			{"", "", "200 OK", 1},
			{"100ms", "soon", "409", 1},
			{"peers: {}\ntick: soon", "peers: {9: \"127.0.0.9:1\"}\ntick: 50ms", "only the peers", 1},
			{"", "", "only the peers", 1},
			{"50ms", "100ms", "200 OK", 2},
			{"", "", "200 OK", 2},
			{`9: "127.0.0.9:1"`, "", "200 OK", 3},
		} {
			s.edit(step.from, step.to)
			if s.want("POST /reload", step.want); s.incarnations.Load() != step.incarnations {
				c.Errorf("%+v: the node has started %d times", step, s.incarnations.Load())
			}
			virtualtime.Sleep(5 * time.Second)
			s.want("GET /backup", "kept")
			s.want("GET /v1/status", `"members":[1]`, `"connected":[]`)
		}
		if c.must(s.stop()); len(s.server.incarnationClosers) != resources {
			c.Error("earlier incarnations are kept in memory")
		}
	})
}

func TestReloadKeepsTheAddressOfAConnectedPeer(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		c.add(2, "raft", "", 1).start()
		s := c.add(1, "raft", "", 2).start()
		s.edit("127.0.0.2:1", "127.0.0.9:1")
		s.want("POST /reload", "does not answer at its new address")
		c.wantText(s.put(), "200 OK")
	})
}

func TestExtraPeerOfAFixedClusterIsRefusedAndChangesNothing(t *testing.T) {
	for _, protocol := range []string{"twopc", "primarybackup"} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, protocol, "").start()
			s.addPeer()
			s.want("POST /reload", "409", "lists node 9")
			c.wantText(s.put(), "200 OK")
			c.must(s.stop())
			s.onSync(func(name string) error {
				c.Errorf("%s: the refused start writes %s", protocol, name)
				return nil
			})
			c.wantText(s.start().wait(), "lists node 9")
			s.onSync(func(string) error { return nil })
			s.edit(`9: "127.0.0.9:1"`, "")
			c.wantText(s.start().put(), "200 OK")
		})
	}
}

// The clock of a test server counts from its start, as that of a machine does from its boot.
func TestLastWriterWinsAfterAReboot(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "quorumstore", "parameters: {n: 1, r: 1, w: 1, conflicts: lww}").start()
		virtualtime.Sleep(time.Second)
		c.wantText(s.call("POST /v1/command", `{"op":"put","key":"a","value":"old"}`), "200 OK")
		c.must(s.stop())
		s.start().put()
		c.wantText(s.call("POST /v1/command", `{"op":"get","key":"a"}`), "kept")
	})
}

func TestHangupReloads(t *testing.T) {
	dir := t.TempDir()
	runServer(t.Context(), t, raft.Protocol(), writeConfig(t, dir, ""))
	address, dialed := listenAsPeer(t)
	writeConfig(t, dir, fmt.Sprintf("2: %q", address))
	syscall.Kill(os.Getpid(), syscall.SIGHUP)
	select {
	case <-dialed:
	case <-time.After(testTimeout):
		t.Fatal("the node did not dial its new peer")
	}
}

func TestReloadDoesNotStartOnAFolderThatHasLostItsLog(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		logs := filepath.Join(c.TempDir(), "logs")
		s := c.add(1, "raft", "dataLog: "+logs).start()
		s.put()
		c.must(os.Rename(logs, logs+".unmounted"))
		s.addPeer()
		c.wantText(s.server.requestReload(c.Context()), "the disk cannot be used")
		s.wantFailure("the disk cannot be used")
		if _, err := os.Stat(logs); err == nil {
			c.Error("the refused start has created a folder for the log")
		}
	})
}

// The main loop chooses at random among the events that are ready, so the test is repeated.
func TestFailedRestartIsAFailureUnlessTheServerIsStopping(t *testing.T) {
	for i := range 16 {
		withCluster(t, func(c *testCluster) {
			s, isStopping := c.add(1, "raft", ""), i%2 == 0
			s.start(WithRecorder(func(incarnation Incarnation) (Recorder, error) {
				if len(incarnation.Nodes) == 1 {
					return s.newRecorder(incarnation)
				}
				if isStopping {
					s.cancel()
				}
				return nil, syscall.ENOSPC
			}))
			s.addPeer()
			if c.wantText(s.server.requestReload(c.Context()), "no space"); isStopping {
				c.must(s.wait())
			} else {
				s.wantFailure("no space")
			}
		})
	}
}

func TestServerStopsCleanlyWhileItWaitsForPeers(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", `http: {login: "ops:x"}`, 2).start()
		s.login = "ops:x"
		s.want("GET /healthz", "503")
		s.want("POST /reload", "exceeded")
		c.must(s.stop())
	})
}

func TestAddressInUseIsRetriedBriefly(t *testing.T) {
	for _, protocol := range []string{"raft", "zookeeper"} {
		for _, port := range []int{peerPort, clientPort, adminPort} {
			withCluster(t, func(c *testCluster) {
				s := c.add(1, protocol, "")
				other, _ := c.listen(s.address(port))
				s.start().wantFailure("in use")
				time.AfterFunc(200*time.Millisecond, func() { other.Close() })
				s.start().want("GET /readyz", "200 OK")
			})
		}
	}
}

func TestBrokenListenerStopsTheServer(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "").start()
		s.connect(adminPort)
		synctest.Wait()
		s.server.clientListener.Close()
		s.wantFailure("closed")
	})
}

func TestAnyFailedFsyncStopsTheServer(t *testing.T) {
	for n, hasFailed := int32(1), true; hasFailed; n++ {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, "zookeeper", "awaitRestore: true\nzookeeper: {audit: DIR/audit}")
			var calls atomic.Int32
			s.onSync(func(string) error {
				if calls.Add(1) == n {
					return syscall.EIO
				}
				return nil
			})
			s.start()
			if hasFailed = calls.Load() >= n; hasFailed {
				s.wantFailure(syscall.EIO.Error())
			}
			s.sync.Store(nil)
		})
	}
}

func TestHungDiskBlocksNeitherReloadNorShutdown(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		log, err := os.Create(c.dir + "/log")
		c.must(err)
		defer log.Close()
		s := c.add(1, "raft", "log: {format: json, level: warn}").start(WithLogOutput(log))
		if strings.Contains(s.call("GET /metrics", ""), `fsync_seconds_count{node="1"} 0`) {
			c.Error("no fsync was measured")
		}
		repaired := make(chan struct{})
		defer virtualtime.Sleep(time.Second)
		defer close(repaired)
		s.onSync(func(string) error { <-repaired; return nil })
		c.wantText(s.put(), `"done":"unknown"`)
		s.addPeer()
		for _, line := range []string{"GET /readyz", "GET /v1/status", "POST /reload"} {
			s.want(line, "the disk is stalled")
		}
		s.want("GET /healthz", "200 OK")
		c.wantText(s.read(log.Name()), `"msg":"an fsync is stalled`)
		s.cancel()
		s.wantFailure("the disk is stalled")
	})
}

func TestShutdownWaitsForASlowFsync(t *testing.T) {
	for _, result := range []error{nil, syscall.EIO} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, "raft", "tick: 1s").start()
			virtualtime.Sleep(30 * time.Second)
			s.onSync(func(string) error {
				s.sync.Store(nil)
				s.want("GET /readyz", "200 OK")
				virtualtime.Sleep(1500 * time.Millisecond)
				s.want("GET /metrics", `fsync_stalled{node="1"} 0`) // The protocol's timeout is longer.
				s.cancel()
				virtualtime.Sleep(time.Second)
				return result
			})
			if response := s.put(); result == nil {
				c.wantText(response, "200 OK")
			}
			if err := s.wait(); !errors.Is(err, result) {
				c.Errorf("Run returned %v, want %v", err, result)
			}
		})
	}
}

// silentLeader claims to lead, and answers no request.
type silentLeader struct{}

func (silentLeader) Step(_ time.Duration, _ protocols.Event, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: protocols.Leading, Term: 1})
}

func TestShutdownGivesUpOnTheTransferAndOnRequests(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "limits: {requests: 1}")
		s.protocol.New = func(protocols.Config) (protocols.Node, error) { return silentLeader{}, nil }
		s.start().want("GET /backup", "501")
		go s.put()
		synctest.Wait()
		start := time.Now()
		s.cancel()
		synctest.Wait()
		c.wantText(s.put(), "429", `"done":"no"`)
		virtualtime.Sleep(2 * time.Second)
		s.want("GET /healthz", "refused")
		if c.must(s.wait()); time.Since(start) != 4*time.Second {
			c.Errorf("the shutdown took %v", time.Since(start))
		}
	})
}

func TestSilentHTTPClientsAreDisconnected(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "tick: 200ms").start()
		for sent, limit := range map[string]time.Duration{
			"GET /": 5 * time.Second,
			"PUT /leader HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n": 30 * time.Second,
			"PUT /backup HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n": 30 * time.Second,
			"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n":                     2 * time.Minute,
		} {
			conn, start := s.connect(adminPort), time.Now()
			io.WriteString(conn, sent)
			if io.Copy(io.Discard, conn); time.Since(start).Truncate(time.Second) != limit {
				c.Errorf("after %q the connection lasted %v, want %v", sent, time.Since(start), limit)
			}
		}
	})
}

func TestRolledBackNodeRestartsAndRejoins(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		servers := c.startThree()
		s, backup := servers[0], c.dir+"/copy"
		c.must(s.stop())
		c.must(os.CopyFS(backup, os.DirFS(s.data)))
		for range 2 {
			c.wantText(s.start().put(), "200 OK")
			c.must(s.stop())
		}
		c.must(errors.Join(servers[1].stop(), servers[2].stop(), os.RemoveAll(s.data), os.Rename(backup, s.data)))
		s.incarnations.Store(0)
		for _, each := range servers {
			each.start()
			virtualtime.Sleep(10 * time.Second)
		}
		if s.want("GET /backup", "kept"); s.incarnations.Load() != 2 {
			c.Errorf("the node has started %d times, want 2", s.incarnations.Load())
		}
	})
}

func TestNodeWithADuplicateIDRestarts(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		servers := c.startThree()
		original := servers[0]
		c.must(original.stop())
		duplicate := c.add(4, "raft", "", 2, 3)
		duplicate.edit("id: 4", "id: 1")
		c.must(os.CopyFS(duplicate.data, os.DirFS(original.data)))
		duplicate.edit(`.2:1", 3: "127.0.0.3:1`, `.2:9", 3: "127.0.0.3:9`) // It cannot reach its peers yet.
		duplicate.start()
		original.start()
		duplicate.want("GET /healthz", "200 OK")
		listener, _ := c.listeners.Load("127.0.0.2:1")
		c.listeners.Store("127.0.0.2:9", listener)
		defer c.listeners.Delete("127.0.0.2:9")
		virtualtime.Sleep(10 * time.Second)
		duplicate.want("GET /healthz", "503")
		c.must(duplicate.stop())
	})
}

// haltingNode halts at its first request.
type haltingNode struct{}

func (haltingNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if _, ok := event.(protocols.Requested); ok {
		out.Note(protocols.Note{Kind: protocols.Halted, Text: "damaged"})
	}
}

func TestHaltedNodeIsNotRestarted(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "")
		s.start(WithMutant(protocols.Mutant{Wrap: func(protocols.Node) protocols.Node { return haltingNode{} }})).put()
		s.wantFailure("damaged", s.data, "keep the folder")
	})
}

func TestAdminConnectionsAreLimited(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "").start()
		var closed atomic.Int32
		for range s.server.connectionLimits.Admin + 1 {
			conn := s.connect(adminPort)
			go func() { io.Copy(io.Discard, conn); closed.Add(1) }()
		}
		if virtualtime.Sleep(time.Second); closed.Load() != 1 {
			c.Errorf("%d connections were closed, want 1", closed.Load())
		}
		s.want("GET /healthz", "200 OK")
	})
}
