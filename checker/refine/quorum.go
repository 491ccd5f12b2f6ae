package refine

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zab"
)

// This file implements the specification's IsQuorum for a cluster whose membership changes. While a
// new configuration is not known to be committed, a quorum needs a majority of both that
// configuration and the previous one. A member counts only if it has the disk that the
// configuration names.

// trackConfig is called for each transaction that is appended to the server's history. If the
// transaction changes the membership, it becomes the pending configuration. A leader proposes a
// configuration only after the previous one is committed, so that one becomes active.
func (s *Server) trackConfig(t *Txn) {
	if t.Members == nil || t.Zxid <= s.ActiveConfig.Zxid {
		return
	}
	if s.PendingConfig.Zxid != 0 {
		s.ActiveConfig = s.PendingConfig
	}
	s.PendingConfig = Txn{Zxid: t.Zxid, Members: t.Members, Disks: t.Disks}
}

// activateConfig makes c the active configuration, unless the active one is at least as recent.
func (s *Server) activateConfig(c zab.Configuration) {
	if c.Version <= s.ActiveConfig.Zxid {
		return
	}
	s.ActiveConfig = Txn{Zxid: c.Version, Members: c.Members, Disks: c.Disks}
	if s.PendingConfig.Zxid <= c.Version {
		s.PendingConfig = Txn{}
	}
}

// configurations returns the latest set of voters that is known to be committed, and the proposed
// one after it, or nil. Each is given by its reconfiguration transaction.
func (s *Server) configurations() (active, pending *Txn) {
	if s.PendingConfig.Zxid == 0 {
		return &s.ActiveConfig, nil
	}
	return &s.ActiveConfig, &s.PendingConfig
}

// votingDisk returns the disk with which the member t.Members[memberIndex] votes.
func (t *Txn) votingDisk(memberIndex int) zab.DiskID {
	if t.Disks == nil {
		return 0
	}
	return zab.DiskID(t.Disks[memberIndex])
}

// hasVoter reports whether the configuration t gives a vote to the node with the given disk.
func (t *Txn) hasVoter(id protocols.NodeID, disk zab.DiskID) bool {
	i := slices.Index(t.Members, id)
	return i >= 0 && t.votingDisk(i) == disk
}

// isVoter reports whether the server has a vote in the active or in the pending configuration.
func (s *Server) isVoter() bool {
	return s.ActiveConfig.hasVoter(s.Self, s.Disk) || s.PendingConfig.hasVoter(s.Self, s.Disk)
}

// hasMajority reports whether the predicate supports is true for a majority of the voters that c, a
// membership change, lists. The predicate receives a voter's index in s.Nodes. c names each voter
// together with the ID of its disk, and a voter whose disk has since been replaced does not count.
func (s *Server) hasMajority(c *Txn, supports func(position int) bool) bool {
	count := 0
	for i, id := range c.Members {
		if at, ok := s.indexOf(id); ok && s.diskOf(at) == c.votingDisk(i) && supports(at) {
			count++
		}
	}
	return 2*count > zab.Configuration{Members: c.Members, Disks: c.Disks}.VoterCount()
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

// checkReconfiguration checks that the leader may propose t, a transaction that changes the
// membership. The previous change must be committed, and a member may get its vote back with a new
// disk only after that disk has received the leader's history.
func (x *stepChecker) checkReconfiguration(t *Txn, did effectDescription) {
	if x.PendingConfig.Zxid != 0 {
		x.deviate(LeaderProcessRequest, did, i18n.New("refine.why.config-pending", "Zxid", x.PendingConfig.Zxid))
	}
	for i, id := range t.Members {
		at, known := x.indexOf(id)
		disk := t.votingDisk(i)
		if !known || !slices.Contains(x.ActiveConfig.Members, id) || x.ActiveConfig.hasVoter(id, disk) {
			continue
		}
		if x.diskOf(at) != disk || id != x.Self && x.Leader.Peers[at].Stage != ReceivedACKLD {
			x.deviate(LeaderProcessRequest, did, i18n.New("refine.why.disk-not-synchronized", "Node", x.nodeName(id)))
		}
	}
}

// checkSnapshotConfig checks the configuration c of a snapshot up to zxid z. It must not be older
// than a membership change that the snapshot includes.
func (x *stepChecker) checkSnapshotConfig(c zab.Configuration, z zab.Zxid, action Action, did effectDescription) {
	if active := x.ActiveConfig.Zxid; c.Version < active && active <= z && x.hasTxn(active) {
		x.deviate(action, did, i18n.New("refine.why.snapshot-lacks-config", "Zxid", active))
	}
}

// checkMembershipChange checks a node's report that it uses a new configuration of voters. The
// configuration must match the node's transaction log. It must also be committed: the node has
// delivered it, or has learned so from its disk, an election message or a snapshot.
func (x *stepChecker) checkMembershipChange(note *protocols.Note) {
	version := zab.Zxid(note.Slot)
	now, _ := note.Value.(protocols.Reconfigure)
	did := func() i18n.Message { return i18n.New("refine.did.configure", "Members", now.Members, "Zxid", version) }
	committed := max(x.LastCommitted, x.ActiveConfig.Zxid)
	switch e := x.event.(type) {
	case protocols.Recovered:
		meta, _ := e.Disk.Meta.(zab.Meta)
		committed = max(committed, meta.ConfigVersion)
	case protocols.Received:
		switch m := e.Message.(type) {
		case zab.Notification:
			committed = max(committed, m.Configuration.Version)
		case zab.SnapPart: // The leader may know of a change that it has not delivered.
			committed = version
		case zab.RepairReply:
			if x.repairedUpTo != 0 {
				committed = version
			}
		}
	}
	switch {
	case version > committed:
		x.deviate(LeaderProcessACK, did, i18n.New("refine.why.config-not-committed"))
	case x.PendingConfig.Zxid == version && !slices.Equal(x.PendingConfig.Members, now.Members) && !x.Electing:
		x.deviate(LeaderProcessRequest, did, i18n.New("refine.why.different-members", "Members", x.PendingConfig.Members))
	}
	x.activateConfig(zab.Configuration{Version: version, Members: now.Members, Disks: now.Disks})
}
