package tcp_test

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"

	"quorumlab/network/tcp"
)

// A closed connection delivers its last bytes only for as long as it keeps its place.
func TestClosedConnectionKeepsItsPlaceWhileItHasABacklog(t *testing.T) {
	const size = 100 << 10
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener := tcp.LimitListener(tcp.ThrottleListener(inner), 2)
	defer listener.Close()
	dialer := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(socket uintptr) { syscall.SetsockoptInt(int(socket), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 4096) })
	}}
	var clients []net.Conn
	for range 3 {
		client, err := dialer.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		clients = append(clients, client)
		server, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := server.Write(make([]byte, size)); err != nil {
			t.Fatal(err)
		}
		server.Close()
	}
	if _, err := io.Copy(io.Discard, clients[0]); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the displaced connection ends with %v", err)
	}
	if read, err := io.Copy(io.Discard, clients[2]); read != size || err != nil {
		t.Errorf("%d bytes arrive: %v", read, err)
	}
}
