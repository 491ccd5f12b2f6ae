package raft

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// blackboard says how a student asks questions about Raft.
func blackboard() *protocols.Blackboard {
	restarts := []protocols.RunEvent{protocols.RestartEvents}
	return &protocols.Blackboard{
		Notation: protocols.LogOfTerms, TermName: "term",
		Parameters: "prevote=off pipeline=1", OneEntryParameters: "batch=1",
		Timeouts: []string{electionTimer.Name}, Heartbeat: heartbeatTimer.Name,
		Replies:        []string{"Vote", "AppendReply", "StaleTerm", "ReadIndexReply"},
		RestartedRoles: []string{Leader.String()},
		Disk:           sketchedDisk, Resume: resume,
		Settings: []string{"reads"},
		Configure: func(settings map[string]string, nodes int) protocols.Quorums {
			return protocols.MajorityQuorums(nodes, settings["reads"] == "local")
		},
		Rules: []protocols.RuleChange{
			{Name: "no election restriction", Mutant: "raft-votes-for-any-log", Harm: protocols.HarmLostEntry},
			{Name: "vote for the longest log", Mutant: "raft-votes-for-longest-log", Harm: protocols.HarmLostEntry},
			{Name: "commit by counting replicas", Mutant: "raft-commits-old-terms", Parameters: "batch=1", Harm: protocols.HarmLostEntry},
			{Name: "forget the vote in a restart", Mutant: "raft-vote-not-persisted", Harm: protocols.HarmTwoLeaders, Needs: restarts},
			{Name: "lose the last entry in a restart", Mutant: "raft-restart-drops-entry", Harm: protocols.HarmLostEntry, Needs: restarts},
			{
				Name: "truncate without a conflict", Mutant: "raft-truncates-without-conflict", Harm: protocols.HarmLostEntry,
				Needs: []protocols.RunEvent{protocols.WriteEvents, protocols.HeartbeatEvents, protocols.LateMessageEvents},
			},
			{Name: "reads without a quorum", Mutant: "raft-leader-reads-alone", Harm: protocols.HarmStaleRead},
		},
	}
}

// sketchedDisk returns the disk of a server with the given log, term and vote. Its entries write a key that no
// client of a question uses.
func sketchedDisk(s protocols.Sketch) protocols.Disk {
	disk := protocols.Disk{First: 1}
	var last Position
	for _, e := range s.Log {
		write := kv.Command{Op: kv.Put, Key: "y", Value: e.DistinctValue()}
		disk.Log = append(disk.Log, Entry{At: Position{e.Term, e.Index}, PrevTerm: last.Term, Value: Command{Command: write}})
		last = Position{e.Term, e.Index}
	}
	disk.Meta = Meta{Term: s.Term, VotedFor: Server{Node: s.Vote}, LogTerm: last.Term}
	return disk
}

// resume restores what a server keeps only in memory: its commit index, and its leadership.
func resume(node protocols.Node, all []protocols.Sketch, out *protocols.Effects) {
	n := node.(*Node)
	s := &all[n.Self.Node-1]
	n.commitTo(0, s.Committed, out)
	if !s.Leads {
		return
	}
	last := n.Log.last()
	if last.Term < n.Meta.Term {
		n.Role = Candidate
		n.becomeLeader(0, out)
	} else {
		n.resumeLeadership(out)
	}
	n.progressOf(n.Self.Node).Match = last.Index
	for _, id := range s.AckedBy {
		for _, e := range all[id-1].Log {
			if n.Log.matches(Position{e.Term, e.Index}) {
				n.progressOf(id).Match = e.Index
			}
		}
	}
}

// resumeLeadership makes the node the leader of its term, in which it has already appended entries.
func (n *Node) resumeLeadership(out *protocols.Effects) {
	n.becomeRole(Leader, out)
	last := n.Log.last()
	beforeTerm, _ := n.Log.findConflictByTerm(Position{last.Term - 1, last.Index})
	n.Leader = n.Self.Node
	n.Leadership.NoopIndex = beforeTerm.Index + 1
	for i := range n.Peers {
		n.Peers[i].Next = last.Index + 1
	}
	out.CancelTimer(electionTimer)
	out.SetTimer(heartbeatTimer, n.Options.Tick, n.Options.Tick)
}
