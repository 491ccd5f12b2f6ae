package socketio

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// connectedPair returns the two ends of a TCP connection.
func connectedPair(tb testing.TB) (near, far *net.TCPConn) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		tb.Fatal(err)
	}
	defer listener.Close()
	if near, err = net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr)); err != nil {
		tb.Fatal(err)
	}
	if far, err = listener.AcceptTCP(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

// A write that exceeds the kernel's buffers arrives unchanged, and is followed by the end of the stream.
func TestLargeWriteArrives(t *testing.T) {
	near, far := connectedPair(t)
	sent := make([]byte, 16<<20+1)
	rand.NewChaCha8([32]byte{}).Read(sent)
	go func() {
		defer near.Close()
		if n, err := Wrap(near).Write(sent); n != len(sent) || err != nil {
			t.Errorf("wrote %d of %d bytes: %v", n, len(sent), err)
		}
	}()
	if received, err := io.ReadAll(Wrap(far)); err != nil || !bytes.Equal(received, sent) {
		t.Errorf("received %d of %d bytes, or other ones: %v", len(received), len(sent), err)
	}
}

func TestReadStaysWithinItsBuffer(t *testing.T) {
	near, far := connectedPair(t)
	far.Write([]byte("abcdef"))
	conn, memory := Wrap(near), []byte("......")
	if n, err := conn.Read(memory[:0]); n != 0 || err != nil {
		t.Errorf("an empty read returned %d, %v", n, err)
	}
	if _, err := io.ReadFull(conn, memory[2:4]); err != nil || string(memory) != "..ab.." {
		t.Errorf("the memory holds %q: %v", memory, err)
	}
}

// Raw system calls rely on this: with nothing to read, the goroutine waits in package net, where a
// deadline reaches it, and not in the kernel. A write that times out says how far it got.
func TestCallsNeverBlockInTheKernel(t *testing.T) {
	near, far := connectedPair(t)
	conn := Wrap(near)
	conn.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the read returned %v", err)
	}
	conn.SetWriteDeadline(time.Now().Add(10 * time.Millisecond))
	written, err := conn.Write(make([]byte, 64<<20))
	conn.Close()
	if received, _ := io.Copy(io.Discard, far); !errors.Is(err, os.ErrDeadlineExceeded) || received != int64(written) {
		t.Errorf("the write returned %d, %v, and %d bytes arrived", written, err, received)
	}
}

func TestErrorsAreThoseOfPackageNet(t *testing.T) {
	for want, prepare := range map[error]func(near, far *net.TCPConn){
		net.ErrClosed:          func(near, _ *net.TCPConn) { near.Close() },
		os.ErrDeadlineExceeded: func(near, _ *net.TCPConn) { near.SetDeadline(time.Unix(1, 0)) },
		syscall.ECONNRESET:     func(_, far *net.TCPConn) { far.SetLinger(0); far.Close() },
	} {
		var texts []string
		for _, wrap := range []func(net.Conn) net.Conn{Wrap, unwrapped} {
			near, far := connectedPair(t)
			conn := wrap(near)
			prepare(near, far)
			_, readErr := conn.Read(make([]byte, 1))
			_, writeErr := conn.Write([]byte("a"))
			if !errors.Is(readErr, want) || writeErr == nil {
				t.Fatalf("got %v and %v, want %v", readErr, writeErr, want)
			}
			addresses := near.LocalAddr().String() + "->" + near.RemoteAddr().String()
			texts = append(texts, strings.ReplaceAll(errors.Join(readErr, writeErr).Error(), addresses, ""))
		}
		if texts[0] != texts[1] {
			t.Errorf("the errors are %q, and those of package net %q", texts[0], texts[1])
		}
	}
}

func unwrapped(conn net.Conn) net.Conn { return conn }

func TestTransfersDoNotAllocate(t *testing.T) {
	near, far := connectedPair(t)
	writer, reader, b := Wrap(near), Wrap(far), []byte("a")
	if allocations := testing.AllocsPerRun(100, func() { writer.Write(b); reader.Read(b) }); allocations > 0 {
		t.Errorf("a write and a read allocate %v times", allocations)
	}
}

// BenchmarkEcho measures this process's processor time for a round trip to another process.
func BenchmarkEcho(b *testing.B) {
	for name, wrap := range map[string]func(net.Conn) net.Conn{"package=socketio": Wrap, "package=net": unwrapped} {
		b.Run(name, func(b *testing.B) {
			near, far := connectedPair(b)
			socket, err := far.File()
			if err != nil {
				b.Fatal(err)
			}
			defer socket.Close()
			echo := exec.Command("cat")
			echo.Stdin, echo.Stdout = socket, socket
			if err := errors.Join(syscall.SetNonblock(int(socket.Fd()), false), echo.Start()); err != nil {
				b.Fatal(err)
			}
			defer echo.Wait()
			defer near.Close()
			conn, message := wrap(near), make([]byte, 100)
			var before, after syscall.Rusage
			syscall.Getrusage(syscall.RUSAGE_SELF, &before)
			for b.Loop() {
				conn.Write(message)
				if _, err := io.ReadFull(conn, message); err != nil {
					b.Fatal(err)
				}
			}
			syscall.Getrusage(syscall.RUSAGE_SELF, &after)
			used := after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()
			b.ReportMetric(float64(used)/float64(b.N), "cpu-ns/op")
		})
	}
}

// TryWrite fills the kernel's buffers without waiting or losing a byte, and ignores an old deadline.
func TestTryWriteNeverWaits(t *testing.T) {
	near, far := connectedPair(t)
	near.SetWriteDeadline(time.Unix(1, 0))
	conn, ok := Wrap(near).(TryWriter)
	if !ok {
		t.Skip("Wrap replaces nothing under the race detector")
	}
	chunk, total := make([]byte, 100_000), 0
	for written := len(chunk); written > 0; total += written {
		written = conn.TryWrite(chunk)
	}
	near.Close()
	if received, _ := io.Copy(io.Discard, far); total == 0 || received != int64(total) {
		t.Errorf("%d bytes were written, and %d arrived", total, received)
	}
	if written := conn.TryWrite(chunk); written != 0 {
		t.Errorf("%d bytes were written to a closed connection", written)
	}
}
