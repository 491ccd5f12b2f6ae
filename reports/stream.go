package reports

import (
	"cmp"
	"fmt"
	"slices"
	"time"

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

// withStream returns a copy of a run whose random requests are written out as an open stream. A script stays as it is,
// and so do requests that may depend on their session.
func withStream(lab *scenarios.Lab, run spec.Run, seed uint64) *spec.Run {
	if len(run.Random) == 0 || !isKeyValue(&run) {
		return &run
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
	addStream(&run, stream)
	return &run
}

// isKeyValue reports whether the clients of a run use a key-value store.
func isKeyValue(run *spec.Run) bool {
	return run.Program == nil && run.Service == nil && len(run.Applications) == 0
}

// session is one of a client's sessions.
type session struct {
	id protocols.ClientID
	// idleAt is the time by which its last request has certainly ended.
	idleAt time.Duration
}

// addStream adds requests, which must be in order of time, to the script of a run. Each goes to a session of its
// client that is certain to be idle.
func addStream(run *spec.Run, stream []spec.Operation) {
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
			own = slices.Insert(own, 0, session{id: addSession(run, client, len(own)+1)})
		}
		op.Client = own[0].id
		sessions[client.ID] = append(own[1:], session{op.Client, op.At + longestWait(&client)})
		run.Script = append(run.Script, op)
	}
	slices.SortStableFunc(run.Script, func(a, b spec.Operation) int { return cmp.Compare(a.At, b.At) })
}

// addSession adds a copy of a client to a run, with a number after its name, and returns its ID.
func addSession(run *spec.Run, client spec.Client, number int) protocols.ClientID {
	name := client.Name
	for ; slices.ContainsFunc(run.Clients, func(c spec.Client) bool { return c.Name == client.Name }); number++ {
		client.Name = fmt.Sprintf("%.32s-%d", name, number)
	}
	client.ID, client.SameAs = protocols.ClientID(len(run.Clients)+1), ""
	run.Clients = append(run.Clients, client)
	return client.ID
}

// longestWait returns the time after which a request of the client has certainly ended.
func longestWait(c *spec.Client) time.Duration { return c.Timeout * time.Duration(len(c.Nodes)) }

// scenarioOf returns a scenario with the given runs, such that a trace of them can be replayed.
func scenarioOf(heading spec.Heading, runs ...spec.Run) *spec.Scenario {
	scenario := &spec.Scenario{Heading: spec.Heading{Name: heading.Name, Title: heading.Title}, Runs: runs}
	scenario.Canonical = spec.Render(scenario)
	return scenario
}
