package kv

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
)

// Sessions is a state machine with the last answer of each of its clients. A
// client has one request under way at a time, so one answer suffices (Ongaro,
// "Consensus: Bridging Theory and Practice", section 6.3). A node that embeds it
// is a protocols.ResultCache.
type Sessions struct {
	// Limit is the number of sessions that are open at once, at least 1, and the same on
	// all replicas. In addition, the numbers of at most EndedPerSession times as many ended
	// sessions are kept.
	Limit int
	// Open holds the sessions, first the one whose last command was applied longest ago.
	Open []Kept
	// Ended holds what is left of sessions that ended, sorted by client.
	Ended []Ended
	// Forgotten is the highest client whose ended session has left no trace.
	Forgotten protocols.ClientID
	Machine   protocols.StateMachine
	// Origin is the snapshot of the machine before the first command: it need
	// not be empty.
	Origin protocols.Record
}

// The limits of a Sessions that New returns.
const (
	SessionLimit    = 1024
	EndedPerSession = 8
)

// Kept is an open session: the result of a client's last request.
type Kept struct {
	Client  protocols.ClientID
	Request uint64
	Result  protocols.Result
}

// Ended is what is left of a session that ended: no request of the client up
// to this one is executed any more.
type Ended struct {
	Client  protocols.ClientID
	Request uint64
}

// New wraps a state machine, which the Sessions owns from then on. A log must be
// applied with one limit throughout, by all replicas and in all their lives.
func New(machine protocols.StateMachine) *Sessions {
	return &Sessions{Limit: SessionLimit, Machine: machine, Origin: machine.Snapshot()}
}

// Read wraps the state machine of a configuration, as New does, and requires valid members.
func Read(r *protocols.ParameterReader) Sessions {
	r.Require(protocols.ValidMembers(r.Voters(), r.Nodes), "the members %v are not some of the nodes %v in increasing order", r.Voters(), r.Nodes)
	if r.Require(r.Machine != nil, "a state machine is needed"); r.Err != nil {
		return Sessions{}
	}
	return *New(r.Machine)
}

// StateMachine returns the state machine, as protocols.Replica asks.
func (s *Sessions) StateMachine() protocols.StateMachine { return s.Machine }

// find returns the index of a client's open session, -1 if it has none. Active clients are
// near the end. Even if a thousand take turns, Apply takes little more than a microsecond.
func (s *Sessions) find(client protocols.ClientID) int {
	at := len(s.Open) - 1
	for at >= 0 && s.Open[at].Client != client {
		at--
	}
	return at
}

// Apply executes a client's command unless its request may have been executed before, and
// reports whether it did so now. A repetition of the client's last request returns the
// first result. If the request is over (see Answered) the result is nil, and the command's
// fate is unknown: nobody may be told anything based on it.
//
// A protocols.Reconfigure is the protocol's to execute: its result is nil.
//
// Client 0 is nobody: its commands have no session and are always executed. An Expire is
// executed only for client 0; from any other client it is an ordinary command.
func (s *Sessions) Apply(
	client protocols.ClientID, request uint64, command protocols.Command,
) (result protocols.Result, fresh bool) {
	if expire, ok := command.(Expire); ok && client == 0 {
		s.expire(expire)
		return nil, true
	}
	if result, answered, over := s.CachedResult(client, request); answered || over {
		return result, false
	}
	if _, ok := command.(protocols.Reconfigure); !ok {
		result = s.Machine.Apply(command)
	}
	switch {
	case client == 0:
	case SizeOf(result) > answerMost:
		s.keep(client, request, Result{Error: Unkept})
	default:
		s.keep(client, request, result)
	}
	return result, true
}

// answerMost is the maximum size in bytes of an answer kept for retries. Each client has
// one at each replica, and in each snapshot.
const answerMost = 64 << 10

// Unkept is the Error of the answer to a request that was executed before, with a result too large to
// be kept.
const Unkept = "the request was executed, and its result was too large to be kept"

// Remember keeps an answer that was found without the state machine, which may be nil.
func (s *Sessions) Remember(client protocols.ClientID, request uint64, result protocols.Result) {
	if _, answered, over := s.CachedResult(client, request); client != 0 && !answered && !over {
		s.keep(client, request, result)
	}
}

// CachedResult returns the result of a client's request if it was executed and is the client's
// last. Over means that the request will never be executed from now on, and that its
// result, if it ever had one, is lost: a later request of that client was executed, so that
// nobody waits for this one any more, or its session is gone (see Gone). Once over, a
// request is over for good.
func (s *Sessions) CachedResult(
	client protocols.ClientID, request uint64,
) (result protocols.Result, answered, over bool) {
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

// Gone reports whether a request is over because the client's session is. A node that
// receives such a request refuses it (protocols.SessionExpired), and so does nothing because
// of it. It may say so only then: if it or another node has already passed the request on,
// an earlier copy may have been executed.
func (s *Sessions) Gone(client protocols.ClientID, request uint64) bool {
	_, _, over := s.CachedResult(client, request)
	return over && s.find(client) < 0
}

// Query answers a read-only command; for any other command it reports false and changes
// nothing. It touches no session.
func (s *Sessions) Query(command protocols.Command) (protocols.Result, bool) {
	return s.Machine.Query(command)
}

// keep makes an answer the client's last, and the client's session the newest.
func (s *Sessions) keep(client protocols.ClientID, request uint64, result protocols.Result) {
	if at := s.find(client); at >= 0 {
		s.Open = slices.Delete(s.Open, at, at+1)
	} else if len(s.Open) >= max(s.Limit, 1) {
		s.end(0)
	}
	if at, ended := FindEnded(s.Ended, client); ended {
		s.Ended = slices.Delete(s.Ended, at, at+1)
	}
	s.Open = append(s.Open, Kept{Client: client, Request: request, Result: result})
}

// end closes the session Open[index], and keeps its number. If there are too many numbers, the
// lowest client's is dropped: clients are numbered as they come, so it is the least likely
// to return.
func (s *Sessions) end(index int) {
	session := s.Open[index]
	s.Open = slices.Delete(s.Open, index, index+1)
	at, _ := FindEnded(s.Ended, session.Client)
	s.Ended = slices.Insert(s.Ended, at, Ended{Client: session.Client, Request: session.Request})
	if len(s.Ended) > EndedPerSession*max(s.Limit, 1) {
		s.Forgotten = max(s.Forgotten, s.Ended[0].Client)
		s.Ended = s.Ended[1:] // the next Insert that does not fit moves it to an array of its own
	}
}

// FindEnded returns a client's index among the ended sessions, or where it would go.
func FindEnded(ended []Ended, client protocols.ClientID) (at int, found bool) {
	return slices.BinarySearchFunc(ended, client, func(e Ended, client protocols.ClientID) int {
		return cmp.Compare(e.Client, client)
	})
}

// SessionsSnapshot is the record that Sessions.Snapshot returns.
type SessionsSnapshot struct {
	// Open holds the open sessions, the oldest first.
	Open      []Kept
	Ended     []Ended
	Forgotten protocols.ClientID
	// Machine is the snapshot of the state machine below.
	Machine protocols.Record
}

// Snapshot returns the machine's state and the sessions, as a SessionsSnapshot
// that later changes do not touch.
func (s *Sessions) Snapshot() protocols.Record {
	return SessionsSnapshot{
		Open: append([]Kept{}, s.Open...), Ended: slices.Clone(s.Ended), Forgotten: s.Forgotten, Machine: s.Machine.Snapshot(),
	}
}

// Restore replaces the machine's state and the sessions by those of a
// snapshot; nil stands for the state before the first command. A record of any
// other type is the caller's error and panics.
func (s *Sessions) Restore(snapshot protocols.Record) {
	kept := SessionsSnapshot{Machine: s.Origin}
	if snapshot != nil {
		kept = snapshot.(SessionsSnapshot)
	}
	s.Open, s.Ended, s.Forgotten = nil, slices.Clone(kept.Ended), kept.Forgotten
	for _, k := range kept.Open {
		s.keep(k.Client, k.Request, k.Result)
	}
	s.Machine.Restore(kept.Machine)
}

// A session ends when its client has been silent for long. Silence is a matter of clocks,
// on which replicas do not agree, so one of them decides: the leader proposes an Expire as
// a command without a client, and the session ends at that position in the log. So an
// Expire never takes effect if its leader is deposed before it is committed.

// Expire is the command that ends sessions.
type Expire struct{ Clients []Idle }

// Idle names a session as it was when its client was last heard. If the client
// has had a later request executed by the time that the Expire is applied, it
// was not idle, and its session goes on.
type Idle struct {
	Client protocols.ClientID
	// Request is the last one executed.
	Request uint64
}

// expireMost bounds the clients of one Expire.
const expireMost = 256

// expire executes an Expire.
func (s *Sessions) expire(e Expire) {
	for _, idle := range e.Clients {
		if at := s.find(idle.Client); at >= 0 && s.Open[at].Request == idle.Request {
			s.end(at)
		}
	}
}

// Activity is what a leader knows of its clients' signs of life. It is not part of the
// replicated state: a new leader begins with the zero value, and so grants every session
// its full time again. It counts the leader's ticks, which are reported to it, and does not
// affect safety.
type Activity struct {
	Now uint64
	// Heard holds the ticks when the clients with a session were last heard.
	Heard map[protocols.ClientID]uint64
}

// Hear takes note of a client's sign of life.
func (a *Activity) Hear(sessions *Sessions, client protocols.ClientID) {
	if sessions.find(client) >= 0 {
		a.hear(client)
	}
}

func (a *Activity) hear(client protocols.ClientID) {
	if a.Heard == nil {
		a.Heard = map[protocols.ClientID]uint64{}
	}
	a.Heard[client] = a.Now
}

// Tick lets one tick pass, and returns an Expire of clients not heard from in the last
// limit ticks, ordered by last applied command, oldest first; false if there are none. They
// then count as heard, so that they are not named again in the next tick, while the Expire
// is in flight.
func (a *Activity) Tick(sessions *Sessions, limit uint64) (Expire, bool) {
	a.Now++
	var expire Expire
	for _, session := range sessions.Open {
		heard, known := a.Heard[session.Client]
		if known && a.Now-heard <= limit {
			continue
		}
		a.hear(session.Client)
		if known {
			expire.Clients = append(expire.Clients, Idle{Client: session.Client, Request: session.Request})
		}
		if len(expire.Clients) == expireMost {
			break
		}
	}
	if len(a.Heard) > len(sessions.Open) || len(expire.Clients) == expireMost { // some may have ended
		maps.DeleteFunc(a.Heard, func(client protocols.ClientID, _ uint64) bool { return sessions.find(client) < 0 })
	}
	return expire, len(expire.Clients) > 0
}

// Types returns a zero value of every type that this package puts where the
// contract says StateMachine, Command, Result, Record or Message. A protocol that
// replicates into a Sessions adds them to its own.
func Types() protocols.Types {
	return protocols.Types{
		"kv.KV":                (*KV)(nil),
		"kv.Command":           Command{},
		"kv.Result":            Result{},
		"kv.Transaction":       Transaction{},
		"kv.TransactionResult": TransactionResult{},
		"kv.Expire":            Expire{},
		"kv.SessionsSnapshot":  SessionsSnapshot{},
		"kv.KVSnapshot":        KVSnapshot{},
		"kv.SessionsPart":      SessionsPart{},
		"kv.KVPart":            KVPart{},
		"kv.Chunk":             Chunk{},
		"kv.Journal":           (*Journal)(nil),
		"kv.JournalPages":      JournalPages{},
		"kv.JournalPagesPart":  JournalPagesPart{},
	}
}
