package server

import (
	"net"
	"os"
	"time"
)

// notifyTimeout bounds the wait for a service manager that does not read its socket.
const notifyTimeout = time.Second

// notifySystemd sends state, such as READY=1, to the service manager, as sd_notify(3) does. It does
// nothing unless the process was started with NOTIFY_SOCKET.
func (s *server) notifySystemd(state string) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	conn, err := net.Dial("unixgram", socket) // Package net takes a leading @ for an abstract socket, as systemd does.
	if err == nil {
		defer conn.Close()
		conn.SetWriteDeadline(time.Now().Add(notifyTimeout))
		_, err = conn.Write([]byte(state))
	}
	if err != nil {
		s.log.Warn("systemd cannot be notified", "error", err)
	}
}
