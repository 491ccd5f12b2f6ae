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
