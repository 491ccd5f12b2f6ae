package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// probe is a node that uses the server on its own machine, in rounds. Nobody else changes its
// znodes, so it knows the right response to every request.
//
// A round has two bursts of pipelined requests. The first creates an ephemeral znode, and then
// watches, writes and reads it several times. The second only reads, which the server does without
// its peers. A round succeeds if both bursts are answered in time, and no znode of an earlier
// session of this machine is left.
type probe struct {
	machine *machine
	session zookeeper.Session
	health  *health
	// round counts the rounds.
	round int
	// path is the znode of the latest round, and data and version are what that will hold.
	path, data string
	version    int32
	// exists is true if the znode at path is known to exist.
	exists bool
	// expected holds the results that the requests in flight must have, in order.
	expected []expectation
	// events counts the watch events for path.
	events int
	// isReading is true during the second burst.
	isReading bool
	// deadline is the time by which the burst should be answered.
	deadline time.Duration
	// isHealthy is true if nothing was wrong with the round so far.
	isHealthy bool
}

// expectation is what a probe knows about the response to a request.
type expectation struct {
	op      tree.Op
	data    string
	version int32
	// events is the number of watch events that precede the response.
	events int
}

// roundTimer starts a probe's next round.
var roundTimer = protocols.Timer{Name: "round"}

// These are the times within which a healthy server answers a probe's bursts.
const (
	writeBurstTimeout = time.Second
	readBurstTimeout  = 80 * time.Millisecond
)

// startProbe starts the machine's probe.
func (m *machine) startProbe() {
	p := &probe{machine: m, health: m.newHealth("ZooKeeper", 4)}
	p.session = zookeeper.Session{Servers: []protocols.NodeID{m.self}, Timeout: sessionTimeout}
	m.newClient("the probe", p).start()
}

// Step handles one event.
func (p *probe) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	events, _ := p.session.Step(now, event, out)
	for _, sessionEvent := range events {
		switch e := sessionEvent.(type) {
		case zookeeper.Response:
			p.onResponse(now, &e.Result, out)
		case zookeeper.WatchEvent:
			if e.Change.Path == p.path {
				p.events++
			}
		case zookeeper.ConnectionLoss, zookeeper.SessionExpiry:
			p.health.record(false)
			p.expected, p.exists = nil, false
			p.scheduleRound(out)
		}
	}
	switch e := event.(type) {
	case protocols.Recovered:
		p.scheduleRound(out)
	case protocols.TimerFired:
		if e.Timer == roundTimer {
			p.startRound(now, out)
		}
	}
}

// scheduleRound sets the timer for the next round. A healthy server is probed less often, which
// makes the quiet end of a run cheap.
func (p *probe) scheduleRound(out *protocols.Effects) {
	pause := 200 * time.Millisecond
	if p.health.isHealthy() {
		pause = 2 * time.Second
	}
	out.SetTimer(roundTimer, pause/4, pause)
}

// prefix returns how the names of the znodes of this machine's probes begin.
func (p *probe) prefix() string { return fmt.Sprintf("probe-%d-", p.machine.self) }

// submit sends a request about the round's znode, and records the response that it must get.
func (p *probe) submit(now time.Duration, operation tree.Operation, watch bool, out *protocols.Effects) {
	p.session.Submit(now, operation, watch, out)
	p.expected = append(p.expected, expectation{op: operation.Op, data: p.data, version: p.version, events: int(p.version)})
}

// startRound sends the first burst, or waits if there is no connection.
func (p *probe) startRound(now time.Duration, out *protocols.Effects) {
	if !p.session.Connected {
		p.scheduleRound(out)
		return
	}
	p.round++
	p.data, p.version, p.events = p.machine.pad(fmt.Sprint(rand.Uint32())), 0, 0
	if p.exists {
		p.submit(now, tree.Operation{Op: tree.Delete, Path: p.path, Version: -1}, false, out)
	}
	p.path = fmt.Sprintf("/%s%x-%d", p.prefix(), p.session.ID, p.round)
	p.submit(now, tree.Operation{Op: tree.Create, Path: p.path, Data: p.data, Flags: tree.Ephemeral, ACL: tree.OpenACL()}, false, out)
	for range 1 + rand.N(2) {
		p.submit(now, tree.Operation{Op: tree.GetData, Path: p.path}, true, out)
		p.data, p.version = p.machine.pad(fmt.Sprint(rand.Uint32())), p.version+1
		p.submit(now, tree.Operation{Op: tree.SetData, Path: p.path, Data: p.data, Version: p.version - 1}, false, out)
	}
	p.isReading, p.isHealthy, p.deadline = false, true, now+writeBurstTimeout
}

// startReading sends the second burst. Now and then it is longer than the port's queue of requests,
// or its responses are larger than the port's queue of those.
func (p *probe) startReading(now time.Duration, out *protocols.Effects) {
	count, op := 1+rand.N(4), tree.GetData
	if len(p.data) > 1000 {
		count += 4
	} else if rand.N(16) == 0 {
		count, op = 150, tree.Exists
	}
	for range count {
		p.submit(now, tree.Operation{Op: op, Path: p.path}, false, out)
	}
	if read := (tree.Operation{Op: tree.GetData, Path: p.path}); len(p.data) > 1000 { // The port writes such a response in a way of its own.
		p.submit(now, tree.Operation{Op: tree.MultiRead, Parts: []tree.Operation{read}}, false, out)
	}
	p.submit(now, tree.Operation{Op: tree.GetChildren, Path: "/"}, false, out)
	p.isReading, p.exists, p.deadline = true, true, now+readBurstTimeout
}

// onResponse checks a response, and continues the round if the burst is complete.
func (p *probe) onResponse(now time.Duration, result *tree.Result, out *protocols.Effects) {
	want := p.expected[0]
	p.expected = p.expected[1:]
	hasStat := want.op == tree.GetData || want.op == tree.SetData || want.op == tree.Exists
	switch {
	case result.Code == tree.SessionExpired || result.Code == tree.SessionMoved:
		p.isHealthy = false // The server is about to close the connection.
		return
	case result.Code != tree.OK, hasStat && result.Stat.Version != want.version, want.op == tree.GetData && result.Data != want.data:
		p.machine.reportCheck(realserver.SessionOrder, i18n.New("realserver.session.wrong-result", "Client", "the probe", "Request", fmt.Sprint(want.op, " ", p.path, ": ", result.Code)))
	case p.events != want.events:
		p.machine.reportCheck("watch-first", i18n.New("realserver.session.events", "Path", p.path, "Events", p.events, "Expected", want.events))
	}
	hasLeftover := slices.ContainsFunc(result.Children, func(name string) bool {
		return strings.HasPrefix(name, p.prefix()) && !strings.HasPrefix(name, fmt.Sprintf("%s%x-", p.prefix(), p.session.ID))
	})
	switch p.isHealthy = p.isHealthy && now <= p.deadline && !hasLeftover; {
	case len(p.expected) > 0:
	case !p.isReading:
		p.startReading(now, out)
	default:
		p.health.record(p.isHealthy)
		p.scheduleRound(out)
	}
}
