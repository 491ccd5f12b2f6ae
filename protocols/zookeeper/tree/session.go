package tree

import (
	"encoding/binary"
	"slices"
)

// Session is what the tree knows of a client.
type Session struct {
	Password string
	// Timeout is in milliseconds.
	Timeout int32
	// Attachment numbers the connections that the session had, Number the operations that
	// were executed for the present one.
	Attachment, Number uint64
	Identities         []Identity
}

const (
	// sessionsMost is as many sessions as a large ZooKeeper ensemble has; they take about 20 MB. A
	// client that keeps opening sessions must not exhaust memory before they expire.
	sessionsMost = 100_000
	// identityBytes are enough for dozens of users, or for the longest names in certificates.
	identityBytes = 4096
)

// fits reports whether a session may have these identities.
func fits(identities []Identity) bool {
	bytes := 0
	for _, identity := range identities {
		bytes += identity.size()
	}
	return bytes <= identityBytes
}

// entered is what a client is told of its connection.
func entered(id int64, s Session) Result {
	return Result{Session: id, Password: s.Password, Timeout: s.Timeout, Attachment: s.Attachment}
}

// enter opens a session. Its number is that of the operation, which no other has.
func (c *call) enter(o Operation) Result {
	if len(c.Sessions) >= sessionsMost || !fits(o.Identities) {
		return Result{Code: Throttled}
	}
	if c.Sessions == nil { // a decoded or cloned empty map may be nil
		c.Sessions = map[int64]Session{}
	}
	s := Session{Password: o.Secret, Timeout: o.Timeout, Attachment: 1, Identities: slices.Clone(o.Identities)}
	c.Sessions[c.Zxid] = s
	return entered(c.Zxid, s)
}

// attach gives a session to another connection, which begins with its own identities.
func (c *call) attach(o Operation) Result {
	s, open := c.Sessions[o.Session]
	switch {
	case !open:
		return Result{Code: SessionExpired}
	case s.Password != o.Password:
		return Result{Code: AuthFailed}
	case s.Attachment != o.Attachment:
		return Result{Code: SessionMoved, Attachment: s.Attachment}
	case !fits(o.Identities):
		return Result{Code: Throttled}
	}
	s.Attachment++
	s.Number, s.Timeout, s.Identities = 0, o.Timeout, slices.Clone(o.Identities)
	c.Sessions[o.Session] = s
	c.moved = o.Session
	return entered(o.Session, s)
}

func (c *call) expire(o Operation) Result {
	s, open := c.Sessions[o.Session]
	switch {
	case !open:
		return Result{Code: SessionExpired}
	case s.Attachment != o.Attachment:
		return Result{Code: SessionMoved, Attachment: s.Attachment}
	}
	c.end(o.Session)
	return Result{}
}

// authenticate adds identities that a server has verified for the client.
func (c *call) authenticate(o Operation) (result Result) {
	s := c.Sessions[c.session]
	s.Identities, result.Code = Authenticated(s.Identities, o.Identities)
	c.Sessions[c.session] = s
	return result
}

// Authenticated returns a client's identities after it has proved some more. If it has proved
// none, or would have too many, they are unchanged and the code is AuthFailed.
func Authenticated(before, proved []Identity) ([]Identity, Code) {
	identities := slices.Clone(before)
	for _, identity := range proved {
		if !slices.Contains(identities, identity) {
			identities = append(identities, identity)
		}
	}
	if len(proved) == 0 || !fits(identities) {
		return before, AuthFailed
	}
	return identities, OK
}

// end ends a session, and deletes its ephemeral nodes.
func (c *call) end(session int64) {
	c.ended = append(c.ended, session)
	for _, path := range c.ephemerals(session, "") {
		n, _ := c.node(path)
		c.remove(path, n)
	}
	delete(c.Sessions, session)
}

// owned returns the key by which an owner's node is in Owned.
func owned(owner int64, path string) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(owner))) + path
}

// Ephemerals returns the number of nodes that belong to sessions.
func (t *Tree) Ephemerals() int {
	count := t.Owned.Count
	for range t.Owned.From(owned(container, "")) {
		count--
	}
	return count
}

// Due returns the containers and TTL nodes that are due for deletion at a time, in
// milliseconds since 1970. The leader has them deleted (DeleteContainer).
func (t *Tree) Due(now int64) []string {
	var paths []string
	for key := range t.Owned.From(owned(container, "")) {
		path := key[8:]
		if n, _ := t.node(path); n.due(now) {
			paths = append(paths, path)
		}
	}
	return paths
}

// due reports whether a node should be deleted as no longer needed. A container waits for
// its first child.
func (n *node) due(now int64) bool {
	switch {
	case n.Owner >= 0 || n.Children > 0:
		return false
	case n.Owner == container:
		return n.Creates > 0
	}
	return now-n.Mtime > n.Owner&ttlMost
}

// deleteContainer deletes a node that Due has named, if it still is due.
func (c *call) deleteContainer(o Operation) Result {
	n, found := c.node(o.Path)
	switch {
	case !found:
		return Result{Code: NoNode}
	case n.Children > 0:
		return Result{Code: NotEmpty}
	case !n.due(c.Time):
		return Result{Code: BadVersion}
	}
	c.remove(o.Path, n)
	return Result{}
}
