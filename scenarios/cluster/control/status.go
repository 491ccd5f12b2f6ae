package control

import (
	"context"
	"errors"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/scenarios/cluster/supervisor"
)

// statusTimeout is how long a node may take to report its status.
const statusTimeout = time.Second

// Status collects the state of the cluster from all running nodes and from the process that
// supervises them. A cluster that is down is not an error.
func (c Cluster) Status(ctx context.Context) (ensemble.Status, error) {
	s := ensemble.Status{Schema: 1, Dir: c.Dir, Cuts: []network.Pair{}}
	layout, err := supervisor.ReadLayout(c.Dir) // Nodes may have been added since Open.
	if err != nil {
		return s, err
	}
	response, err := supervisor.Send(ctx, c.Dir, supervisor.Request{})
	if err != nil && !errors.Is(err, supervisor.ErrDown) {
		return s, err
	}
	s.Protocol, s.Up, s.Cuts = layout.Protocol, err == nil, append(s.Cuts, response.Cuts...)
	for i, node := range layout.Nodes {
		status := ensemble.NodeStatus{ID: node.ID, State: "down", Clients: node.Clients, Admin: node.Admin}
		if node.Removed {
			status.State = supervisor.Removed
		} else if i < len(response.Nodes) {
			process := response.Nodes[i]
			status.PID, status.State, status.ExitStatus = process.PID, process.State, process.ExitStatus
		}
		if status.State == supervisor.Running {
			nodeCtx, cancel := context.WithTimeout(ctx, statusTimeout)
			if report, err := adminapi.GetStatus(nodeCtx, node.Admin); err == nil {
				status.Report = &report
			}
			cancel()
		}
		s.Nodes = append(s.Nodes, status)
	}
	return s, nil
}
