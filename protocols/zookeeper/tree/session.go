package tree

import (
	"encoding/binary"
	"slices"
)

// Session is the replicated state of one client session.
type Session struct {
	// Password is what a client must present to reopen the session.
	Password string
	// Timeout is the session timeout in milliseconds.
	Timeout int32
	// Attachment is the number of the session's current connection. It starts at 1 unless the
	// session was promised, and each ReopenSession increments it.
	Attachment uint64
	// Number is the sequence number of the last operation executed for the current connection.
	Number uint64
	// Identities are the client's identities on the current connection, for ACL checks.
	Identities []Identity
}

const (
	// maxSessions limits the open sessions, so that a client that keeps opening them cannot exhaust
	// memory. It suffices for a large ZooKeeper ensemble, and takes about 20 MB.
	maxSessions = 100_000
	// maxIdentityBytes limits the total size of the identities, such as user names, under which one
	// session is authenticated. It suffices for dozens of users, or for the longest names in
	// certificates.
	maxIdentityBytes = 4096
)

// identitiesFit reports whether a client's authenticated identities, such as user names, together
// take at most maxIdentityBytes.
func identitiesFit(identities []Identity) bool {
	bytes := 0
	for _, identity := range identities {
		bytes += identity.size()
	}
	return bytes <= maxIdentityBytes
}

// sessionResult returns the Result of a successful CreateSession or ReopenSession.
func sessionResult(id int64, s Session) Result {
	return Result{Session: id, Password: s.Password, Timeout: s.Timeout, Attachment: s.Attachment}
}

// createSession opens a ZooKeeper client session. The session's ID is the zxid of the operation o,
// and is therefore unique.
func (c *txn) createSession(o Operation) Result { return c.openSession(c.Zxid, 1, o) }

// openSession opens a session with the given ID and the given number of its first connection.
func (c *txn) openSession(id int64, attachment uint64, o Operation) Result {
	if len(c.Sessions) >= maxSessions || !identitiesFit(o.Identities) {
		return Result{Code: Throttled}
	}
	if c.Sessions == nil { // A zero Tree has no map yet.
		c.Sessions = map[int64]Session{}
	}
	s := Session{Password: o.Secret, Timeout: o.Timeout, Attachment: attachment, Identities: slices.Clone(o.Identities)}
	c.Sessions[id] = s
	return sessionResult(id, s)
}

// reopenSession moves a ZooKeeper session to the new connection of a client that has reconnected.
// The session timeout and the authenticated identities (for ACLs) in o replace the old ones.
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

// expireSession ends a session. It does nothing if the session's client has reconnected since the
// leader decided to expire the session.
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

// authenticate adds identities, which the server has already verified, to the requesting session.
func (c *txn) authenticate(o Operation) (result Result) {
	s := c.Sessions[c.session]
	s.Identities, result.Code = AddIdentities(s.Identities, o.Identities)
	c.Sessions[c.session] = s
	return result
}

// AddIdentities returns the union of a client's existing authenticated identities and its newly
// verified ones. If none was verified or the union is too large, it returns the existing ones and
// the error code AuthFailed.
func AddIdentities(existing, verified []Identity) ([]Identity, Code) {
	identities := slices.Clone(existing)
	for _, identity := range verified {
		if !slices.Contains(identities, identity) {
			identities = append(identities, identity)
		}
	}
	if len(verified) == 0 || !identitiesFit(identities) {
		return existing, AuthFailed
	}
	return identities, OK
}

// closeSession removes a session and deletes its ephemeral znodes.
func (c *txn) closeSession(session int64) {
	c.closedSessions = append(c.closedSessions, session)
	for _, path := range c.ephemerals(session, "") {
		n, _ := c.node(path)
		c.remove(path, n)
	}
	delete(c.Sessions, session)
}

// ownedKey returns a znode's key in the index of ephemeral, container and TTL znodes: its
// ephemeralOwner value in eight big-endian bytes, followed by its path.
func ownedKey(owner int64, path string) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(owner))) + path
}

// EphemeralCount returns the number of ephemeral znodes.
func (t *Tree) EphemeralCount() int {
	count := t.Owned.Count
	for range t.Owned.From(ownedKey(containerOwner, "")) {
		count--
	}
	return count
}

// DueForDeletion returns the paths of the empty container znodes, and of the TTL znodes that have
// expired by the given time in Unix milliseconds. The leader then proposes their deletion.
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

// isDueForDeletion reports whether the server should delete the znode automatically. The znode must
// have no children. It must also be a container that once had a child, or a TTL znode that has
// expired by the given time.
func (n *node) isDueForDeletion(now int64) bool {
	switch {
	case n.Owner >= 0 || n.Children > 0:
		return false
	case n.Owner == containerOwner:
		return n.Creates > 0
	}
	return now-n.Mtime > n.Owner&maxTTL
}

// deleteContainer deletes a znode that ZooKeeper removes automatically: a container znode whose
// last child is gone, or a znode whose time to live (TTL) has expired. It does nothing if the znode
// is no longer due for deletion.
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
