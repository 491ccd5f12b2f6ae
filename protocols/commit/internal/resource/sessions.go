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

// checkDuplicate reports whether the client's session shows that a request must not be executed,
// and if so returns the answer. Read-only requests are always executed again.
func (s *Store) repeated(r *Request) (Outcome, bool) {
	if r.Client == 0 || r.ReadsOnly() {
		return Outcome{}, false
	}
	session, open := s.Sessions[r.Client]
	switch {
	case !open:
		return s.ended(r)
	case r.Number > session.Number:
		return Outcome{}, false
	case r.Number < session.Number:
		return Outcome{Vote: No, Superseded: true}, true
	}
	return Outcome{Vote: No, Earlier: true, Results: session.Results, Refusal: session.Refusal}, true
}

// checkExpired is checkDuplicate for a client that has no open session. It refuses a request that
// may have been executed in a session that has expired.
func (s *Store) ended(r *Request) (Outcome, bool) {
	at, known := kv.FindEnded(s.Ended, r.Client)
	switch {
	case known && r.Number < s.Ended[at].Request:
		return Outcome{Vote: No, Superseded: true}, true
	case known && r.Number == s.Ended[at].Request, !known && r.Client <= s.Forgotten:
		return Outcome{Vote: No, Refusal: protocols.SessionExpired}, true
	}
	return Outcome{}, false
}

// updateSession stores the answer to the branch's client request in the client's session, unless
// the client has made a later request.
func (s *Store) remember(branch *Branch, refusal string) {
	session, open := s.Sessions[branch.Client]
	if branch.Client == 0 || branch.Number < session.Number {
		return
	}
	if at, known := kv.FindEnded(s.Ended, branch.Client); known {
		if branch.Number < s.Ended[at].Request {
			return
		}
		s.Ended = slices.Delete(s.Ended, at, at+1)
	} else if !open && branch.Client <= s.Forgotten {
		return // The client's last request number is forgotten, and may be higher than this one.
	}
	if !open && len(s.Sessions) >= kv.SessionLimit {
		s.endOldest()
	}
	s.Sessions[branch.Client] = Session{
		Number: branch.Number, Transaction: branch.Transaction, Begun: branch.Begun, Results: branch.Results, Refusal: refusal,
	}
}

// expireOldestSessions expires the oldest eighth of the sessions. If the list of expired sessions
// then is too long, the function drops the lowest client IDs, which were assigned first and are
// least likely to return.
func (s *Store) endOldest() {
	clients := slices.SortedFunc(maps.Keys(s.Sessions), func(x, y protocols.ClientID) int {
		return cmp.Or(cmp.Compare(s.Sessions[x].Begun, s.Sessions[y].Begun), cmp.Compare(x, y))
	})
	for _, client := range clients[:kv.SessionLimit/8] {
		at, _ := kv.FindEnded(s.Ended, client)
		s.Ended = slices.Insert(s.Ended, at, kv.Ended{Client: client, Request: s.Sessions[client].Number})
		delete(s.Sessions, client)
	}
	if spare := len(s.Ended) - kv.EndedPerSession*kv.SessionLimit; spare > 0 {
		s.Forgotten = max(s.Forgotten, s.Ended[spare-1].Client)
		s.Ended = slices.Delete(s.Ended, 0, spare)
	}
}
