// Package fuzzer implements a client that sends random requests from ZooKeeper's whole API, valid
// and invalid, and that reconnects, moves, abandons and closes its sessions at random.
//
// A hostile client also makes small versions of the [Attacks], the most expensive requests that fit.
// With the feature "login", a client misbehaves before and during its login.
//
// The client checks nothing. Package checker/zkmodel compares what the servers do with a
// sequential model.
//
// A node has no random source, so the client takes its seed from the time at which its first timer
// fires, which the simulator draws from the run's seed. Each action then has random numbers of its
// own. Removing a fault from a failing run therefore changes few of the client's later choices.
package fuzzer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Client is a node that sends random requests to the servers of the coordination service.
type Client struct {
	// Self is the client's node ID.
	Self protocols.NodeID
	// Servers are the servers of the service.
	Servers []protocols.NodeID
	// Tick is the unit of the session timeouts that the client asks for.
	Tick time.Duration
	// Interval is the mean time between two actions.
	Interval time.Duration
	// Features are the optional parts of the API that the client uses. If the list is empty when
	// the client starts, the client draws a subset of them.
	Features []Feature
	// IsHostile is true if the client also makes small versions of the Attacks.
	IsHostile bool
	// PendingMax, if not 0, replaces the number of unanswered requests at which the client stops sending more.
	PendingMax int `json:",omitempty"`
	// IsRestricted is true if the client takes only the actions in Selected.
	IsRestricted bool
	// Selected holds the numbers of those actions, in increasing order.
	Selected []uint64

	// Seed determines all random choices. It is 0 until the first timer has fired.
	Seed uint64
	// Actions counts the actions so far.
	Actions uint64
	// Random is the state of the generator of random numbers for the current action.
	Random uint64
	// PathCount is how many of the usual paths the client uses. Fewer paths give more conflicts.
	PathCount int

	// Server is the server that the client is connected or connecting to, or 0.
	Server protocols.NodeID
	// FormerServer is a server at which the client has left an earlier connection open, or 0.
	FormerServer protocols.NodeID
	// Secret identifies the current connection.
	Secret string
	// Connected is true once Server has accepted the session.
	Connected bool
	// ExpectsRefusal is true if the current connection was requested with a wrong password or too many
	// identities, so that its refusal does not mean that the session has expired.
	ExpectsRefusal bool
	// NeedsLogin is true if the current connection requires a login that the client has yet to send.
	NeedsLogin bool
	// Session is the ID of the client's session, or 0.
	Session int64
	// Password is the password of the session.
	Password string
	// Timeout is the session timeout.
	Timeout time.Duration
	// LastZxid is the highest zxid that the client has seen.
	LastZxid int64
	// LastXid is the number of the last request.
	LastXid int32
	// Pending holds the requests on the current connection that have no response yet, in order.
	Pending []PendingRequest
	// LastHeard is when the server last responded, or when the client began to wait for it.
	LastHeard time.Duration
	// LastProgress is like LastHeard, except that responses to pings do not count.
	LastProgress time.Duration
	// LastSent is when the client last sent a request.
	LastSent time.Duration
	// SilentUntil is the time before which the client sends nothing at all.
	SilentUntil time.Duration
	// IdleUntil is the time before which the client sends only pings.
	IdleUntil time.Duration

	// Stats holds the metadata that the client last saw for each of the usual paths and for
	// /zookeeper/config. The client takes expected versions from it.
	Stats map[string]tree.Stat
	// Discovered holds the latest paths that responses have named, such as those of sequential
	// znodes.
	Discovered []string
}

// PendingRequest is a request that has no response yet.
type PendingRequest struct {
	// Xid is the number of the request.
	Xid int32
	// Path is the path that the request names, or "".
	Path string
}

const (
	// pendingMax is the number of unanswered requests at which the client stops sending more.
	pendingMax = 24
	// discoveredMax limits the length of Client.Discovered.
	discoveredMax = 6
	// stallTicks is how long, besides its session timeout, the client waits for a response from a
	// server that answers its pings. That is long enough for the checker to notice a lost request.
	stallTicks = 60
)

// timerAction fires when the client takes its next action.
var timerAction = protocols.Timer{Name: "action"}

// Step handles one event.
func (c *Client) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Recovered:
		c.SilentUntil, c.IdleUntil = now, now
		out.SetTimer(timerAction, c.Tick, 2*c.Tick)
	case protocols.TimerFired:
		if c.Seed == 0 {
			c.start(now)
		}
		c.Actions++
		c.Random = mix(c.Seed + c.Actions)
		c.act(now, out)
		if c.Server == 0 || now < c.IdleUntil {
			out.SetTimer(timerAction, c.Tick/2, c.Tick)
		} else {
			out.SetTimer(timerAction, 0, 2*c.Interval)
		}
	case protocols.Disconnected:
		if e.Peer == c.Server {
			c.disconnect(now)
		}
	case protocols.Received:
		if e.From == c.Server {
			c.receive(now, e.Message, out)
		}
	}
}

// start derives the client's seed from the time, and draws the choices that last until it restarts.
func (c *Client) start(now time.Duration) {
	c.Seed = mix(uint64(now)<<8+uint64(c.Self)) | 1
	c.Random = c.Seed
	c.PathCount = 2 + c.below(len(usualPaths)-1)
	if len(c.Features) == 0 {
		c.Features = slices.DeleteFunc(Features(), func(Feature) bool { return c.oneIn(2) })
	}
}

// act takes one random action.
func (c *Client) act(now time.Duration, out *protocols.Effects) {
	if c.Connected && len(c.Pending) == 0 {
		c.LastHeard, c.LastProgress = now, now
	}
	switch {
	case now < c.SilentUntil:
	case c.Server == 0:
		c.connect(now, out)
	case now-c.LastHeard > c.Timeout*2/3, now-c.LastProgress > c.Timeout+stallTicks*c.Tick:
		if !c.Connected {
			c.Timeout += c.Timeout / 4 // The ensemble may be too slow for the timeout.
		}
		out.Send(c.Server, zookeeper.CloseConnection{})
		c.connect(now, out)
	case !c.Connected:
	case now < c.IdleUntil, len(c.Pending) >= cmp.Or(c.PendingMax, pendingMax), !c.isSelected(c.Actions):
		c.keepAlive(now, out)
	case c.NeedsLogin:
		c.actBeforeLogin(now, out)
	case c.oneIn(12) && c.disturbSession(now, out):
	case c.IsHostile && c.oneIn(30):
		for _, request := range c.drawAttack() {
			c.send(now, request, out)
		}
	default:
		count := 1
		if c.uses(pipelining, 3) {
			count += c.below(6)
		}
		for range count {
			for _, request := range c.drawRequests() {
				c.send(now, request, out)
			}
		}
	}
}

// keepAlive sends a sign of life if the client has been silent for a quarter of its session timeout.
func (c *Client) keepAlive(now time.Duration, out *protocols.Effects) {
	switch {
	case now-c.LastSent < c.Timeout/4:
	case c.uses(pipelining, 3): // A real server's port sends this in place of a throttled client's ping.
		c.LastSent = now
		out.Send(c.Server, zookeeper.Backlogged{})
	default:
		c.send(now, ping(), out)
	}
}

// disturbSession may end, move or neglect the client's session. It reports whether it did.
func (c *Client) disturbSession(now time.Duration, out *protocols.Effects) bool {
	switch {
	case c.uses(reconnects, 4):
		c.sendSome(now, out)
		if c.oneIn(2) {
			out.Send(c.Server, zookeeper.CloseConnection{})
		}
		c.connect(now, out)
	case c.uses(sessionMoves, 4):
		c.sendSome(now, out)
		c.FormerServer = c.Server
		c.connect(now, out)
	case c.uses(sessionClosing, 5):
		c.sendSome(now, out)
		c.send(now, zookeeper.Request{Operation: tree.Operation{Op: tree.CloseSession}}, out)
		c.sendSome(now, out)
	case c.uses(sessionExpiry, 8): // The client abandons its session and opens another.
		c.Session, c.Password = 0, ""
		c.connect(now, out)
	case c.uses(sessionExpiry, 16):
		c.SilentUntil = now + c.Timeout*time.Duration(2+c.below(8))/4
	case c.uses(sessionExpiry, 16):
		c.IdleUntil = now + 2*c.Timeout
	case c.uses(invalidRequests, 8): // The server refuses these operations and disconnects.
		c.send(now, zookeeper.Request{Operation: tree.Operation{Op: pick(c, tree.DeleteContainer, tree.ExpireSession, 77), Path: c.drawPath(), Session: c.Session}}, out)
	case c.uses(accessControl, 8): // A login without a verified identity is one that has failed.
		c.send(now, login(pick(c, nil, []tree.Identity{hugeIdentity})...), out)
	default:
		return false
	}
	return true
}

// sendSome sends up to two random requests, so that they are in flight when the session changes.
func (c *Client) sendSome(now time.Duration, out *protocols.Effects) {
	for range c.below(3) {
		c.send(now, zookeeper.Request{Operation: c.drawWrite()}, out)
	}
}

// connect asks a random server to open a session or to resume the current one.
func (c *Client) connect(now time.Duration, out *protocols.Effects) {
	c.Server = pick(c, c.Servers...)
	c.Connected = false
	c.Pending = nil
	c.LastHeard = now
	c.LastProgress = now
	c.Secret = fmt.Sprintf("%d-%x-%d", c.Self, uint32(c.Seed), c.Actions)
	requested := pick[time.Duration](c, 0, 10, 10, 12, 15, 20, 1000) * c.Tick
	c.Timeout = max(c.Timeout, 10*c.Tick)
	request := zookeeper.ConnectRequest{
		LastZxid: c.LastZxid, Timeout: int32(requested.Milliseconds()), Session: c.Session, Password: c.Password, Secret: c.Secret,
		ReadOnly: c.has(readOnlyMode) && !c.oneIn(4), Identities: []tree.Identity{{Scheme: "ip", ID: fmt.Sprintf("10.0.%d.%d", c.Self%2, c.Self%4)}},
	}
	if c.uses(accessControl, 3) {
		request.Identities = append(request.Identities, certificate)
	}
	c.NeedsLogin = c.has(requiredLogin) && !c.oneIn(4)
	request.NeedsLogin = c.NeedsLogin
	c.ExpectsRefusal = c.Session > 0 && (c.uses(sessionMoves, 4) || c.NeedsLogin && c.oneIn(8))
	if c.ExpectsRefusal {
		request.Password = pick(c, "", "wrong")
	} else if c.uses(invalidRequests, 24) {
		c.ExpectsRefusal = true
		request.Identities = []tree.Identity{hugeIdentity}
	}
	out.Send(c.Server, request)
	if c.NeedsLogin && c.oneIn(4) {
		c.NeedsLogin = false
		c.send(now, c.drawLogin(), out)
	}
	if c.uses(pipelining, 3) && c.isSelected(c.Actions) { // A client need not wait for the response.
		c.sendSome(now, out)
	}
	if c.FormerServer != 0 && c.FormerServer != c.Server {
		for range c.below(3) {
			c.LastXid++
			out.Send(c.FormerServer, zookeeper.Request{Xid: c.LastXid, Operation: c.drawWrite()})
		}
	}
	c.FormerServer = 0
}

// disconnect forgets the current connection. If the server never accepted it, the client waits
// before it tries again.
func (c *Client) disconnect(now time.Duration) {
	if !c.Connected {
		c.SilentUntil = max(c.SilentUntil, now+c.Tick/2)
	}
	c.Server = 0
	c.Connected = false
	c.Pending = nil
}

// send numbers a request and sends it on the current connection.
func (c *Client) send(now time.Duration, request zookeeper.Request, out *protocols.Effects) {
	if request.Xid != zookeeper.HeartbeatXid {
		c.LastXid++
		request.Xid = c.LastXid
		c.Pending = append(c.Pending, PendingRequest{Xid: request.Xid, Path: request.Operation.Path})
	}
	c.LastSent = now
	out.Send(c.Server, request)
}

// receive handles a message from the current server. Messages that arrive before the response to
// the latest ConnectRequest belong to an earlier connection.
func (c *Client) receive(now time.Duration, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case zookeeper.ConnectResponse:
		if m.Secret == c.Secret {
			c.onConnectResponse(now, m, out)
		}
	case zookeeper.CloseConnection:
		if c.Connected || m.Secret == c.Secret {
			c.disconnect(now)
		}
	case zookeeper.Response:
		c.LastHeard = now
		if len(c.Pending) > 0 && c.Pending[0].Xid == m.Xid {
			c.LastZxid, c.LastProgress = max(c.LastZxid, m.Zxid), now
			c.remember(c.Pending[0].Path, &m.Result)
			c.Pending = slices.Delete(c.Pending, 0, 1)
		}
	}
}

// onConnectResponse begins to use an accepted connection, on which the client logs in and restores
// watches. If the session has expired, the next connection opens a new one.
func (c *Client) onConnectResponse(now time.Duration, m zookeeper.ConnectResponse, out *protocols.Effects) {
	if m.Session == 0 {
		if !c.ExpectsRefusal {
			c.Session, c.Password = 0, ""
		}
		return
	}
	c.Connected = true
	c.Session = m.Session
	c.Password = m.Password
	c.LastHeard = now
	c.LastProgress = now
	c.Timeout = time.Duration(m.Timeout) * time.Millisecond
	out.Note(protocols.Note{Kind: zookeeper.Connected, Term: uint64(m.Session), Slot: uint64(m.Timeout)})
	if c.NeedsLogin {
		return
	}
	if c.uses(accessControl, 2) {
		c.send(now, c.drawLogin(), out)
	}
	if c.has(oneTimeWatches) || c.has(persistentWatches) {
		c.send(now, c.drawSetWatches(), out)
	}
}

// remember keeps the metadata and the paths from the result of a request for the given path.
func (c *Client) remember(path string, result *tree.Result) {
	if result.Code != tree.OK {
		return
	}
	if result.Op == tree.Reconfigure {
		path = configPath
	}
	if result.Stat.Mzxid != 0 && (path == configPath || slices.Contains(usualPaths, path)) {
		if c.Stats == nil {
			c.Stats = map[string]tree.Stat{}
		}
		c.Stats[path] = result.Stat
	}
	found := result.Path
	if len(result.Children) > 0 && result.Op != tree.GetEphemerals {
		found = childPath(path, pick(c, result.Children...))
	}
	if isSequential(found) && !slices.Contains(c.Discovered, found) {
		c.Discovered = append(c.Discovered[max(0, len(c.Discovered)+1-discoveredMax):], found)
	}
}
