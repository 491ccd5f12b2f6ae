//go:build unix

package server

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"quorumlab/network/tcp"
)

// This file and system_wasip1.go hold all that differs between a real and a simulated machine.

// dialPeer is nil, so that the driver dials through the operating system.
var dialPeer func(ctx context.Context, address string) (net.Conn, error)

// listenTCP accepts TCP connections at address. Tests replace it to run in virtual time.
var listenTCP = func(address string) (net.Listener, error) { return listenAtEveryIP(address, net.LookupHost) }

// listenAtEveryIP is like net.Listen, but if the host is a name, it listens at each of its IP addresses that
// this machine has. Callers try them all, so a local user could otherwise take one, and pose as this server.
func listenAtEveryIP(address string, lookUp func(host string) ([]string, error)) (net.Listener, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return tcp.Listen("tcp", address)
	}
	ips, err := lookUp(host)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	var listeners []net.Listener
	var firstAbsence error
	for _, ip := range slices.Compact(slices.Sorted(slices.Values(ips))) {
		listener, err := tcp.Listen("tcp", net.JoinHostPort(ip, port))
		switch {
		case err == nil:
			listeners = append(listeners, listener)
			_, port, _ = net.SplitHostPort(listener.Addr().String()) // The system chooses one for the port 0.
		case errors.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, syscall.EAFNOSUPPORT), errors.Is(err, syscall.EINVAL):
			// The address is another machine's, this one has no IPv6, or a link-local address lacks its zone.
			firstAbsence = cmp.Or(firstAbsence, err)
		default:
			for _, listener := range listeners {
				listener.Close()
			}
			return nil, err
		}
	}
	if len(listeners) == 0 {
		return nil, firstAbsence
	}
	return joinListeners(listeners), nil
}

// handleSignals sends each SIGHUP to hangups, until stop is called. It also keeps SIGPIPE from ending the
// process without a word when the reader of its logs has gone.
func handleSignals(hangups chan<- os.Signal) (stop func()) {
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	return func() {
		signal.Stop(hangups)
		signal.Stop(brokenPipes)
	}
}

// checkWriteAccess returns an error unless path exists and this process may write to it.
func checkWriteAccess(path string) error {
	const writable = 2 // This is W_OK of access(2).
	return syscall.Access(path, writable)
}

// availableMemory returns the bytes of memory that the process's cgroup or else its machine has, or 0 if that is unknown.
func availableMemory() uint64 {
	machine, _ := memlimit.FromSystem()
	if group, err := memlimit.FromCgroup(); err == nil && (machine == 0 || group < machine) {
		return group
	}
	return machine
}
