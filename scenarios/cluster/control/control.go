// Package control operates a cluster on this machine from another process, as the `cluster` commands do: it starts
// the cluster's supervisor, reports the status of the nodes, changes the members and compares the
// replicas. It combines requests to the supervisor with requests to the nodes' admin addresses.
package control

import (
	"context"
	"time"

	"quorumlab/network/server/ensemble"
	"quorumlab/network/tcp"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios/cluster/supervisor"
)

// A Cluster is a handle on a cluster on this machine, which may be up or down.
type Cluster struct {
	// Dir is the absolute path of the cluster's folder.
	Dir string
	// Layout holds the cluster's addresses.
	supervisor.Layout
	// SupportsReconfigure is true if the cluster's protocol elects a leader and can change its members.
	SupportsReconfigure bool
}

// Open returns a handle on the cluster that is kept in the folder dir. It looks up the cluster's
// protocol in knownProtocols. The error matches fs.ErrNotExist if dir has no cluster.
func Open(dir string, knownProtocols registry.Catalog) (Cluster, error) {
	layout, err := supervisor.ReadLayout(dir)
	protocol, _ := knownProtocols.Lookup(layout.Protocol) // An unknown protocol counts as one without reconfiguration.
	return Cluster{Dir: dir, Layout: layout, SupportsReconfigure: protocol.SupportsReconfigure}, err
}

// Send sends a request to the supervisor, the process that runs the cluster's nodes. The error
// matches supervisor.ErrDown if that is not running.
func (c Cluster) Send(ctx context.Context, request supervisor.Request) error {
	_, err := supervisor.Send(ctx, c.Dir, request)
	return err
}

// pollInterval is the pause between two checks of a condition that is being waited for.
const pollInterval = 20 * time.Millisecond

// retry calls attempt until it returns nil. If ctx is canceled first, retry returns the last error,
// wrapped in an OperationError.
func retry(ctx context.Context, attempt func() error) error {
	err := attempt()
	for err != nil && tcp.Sleep(ctx, pollInterval) {
		err = attempt()
	}
	return ensemble.Failed(err)
}

// servers returns the nodes that have not been removed.
func (c Cluster) servers() (servers ensemble.Ensemble) {
	for _, node := range c.Nodes {
		if !node.Removed {
			servers = append(servers, ensemble.Server{ID: node.ID, Admin: node.Admin})
		}
	}
	return servers
}

// CompareReplicas is ensemble.Ensemble.CompareReplicas for the nodes that have not been removed.
func (c Cluster) CompareReplicas(ctx context.Context) ([]ensemble.Replica, error) {
	return c.servers().CompareReplicas(ctx)
}
