package tcp_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// incarnation is one run of a scriptedNode, from its start to its crash.
type incarnation struct {
	id     protocols.NodeID
	number int
	node   *scriptedNode
}

// faultStorm injects random faults into real connections while all nodes send messages.
type faultStorm struct {
	*testCluster
	random       *rand.Rand
	incarnations []incarnation
	sent         int
	actions      map[string]int
	// arrived counts the delivered messages that were checked.
	arrived int
}

func (s *faultStorm) pair() (from, to protocols.NodeID) {
	from = protocols.NodeID(1 + s.random.IntN(3))
	to = protocols.NodeID(1 + (int(from)+s.random.IntN(2))%3)
	return from, to
}

// takeRandomAction sends messages or injects one fault, and returns the name of what it did.
func (s *faultStorm) takeRandomAction() string {
	from, to := s.pair()
	switch n := s.random.IntN(20); {
	case n < 13:
		var messages []protocols.Message
		for range 1 + s.random.IntN(20) {
			s.sent++
			messages = append(messages, fmt.Sprintf("m%d", s.sent))
		}
		s.send(from, to, messages...)
		return "send"
	case n < 15:
		if s.mesh.Break(from, to) > 0 {
			return "break"
		}
	case n < 16:
		s.mesh.Cut(network.Pair{From: from, To: to})
		return "cut"
	case n < 18:
		s.mesh.Heal()
		return "heal"
	case n < 19:
		s.mesh.Corrupt(network.Pair{From: from, To: to})
		return "corrupt"
	default:
		s.crash(from)
		s.restart(from)
		s.incarnations = append(s.incarnations, incarnation{from, len(s.incarnations), s.nodes[from]})
		return "restart"
	}
	return "nothing"
}

// TestStreamContractInAStorm checks that under random faults the events of every node obey the
// contract of protocols.Received and protocols.Disconnected. The timing of the faults does not
// depend on the seed alone, so a failure may not be reproducible.
func TestStreamContractInAStorm(t *testing.T) {
	t.Parallel()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	// A restarted node passes for a duplicate unless its peers notice the end of its old connection within a
	// quarter of this time. With the other tests' value, a busy machine may not have scheduled them by then.
	patient := func(c *tcp.Config) { c.Limits.KeepAlive = time.Second }
	s := &faultStorm{
		testCluster: newTestCluster(t, 3, protocols.Stream, patient), random: rand.New(rand.NewPCG(seed, 0)), actions: map[string]int{},
	}
	for id := protocols.NodeID(1); id <= 3; id++ {
		s.incarnations = append(s.incarnations, incarnation{id, int(id) - 1, s.nodes[id]})
	}
	for n := 0; n < 3000 || len(s.actions) < 6; n++ {
		if n%500 == 0 { // This makes sure that some messages arrive.
			s.mesh.Heal()
			s.awaitAllConnected()
		}
		s.actions[s.takeRandomAction()]++
	}
	s.mesh.Heal()
	s.awaitAllConnected()
	for _, from := range s.incarnations {
		for _, to := range s.incarnations {
			if from.id != to.id {
				s.checkDelivery(from, to)
			}
		}
	}
	t.Logf("%d of %d messages arrived, %v", s.arrived, s.sent, s.actions)
	if s.arrived < 100 {
		t.Error("too few to tell anything")
	}
}

// awaitAllConnected waits until a message has got through from every node to every other.
func (s *faultStorm) awaitAllConnected() {
	s.t.Helper()
	for from := range s.nodes {
		for to := range s.nodes {
			for arrived := from == to; !arrived; {
				s.sent++
				word := fmt.Sprintf("m%d", s.sent)
				before := len(s.nodes[from].recordedEvents())
				s.send(from, to, word)
				mark := fmt.Sprintf("%d:-", to)
				s.waitUntil("calm", func() bool {
					arrived = slices.Contains(s.nodes[to].recordedEvents(), fmt.Sprintf("%d:%s", from, word))
					return arrived || slices.Contains(s.nodes[from].recordedEvents()[before:], mark)
				})
			}
		}
	}
}

// checkDelivery compares the messages that one incarnation sent with those that an incarnation of
// another node received.
func (s *faultStorm) checkDelivery(from, to incarnation) {
	s.t.Helper()
	sessions := from.sentSessions(to.id)
	var all []string
	of, place := map[string]int{}, map[string]int{}
	for i, session := range sessions {
		for _, message := range session {
			of[message], place[message] = i, len(all)
			all = append(all, message)
		}
	}
	last := -1
	got := make([]int, len(sessions)) // It counts the arrived messages of each session.
	for _, run := range to.receivedSessions(from.id) {
		for i, message := range run {
			at, ours := place[message]
			switch {
			case !ours: // Another incarnation of the sender has sent it.
				continue
			case at <= last:
				s.t.Fatalf("%v to %v: %s arrives after %s", from, to, message, all[last])
			case i > 0 && at != last+1:
				s.t.Fatalf("%v to %v: a gap before %s, without news of a break", from, to, message)
			}
			last = at
			s.arrived++
			if session := of[message]; sessions[session][got[session]] != message {
				s.t.Fatalf("%v to %v: %s arrives, but not %s, sent before it without news of a break", from, to, message, sessions[session][got[session]])
			} else {
				got[session]++
			}
		}
	}
	// If both are still running, everything sent since the last disconnection must have arrived.
	final := len(sessions) - 1
	if s.nodes[from.id] == from.node && s.nodes[to.id] == to.node && got[final] != len(sessions[final]) {
		s.t.Fatalf("%v to %v: %d of the last %d arrived, without news of a break", from, to, got[final], len(sessions[final]))
	}
}

// sentSessions returns the messages that the incarnation sent to a node, split at each
// disconnection from it.
func (l incarnation) sentSessions(to protocols.NodeID) [][]string {
	return l.split(fmt.Sprintf(">%d:", to), fmt.Sprintf("%d:-", to))
}

// receivedSessions returns the messages that the incarnation received from a node, split at each
// disconnection from it.
func (l incarnation) receivedSessions(from protocols.NodeID) [][]string {
	return l.split(fmt.Sprintf("%d:m", from), fmt.Sprintf("%d:-", from))
}

func (l incarnation) split(prefix, mark string) [][]string {
	l.node.mu.Lock()
	defer l.node.mu.Unlock()
	parts := [][]string{nil}
	for _, word := range l.node.history {
		if word == mark {
			parts = append(parts, nil)
		} else if strings.HasPrefix(word, prefix) {
			parts[len(parts)-1] = append(parts[len(parts)-1], "m"+word[strings.IndexByte(word, 'm')+1:])
		}
	}
	return parts
}

func (l incarnation) String() string { return fmt.Sprintf("node %d (incarnation %d)", l.id, l.number) }
