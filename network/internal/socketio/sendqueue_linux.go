package socketio

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// control calls use with the socket's descriptor, unless that is closed.
func control(socket *net.TCPConn, use func(descriptor int)) {
	if raw, err := socket.SyscallConn(); err == nil {
		raw.Control(func(descriptor uintptr) { use(int(descriptor)) })
	}
}

func limitUnsent(socket *net.TCPConn, bytes int) {
	control(socket, func(descriptor int) { unix.SetsockoptInt(descriptor, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) })
}

func limitRetransmission(socket *net.TCPConn, timeout time.Duration) {
	control(socket, func(descriptor int) {
		unix.SetsockoptInt(descriptor, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
	})
}

func hasBacklog(socket *net.TCPConn) (has bool) {
	control(socket, func(descriptor int) {
		info, err := unix.GetsockoptTCPInfo(descriptor, unix.IPPROTO_TCP, unix.TCP_INFO)
		queued, _ := unix.IoctlGetUint32(descriptor, unix.SIOCOUTQ) // This stays as it was after a reset.
		has = err == nil && info.State != unix.BPF_TCP_CLOSE && (info.Notsent_bytes > 0 || queued > maxLingeringBytes)
	})
	return has
}
