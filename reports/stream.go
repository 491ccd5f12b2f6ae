package reports

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// A session sends one request at a time, so one that is stuck would hide an outage and lighten the load. That error is
// known as coordinated omission. A report therefore gives each client as many sessions as it needs to send every
// request when it is due.

// sessionsMax limits the sessions of a stream to what a store remembers. Beyond it a request may have to wait for
// its session, and that counts as latency.
const sessionsMax = 1000

// streamedRun is a run whose clients may have several sessions.
type streamedRun struct {
	spec.Run
	// owners maps each session that was added to the scenario's client.
	owners map[protocols.ClientID]protocols.ClientID
}

// withStream returns a copy of a run whose random requests are written out as an open stream. A script stays as it is,
// and so do requests that may depend on their session.
func withStream(lab *scenarios.Lab, run spec.Run, seed uint64) *streamedRun {
	if len(run.Random) == 0 || !isKeyValue(&run) {
		return &streamedRun{Run: run}
	}
	script := run.Script
	run.Script = nil
	run = lab.GenerateOperations(&run, seed)
	var stream []spec.Operation
	for _, op := range run.Script {
		if run.Clients[op.Client-1].IsFinalReader {
			script = append(slices.Clip(script), op)
		} else {
			stream = append(stream, op)
		}
	}
	run.Script = script
	return addStream(run, stream)
}

// withPools returns a copy of a run in which each client that may use several nodes has a pool, which all its sessions
// share. A story stays as it is told.
func withPools(run spec.Run) spec.Run {
	run.Clients = slices.Clone(run.Clients)
	for i := range run.Clients {
		if c := &run.Clients[i]; len(c.Nodes) > 1 && !c.IsFinalReader && !isStory(&run) {
			c.Pool = cmp.Or(c.Pool, c.Name)
		}
	}
	return run
}

// isKeyValue reports whether the clients of a run use a key-value store.
func isKeyValue(run *spec.Run) bool {
	return !run.Capabilities().HasOwnWorkload && run.Service == nil && len(run.Applications) == 0
}

// session is one of a client's sessions.
type session struct {
	id protocols.ClientID
	// idleAt is the time by which its last request has certainly ended.
	idleAt time.Duration
}

// addStream returns a copy of a run with more requests, which must be in order of time. Each goes to a session of its
// client that is certain to be idle.
func addStream(base spec.Run, stream []spec.Operation) *streamedRun {
	run := &streamedRun{base, map[protocols.ClientID]protocols.ClientID{}}
	run.Clients = slices.Clone(run.Clients)
	sessions := map[protocols.ClientID][]session{}
	for _, c := range run.Clients {
		if !slices.ContainsFunc(run.Script, func(op spec.Operation) bool { return op.Client == c.ID }) {
			sessions[c.ID] = []session{{c.ID, -1}}
		}
	}
	requests := map[protocols.ClientID]int{}
	for _, op := range stream {
		requests[op.Client]++
	}
	run.Script = slices.Clone(run.Script)
	for _, op := range stream {
		client, own := run.Clients[op.Client-1], sessions[op.Client]
		mayGrow := len(own) <= sessionsMax*requests[op.Client]/len(stream)-1
		if len(own) == 0 || own[0].idleAt >= op.At && mayGrow {
			own = slices.Insert(own, 0, session{id: run.addSession(client, len(own)+1)})
		}
		op.Client = own[0].id
		sessions[client.ID] = append(own[1:], session{op.Client, op.At + longestWait(&client)})
		run.Script = append(run.Script, op)
	}
	slices.SortStableFunc(run.Script, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
	return run
}

// joinSessions returns a copy of a history of the run in which each client has one session, for as long as its requests
// do not overlap. Guarantees such as read-your-writes are promised to the client, whichever session it uses.
func (run *streamedRun) joinSessions(ops history.History) history.History {
	if len(run.owners) == 0 {
		return ops
	}
	type lane struct {
		session uint64
		idleAt  int64
	}
	lanes, unused := map[uint64][]lane{}, uint64(len(run.Clients))
	joined := slices.Clone(ops)
	slices.SortStableFunc(joined, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	for i := range joined {
		op := &joined[i]
		client := uint64(cmp.Or(run.owners[protocols.ClientID(op.Session)], protocols.ClientID(op.Session)))
		at := slices.IndexFunc(lanes[client], func(l lane) bool { return l.idleAt <= op.Invoke })
		if at < 0 {
			at, unused = len(lanes[client]), unused+1
			lanes[client] = append(lanes[client], lane{session: unused})
			lanes[client][0].session = client
		}
		op.Session, lanes[client][at].idleAt = lanes[client][at].session, op.Return
	}
	return joined
}

// addSession adds a copy of a client to a run, with a number after its name, and returns its ID.
func (run *streamedRun) addSession(client spec.Client, number int) protocols.ClientID {
	name, first := client.Name, cmp.Or(client.SameAs, client.Name)
	for ; slices.ContainsFunc(run.Clients, func(c spec.Client) bool { return c.Name == client.Name }); number++ {
		client.Name = fmt.Sprintf("%.32s-%d", name, number)
	}
	client.ID, client.SameAs = protocols.ClientID(len(run.Clients)+1), ""
	run.owners[client.ID] = find(run.Clients, func(c *spec.Client) bool { return c.Name == first }).ID
	run.Clients = append(run.Clients, client)
	return client.ID
}

// longestWait returns the time after which a request of the client has certainly ended.
func longestWait(c *spec.Client) time.Duration { return c.Timeout * time.Duration(len(c.Nodes)) }

// scenarioOf returns a scenario with the given runs, such that a trace of them can be replayed.
func scenarioOf(heading spec.Heading, runs ...spec.Run) *spec.Scenario {
	scenario := &spec.Scenario{Name: heading.Name, Title: heading.Title, Runs: runs}
	scenario.Canonical = spec.Render(scenario)
	return scenario
}
