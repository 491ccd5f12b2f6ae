package checker

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// These constants say how many messages a healthy server may send to one peer.
const (
	// messagesPerTick is for heartbeats, and messagesPerTickAndServer for what each server asks of the leader
	// in every tick, if the leader confirms that with a quorum.
	messagesPerTick, messagesPerTickAndServer = 8, 2
	// messagesPerEvent is for each request and each applied entry in the cluster.
	messagesPerEvent = 4
)

// idleMessagesMax returns how many messages a server may send to one peer in a period without requests.
func idleMessagesMax(setup *sim.Setup, period time.Duration) int {
	return (messagesPerTick + messagesPerTickAndServer*setup.Servers()) * int(period/setup.Tick)
}

// countWork returns the number of events in a server's step that explain messages: the requests that it has
// received and the entries that it has applied.
func countWork(step *sim.Step, servers int) (events int) {
	switch e := step.Event.(type) {
	case protocols.Requested:
		events++
	case protocols.Received:
		if int(e.From) > servers {
			events++
		}
	}
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && (note.Kind == protocols.Delivered || note.Kind == protocols.Restored) {
			events++
		}
	}
	return events
}
