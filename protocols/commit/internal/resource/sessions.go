package resource

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Like kv.Sessions, a participant remembers its answers to a limited number of clients. When the
// table is full, the eighth of the sessions whose last requests are oldest expire. The participant
// keeps the request number of an expired session, so that it can refuse a retry with
// protocols.SessionExpired instead of executing the request again.

// CheckDuplicate keeps a client's write from being executed twice. If r is a retry, or is older
// than its client's latest request, it returns the answer to give instead of executing r, and true.
// It returns false for a new request and for any read-only one.
func (s *Store) CheckDuplicate(r *Request) (ExecResult, bool) {
	if r.Client == 0 || r.IsReadOnly() {
		return ExecResult{}, false
	}
	session, open := s.Sessions[r.Client]
	switch {
	case !open:
		return s.checkExpired(r)
	case r.RequestNumber > session.RequestNumber:
		return ExecResult{}, false
	case r.RequestNumber < session.RequestNumber:
		return ExecResult{Vote: No, Superseded: true}, true
	}
	return ExecResult{Vote: No, Duplicate: true, Results: session.Results, Refusal: session.Refusal, Reply: session.Reply}, true
}

// checkExpired handles a request r whose client has no open session. It returns a NO vote and true
// if r may have been executed in a session that has since expired, and so must not be executed
// again.
func (s *Store) checkExpired(r *Request) (ExecResult, bool) {
	at, known := kv.FindEnded(s.ExpiredSessions, r.Client)
	switch {
	case known && r.RequestNumber < s.ExpiredSessions[at].Request:
		return ExecResult{Vote: No, Superseded: true}, true
	case known && r.RequestNumber == s.ExpiredSessions[at].Request, !known && r.Client <= s.MaxForgottenClient:
		return ExecResult{Vote: No, Refusal: protocols.SessionExpired}, true
	}
	return ExecResult{}, false
}

// updateSession stores the outcome of a transaction in its client's session, so that a retry gets
// the same answer. The parameter branch is this node's part of the transaction. refusal is the
// reason for an abort, or "" for a commit. Nothing is stored if the client has made a later
// request.
func (s *Store) updateSession(branch *Branch, refusal string) {
	session, open := s.Sessions[branch.Client]
	if branch.Client == 0 || branch.RequestNumber < session.RequestNumber {
		return
	}
	if at, known := kv.FindEnded(s.ExpiredSessions, branch.Client); known {
		if branch.RequestNumber < s.ExpiredSessions[at].Request {
			return
		}
		s.ExpiredSessions = slices.Delete(s.ExpiredSessions, at, at+1)
	} else if !open && branch.Client <= s.MaxForgottenClient {
		return // The client's last request number is forgotten, and may be higher than this one.
	}
	if !open && len(s.Sessions) >= kv.SessionLimit {
		s.expireOldestSessions()
	}
	s.LastSerial++
	s.Sessions[branch.Client] = Session{
		RequestNumber: branch.RequestNumber, Transaction: branch.Transaction, StartTime: branch.StartTime,
		Results: branch.Results, Refusal: refusal, Reply: branch.Reply, Serial: s.LastSerial,
	}
}

// expireOldestSessions frees memory by expiring the oldest eighth of the client sessions. Of each
// it keeps only the last request number, in s.ExpiredSessions. If that list grows too long, it
// drops the lowest client IDs, which belong to the oldest clients.
func (s *Store) expireOldestSessions() {
	clients := slices.SortedFunc(maps.Keys(s.Sessions), func(x, y protocols.ClientID) int {
		a := s.Sessions[x]
		b := s.Sessions[y]
		return cmp.Or(cmp.Compare(a.Serial, b.Serial), cmp.Compare(a.StartTime, b.StartTime), cmp.Compare(x, y))
	})
	for _, client := range clients[:kv.SessionLimit/8] {
		at, _ := kv.FindEnded(s.ExpiredSessions, client)
		s.ExpiredSessions = slices.Insert(s.ExpiredSessions, at, kv.EndedSession{Client: client, Request: s.Sessions[client].RequestNumber})
		delete(s.Sessions, client)
	}
	if spare := len(s.ExpiredSessions) - kv.EndedPerSession*kv.SessionLimit; spare > 0 {
		s.MaxForgottenClient = max(s.MaxForgottenClient, s.ExpiredSessions[spare-1].Client)
		s.ExpiredSessions = slices.Delete(s.ExpiredSessions, 0, spare)
	}
}
