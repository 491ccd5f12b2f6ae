package zkmodel

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// sessionTimer is the name of the timer at which the client library pings or abandons its server.
const sessionTimer = "session"

// libraryClient is the model of an application that uses the client library, zookeeper.Session.
// Unlike a fuzzer, it must behave like ZooKeeper's own clients.
type libraryClient struct {
	// server is the server that the client last asked for a session, with the given secret.
	server protocols.NodeID
	secret string
	// accepted is the response that opened or last resumed the current session, or is zero.
	accepted    zookeeper.ConnectResponse
	isConnected bool
	// lastZxid is the highest zxid that the client has received.
	lastZxid int64
	// lastHeard and lastSent are the readings of the client's clock at its last messages.
	lastHeard, lastSent time.Duration
	// watching holds the unanswered requests that ask for a watch.
	watching []zookeeper.Request
	// data, exist and children hold the sorted paths of the one-time watches that have not fired.
	data, exist, children []string
	// mustRestore is true if the client's next request must restore those watches.
	mustRestore bool
}

// observeLibraryClient checks a step of an application that is not a fuzzer. It must resume its
// session with the last zxid and the watches that it has, ping an idle server after a third of the
// session timeout, and abandon a silent one after two thirds.
func (c *Checker) observeLibraryClient(client *libraryClient) {
	now := c.step.Clock
	switch e := c.step.Event.(type) {
	case protocols.Recovered:
		*client = libraryClient{}
	case protocols.Received:
		if e.From == client.server {
			client.lastHeard = now
			client.receive(e.Message)
		}
	}
	var d *difference
	for _, effect := range c.step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			d = cmp.Or(d, client.send(now, e))
		case protocols.SetTimer:
			third := milliseconds(client.accepted.Timeout) / 3
			if limit := max(0, min(client.lastHeard+2*third, client.lastSent+third)-now); e.Timer.Name == sessionTimer && client.isConnected {
				d = cmp.Or(d, differ("timer", e.Max, min(e.Max, limit)), differ("connected", true, now-client.lastHeard < 2*third))
			}
		}
	}
	if d = cmp.Or(d, differ("watches restored", !client.mustRestore, true)); d != nil {
		c.violate(i18n.New("zkmodel.wrong-client", "Client", c.name(c.step.Node), "Field", d.field, "Got", d.got, "Want", d.want))
	}
}

// send records a message that the client sends, and returns how it differs from the expected one.
func (l *libraryClient) send(now time.Duration, send protocols.Send) *difference {
	switch m := send.Message.(type) {
	case zookeeper.CloseConnection:
		l.isConnected, l.server = false, 0
	case zookeeper.ConnectRequest:
		l.server, l.secret, l.isConnected, l.watching, l.lastSent = send.To, m.Secret, false, nil, now
		return cmp.Or(differ("Session", m.Session, l.accepted.Session), differ("Password", m.Password, l.accepted.Password), differ("LastZxid", m.LastZxid, l.lastZxid))
	case zookeeper.Request:
		if l.lastSent = now; m.Watch {
			l.watching = append(l.watching, m)
		}
		if w := &m.WatchRequest; l.mustRestore || m.Operation.Op == zookeeper.SetWatches2 {
			l.mustRestore = false
			return cmp.Or(listDifference("data watches", w.Data, l.data), listDifference("exist watches", w.Exist, l.exist),
				listDifference("child watches", w.Children, l.children), differ("RelativeZxid", w.RelativeZxid, l.lastZxid))
		}
	}
	return nil
}

// receive records a message from the client's current server.
func (l *libraryClient) receive(message protocols.Message) {
	if m, ok := message.(zookeeper.ConnectResponse); ok && m.Secret == l.secret {
		if l.accepted, l.isConnected = m, m.Session != 0; !l.isConnected {
			l.data, l.exist, l.children = nil, nil, nil
		}
		l.mustRestore = len(l.data)+len(l.exist)+len(l.children) > 0
	}
	if !l.isConnected {
		return
	}
	switch m := message.(type) {
	case zookeeper.WatchEvent:
		l.lastZxid = max(l.lastZxid, m.Zxid)
		fires := func(kind watchType) func(string) bool {
			return func(path string) bool { return watch{path: path, kind: kind}.firesFor(&m.Change) }
		}
		l.data, l.exist = slices.DeleteFunc(l.data, fires(dataWatch)), slices.DeleteFunc(l.exist, fires(dataWatch))
		l.children = slices.DeleteFunc(l.children, fires(childWatch))
	case zookeeper.Response:
		l.lastZxid = max(l.lastZxid, m.Zxid)
		if len(l.watching) > 0 && l.watching[0].Xid == m.Xid {
			l.addWatch(&l.watching[0], m.Result.Code)
			l.watching = l.watching[1:]
		}
	}
}

// addWatch records the watch that a read with the given error code has set, if any.
func (l *libraryClient) addWatch(r *zookeeper.Request, code tree.Code) {
	var set watchSet
	if set.watchAfterRead(r, code); len(set.watches) == 0 {
		return
	}
	list := &l.data
	if set.watches[0].kind == childWatch {
		list = &l.children
	} else if code == tree.NoNode {
		list = &l.exist
	}
	if at, found := slices.BinarySearch(*list, r.Operation.Path); !found {
		*list = slices.Insert(*list, at, r.Operation.Path)
	}
}
