package refine

import (
	"slices"

	"quorumlab/protocols/zab"
)

// This file implements the specification's IsQuorum for a cluster whose membership changes. While a
// new configuration is not known to be committed, a quorum needs a majority of both that
// configuration and the previous one. A member counts only if it has the disk that the
// configuration names.

// trackConfig remembers a newly appended transaction as a proposed configuration if it changes the
// membership.
func (s *Server) trackConfig(t *Txn) {
	if t.Members != nil && t.Zxid > s.ActiveConfig.Zxid {
		s.LaterConfigs = append(s.LaterConfigs, *t)
	}
}

// activateConfig makes c the active configuration, unless a later one is already active.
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

// configurations returns the latest configuration that must be committed, and the proposed
// configuration after it, or nil. A leader proposes a configuration only after the previous one is
// committed, so all but the last in the history count as committed.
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

// hasMajority reports whether the predicate `supports` is true for a majority of the members of
// configuration c. The predicate receives a member's index in s.Nodes.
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

// diskOf returns the ID of the disk that the server s.Nodes[position] has, as far as this leader
// knows. A server's vote counts only with the disk that the configuration names.
func (s *Server) diskOf(position int) zab.DiskID {
	if s.Nodes[position] == s.Self {
		return s.Disk
	}
	return s.Leader.Peers[position].Disk
}

// hasQuorum reports whether the predicate `supports` is true for a majority of the active
// configuration, and also of the proposed configuration if there is one. The predicate receives a
// member's index in s.Nodes.
func (s *Server) hasQuorum(supports func(position int) bool) bool {
	active, pending := s.configurations()
	return s.hasMajority(active, supports) && (pending == nil || s.hasMajority(pending, supports))
}
