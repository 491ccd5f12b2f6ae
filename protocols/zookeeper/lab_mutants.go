//go:build !nomutants

package zookeeper

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/zookeeper/tree"
)

// mutantSet provides the deliberate bugs that mutation testing plants in the ZooKeeper servers.
type mutantSet struct{}

// Mutants returns the deliberate bugs that mutation testing plants in the ZooKeeper servers.
func (mutantSet) Mutants() []protocols.Mutant { return mutants }

// mutants lists the known bugs that mutation testing plants in the servers.
var mutants = slices.Concat(writeMutants, sessionMutants, watchMutants, hostileMutants)

// writeMutants lists the deliberate bugs, for mutation testing, in how servers execute writes and
// reads.
var writeMutants = []protocols.Mutant{
	{
		Name: "zookeeper-versions-ignored", Property: "linearizable",
		Bug:      "a server ignores the expected versions in the operations of a multi",
		Source:   "Hunt, Konar, Junqueira, Reed, ZooKeeper (USENIX ATC 2010), section 2.2: conditional updates",
		Scenario: "zookeeper-failover", Seeds: 1000,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 17, Scenario: oneServer + `
workload:
  script:
    - {at: 3s, client: a, write: x, value: a}
    - {at: 9s, client: a, cas: x, from: a, to: b}
    - {at: 9s, client: b, cas: x, from: a, to: c}
check: {from: 6s, clients: 2, operations: 1, timers: 0, crashes: 0}
`},
		Rule: mutant.AlterReceived(func(c *Request) {
			c.Operation.Parts = slices.Clone(c.Operation.Parts)
			for i := range c.Operation.Parts {
				c.Operation.Parts[i].Version = -1
			}
		}),
	},
	{
		Name: "zookeeper-multi-in-parts", Property: "linearizable",
		Bug:      "a server executes the parts of a multi one by one, and reports the result of the last",
		Source:   "Apache ZooKeeper: ZOOKEEPER-965, which introduced multi",
		Scenario: "zookeeper-failover", Seeds: 1000,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 30, Scenario: oneServer + `
initial: {x: 5, y: 5}
workload:
  script:
    - {at: 9s, client: a, transfer: {from: x, to: y, amount: 1}}
    - {at: 9s, client: b, write: y, value: 7}
    - {at: 9s, client: b, read: x}
check: {from: 6s, clients: 2, operations: 2, timers: 0, crashes: 0}
`},
		Rule: splitMulti,
	},
	{
		Name: "zookeeper-sync-at-once", Property: "linearizable",
		Bug:      "a server answers a sync without asking the leader",
		Source:   "Apache ZooKeeper: ZOOKEEPER-1675, ZOOKEEPER-2136",
		Scenario: "zookeeper-failover", Seeds: 1000,
		Check: protocols.MutantCheck{Violates: "linearizable", Steps: 15, Scenario: threeServers + `
workload: {script: [{at: 9s, client: a, read: x}, {at: 9s, client: b, write: x, value: a}]}
check: {from: 6100ms, clients: 2, operations: 1, timers: 0, crashes: 0}
`},
		Rule: mutant.AlterReceived(func(c *Request) {
			if c.Operation.Op == tree.Sync {
				c.Operation.Op = Ping
			}
		}),
	},
	{
		Name: "zookeeper-own-clock", Property: "convergence",
		Bug:      "a replica stamps znodes with its own clock instead of the replicated time",
		Source:   "Schneider, Implementing Fault-Tolerant Services Using the State Machine Approach (1990), section 2",
		Scenario: "zookeeper-failover", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "snapshot", Steps: 2, Scenario: `
parameters: {snapCount: 1}
applications: {web: u1}
cluster: {nodes: [s1]}
clients: [{name: a, at: u1}]
workload: {script: [{at: 9s, client: a, write: x, value: a}]}
check: {from: 6s, clients: 1, operations: 1, timers: 0, ticks: 1, crashes: 1}
`},
		Rule: mutant.Around(stampByOwnClock),
	},
	{
		Name: "zookeeper-children-counted", Property: "sequence",
		Bug:      "a sequential znode gets its parent's number of children as its number, so the numbers of deleted znodes are reused",
		Source:   "Apache ZooKeeper: Programmer's Guide, Sequence Nodes: the counter is kept by the parent",
		Scenario: "zookeeper-lock", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "sequence", Steps: 9, Bounds: protocols.ParseSettings("crashes=0 timers=3")},
		Rule:  mutant.Before(countChildren),
	},
}

// sessionMutants lists the deliberate bugs, for mutation testing, in how servers handle sessions.
var sessionMutants = []protocols.Mutant{
	{
		Name: "zookeeper-behind-client", Property: "single-system-image",
		Bug:      "a server resumes a session although the client may have seen a newer zxid than the server has",
		Source:   "Hunt, Konar, Junqueira, Reed, ZooKeeper (USENIX ATC 2010), section 4.4",
		Scenario: "zookeeper-failover", Seeds: 1000,
		Check: protocols.MutantCheck{Violates: "single-system-image", Steps: 13, Scenario: threeServers + `
workload: {script: [{at: 9s, client: b, write: x, value: a}]}
check: {from: 6100ms, clients: 1, operations: 1, timers: 0, crashes: 1}
`},
		Rule: resumeWithoutLog,
	},
	{
		Name: "zookeeper-read-only-snapshot", Property: "zookeeper-model",
		Bug:      "a restarted server serves read-only clients from its last snapshot, which is older than what it has served",
		Source:   "Apache ZooKeeper: ZOOKEEPER-3713; this project",
		Scenario: "zookeeper-read-only", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "read-only mode begins after a real time, which the model checker does not model"},
		Rule: mutant.Around(func(s *Server, step mutant.Step) {
			s.HasCaughtUp = s.Options.ReadOnly
			step.Run()
		}),
	},
	{
		Name: "zookeeper-others-unheard", Property: "lock",
		Bug:      "the leader expires the sessions of clients that are connected to other servers",
		Source:   "Hunt, Konar, Junqueira, Reed, ZooKeeper (USENIX ATC 2010), section 4.4: a session expires only if no server hears from its client",
		Scenario: "zookeeper-lock", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: needsRealTime},
		Rule: mutant.Before(func(_ *Server, event protocols.Event) protocols.Event {
			if _, alive := mutant.ReceivedMessage[TouchSessions](event); alive {
				return nil
			}
			return event
		}),
	},
	{
		Name: "zookeeper-serves-cut-off", Property: "lock",
		Bug:      "a server that has lost its leader keeps its clients connected, so they trust sessions that may have expired",
		Source:   "Apache ZooKeeper 3.9: a follower serves until syncLimit has passed, whatever the session timeouts are",
		Scenario: "zookeeper-lock", Seeds: 1000,
		Check: protocols.MutantCheck{SkipReason: needsRealTime},
		Rule: mutant.Around(func(s *Server, step mutant.Step) {
			s.LeaderConfirmedAt = step.Now
			step.Run()
		}),
	},
	{
		Name: "zookeeper-latest-probe-only", Property: "liveness",
		Bug:      "a server counts only the answer to its latest probe of the leader, which never comes if a round trip takes longer than a tick",
		Source:   "this project, with servers 35 ms apart",
		Scenario: "zookeeper-failover", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: needsRealTime},
		Rule: mutant.Around(func(s *Server, step mutant.Step) {
			s.Probes = s.Probes[max(0, len(s.Probes)-1):]
			step.Run()
		}),
	},
	{
		Name: "zookeeper-expiry-postponed", Property: "session-expiry",
		Bug:      "the leader expires one batch of sessions, and gives the other overdue sessions a full new timeout",
		Source:   "this project, with thousands of sessions that ended together",
		Scenario: "zookeeper-mass-expiry", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: needsRealTime},
		Rule:  mutant.Around(postponeExpiries),
	},
	{
		Name: "zookeeper-ephemeral-stays", Property: "ephemeral",
		Bug:      "an ephemeral znode outlives its session",
		Source:   "Apache ZooKeeper: ZOOKEEPER-1208, ZOOKEEPER-2355",
		Scenario: "zookeeper-lock", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "ephemeral", Steps: 11, Scenario: `
parameters: {minSessionTimeout: 2, maxSessionTimeout: 2}
applications: {lock: u1}
cluster: {nodes: [s1]}
timeline: [{at: 150ms, pause: u1}]
check: {from: 550ms, timers: 2, idle: 0, crashes: 0, ticks: 2}
`},
		Rule: mutant.AlterReceived(func(c *Request) {
			if c.Operation.Flags == tree.EphemeralSequential {
				c.Operation.Flags = tree.PersistentSequential
			}
		}),
	},
}

// watchMutants lists the deliberate bugs, for mutation testing, in how servers handle watches.
var watchMutants = []protocols.Mutant{
	{
		Name: "zookeeper-event-late", Property: "watch-first",
		Bug:      "a server sends a watch event after responses that already show the change",
		Source:   "Apache ZooKeeper: Programmer's Guide, What ZooKeeper Guarantees about Watches",
		Scenario: "zookeeper-failover", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "watch-first", Steps: 8, Scenario: oneServer + `
workload: {script: [{at: 9s, client: a, write: x, value: a}]}
check: {from: 6s, clients: 1, operations: 1, timers: 0, crashes: 0}
`},
		Rule: mutant.After(delayEvents),
	},
	{
		Name: "zookeeper-event-twice", Property: "watch-once",
		Bug:      "a server reports a deletion twice: once for the data watch and once for the child watch",
		Source:   "Apache ZooKeeper's DataTree, which has two watch managers and must skip in the second the watchers that the first has notified",
		Scenario: "zookeeper-lock", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "watch-once", Steps: 4, Bounds: protocols.ParseSettings("crashes=0")},
		Rule:  mutant.After(duplicateDeleteEvents),
	},
	{
		Name: "zookeeper-persistent-forgotten", Property: "watch-all",
		Bug:      "a server to which a client reconnects does not restore its persistent watches",
		Source:   "Apache ZooKeeper: ZOOKEEPER-1416, which introduced SetWatches2",
		Scenario: "zookeeper-failover", Seeds: 100,
		Check: protocols.MutantCheck{Violates: "watch-all", Steps: 12, Scenario: oneServer + `
workload: {script: [{at: 9s, client: a, write: x, value: a}, {at: 9s, client: a, read: x}]}
check: {from: 6s, clients: 1, operations: 2, timers: 0, crashes: 0}
`},
		Rule: mutant.AlterReceived(func(c *Request) { c.WatchRequest.Recursive = nil }),
	},
}

// hostileMutants lists the deliberate bugs that let a client exhaust a server or pass an ACL.
var hostileMutants = []protocols.Mutant{
	{
		Name: "zookeeper-forwarded-unlimited", Property: "zookeeper-model",
		Bug:      "the leader does not limit the cost of requests that other servers forward",
		Source:   "this project, where one multi exhausted every replica",
		Scenario: "zookeeper-fuzz", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: needsFuzzer},
		Rule: mutant.Around(func(s *Server, step mutant.Step) {
			budget := s.Options.Budget
			if _, isForwarded := mutant.ReceivedMessage[ForwardEntries](step.Event); isForwarded {
				s.Options.Budget = 0
			}
			step.Run()
			s.Options.Budget = budget
		}),
	},
	{
		Name: "zookeeper-multi-read-unchecked", Property: "zookeeper-model",
		Bug:      "a server checks no ACL for the parts of a multi that only reads",
		Source:   "Apache ZooKeeper: CVE-2019-0201, where getACL checked no permission",
		Scenario: "zookeeper-fuzz", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: needsFuzzer},
		Rule:  mutant.After(readAsSuperuser),
	},
	{
		Name: "zookeeper-session-before-login", Property: "zookeeper-model",
		Bug:      "a server that requires a login replicates a client's session before that login",
		Source:   "this project, where unauthenticated clients could fill the log and the table of sessions",
		Scenario: "zookeeper-fuzz", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: needsFuzzer},
		Rule:  mutant.AlterReceived(func(c *ConnectRequest) { c.NeedsLogin = false }),
	},
}

// readAsSuperuser plants a bug for mutation testing: the server answers a MultiRead with what the
// superuser would get.
func readAsSuperuser(s *Server, event protocols.Event, effects *protocols.Effects) {
	request, _ := mutant.ReceivedMessage[Request](event)
	request.Operation.Identities = []tree.Identity{{Scheme: "super"}}
	mutant.ForgeSent(*effects, func(r *Response) {
		if request.Operation.Op == tree.MultiRead && r.Xid == request.Xid && r.Result.Code == tree.OK {
			r.Result = s.tree().Read(0, request.Operation)
		}
	})
}

// splitMulti plants a bug for mutation testing: the server executes each operation of a multi as a
// separate request. The client receives only the response to the last one.
func splitMulti(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
	const unanswered = -77
	first := len(*out)
	received, _ := event.(protocols.Received)
	if request, ok := received.Message.(Request); ok && request.Operation.Op == tree.Multi {
		xid, parts := request.Xid, request.Operation.Parts
		for i := range parts {
			request.Xid = unanswered
			if i == len(parts)-1 {
				request.Xid = xid
			}
			request.Operation.Parts = parts[i : i+1]
			received.Message = request
			m.Inner.Step(now, received, out)
		}
	} else {
		m.Inner.Step(now, event, out)
	}
	rest := slices.DeleteFunc((*out)[first:], func(e protocols.Effect) bool {
		send, _ := e.(protocols.Send)
		answer, ok := send.Message.(Response)
		return ok && answer.Xid == unanswered
	})
	*out = (*out)[:first+len(rest)]
}

// stampByOwnClock plants a bug for mutation testing: the server advances the time for znode
// timestamps to its own clock, instead of following only the leader's. Replicas then give znodes
// different timestamps.
func stampByOwnClock(s *Server, step mutant.Step) {
	own := s.Replicator.StateMachine().(*Replica)
	own.Time = max(own.Time, step.Now.Milliseconds())
	step.Run()
}

// postponeExpiries plants a bug for mutation testing: at each tick the leader expires only one
// batch of overdue sessions, and gives the others a full new timeout.
func postponeExpiries(s *Server, step mutant.Step) {
	if fired, _ := step.Event.(protocols.TimerFired); fired.Timer.Name == timerTick {
		overdue := slices.DeleteFunc(ordered.Keys(s.Deadlines), func(session int64) bool { return step.Now <= s.Deadlines[session] })
		s.touchSessions(step.Now, overdue[min(len(overdue), s.Options.MaxBatchLength):])
	}
	step.Run()
}

// countChildren plants a bug for mutation testing: an ephemeral sequential znode gets its parent's
// current number of children as its sequence number, so numbers are reused.
func countChildren(s *Server, event protocols.Event) protocols.Event {
	return mutant.ForgeReceived(event, func(c *Request) {
		if c.Operation.Flags != tree.EphemeralSequential {
			return
		}
		path := c.Operation.Path
		above, _ := s.tree().Stat(parent(path))
		c.Operation.Flags, c.Operation.Path = tree.Ephemeral, fmt.Sprintf("%s%010d", path, above.NumChildren)
	})
}

// resumeWithoutLog plants a bug for mutation testing: the server at once resumes any session that
// it knows, without checking the client's last zxid and without going through the log.
func resumeWithoutLog(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
	received, _ := event.(protocols.Received)
	connect, _ := received.Message.(ConnectRequest)
	s, ok := m.Inner.(*Server)
	if !ok || s.Leader == 0 || connect.Session == 0 {
		m.Inner.Step(now, event, out)
		return
	}
	received.Message = CloseConnection{} // End the previous connection on this stream.
	m.Inner.Step(now, received, out)
	known, open := s.tree().Sessions[connect.Session]
	if !open {
		m.Inner.Step(now, event, out)
		return
	}
	put(&s.Connections, received.From, Connection{
		Session: connect.Session, Attachment: known.Attachment, Number: known.Number,
		Timeout: time.Duration(known.Timeout) * time.Millisecond, LastHeard: now,
	})
	put(&s.ConnectionBySession, connect.Session, received.From)
	out.Send(received.From, ConnectResponse{
		Secret: connect.Secret, Timeout: known.Timeout, Session: connect.Session, Password: connect.Password,
	})
}

// isEvent reports whether an effect sends a WatchEvent for the given kind of change. Kind 0 matches
// any change.
func isEvent(effect protocols.Effect, kind tree.ChangeKind) bool {
	send, _ := effect.(protocols.Send)
	event, ok := send.Message.(WatchEvent)
	return ok && (kind == 0 || event.Change.Kind == kind)
}

// delayEvents plants a bug for mutation testing: the server sends watch events after the responses
// that already show the change, instead of before them.
func delayEvents(_ *Server, _ protocols.Event, effects *protocols.Effects) {
	rank := func(effect protocols.Effect) int {
		if isEvent(effect, 0) {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(*effects, func(a, b protocols.Effect) int { return rank(a) - rank(b) })
}

// duplicateDeleteEvents plants a bug for mutation testing: the server sends each watch event for a
// deletion twice.
func duplicateDeleteEvents(_ *Server, _ protocols.Event, effects *protocols.Effects) {
	var result protocols.Effects
	for _, effect := range *effects {
		result = append(result, effect)
		if isEvent(effect, tree.Deleted) {
			result = append(result, effect)
		}
	}
	*effects = result
}

// needsRealTime is the reason that is shown when the model checker skips a deliberately planted bug
// because it depends on session timeouts.
const needsRealTime = "session expiry depends on real time, which the model checker does not model"

// needsFuzzer is the reason that is shown when the model checker skips a bug that only the model of
// ZooKeeper detects.
const needsFuzzer = "only the simulator compares the servers with the model of ZooKeeper"

// oneServer is a YAML fragment that describes a simulated cluster with one server and two clients.
// The scenarios in which the model checker looks for deliberately planted bugs begin with it.
const oneServer = `
applications: {web: [u1, u2]}
cluster: {nodes: [s1]}
clients: [{name: a, at: u1}, {name: b, at: u2}]`

// threeServers is a YAML fragment for scenarios that sets up three servers and two clients, which
// connect to different servers. With random seed 1, client b's server is the leader.
const threeServers = `
applications: {web: [u1, u2]}
cluster: {nodes: [s1, s2, s3]}
clients: [{name: a, at: u2}, {name: b, at: u1}]
initial: {x: z}`
