// Package display formats terms, slots, timers and node IDs in the notation of the protocol that
// they belong to. The notation is the same in every language. The package also defines Describer,
// with which a protocol says what a picture of a run shows of its nodes and messages.
package display

import (
	"fmt"
	"math"

	"quorumlab/protocols"
)

// Term formats a term, an epoch or a Paxos ballot for display. The first two appear as plain
// numbers. A ballot, which packs a counter and a proposer into one number, appears as "3.1".
func Term(term uint64) string {
	if b := protocols.Ballot(term); b.Count() != 0 {
		return b.String()
	}
	return fmt.Sprint(term)
}

// Slot formats a number that identifies a log position or a transaction, as found in
// protocols.Note.Slot. The number's high bits determine the format. A log index appears as a plain
// number, a zxid as "2:5" (epoch and counter), and a distributed transaction as "3.17" (coordinator
// and counter). In Paxos Commit, the consensus instance for n2's vote on that transaction appears
// as "3.17 of n2".
func Slot(slot uint64) string {
	manager := slot >> 40 & 0xff
	switch {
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

// Timer formats a node's timer for display: its name, followed by its Key field if that is not 0.
// If the Key is the ID of a distributed transaction, it is shown as the coordinator and a counter,
// such as "3.17".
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

// Clip shortens a text to the given number of characters, and appends an ellipsis if it had more.
func Clip(text string, limit int) string {
	if runes := []rune(text); len(runes) > limit {
		return string(runes[:limit]) + "…"
	}
	return text
}
