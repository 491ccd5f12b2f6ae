// Package display formats terms, slots, timers and node IDs in the notation of the protocol that
// they belong to. The notation is the same in every language.
package display

import (
	"fmt"
	"math"

	"quorumlab/protocols"
)

// Term formats a protocols.Note's Term for display: an epoch or term as a number, and a Paxos
// ballot as "3.1" (counter and proposer).
func Term(term uint64) string {
	if b := protocols.Ballot(term); b.Count() != 0 {
		return b.String()
	}
	return fmt.Sprint(term)
}

// Slot formats a protocols.Note's Slot for display, telling from its high bits what it is. A log
// index is a number. A zxid is "2:5" (epoch and counter). A distributed transaction is "3.17"
// (coordinator and counter). In Paxos Commit, the consensus instance for one participant's vote is
// "3.17 of n2".
func Slot(slot uint64) string {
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

// Enum returns names[value], the name of an enumerated value. It returns names[0] if value is out
// of range.
func Enum(value uint8, names ...string) string {
	if int(value) >= len(names) {
		return names[0]
	}
	return names[value]
}

// Timer formats a timer as its name, followed by its key if that is not 0. A key that is a
// transaction number is formatted as by Slot.
func Timer(timer protocols.Timer) string {
	switch {
	case timer.Key == 0:
		return timer.Name
	case timer.Key>>48 != 0:
		return timer.Name + " " + Slot(timer.Key)
	}
	return fmt.Sprintf("%s %d", timer.Name, timer.Key)
}

// PeerName returns "node 2" for the ID of a node, and "client 1" for the ID of a client connection.
func PeerName(id protocols.NodeID) string {
	if id > protocols.MaxNodeID {
		return fmt.Sprintf("client %d", math.MaxUint16-int(id)+1)
	}
	return fmt.Sprintf("node %d", id)
}
