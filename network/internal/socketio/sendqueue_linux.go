package socketio

import (
	"net"

	"golang.org/x/sys/unix"
)

// initialWindow is the number of segments that TCP sends before the first acknowledgement (RFC 6928).
const initialWindow = 10

// control calls use with the socket's descriptor, unless that is closed.
func control(socket *net.TCPConn, use func(descriptor int)) {
	if raw, err := socket.SyscallConn(); err == nil {
		raw.Control(func(descriptor uintptr) { use(int(descriptor)) })
	}
}

func limitUnsent(socket *net.TCPConn, bytes int) {
	control(socket, func(descriptor int) { unix.SetsockoptInt(descriptor, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) })
}

func hasBacklog(socket *net.TCPConn) (has bool) {
	control(socket, func(descriptor int) {
		info, err := unix.GetsockoptTCPInfo(descriptor, unix.IPPROTO_TCP, unix.TCP_INFO)
		has = err == nil && info.State != unix.BPF_TCP_CLOSE && (info.Notsent_bytes > 0 || info.Unacked > initialWindow)
	})
	return has
}
