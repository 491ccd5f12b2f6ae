//go:build !linux

package socketio

import (
	"net"
	"time"
)

// Only Linux tells how much of a send queue is unsent.

func limitUnsent(*net.TCPConn, int) {}

func limitRetransmission(*net.TCPConn, time.Duration) {}

func hasBacklog(*net.TCPConn) bool { return false }
