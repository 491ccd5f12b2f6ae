//go:build unix

package server

import (
	"context"
	"net"
	"os"
	"os/signal"
	"syscall"
)

// This file and system_wasip1.go hold all that differs between a real and a simulated machine.

// dialPeer is nil, so that the driver dials through the operating system.
var dialPeer func(ctx context.Context, address string) (net.Conn, error)

// listenTCP accepts TCP connections at address. Tests replace it to run in virtual time.
var listenTCP = func(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// notifyHangups sends each SIGHUP to hangups, until stop is called.
func notifyHangups(hangups chan<- os.Signal) (stop func()) {
	signal.Notify(hangups, syscall.SIGHUP)
	return func() { signal.Stop(hangups) }
}

// checkWriteAccess returns an error unless path exists and this process may write to it.
func checkWriteAccess(path string) error {
	const writable = 2 // This is W_OK of access(2).
	return syscall.Access(path, writable)
}
