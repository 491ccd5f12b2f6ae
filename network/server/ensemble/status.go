package ensemble

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/internal/capacity"
	"quorumlab/protocols"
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

// Running is the NodeStatus.State of a node whose process runs.
const Running = "running"

// NodeStatus is the state of one node of a cluster.
type NodeStatus struct {
	// ID is the node's ID.
	ID protocols.NodeID `json:"id"`
	// PID is the process ID of a node on this machine that is running or paused, and otherwise 0.
	PID int `json:"pid,omitempty"`
	// State is Running, or "unknown" for a remote node that did not answer. A supervisor knows further states.
	State string `json:"state"`
	// ExitStatus says how the last process of a node on this machine ended, for example "exit status 1".
	ExitStatus string `json:"exitStatus,omitempty"`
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

// statusTimeout is how long a node on another machine may take to report its status, and to
// find out whether it is ready.
const statusTimeout = 5 * time.Second

// Status asks all servers for their status and their readiness at once.
func (e Ensemble) Status(ctx context.Context) Status {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	s := Status{Schema: 1, Nodes: make([]NodeStatus, len(e)), Cuts: []network.Pair{}}
	var requests sync.WaitGroup
	for i, address := range e.AdminAddresses() {
		requests.Go(func() {
			node := &s.Nodes[i]
			node.Admin, node.State = address, "unknown"
			report, err := adminapi.GetStatus(ctx, address)
			if err == nil {
				node.ID, node.State, node.Report = report.ID, Running, &report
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
			"  hint: start the members with their original disks; if most are lost for good, see network/server/runbooks/lost-majority.md", recovering)
	}
	return errors.New(text)
}

// IsStuck reports whether all running nodes have finished starting, and yet too few of them can vote.
func (s *Status) IsStuck() bool {
	isStarting := slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.State == Running && n.Report == nil })
	return s.Up && !isStarting && s.CheckMajority() != nil
}

// DescribeTree returns a line with the size of the leader's tree, its quota and the voter that sets it, or "" if there is none.
func (s *Status) DescribeTree() string {
	_, leader := s.MembersAndLeader()
	if leader == nil || leader.Report.Tree.Quota == 0 {
		return ""
	}
	t := leader.Report.Tree
	return fmt.Sprintf("tree: %s, %d%% of the quota of %s, which n%d limits\n", capacity.Format(t.Bytes), 100*t.Bytes/t.Quota, capacity.Format(t.Quota), t.LimitedBy)
}
