// Package control operates a real cluster from another process, as the `cluster` commands do: it starts
// the cluster's supervisor, reports the status of the nodes, changes the members and compares the
// replicas. It combines requests to the supervisor with requests to the nodes' admin addresses. It
// also converts the data of an Apache ZooKeeper server into a backup.
package control

import (
	"context"
	"fmt"
	"strings"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/cluster/supervisor"
)

// A Cluster is a handle on a real cluster, which may be up or down.
type Cluster struct {
	// Dir is the absolute path of the cluster's folder. It is "" for a remote cluster, which is
	// known only by its admin addresses.
	Dir string
	// Layout holds the cluster's addresses. For a remote cluster only the admin addresses are set.
	supervisor.Layout
	// SupportsReconfigure is true if the cluster's protocol elects a leader and can change its members.
	SupportsReconfigure bool
}

// Open returns a handle on the cluster that is kept in the folder dir. It looks up the cluster's
// protocol in knownProtocols. The error matches fs.ErrNotExist if dir has no cluster.
func Open(dir string, knownProtocols catalog.Catalog) (Cluster, error) {
	layout, err := supervisor.ReadLayout(dir)
	protocol, _ := knownProtocols.Lookup(layout.Protocol) // An unknown protocol counts as one without reconfiguration.
	return Cluster{Dir: dir, Layout: layout, SupportsReconfigure: protocol.SupportsReconfigure}, err
}

// Remote returns a handle on a cluster that is known only by the admin addresses of some nodes. It
// has no local folder, and no local process that manages its nodes.
func Remote(adminAddresses []string) (c Cluster) {
	for _, address := range adminAddresses {
		c.Nodes = append(c.Nodes, supervisor.NodeLayout{Admin: address})
	}
	return c
}

// IsRemote reports whether the cluster is known only by its admin addresses, and has no local
// folder or supervising process.
func (c Cluster) IsRemote() bool { return c.Dir == "" }

// Send sends a request to the supervisor, the process that runs the cluster's nodes. The error
// matches supervisor.ErrDown if that is not running.
func (c Cluster) Send(ctx context.Context, request supervisor.Request) error {
	_, err := supervisor.Send(ctx, c.Dir, request)
	return err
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

// failed wraps err in an OperationError. It returns nil if err is nil.
func failed(err error) error {
	if err == nil {
		return nil
	}
	return &OperationError{Err: err}
}

// inconclusive wraps err in an OperationError which says that the cluster gave no definite answer,
// so that a retry may succeed.
func inconclusive(err error) error { return &OperationError{Err: err, Inconclusive: true} }

// pollInterval is the pause between two checks of a condition that is being waited for.
const pollInterval = 20 * time.Millisecond

// retry calls attempt until it returns nil. If ctx is canceled first, retry returns the last error,
// wrapped in an OperationError.
func retry(ctx context.Context, attempt func() error) error {
	err := attempt()
	for err != nil && tcp.Sleep(ctx, pollInterval) {
		err = attempt()
	}
	return failed(err)
}

// FormatNodes returns node IDs as users type them, separated by commas.
func FormatNodes(nodes []protocols.NodeID) string {
	texts := make([]string, len(nodes))
	for i, id := range nodes {
		texts[i] = fmt.Sprint(id)
	}
	return strings.Join(texts, ",")
}
