package paxos

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

// maxFrameBytes is the size of the largest message that the TCP transport delivers.
const maxFrameBytes = 16 << 20

// TestLeaderIsElectedAmongLargeVotes crashes a leader with three accepted transactions of 8 MiB in
// flight. Although oversized messages are dropped, a new leader must be elected and keep all three.
func TestLeaderIsElectedAmongLargeVotes(t *testing.T) {
	codec, err := codec.NewCodec(Protocol().Types)
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(t, nil)
	c.openWindows()
	var command kv.Transaction
	for i := range 8 {
		command.Commands = append(command.Commands, kv.Command{Op: kv.Put, Key: fmt.Sprint("k", i), Value: strings.Repeat("v", 1<<20-100)})
	}
	for i := range 8 {
		c.Step(1, protocols.Requested{Client: protocols.ClientID(i + 1), Request: 1, Command: command})
	}
	deliver := func(silent protocols.NodeID) {
		for at := 0; at < len(c.Queue); at++ {
			if received, ok := c.Queue[at].Event.(protocols.Received); ok {
				_, vote := received.Message.(Accepted)
				if vote && silent == 0 || c.Queue[at].To == silent || received.From == silent || len(codec.Canonical(received.Message)) > maxFrameBytes {
					continue
				}
			}
			c.Step(c.Queue[at].To, c.Queue[at].Event)
		}
		c.Queue = c.Queue[:0]
	}
	deliver(0)
	if c.Nodes[1].Chosen != 0 || c.Nodes[2].Log.nextSlot() != 4 || c.Nodes[3].Log.nextSlot() != 4 {
		t.Fatalf("%d are chosen, %d and %d accepted", c.Nodes[1].Chosen, c.Nodes[2].Log.nextSlot()-1, c.Nodes[3].Log.nextSlot()-1)
	}
	for round := 0; !c.Nodes[2].isLeader(); round++ {
		if round == 40 {
			t.Fatalf("nobody is elected: node 2 is %v", c.Nodes[2].Proposer.Stage)
		}
		c.Step(2, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		c.Step(3, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		if c.Nodes[2].ElectionTimerSet {
			c.Step(2, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
		}
		deliver(1)
	}
	if c.Nodes[2].Chosen != 3 {
		t.Errorf("%d are chosen, want 3", c.Nodes[2].Chosen)
	}
}

// TestPromisesInParts loses, duplicates and delays parts of promises, and restarts acceptors or
// replaces their disks between parts. The candidate must obey P2c and eventually lead.
func TestPromisesInParts(t *testing.T) {
	var seen struct{ parts, restarts, losses int }
	for seed := range uint64(300) {
		s := newPromiseCluster(t, seed)
		for range 400 {
			s.randomStep()
		}
		for round := 0; s.nodes[candidate].Proposer.Stage != Established; round++ {
			if round == 2000 {
				t.Fatalf("seed %d: node 1 is %v", seed, s.nodes[candidate].Proposer.Stage)
			}
			s.runWithoutFaults()
		}
		seen.parts, seen.restarts, seen.losses = seen.parts+s.parts, seen.restarts+s.restarts, seen.losses+s.losses
	}
	if seen.parts < 3000 || seen.restarts < 100 || seen.losses < 20 {
		t.Errorf("this shows little: %+v", seen)
	}
}

// TestPromiseCountsWhenAllPartsArrived checks that a promise counts only when all its parts have
// arrived from the same acceptor.
func TestPromiseCountsWhenAllPartsArrived(t *testing.T) {
	type parts []Promise
	for name, test := range map[string]struct {
		parts  parts
		counts bool
	}{
		"in order":                     {parts{{First: 1, Next: 5}, {First: 5, Next: 9}, {First: 9}}, true},
		"doubled, and one late":        {parts{{First: 1, Next: 5}, {First: 1, Next: 5}, {First: 5, Next: 9}, {First: 1, Next: 7}, {First: 9}}, true},
		"one that goes over another":   {parts{{First: 1, Next: 5}, {First: 3}}, true},
		"the last is missing":          {parts{{First: 1, Next: 5}, {First: 5, Next: 9}}, false},
		"the first is missing":         {parts{{First: 5}}, false},
		"one is missing":               {parts{{First: 1, Next: 5}, {First: 9}}, false},
		"of another acceptor":          {parts{{First: 1, Next: 5}, {First: 5, Disk: 2}}, false},
		"of another acceptor, doubled": {parts{{First: 1, Next: 5}, {First: 5, Disk: 2}, {First: 5, Disk: 2}}, false},
		"of one that is gone":          {parts{{First: 1, Next: 5, Disk: 2}, {First: 5, Disk: 0}}, false},
		"another acceptor's from the first on": {parts{
			{First: 1, Next: 5}, {First: 5, Disk: 2}, {First: 1, Next: 3, Disk: 2}, {First: 3, Disk: 2},
		}, true},
		"of another ballot": {parts{{First: 1, Next: 5}, {First: 5, Ballot: protocols.NewBallot(3, 1)}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPromiseCluster(t, 1)
			s.prepare()
			for len(s.disks[candidate].Pending) > 0 {
				s.sync(candidate)
			}
			for _, part := range test.parts {
				if part.Ballot == 0 {
					part.Ballot = s.nodes[candidate].Proposer.Ballot
				}
				s.step(candidate, protocols.Received{From: 2, Message: part})
			}
			if counts := s.nodes[candidate].Proposer.Responders&bit(1) != 0; counts != test.counts {
				t.Errorf("it counts: %v, want %v", counts, test.counts)
			}
		})
	}
}

// TestArrivingPartsExtendTheAttempt checks that an attempt to lead does not time out while parts of
// a promise keep arriving.
func TestArrivingPartsExtendTheAttempt(t *testing.T) {
	s := newPromiseCluster(t, 1)
	s.prepare()
	ballot := s.nodes[candidate].Proposer.Ballot
	for len(s.disks[candidate].Pending) > 0 {
		s.sync(candidate)
	}
	for part := range uint64(5) {
		for range s.nodes[candidate].Proposer.Timeout - 1 {
			s.tick()
		}
		s.step(candidate, protocols.Received{From: 2, Message: Promise{Ballot: ballot, First: part + 1, Next: part + 2}})
	}
	if proposer := s.nodes[candidate].Proposer; proposer.Ballot != ballot {
		t.Errorf("ballot %v was given up for %v", ballot, proposer.Ballot)
	}
	for range s.nodes[candidate].Proposer.Timeout + 1 {
		s.tick()
	}
	if proposer := s.nodes[candidate].Proposer; proposer.Ballot == ballot {
		t.Errorf("ballot %v is not given up, though nothing comes any more", ballot)
	}
}

// candidate is the position of node 1.
const candidate = 0

// promiseCluster is five acceptors with votes on their disks, and the messages in flight between
// them. Only node 1 tries to lead.
type promiseCluster struct {
	diskCluster
	// cast is what was ever voted for, by slot and ballot.
	cast   map[uint64]map[Ballot]protocols.Record
	stage  Stage
	ballot Ballot

	parts, restarts, losses int
}

func newPromiseCluster(t *testing.T, seed uint64) *promiseCluster {
	s := &promiseCluster{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 1)), cast: map[uint64]map[Ballot]protocols.Record{}}
	s.check = s.checkSent
	s.configure(5, map[string]string{"prevote": "off"})
	large := strings.Repeat("v", 200<<10)
	for p := range s.nodes {
		s.apply(p, protocols.SetMeta{Meta: Meta{
			Promised: protocols.NewBallot(4, 5), Boots: 1,
		}})
		for slot := uint64(1); slot <= 12; slot++ {
			if ballot := protocols.NewBallot(1+s.random.Uint64N(4), 5); s.random.IntN(4) > 0 {
				command := kv.Command{Op: kv.Put, Key: fmt.Sprint(slot, " in ", ballot), Value: large[int(slot+ballot.Count())%2*len(large):]}
				s.apply(p, protocols.Append{Record: Vote{Slot: slot, Ballot: ballot, Value: Command{Command: command}}})
			}
		}
		s.boot(p)
	}
	return s
}

func (s *promiseCluster) step(p int, event protocols.Event) {
	s.diskCluster.step(p, event)
	if proposer := &s.nodes[candidate].Proposer; p == candidate && (proposer.Stage != s.stage || proposer.Ballot != s.ballot) {
		if s.stage, s.ballot = proposer.Stage, proposer.Ballot; proposer.Stage >= Recovering {
			s.checkP2c()
		}
	}
}

// checkSent checks a message that a node sends.
func (s *promiseCluster) checkSent(n *Node, effect protocols.Effect) {
	send, _ := effect.(protocols.Send)
	var votes []Vote
	if m, ok := send.Message.(Promise); ok {
		votes = m.Accepted
		if m.First > 1 || m.Next != 0 {
			s.parts++
		}
	}
	if len(votes) > 0 && sizeOfVotes(votes[:len(votes)-1]) >= flow.MaxBatchBytes {
		s.t.Fatalf("node %d tells %d votes at once", n.Self, len(votes))
	}
}

// checkP2c checks that in each slot a candidate with a quorum proposes the value of the highest
// vote on the disks of that quorum, or of a higher vote (Lamport's invariant P2c).
func (s *promiseCluster) checkP2c() {
	n := s.nodes[candidate]
	proposed := map[uint64]protocols.Record{}
	for _, vote := range n.Proposer.Inherited {
		proposed[vote.Slot] = vote.Value
	}
	for slot := n.Chosen + 1; slot < n.Proposer.Next; slot++ {
		proposed[slot] = n.Log.entryAt(slot).Value
	}
	highest := map[uint64]Ballot{}
	for p := range n.Nodes {
		if n.Proposer.Responders&bit(p) == 0 || n.Proposer.Disks[p] != 0 {
			continue
		}
		for _, record := range s.disks[p].Durable.Log {
			if vote := record.(Vote); vote.Slot > n.Chosen && vote.Ballot < n.Proposer.Ballot {
				highest[vote.Slot] = max(highest[vote.Slot], vote.Ballot)
			}
		}
	}
	for slot, ballot := range highest {
		allowed := false
		for other, value := range s.cast[slot] {
			allowed = allowed || other >= ballot && other < n.Proposer.Ballot && value == proposed[slot]
		}
		if !allowed {
			s.t.Fatalf("in slot %d a vote in %v is the highest of the quorum, and node 1 proposes %.60v", slot, ballot, proposed[slot])
		}
	}
}

// apply makes a write, and remembers the vote that it is.
func (s *promiseCluster) apply(p int, write protocols.Write) {
	s.disks[p].Durable.Apply(write)
	if a, ok := write.(protocols.Append); ok {
		vote := a.Record.(Vote)
		if s.cast[vote.Slot] == nil {
			s.cast[vote.Slot] = map[Ballot]protocols.Record{}
		}
		s.cast[vote.Slot][vote.Ballot] = vote.Value
	}
}

// randomStep lets one thing happen.
func (s *promiseCluster) randomStep() {
	p := s.random.IntN(5)
	switch s.random.IntN(40) {
	case 0:
		s.tick()
	case 1, 2:
		if p != candidate {
			s.boot(p)
			s.restarts++
		}
	case 3:
		if p == 4 && s.losses == 0 && s.nodes[candidate].Proposer.Stage < Recovering {
			s.disks[p].Durable = protocols.Disk{Serial: 1}
			s.boot(p)
			s.losses++
		}
	case 4, 5, 6, 7, 8, 9:
		s.sync(p)
	default:
		s.deliver(s.random.IntN(10) > 0, s.random.IntN(10) == 0)
	}
}

// runWithoutFaults delivers all messages, completes all disk writes and advances time.
func (s *promiseCluster) runWithoutFaults() {
	for range len(s.flying) {
		s.deliver(true, false)
	}
	for p := range s.nodes {
		s.sync(p)
	}
	s.tick()
}

func (s *promiseCluster) tick() {
	for p := range s.nodes {
		s.step(p, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
	if s.nodes[candidate].ElectionTimerSet {
		s.step(candidate, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
	}
}

func (s *promiseCluster) sync(p int) {
	if len(s.disks[p].Pending) == 0 {
		return
	}
	persist := s.disks[p].Pending[0]
	s.disks[p].Pending = s.disks[p].Pending[1:]
	for _, write := range persist.Writes {
		s.apply(p, write)
	}
	s.step(p, protocols.Persisted{Mark: persist.Mark})
}

func (s *promiseCluster) deliver(arrives, again bool) {
	if len(s.flying) == 0 {
		return
	}
	at := s.random.IntN(len(s.flying))
	l := s.flying[at]
	if !again {
		s.flying[at] = s.flying[len(s.flying)-1]
		s.flying = s.flying[:len(s.flying)-1]
	}
	if arrives {
		s.step(int(l.To)-1, l.Event)
	}
}

// prepare runs the cluster until the candidate asks for promises.
func (s *promiseCluster) prepare() {
	for s.nodes[candidate].Proposer.Stage != Preparing {
		s.sync(candidate)
		s.tick()
	}
}
