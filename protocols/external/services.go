package external

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/maelstrom"
)

// servicesNode is the node that hosts the built-in services of Jepsen's Maelstrom: three key-value
// stores and a timestamp oracle (doc/services.md in Maelstrom). The weakly consistent stores show
// the same anomalies as Maelstrom's (src/maelstrom/service.clj). Keys and values are canonical
// JSON, and "" is the value of an absent key.
type servicesNode struct {
	// Random is the state of the random number generator.
	Random protocols.Nonce
	// Linearizable holds the contents of the linearizable store, lin-kv.
	Linearizable map[string]string
	// Timestamp is the next reply of the timestamp oracle, lin-tso.
	Timestamp uint64
	// Sequential holds the recent versions of each key of the sequentially consistent store,
	// seq-kv, oldest first.
	Sequential map[string][]keyVersion
	// Latest is the current revision of the sequentially consistent store, seq-kv. Every change
	// increments it.
	Latest uint64
	// LastUsed holds, by client name, the revision of the sequentially consistent store (seq-kv)
	// that the client last read or wrote.
	LastUsed map[string]uint64
	// Eventual holds, for each key of the last-write-wins store (lww-kv), the version at each
	// replica.
	Eventual [][replicas]keyVersion
	// KeyIndex maps a key of the last-write-wins store (lww-kv) to its index in Eventual.
	KeyIndex map[string]int
	// Clocks holds the Lamport clock of each replica of the last-write-wins store, lww-kv.
	Clocks [replicas]uint64
}

// keyVersion is one version of a key's value in Maelstrom's sequentially consistent store (seq-kv)
// or last-write-wins store (lww-kv).
type keyVersion struct {
	// Since is the store's revision (seq-kv) or the Lamport timestamp (lww-kv) of the write.
	Since uint64
	// Value is canonical JSON, or "" if the key is absent.
	Value string
}

const (
	// pastStates is how many recent states of the sequentially consistent store seq-kv a client may
	// read from, the latest included.
	pastStates = 32
	// replicas is the number of replicas of the last-write-wins store lww-kv.
	replicas = 5
)

// newServices returns the node that hosts Maelstrom's built-in key-value stores and timestamp
// oracle. The seed determines which stale values the weakly consistent stores return.
func newServices(seed uint64) *servicesNode {
	return &servicesNode{
		Random: protocols.Nonce(seed), Linearizable: map[string]string{},
		Sequential: map[string][]keyVersion{}, LastUsed: map[string]uint64{}, KeyIndex: map[string]int{},
	}
}

// serviceRequest is the decoded body of a request to one of Maelstrom's built-in services, such as
// the key-value store lin-kv.
type serviceRequest struct {
	Type                 string
	ID                   json.RawMessage `json:"msg_id"`
	Key, Value, From, To json.RawMessage
	Create               bool `json:"create_if_not_exists"`
}

// Step answers a program's request to one of Maelstrom's built-in services: the timestamp oracle
// lin-tso, or the key-value stores lin-kv, seq-kv and lww-kv. It ignores other events.
func (s *servicesNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	received, is := event.(protocols.Received)
	if !is {
		return
	}
	m := received.Message.(maelstrom.Message)
	var a serviceRequest
	_ = json.Unmarshal([]byte(m.Body), &a) // A field of the wrong type counts as missing.
	var reply string
	key := maelstrom.CanonicalJSON(a.Key)
	switch {
	case m.Dest == "lin-tso" && a.Type == "ts":
		reply = fmt.Sprintf(`{"type":"ts_ok","ts":%d}`, s.Timestamp)
		s.Timestamp++
	case m.Dest == "lin-tso" || a.Type != "read" && a.Type != "write" && a.Type != "cas":
		reply = errorBody(maelstrom.NotSupported, m.Dest+" has no request of type "+a.Type)
	case m.Dest == "lin-kv":
		s.Linearizable[key], reply = a.apply(s.Linearizable[key])
	case m.Dest == "seq-kv":
		reply = s.serveSequential(m.Src, key, &a)
	default:
		reply = s.serveEventual(key, &a)
	}
	out.Send(received.From, maelstrom.Message{Src: m.Dest, Dest: m.Src, Body: maelstrom.WithField(reply, "in_reply_to", maelstrom.CanonicalJSON(a.ID))})
}

// errorBody returns the body of a Maelstrom error reply.
func errorBody(code int, text string) string {
	return fmt.Sprintf(`{"type":"error","code":%d,"text":%s}`, code, maelstrom.MustMarshal(text))
}

// apply executes the request, a read, write or compare-and-swap, on the given value of its key. It
// returns the key's new value and the body of the reply.
func (r *serviceRequest) apply(value string) (after, reply string) {
	switch {
	case r.Type == "write":
		return maelstrom.CanonicalJSON(r.Value), `{"type":"write_ok"}`
	case value == "" && (r.Type == "read" || !r.Create):
		return value, errorBody(maelstrom.KeyDoesNotExist, "key does not exist")
	case r.Type == "read":
		return value, `{"type":"read_ok","value":` + value + "}"
	case value != "" && value != maelstrom.CanonicalJSON(r.From):
		return value, errorBody(maelstrom.PreconditionFailed, "current value "+value+" is not "+maelstrom.CanonicalJSON(r.From))
	}
	return maelstrom.CanonicalJSON(r.To), `{"type":"cas_ok"}`
}

// serveSequential executes a request to Maelstrom's sequentially consistent store, seq-kv, and
// returns the body of the reply. A read may be stale: it sees a random version of the store, but
// none older than the client has already seen. A request that changes the store is always executed
// on the latest version, so that all writes have one order.
func (s *servicesNode) serveSequential(client, key string, request *serviceRequest) string {
	oldest := s.Latest - min(s.Latest, pastStates-1)
	from := max(s.LastUsed[client], oldest)
	chosen := from + s.randomBelow(s.Latest-from+1)
	versions := s.Sequential[key]
	then := ""
	now := ""
	for _, v := range versions {
		now = v.Value
		if v.Since <= chosen {
			then = v.Value
		}
	}
	if after, reply := request.apply(then); after == then {
		s.LastUsed[client] = chosen
		return reply
	}
	for len(versions) > 1 && versions[1].Since <= oldest {
		versions = versions[1:]
	}
	after, reply := request.apply(now)
	s.Latest++
	s.Sequential[key], s.LastUsed[client] = append(versions, keyVersion{s.Latest, after}), s.Latest
	return reply
}

// serveEventual executes a request to Maelstrom's last-write-wins store, lww-kv, at a random
// replica, after merging one random replica into another. The higher timestamp wins a merge, so an
// earlier write can overwrite a later one.
func (s *servicesNode) serveEventual(key string, request *serviceRequest) string {
	from := s.randomBelow(replicas)
	to := s.randomBelow(replicas)
	at := s.randomBelow(replicas)
	s.Clocks[to] = max(s.Clocks[to], s.Clocks[from])
	for i := range s.Eventual {
		theirs, ours := &s.Eventual[i][from], &s.Eventual[i][to]
		if cmp.Or(cmp.Compare(theirs.Since, ours.Since), cmp.Compare(theirs.Value, ours.Value)) > 0 {
			*ours = *theirs
		}
	}
	if _, known := s.KeyIndex[key]; !known {
		s.KeyIndex[key], s.Eventual = len(s.Eventual), append(s.Eventual, [replicas]keyVersion{})
	}
	version := &s.Eventual[s.KeyIndex[key]][at]
	after, reply := request.apply(version.Value)
	if after != version.Value || request.Type == "write" {
		s.Clocks[at]++
		*version = keyVersion{s.Clocks[at], after}
	}
	return reply
}

// randomBelow returns a pseudo-random number in [0, n).
func (s *servicesNode) randomBelow(n uint64) uint64 {
	s.Random = protocols.Nonce(splitMix64(uint64(s.Random)))
	return uint64(s.Random) % n
}
