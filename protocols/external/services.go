package external

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"quorumlab/protocols"
)

// Services is the node that hosts Maelstrom's services (doc/services.md). The weak ones use
// their freedom as Maelstrom's do (src/maelstrom/service.clj). Keys and values are canonical
// JSON, and "" is the value of an absent key.
type Services struct {
	Random protocols.Nonce
	// Linearizable is lin-kv, and Timestamp the next answer of lin-tso.
	Linearizable map[string]string
	Timestamp    uint64
	// Sequential has the recent versions of each key of seq-kv, the oldest first. Latest numbers
	// the states of the whole store, and Seen has the state that each client used last.
	Sequential map[string][]Version
	Latest     uint64
	Seen       map[string]uint64
	// Eventual has, for each key of lww-kv, the version at each replica, and Places its index
	// there. Clocks are the replicas' Lamport clocks.
	Eventual [][replicas]Version
	Places   map[string]int
	Clocks   [replicas]uint64
}

// Version is a value with the state, or the timestamp, from which it holds.
type Version struct {
	Since uint64
	Value string
}

const (
	// pastStates is how many states of seq-kv a client may use, the latest included.
	pastStates = 32
	replicas   = 5
)

func isService(name string) bool {
	return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso"
}

func newServices(seed uint64) *Services {
	return &Services{
		Random: protocols.Nonce(seed), Linearizable: map[string]string{},
		Sequential: map[string][]Version{}, Seen: map[string]uint64{}, Places: map[string]int{},
	}
}

// access is a request to a service.
type access struct {
	Type                 string
	ID                   json.RawMessage `json:"msg_id"`
	Key, Value, From, To json.RawMessage
	Create               bool `json:"create_if_not_exists"`
}

// Step implements protocols.Node.
func (s *Services) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	received, is := event.(protocols.Received)
	if !is {
		return
	}
	m := received.Message.(Message)
	var a access
	_ = json.Unmarshal([]byte(m.Body), &a) // a field of the wrong type counts as missing
	var reply string
	switch key := Canonical(a.Key); {
	case m.Dest == "lin-tso" && a.Type == "ts":
		reply = fmt.Sprintf(`{"type":"ts_ok","ts":%d}`, s.Timestamp)
		s.Timestamp++
	case m.Dest == "lin-tso" || a.Type != "read" && a.Type != "write" && a.Type != "cas":
		reply = failure(notSupported, m.Dest+" has no request of type "+a.Type)
	case m.Dest == "lin-kv":
		s.Linearizable[key], reply = a.apply(s.Linearizable[key])
	case m.Dest == "seq-kv":
		reply = s.sequential(m.Src, key, &a)
	default:
		reply = s.eventual(key, &a)
	}
	out.Send(received.From, Message{m.Dest, m.Src, with(reply, "in_reply_to", Canonical(a.ID))})
}

func failure(code int, text string) string {
	return fmt.Sprintf(`{"type":"error","code":%d,"text":%s}`, code, encoded(text))
}

// apply returns the value of a key after a read, write or cas, and the reply.
func (a *access) apply(value string) (after, reply string) {
	switch {
	case a.Type == "write":
		return Canonical(a.Value), `{"type":"write_ok"}`
	case value == "" && (a.Type == "read" || !a.Create):
		return value, failure(keyDoesNotExist, "key does not exist")
	case a.Type == "read":
		return value, `{"type":"read_ok","value":` + value + "}"
	case value != "" && value != Canonical(a.From):
		return value, failure(preconditionFailed, "current value "+value+" is not "+Canonical(a.From))
	}
	return Canonical(a.To), `{"type":"cas_ok"}`
}

// sequential executes a request in a random state between the client's last and the latest. That
// keeps one total order only if it changes nothing there; otherwise it goes to the latest state.
func (s *Services) sequential(client, key string, a *access) string {
	oldest := s.Latest - min(s.Latest, pastStates-1)
	from := max(s.Seen[client], oldest)
	chosen := from + s.below(s.Latest-from+1)
	versions, then, now := s.Sequential[key], "", ""
	for _, v := range versions {
		if now = v.Value; v.Since <= chosen {
			then = v.Value
		}
	}
	if after, reply := a.apply(then); after == then {
		s.Seen[client] = chosen
		return reply
	}
	for len(versions) > 1 && versions[1].Since <= oldest {
		versions = versions[1:]
	}
	after, reply := a.apply(now)
	s.Latest++
	s.Sequential[key], s.Seen[client] = append(versions, Version{s.Latest, after}), s.Latest
	return reply
}

// eventual merges one random replica into another, and executes a request at a third. The
// higher timestamp wins, so a write can be lost to an earlier one.
func (s *Services) eventual(key string, a *access) string {
	from, to, at := s.below(replicas), s.below(replicas), s.below(replicas)
	s.Clocks[to] = max(s.Clocks[to], s.Clocks[from])
	for i := range s.Eventual {
		theirs, ours := &s.Eventual[i][from], &s.Eventual[i][to]
		if cmp.Or(cmp.Compare(theirs.Since, ours.Since), cmp.Compare(theirs.Value, ours.Value)) > 0 {
			*ours = *theirs
		}
	}
	if _, known := s.Places[key]; !known {
		s.Places[key], s.Eventual = len(s.Eventual), append(s.Eventual, [replicas]Version{})
	}
	version := &s.Eventual[s.Places[key]][at]
	after, reply := a.apply(version.Value)
	if after != version.Value || a.Type == "write" {
		s.Clocks[at]++
		*version = Version{s.Clocks[at], after}
	}
	return reply
}

func (s *Services) below(n uint64) uint64 {
	s.Random = protocols.Nonce(scramble(uint64(s.Random)))
	return uint64(s.Random) % n
}
