//go:build !linux || race

package socketio

import "net"

// Wrap returns conn. It replaces Read and Write only on Linux, and not under the race detector, which
// sees neither the memory that a raw system call touches nor that a read follows its write.
func Wrap(conn net.Conn) net.Conn { return conn }
