package paxos

import (
	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// leaderMutants err in what a leader may do by itself: with reads, leases and sessions.
var leaderMutants = []protocols.Mutant{
	{
		Name: "paxos-lease-without-drift", Property: "lease",
		Error:    "a leader relies on its lease for as long as it was granted, ignoring clock drift",
		Source:   "Gray, Cheriton: Leases (SOSP 1989), section 5: clock drift",
		Scenario: "paxos-leader-lease-skew", Seeds: 1000, Seed: 2,
		Torture: "paxos-drifting-clocks",
		// The clocks are no worse than the lease allows for.
		World: protocols.World{Breaks: "linearizable", Steps: 10, Set: protocols.Settings("reads=lease start=leader asks=parts contacts=back crashes=0 ticks=2 skew=1%")},
		Rule:  mutant.Alters(func(n *Node) { n.Options.LeaseHeld = n.Options.Lease }),
	},
	{
		Name: "paxos-lease-forgotten", Property: "lease",
		Error:    "a restarted node has forgotten that it granted a lease, and helps to elect another leader",
		Source:   "Gray, Cheriton: Leases (SOSP 1989), section 2: after a crash the longest lease is waited for",
		Scenario: "paxos-restarts", Seeds: 1000, Seed: 1,
		Torture: "paxos-restarts",
		World:   protocols.World{Breaks: "linearizable", Steps: 12, Set: protocols.Settings("reads=lease start=leader asks=parts contacts=back crashes=2 losses=0 timers=1")},
		Rule:    mutant.After(forgetGrants),
	},
	{
		Name: "paxos-lease-overridden", Property: "lease",
		Error:    "a candidate counts its own promise, although the lease it granted the leader has not expired",
		Source:   "Gray, Cheriton: Leases (SOSP 1989), section 2: who grants a lease is bound by it",
		Scenario: "paxos-granted-lease", Seeds: 1000, Seed: 1,
		Torture: "paxos-granted-lease",
		// n3 has granted n1 a lease once more; what n2 granted is over.
		World: protocols.World{Breaks: "linearizable", Steps: 9, Scenario: `
parameters: {proposers: all, reads: lease}
links: {kind: stream}
clients: [{at: n3, retry: [n2, n1]}, {at: n1, retry: [n3, n2]}]
workload: {script: [{at: 9s, client: c1, write: x, value: a}, {at: 9s, client: c2, read: x}]}
timeline:
  - {at: 5s, clock: all, jump: 200ms}
  - {at: 5s, fire: n1, timer: tick}
  - {at: 5s, deliver: [n1 -> n3, n3 -> n1]}
  - {at: 5s, clock: all, jump: 200ms}
check: {from: 5s, clients: 2, timers: 1}
`},
		Rule: mutant.Before(overrideGrant),
	},
	{
		Name: "paxos-read-index-reused", Property: "linearizable",
		Error:    "a read index is also used for reads that arrived after it was requested",
		Source:   "etcd #20418: a read index reused across retries",
		Scenario: "paxos-reads", Seeds: 1000, Seed: 1,
		Torture: "paxos-slow-replica",
		World:   protocols.World{Breaks: "linearizable", Steps: 11, Set: protocols.Settings("proposers=leader start=leader asks=parts operations=2 expirations=1 crashes=0")},
		Rule:    mutant.Before(reuseIndex),
	},
	{
		Name: "paxos-leader-ends-sessions", Property: "linearizable",
		Error:    "a leader, deposed or not, ends sessions on its own instead of through the log",
		Source:   "etcd #12528, #15247: a deposed leader still revokes leases",
		Scenario: "paxos-reads", Seeds: 1000, Seed: 1,
		World: protocols.World{Breaks: "linearizable", Steps: 14, Set: protocols.Settings("proposers=leader start=leader asks=swaps contacts=back clients=1 operations=1 expirations=2 timers=1 crashes=0")},
		Rule:  mutant.After(endSession),
	},
}

// forgetGrants lets a node that restarts promise a ballot to anybody at once.
func forgetGrants(n *Node, event protocols.Event, _ *protocols.Effects) {
	if _, recovered := event.(protocols.Recovered); recovered {
		n.Lease = Grant{}
	}
}

// overrideGrant makes a candidate treat a lease it has granted as granted to itself.
func overrideGrant(n *Node, event protocols.Event) protocols.Event {
	e, _ := event.(protocols.TimerFired)
	if e.Timer.Name == "election" || n.Leading.Stage == Canvassing {
		n.Lease.To = n.Self
	}
	return event
}

// reuseIndex also gives an index to reads that arrived after it was requested.
func reuseIndex(n *Node, event protocols.Event) protocols.Event {
	if e, ok := event.(protocols.Received); ok {
		mutant.Forge(&e.Message, func(reply *ReadIndexReply) { reply.Number = n.ReadsAsked })
		return e
	}
	return event
}

// endSession has a leader end the oldest session on every tick, by itself.
func endSession(n *Node, event protocols.Event, _ *protocols.Effects) {
	s := &n.Sessions
	if e, ok := event.(protocols.TimerFired); !ok || e.Timer.Name != "tick" || n.Leading.Stage != Established || s.Oldest == 0 {
		return
	}
	oldest := s.Open[s.Oldest]
	delete(s.Open, s.Oldest)
	s.Oldest = oldest.Newer
	if s.Oldest == 0 {
		s.Newest = 0
		return
	}
	next := s.Open[s.Oldest]
	next.Older = 0
	s.Open[s.Oldest] = next
}
