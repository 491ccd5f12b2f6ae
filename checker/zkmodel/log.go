package zkmodel

import (
	"reflect"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper/tree"
)

// clockSkewMax is how far, in milliseconds, a leader's clock may be behind the last timestamp
// without making timestamps go back.
const clockSkewMax = 60_000

// committedLog is the model's execution of the log entries that any server has delivered.
type committedLog struct {
	// entries holds the delivered log entries in order.
	entries []logEntry
	// countBySlot maps the slot of each entry to the number of entries up to and including it.
	countBySlot map[uint64]int
	// history[z] is the outcome of the operation with zxid z. history[0] holds the initial state.
	history []outcome
	// time is the timestamp of the latest operation in milliseconds.
	time int64
	// executed counts the operations that have been executed for each connection.
	executed map[attachment]uint64
	// attached holds every connection that has had a session, even if it is closed by now, because
	// its requests may still be committed.
	attached map[attachment]*connection
	// handshakes holds the outcomes of the operations that open or resume a session, by the secret of
	// the connection that requested them.
	handshakes map[string][]handshake
	// unauthenticated holds every connection that has begun as an unauthenticated client's, by its secret.
	unauthenticated map[string]*connection
	// promises holds the ID of each new session that was promised to an unauthenticated client, and whether it has been opened.
	promises map[int64]bool
	// lastReconfig is the zxid of the last change of members that a client requested.
	lastReconfig int64
	// reconfigs holds the clients' requests to change the members, except those that have been refused.
	reconfigs []*request
	// voters holds the voters of each configuration so far. The last is in force from the slot votersSlot.
	voters     [][]protocols.NodeID
	votersSlot uint64
}

// logEntry identifies a delivered log entry, so that the servers' logs can be compared.
type logEntry struct {
	slot, term uint64
	// time is the timestamp of the entry's batch, or 0 if it has none.
	time int64
	// zxid is the zxid of the last operation up to and including this entry.
	zxid int64
}

// outcome is what one operation did in the model.
type outcome struct {
	// state is the state after the operation.
	state
	changes []tree.Change
	// opened is the session that the operation opened or resumed, or 0.
	opened int64
}

// attachment identifies a connection by its session and its number among that session's connections.
type attachment struct {
	session int64
	number  uint64
}

// handshake is an operation that opens or resumes a session, with its outcome in the model.
type handshake struct {
	operation *tree.Operation
	zxid      int64
	code      tree.Code
}

// newCommittedLog returns an empty log whose initial state has the keys that a scenario has put
// into the given tree.
func newCommittedLog(initial *tree.Tree) committedLog {
	first := newState()
	for z := range initial.Znodes() {
		if first.get(z.Path) == nil {
			root := *first.get("/")
			root.stat.NumChildren++
			root.stat.Cversion--
			first.put(root)
			first.put(znode{path: z.Path, data: z.Data, acl: root.acl})
		}
	}
	return committedLog{
		history: []outcome{{state: first}}, countBySlot: map[uint64]int{0: 0},
		executed: map[attachment]uint64{}, attached: map[attachment]*connection{}, handshakes: map[string][]handshake{},
		unauthenticated: map[string]*connection{}, promises: map[int64]bool{},
	}
}

// lastZxid returns the zxid of the last committed operation.
func (l *committedLog) lastZxid() int64 { return int64(len(l.history) - 1) }

// stateAt returns the model's state after the operation with the given zxid.
func (l *committedLog) stateAt(zxid int64) *state { return &l.history[zxid].state }

// onNote follows the voters and a server's position in the log, and executes an entry that the server
// is the first to deliver.
func (c *Checker) onNote(s *server, note *protocols.Note) {
	if carrier, ok := note.Value.(protocols.CommandCarrier); ok && (note.Kind == protocols.Broadcast || note.Kind == protocols.Delivered) {
		if _, isChange := carrier.ClientCommand().(protocols.Reconfigure); isChange {
			s.isChangingMembers = note.Kind == protocols.Broadcast
		}
	}
	switch note.Kind {
	case protocols.MembershipChanged:
		if change, ok := note.Value.(protocols.Reconfigure); ok && note.Slot > c.votersSlot {
			c.voters, c.votersSlot = append(c.voters, change.Members), note.Slot
			c.disturb()
		}
	case protocols.Restored:
		count, known := c.countBySlot[note.Slot]
		s.delivered, s.zxid, s.hasRestored = count, 0, true
		if !known {
			c.giveUp(s)
		}
	case protocols.Delivered:
		var batch tree.BudgetedBatch
		if carrier, ok := note.Value.(protocols.CommandCarrier); ok {
			batch, _ = tree.BatchOf(carrier.ClientCommand())
		}
		if s.delivered == len(c.entries) {
			c.executeBatch(&batch, s.node.Options.MaxBatchLength)
			c.entries = append(c.entries, logEntry{slot: note.Slot, term: note.Term, time: batch.Time, zxid: c.lastZxid()})
			c.countBySlot[note.Slot] = len(c.entries)
		}
		if known := c.entries[s.delivered]; known.slot != note.Slot || known.term != note.Term || known.time != batch.Time {
			c.giveUp(s)
		}
		s.delivered++
	default:
		return
	}
	if s.delivered > 0 {
		s.zxid = c.entries[s.delivered-1].zxid
	}
	c.keepPromises(s)
}

// executeBatch executes the operations of a newly committed log entry. Each gets the next zxid,
// even if it fails, except for a duplicate, a deferred operation and one whose predecessor is missing.
func (c *Checker) executeBatch(batch *tree.BudgetedBatch, maxLength int) {
	if len(batch.Entries) == 0 {
		return
	}
	if stamp := max(batch.Time, 0); stamp > c.time || stamp < c.time-clockSkewMax {
		c.time = stamp
	}
	c.onCommit(batch.Time)
	bill := c.meter.execute(batch)
	if isFull := len(batch.Entries) == maxLength || bill.begun < len(batch.Entries); isFull && batch.Entries[0].Operation.Op == tree.ExpireSession {
		c.lastFullExpiry = c.calmTime
	}
	for i := range bill.begun {
		entry := &batch.Entries[i]
		t := transaction{state: *c.stateAt(c.lastZxid()), zxid: c.lastZxid() + 1, time: c.time, enforcesQuotas: batch.EnforceQuotas}
		t.refusedAt = bill.refusedPart(t.zxid)
		from := attachment{entry.Session, entry.Attachment}
		var opened int64
		switch t.client = t.session(entry.Session); {
		case entry.Session == 0:
			opened = c.executeServiceOperation(&t, &entry.Operation, &bill)
		case t.client == nil || t.client.attachment != entry.Attachment: // The connection has lost its session.
		case entry.Number != c.executed[from]+1, bill.isDeferred(entry):
			continue
		default:
			c.executed[from]++
			c.executeRequest(&t, c.attached[from], &entry.Operation)
		}
		c.checkCost(&bill, &t, &entry.Operation)
		c.history = append(c.history, outcome{state: t.state, changes: t.changes, opened: opened})
	}
}

// executeRequest executes a committed operation of a client. It must be the connection's next
// request that has been neither answered nor executed, apart from reads, which need no log.
func (c *Checker) executeRequest(t *transaction, conn *connection, o *tree.Operation) {
	if conn == nil {
		c.violate(i18n.New("zkmodel.not-requested", "Request", describeOperation(o), "Zxid", t.zxid, "Session", t.client.id))
		return
	}
	for _, r := range conn.pending {
		asked := &r.Operation
		switch {
		case r.zxid != 0:
		case needsLog(asked.Op) && asked.Size() > o.Size() && reflect.DeepEqual(o, &tree.Operation{Op: tree.Sync}):
			return // The server withholds the request. localResult checks what becomes of it.
		case asked.Op == o.Op && (o.Op == tree.Reconfigure || reflect.DeepEqual(asked, o)):
			if o.Op == tree.Reconfigure && !t.hasNewerConfig(o) {
				c.checkReconfigDone(t, conn, r, o.Data)
			}
			if t.enforcesQuotas != (c.setup.Parameters["enforceQuota"] == "yes") {
				c.violate(i18n.New("zkmodel.wrong-quota-setting", "Zxid", t.zxid))
			}
			t.limitTree(c.setup.Parameters)
			r.zxid, r.result = t.zxid, t.executeWithinBudget(o)
			return
		case needsLog(asked.Op):
			c.violate(i18n.New("zkmodel.executed-out-of-order",
				"Client", c.name(conn.client), "Request", describeRequest(&r.Request), "Executed", describeOperation(o), "Zxid", t.zxid))
			return
		}
	}
	c.violate(i18n.New("zkmodel.not-requested", "Request", describeOperation(o), "Zxid", t.zxid, "Session", t.client.id))
}

// executeServiceOperation executes a committed operation that a server has proposed outside any
// session. It returns the session that the operation has opened or resumed, or 0.
func (c *Checker) executeServiceOperation(t *transaction, o *tree.Operation, b *bill) (opened int64) {
	switch o.Op {
	case tree.CreateSession, tree.ReopenSession:
		var code tree.Code
		c.checkLoginPrecedes(o, t.zxid)
		if o.Op == tree.CreateSession && o.Session > 0 {
			opened, code = c.openPromisedSession(t, o, b)
		} else {
			opened, code = t.openSession(o, t.zxid)
		}
		c.handshakes[o.Secret] = append(c.handshakes[o.Secret], handshake{operation: o, zxid: t.zxid, code: code})
		c.hear(opened)
	case tree.ExpireSession:
		if open := t.session(o.Session); open != nil && open.attachment == o.Attachment {
			c.expired = append(c.expired, open)
			t.endSession(o.Session)
		}
	case tree.DeleteContainer:
		if n := t.get(o.Path); n != nil && n.isDue(t.time) {
			t.remove(n)
			clear(c.dueSince) // The others may have to wait for their turn.
		}
	case tree.Reconfigure:
		t.writeConfig(o)
	}
	return opened
}

// openSession executes an operation that opens a session with the ID newID, or that moves one to
// a new connection. It returns the session's ID, or 0 and the reason for the failure.
func (t *transaction) openSession(o *tree.Operation, newID int64) (int64, tree.Code) {
	next := session{id: newID, password: o.Secret, timeout: o.Timeout, attachment: 1, identities: o.Identities}
	if o.Op == tree.ReopenSession {
		switch open := t.session(o.Session); {
		case open == nil:
			return 0, tree.SessionExpired
		case open.password != o.Password:
			return 0, tree.AuthFailed
		case open.attachment != o.Attachment:
			return 0, tree.SessionMoved
		default:
			next.id, next.password, next.attachment = open.id, open.password, open.attachment+1
		}
	}
	if areTooLarge(o.Identities) {
		return 0, tree.Throttled
	}
	t.putSession(next)
	return next.id, tree.OK
}
