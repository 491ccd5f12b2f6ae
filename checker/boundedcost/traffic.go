package boundedcost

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
	// MessagesPerEvent is for each request and each applied entry in the cluster.
	MessagesPerEvent = 4
)

// IdleMessagesMax returns how many messages a server may send to one peer in a period without requests.
func IdleMessagesMax(setup *sim.Setup, period time.Duration) int {
	return (messagesPerTick + messagesPerTickAndServer*setup.Servers()) * int(period/setup.Tick)
}

// isRequest reports whether an event at a server comes from a client, or from a node that is none of the servers.
func isRequest(event protocols.Event, servers int) bool {
	switch e := event.(type) {
	case protocols.Requested:
		return true
	case protocols.Received:
		return int(e.From) > servers
	}
	return false
}

// CountWork returns the number of events in a server's step that explain messages: the requests that it has
// received and the entries that it has applied.
func CountWork(step *sim.Step, servers int) (events int) {
	if isRequest(step.Event, servers) {
		events++
	}
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && (note.Kind == protocols.Delivered || note.Kind == protocols.Restored) {
			events++
		}
	}
	return events
}
