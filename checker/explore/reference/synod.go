package reference

import (
	"fmt"
	"math/bits"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
)

// synod is single-decree Paxos as the specifications Paxos and PaxosCommit have it:
// acceptors, leaders of ballots, and the set of all messages ever sent.
//
// It has one word of a state per acceptor (what it promised and voted, and which messages it
// has sent), and one for the leaders' messages. An acceptor sends one 1b per ballot, and a
// ballot has one value, so numbers can identify them.
//
// Acceptors and leaders are actors (explore.Reducible); an acceptor has the number of its word.
// An actor affects others only through its messages: 1a and 2a enable acceptors that have
// promised no later ballot, 1b enables a leader that has not yet proposed, and 2b enables
// the learners.
type synod struct {
	acceptors, ballots int
	values             []string // their names
	quorums            []uint32
	// The word of acceptor a is number+a*synods, where there are so many synods.
	number, synods int
	leaders        int    // their word
	leading        int    // the actor that leads ballot b is leading+b
	learners       uint32 // the actors that wait for a quorum's 2b
	// commits: it is an instance of Paxos Commit. Ballot 0 is then the resource manager's,
	// and a leader that is free to choose proposes aborted.
	commits bool
}

const specBallotsMax = 4

// The fields of an acceptor's word. A vote is 1 + ballot × values + value, or 0; a 1b is 1
// + the vote it reports, or 0 if it has not been sent.
const (
	pxPromised = 0  // 3 bits: 1 + maxBal
	pxVote     = 3  // 5 bits
	px1b       = 8  // 5 bits a ballot
	px2b       = 28 // a bit a ballot
)

// The fields of the leaders' word.
const (
	px1a = 0 // a bit a ballot
	px2a = 8 // 3 bits a ballot: 1 + value, or 0
)

// The kinds of step. A label also has the synod's number, the ballot, and the acceptor or
// the value proposed.
const (
	pxPhase1a = iota
	pxPhase2a
	pxPhase1b
	pxPhase2b
	pxKinds
)

var synodKinds = []string{pxPhase1a: "Phase1a", pxPhase2a: "Phase2a", pxPhase1b: "Phase1b", pxPhase2b: "Phase2b"}

func (s *synod) label(kind, ballot, which int) explore.Label {
	return step(kind, s.number|ballot<<8|which<<16)
}

// parts is the inverse of label.
func parts(label explore.Label) (number, ballot, which int) {
	return int(label >> 8 & 0xff), int(label >> 16 & 0xff), int(label >> 24)
}

// newSynod returns one that is not yet placed in a state.
func newSynod(p modeldef.Values, values []string) synod {
	acceptors := p.Int("acceptors")
	return synod{acceptors: acceptors, ballots: p.Int("ballots"), values: values, quorums: quorums(acceptors, p["quorums"] == "minimal")}
}

func (s *synod) word(acceptor int) int { return s.number + acceptor*s.synods }

// promised returns maxBal of an acceptor, -1 at first.
func (s *synod) promised(state []uint32, acceptor int) int {
	return int(state[s.word(acceptor)]>>pxPromised&7) - 1
}

// told returns the 1b of an acceptor.
func (s *synod) told(state []uint32, acceptor, ballot int) uint32 {
	return state[s.word(acceptor)] >> (px1b + 5*ballot) & 31
}

// asked reports whether 1a has been sent.
func (s *synod) asked(state []uint32, ballot int) bool { return state[s.leaders]>>(px1a+ballot)&1 != 0 }

// proposed returns 1 + the value of a ballot's 2a, 0 if there is none.
func (s *synod) proposed(state []uint32, ballot int) uint32 {
	return state[s.leaders] >> (px2a + 3*ballot) & 7
}

// voted returns the acceptors that have voted in a ballot.
func (s *synod) voted(state []uint32, ballot int) (set uint32) {
	for a := range s.acceptors {
		set |= state[s.word(a)] >> (px2b + ballot) & 1 << a
	}
	return set
}

func (s *synod) majority(set uint32) bool { return bits.OnesCount32(set) > s.acceptors/2 }

// below returns the acceptors that have promised only ballots below the given one: as a
// set of acceptors, and of actors.
func (s *synod) below(state []uint32, ballot int) (set, actors uint32) {
	for a := range s.acceptors {
		if s.promised(state, a) < ballot {
			set, actors = set|1<<a, actors|1<<s.word(a)
		}
	}
	return set, actors
}

// replace adds the successor in which one word is replaced.
func replace(b *explore.Batch, state []uint32, at int, word uint32, label explore.Label) {
	room := b.Reserve()
	copy(room, state)
	room[at] = word
	b.Add(label)
}

// expandLeader adds the steps of whoever leads a ballot.
func (s *synod) expandLeader(state []uint32, ballot int, b *explore.Batch) {
	var asks, proposes uint32 // whom these touch
	if b.NeedsActors() {
		if _, proposes = s.below(state, ballot+1); !s.asked(state, ballot) {
			_, asks = s.below(state, ballot)
		}
	}
	b.SetActor(s.leading+ballot, asks)
	replace(b, state, s.leaders, state[s.leaders]|1<<(px1a+ballot), s.label(pxPhase1a, ballot, 0))
	if s.proposed(state, ballot) != 0 {
		return
	}
	for value, ways := range s.ways(state, ballot) {
		for range ways {
			b.SetActor(s.leading+ballot, proposes)
			replace(b, state, s.leaders, state[s.leaders]|uint32(1+value)<<(px2a+3*ballot), s.label(pxPhase2a, ballot, value))
		}
	}
}

// ways counts how often TLC generates the proposal of each value: once for each quorum that
// has promised the ballot and allows it; in Paxos, for each of its highest votes.
func (s *synod) ways(state []uint32, ballot int) (ways [specValuesMax]int) {
	for _, quorum := range s.quorums {
		lowest, highest, votes := ^uint32(0), uint32(0), 0
		for ; quorum != 0 && lowest != 0; quorum &= quorum - 1 {
			told := s.told(state, bits.TrailingZeros32(quorum), ballot)
			if lowest = min(lowest, told); told > highest {
				highest, votes = told, 1
			} else if told == highest && !s.commits {
				votes++
			}
		}
		switch {
		case lowest == 0: // not all have promised
		case highest > 1:
			ways[(highest-2)%uint32(len(s.values))] += votes
		case s.commits:
			ways[pcAborted]++
		default:
			for value := range s.values {
				ways[value]++
			}
		}
	}
	return ways
}

// expandAcceptor adds the steps of an acceptor.
func (s *synod) expandAcceptor(state []uint32, a int, b *explore.Batch) {
	at, promised := s.word(a), s.promised(state, a)
	word := state[at] &^ (7 << pxPromised)
	for ballot := promised + 1; ballot < s.ballots; ballot++ {
		if !s.asked(state, ballot) {
			continue
		}
		if b.SetActor(at, 0); s.proposed(state, ballot) == 0 {
			b.SetActor(at, 1<<(s.leading+ballot))
		}
		replace(b, state, at, word|uint32(1+ballot)<<pxPromised|(1+word>>pxVote&31)<<(px1b+5*ballot), s.label(pxPhase1b, ballot, a))
	}
	for ballot := max(promised, 0); ballot < s.ballots; ballot++ {
		value := s.proposed(state, ballot)
		if value == 0 {
			continue
		}
		if b.SetActor(at, 0); b.NeedsActors() && word>>(px2b+ballot)&1 == 0 && s.majority(s.voted(state, ballot)|1<<a) {
			b.SetActor(at, s.learners)
		}
		vote := uint32(ballot*len(s.values)) + value
		replace(b, state, at, word&^(31<<pxVote)|uint32(1+ballot)<<pxPromised|vote<<pxVote|1<<(px2b+ballot), s.label(pxPhase2b, ballot, a))
	}
}

// acceptorTouched reports whether the leader of a ballot, from the first on, may still send
// what lets an acceptor make a step, while that does nothing.
func (s *synod) acceptorTouched(state []uint32, a, first int) bool {
	promised := s.promised(state, a)
	for ballot := max(promised, first); ballot < s.ballots; ballot++ {
		if ballot > promised && !s.asked(state, ballot) || s.proposed(state, ballot) == 0 && s.electable(state, ballot, a) {
			return true
		}
	}
	return false
}

// leaderTouched reports whether a leader that has proposed nothing may still get a 1b, while
// it does nothing.
func (s *synod) leaderTouched(state []uint32, ballot int) bool {
	able, _ := s.below(state, ballot)
	return s.proposed(state, ballot) == 0 && s.asked(state, ballot) && able != 0
}

// electable reports whether a leader may still get 1b from a whole quorum while one
// acceptor is idle.
func (s *synod) electable(state []uint32, ballot, idle int) bool {
	able, _ := s.below(state, ballot)
	able &^= 1 << idle
	for a := range s.acceptors {
		if s.told(state, a, ballot) != 0 {
			able |= 1 << a
		}
	}
	return s.majority(able)
}

func (s *synod) tellVote(vote uint32) string {
	if vote == 0 {
		return "none"
	}
	return fmt.Sprintf("%s at %d", s.values[int(vote-1)%len(s.values)], int(vote-1)/len(s.values))
}

func (s *synod) tellAcceptor(state []uint32, a int) string {
	var sent []string
	for ballot := range s.ballots {
		if told := s.told(state, a, ballot); told != 0 {
			sent = append(sent, fmt.Sprintf("1b(%d, %s)", ballot, s.tellVote(told-1)))
		}
		if s.voted(state, ballot)>>a&1 != 0 {
			sent = append(sent, fmt.Sprintf("2b(%d)", ballot))
		}
	}
	promised := s.promised(state, a)
	if s.commits {
		promised = max(promised, 0) // its acceptors begin there
	}
	return fmt.Sprintf("promised %d, voted %s, sent {%s}", promised, s.tellVote(state[s.word(a)]>>pxVote&31), strings.Join(sent, ", "))
}

func (s *synod) tellLeader(state []uint32, ballot int) string {
	var sent []string
	if s.asked(state, ballot) {
		sent = append(sent, "1a")
	}
	if value := s.proposed(state, ballot); value != 0 {
		sent = append(sent, "2a("+s.values[value-1]+")")
	}
	return "sent {" + strings.Join(sent, ", ") + "}"
}
