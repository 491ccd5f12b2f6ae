// Package ensemble operates running servers through their admin ports, as the `cluster` commands do: it
// reports their status, changes the members and the leader, and compares the replicas.
package ensemble

import (
	"fmt"
	"strings"

	"quorumlab/protocols"
)

// An Ensemble lists some or all servers of one cluster.
type Ensemble []Server

// A Server is one server of an Ensemble.
type Server struct {
	// ID is the node's ID, or 0 if that is not known.
	ID protocols.NodeID
	// Admin is the address or the URL of its admin port.
	Admin string
}

// AdminAddresses returns Server.Admin of each server.
func (e Ensemble) AdminAddresses() (addresses []string) {
	for _, server := range e {
		addresses = append(addresses, server.Admin)
	}
	return addresses
}

// An OperationError reports that a valid operation on a cluster did not succeed. Any other error of this
// package means that the operation was invalid, for example because it named a nonexistent node.
type OperationError struct {
	// Err says what went wrong.
	Err error
	// Inconclusive is true if the cluster could not give a definite answer for now, so that a retry
	// may succeed.
	Inconclusive bool
}

// Error returns the text of Err.
func (e *OperationError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *OperationError) Unwrap() error { return e.Err }

// Failed wraps err in an OperationError. It returns nil if err is nil.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return &OperationError{Err: err}
}

// Inconclusive wraps err in an OperationError which says that the cluster gave no definite answer,
// so that a retry may succeed.
func Inconclusive(err error) error { return &OperationError{Err: err, Inconclusive: true} }

// FormatNodes returns node IDs as users type them, separated by commas.
func FormatNodes(nodes []protocols.NodeID) string {
	texts := make([]string, len(nodes))
	for i, id := range nodes {
		texts[i] = fmt.Sprint(id)
	}
	return strings.Join(texts, ",")
}
