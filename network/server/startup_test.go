package server

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
)

// failPeerPort makes listening for peers fail with err, until the returned flag is set.
func (c *testCluster) failPeerPort(err error) (isRepaired *atomic.Bool) {
	isRepaired = new(atomic.Bool)
	listenTCP = func(address string) (net.Listener, error) {
		if strings.HasSuffix(address, fmt.Sprint(":", peerPort)) && !isRepaired.Load() {
			return nil, err
		}
		return c.listen(address)
	}
	return isRepaired
}

// addZooCfg configures server 1 from a zoo.cfg with the given further lines.
func (c *testCluster) addZooCfg(lines string) *testServer {
	s := c.add(1, "zookeeper", "")
	c.must(os.WriteFile(filepath.Join(c.dir, "myid"), []byte("1"), 0o600))
	c.must(os.WriteFile(s.file, []byte("dataDir="+c.dir+"\n4lw.commands.whitelist=*\nserver.1=127.0.0.1:1:9;127.0.0.1:2\n"+lines), 0o600))
	return s
}

const secondServer = "server.2=127.0.0.2:1:9\nadmin.serverAddress=127.0.0.1\nadmin.serverPort=3\n"

func TestServerWaitsForItsNameAndThenForItsMembers(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		resolves := c.failPeerPort(&net.DNSError{Name: "zk-1", Err: "no such host"})
		s := c.addZooCfg(secondServer + "electionPortBindRetry=0").start()
		c.must(s.stop()) // A signal ends the wait.
		s.start()
		c.wantText(s.word("ruok"), "imok")
		s.want("GET /commands/ruok", "200 OK")
		s.want("GET /readyz", "503", "zk-1")
		resolves.Store(true)
		virtualtime.Sleep(5 * time.Second)
		s.want("GET /readyz", "503", "waiting for node 2 at 127.0.0.2:1")
	})
}

func TestFailureToListenForPeersNamesTheRemedy(t *testing.T) {
	for hint, err := range map[string]error{"electionPortBindRetry=0": &net.DNSError{}, "NAT, set quorumListenOnAllIPs=true": syscall.EADDRNOTAVAIL} {
		withCluster(t, func(c *testCluster) {
			c.failPeerPort(err)
			s := c.addZooCfg(secondServer + "electionPortBindRetry=8").start()
			c.wantText(s.word("ruok"), "imok")
			s.wantFailure("server.1", hint)
		})
	}
}

func TestOnlyTheDefaultAdminPortMayBeTaken(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		other, err := c.listen("0.0.0.0:8080")
		c.must(err)
		defer other.Close()
		c.wantText(c.addZooCfg("admin.serverPort=8080").start().wait(), "admin.serverPort", "in use")
		c.wantText(c.addZooCfg("").start().word("srvr"), "Mode: standalone")
	})
}

func TestSystemdIsNotified(t *testing.T) {
	name := fmt.Sprint("@quorumlab-test-", os.Getpid())
	systemd, err := net.ListenPacket("unixgram", name)
	if err != nil {
		t.Skip("this system has no abstract sockets:", err)
	}
	defer systemd.Close()
	t.Setenv("NOTIFY_SOCKET", name)
	withCluster(t, func(c *testCluster) {
		c.must(c.add(1, "zookeeper", "").start().stop())
		c.add(2, "zookeeper", "", 3).start()
	})
	systemd.SetReadDeadline(time.Now().Add(10 * time.Second))
	for _, want := range []string{"READY=1\nSTATUS=running", "STOPPING=1", "READY=1\nSTATUS=a new cluster starts"} {
		message := make([]byte, 1024)
		if n, _, err := systemd.ReadFrom(message); !strings.HasPrefix(string(message), want) {
			t.Fatalf("got %q, %v, want %q", message[:n], err, want)
		}
	}
}

func TestSingleServerDoesNotStartEmptyAfterItsFolderHasGone(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "").start()
		c.wantText(s.put(), "200 OK")
		c.must(os.Rename(s.data, s.data+".moved"))
		if answer := s.put(); strings.HasPrefix(answer, "200") {
			c.Errorf("the write is acknowledged: %s", answer)
		}
		s.wantFailure("was deleted, moved")
		c.wantText(Check(io.Discard, s.protocol, s.config()), s.data+".lost")
		s.start().wantFailure(s.data + ".lost")
		c.must(os.Rename(s.data+".moved", s.data)) // This fails if the folder has been created again.
		s.start().want("GET /backup", "kept")
	})
}
