package swarm

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// These constants describe an overload.
const (
	// overloadClients is the number of clients, each of which has one request in flight.
	overloadClients = 32
	// overloadRequests is the number of requests that each of them sends.
	overloadRequests = 6
	// overloadValueBytes is the size of the values that fill the links.
	overloadValueBytes = 4000
	// overloadKeys is the number of keys that get such values in a replica. With more, a snapshot in the smallest parts
	// would outlast the time for recovery.
	overloadKeys = 4
	// valuesPerTick is the number of such values that a link carries in a tick.
	valuesPerTick = 4
)

// drawOverload adds many clients that send their requests all at once. They fill the links, which are thin throughout
// the run, or else the disks and the locks of the usual keys. A run has one overload, because it is expensive.
func (s *swarm) drawOverload(at time.Duration) time.Duration {
	if s.isOverloaded {
		return at
	}
	s.isOverloaded = true
	timeout, tick := s.declaredTimeout(), s.run.Cluster.Tick
	at += 4 * timeout // The first election is over by then.
	clients := s.addClients("crowd", overloadClients, 16*timeout)
	hasLargeValues := slices.ContainsFunc(s.run.Random, func(g spec.Generator) bool { return g.Size > overloadValueBytes })
	if s.protocol.Sharded && !s.OneIn(4) {
		return s.drawContention(clients, at)
	}
	size := 0
	if !hasLargeValues && s.run.Links.Default.Bandwidth == 0 && !s.OneIn(4) {
		size = overloadValueBytes
		s.run.Links.Default.Bandwidth = uint64(valuesPerTick * overloadValueBytes * time.Second / tick)
		if s.protocol.Timeouts.CountsBytes && s.OneIn(2) { // One write alone fills a link, and heartbeats wait behind it.
			length := s.Between(timeout/2, 3*timeout)
			s.addWrites(clients[0], "crowd1", at, timeout, timeout/2, int(valuesPerTick*overloadValueBytes*length/tick))
			return at + 4*length
		}
	}
	for i, client := range clients {
		if !s.protocol.Sharded {
			i %= overloadKeys
		}
		s.addWrites(client, "crowd"+strconv.Itoa(i+1), at, timeout, timeout/overloadRequests, size)
	}
	return at + overloadClients*overloadRequests/valuesPerTick*tick
}

// drawContention makes the given clients send transactions. They compete for a few keys, or keep the disks busy for long
// with many. Brief cuts at the beginning leave some transactions unfinished.
func (s *swarm) drawContention(clients []protocols.ClientID, at time.Duration) time.Duration {
	timeout := s.declaredTimeout()
	load := s.run.Random[0]
	load.Clients = clients
	load.From, load.Until, load.Interval = at, at+timeout, timeout/overloadRequests
	if s.OneIn(2) {
		load.Until, load.Interval = at+24*timeout, timeout/2
		load.Mix = []spec.Weight{{Kind: spec.Transaction, Weight: 1}}
		load.AlsoRead = 0
		load.Keys = spec.NumberedNames("crowd", 16*overloadClients)
	}
	s.bursts = append(s.bursts, load)
	for range s.Below(4) {
		s.addInPeriod(spec.Entry{At: at + s.Between(0, timeout), Action: spec.Partition{Cut: Isolate(s.drawServer()), For: s.Between(timeout/16, timeout/2)}})
	}
	return load.Until
}

// addClients adds clients to the run, all at one server or spread over all.
func (s *swarm) addClients(prefix string, count int, timeout time.Duration) (added []protocols.ClientID) {
	home, isSpread := s.drawServer().Node, s.OneIn(2)
	for range count {
		id := protocols.ClientID(len(s.run.Clients) + 1)
		client := spec.Client{ID: id, Name: prefix + "-" + strconv.Itoa(int(id)), Nodes: []protocols.NodeID{home}, Side: prefix, Timeout: timeout}
		s.run.Clients = append(slices.Clip(s.run.Clients), client)
		added = append(added, id)
		if isSpread {
			home = s.toServer(home + 1)
		}
	}
	return added
}

// addWrites makes a client write a key that nobody reads, which is cheap to check.
func (s *swarm) addWrites(client protocols.ClientID, key string, from, length, interval time.Duration, size int) {
	s.bursts = append(s.bursts, spec.Generator{
		From: from, Until: from + length, Interval: interval, Size: size, Clients: []protocols.ClientID{client},
		Keys: []string{key}, Mix: []spec.Weight{{Kind: spec.Write, Weight: 1}},
	})
}
