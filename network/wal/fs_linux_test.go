package wal

import (
	"io"
	"net"
	"runtime"
	"syscall"
	"testing"
)

// While a goroutine is in a blocking call, the others run on the only processor, and can collect
// garbage. The call is the closing of a socket, which lingers until its peer has read everything.
func TestBlockingCallReleasesItsProcessor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	socket, peer := lingeringSocket(t)
	result := make(chan syscall.Errno, 1)
	started := make(chan struct{})
	go func() {
		close(started)
		result <- blockingCall(syscall.SYS_CLOSE, uintptr(socket))
	}()
	<-started
	runtime.GC()
	if len(result) > 0 {
		t.Fatal("the garbage collection has waited for the end of the call")
	}
	io.Copy(io.Discard, peer)
	if errno := <-result; errno != 0 {
		t.Errorf("the call failed: %v", errno)
	}
}

// lingeringSocket returns a TCP socket with unsent bytes, and the connection that can read them.
func lingeringSocket(t *testing.T) (socket int, peer net.Conn) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer listener.Close()
	socket, err = syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	must(err)
	must(syscall.Connect(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: listener.Addr().(*net.TCPAddr).Port}))
	must(syscall.SetsockoptLinger(socket, syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1, Linger: 30}))
	peer, err = listener.Accept()
	must(err)
	t.Cleanup(func() { peer.Close() })
	for bytes := make([]byte, 1<<20); err == nil; {
		err = syscall.Sendto(socket, bytes, syscall.MSG_DONTWAIT, nil)
	}
	return socket, peer
}
