package zookeeper

import (
	"slices"

	"quorumlab/protocols"
)

// Every voter must be able to hold the tree, so the leader puts the least of their limits into each batch. Servers report
// to all others, so that each can name the voter that sets the quota. Neither an observer nor an absent voter has a say.

// ReportQuota tells another server the sender's Options.TreeQuota.
type ReportQuota struct {
	// Bytes is that quota, or 0 for none.
	Bytes int64
}

// Quota is the limit of tree.Tree.Bytes.
type Quota struct {
	// Bytes is the limit, or 0 for none.
	Bytes int64
	// Voter is the server that has room for no more.
	Voter protocols.NodeID
}

// ReportedQuota is what a server remembers of a ReportQuota.
type ReportedQuota struct {
	ReportQuota
	// Age is the number of reports that have been due since.
	Age int
}

const (
	// quotaReportTicks is the time between two reports.
	quotaReportTicks = 20
	// maxQuotaReportAge is the number of reports that a server may miss before it counts as absent.
	maxQuotaReportAge = 3
)

// reportQuota is called at each tick with a leader.
func (s *Server) reportQuota(out *protocols.Effects) {
	if s.Options.TreeQuota == 0 && len(s.Quotas) == 0 {
		return
	}
	if s.TicksSinceQuotaReport == 0 {
		if s.Options.TreeQuota > 0 {
			out.SendOthers(s.Self, s.Servers, ReportQuota{Bytes: s.Options.TreeQuota})
		}
		for _, id := range s.Servers {
			if report, isKnown := s.Quotas[id]; isKnown && report.Age < maxQuotaReportAge {
				report.Age++
				s.Quotas[id] = report
			} else {
				delete(s.Quotas, id)
			}
		}
	}
	s.TicksSinceQuotaReport = (s.TicksSinceQuotaReport + 1) % quotaReportTicks
}

// Quota returns the least limit of the voters that are present, as far as this server knows.
func (s *Server) Quota() Quota {
	var least Quota
	consider := func(id protocols.NodeID, bytes int64) {
		if bytes > 0 && (least.Bytes == 0 || bytes < least.Bytes || bytes == least.Bytes && id < least.Voter) {
			least = Quota{Bytes: bytes, Voter: id}
		}
	}
	for _, id := range s.Members {
		consider(id, s.Quotas[id].Bytes)
	}
	if least.Bytes == 0 || slices.Contains(s.Members, s.Self) {
		consider(s.Self, s.Options.TreeQuota)
	}
	return least
}

// maxRefusalLead lets Server.MostRefused forget an earlier incident.
const maxRefusalLead = 1000

// countQuotaRefusal counts a write that the tree's quota has refused. A client that has filled the tree usually goes on trying.
func (s *Server) countQuotaRefusal(session int64) {
	s.QuotaRefusals++
	if s.MostRefusedLead == 0 {
		s.MostRefused = session
	}
	if session == s.MostRefused {
		s.MostRefusedLead = min(s.MostRefusedLead+1, maxRefusalLead)
	} else {
		s.MostRefusedLead--
	}
}
