package control

import (
	"context"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/scenarios/cluster/supervisor"
)

// remoteStatusTimeout is how long a node on another machine may take to report its status, and to
// find out whether it is ready.
const remoteStatusTimeout = 5 * time.Second

// remoteStatus asks all nodes of a remote cluster for their status and their readiness at once.
func (c Cluster) remoteStatus(ctx context.Context) Status {
	ctx, cancel := context.WithTimeout(ctx, remoteStatusTimeout)
	defer cancel()
	s := Status{Schema: 1, Nodes: make([]NodeStatus, len(c.Nodes)), Cuts: []network.Pair{}}
	var requests sync.WaitGroup
	for i, address := range c.AdminAddresses() {
		requests.Go(func() {
			node := &s.Nodes[i]
			node.Admin, node.State = address, "unknown"
			report, err := adminapi.GetStatus(ctx, address)
			if err == nil {
				node.ID, node.State, node.Report = report.ID, supervisor.Running, &report
				err = adminapi.CheckReady(ctx, address)
			}
			if node.Err = err; err != nil {
				node.Problem = err.Error()
			}
		})
	}
	requests.Wait()
	for _, node := range s.Nodes {
		if node.Report != nil {
			s.Up, s.Protocol = true, node.Report.Protocol
		}
	}
	return s
}
