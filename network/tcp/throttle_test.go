package tcp_test

import (
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"quorumlab/network/tcp"
)

// floodingConn always has input, even when it is closed.
type floodingConn struct{ remoteConn }

func (*floodingConn) Read(b []byte) (int, error) { return len(b), nil }

// The test's goroutine stands for the event loop, and counts the reads that are served between two of its turns.
func TestFloodLeavesTurnsToOthers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const connections, readsOfEach = 200, 10
	source := &nextListener{}
	listener := tcp.LimitListener(tcp.ThrottleListener(source), connections+1)
	var reads atomic.Int64
	var readers sync.WaitGroup
	for range connections {
		source.next = &floodingConn{remoteConn{host: "10.0.0.1"}}
		conn, _ := listener.Accept()
		readers.Go(func() {
			for range readsOfEach {
				conn.Read(make([]byte, 1))
				reads.Add(1)
			}
		})
	}
	runtime.Gosched()
	source.next = &floodingConn{remoteConn{host: "10.0.0.2"}}
	other, _ := listener.Accept()
	ahead := reads.Load()
	other.Read(make([]byte, 1))
	if waited := reads.Load() - ahead; waited > connections/4 {
		t.Errorf("another host has waited for %d reads of the flood", waited)
	}
	most := int64(0)
	for before := reads.Load(); before < connections*readsOfEach; before = reads.Load() {
		runtime.Gosched()
		most = max(most, reads.Load()-before)
	}
	readers.Wait()
	if most > connections/4 {
		t.Errorf("%d reads were served between two turns", most)
	}
}

func TestEvictionIsAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := tcp.LimitListener(tcp.ThrottleListener(&nextListener{next: &remoteConn{}}), 1)
		conn, _ := listener.Accept()
		isClosed := false
		tcp.AfterClose(tls.Server(conn, nil), func() { isClosed = true })
		listener.Accept()
		synctest.Wait()
		if !isClosed {
			t.Error("the function was not called")
		}
	})
}

func TestClosedConnectionLeavesTheThrottle(t *testing.T) {
	closed := make(chan struct{})
	close(closed)
	var blocked tcp.Throttle
	if err := blocked.Pass("10.0.0.1", closed); !errors.Is(err, net.ErrClosed) {
		t.Errorf("got %v, want %v", err, net.ErrClosed)
	}
}

func TestCloseConnectionsSparesNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := tcp.LimitListener(tcp.ThrottleListener(&nextListener{next: &remoteConn{}}), 4)
		var closed atomic.Int64
		for i := range 2 {
			conn, _ := listener.Accept()
			tcp.AfterClose(conn, func() { closed.Add(1) })
			if i == 0 {
				tcp.Protect(conn)
			}
		}
		listener.CloseConnections()
		synctest.Wait()
		if closed.Load() != 2 {
			t.Errorf("%d of 2 connections are closed", closed.Load())
		}
	})
}
