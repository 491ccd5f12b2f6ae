package protocols

import (
	"strconv"
	"time"
)

// Timeouts names the parameters, counted in ticks, that set how long nodes wait for each other. The
// server's network and storage code reads them, because it must not give up on a peer or a disk
// sooner than the nodes do.
type Timeouts struct {
	// Failure names the parameter that says how long a node waits before it gives up on a silent
	// peer.
	Failure string
	// Join names the parameter that bounds how long a node may take to join its leader. It is
	// empty if the protocol has no such bound.
	Join string
	// Latencies returns a new map with an entry for each timeout parameter. The entry is a number
	// of commit latencies (one round trip plus two fsyncs). If every timeout exceeds that many
	// latencies by two ticks, a cluster without faults must keep its leader and its clients;
	// randomized runs check this on slow links and disks. The field or its result is nil if the
	// protocol gives no such guarantee.
	Latencies func(parameters map[string]string) map[string]int
}

// joinRoundTrips is how many round trips a node needs to connect and to say who it is: one each
// for TCP, TLS and the handshake, and one for the first message.
const joinRoundTrips = 4

// Durations returns how long a node waits for a silent peer, and how long it may take to join its
// leader, with the given parameter values. Both are 0 if the protocol names no such parameters.
func (t Timeouts) Durations(parameters map[string]string, tick time.Duration) (failure, join time.Duration) {
	duration := func(name string) time.Duration {
		ticks, _ := strconv.Atoi(parameters[name]) // The node refuses a value that is not a number.
		return time.Duration(ticks) * tick
	}
	if t.Join == "" {
		return duration(t.Failure), joinRoundTrips * duration(t.Failure)
	}
	return duration(t.Failure), duration(t.Join)
}
