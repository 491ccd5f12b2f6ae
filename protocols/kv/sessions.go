package kv

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
)

// Sessions wraps a state machine and remembers each client's last result, so that a retried request
// is not executed again. A client has one request in flight at a time, so one result suffices. A
// node that embeds a Sessions implements protocols.ResultCache.
type Sessions struct {
	// Limit is the maximum number of open sessions. It must be at least 1, and the same on all
	// replicas.
	Limit int
	// Open holds the open sessions, from the least to the most recently used.
	Open []Session `cost:"client"`
	// Ended holds the ended sessions that are still remembered, sorted by client.
	Ended []EndedSession `cost:"client"`
	// Forgotten is the highest client ID that has been dropped from Ended. A client whose ID is at
	// most Forgotten, and who is in neither Open nor Ended, is treated as having an expired
	// session.
	Forgotten protocols.ClientID
	// Machine is the wrapped state machine.
	Machine protocols.StateMachine
	// Initial is the snapshot of Machine before the first command. It need not be empty.
	Initial protocols.Record
}

const (
	// SessionLimit is the default for the maximum number of open client sessions.
	SessionLimit = 1024
	// EndedPerSession is the number of ended sessions that are remembered for each session that may be
	// open.
	EndedPerSession = 8
)

// Session is the state of one open client session.
type Session struct {
	// Client is the client that owns the session.
	Client protocols.ClientID
	// Request is the number of the client's last executed request.
	Request uint64
	// Result is the result of the client's last executed request.
	Result protocols.Result
}

// EndedSession records that a session has ended, so that its requests are not executed again.
type EndedSession struct {
	// Client is the client that owned the session.
	Client protocols.ClientID
	// Request is the number of the last request that was executed in the session.
	Request uint64
}

// NewSessions wraps a state machine with client sessions, so that a retried request is executed
// only once. The caller must not use the state machine directly afterwards.
func NewSessions(machine protocols.StateMachine) *Sessions {
	return &Sessions{Limit: SessionLimit, Machine: machine, Initial: machine.Snapshot()}
}

// SessionsFromConfig returns the state machine from a node's configuration, wrapped with client
// sessions so that retried requests are executed only once. r reads the configuration. If the
// configuration has no state machine or an invalid list of members, an error is recorded in r.
func SessionsFromConfig(r *protocols.ParameterReader) Sessions {
	r.Require(protocols.ValidMembers(r.Voters(), r.Nodes), "the members %v are not some of the nodes %v in increasing order", r.Voters(), r.Nodes)
	r.Require(r.Machine != nil, "a state machine is needed")
	if r.Err != nil {
		return Sessions{}
	}
	return *NewSessions(r.Machine)
}

// StateMachine returns the wrapped state machine, without the client sessions. A node that embeds
// Sessions thereby lets the checkers compare its state with other replicas.
func (s *Sessions) StateMachine() protocols.StateMachine { return s.Machine }

// find returns the index in Open of a client's session, or -1 if it has none. The search starts at
// the end, where the active clients are; with a thousand of them it takes about a microsecond.
func (s *Sessions) find(client protocols.ClientID) int {
	at := len(s.Open) - 1
	for at >= 0 && s.Open[at].Client != client {
		at--
	}
	return at
}

// Apply executes a client's command at most once. request is the client's sequence number for the
// command, and fresh is true if this call executed it. A retry of the client's last request returns
// the stored result. For an older request, or one whose session has ended, the result is nil and
// the node must not answer the client.
//
// Two kinds of command are special. A membership change is recorded in the session, but not passed
// to the state machine. A command with client ID 0, such as Expire, comes from a server and is
// always executed.
func (s *Sessions) Apply(
	client protocols.ClientID, request uint64, command protocols.Command,
) (result protocols.Result, fresh bool) {
	if expire, ok := command.(Expire); ok && client == 0 {
		s.expire(expire)
		return nil, true
	}
	if result, found, expired := s.CachedResult(client, request); found || expired {
		return result, false
	}
	if _, ok := command.(protocols.Reconfigure); !ok {
		result = s.Machine.Apply(command)
	}
	switch {
	case client == 0:
	case SizeOf(result) > MaxCachedResult:
		s.storeResult(client, request, Result{Error: ResultTooLarge})
	default:
		s.storeResult(client, request, result)
	}
	return result, true
}

// MaxCachedResult is the size in bytes of the largest result that is stored for retries. Every
// replica and every snapshot holds one result for each client.
const MaxCachedResult = 64 << 10

// ResultTooLarge is the Result.Error that answers a retry of an executed request whose result was
// too large to store.
const ResultTooLarge = "the request was executed, and its result was too large to be kept"

// Remember stores the result of a client's request for later retries. It is for a request that the
// consensus protocol executed itself, without passing it to the state machine. The result may be
// nil.
func (s *Sessions) Remember(client protocols.ClientID, request uint64, result protocols.Result) {
	if _, found, expired := s.CachedResult(client, request); client != 0 && !found && !expired {
		s.storeResult(client, request, result)
	}
}

// CachedResult looks up a client's request by its sequence number, to detect a retry. Only the
// result of each client's last executed request is stored; if this is that request, CachedResult
// returns the result and found is true. expired is true if the request is too old: it may have been
// executed, but its result is gone and it will not be executed again. If both are false, the
// request is new.
func (s *Sessions) CachedResult(
	client protocols.ClientID, request uint64,
) (result protocols.Result, found, expired bool) {
	if client == 0 {
		return nil, false, false
	}
	if at := s.find(client); at >= 0 {
		session := &s.Open[at]
		if request == session.Request {
			return session.Result, true, false
		}
		return nil, false, request < session.Request
	}
	if at, ended := FindEnded(s.Ended, client); ended {
		return nil, false, request <= s.Ended[at].Request
	}
	return nil, false, client <= s.Forgotten
}

// SessionEnded reports whether a request can no longer be executed because the client's session has
// ended. A node that receives such a request refuses it with protocols.SessionExpired and does not
// propose it. The refusal says nothing about earlier copies of the request, which may have been
// executed.
func (s *Sessions) SessionEnded(client protocols.ClientID, request uint64) bool {
	_, _, expired := s.CachedResult(client, request)
	return expired && s.find(client) < 0
}

// Query executes a read-only command on the state machine. Reads need no deduplication, so no
// client session is involved. The second result is false if the command is not read-only.
func (s *Sessions) Query(command protocols.Command) (protocols.Result, bool) {
	return s.Machine.Query(command)
}

// storeResult records the client's last result, and makes its session the most recently used.
func (s *Sessions) storeResult(client protocols.ClientID, request uint64, result protocols.Result) {
	if at := s.find(client); at >= 0 {
		s.Open = slices.Delete(s.Open, at, at+1)
	} else if len(s.Open) >= max(s.Limit, 1) {
		s.end(0)
	}
	if at, ended := FindEnded(s.Ended, client); ended {
		s.Ended = slices.Delete(s.Ended, at, at+1)
	}
	s.Open = append(s.Open, Session{Client: client, Request: request, Result: result})
}

// end closes the client session s.Open[index], and remembers its last request number so that
// retries are not executed again. If too many closed sessions are then remembered, the one with the
// lowest client ID is dropped: IDs increase over time, so that client is the least likely to
// return.
func (s *Sessions) end(index int) {
	session := s.Open[index]
	s.Open = slices.Delete(s.Open, index, index+1)
	at, _ := FindEnded(s.Ended, session.Client)
	s.Ended = slices.Insert(s.Ended, at, EndedSession{Client: session.Client, Request: session.Request})
	if len(s.Ended) > EndedPerSession*max(s.Limit, 1) {
		s.Forgotten = max(s.Forgotten, s.Ended[0].Client)
		s.Ended = s.Ended[1:] // The next Insert that needs more capacity releases the old array.
	}
}

// FindEnded looks for a client in a list of client sessions that have ended, which is sorted by
// client ID. It returns the index of the client's session and true. If the list has no such
// session, it returns the index at which one would be inserted, and false.
func FindEnded(sessions []EndedSession, client protocols.ClientID) (at int, found bool) {
	return slices.BinarySearchFunc(sessions, client, func(e EndedSession, client protocols.ClientID) int {
		return cmp.Compare(e.Client, client)
	})
}

// sessionsSnapshot is a snapshot of a replicated state machine together with its client sessions,
// open and ended.
type sessionsSnapshot struct {
	Open  []Session
	Ended []EndedSession
	// Forgotten is the highest client ID that was dropped from the list Ended to keep that list
	// short.
	Forgotten protocols.ClientID
	// Machine is the snapshot of the wrapped state machine.
	Machine protocols.Record
}

// Snapshot returns a copy of the sessions and of the state machine's state.
func (s *Sessions) Snapshot() protocols.Record {
	return sessionsSnapshot{
		Open: append([]Session{}, s.Open...), Ended: slices.Clone(s.Ended), Forgotten: s.Forgotten, Machine: s.Machine.Snapshot(),
	}
}

// Restore replaces the sessions and the state machine's state with those of a snapshot. If the
// snapshot is nil, it restores the initial state. It panics if the record did not come from
// Sessions.Snapshot.
func (s *Sessions) Restore(snapshot protocols.Record) {
	kept := sessionsSnapshot{Machine: s.Initial}
	if snapshot != nil {
		kept = snapshot.(sessionsSnapshot)
	}
	s.Open = nil
	s.Ended = slices.Clone(kept.Ended)
	s.Forgotten = kept.Forgotten
	for _, k := range kept.Open {
		s.storeResult(k.Client, k.Request, k.Result)
	}
	s.Machine.Restore(kept.Machine)
}
