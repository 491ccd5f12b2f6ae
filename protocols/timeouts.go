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
	// Latencies returns the minimum of each timeout parameter, by name, as a multiple of the commit
	// latency (one round trip plus two fsyncs). For example, {"electionTimeout": 2} asks for an
	// election timeout of at least two commit latencies. If every timeout is two ticks above its
	// minimum, a cluster without faults must keep its leader and its clients; randomized runs check
	// this on slow links and disks. The field or its result is nil if the protocol gives no such
	// guarantee. Each call returns a new map.
	Latencies func(parameters map[string]string) map[string]int
	// CountsBytes is true if the nodes measure silence on bytes, and so want the event Receiving.
	CountsBytes bool
}

// ReceivingInterval returns the least time between two events Receiving from one peer, or 0 if the nodes get none. It is a
// quarter of the failure timeout, because a node answers each, and the answers take room in a link that is full already.
func (t Timeouts) ReceivingInterval(parameters map[string]string, tick time.Duration) time.Duration {
	if !t.CountsBytes {
		return 0
	}
	failure, _ := t.Durations(parameters, tick)
	return max(failure/4, tick/2)
}

// joinRoundTrips is how many round trips a node needs to join its leader: one each for TCP, TLS,
// the exchange of node identities, and the first message.
const joinRoundTrips = 4

// Durations looks up the values of a protocol's two main timeouts, and converts them from ticks to
// durations. t gives the names under which the map of parameters holds them, and tick is the length
// of one tick.
//
// The first result is how long a node waits for a silent peer. The second is how long a node may
// take to join its leader; it is four times the first if t.Join is "". Both are 0 if t names no
// parameters.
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

// These constants set the result of Timeouts.Unit, in ticks.
const (
	// defaultUnitTicks is the assumed failure timeout of a protocol that names none.
	defaultUnitTicks = 5
	// minUnitTicks is the least unit, since recovery takes some ticks whatever the timeout.
	minUnitTicks = 3
)

// Unit returns the unit in which the lab plans and checks a run. It is the time for which a node waits for a
// silent peer, but at least three ticks, and five if t names no parameters.
func (t Timeouts) Unit(parameters map[string]string, tick time.Duration) time.Duration {
	if failure, _ := t.Durations(parameters, tick); failure > 0 {
		return max(failure, minUnitTicks*tick)
	}
	return defaultUnitTicks * tick
}
