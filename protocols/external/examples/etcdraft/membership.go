package main

import (
	"bytes"
	"fmt"
	"quorumlab/protocols"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// ProposeVoters proposes the difference between the current voters and the given ones. The change's
// context holds the configuration to which it applies, a newline, and the request.
func (s *server) ProposeVoters(voters []protocols.NodeID, request []byte) error {
	var steps []string
	for _, id := range s.env.Config.Nodes {
		switch isVoter, willVote := slices.Contains(s.members.Voters, uint64(id)), slices.Contains(voters, id); {
		case isVoter == willVote:
		case willVote && !slices.Contains(s.members.Learners, uint64(id)):
			return raft.ErrProposalDropped // Usage: the ID of a removed node must not be used again.
		case willVote:
			steps = append(steps, fmt.Sprint("v", id))
		case s.isOn("removal"):
			steps = append(steps, fmt.Sprint("r", id))
		default:
			steps = append(steps, fmt.Sprint("l", id))
		}
	}
	if len(s.members.VotersOutgoing) > 0 {
		return raft.ErrProposalDropped
	}
	if steps == nil { // A change without steps would mean "leave the joint configuration".
		steps = []string{fmt.Sprint("u", voters[0])}
	}
	change := &pb.ConfChangeV2{Changes: must(pb.ConfChangesFromString(strings.Join(steps, " "))), Context: append(s.describeMembers(), request...)}
	if s.isOn("joint") {
		change.Transition = arg(new(pb.ConfChangeTransitionJointImplicit))
	}
	err := s.node.ProposeConfChange(change)
	s.handleReady()
	return err
}

// describeMembers returns the current configuration as one line.
func (s *server) describeMembers() []byte {
	return []byte(raft.DescribeConfState(arg(s.members)) + "\n")
}

// applyChange applies a committed membership change. It rejects a duplicate, and a change that was made
// for another configuration. That depends on the state machine alone, as Usage, step 3, requires.
func (s *server) applyChange(e entry) {
	change := decode(e.Data, &pb.ConfChangeV2{})
	request, fits := bytes.CutPrefix(change.Context, s.describeMembers())
	if !fits {
		request = nil
	}
	if isDuplicate := s.env.Apply(get(e.Index), get(e.Term), request); isDuplicate || !fits && !change.LeaveJoint() {
		return
	}
	if s.members = s.node.ApplyConfChange(change); len(s.members.VotersOutgoing) == 0 {
		var voters []protocols.NodeID
		for _, id := range s.members.Voters {
			voters = append(voters, protocols.NodeID(id))
		}
		s.env.SetVoters(voters)
	}
}
