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
	// maxSessions is as many sessions as a large ZooKeeper ensemble has; they take about 20 MB. A
	// client that keeps opening sessions must not exhaust memory before they expire.
	maxSessions = 100_000
	// maxIdentityBytes are enough for dozens of users, or for the longest names in certificates.
	maxIdentityBytes = 4096
)

// identitiesFit reports whether a session may have these identities.
func identitiesFit(identities []Identity) bool {
	bytes := 0
	for _, identity := range identities {
		bytes += identity.size()
	}
	return bytes <= maxIdentityBytes
}

// sessionResult is what a client is told of its connection.
func sessionResult(id int64, s Session) Result {
	return Result{Session: id, Password: s.Password, Timeout: s.Timeout, Attachment: s.Attachment}
}

// createSession opens a session. Its number is that of the operation, which no other has.
func (c *txn) createSession(o Operation) Result {
	if len(c.Sessions) >= maxSessions || !identitiesFit(o.Identities) {
		return Result{Code: Throttled}
	}
	if c.Sessions == nil { // a decoded or cloned empty map may be nil
		c.Sessions = map[int64]Session{}
	}
	s := Session{Password: o.Secret, Timeout: o.Timeout, Attachment: 1, Identities: slices.Clone(o.Identities)}
	c.Sessions[c.Zxid] = s
	return sessionResult(c.Zxid, s)
}

// reopenSession gives a session to another connection, which begins with its own identities.
func (c *txn) reopenSession(o Operation) Result {
	s, open := c.Sessions[o.Session]
	switch {
	case !open:
		return Result{Code: SessionExpired}
	case s.Password != o.Password:
		return Result{Code: AuthFailed}
	case s.Attachment != o.Attachment:
		return Result{Code: SessionMoved, Attachment: s.Attachment}
	case !identitiesFit(o.Identities):
		return Result{Code: Throttled}
	}
	s.Attachment++
	s.Number, s.Timeout, s.Identities = 0, o.Timeout, slices.Clone(o.Identities)
	c.Sessions[o.Session] = s
	c.reopenedSession = o.Session
	return sessionResult(o.Session, s)
}

func (c *txn) expireSession(o Operation) Result {
	s, open := c.Sessions[o.Session]
	switch {
	case !open:
		return Result{Code: SessionExpired}
	case s.Attachment != o.Attachment:
		return Result{Code: SessionMoved, Attachment: s.Attachment}
	}
	c.closeSession(o.Session)
	return Result{}
}

// authenticate adds identities that a server has verified for the client.
func (c *txn) authenticate(o Operation) (result Result) {
	s := c.Sessions[c.session]
	s.Identities, result.Code = AddIdentities(s.Identities, o.Identities)
	c.Sessions[c.session] = s
	return result
}

// AddIdentities returns a client's identities after it has proved some more. If it has proved
// none, or would have too many, they are unchanged and the code is AuthFailed.
func AddIdentities(before, proved []Identity) ([]Identity, Code) {
	identities := slices.Clone(before)
	for _, identity := range proved {
		if !slices.Contains(identities, identity) {
			identities = append(identities, identity)
		}
	}
	if len(proved) == 0 || !identitiesFit(identities) {
		return before, AuthFailed
	}
	return identities, OK
}

// closeSession ends a session, and deletes its ephemeral nodes.
func (c *txn) closeSession(session int64) {
	c.closedSessions = append(c.closedSessions, session)
	for _, path := range c.ephemerals(session, "") {
		n, _ := c.node(path)
		c.remove(path, n)
	}
	delete(c.Sessions, session)
}

// ownedKey returns the key by which an owner's node is in Owned.
func ownedKey(owner int64, path string) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(owner))) + path
}

// EphemeralCount returns the number of nodes that belong to sessions.
func (t *Tree) EphemeralCount() int {
	count := t.Owned.Count
	for range t.Owned.From(ownedKey(containerOwner, "")) {
		count--
	}
	return count
}

// DueForDeletion returns the containers and TTL nodes that are due for deletion at a time, in
// milliseconds since 1970. The leader has them deleted (DeleteContainer).
func (t *Tree) DueForDeletion(now int64) []string {
	var paths []string
	for key := range t.Owned.From(ownedKey(containerOwner, "")) {
		path := key[8:]
		if n, _ := t.node(path); n.isDueForDeletion(now) {
			paths = append(paths, path)
		}
	}
	return paths
}

// isDueForDeletion reports whether a node should be deleted as no longer needed. A container waits for
// its first child.
func (n *node) isDueForDeletion(now int64) bool {
	switch {
	case n.Owner >= 0 || n.Children > 0:
		return false
	case n.Owner == containerOwner:
		return n.Creates > 0
	}
	return now-n.Mtime > n.Owner&maxTTL
}

// deleteContainer deletes a node that Due has named, if it still is due.
func (c *txn) deleteContainer(o Operation) Result {
	n, found := c.node(o.Path)
	switch {
	case !found:
		return Result{Code: NoNode}
	case n.Children > 0:
		return Result{Code: NotEmpty}
	case !n.isDueForDeletion(c.Time):
		return Result{Code: BadVersion}
	}
	c.remove(o.Path, n)
	return Result{}
}
