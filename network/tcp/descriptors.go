package tcp

import "fmt"

// A node that cannot open a file must treat its disk as failed, and stops. So every listener that
// outsiders can reach gets a fixed share of the file descriptors, and the shares leave enough for
// the disk and the peers.

const (
	// reservedDescriptors is the number of file descriptors that are set aside for the disk, the
	// listeners, logs, certificates and the Go runtime.
	reservedDescriptors = 40
	// descriptorsPerPeer is the number of file descriptors that are reserved for each peer: for its
	// connection, a replacement connection, a short query of its configuration, and a name lookup.
	descriptorsPerPeer = 4
	// minReservedPeers is the least number of peers for which descriptors are kept, because peers
	// can be added while the node runs.
	minReservedPeers = 8
	// minListenerDescriptors is the least number of file descriptors that must be left for incoming
	// connections, at all of a node's listeners together.
	minListenerDescriptors = 56
	// maxAdminConnections limits the open connections to a node's admin and metrics addresses
	// together. It is enough for all operators and monitoring systems.
	maxAdminConnections = 128
	// maxMetricsConnections limits the open connections to a node's address for metrics. Each
	// monitoring system keeps one.
	maxMetricsConnections = 8
)

// ConnectionLimits are the maximum numbers of open connections at a node's listeners.
type ConnectionLimits struct {
	// Unauthenticated limits the connections to the peer port that have not completed their
	// handshake.
	Unauthenticated int
	// Admin limits the connections to the admin address.
	Admin int
	// Metrics limits the connections to the address that serves only metrics.
	Metrics int
	// Clients limits the connections to all client ports together.
	Clients int
}

// DivideDescriptors divides a process's file descriptors among a node's listeners. With the
// returned limits, a node with peerCount peers never has more than maxOpenFiles files and sockets
// open. DivideDescriptors returns an error if maxOpenFiles is too low for a node to run.
func DivideDescriptors(maxOpenFiles, peerCount int, limits Limits) (ConnectionLimits, error) {
	reserved := reservedDescriptors + descriptorsPerPeer*max(peerCount, minReservedPeers)
	shared := maxOpenFiles - reserved
	if shared < minListenerDescriptors {
		return ConnectionLimits{}, fmt.Errorf("the process may open %d files, and a node needs at least %d", maxOpenFiles, reserved+minListenerDescriptors)
	}
	c := ConnectionLimits{Unauthenticated: min(limits.withDefaults().MaxUnauthenticated, shared/8), Admin: min(maxAdminConnections, shared/16)}
	c.Metrics = min(maxMetricsConnections, c.Admin/3)
	c.Admin -= c.Metrics
	c.Clients = shared - c.Unauthenticated - 2*(c.Admin+c.Metrics) // An HTTP request may have a file open.
	return c, nil
}
