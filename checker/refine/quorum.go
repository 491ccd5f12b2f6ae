package refine

import (
	"slices"

	"quorumlab/protocols/zab"
)

// This file implements the specification's IsQuorum for a cluster whose membership changes. While a
// new configuration is not known to be committed, a quorum needs a majority of both that
// configuration and the previous one. A member counts only if it has the disk that the
// configuration names.

// trackConfig is called for each transaction that is appended to the server's history. If the
// transaction changes the membership, it is remembered as a proposed configuration.
func (s *Server) trackConfig(t *Txn) {
	if t.Members != nil && t.Zxid > s.ActiveConfig.Zxid {
		s.LaterConfigs = append(s.LaterConfigs, *t)
	}
}

// activateConfig makes the set of voters in the given reconfiguration transaction the active one,
// unless a later one is already active.
func (s *Server) activateConfig(c Txn) {
	if c.Zxid < s.ActiveConfig.Zxid {
		return
	}
	s.ActiveConfig = c
	s.LaterConfigs = slices.DeleteFunc(s.LaterConfigs, func(t Txn) bool { return t.Zxid <= c.Zxid })
	if len(s.LaterConfigs) == 0 {
		s.LaterConfigs = nil
	}
}

// configurations returns the latest set of voters that is known to be committed, and the proposed
// one after it, or nil. Each is given by its reconfiguration transaction. A leader proposes a
// configuration only after the previous one is committed, so all but the last in the history count
// as committed.
func (s *Server) configurations() (active, pending *Txn) {
	switch n := len(s.LaterConfigs); n {
	case 0:
		return &s.ActiveConfig, nil
	case 1:
		return &s.ActiveConfig, &s.LaterConfigs[0]
	default:
		return &s.LaterConfigs[n-2], &s.LaterConfigs[n-1]
	}
}

// hasMajority reports whether the predicate supports is true for a majority of the voters that c, a
// membership change, lists. The predicate receives a voter's index in s.Nodes. c names each voter
// together with the ID of its disk, and a voter whose disk has since been replaced does not count.
func (s *Server) hasMajority(c *Txn, supports func(position int) bool) bool {
	count := 0
	for i, id := range c.Members {
		var disk zab.DiskID
		if c.Disks != nil {
			disk = zab.DiskID(c.Disks[i])
		}
		if at, ok := s.indexOf(id); ok && s.diskOf(at) == disk && supports(at) {
			count++
		}
	}
	return 2*count > len(c.Members)
}

// diskOf returns the ID of the disk of the server s.Nodes[nodeIndex], as far as this leader knows.
// A configuration names a disk for each voter, and a server's vote counts only while it has that
// disk.
func (s *Server) diskOf(nodeIndex int) zab.DiskID {
	if s.Nodes[nodeIndex] == s.Self {
		return s.Disk
	}
	return s.Leader.Peers[nodeIndex].Disk
}

// hasQuorum reports whether supports is true for a majority of the active voters. During a
// membership change, it must also be true for a majority of the proposed voters. supports receives
// a voter's index in s.Nodes.
func (s *Server) hasQuorum(supports func(position int) bool) bool {
	active, pending := s.configurations()
	return s.hasMajority(active, supports) && (pending == nil || s.hasMajority(pending, supports))
}
