package baddays

import "strings"

// row is a situation. Times are in seconds, sizes in bytes, and n1 leads unless the row says otherwise.
type row struct {
	name, about string
	families    family

	// The measured clients each offer rate writes of size bytes in a second, for at least length. The defaults are
	// 10 clients at n1 with one write a second, for 20 s.
	clients      int
	rate, length float64
	size         int
	at           string
	// waitMax is how long a client waits for an answer, if the row is about that. A node measures a wait by its own timeout,
	// so the row does not apply if that is longer.
	waitMax float64
	// keys is the number of keys, if they are few.
	keys int

	// The formula reads these fields.

	// slowDisks lists the nodes whose fsyncs take fsync timeouts.
	slowDisks string
	fsync     float64
	// delay and bandwidth describe the links between the nodes. If farNode is set, they describe only its links.
	delay, bandwidth float64
	farNode          string
	// lagging is a node that is down while lacks bytes are written, before the measurement. The others compact their logs if
	// needsSnapshot is true. isNeeded says that no write can succeed until the node has them all.
	lagging                 string
	lacks                   float64
	needsSnapshot, isNeeded bool
	// down is how long a needed node is down.
	down float64
	// losesLeader says that the nodes may have to wait for a timeout, and then elect a leader.
	losesLeader bool

	// The formula does not read these.

	// cluster holds the keys of the scenario's section of that name, if there are more than three nodes.
	cluster string
	// needsN2 stops n3 if the protocol can do without it.
	needsN2 bool
	// stalledDisk is a node that is not needed, and whose fsyncs take ten timeouts.
	stalledDisk string
	// events are entries of the timeline. Their times count from the start of the measurement.
	events []event
	// others are clients that are not measured.
	others []load
}

type event struct {
	at     float64
	action string
}

// load is a group of clients, with the keys of the generator of their operations, or with a single operation.
type load struct {
	at          string
	clients     int
	from, until float64
	generator   string
	operation   string
}

const (
	kB = 1e3
	mB = 1e6
)

var (
	largeWrite         = "write: large, value: " + strings.Repeat("x", mB)
	writesBeforeDamage = []load{{at: "n1", clients: 4, from: -10, generator: "rate: 50/s, keys: 500, mix: {write: 1}"}}
)

// restartWithDamage returns the events with which n1 loses the given part of its disk. Its last proposals reach no other node.
func restartWithDamage(part string) []event {
	return []event{{-0.3, "partition: {cut: [n1 -> n2]}, for: 1s"}, {0, "crash: n1, keep: all"}, {0.1, "disk: n1, rot: " + part}, {1, "restart: n1"}}
}

var rows = []row{
	{
		name: "good-day", about: "Nothing is slow or broken.",
		families: all,
	},
	{
		name: "busy-disks", about: "Every fsync takes a twentieth of the timeout, and 30 clients write without a pause.",
		families: all, slowDisks: "n1, n2, n3", fsync: 0.05, clients: 30, rate: 5, length: 10,
	},
	{
		name: "slow-disks", about: "Every fsync takes 0.2 timeouts, and 100 clients write 1 kB each.",
		families: patient, slowDisks: "n1, n2, n3", fsync: 0.2, clients: 100, size: 1000, length: 10,
	},
	{
		name: "slow-leader-disk", about: "The leader's fsyncs take 0.45 timeouts, and a follower is down.",
		families: patient, slowDisks: "n1", fsync: 0.45, needsN2: true, clients: 50, size: 1000,
	},
	{
		name: "slow-follower-disk", about: "A follower's fsyncs take 0.45 timeouts, and the other follower is down.",
		families: patient, slowDisks: "n2", fsync: 0.45, needsN2: true, clients: 50, size: 1000,
	},
	{
		name: "disks-near-timeout", about: "Every fsync takes 0.9 timeouts.",
		families: patient, slowDisks: "n1, n2, n3", fsync: 0.9,
	},
	{
		name: "leader-disk-beyond-timeout", about: "The leader's fsyncs take 1.2 timeouts.",
		families: patient, slowDisks: "n1", fsync: 1.2,
	},
	{
		name: "follower-disk-beyond-timeout", about: "A follower's fsyncs take 1.2 timeouts, and the other follower is down.",
		families: patient, slowDisks: "n2", fsync: 1.2, needsN2: true,
	},
	{
		name: "disks-beyond-timeout", about: "Every fsync takes 1.2 timeouts.",
		families: patient, slowDisks: "n1, n2, n3", fsync: 1.2,
	},
	{
		name: "thin-links", about: "The links carry 40 kB/s, and clients at a follower offer as much.",
		families: all, bandwidth: 40 * kB, clients: 20, size: 2000, at: "n2",
	},
	{
		name: "thin-long-links-slow-disks", about: "The links carry 100 kB/s, their round trip takes 200 ms, and every fsync 0.1 timeouts. 100 clients write at a follower, and the other is down.",
		families: logs, bandwidth: 100 * kB, delay: 0.1, slowDisks: "n1, n2", fsync: 0.1, needsN2: true, clients: 100, size: 2000, at: "n2", length: 40,
	},
	{
		name: "links-become-thin", about: "100 clients at a follower have filled long, fast links, which then carry only 40 kB/s. Then 10 clients write there.",
		families: logs, bandwidth: 40 * kB, delay: 0.05, size: 2000, at: "n2", length: 40,
		lacks: 200 * kB, isNeeded: true, // Their writes are in the link.
		others: []load{{at: "n2", clients: 100, from: -12, until: -3, generator: "rate: 1/s, keys: 100, size: 2000, mix: {write: 1}"}},
		events: []event{{-14, "links: {delay: 50ms}"}},
	},
	{
		name: "overload", about: "The links carry 40 kB/s, and the clients offer ten times as much.",
		families: all, bandwidth: 40 * kB, clients: 100, rate: 2, size: 2000,
	},
	{
		name: "impatient-overload", about: "The same, but the clients give up after 2 s. It is played only with timeouts that are no longer. The ZooKeeper service is left out: its API cannot refuse a write, so its queue grows until the clients time out.",
		families: all &^ service, bandwidth: 40 * kB, clients: 100, rate: 2, size: 2000, waitMax: 2,
	},
	{
		name: "long-links", about: "A round trip takes 100 ms, and 20 clients write 10 kB each without a pause.",
		families: all, delay: 0.05, bandwidth: 100 * mB, clients: 20, rate: 10, size: 10_000, length: 6,
	},
	{
		name: "very-long-links", about: "A round trip takes 400 ms, and 40 clients at a follower write 5 kB each second.",
		families: elected, delay: 0.2, at: "n2", clients: 40, size: 5000, length: 60,
	},
	{
		name: "far-follower", about: "One client writes at a follower whose round trip to the others takes 200 ms.",
		families: elected, farNode: "n3", delay: 0.1, at: "n3", clients: 1, rate: 10,
	},
	{
		name: "thin-follower", about: "A follower that is not needed gets 10 kB/s, and the clients write ten times as much.",
		families: elected | quorumStore, size: 10_000,
		events: []event{{0, "links: {bandwidth: 10KB/s}, between: [n1 -> n3, n2 -> n3]"}},
	},
	{
		name: "thin-follower-after-reads", about: "A follower gets 5 kB/s during 4,000 reads. Then the other follower crashes.",
		families: logs, bandwidth: 5 * kB, farNode: "n3", clients: 2, losesLeader: true,
		others: []load{{at: "n1", clients: 1, from: -4, generator: "rate: 1000/s, keys: 500, mix: {read: 1}"}},
		events: []event{{0, "crash: n2"}},
	},
	{
		name: "large-writes", about: "A client writes 1 MB every other second, over links of 10 MB/s.",
		families: all, bandwidth: 10 * mB, clients: 1, rate: 0.5, size: 1e6,
	},
	{
		name: "large-writes-thin-links", about: "A client writes 500 kB at a time, over links that need 5 s for it.",
		families: patient, bandwidth: 100 * kB, clients: 1, rate: 0.2, size: 5e5,
	},
	{
		name: "one-large-write", about: "Another client writes 1 MB once, over links that need 5 s for it, while a follower is down.",
		families: elected, bandwidth: 200 * kB, needsN2: true, lacks: mB, isNeeded: true, clients: 4,
		others: []load{{at: "n1", clients: 1, from: 1, operation: largeWrite}},
	},
	{
		name: "one-large-write-at-follower", about: "The same, but that client writes at the follower, so its write crosses the link twice.",
		families: elected, bandwidth: 200 * kB, needsN2: true, lacks: 2 * mB, isNeeded: true, clients: 4,
		others: []load{{at: "n2", clients: 1, from: 1, operation: largeWrite}},
	},
	{
		name: "large-state", about: "A follower returns that lacks 10 MB, with links of 500 kB/s. The other follower crashes.",
		families: elected, lagging: "n3", lacks: 10 * mB, needsSnapshot: true, isNeeded: true, farNode: "n3", bandwidth: 500 * kB,
		losesLeader: true, clients: 4,
		events: []event{{0, "restart: n3"}, {0, "crash: n2"}},
	},
	{
		name: "large-state-long-links", about: "The same, but the follower's links carry 100 MB/s, and their round trip takes 200 ms.",
		families: elected, lagging: "n3", lacks: 10 * mB, needsSnapshot: true, isNeeded: true, farNode: "n3", bandwidth: 100 * mB, delay: 0.1,
		losesLeader: true, clients: 4,
		events: []event{{0, "restart: n3"}, {0, "crash: n2"}},
	},
	{
		name: "leader-freezes-during-snapshot", about: "Like large-state, but instead of a crash, the leader freezes 4 s into the transfer. Its connections stay open.",
		families: elected, lagging: "n3", lacks: 10 * mB, needsSnapshot: true, isNeeded: true, farNode: "n3", bandwidth: 500 * kB,
		at: "n2", losesLeader: true, clients: 4,
		events: []event{{0, "restart: n3"}, {4, "pause: n1"}},
	},
	{
		name: "long-log", about: "Like large-state, but the leader still has the 10 MB in its log.",
		families: elected, lagging: "n3", lacks: 10 * mB, isNeeded: true, farNode: "n3", bandwidth: 500 * kB,
		losesLeader: true, clients: 4,
		events: []event{{0, "restart: n3"}, {0, "crash: n2"}},
	},
	{
		// The follower gains 35 kB in a second, and so needs 57 s.
		name: "rejoin", about: "A follower returns that lacks 2 MB, while new writes take 65% of its link. It is needed after twice the time that it takes to catch up.",
		families: elected, lagging: "n3", lacks: 2 * mB, needsSnapshot: true, farNode: "n3", bandwidth: 100 * kB,
		clients: 13, size: 5000, length: 140,
		events: []event{{0, "restart: n3"}, {115, "crash: n2"}},
	},
	{
		name: "promotion", about: "A node that lacks 10 MB, with links of 500 kB/s, is to become the fourth voter while another is down.",
		families: elected, cluster: "nodes: 4, members: 3", lagging: "n4", lacks: 10 * mB, farNode: "n4", bandwidth: 500 * kB,
		clients: 4, length: 40,
		events: []event{{-1, "crash: n3"}, {0, "restart: n4"}, {1, "reconfigure: {add: n4}"}},
	},
	{
		name: "promotion-with-stalled-disk", about: "A node whose fsyncs have taken ten timeouts for 24 seconds is to become the fourth voter while another is down.",
		families: elected, cluster: "nodes: 4, members: 3", stalledDisk: "n4", clients: 10, length: 54,
		events: []event{{-1, "crash: n3"}, {24, "reconfigure: {add: n4}"}},
	},
	{
		// Raft's paper lets the leader take no writes for one timeout (Ongaro 2014, section 3.10).
		name: "handover-to-lagging-node", about: "A follower that lacks 10 MB, with links of 200 kB/s, is to become the leader.",
		families: elected, lagging: "n3", lacks: 10 * mB, farNode: "n3", bandwidth: 200 * kB,
		losesLeader: true, clients: 4, length: 70,
		events: []event{{0, "restart: n3"}, {1, "lead: n3"}},
	},
	{
		name: "handover-in-partition", about: "The leader hands over to a node that it no longer reaches, and crashes a second later.",
		families: elected, at: "n2", losesLeader: true, down: 1, clients: 4,
		events: []event{{1, "partition: {cut: [n1 <-> n3]}"}, {1.1, "lead: n3"}, {2.1, "crash: n1"}},
	},
	{
		name: "silent-leader", about: "The leader is cut off from both followers.",
		families: elected, at: "n2", losesLeader: true, clients: 4,
		events: []event{{1, "partition: {cut: [n1 <-> n2, n1 <-> n3]}"}},
	},
	{
		name: "failover-with-slow-disks", about: "The leader crashes while every fsync takes 0.9 timeouts.",
		families: elected, slowDisks: "n1, n2, n3", fsync: 0.9, at: "n2", losesLeader: true, clients: 4,
		events: []event{{5, "crash: n1"}},
	},
	{
		name: "failover-beyond-timeout", about: "The leader crashes while every fsync takes 1.2 timeouts.",
		families: elected, slowDisks: "n1, n2, n3", fsync: 1.2, at: "n2", losesLeader: true, clients: 4,
		events: []event{{5, "crash: n1"}},
	},
	{
		name: "leader-removed-with-slow-disks", about: "The leader, which has clients of its own for 50 s, is removed while every fsync takes 1.2 timeouts.",
		families: elected, cluster: "nodes: 4", slowDisks: "n1, n2, n3, n4", fsync: 1.2, at: "n2", losesLeader: true, clients: 4,
		others: []load{{at: "n1", clients: 3, until: 50, generator: "rate: 10/s, keys: 3, mix: {write: 1}"}},
		events: []event{{5, "reconfigure: {remove: n1}"}},
	},
	{
		name: "lasting-cuts", about: "Three of five nodes reach each other. The leader and the fifth node each reach only one of them in both directions.",
		families: elected, cluster: "nodes: 5", at: "n3", losesLeader: true, clients: 4,
		events: []event{{1, "partition: {cut: [n1 <-> n5, n1 <-> n3, n1 -> n4, n5 <-> n2, n3 -> n5]}"}},
	},
	{
		name: "restart", about: "A needed node is down for a second, while every fsync takes a twentieth of the timeout.",
		families: all, slowDisks: "n1, n2, n3", fsync: 0.05, needsN2: true, down: 1, losesLeader: true, clients: 20,
		events: []event{{2, "crash: n2, for: 1s"}},
	},
	{
		name: "damaged-record", about: "The leader restarts with the longest log, in which one of 2,000 records is damaged. One follower is down.",
		families: elected, needsN2: true, at: "n2", down: 1, losesLeader: true, clients: 4,
		others: writesBeforeDamage, events: restartWithDamage("1"),
	},
	{
		name: "damaged-snapshot", about: "The same, but the nodes compact their logs, and the leader's snapshot is damaged.",
		families: elected, needsN2: true, needsSnapshot: true, at: "n2", down: 1, losesLeader: true, clients: 4,
		others: writesBeforeDamage, events: restartWithDamage("snapshot"),
	},
	{
		name: "clock-set-back", about: "The clients' node starts with a clock that is an hour ahead, and later again with the right time.",
		families: all, at: "n2", down: 1, losesLeader: true, clients: 4, length: 30,
		events: []event{{-8, "crash: n2, for: 1s"}, {-7.5, "clock: n2, jump: 1h"}, {5, "crash: n2, for: 1s"}, {5.5, "clock: n2, jump: -1h"}},
	},
	{
		name: "many-clients", about: "1,000 clients write every ten seconds, while every fsync takes a twentieth of the timeout.",
		families: all, slowDisks: "n1, n2, n3", fsync: 0.05, clients: 1000, rate: 0.1, length: 10,
	},
	{
		name: "hot-keys", about: "The transactions of 24 clients compete for four keys.",
		families: commit, slowDisks: "n1, n2, n3", fsync: 0.02, clients: 24, rate: 5, keys: 4, length: 10,
	},
	{
		name: "waiting-clients", about: "200 clients wait for keys whose coordinator has crashed, while others write free keys.",
		families: commit, size: 100,
		others: []load{
			{at: "n3", clients: 1, from: -2, operation: "transaction: [" + numbered("{append: a%d, element: e}", 30) + ", {append: x, element: e}]"},
			{at: "n1", clients: 200, from: -1, until: 20, generator: "rate: 1/s, keys: [" + numbered("a%d", 30) + "], mix: {transaction: 1}"},
		},
		events: []event{{-2, "partition: {cut: [n1 -> n3, n2 -> n3]}"}, {-1.7, "crash: n3"}},
	},
}
