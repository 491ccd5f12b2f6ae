package zookeeper

import (
	"slices"

	"quorumlab/protocols"
)

// A server of an old build stops at a tree.BatchWithPromises. So no session is promised while such a
// server is running, and strangers get their sessions through the log until it has been upgraded.
//
// The servers find that out when the first stranger comes. Each asks all others at every tick, and takes
// one that sends other messages but no question for old. The leader hears everybody, and so it decides.

// UpgradeQuery says that its sender knows promised sessions, and asks whether all servers do.
type UpgradeQuery struct{}

// UpgradeComplete answers an UpgradeQuery: all servers that are running know promised sessions.
type UpgradeComplete struct{}

// Upgrade is what a server knows about the builds of the others.
type Upgrade struct {
	// IsAsking is true from the first stranger or UpgradeQuery until IsComplete is.
	IsAsking bool
	// IsComplete is true once sessions may be promised.
	IsComplete bool
	// Ticks counts the ticks with a leader for which the server has asked.
	Ticks int
	// LeadingTicks counts the latest of those in which the server itself was the leader.
	LeadingTicks int
	// IsNew has an entry for each server that has sent anything meanwhile, which is true if that included
	// an UpgradeQuery.
	IsNew map[protocols.NodeID]bool
}

const (
	// absentTicks is how long the leader waits for a server from which it hears nothing.
	absentTicks = 10
	// undecidedTicks is how long strangers wait for the leader's decision.
	undecidedTicks = absentTicks + 10
	// resumeTicks replaces it for one who has the password of a session, which must not expire meanwhile.
	resumeTicks = 4
)

// checkUpgrade reports whether sessions may be promised. If that is not known, it begins to ask.
func (s *Server) checkUpgrade() bool {
	u := &s.Upgrade
	if !u.IsComplete && s.Leader == s.Self {
		u.IsComplete = !slices.ContainsFunc(s.Servers, func(id protocols.NodeID) bool {
			isNew, isHeard := u.IsNew[id]
			return id != s.Self && !isNew && (isHeard || u.LeadingTicks < absentTicks)
		})
	}
	u.IsAsking = !u.IsComplete
	return u.IsComplete
}

// isOverdue reports whether the server has asked in vain for so long that a stranger must not wait.
func (u *Upgrade) isOverdue(isResuming bool) bool {
	return u.Ticks >= undecidedTicks || isResuming && u.Ticks >= resumeTicks
}

// askAboutUpgrade is called at each tick with a leader.
func (s *Server) askAboutUpgrade(out *protocols.Effects) {
	if !s.Upgrade.IsAsking || s.checkUpgrade() {
		return
	}
	s.Upgrade.Ticks++
	s.Upgrade.LeadingTicks++
	if s.Leader != s.Self {
		s.Upgrade.LeadingTicks = 0
	}
	for _, id := range s.Servers {
		if id != s.Self {
			out.Send(id, UpgradeQuery{})
		}
	}
}

// recordHeard records that a server has sent a message.
func (u *Upgrade) recordHeard(from protocols.NodeID) {
	if u.IsAsking && !u.IsNew[from] {
		put(&u.IsNew, from, false)
	}
}

// forgetServer is called when the link to a server breaks. An old voter is expected back, but any other
// server may have left for good.
func (s *Server) forgetServer(id protocols.NodeID) {
	if !slices.Contains(s.Members, id) {
		delete(s.Upgrade.IsNew, id)
	}
}

// onUpgradeQuery records that the sender is new, and answers it if all servers are.
func (s *Server) onUpgradeQuery(from protocols.NodeID, out *protocols.Effects) {
	put(&s.Upgrade.IsNew, from, true)
	if s.checkUpgrade() {
		out.Send(from, UpgradeComplete{})
	}
}
