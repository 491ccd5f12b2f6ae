package zkmodel

import (
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/sim"
)

// Checker compares one simulated run with the model. It implements record.Monitor.
type Checker struct {
	setup  *sim.Setup
	faults *faultlog.FaultTracker
	result verdict.Verdict
	// stopped is true after a violation, or once servers have delivered different logs.
	stopped bool
	// step is the step that is being checked.
	step *sim.Step
	// servers[i] is what the checker knows about server i+1.
	servers []server
	// clients[i] is the model of the node with the ID len(servers)+i+1, unless that is a fuzzer.
	clients []libraryClient
	// copiedZxid is the zxid at which a snapshot and a backup were last checked.
	copiedZxid int64
	meter      costMeter
	committedLog
	calmPeriod
	// servedZxids holds the highest zxid at which each server has served a client, across its restarts.
	servedZxids map[protocols.NodeID]int64
	// changeLimit is the calm time within which the consensus protocol must make or refuse a change of members.
	changeLimit time.Duration
}

// server is what the checker knows about the current incarnation of a server.
type server struct {
	id protocols.NodeID
	// node is the server itself. The checker reads its options and its leader, and compares its tree
	// with the model.
	node *zookeeper.Server
	// delivered counts the log entries that the server has applied.
	delivered int
	// zxid is the zxid of the last operation in those entries.
	zxid int64
	// auditedZxid is the zxid at which the server's whole state was last compared with the model.
	auditedZxid int64
	// hasRestored is true if the server has restored a snapshot in the current step.
	hasRestored bool
	connections []*connection
	serverClock
	// isChangingMembers is true if it has broadcast a change of members, and has delivered none since.
	isChangingMembers bool
}

// Monitors returns those of the coordination service.
func Monitors() []record.MonitorDefinition {
	return []record.MonitorDefinition{modelMonitor(), expiryMonitor()}
}

// modelMonitor defines the monitor of property.ZooKeeperModel. It watches the runs of the coordination service that
// have a fuzzer or expect that property.
func modelMonitor() record.MonitorDefinition {
	return record.MonitorDefinition{
		Property: property.ZooKeeperModel, Rank: record.RankInvariant, Needs: simulatorEvidence(),
		New: func(run record.MonitoredRun) record.Monitor {
			if !run.Expect.Names(property.ZooKeeperModel) && !hasFuzzer(&run.Setup.Protocol) {
				return nil
			}
			return newChecker(run.Setup, run.Faults)
		},
	}
}

func simulatorEvidence() []invariant.Evidence {
	return []invariant.Evidence{invariant.Time, invariant.Faults, invariant.History}
}

// hasFuzzer reports whether a protocol includes clients that send random requests to the
// coordination service.
func hasFuzzer(protocol *protocols.Protocol) bool {
	return slices.ContainsFunc(protocol.Parameters, func(p protocols.Parameter) bool { return p.Name == fuzzer.FeaturesParameter })
}

// newChecker returns a checker for a run with the given setup, or nil if the setup's servers are not
// those of the coordination service.
func newChecker(setup *sim.Setup, faults *faultlog.FaultTracker) record.Monitor {
	if setup.NewStateMachine == nil {
		return nil
	}
	initial, ok := setup.NewStateMachine().(*tree.Tree)
	if !ok {
		return nil
	}
	c := &Checker{
		setup: setup, faults: faults, result: verdict.Verdict{Property: property.ZooKeeperModel, Status: verdict.Holds},
		servers: make([]server, setup.Servers()), clients: make([]libraryClient, setup.Protocol.Lab.Applications),
		committedLog: newCommittedLog(initial),
		changeLimit:  changeTimeouts*setup.Protocol.Timeouts.Unit(setup.Parameters, setup.Tick) + slackTicks*setup.Tick,
		servedZxids:  map[protocols.NodeID]int64{},
		meter:        newCostMeter(initial, setup.Parameters),
		heard:        map[int64]time.Duration{}, dueSince: map[*znode]time.Duration{}, overdue: map[attachment]bool{},
	}
	c.voters = make([][]protocols.NodeID, 1)
	for i := range c.servers {
		if id := protocols.NodeID(i + 1); setup.Members == nil || slices.Contains(setup.Members, id) {
			c.voters[0] = append(c.voters[0], id)
		}
	}
	return c
}

// Verdicts returns the verdict on the steps so far.
func (c *Checker) Verdicts() []verdict.Verdict { return []verdict.Verdict{c.result} }

// violate records a violation in the current step, unless there has been an earlier one.
func (c *Checker) violate(detail i18n.Message) {
	if !c.stopped {
		c.stopped, c.result.Status, c.result.Detail, c.result.Step = true, verdict.Violated, detail, c.step.Number
		c.result.Exercised++
	}
}

// giveUp ends the check without a result, because the log of a server differs from the others'.
func (c *Checker) giveUp(s *server) {
	if !c.stopped {
		c.stopped = true
		c.result.Status = verdict.Unknown
		c.result.Detail = i18n.New("zkmodel.logs-differ", "Server", c.name(s.id), "Step", i18n.Step(c.step.Number))
	}
}

// CheckStep checks the next step of the run.
func (c *Checker) CheckStep(view invariant.View, step *sim.Step) {
	if c.stopped {
		return
	}
	c.step = step
	if step.Fault != nil || step.Stopped != 0 {
		c.disturb()
	}
	if step.Node != 0 && int(step.Node) <= len(c.servers) {
		c.observeServer(&c.servers[step.Node-1], view.Node(step.Node))
	} else if step.Node != 0 && step.Stopped == 0 {
		if _, isFuzzer := protocols.As[*fuzzer.Client](view.Node(step.Node)); !isFuzzer {
			c.observeLibraryClient(&c.clients[int(step.Node)-len(c.servers)-1])
		}
	}
	if step.Stopped != 0 && int(step.Stopped) <= len(c.servers) {
		c.servers[step.Stopped-1] = server{}
	}
}

// observeServer checks a step in which a server has handled an event. node is nil if the server
// has stopped in the same step.
func (c *Checker) observeServer(s *server, node protocols.Node) {
	if _, isBoot := c.step.Event.(protocols.Recovered); isBoot {
		*s = server{id: c.step.Node, serverClock: newServerClock(c.step.Clock)}
	}
	inner, isUp := protocols.As[*zookeeper.Server](node)
	if isUp {
		s.node = inner
	} else if s.node == nil {
		return
	}
	before := s.zxid
	s.advanceClock(c.step.Clock)
	c.onEvent(s)
	for _, effect := range c.step.Effects.AsIssued() {
		switch e := effect.(type) {
		case protocols.Note:
			c.onNote(s, &e)
		case protocols.Send:
			if int(e.To) > len(c.servers) {
				c.onMessageToClient(s, e.To, e.Message)
			} else if _, isForward := e.Message.(zookeeper.ForwardEntries); isForward {
				s.onForward(e.To)
			} else if rejection, ok := e.Message.(zookeeper.ReconfigRejected); ok {
				c.onReconfigRejected(s, &rejection)
			} else if renewal, ok := e.Message.(zookeeper.SessionRenewed); ok {
				c.onSessionRenewed(s, renewal)
			}
		}
		if c.stopped {
			return
		}
	}
	if isUp {
		c.checkTiming(s, before)
		for _, conn := range s.connections {
			c.checkNothingOwed(s, conn)
		}
		c.checkReplica(s, before)
	}
	s.hasRestored = false
}

// onEvent records the event that a server handles in the current step.
func (c *Checker) onEvent(s *server) {
	switch e := c.step.Event.(type) {
	case protocols.Disconnected:
		s.removeConnection(e.Peer)
	case protocols.Received:
		if int(e.From) <= len(c.servers) {
			c.onMessageFromServer(s, e.From, e.Message)
			return
		}
		switch m := e.Message.(type) {
		case zookeeper.ConnectRequest:
			s.removeConnection(e.From)
			conn := &connection{
				client: e.From, server: s.id, hello: m, zxid: s.zxid, openedAt: s.clock, lastHeard: s.clock, stall: stall{since: c.calmTime},
			}
			s.connections = append(s.connections, conn)
			if m.NeedsLogin {
				c.onUnauthenticatedConnect(conn)
			}
		case zookeeper.CloseConnection:
			s.removeConnection(e.From)
		case zookeeper.Backlogged:
			if conn := s.connection(e.From); conn != nil {
				c.hearFrom(s, conn)
			}
		case zookeeper.Request:
			if conn := s.connection(e.From); conn != nil {
				c.onRequest(s, conn, m)
			}
		}
	}
}

// onMessageToClient checks a message that a server sends to a client.
func (c *Checker) onMessageToClient(s *server, client protocols.NodeID, message protocols.Message) {
	conn := s.connection(client)
	if conn == nil {
		c.violate(i18n.New("zkmodel.no-connection", "Server", c.name(s.id), "Client", c.name(client), "Message", describe(message)))
		return
	}
	if _, isClose := message.(zookeeper.CloseConnection); !isClose {
		c.servedZxids[s.id] = max(c.servedZxids[s.id], s.zxid)
	}
	switch m := message.(type) {
	case zookeeper.ConnectResponse:
		c.checkConnectResponse(s, conn, m)
	case zookeeper.CloseConnection:
		c.checkCloseReason(s, conn, m.Reason)
		s.removeConnection(client)
	case zookeeper.WatchEvent:
		c.checkWatchEvent(s, conn, m)
	case zookeeper.Response:
		if conn.isOnlyPromised() {
			c.checkResponseBeforeLogin(s, conn, &m)
		} else {
			c.checkResponse(s, conn, &m)
		}
	}
}

// name returns the name of a node in the scenario.
func (c *Checker) name(id protocols.NodeID) string { return c.setup.Name(id) }

// connection returns the server's open connection to a client, or nil.
func (s *server) connection(client protocols.NodeID) *connection {
	for _, conn := range s.connections {
		if conn.client == client {
			return conn
		}
	}
	return nil
}

// removeConnection forgets the server's connection to a client, if it has one.
func (s *server) removeConnection(client protocols.NodeID) {
	s.connections = slices.DeleteFunc(s.connections, func(conn *connection) bool { return conn.client == client })
}

// milliseconds converts a number of milliseconds to a duration.
func milliseconds(count int32) time.Duration { return time.Duration(count) * time.Millisecond }
