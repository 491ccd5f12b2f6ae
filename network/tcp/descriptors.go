package tcp

import "fmt"

// A node that cannot open a file has a failed disk, and stops. So every listener that outsiders can
// reach gets a fixed share of the file descriptors, and the shares leave enough for the disk and for
// the peers.

const (
	// descriptorsReserved are for the disk, the listeners, logs, certificates and the Go runtime.
	descriptorsReserved = 40
	// descriptorsPerPeer are for a stream, its replacement, a census and a name lookup.
	descriptorsPerPeer = 4
	// reservedPeersMin leaves room for peers that are added while the node runs.
	reservedPeersMin = 8
	// sharedDescriptorsMin is the least that the listeners need together.
	sharedDescriptorsMin = 56
	// adminConnectionsMax is enough for all operators and monitors of a node.
	adminConnectionsMax = 128
)

// ConnectionLimits are the maximum numbers of open connections at a node's listeners.
type ConnectionLimits struct {
	// Unauthenticated is for connections to the peer port that have not completed their handshake.
	Unauthenticated int
	// Admin is for the admin address.
	Admin int
	// Clients is for all client ports together.
	Clients int
}

// DivideDescriptors returns the limits under which a node with so many peers never needs more than
// openFilesMax descriptors (see OpenFilesMax). The error says that this number is too small.
func DivideDescriptors(openFilesMax, peers int, limits Limits) (ConnectionLimits, error) {
	reserved := descriptorsReserved + descriptorsPerPeer*max(peers, reservedPeersMin)
	shared := openFilesMax - reserved
	if shared < sharedDescriptorsMin {
		return ConnectionLimits{}, fmt.Errorf("the process may open %d files, and a node needs at least %d", openFilesMax, reserved+sharedDescriptorsMin)
	}
	c := ConnectionLimits{Unauthenticated: min(limits.defaults().Strangers, shared/8), Admin: min(adminConnectionsMax, shared/16)}
	c.Clients = shared - c.Unauthenticated - 2*c.Admin // An admin request may have a file open.
	return c, nil
}
