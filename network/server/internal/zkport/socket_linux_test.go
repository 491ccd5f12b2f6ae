package zkport_test

import (
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// The kernel would keep the unread response for minutes, and the client could connect again at once.
func TestUnreadResponseEndsWithItsConnection(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	s.node.data = strings.Repeat("x", 16<<20)
	c, _ := s.connect(service.ConnectRequest{Timeout: 60_000})
	c.write(call(1, tree.GetData))
	for limit := time.Now().Add(waitTimeout); !s.port.HasStalledClient(); runtime.Gosched() {
		if time.Now().After(limit) {
			t.Fatal("the kernel takes the whole response")
		}
	}
	c.conn.(*net.TCPConn).CloseWrite()
	receive(t, s.node.gone)
	if _, err := io.Copy(io.Discard, c.conn); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the connection ends with %v", err)
	}
}
