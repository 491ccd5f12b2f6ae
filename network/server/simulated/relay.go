package main

import (
	"bytes"
	"crypto/sha1"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// This file checks the ZooKeeper port from both sides. A client on the server's own machine and the
// node must see the same messages. Their connection has no latency and computing takes no time, so
// whatever the port owes one of them must have arrived before the clock moves on.

// relay holds the messages that are on their way through the port, on one connection.
type relay struct {
	// client is the client's name in violations.
	client string
	hello  zookeeper.ConnectRequest
	// link is the ID under which the node knows the connection, or 0 before it has got hello.
	link protocols.NodeID
	// requests holds the requests that the client has sent and that the node has not got.
	requests []zookeeper.Request
	// malformed holds the xids of the requests that cannot be decoded. The node gets a ping for each.
	malformed []int32
	// unanswered counts the requests, including hello, that the node has got and has not answered.
	unanswered int
	// responses holds the packets that the node has sent and that the client has not received,
	// except for the responses to heartbeats, which the port may send early.
	responses [][]byte
	// heartbeats is the number of those responses that the node has sent, minus the number received.
	heartbeats int
	// isClosed is true once the client has closed the connection, or has seen its end.
	isClosed bool
	// isClosedByNode is true once the node has sent CloseConnection.
	isClosedByNode bool
	// pauses counts the client's goroutines that are sleeping in the middle of their work.
	pauses int
	// wasSlow is true if the client has ever been slow to read, for which the port may drop it.
	wasSlow bool
	// wrongEnd describes what was wrong with the end of the connection, or is empty. It is reported
	// at the node's next event, because the port may drop everything once the node has stopped.
	wrongEnd i18n.Message
	// isSuspect is true if the port owed something at the last check, and nothing has moved since.
	isSuspect bool
}

// relayTags is the number of tags by which connections are recognized at the node. A connection's
// tag is the session timeout that it asks for, modulo this number. Those from other machines have 0.
const relayTags = 250

// newRelay tags the first request on a connection to the given server. It returns the connection's
// relay, or nil if the server is on another machine.
func (m *machine) newRelay(client string, server protocols.NodeID, hello *zookeeper.ConnectRequest) *relay {
	if hello.Timeout -= hello.Timeout % relayTags; server != m.self {
		return nil
	}
	m.lastTag = m.lastTag%(relayTags-1) + 1
	hello.Timeout += m.lastTag
	m.relays[m.lastTag] = &relay{client: client, hello: *hello}
	return m.relays[m.lastTag]
}

// pause makes one of the client's goroutines sleep. Meanwhile the port owes nothing.
func (r *relay) pause(length time.Duration) {
	locked(func() { r.pauses++ })
	time.Sleep(length)
	locked(func() { r.pauses, r.isSuspect = r.pauses-1, false })
}

// onClientSent records the packet of a request.
func (r *relay) onClientSent(packet []byte) {
	request, err := jute.DecodeRequest(packet)
	if err != nil {
		r.malformed = append(r.malformed, request.Xid)
		request = zookeeper.Request{Xid: request.Xid, Operation: tree.Operation{Op: zookeeper.Ping}}
	}
	r.requests = append(r.requests, request)
}

// onNodeReceived checks a request that the node has got.
func (r *relay) onNodeReceived(got *zookeeper.Request) (violation i18n.Message) {
	if len(r.requests) == 0 || !isSameRequest(&r.requests[0], got) {
		return i18n.New("realserver.relay.wrong-request", "Client", r.client, "Xid", got.Xid)
	}
	r.requests, r.unanswered, r.isSuspect = r.requests[1:], r.unanswered+1, false
	return violation
}

// isSameRequest reports whether the node has got the request that a client has sent. The port must
// have replaced the claim in a login with the identities that it proves.
func isSameRequest(sent, got *zookeeper.Request) bool {
	if sent.Operation.Op != tree.Authenticate || got.Operation.Op != tree.Authenticate {
		return bytes.Equal(jute.AppendRequest(nil, sent), jute.AppendRequest(nil, got))
	}
	var proved []tree.Identity
	if claim := sent.Operation.Identities[0]; claim.Scheme == "digest" {
		user, _, _ := strings.Cut(claim.ID, ":")
		sum := sha1.Sum([]byte(claim.ID))
		proved = []tree.Identity{{Scheme: "digest", ID: user + ":" + base64.StdEncoding.EncodeToString(sum[:])}}
	}
	proved, _ = tree.AddIdentities(nil, proved) // One that no session can hold must not reach the log.
	return sent.Xid == got.Xid && slices.Equal(got.Operation.Identities, proved)
}

// onNodeSent records a message of the node.
func (r *relay) onNodeSent(message protocols.Message) {
	switch m := message.(type) {
	case zookeeper.ConnectResponse:
		r.responses, r.unanswered = append(r.responses, jute.AppendConnectResponse(nil, m, false)), r.unanswered-1
	case zookeeper.Response:
		if r.unanswered--; slices.Contains(r.malformed, m.Xid) {
			m.Result = tree.Result{Code: tree.MarshallingError}
		}
		if m.Xid == zookeeper.HeartbeatXid {
			r.heartbeats++
		} else {
			r.responses = append(r.responses, jute.AppendResponse(nil, &m))
		}
	case zookeeper.WatchEvent:
		r.responses = append(r.responses, jute.AppendEvent(nil, m))
	case zookeeper.CloseConnection:
		r.isClosedByNode = true
	}
}

// onClientReceived checks a packet that the client has received. hasSession is false for the first.
func (r *relay) onClientReceived(packet []byte, hasSession bool) (violation i18n.Message) {
	switch r.isSuspect = false; {
	case hasSession && jute.IsHeartbeat(packet):
		r.heartbeats--
	case len(r.responses) > 0 && bytes.Equal(r.responses[0][lengthBytes:], packet):
		r.responses = r.responses[1:]
	default:
		violation = i18n.New("realserver.relay.wrong-response", "Client", r.client)
	}
	return violation
}

// onPortClosed checks that the port had a reason to end the connection, and has sent everything.
func (r *relay) onPortClosed(isShuttingDown bool) {
	switch r.isSuspect = false; {
	case isShuttingDown || r.wasSlow:
	case !r.isClosedByNode:
		r.wrongEnd = i18n.New("realserver.relay.dropped", "Client", r.client)
	case len(r.responses) > 0:
		r.wrongEnd = i18n.New("realserver.relay.response-held", "Client", r.client)
	}
}

// owed describes what the port should be doing for the connection right now, or is empty.
func (r *relay) owed() (violation i18n.Message) {
	// A request may wait for the answers to earlier ones, and a large one for those of other clients.
	mayWait := r.unanswered > 0 || slices.ContainsFunc(r.requests, func(q zookeeper.Request) bool { return len(q.Operation.Data) > 10_000 })
	switch {
	case r.pauses > 0:
	case r.isClosed && (r.isClosedByNode || !mayWait):
		violation = i18n.New("realserver.relay.not-told", "Client", r.client)
	case r.isClosed:
	case len(r.responses) > 0 || r.heartbeats > 0:
		violation = i18n.New("realserver.relay.response-held", "Client", r.client)
	case r.isClosedByNode:
		violation = i18n.New("realserver.relay.not-closed", "Client", r.client)
	case len(r.requests) > 0 && !mayWait:
		violation = i18n.New("realserver.relay.request-held", "Client", r.client)
	}
	return violation
}

// relayChecker follows the connections of one incarnation of the node.
type relayChecker struct {
	machine *machine
	// open holds the connections that the node knows, and ended those whose end the client may not
	// have seen yet.
	open, ended []*relay
	// lastSecret is the secret of the latest connection.
	lastSecret string
	// lastCheck is the reading of the node's clock at the last check for what the port owes.
	lastCheck time.Duration
}

// relayCheckInterval is the least time between two checks for what the port owes.
const relayCheckInterval = 20 * time.Millisecond

// observe checks an event of the node, and records what the node sends in response.
func (c *relayChecker) observe(now time.Duration, event protocols.Event, effects protocols.Effects) {
	if now-c.lastCheck >= relayCheckInterval {
		c.lastCheck = now
		c.checkConnections()
	}
	switch e := event.(type) {
	case protocols.Received:
		c.onReceived(e)
	case protocols.Disconnected:
		if r := c.find(e.Peer); r != nil {
			c.open, c.ended = slices.DeleteFunc(c.open, func(other *relay) bool { return other == r }), append(c.ended, r)
		}
	}
	for _, effect := range effects {
		if send, is := effect.(protocols.Send); is {
			if r := c.find(send.To); r != nil && !r.isClosedByNode {
				r.onNodeSent(send.Message)
			}
		}
	}
}

// find returns the open connection that the node knows under the given ID, or nil.
func (c *relayChecker) find(link protocols.NodeID) *relay {
	if at := slices.IndexFunc(c.open, func(r *relay) bool { return r.link == link }); at >= 0 {
		return c.open[at]
	}
	return nil
}

// onReceived checks a message that the node has got, if it comes from a client on this machine.
func (c *relayChecker) onReceived(e protocols.Received) {
	switch m := e.Message.(type) {
	case zookeeper.ConnectRequest:
		if r := c.machine.relays[uint32(m.Timeout)%relayTags]; r != nil {
			r.link, r.unanswered, c.open = e.From, 1, append(c.open, r)
			if !bytes.Equal(jute.AppendConnectRequest(nil, m), jute.AppendConnectRequest(nil, r.hello)) || m.Secret == "" || m.Secret == c.lastSecret {
				c.machine.reportCheck(realserver.PortRelay, i18n.New("realserver.relay.wrong-handshake", "Client", r.client))
			}
		}
		c.lastSecret = m.Secret
	case zookeeper.Request:
		if r := c.find(e.From); r != nil {
			c.machine.reportCheck(realserver.PortRelay, r.onNodeReceived(&m))
		}
	}
}

// checkConnections reports the connections that have ended wrongly, and those for which the port
// has owed something since the last check.
func (c *relayChecker) checkConnections() {
	for _, r := range c.open {
		violation := r.owed()
		if r.isSuspect && !violation.IsZero() && !c.machine.isShuttingDown {
			c.machine.reportCheck(realserver.PortRelay, violation)
		}
		r.isSuspect = !violation.IsZero()
	}
	c.ended = slices.DeleteFunc(c.ended, func(r *relay) bool {
		if !r.wrongEnd.IsZero() {
			c.machine.reportCheck(realserver.PortRelay, r.wrongEnd)
		}
		return r.isClosed
	})
}
