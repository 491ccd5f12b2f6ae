package tcp_test

import (
	"net"
	"syscall"
	"testing"

	"quorumlab/network/tcp"
)

// Whatever the limit on open files is, the listeners leave descriptors for the disk and for each peer.
func TestDivideDescriptors(t *testing.T) {
	for _, openFiles := range []int{256, 1024, 4096, 1 << 20} {
		for _, peers := range []int{0, 2, 20} {
			c, err := tcp.DivideDescriptors(openFiles, peers, tcp.Limits{MaxUnauthenticated: 1 << 20})
			left := openFiles - c.Clients - c.Admin - c.Unauthenticated
			if err != nil || left < 32+2*peers || c.Admin < 1 || c.Unauthenticated < 1 || c.Clients < openFiles/3 {
				t.Errorf("%d descriptors and %d peers: %+v, %v", openFiles, peers, c, err)
			}
		}
	}
	// Operators size the limit as the number of clients plus a few hundred.
	for _, clients := range []int{1000, 3000, 60_000} {
		if c, err := tcp.DivideDescriptors(clients+400, 4, tcp.Limits{}); err != nil || c.Clients < clients {
			t.Errorf("%d clients and 400 more descriptors: %+v, %v", clients, c, err)
		}
	}
	if c, err := tcp.DivideDescriptors(64, 2, tcp.Limits{}); err == nil {
		t.Errorf("64 descriptors are enough for %+v", c)
	}
}

// failingListener fails with each of some errors, and then accepts a connection.
type failingListener struct {
	net.Listener
	errors []error
}

func (l *failingListener) Accept() (net.Conn, error) {
	if len(l.errors) == 0 {
		conn, _ := net.Pipe()
		return conn, nil
	}
	err := l.errors[0]
	l.errors = l.errors[1:]
	return nil, err
}

// A lack of descriptors or of memory does not stop a listener.
func TestLimitListenerOutlastsErrors(t *testing.T) {
	inner := &failingListener{errors: []error{syscall.EMFILE, syscall.ENOBUFS}}
	if _, err := tcp.LimitListener(inner, 1).Accept(); err != nil {
		t.Error(err)
	}
}
