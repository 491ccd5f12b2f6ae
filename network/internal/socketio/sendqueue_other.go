//go:build !linux

package socketio

import "net"

// Only Linux tells how much of a send queue is unsent.

func limitUnsent(*net.TCPConn, int) {}

func hasBacklog(*net.TCPConn) bool { return false }
