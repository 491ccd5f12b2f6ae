package socketio

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// fillSendQueue writes to a connection whose receiver does not read, until a write would block, and returns
// the number of bytes.
func fillSendQueue(t *testing.T, near *net.TCPConn) (written int) {
	raw, err := near.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	raw.Control(func(descriptor uintptr) {
		for chunk := make([]byte, 16<<10); ; {
			n, err := syscall.Write(int(descriptor), chunk)
			if err != nil {
				return
			}
			written += n
		}
	})
	return written
}

func TestUnreadBytesDoNotOutliveTheirConnection(t *testing.T) {
	near, far := connectedPair(t)
	far.SetReadBuffer(64 << 10)
	queue := LimitQueues(near)
	if written := fillSendQueue(t, near); written > 4*maxUnsentBytes || !queue.HasBacklog() {
		t.Errorf("the kernel has taken %d bytes; there is a backlog: %t", written, queue.HasBacklog())
	}
	queue.DiscardBacklog()
	near.Close()
	if _, err := io.Copy(io.Discard, far); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the connection ends with %v", err)
	}
}

// On loopback, a few segments hold hundreds of kilobytes.
func TestUnacknowledgedBytesAreABacklog(t *testing.T) {
	near, far := connectedPair(t)
	control(far, func(descriptor int) {
		dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
		if err := unix.SetsockoptSockFprog(descriptor, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll); err != nil {
			t.Skip("this system has no socket filters:", err)
		}
	})
	queue := LimitQueues(near)
	near.Write(make([]byte, maxLingeringBytes))
	if queue.HasBacklog() {
		t.Error("an ordinary last answer counts as a backlog")
	}
	near.Write([]byte{0})
	if !queue.HasBacklog() {
		t.Error("there is no backlog")
	}
}

func TestDrainedConnectionEndsInOrder(t *testing.T) {
	near, far := connectedPair(t)
	queue := LimitQueues(near)
	written := fillSendQueue(t, near)
	go func() {
		queue.Drain()
		queue.DiscardBacklog()
		near.Close()
	}()
	if read, err := io.Copy(io.Discard, far); int(read) != written || err != nil {
		t.Errorf("%d of %d bytes arrive: %v", read, written, err)
	}
}

func TestDrainEndsWithTheConnection(t *testing.T) {
	near, far := connectedPair(t)
	queue := LimitQueues(near)
	fillSendQueue(t, near)
	far.Close()
	began := time.Now()
	if queue.Drain(); time.Since(began) >= drainTimeout {
		t.Error("Drain waits for a receiver that is gone")
	}
}
