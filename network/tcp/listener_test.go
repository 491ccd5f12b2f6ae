package tcp_test

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"quorumlab/network/tcp"
)

// A connection beyond the limit closes the one that has been silent longest, and no other.
func TestLimitListener(t *testing.T) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener := tcp.LimitListener(inner, 2)
	connect := func() (client, server net.Conn) {
		client, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		if server, err = listener.Accept(); err != nil {
			t.Fatal(err)
		}
		return client, server
	}
	say := func(client, server net.Conn) {
		client.SetDeadline(time.Now().Add(testTimeout))
		server.SetDeadline(time.Now().Add(testTimeout))
		if _, err := client.Write([]byte("x")); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(server, make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
	}
	first, firstServer := connect()
	second, _ := connect()
	say(first, firstServer) // so that the second is the quietest
	third, thirdServer := connect()
	second.SetDeadline(time.Now().Add(testTimeout))
	if _, err := second.Read(make([]byte, 1)); err == nil || errors.Is(err, net.ErrClosed) || isTimeout(err) {
		t.Errorf("the quietest was not closed: %v", err)
	}
	say(first, firstServer)
	say(third, thirdServer)
	thirdServer.Close()
	thirdServer.Close() // counts once
	fourth, fourthServer := connect()
	say(first, firstServer)
	say(fourth, fourthServer)
	listener.Close()
	if _, err := listener.Accept(); err == nil {
		t.Error("it accepts after its end")
	}
}

func isTimeout(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return ok && timeout.Timeout()
}

// remoteConn is a connection from a given host, which records that it is closed.
type remoteConn struct {
	net.Conn
	host     string
	isClosed bool
}

func (c *remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.host)} }

func (c *remoteConn) Close() error {
	c.isClosed = true
	return nil
}

// nextListener accepts the connection in next.
type nextListener struct {
	net.Listener
	next net.Conn
}

func (l *nextListener) Accept() (net.Conn, error) { return l.next, nil }

func TestFloodSparesOtherHostsOfItsNetwork(t *testing.T) {
	inner := &nextListener{}
	listener := tcp.LimitListener(inner, 4)
	neighbour := &remoteConn{host: "2001:db8::1"}
	inner.next = neighbour
	for range 10 {
		listener.Accept()
		inner.next = &remoteConn{host: "2001:db8::99"}
	}
	if neighbour.isClosed {
		t.Error("the only connection of a host is closed")
	}
}

func TestFloodDisplacesOnlyItself(t *testing.T) {
	inner := &nextListener{}
	listener := tcp.LimitListener(inner, 4)
	accept := func(host string) (*remoteConn, net.Conn) {
		raw := &remoteConn{host: host}
		inner.next = raw
		conn, _ := listener.Accept()
		return raw, conn
	}
	elsewhere, _ := accept("10.0.0.1")
	loggedIn, conn := accept("2001:db8::")
	tcp.Protect(conn)
	var flood []*remoteConn
	for _, digit := range "123456" {
		raw, _ := accept("2001:db8::" + string(digit))
		flood = append(flood, raw)
	}
	if elsewhere.isClosed || loggedIn.isClosed || !flood[3].isClosed || flood[4].isClosed {
		t.Errorf("closed: %v from elsewhere, %v with a login, %v and %v of the flood", elsewhere.isClosed, loggedIn.isClosed, flood[3].isClosed, flood[4].isClosed)
	}
}
