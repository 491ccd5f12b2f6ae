package resource

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Like a kv.Sessions, a participant remembers its answers to a limited number of
// clients. It ends the sessions whose last request began longest ago, an eighth of them at
// a time. For an ended session the request number is kept: a retry of that request is
// refused (protocols.SessionExpired), and never executed a second time.

// repeated returns what the client's session knows of a request. A read-only request is
// executed again.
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

// ended returns what is known of a request from a client without a session.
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

// remember keeps the answer to a client's request, if it is the client's last.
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
		return // a session could begin too low
	}
	if !open && len(s.Sessions) >= kv.SessionLimit {
		s.endOldest()
	}
	s.Sessions[branch.Client] = Session{
		Number: branch.Number, Transaction: branch.Transaction, Begun: branch.Begun, Results: branch.Results, Refusal: refusal,
	}
}

// endOldest ends an eighth of the sessions. If too many numbers are then kept, it drops
// those of the lowest clients, which came first and are unlikely to return.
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
