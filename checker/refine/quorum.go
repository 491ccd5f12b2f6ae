package refine

import (
	"slices"

	"quorumlab/protocols/zab"
)

// This file has the specification's IsQuorum, based on the configurations that the history
// decides: until one is known to be committed, a quorum needs a majority of both it and the
// previous one. A member counts only with the disk that it votes with.

// configure takes note of a transaction that is new in the history.
func (s *Server) configure(t *Txn) {
	if t.Members != nil && t.Zxid > s.Active.Zxid {
		s.Later = append(s.Later, *t)
	}
}

// activate makes a configuration the active one.
func (s *Server) activate(c Txn) {
	if c.Zxid < s.Active.Zxid {
		return
	}
	s.Active = c
	s.Later = slices.DeleteFunc(s.Later, func(t Txn) bool { return t.Zxid <= c.Zxid })
	if len(s.Later) == 0 {
		s.Later = nil
	}
}

// configurations returns the active configuration and, unless it is nil, the one
// that is pending. A configuration is proposed only when the one before it is
// committed.
func (s *Server) configurations() (active, pending *Txn) {
	switch n := len(s.Later); n {
	case 0:
		return &s.Active, nil
	case 1:
		return &s.Active, &s.Later[0]
	default:
		return &s.Later[n-2], &s.Later[n-1]
	}
}

// backed reports whether a majority of a configuration backs something.
func (s *Server) backed(c *Txn, backs func(position int) bool) bool {
	count := 0
	for i, id := range c.Members {
		var disk zab.Disk
		if c.Disks != nil {
			disk = zab.Disk(c.Disks[i])
		}
		if at, ok := s.position(id); ok && s.disk(at) == disk && backs(at) {
			count++
		}
	}
	return 2*count > len(c.Members)
}

// disk returns a server's disk, as a leader knows it.
func (s *Server) disk(position int) zab.Disk {
	if s.Nodes[position] == s.Self {
		return s.Disk
	}
	return s.Reign.Peers[position].Disk
}

// quorum reports whether a quorum backs something.
func (s *Server) quorum(backs func(position int) bool) bool {
	active, pending := s.configurations()
	return s.backed(active, backs) && (pending == nil || s.backed(pending, backs))
}
