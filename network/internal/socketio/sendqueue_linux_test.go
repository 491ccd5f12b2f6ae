package socketio

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"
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
	queue := LimitSendQueue(near)
	if written := fillSendQueue(t, near); written > 4*maxUnsentBytes || !queue.HasBacklog() {
		t.Errorf("the kernel has taken %d bytes; there is a backlog: %t", written, queue.HasBacklog())
	}
	queue.DiscardBacklog()
	near.Close()
	if _, err := io.Copy(io.Discard, far); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the connection ends with %v", err)
	}
}

func TestDrainedConnectionEndsInOrder(t *testing.T) {
	near, far := connectedPair(t)
	queue := LimitSendQueue(near)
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
	queue := LimitSendQueue(near)
	fillSendQueue(t, near)
	far.Close()
	began := time.Now()
	if queue.Drain(); time.Since(began) >= drainTimeout {
		t.Error("Drain waits for a receiver that is gone")
	}
}
