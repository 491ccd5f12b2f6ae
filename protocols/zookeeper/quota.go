package zookeeper

import "quorumlab/protocols"

// Every voter must be able to hold the tree, so the leader puts the least of their quotas into each batch. Servers
// report to all others, so that a new leader also knows the quota of a voter that is down. An observer has no say.

// ReportQuota tells another server the sender's Options.TreeQuota.
type ReportQuota struct {
	// Bytes is that quota, or 0 for none.
	Bytes int64
}

// quotaReportTicks is the time between two reports. They are repeated because their receivers may restart.
const quotaReportTicks = 20

// reportQuota is called at each tick with a leader.
func (s *Server) reportQuota(out *protocols.Effects) {
	if s.treeQuota() == 0 { // Otherwise even a server without a quota reports, to replace an earlier one of its own.
		return
	}
	if s.TicksSinceQuotaReport == 0 {
		out.SendOthers(s.Self, s.Members, ReportQuota{Bytes: s.Options.TreeQuota})
	}
	s.TicksSinceQuotaReport = (s.TicksSinceQuotaReport + 1) % quotaReportTicks
}

// treeQuota returns the least quota of this server and the voters, or 0 if none has one.
func (s *Server) treeQuota() int64 {
	least := s.Options.TreeQuota
	for _, id := range s.Members {
		if quota := s.Quotas[id]; quota > 0 && (least == 0 || quota < least) {
			least = quota
		}
	}
	return least
}
