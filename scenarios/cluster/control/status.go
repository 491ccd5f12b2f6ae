package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
)

// Status is the state of a whole cluster, as `cluster status --json` prints it.
type Status struct {
	// Schema is the version of this format, 1.
	Schema int `json:"schema"`
	// Dir is the cluster's folder.
	Dir string `json:"dir"`
	// Protocol is the name of the protocol that the nodes run.
	Protocol string `json:"protocol"`
	// Up is true if the process that supervises the cluster's nodes is running. For a remote cluster
	// it is true if any node has answered.
	Up bool `json:"up"`
	// Nodes holds the state of each node, in the order of their IDs, or of a remote cluster's addresses.
	Nodes []NodeStatus `json:"nodes"`
	// Cuts holds the one-way links between nodes that are cut.
	Cuts []network.Pair `json:"cuts"`
}

// NodeStatus is the state of one node of a cluster.
type NodeStatus struct {
	// ProcessStatus describes the node's operating system process. Its State is "down" if the
	// cluster is down, and "unknown" for a node of a remote cluster that did not answer.
	supervisor.ProcessStatus
	// Clients is the node's client address.
	Clients string `json:"clients"`
	// Admin is the node's admin address.
	Admin string `json:"admin"`
	// Report is the status that the node itself reports, or nil if it did not answer.
	Report *adminapi.Status `json:"report,omitempty"`
	// Err says why a node of a remote cluster did not answer or is not ready. It is nil if it is ready.
	Err error `json:"-"`
	// Problem is Err in words.
	Problem string `json:"problem,omitempty"`
}

// statusTimeout is how long a node may take to report its status.
const statusTimeout = time.Second

// Status collects the state of the cluster from all running nodes and from the process that
// supervises them. A cluster that is down is not an error.
func (c Cluster) Status(ctx context.Context) (Status, error) {
	if c.IsRemote() {
		return c.remoteStatus(ctx), nil
	}
	s := Status{Schema: 1, Dir: c.Dir, Cuts: []network.Pair{}}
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
		status := NodeStatus{ProcessStatus: supervisor.ProcessStatus{ID: node.ID, State: "down"}, Clients: node.Clients, Admin: node.Admin}
		if node.Removed {
			status.State = supervisor.Removed
		} else if i < len(response.Nodes) {
			status.ProcessStatus = response.Nodes[i]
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

// MembersAndLeader returns the voting members and the leader, as reported by the nodes with the
// highest epoch. Either result is nil if no node reports it. For the members it prefers the leader,
// because a follower may not have applied the last membership change yet. Without a leader it
// prefers nodes that are not recovering from a lost disk, which may have forgotten such changes.
func (s *Status) MembersAndLeader() (members []protocols.NodeID, leader *NodeStatus) {
	epoch := uint64(0)
	for i := range s.Nodes {
		node := &s.Nodes[i]
		if node.Report == nil || node.Report.Epoch < epoch {
			continue
		}
		if node.Report.Epoch > epoch {
			epoch, leader = node.Report.Epoch, nil
		}
		if members == nil || !node.Report.Recovering {
			members = node.Report.Members
		}
		if node.Report.Leading {
			leader = node
		}
	}
	if leader != nil {
		members = leader.Report.Members
	}
	return slices.Clone(members), leader
}

// CheckMajority returns an error if the members could not elect a leader even without a partition,
// because too few of them are answering and have an intact disk.
func (s *Status) CheckMajority() error {
	members, _ := s.MembersAndLeader()
	reachable, recovering := 0, 0
	for _, node := range s.Nodes {
		if node.Report != nil && slices.Contains(members, node.ID) {
			if reachable++; node.Report.Recovering {
				recovering++
			}
		}
	}
	if 2*(reachable-recovering) > len(members) {
		return nil
	}
	text := fmt.Sprintf("no majority: %d of the %d members can be reached", reachable, len(members))
	if recovering > 0 {
		text += fmt.Sprintf(", but %d of them with a replaced or damaged disk\n"+
			"  hint: start the members with their original disks; if most are lost for good, see `quorumlab cluster backup --help`", recovering)
	}
	return errors.New(text)
}

// IsStuck reports whether all running nodes have finished starting, and yet too few of them can vote.
func (s *Status) IsStuck() bool {
	isStarting := slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.State == supervisor.Running && n.Report == nil })
	return s.Up && !isStarting && s.CheckMajority() != nil
}
