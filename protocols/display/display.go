package display

import (
	"fmt"
	"math"

	"quorumlab/protocols"
)

// TermText formats a term as its protocol writes it: an epoch as a number, a Ballot as 3.1.
func TermText(term uint64) string {
	if b := protocols.Ballot(term); b.Count() != 0 {
		return b.String()
	}
	return fmt.Sprint(term)
}

// SlotText formats a slot as its protocol writes it: one of a log as a number, a zxid as
// 2:5 (epoch and counter), a transaction over several participants as 3.17 (its
// coordinator, in the upper 16 bits, and a count), and a vote on it, which Paxos Commit
// decides separately, as 3.17 of n2.
func SlotText(slot uint64) string {
	switch manager := slot >> 40 & 0xff; {
	case slot>>48 != 0 && manager != 0:
		return fmt.Sprintf("%d.%d of n%d", slot>>52, slot&(1<<40-1), manager)
	case slot>>48 != 0:
		return fmt.Sprintf("%d.%d", slot>>48, slot&(1<<48-1))
	case slot>>32 != 0:
		return fmt.Sprintf("%d:%d", slot>>32, slot&(1<<32-1))
	}
	return fmt.Sprint(slot)
}

// Word returns the word for an enumerated value, or the first word if the value has none.
func Word(number uint8, words ...string) string {
	if int(number) >= len(words) {
		return words[0]
	}
	return words[number]
}

// TimerText formats a timer, with its purpose if there are several of its kind: a
// transaction as SlotText does, anything else as a number.
func TimerText(timer protocols.Timer) string {
	switch {
	case timer.Key == 0:
		return timer.Name
	case timer.Key>>48 != 0:
		return timer.Name + " " + SlotText(timer.Key)
	}
	return fmt.Sprintf("%s %d", timer.Name, timer.Key)
}

// PeerName is what people call a node that has no name of its own, or a client: "node 2",
// "client 1".
func PeerName(id protocols.NodeID) string {
	if id > protocols.MaxNodeID {
		return fmt.Sprintf("client %d", math.MaxUint16-int(id)+1)
	}
	return fmt.Sprintf("node %d", id)
}
