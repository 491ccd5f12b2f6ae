package tree

import (
	"cmp"
	"slices"

	"quorumlab/protocols/support/pages"
)

// Session is the replicated state of one client session.
type Session struct {
	// Password is what a client must present to reopen the session.
	Password string
	// Timeout is the session timeout in milliseconds.
	Timeout int32
	// Attachment is the number of the session's current connection. It starts at 1, and each
	// ReopenSession increments it.
	Attachment uint64
	// Number is the sequence number of the last operation executed for the current connection.
	Number uint64
	// Identities are the client's identities on the current connection, for ACL checks.
	Identities []Identity
	// FormerPassword, unless it is "", is also valid, because the client may not have received Password yet.
	FormerPassword string
}

const (
	// DefaultSessionsMax limits the open sessions, so that a client that keeps opening them cannot exhaust
	// memory. It suffices for a large ZooKeeper ensemble, and takes about 20 MB, or 400 MB with the longest identities.
	DefaultSessionsMax = 100_000
	// maxIdentityBytes limits the total size of the identities, such as user names, under which one
	// session is authenticated. It suffices for dozens of users, or for the longest names in
	// certificates.
	maxIdentityBytes = 4096
	// promiseBuckets is the number of classes into which Tree.PromiseEnds divides the promised IDs.
	promiseBuckets = 4096
)

// MinPromisedID is the lowest session ID that a server may promise to a client.
const MinPromisedID = 1 << 62

// identitiesFit reports whether a client's authenticated identities, such as user names, together
// take at most maxIdentityBytes.
func identitiesFit(identities []Identity) bool { return identitiesSize(identities) <= maxIdentityBytes }

// sessionResult returns the Result of a successful CreateSession or ReopenSession.
func sessionResult(id int64, s Session) Result {
	return Result{Session: id, Password: s.Password, Timeout: s.Timeout, Attachment: s.Attachment}
}

// createSession opens a ZooKeeper client session. The session's ID is the zxid of the operation o,
// and is therefore unique. o.Session may instead name the ID that a server has
// promised to its client, and o.Attachment then holds a zxid up to which that session has not been opened.
func (c *txn) createSession(o Operation) Result {
	if o.Session > 0 {
		return c.createPromisedSession(o)
	}
	return c.openSession(c.Zxid, o)
}

// createPromisedSession opens the session o.Session. A copy of the operation may be executed much later,
// and must not revive the session after its end. So it fails with SessionMoved if a session of the same
// bucket has ended since o.Attachment. A server that still waits then tries again with the zxid in the result.
func (c *txn) createPromisedSession(o Operation) Result {
	if _, isOpen := c.Sessions[o.Session]; isOpen {
		return Result{Code: Throttled}
	}
	if uint64(c.PromiseEnds[o.Session%promiseBuckets]) > o.Attachment {
		return Result{Code: SessionMoved, Attachment: uint64(c.Zxid)}
	}
	return c.openSession(o.Session, o)
}

// removeSession forgets a session, and records its end if it may have been promised.
func (t *Tree) removeSession(id int64) {
	delete(t.Sessions, id)
	if id < MinPromisedID {
		return
	}
	if t.PromiseEnds == nil {
		t.PromiseEnds = map[int64]int64{}
	}
	t.PromiseEnds[id%promiseBuckets] = t.Zxid
}

// openSession opens a session with the given ID.
func (c *txn) openSession(id int64, o Operation) Result {
	if len(c.Sessions) >= c.SessionLimit() || !identitiesFit(o.Identities) {
		return Result{Code: Throttled}
	}
	if c.Sessions == nil { // A zero Tree has no map yet.
		c.Sessions = map[int64]Session{}
	}
	s := Session{Password: o.Secret, Timeout: o.Timeout, Attachment: 1, Identities: slices.Clone(o.Identities)}
	if c.ExportStage != NotExporting {
		s.Password = DerivedPassword(id)
	}
	if c.ExportStage != NotExporting && id >= MinPromisedID { // The promise may have been made with the random password.
		s.FormerPassword = o.Secret
	}
	c.Sessions[id] = s
	return sessionResult(id, s)
}

// LimitSessions is the command that sets Tree.SessionsMax. Sessions beyond a lowered limit stay open.
type LimitSessions struct {
	// Max is the new value.
	Max int
}

// SessionLimit returns the number of open sessions at which further ones are refused.
func (t *Tree) SessionLimit() int { return cmp.Or(t.SessionsMax, DefaultSessionsMax) }

// reopenSession moves a ZooKeeper session to the new connection of a client that has reconnected.
// The session timeout and the authenticated identities (for ACLs) in o replace the old ones.
func (c *txn) reopenSession(o Operation) Result {
	s, open := c.Sessions[o.Session]
	switch {
	case !open:
		return Result{Code: SessionExpired}
	case !s.Accepts(o.Password):
		return Result{Code: AuthFailed}
	case s.Attachment != o.Attachment:
		return Result{Code: SessionMoved, Attachment: s.Attachment}
	case !identitiesFit(o.Identities):
		return Result{Code: Throttled}
	}
	c.updatePassword(&s, o)
	s.Attachment++
	s.Number = 0
	s.Timeout = o.Timeout
	s.Identities = slices.Clone(o.Identities)
	c.Sessions[o.Session] = s
	c.reopenedSession = o.Session
	return sessionResult(o.Session, s)
}

// expireSession ends a session. It does nothing if the session's client has reconnected since the
// leader decided to expire the session. If the session has ended already, it deletes more of the
// ephemeral znodes that are left, and the attachment in the result is 0.
func (c *txn) expireSession(o Operation) Result {
	s, open := c.Sessions[o.Session]
	switch {
	case !open && c.Ephemerals.ClosingWork[o.Session] == 0:
		return Result{Code: SessionExpired}
	case open && s.Attachment != o.Attachment:
		return Result{Code: SessionMoved, Attachment: s.Attachment}
	}
	c.closeSession(o.Session)
	return Result{Attachment: s.Attachment}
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

// closeSession removes a session and deletes its ephemeral znodes. There may be very many, so only
// those below quotaRoot are staged. No other is looked up again before the commit.
//
// Parents, ACLs and quotas can grow after a znode is created, so the cost may be far above the estimate
// that limited the creation. The znodes that it cannot afford are then left to further expiries.
func (c *txn) closeSession(session int64) {
	if estimate := c.Ephemerals.ClosingWork[session]; c.allowance < min(estimate, c.budget) {
		c.work += estimate // Even listing the znodes would cost too much.
		return
	}
	c.closedSessions = append(c.closedSessions, session)
	ownedKeys := c.ownedKeys(session, "")
	c.changes = slices.Grow(c.changes, 2*len(ownedKeys))
	c.removedKeys = slices.Grow(c.removedKeys, len(ownedKeys))
	unstaged := ownedKeys[:0]
	var hint pages.Hint
	var quota string
	var freed usage // This is not yet recorded in the quota.
	changeQuota := func(next string) {
		if next != quota {
			c.addToQuota(quota, freed)
			quota, freed = next, usage{}
		}
	}
	for _, owned := range ownedKeys {
		if c.budget > 0 && c.work > c.budget+closingReserve || c.exceedsAllowance() {
			break
		}
		path := owned[ownerBytes:]
		if isWithin(path, quotaRoot) {
			changeQuota("")
			n, _ := c.node(path)
			c.remove(path, n)
			continue
		}
		key := nodeKey(path)
		packed, found := c.Nodes.GetNear(&hint, key)
		if !found { // A backup may have given a built-in znode to two sessions.
			c.removeOwned(session, path)
			continue
		}
		n := unpack(packed)
		c.work += n.detachACL()
		c.work += ephemeralWork + Work(n.ACL.Length)*entryWork
		c.growth -= n.quotaBytes(len(path))
		c.unlink(path, n)
		changeQuota(c.quotaPath(path))
		freed.nodes--
		freed.bytes -= len(n.Data)
		c.removedKeys = append(c.removedKeys, key)
		unstaged = append(unstaged, owned)
	}
	changeQuota("")
	if c.exceedsAllowance() {
		return
	}
	c.Owned.RemoveSorted(unstaged)
	c.Ephemerals.count(-1, unstaged...)
	c.removeSession(session)
}
