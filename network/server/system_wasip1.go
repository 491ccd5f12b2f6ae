package server

import (
	"net"
	"os"

	"quorumlab/network/wasi/wasinet"
)

// dialPeer connects to a peer over the simulated links.
var dialPeer = wasinet.Dial

// listenTCP accepts connections over the simulated links at address.
func listenTCP(address string) (net.Listener, error) { return wasinet.Listen(address) }

// handleSignals does nothing, because WASI has no signals.
func handleSignals(chan<- os.Signal) (stop func()) { return func() {} }

// checkWriteAccess returns an error unless path exists. WASI has no permissions.
func checkWriteAccess(path string) error {
	_, err := os.Stat(path)
	return err
}

// availableMemory returns 0, because a simulated machine does not say.
func availableMemory() uint64 { return 0 }
