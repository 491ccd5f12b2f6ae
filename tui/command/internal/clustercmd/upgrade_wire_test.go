package clustercmd

import (
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/network/tcp"
)

// startSessions is like startWriters, with ZooKeeper's clients. Each writes to an ephemeral znode, so it also notices a lost session.
func (c *testCluster) startSessions(clients int) *writers {
	c.t.Helper()
	l := &writers{t: c.t, acked: make(chan struct{})}
	for i := range clients {
		conn, _, err := zk.Connect(c.clientAddresses(), testTimeout, zk.WithLogger(log.New(io.Discard, "", 0)))
		if err != nil {
			c.t.Fatal(err)
		}
		path, err := conn.Create(fmt.Sprint("/k", i), nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
		if err != nil {
			c.t.Fatal(err)
		}
		l.clients.Go(func() {
			defer conn.Close()
			l.runSession(conn, path)
		})
	}
	return l
}

// runSession writes to a znode again and again, and checks that its version counts every acknowledged write.
func (l *writers) runSession(conn *zk.Conn, path string) {
	version, unanswered, last := int32(0), int32(0), time.Now()
	for !l.stop.Load() {
		stat, err := conn.Set(path, nil, -1)
		switch {
		case err == zk.ErrNoNode || err == zk.ErrSessionExpired || time.Since(last) > testTimeout:
			l.t.Errorf("%s after %v: %v", path, time.Since(last), err)
			return
		case err != nil:
			unanswered++
			continue
		case stat.Version <= version || stat.Version > version+unanswered+1:
			l.t.Errorf("%s has the version %d after %d, with %d unanswered writes", path, stat.Version, version, unanswered)
			return
		}
		version, unanswered, last = stat.Version, 0, time.Now()
		select {
		case l.acked <- struct{}{}:
		default:
		}
	}
	l.t.Logf("%s: %d writes", path, version)
}

// An ensemble under load goes to a program with the next wire version, and back, one server at a time.
func TestRollingUpgradeAcrossWireVersions(t *testing.T) {
	if os.Getenv("QUORUMLAB_LARGE") == "" {
		t.Skip("set QUORUMLAB_LARGE=1: it builds another version of the program")
	}
	this, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	later := buildLater(t)
	c := startCluster(t, "--set", "snapCount=100", "--set", "commitLogCount=5")
	l := c.startSessions(4)
	defer l.clients.Wait()
	defer l.stop.Store(true)
	for _, program := range []string{later, this} {
		before := len(c.log(1))
		for node := 1; node <= 3; node++ {
			c.replaceProgram(node, program, l)
		}
		for _, version := range []int{tcp.ProtocolVersion, tcp.ProtocolVersion + 1} {
			if program == later && !strings.Contains(c.log(1)[before:], fmt.Sprint("wire=", version)) {
				t.Errorf("node 1 has never spoken version %d:\n%s", version, c.log(1)[before:])
			}
		}
		c.mustRun("cluster", "compare")
	}
}
