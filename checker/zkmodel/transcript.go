package zkmodel

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// This file sorts what the clients of a real cluster have seen by zxid, and makes the checks that need no state.

// Transcript holds what a client has sent and received on one connection to a real server.
type Transcript struct {
	// Client is the name of the client.
	Client string
	// Server is the name of the server.
	Server string
	// Identities holds the identities that the server gives to the connection.
	Identities []tree.Identity
	// Messages holds the zookeeper.ConnectRequest, and then the other messages in the client's order, without pings.
	Messages []TimedMessage
}

// TimedMessage is a message with the time just before it was sent, or just after it was received.
type TimedMessage struct {
	// At is the time on a clock that all clients share.
	At time.Duration
	// Message is a message of package zookeeper.
	Message protocols.Message
}

// clientConnection is a Transcript whose session has been accepted.
type clientConnection struct {
	*Transcript
	// number counts the connections from 1.
	number int
	client session
	// isResumed is true if the session had another connection before.
	isResumed bool
	// movedAt is when its client next asked for the session on another connection, or 0.
	movedAt time.Duration
	// lastAnswered is the zxid of the last response, and lastShown that of the last response or watch event.
	lastAnswered, lastShown int64
	// unanswered holds the writes that have had no response, in order.
	unanswered []*exchange
	// deadline is the zxid before which those have taken effect, if they have.
	deadline int64
}

// exchange is a request, with its response if it has one.
type exchange struct {
	conn *clientConnection
	*zookeeper.Request
	response           *zookeeper.Response
	sentAt, answeredAt time.Duration
	// after is the highest zxid that any client had seen when the request was sent.
	after int64
	// restoreEvents holds the watch events without a zxid that came just before the response.
	restoreEvents []tree.Change
}

// position holds what clients have seen of the state at one zxid.
type position struct {
	zxid int64
	// write is the write that was answered with the zxid, or nil. An invalid write may not get one of its own, so it counts as a read.
	write *exchange
	// reads holds the other requests that were answered with it.
	reads []*exchange
	// events holds the watch events with the zxid.
	events []receivedEvent
	// changed holds the znodes whose metadata has the zxid, and time is the timestamp that it has for it, or 0.
	changed []sighting
	time    int64
}

// receivedEvent is a watch event on a connection.
type receivedEvent struct {
	conn   *clientConnection
	change tree.Change
}

// sighting says that a response has shown the metadata of a znode.
type sighting struct {
	path string
	stat *tree.Stat
	in   *exchange
}

// evidence is all that the clients have seen.
type evidence struct {
	connections []*clientConnection
	// positions is sorted by zxid.
	positions []*position
	byZxid    map[int64]*position
	// answered holds the requests whose responses are compared with the model.
	answered []*exchange
	versions
	// lastWrites holds the zxid of the last successful write of each session.
	lastWrites map[int64]int64
	// expiries holds a response for each session that has been told of its expiry.
	expiries map[int64]*exchange
	// comparisons counts the responses and watch events.
	comparisons int
	// violation is the first disagreement that needs no state, or zero.
	violation i18n.Message
}

// lateWriteMax is how long after its connection's last message an unanswered write may still be executed.
const lateWriteMax = 30 * time.Second

// newEvidence reads the transcripts of all clients of a cluster that has begun empty.
func newEvidence(transcripts []*Transcript) *evidence {
	e := &evidence{byZxid: map[int64]*position{}, lastWrites: map[int64]int64{}, expiries: map[int64]*exchange{}}
	passwords := map[int64]string{}
	for i, t := range transcripts {
		if len(t.Messages) < 2 {
			continue
		}
		hello, welcome := t.Messages[0].Message.(zookeeper.ConnectRequest), t.Messages[1].Message.(zookeeper.ConnectResponse)
		if welcome.Session == 0 {
			continue
		}
		if password, isKnown := passwords[welcome.Session]; hello.Session != 0 && hello.Session != welcome.Session || isKnown && hello.Password != password {
			e.violate(i18n.New("zkmodel.real.wrong-session", "Client", t.Client, "Server", t.Server))
		}
		passwords[welcome.Session] = welcome.Password
		conn := &clientConnection{Transcript: t, number: i + 1, isResumed: hello.Session != 0, client: session{id: welcome.Session, identities: t.Identities}}
		for _, later := range slices.Backward(transcripts[i+1:]) {
			if later.Messages[0].Message.(zookeeper.ConnectRequest).Session == welcome.Session {
				conn.movedAt = later.Messages[0].At
			}
		}
		e.readConnection(conn, hello.LastZxid)
	}
	e.positions = slices.SortedFunc(maps.Values(e.byZxid), func(a, b *position) int { return cmp.Compare(a.zxid, b.zxid) })
	e.versions = newVersions(e.answered)
	e.checkRealTime()
	e.setDeadlines()
	return e
}

// WriteTimes returns the time of each response to a write that has changed a znode. The result is not nil.
func WriteTimes(transcripts []*Transcript) []time.Duration {
	times := []time.Duration{}
	for _, x := range newEvidence(transcripts).answered {
		if x.isWrite() && x.Operation.Path != "" && x.Operation.Op != tree.Check && !hasFailed(x.response.Result) {
			times = append(times, x.answeredAt)
		}
	}
	return times
}

func (e *evidence) violate(detail i18n.Message) { e.violation = i18n.First(e.violation, detail) }

// at returns the position of a zxid.
func (e *evidence) at(zxid int64) *position {
	if e.byZxid[zxid] == nil {
		e.byZxid[zxid] = &position{zxid: zxid}
	}
	return e.byZxid[zxid]
}

// isWrite reports whether a request can change the tree.
func (x *exchange) isWrite() bool { return needsLog(x.Operation.Op) && x.Operation.Op != tree.Sync }

// mayShareZxid reports whether an answered write is large and has changed nothing, so that our server answers it like a read.
func (x *exchange) mayShareZxid() bool {
	o := &x.Operation
	onlyChecks := o.Op == tree.Multi && !slices.ContainsFunc(o.Parts, func(part tree.Operation) bool { return part.Op != tree.Check })
	return o.Size() > zookeeper.MaxSmallRequestBytes && (onlyChecks || hasFailed(x.response.Result))
}

// readConnection adds the messages of a connection, whose client had seen the given zxid before.
func (e *evidence) readConnection(conn *clientConnection, seen int64) {
	e.connections = append(e.connections, conn)
	var pending []*exchange
	var restoreEvents []tree.Change
	isClosing := false
	for _, timed := range conn.Messages[2:] {
		if m, isRequest := timed.Message.(zookeeper.Request); isRequest {
			pending = append(pending, &exchange{conn: conn, Request: &m, sentAt: timed.At})
		} else if isClosing {
			continue
		}
		switch m := timed.Message.(type) {
		case zookeeper.WatchEvent:
			if e.comparisons++; m.Zxid == -1 {
				if restoreEvents = append(restoreEvents, m.Change); !slices.ContainsFunc(pending, func(x *exchange) bool { return isWatchRequest(x.Operation.Op) }) {
					e.violate(eventDifference(conn, m.Zxid, restoreEvents, nil, true))
				}
				continue
			}
			if m.Zxid <= conn.lastAnswered || m.Zxid < conn.lastShown {
				e.violate(i18n.New("zkmodel.real.late-event", "Client", conn.Client, "Server", conn.Server, "Event", m.Describe(), "Zxid", hex(m.Zxid), "Last", hex(conn.lastShown)))
			}
			conn.lastShown, e.at(m.Zxid).events = m.Zxid, append(e.at(m.Zxid).events, receivedEvent{conn, m.Change})
		case zookeeper.Response:
			// ZooKeeper does not answer a write of a session that has moved, but closes the connection. Later responses may still get out.
			isAhead := slices.IndexFunc(pending, func(x *exchange) bool { return x.Xid == m.Xid }) > 0
			if isClosing = isAhead && conn.movedAt != 0 && conn.movedAt < timed.At; isClosing {
				continue
			}
			if len(pending) == 0 || pending[0].Xid != m.Xid {
				e.violate(i18n.New("zkmodel.response-out-of-order", "Server", conn.Server, "Client", conn.Client, "Xid", m.Xid))
				return
			}
			x := pending[0]
			x.response, x.answeredAt, x.restoreEvents = &m, timed.At, restoreEvents
			pending, restoreEvents = pending[1:], nil
			e.addResponse(x, max(seen, conn.lastShown))
		}
	}
	conn.unanswered = slices.DeleteFunc(pending, func(x *exchange) bool { return !x.isWrite() })
}

// hasCode reports whether a result or one of its parts has one of the given codes.
func hasCode(result *tree.Result, codes ...tree.Code) bool {
	return slices.Contains(codes, result.Code) || slices.ContainsFunc(result.Parts, func(part tree.Result) bool { return hasCode(&part, codes...) })
}

// checkSession checks a response against what is known of its session. It reports whether the response only says that the session has
// ended or moved. A new leader may keep a session whose end its predecessor has announced but not committed.
func (e *evidence) checkSession(x *exchange) (isLost bool) {
	const counterBits = 32
	conn, result := x.conn, &x.response.Result
	switch end := e.expiries[conn.client.id]; {
	case hasCode(result, tree.SessionMoved):
		if !conn.isResumed && (conn.movedAt == 0 || conn.movedAt > x.answeredAt) {
			e.violate(i18n.New("zkmodel.real.not-moved", "Request", x.describe()))
		}
	case hasCode(result, tree.SessionExpired):
		e.expiries[conn.client.id] = x
	default:
		if end != nil && x.sentAt > end.answeredAt && x.isWrite() && x.Operation.Op != tree.CloseSession && !hasFailed(*result) &&
			x.response.Zxid>>counterBits == end.response.Zxid>>counterBits {
			e.violate(i18n.New("zkmodel.real.after-expiry", "Request", x.describe()))
		}
		return false
	}
	return true
}

// hasFailed reports whether a write has changed nothing.
func hasFailed(result tree.Result) bool {
	return result.Code != tree.OK || slices.ContainsFunc(result.Parts, hasFailed)
}

// addResponse adds an answered request, whose client had seen the given zxid before.
func (e *evidence) addResponse(x *exchange, seen int64) {
	conn, zxid, result := x.conn, x.response.Zxid, &x.response.Result
	if e.checkSession(x) {
		return
	}
	if x.isWrite() {
		e.violate(eventDifference(conn, -1, x.restoreEvents, nil, true))
	}
	if zxid < seen {
		e.violate(i18n.New("zookeeper.older-state", "Client", conn.Client, "Zxid", hex(zxid), "Last", hex(seen)))
	}
	e.comparisons, e.answered, conn.lastAnswered, conn.lastShown = e.comparisons+1, append(e.answered, x), zxid, zxid
	switch p := e.at(zxid); {
	case !x.isWrite(), x.mayShareZxid(), result.Code == tree.BadArguments, result.Code == tree.MarshallingError, p.write != nil && hasFailed(*result):
		p.reads = append(p.reads, x)
	case p.write != nil && !hasFailed(p.write.response.Result):
		e.violate(i18n.New("zkmodel.real.same-zxid", "Zxid", hex(zxid), "First", p.write.describe(), "Second", x.describe()))
	case p.write != nil:
		p.reads, p.write = append(p.reads, p.write), x
	default:
		p.write = x
	}
	if x.isWrite() && !hasFailed(*result) {
		e.lastWrites[conn.client.id] = max(e.lastWrites[conn.client.id], zxid)
	}
	e.addSighting(x, &x.Operation, result)
	for i := range min(len(result.Parts), len(x.Operation.Parts)) {
		e.addSighting(x, &x.Operation.Parts[i], &result.Parts[i])
	}
}

// addSighting adds the zxids and times in the metadata that an operation has returned, if it has returned any.
func (e *evidence) addSighting(x *exchange, o *tree.Operation, result *tree.Result) {
	stat, path := &result.Stat, cmp.Or(result.Path, o.Path, "/")
	for _, mark := range [][2]int64{{stat.Czxid, stat.Ctime}, {stat.Mzxid, stat.Mtime}, {stat.Pzxid, 0}} {
		if zxid := mark[0]; 0 < zxid && zxid <= x.response.Zxid { // The comparison refutes any other.
			p := e.at(zxid)
			if !slices.ContainsFunc(p.changed, func(s sighting) bool { return s.path == path && *s.stat == *stat }) {
				p.changed = append(p.changed, sighting{path, stat, x})
			}
			p.time = cmp.Or(p.time, mark[1])
		}
	}
}

// checkRealTime sets exchange.after, and checks that each write follows all that any client had seen before it.
func (e *evidence) checkRealTime() {
	byTime := slices.SortedFunc(slices.Values(e.answered), func(a, b *exchange) int { return cmp.Compare(a.answeredAt, b.answeredAt) })
	highest := make([]int64, len(byTime)+1)
	for i, x := range byTime {
		highest[i+1] = max(highest[i], x.response.Zxid)
	}
	requests := slices.Clone(e.answered)
	for _, conn := range e.connections {
		requests = append(requests, conn.unanswered...)
	}
	for _, x := range requests {
		before, _ := slices.BinarySearchFunc(byTime, x.sentAt, func(a *exchange, at time.Duration) int { return cmp.Compare(a.answeredAt, at) })
		if x.after = highest[before]; x.response != nil && x.isWrite() && !hasFailed(x.response.Result) && !x.mayShareZxid() && x.response.Zxid <= x.after {
			e.violate(i18n.New("zkmodel.real.early-write", "Request", x.describe(), "Zxid", hex(x.response.Zxid), "Last", hex(x.after)))
		}
	}
}

// setDeadlines sets clientConnection.deadline. A session's writes are executed in order, also across connections.
func (e *evidence) setDeadlines() {
	for _, conn := range e.connections {
		if len(conn.unanswered) == 0 {
			continue
		}
		end := conn.Messages[len(conn.Messages)-1].At
		at := slices.IndexFunc(e.positions, func(p *position) bool {
			x := p.write
			return x != nil && !hasFailed(x.response.Result) &&
				(x.sentAt > end+lateWriteMax || x.conn.client.id == conn.client.id && x.conn.Messages[0].At > conn.Messages[0].At)
		})
		if conn.deadline = math.MaxInt64; at >= 0 {
			conn.deadline = e.positions[at].zxid
		}
	}
}

// hex formats a zxid as ZooKeeper's logs do. An event that restores a watch has the zxid -1.
func hex(zxid int64) string {
	if zxid < 0 {
		return fmt.Sprint(zxid)
	}
	return fmt.Sprintf("%#x", zxid)
}

// describe names a request, its client and its server.
func (x *exchange) describe() i18n.Message {
	return i18n.New("zkmodel.real.request", "Request", describeRequest(x.Request), "Client", x.conn.Client, "Server", x.conn.Server, "At", x.sentAt.Round(time.Millisecond))
}
