package bootstrap

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// This file does for a simulated node what the configuration file and the transport do for a real one.

// These are the values of the parameter "mistake".
const (
	noMistake   = "none"
	extraPeer   = "extra-peer"
	missingPeer = "missing-peer"
	otherPeer   = "other-peer"
)

// absentPeerID is the ID of a node that does not exist. It is above those of all simulated applications.
const absentPeerID = protocols.MaxNodeID - 1

// parameters returns the parameters that a simulated node has besides those of inner.
func parameters(inner protocols.Protocol) []protocols.Parameter {
	files := protocols.Parameter{
		Name: "files", Default: "same", Choices: []string{"same", "moving"}, SwarmValues: []string{"moving"}, Fixed: true,
		Help: "the nodes' configuration files; moving: the members list only themselves, and the others list themselves as the members",
	}
	all := []protocols.Parameter{{
		Name: "mistake", Default: noMistake, Choices: []string{noMistake, extraPeer, missingPeer, otherPeer},
		WrongValues: []string{extraPeer, missingPeer, otherPeer},
		Help:        "what is wrong in a node's file: it lists a node that does not exist, lacks one of three or more members, or both",
	}, {
		Name: "keptStarts", Default: "1000",
		Help: "starts that a disk remembers even if no peer needs them",
	}}
	if inner.SupportsLearners {
		all = append(all, files)
	}
	return all
}

// newSimulatedNode returns a node of inner, wrapped in a Node with the file that the parameters describe.
func newSimulatedNode(inner protocols.Protocol, config protocols.Config) (protocols.Node, error) {
	r := config.ReadParameters(nil)
	kept := int(r.Number("keptStarts", 1))
	if r.Err != nil {
		return nil, r.Err
	}
	lastServer := slices.Max(config.Nodes) // Simulated applications have the next IDs.
	file := configFile(config)
	if len(file.Nodes) < len(config.Nodes) {
		kept = defaultKeptIncarnations // After a rollback, no member may know of the nodes with the evidence.
	}
	mistake := config.Parameters["mistake"]
	if mistake == missingPeer || mistake == otherPeer {
		file = withoutNextMember(file)
	}
	var absent protocols.NodeID
	if mistake == extraPeer || mistake == otherPeer {
		absent = absentPeerID
		file.Nodes = append(slices.Clone(file.Nodes), absent)
		if inner.SupportsLearners {
			config.Members = config.Voters()
			config.Nodes = append(slices.Clone(config.Nodes), absent)
		}
	}
	node, err := inner.New(config)
	if err != nil {
		return nil, err
	}
	n := New(file, node)
	n.HasFixedNodes = !inner.SupportsLearners
	n.KeptIncarnations = kept
	n.MaxPeerID = lastServer
	if absent != 0 {
		return &absentPeerFilter{Inner: n, Peer: absent}, nil
	}
	return n, nil
}

// configFile returns the nodes and members that a node's own configuration file lists. With the parameter
// files=moving, an operator is replacing the members by all other nodes, and has not restarted the old ones yet.
func configFile(config protocols.Config) protocols.Config {
	if config.Parameters["files"] != "moving" {
		return config
	}
	old := config.Voters()
	isOld := func(id protocols.NodeID) bool { return slices.Contains(old, id) }
	if isOld(config.Self) {
		config.Nodes = old
	} else {
		config.Members = slices.DeleteFunc(slices.Clone(config.Nodes), isOld)
	}
	return config
}

// withoutNextMember returns a file that lacks the member after its owner. Files that agreed on fewer members
// would describe another cluster. So each member lacks a different one, and a cluster of two lacks none.
func withoutNextMember(file protocols.Config) protocols.Config {
	members := file.Voters()
	if len(members) < 3 {
		return file
	}
	next := members[(slices.Index(members, file.Self)+1)%len(members)]
	isNext := func(id protocols.NodeID) bool { return id == next }
	file.Nodes = slices.DeleteFunc(slices.Clone(file.Nodes), isNext)
	file.Members = slices.DeleteFunc(slices.Clone(file.Members), isNext)
	return file
}

// absentPeerFilter drops the messages to a peer that does not exist, for which the simulator has no link.
type absentPeerFilter struct {
	Inner protocols.Node
	Peer  protocols.NodeID
}

// Unwrap returns the wrapped node.
func (f *absentPeerFilter) Unwrap() protocols.Node { return f.Inner }

// Step implements protocols.Node.
func (f *absentPeerFilter) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	f.Inner.Step(now, event, out)
	*out = slices.DeleteFunc(*out, func(effect protocols.Effect) bool {
		send, ok := effect.(protocols.Send)
		return ok && send.To == f.Peer
	})
}
