package paxos

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// blackboard says how a student asks questions about single-decree Paxos, in which every node is an acceptor
// and may be a proposer.
func blackboard() *protocols.Blackboard {
	restarts := []protocols.RunEvent{protocols.RestartEvents}
	return &protocols.Blackboard{
		Notation: protocols.BallotAndValue, TermName: "ballot",
		Parameters: "proposers=all slots=1 prevote=off",
		Timeouts:   []string{timerElection},
		Replies:    []string{"Promise", "Accepted", "Reject", "LearnRequest", "Learn", "ReadIndexReply"},
		Withheld:   []string{"Heartbeat", "Commit"}, RestartedRoles: []string{"proposer", "leader"},
		Disk: sketchedDisk, Resume: resume,
		Settings: []string{"reads"},
		Configure: func(settings map[string]string, nodes int) protocols.Quorums {
			return protocols.MajorityQuorums(nodes, settings["reads"] == "local")
		},
		Rules: []protocols.RuleChange{
			{
				Name: "accept without raising the promise", Mutant: "paxos-accept-keeps-promise", Harm: protocols.HarmTwoValues,
				// Of three nodes, only the old proposer could miss the new Prepare.
				Start: "n1: leads 1; n2: leads 2; n3: promised 2; n4: promised 2; n5: promised 1",
			},
			{Name: "ignore the accepted values", Mutant: "paxos-own-value-proposed", Harm: protocols.HarmTwoValues},
			{Name: "adopt any accepted value", Mutant: "paxos-any-accepted-value", Harm: protocols.HarmTwoValues},
			{Name: "quorums smaller than a majority", Mutant: "paxos-quorum-too-small", Harm: protocols.HarmTwoValues},
			{
				Name: "forget the promise in a restart", Mutant: "paxos-promise-not-persisted", Harm: protocols.HarmTwoValues,
				Needs: []protocols.RunEvent{protocols.RestartEvents, protocols.LateMessageEvents},
			},
			{Name: "forget the accepted ballot in a restart", Mutant: "paxos-vote-takes-promised-ballot", Harm: protocols.HarmTwoValues, Needs: restarts},
			{Name: "learn without comparing ballots", Mutant: "paxos-learns-any-ballot", Parameters: "slots=2", Harm: protocols.HarmTwoValues},
		},
	}
}

// sketchedDisk returns the disk of an acceptor with the given promise and accepted values.
func sketchedDisk(s protocols.Sketch) protocols.Disk {
	disk := protocols.Disk{First: 1}
	meta := Meta{Promised: Ballot(s.Term)}
	for _, e := range s.Log {
		value := Command{Command: kv.Command{Op: kv.Put, Key: "x", Value: e.Value}}
		disk.Log = append(disk.Log, Vote{Slot: e.Index, Ballot: Ballot(e.Term), Value: value, EarlierVotes: meta.VoteLimit})
		meta.VoteLimit = meta.VoteLimit.union(VoteBound{e.Index, Ballot(e.Term)})
	}
	disk.Meta = meta
	return disk
}

// resume makes a node that is sketched as leading a proposer whose phase 1 has found no value.
func resume(node protocols.Node, all []protocols.Sketch, _ *protocols.Effects) {
	n := node.(*Node)
	if !all[n.Self-1].Leads {
		return
	}
	n.Proposer = n.newProposer(0, n.Promised)
	n.Proposer.Stage = Established
	n.Proposer.Next = 1
	n.Proposer.Responders = bit(len(n.Nodes)) - 1
	n.Proposer.Peers = slices.Repeat([]Peer{{Next: 1}}, len(n.Nodes))
	n.Leader = n.Self
}
