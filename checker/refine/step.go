package refine

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/grayfailure"
	"quorumlab/protocols/zab"
)

// TakenAction describes an action of Zab.tla that a node has performed.
type TakenAction struct {
	// Action is the action that was performed.
	Action Action
	// Server is the node that performed the action.
	Server protocols.NodeID
	// Peer is the other server that the Zab.tla action involves, such as the receiver of its
	// message, or 0.
	Peer protocols.NodeID
	// Zxid identifies the transaction that the Zab.tla action concerns, or is 0. Actions are
	// cumulative: an acknowledgement, for example, also covers all earlier transactions that were
	// not acknowledged yet.
	Zxid zab.Zxid
}

// Options holds the optional arguments for checking a node's step against Zab.tla: node names for
// messages, and a callback for each action.
type Options struct {
	// Names holds the name of node i+1 at index i, for error messages. The default names are n1,
	// n2, ….
	Names []string
	// OnAction, if not nil, is called for each action of Zab.tla that the node performs while it
	// handles the event.
	OnAction func(TakenAction)
}

// nodeName returns the name of a node for use in messages.
func (o Options) nodeName(id protocols.NodeID) string {
	if i := int(id) - 1; i >= 0 && i < len(o.Names) {
		return o.Names[i]
	}
	return fmt.Sprintf("n%d", id)
}

// stepChecker checks how a Zab node handled one event, by comparing its outputs with the
// specification Zab.tla. It also updates the specification's variables for that node.
type stepChecker struct {
	*Server
	Options
	// event is the input that the node is handling, such as a message or a timeout.
	event protocols.Event
	// effects holds the node's outputs in response to event.
	effects protocols.Effects
	// deviation describes the first thing that the node did, while handling the current event, that
	// Zab.tla does not allow. It is empty if there is none.
	deviation i18n.Message
	// mustDeliver is the zxid up to which a follower must deliver transactions while it handles the
	// current event, such as a COMMIT. The obligation ends if the follower leaves its leader.
	mustDeliver zab.Zxid
	// mustDeliverAction is the Zab.tla action that obliges a follower to deliver transactions while
	// it handles the current event. The error message names it if the follower does not deliver
	// them.
	mustDeliverAction Action
	// gotAck is true if the current event acknowledges transactions to a leader.
	gotAck bool
	// leftRole is true if the node stopped following or leading while it handled the current event.
	leftRole bool
	// repairedUpTo is the zxid of the peer's state that the current event has put in place of a damaged log, or 0.
	repairedUpTo zab.Zxid
}

// Follow checks one step of a Zab node against the TLA+ specification Zab.tla, and updates the
// specification's variables in s. event is the node's input, and effects holds its outputs, such as
// messages and disk writes. The result is empty if the specification allows the step, and otherwise
// says why not. The model checker calls Follow for every event that a node handles.
func (s *Server) Follow(event protocols.Event, effects protocols.Effects) (deviation i18n.Message) {
	return s.CheckStep(event, effects, Options{})
}

// CheckStep checks one step of a Zab node against the TLA+ specification Zab.tla. In the step, the
// node handled `event` and produced the outputs in `effects`. If the specification allows that,
// CheckStep updates the specification's variables in s and returns an empty message. Otherwise it
// describes the deviation, and s must not be used again.
func (s *Server) CheckStep(event protocols.Event, effects protocols.Effects, options Options) (deviation i18n.Message) {
	if s.State == Halted {
		if _, boots := event.(protocols.Recovered); !boots {
			return i18n.Message{}
		}
	}
	x := &stepChecker{Server: s, Options: options, event: event, effects: effects}
	x.applyEvent()
	for i := range effects {
		if !x.deviation.IsZero() {
			break
		}
		switch e := effects[i].(type) {
		case protocols.Send:
			x.checkSend(&e)
		case protocols.Note:
			x.checkNote(&e)
		case protocols.Persist:
			x.checkPersist(&e)
		}
	}
	x.checkActionCompleted()
	return x.deviation
}

// deviate records that the node did something that the specification Zab.tla does not allow. Only
// the first such violation is kept. The arguments give the specification's action that the node
// seemed to attempt, a description of what the node did, and the reason why that action is not
// enabled.
func (x *stepChecker) deviate(action Action, describeEffect effectDescription, reason i18n.Message) {
	if x.deviation.IsZero() {
		x.deviation = i18n.New("refine.deviation", "Did", describeEffect(), "Action", action, "Reason", reason, "Server", x.describeServer())
	}
}

// reportAction passes an action of Zab.tla that the node has performed to the OnAction callback, if
// there is one.
func (x *stepChecker) reportAction(action Action, peer protocols.NodeID, zxid zab.Zxid) {
	if x.OnAction != nil {
		x.OnAction(TakenAction{action, x.Self, peer, zxid})
	}
}

// applyEvent updates the Zab.tla variables with the event that the node is handling, such as a
// received message or a completed disk write. It runs before the node's outputs are checked.
func (x *stepChecker) applyEvent() {
	switch e := x.event.(type) {
	case protocols.Received:
		x.onMessage(e.From, e.Message)
	case protocols.Persisted:
		x.onPersisted(e.Mark)
	case protocols.Recovered:
		x.onRestart(&e.Disk)
	case protocols.Disconnected:
		x.onDisconnect(e.Peer)
	}
}

// onMessage updates the specification's variables with a message that the node has received from
// another server.
func (x *stepChecker) onMessage(from protocols.NodeID, message protocols.Message) {
	at, known := x.indexOf(from)
	if !known {
		return
	}
	switch m := message.(type) {
	case zab.Notification, zab.Ping, zab.Pong, zab.StillReceiving:
	case zab.FollowerInfo:
		x.onCEpoch(at, m)
	case zab.ObserverInfo:
		x.onCEpoch(at, zab.FollowerInfo(m))
	case zab.Close:
		x.onClose(at, m.Attempt)
	case zab.RepairReply:
		x.onRepairReply(m)
	default:
		if x.State == Leading {
			x.onLearnerMessage(at, message)
		} else if x.State == Following && x.Follower.Leader == from {
			x.onLeaderMessage(message)
		}
	}
}

// checkNote checks that Zab.tla allows what a node has reported in a note: a change of role, a
// broadcast, a delivery, a restored snapshot or a new membership.
func (x *stepChecker) checkNote(note *protocols.Note) {
	switch note.Kind {
	case zab.Elected:
		x.leaveRole()
		x.Electing = false
	case zab.RoleAbandoned:
		x.checkLeaderAbandoned()
	case protocols.TransferringLeadership:
		x.checkHandOver()
	case zab.LogRepaired:
		x.checkRepair()
	case protocols.Diverged:
		x.Diverged = true
	case grayfailure.DiskStalled:
		x.Stalled = true
		clear(x.PendingCEpochs)
	case grayfailure.DiskRecovered:
		x.Stalled = false
	case protocols.Role:
		switch note.Text {
		case zab.Looking.String():
			x.leaveRole()
			x.Electing = true
		case zab.LeadingFollowers.String():
			x.becomeLeader()
		}
	case protocols.Leading:
		x.checkEstablished(zab.Epoch(note.Term))
	case protocols.Broadcast:
		x.checkBroadcast(note)
	case protocols.Delivered:
		x.checkDelivery(note)
	case protocols.Restored:
		x.checkRestore(zab.Zxid(note.Slot))
	case protocols.MembershipChanged:
		x.checkMembershipChange(note)
	case protocols.Halted:
		x.leaveRole()
		x.State = Halted
	}
}

// reports reports whether the node emits a note of the given kind in the current step.
func (x *stepChecker) reports(kind protocols.NoteKind) bool {
	return slices.ContainsFunc(x.effects, func(e protocols.Effect) bool {
		note, ok := e.(protocols.Note)
		return ok && note.Kind == kind
	})
}

// leaveRole returns the modelled server to the state LOOKING. If it was following or leading, that
// is the Zab.tla action Timeout. In the specification both ends of a connection time out at once;
// here each end does so separately.
func (x *stepChecker) leaveRole() {
	if x.State == Following || x.State == Leading {
		x.reportAction(Timeout, x.Follower.Leader, 0)
	}
	x.State, x.Follower, x.Leader, x.leftRole = Looking, FollowerState{}, LeaderState{}, true
}

// onDisconnect handles the loss of the connection to a peer. It forgets the peer's pending request
// to follow (CEPOCH) and, on a leader, removes the peer from the connected followers and observers.
func (x *stepChecker) onDisconnect(peer protocols.NodeID) {
	at, known := x.indexOf(peer)
	if !known {
		return
	}
	x.PendingCEpochs[at] = CEpoch{}
	if x.State == Leading {
		x.removeLearner(at)
	}
}

// onClose handles the closing of a connection with the server x.Nodes[peerIndex]. The parameter
// attempt is the sequence number of that connection. The peer's pending request to follow is
// forgotten, and a leader removes the peer from its connected followers. Nothing happens if a newer
// connection has replaced the closed one.
func (x *stepChecker) onClose(peerIndex int, attempt uint64) {
	if x.PendingCEpochs[peerIndex].Attempt == attempt {
		x.PendingCEpochs[peerIndex] = CEpoch{}
	}
	if x.State == Leading && x.Leader.Peers[peerIndex].Attempt == attempt {
		x.removeLearner(peerIndex)
	}
}

// checkDelivery checks a node's report that it has delivered a transaction. The transaction must be
// committed, and must be the next undelivered one in the history.
func (x *stepChecker) checkDelivery(note *protocols.Note) {
	z := zab.Zxid(note.Slot)
	did := func() i18n.Message { return i18n.New("refine.did.deliver", "Zxid", z) }
	action := FollowerProcessCOMMIT
	if x.State == Leading {
		action = LeaderProcessACK
		if !x.commitUpTo(z, did) {
			return
		}
	}
	next := x.txnAfter(x.LastCommitted)
	got, ok := txnOf(note.Value)
	switch {
	case next == nil || next.Zxid != z:
		x.deviate(action, did, i18n.New("refine.why.not-next-delivery", "Committed", x.LastCommitted, "Next", describeNextTxn(next)))
	case !ok || !got.equal(next):
		x.deviate(action, did, i18n.New("refine.why.different-txn"))
	case x.State != Leading && x.Follower.Stage < ReceivedCOMMITLD:
		x.deviate(FollowerProcessCOMMITLD, did, i18n.New("refine.why.no-commitld"))
	case x.State != Leading && z > x.mustDeliver:
		x.deviate(action, did, i18n.New("refine.why.no-commit"))
	}
	x.LastCommitted = z
	if got.Members != nil {
		x.activateConfig(zab.Configuration{Version: z, Members: got.Members, Disks: got.Disks})
	}
}

// checkRestore checks a node's report that it has restored a snapshot up to zxid z. At a restart,
// that must be the snapshot on disk. Otherwise it must be the state that has repaired the log, or the leader's
// snapshot, which then replaces the history.
func (x *stepChecker) checkRestore(z zab.Zxid) {
	did := func() i18n.Message { return i18n.New("refine.did.restore", "Zxid", z) }
	if _, boots := x.event.(protocols.Recovered); boots {
		if z != x.SnapshotZxid {
			x.deviate(Restart, did, i18n.New("refine.why.different-snapshot", "Zxid", x.SnapshotZxid))
		}
		return
	}
	if z != 0 && z == x.repairedUpTo {
		return
	}
	if x.Follower.Stage != LoadingSnapshot || z != x.Follower.SnapshotZxid {
		x.deviate(FollowerProcessNEWLEADER, did, i18n.New("refine.why.no-snapshot"))
		return
	}
	x.discardDamagedTail()
	x.History, x.PendingConfig, x.Diverged = nil, Txn{}, false
	x.Base, x.BaseNonce = z, x.Follower.SnapshotNonce
	x.PendingOps = append(x.PendingOps, LogOp{Kind: OpInstallSnapshot, Zxid: z}, LogOp{Kind: OpClearLog})
	x.LastCommitted = z
	x.Follower.Stage, x.Follower.SnapshotZxid, x.Follower.SnapshotNonce = ReceivingHistory, 0, 0
}
